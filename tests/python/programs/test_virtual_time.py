"""Programs in virtual time: every way to wait takes the right time, and a seed decides the whole run.

QUORATE_PROGRAM_RUNS=20 compares that many runs of each language.
"""

from __future__ import annotations

import os
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from program_support import LONG, PYTHON, answers, command, program, run, virtual

pytestmark = virtual
RUNS = int(os.environ.get("QUORATE_PROGRAM_RUNS", 3 if LONG else 2))

EXACT = [
    "sleep",
    "until",
    "select",
    "poll",
    "epoll",
    "futex",
    "child",
    "timerfd",
    "itimer",
    "interrupted",
    "sigwait",
    "timer-thread",
    "thread-join",
    "thread-post",
    "thread-socket",
    "thread-signal",
]


@pytest.mark.parametrize("way", EXACT)
def test_a_wait_takes_its_time(way: str) -> None:
    result, ids = run(program("waits.c", way))
    assert result.ok and len(ids) > 1 and {one[0] for one in ids} == {250}, result
    assert run(program("waits.c", way))[1] == ids


@pytest.mark.parametrize(("way", "most"), [("thread-yield", 261), ("thread-polls", 261), ("clock", 351)])
def test_a_thread_that_polls_lets_time_pass(way: str, most: int) -> None:
    result, ids = run(program("waits.c", way))
    assert result.ok and ids and all(250 <= one[0] <= most for one in ids), result


def test_chance_and_process_ids_differ_by_seed_and_node() -> None:
    ids = [one for seed in (1, 2) for one in run(program("waits.c", "none"), nodes=2, rate=20, seed=seed)[1]]
    assert len({one[1] for one in ids}) == len(ids) > 20
    assert len({one[3] for one in ids}) == 4


def test_a_skewed_clock_reaches_the_program() -> None:
    with q.Cluster(program("waits.c", "none"), nodes=1, workload="unique-ids", time_limit=2, rate=20) as c:
        c.skew(1, offset="-1h", at=1)
        c.load()
        walls = [one[2] / 1e9 for one in answers(c)]
    assert 3580 < walls[0] - walls[-1] < 3600


@pytest.mark.slow
def test_the_watchdog_ends_a_spin_once() -> None:
    result, _ = run(program("waits.c", "thread-spin"), nodes=3, watchdog=0.1)
    assert "computed for 0.1 s of processor time" in result["no-exception"].text
    assert result.verdict == "violated" and result.counts["raised"] == 1


def test_a_wait_that_is_not_known_is_named() -> None:
    result, _ = run(program("waits.c", "blocked"), watchdog=0.5)
    assert result.verdict == "unknown"
    assert (
        "n0 waits in system call vmsplice, which virtual time cannot follow. Probably its pipe"
        in result["no-exception"].text
    )


def test_a_wrapper_script_and_a_pipeline_work() -> None:
    wrapped = q.Program("/bin/sh", "-c", 'sleep 0.1; cat | "$0" sleep | cat', *command("waits.c"))
    result, ids = run(wrapped)
    assert result.ok and {one[0] for one in ids} == {250}
    assert run(wrapped)[0].hash == result.hash


def test_a_cluster_passes_from_thread_to_thread() -> None:
    """Linux ties a traced child to one thread, and the first one here ends."""
    options = {"nodes": 2, "workload": "unique-ids", "time_limit": 1, "recovery": 0}
    with ThreadPoolExecutor(1) as thread:
        c = thread.submit(q.Cluster, program("waits.c", "sleep"), **options).result()
        thread.submit(c.run, 0.5).result()
    with c:
        c.load()
        assert c.check().ok and c.hash == run(program("waits.c", "sleep"), **options)[0].hash


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "gossip_threads.py",
        "gossip_asyncio.py",
        *(pytest.param(name, marks=pytest.mark.long) for name in ("gossip.go", "gossip.js", "gossip.rs")),
    ],
)
def test_runs_of_a_seed_are_equal(name: str) -> None:
    """The runs share the processors, so each has a busy machine."""
    options = {
        "workload": "broadcast",
        "nodes": 3,
        "time_limit": 3,
        "rate": 10,
        "recovery": 3,
        "latency": 0.02,
    }
    options |= {"nemesis": "partition,pause", "nemesis_interval": 1}
    gossip = program(name)
    with ThreadPoolExecutor(4) as threads:
        results = list(threads.map(lambda _: run(gossip, **options)[0], range(RUNS)))
    assert len({result.hash for result in results}) == 1
    assert results[0].verdicts["no-exception"] == "ok" and results[0].workload["ok"] > 10


def log_of(protocol: q.Program, folder: Path, **options: Any) -> list[str]:
    with q.Cluster(protocol, nodes=1, workload="echo", rate=0, logs=str(folder), **options) as c:
        c.run(2)
        assert c.check().verdicts["no-exception"] == "ok", c.check()
    return (folder / "n0.log").read_text().split()


def script(source: str) -> q.Program:
    return q.Program(PYTHON, "-c", f"import os, sys, time\nsys.stdout = sys.stderr\n{source}\ntime.sleep(99)")


IDS = """
import _thread
_thread.start_new_thread(lambda: print(_thread.get_native_id()), ())
time.sleep(0.1)
own = os.getpid()
if not (child := os.fork()):
    print(os.getpid(), os.getppid())
    os._exit(0)
print(os.wait()[0], own, child, os.getpid())
"""


@pytest.mark.slow
@pytest.mark.parametrize("files", ["shared", "private"])
def test_all_ids_follow_the_seed(files: str, tmp_path: Path) -> None:
    first, again, other = (log_of(script(IDS), tmp_path, seed=seed, files=files) for seed in (1, 1, 2))
    assert first == again and len({*first, *other}) == 6 and first[1:] == first[1:3] * 3


LOOPS = {
    "spin": "import _thread\nd = []\n_thread.start_new_thread(d.append, (1,))\nwhile not d: pass",
    "epoll": "import select\ne = select.epoll()\nr, w = os.pipe()\ne.register(r)\n"
    "os.fork() or (time.sleep(0.5), os.write(w, b'x'), os._exit(0))\nwhile not e.poll(0): pass",
}


@pytest.mark.slow
@pytest.mark.parametrize("loop", LOOPS)
def test_a_loop_without_a_wait_ends_alike_in_each_run(loop: str, tmp_path: Path) -> None:
    first, again = (log_of(script(f"{LOOPS[loop]}\nprint(time.time_ns())"), tmp_path) for _ in range(2))
    assert first == again != []


@pytest.mark.long
@pytest.mark.parametrize("processors", ["1", "2"])
def test_go_neither_spins_nor_waits_for_its_monitor(processors: str, tmp_path: Path) -> None:
    habits = q.Program(command("habits.go"), env={"GOMAXPROCS": processors})
    for seed in (1, 2, 3):
        first, again = (log_of(habits, tmp_path, seed=seed) for _ in range(2))
        assert first == again and int(first[0]) <= 30


@pytest.mark.slow
def test_a_batch_holds_messages_until_its_end(tmp_path: Path) -> None:
    def arrivals(**options: Any) -> list[int]:
        logged = {"logs": str(tmp_path), "log_received": True}
        assert run(program("odd.py", "forwards"), nodes=2, rate=40, **logged | options)[0].ok
        times = re.findall(r'\.(\d+) s: received .*"src":"c2"', (tmp_path / "n0.log").read_text())
        return [int(microseconds) % 1000 for microseconds in times]

    batched = arrivals(batch="1ms")  # another event may end a batch early
    assert batched.count(0) > 0.8 * len(batched) and arrivals().count(0) < 0.2 * len(batched)
