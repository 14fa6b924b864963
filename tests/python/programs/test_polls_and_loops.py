"""Threads that poll or loop instead of waiting."""

import pytest
import quorate as q
from program_support import PYTHON, program, run, virtual

pytestmark = [virtual, pytest.mark.slow]

TIMED = """
import asyncio, os, sys, time
async def turn(times):
    for _ in range(times): await asyncio.sleep(0)
for _ in range(20_000): time.monotonic()  # the polls of Python stop only once it has used a slice
time.sleep(0.1)
began = time.monotonic()
%s
print(time.monotonic() - began, file=sys.stderr)
time.sleep(99)
"""


def logged(protocol, folder, **options):
    with q.Cluster(protocol, nodes=1, workload="echo", rate=0, logs=str(folder), **options) as c:
        c.run(9)
    return (folder / "n0.log").read_text()


@pytest.mark.parametrize(
    ("work", "most"),
    [
        ("asyncio.run(turn(1000))", 0.02),
        ("asyncio.run(turn(10_000))", 0.2),
        ("for _ in range(10): asyncio.run(turn(3000)), time.sleep(0.1)", 1.6),
        ("for _ in range(300): os.sched_yield()", 0.002),
        ("for _ in range(1000): time.sleep(50e-6)", 0.11),
    ],
)
def test_polls_cost_about_what_they_cost_on_linux(work, most, tmp_path):
    """There a turn of asyncio takes up to 20 us, and a sleep has a slack of 50 us."""
    assert float(logged(q.Program(PYTHON, "-c", TIMED % work), tmp_path)) < most


def test_a_long_loop_ends_alike_whenever_it_is_noticed(tmp_path):
    """The watchdog's limit decides when. The log shows the time, and where in its round the loop slept."""
    loop = program("loops.c", "long", "1500")
    logs = {logged(loop, tmp_path, watchdog=limit) for limit in (0.4, 1, 3)}
    assert len(logs) == 1 and "" not in logs


def test_a_spin_may_outlast_a_slow_sync_and_is_named(tmp_path):
    result, _ = run(program("loops.c", "short", "100000"), logs=str(tmp_path))  # it never answers init
    assert (tmp_path / "n0.log").read_text() and "kept spinning" in result.limits[0]


def test_a_loop_that_counts_is_named():
    """Its count would show when it was interrupted."""
    result, _ = run(program("loops.c", "counts", "1000"), watchdog=0.3)
    assert "no other thread could run (thread looper)" in str(result).splitlines()[1]
