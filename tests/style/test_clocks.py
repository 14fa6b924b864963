"""No test asserts real time, so a busy machine fails none. Claims about speed are benchmarks, in bench/.

A test may read processor time. It waits with `eventually` (live_support.py) or WAIT_UNTIL (patience.h).
"""

from __future__ import annotations

import re
import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
from project import FILES, read, report

REAL_TIME = re.compile(
    r"\b(?:monotonic|perf_counter|time\.time)(?:_ns)?\(|\bos\.time\(|\bdatetime\.now\("
    r"|\b(?:stopwatch_ns|stopwatch_sleepless_ns|gettimeofday)\(|\bCLOCK_(?:MONOTONIC|REALTIME|BOOTTIME)"
)
ALLOWED = {
    "tests/python/programs/test_virtual_time.py": "its programs have virtual clocks",
    "tests/python/programs/test_disks.py": "it has programs whose clocks are virtual",
    "tests/python/servers/test_network.py": "its servers have virtual clocks",
    "tests/python/servers/test_network_users.py": "its servers have virtual clocks",
    "tests/python/servers/test_sockets.py": "its servers have virtual clocks",
    "tests/python/servers/test_server_commands.py": "it reads the day, before and after",
    "tests/python/servers/test_server_time.py": "it judges only virtual times, and the order of real ones",
    "tests/programs/timing_probes.py": "the probes of test_server_time.py",
    "tests/programs/beacon.py": "a program whose clocks are virtual",
    "tests/python/programs/test_polls_and_loops.py": "its programs have virtual clocks",
    "tests/python/servers/test_limits_met.py": "its programs have virtual clocks",
    "tests/programs/file_probes.py": "it sets timers, but prints no time",
    "tests/programs/loops.c": "a program whose clocks are virtual",
    "tests/programs/waits.c": "a program whose clocks are virtual",
    **{
        f"tests/programs/probes/{part}.h": "it probes the clocks, and has limits that only a hang reaches"
        for part in ("clocks", "descriptors", "futexes", "locks", "signals")
    },
    "tests/python/support/live_support.py": "the limit that ends a hang",
    "tests/python/support/live_machines.py": "a state machine that is not deterministic",
    "tests/python/live/test_live.py": "a live run takes at least its time, which no load can change",
    "tests/python/deploy/test_overload.py": "its long form runs for a given time",
    "tests/python/laws/__main__.py": "it searches for ten minutes",
    "tests/python/runs/test_shrink_interrupt.py": "it replaces the clock of Lua by a counter",
    "tests/python/user/test_impure.py": "its handlers must be reported for that",
    "tests/lua/test_impure.lua": "its handlers must be reported for that",
    "tests/python/explore/test_explore_claims.py": "its handlers must make a search unknown for that",
    "tests/lua/test_explore_assumptions.lua": "its handlers must make a search unknown for that",
    "tests/released/opens.py": "the limit that ends a hang",
    "tests/released/store.py": "it prints how long it took",
    "tests/run.py": "it prints how long the tests took",
    "tests/stalls.py": "it stops processes for a given time",
    "tests/style/test_clocks.py": "these examples",
}


def test_no_test_reads_real_time() -> None:
    tests = [
        path for path in FILES if path.startswith("tests/") and path.endswith((".c", ".h", ".py", ".lua"))
    ]
    readers = {path for path in tests if REAL_TIME.search(read(path))}
    report(
        [f"{path} reads real time: assert events, counts or processor time" for path in readers - {*ALLOWED}]
    )
    report([f"{path} reads no real time any more: remove it from ALLOWED" for path in {*ALLOWED} - readers])


@pytest.mark.parametrize(
    ("line", "real"),
    [
        ("assert time.monotonic() - began < 2", True),
        ("began = time.perf_counter_ns()", True),
        ("int64_t start = stopwatch_ns();", True),
        ("clock_gettime(CLOCK_MONOTONIC, &now);", True),
        ("began = time.process_time()", False),
        ("int64_t start = stopwatch_work_ns();", False),
    ],
)
def test_the_rule_tells_real_time_from_processor_time(line: str, real: bool) -> None:
    assert bool(REAL_TIME.search(line)) == real
