"""What a run of servers leaves for debugging: the merged log, stack traces, and the test's files."""

import re
import shlex
import sys
from pathlib import Path

import pytest
import quorate as q
from program_support import virtual
from verdict_support import finds_nothing

pytestmark = virtual
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it
STACKS = """an error without a stack
java.io.IOException: first
\tat A.f(A.java:1)
\tat A.g(A.java:2)
Caused by: java.lang.Error
\tat A.h(A.java:3)
java.io.IOException: second
\tat A.f(A.java:1)
panic: nil map

goroutine 7 [running]:
main.f()
\t/a.go:3 +0x1
thread 'pool' panicked at a.rs:1:2:
"""


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checked(command, test, plan=(), **options):
    server = q.Server(command=f"{command}; sleep 99", ready="true", test=CALL + test)
    with q.Cluster(server, **{"nodes": 1, "seed": 1, "time_limit": 3, "recovery": 0} | options) as c:
        if plan:
            c.apply(q.Plan(plan))
        c.load()
        return c.check()


def test_the_merged_log_has_all_hosts_and_the_faults_in_order():
    plan = [
        {"do": "crash", "node": 1, "disk": "lost", "at": 1, "for": 1},
        {"do": "skew", "node": 1, "offset": -47, "at": 2.5, "for": 0.1},
    ]
    run = ("echo up; : >{folder}/f", "echo one; sleep 1; echo two; sleep 2", plan)
    assert checked(*run, logs="logs").hash == checked(*run).hash
    rows = [
        re.sub(r", [\d.]+ s old$", "", line).split()
        for line in Path("logs/merged.log").read_text().splitlines()
    ]
    assert [(int(2 * float(time)) / 2, " ".join(words)) for time, *words in rows] == [
        (0, "n0 | up"),
        (0.5, "test | one"),
        (1, "** fault | begins: power n0"),
        (1, "** fault | n0 lost the unsynced creation of f"),
        (1.5, "test | two"),
        (2, "** fault | ends: power n0"),
        (2, "n0 | up"),
        (2.5, "** fault | begins: skew n0"),
        (2.5, "** fault | ends: skew n0; its clock is 47 s behind"),
    ]


@pytest.mark.parametrize("name", ["n0.log", "n0.files", "c1.log", "leader.log"])
def test_a_file_of_the_user_is_not_replaced(name):
    Path(name).write_text("mine")
    with pytest.raises(q.ArgumentError, match=r"would replace your own .* another directory"):
        checked("true", "true", logs=".")
    assert Path(name).read_text() == "mine"


def test_the_verdict_names_each_type_of_stack_trace_of_the_nodes():
    Path("stacks").write_text(STACKS)
    result = checked(f"{shlex.quote(sys.executable)} -Sc 'dict()[7]' || cat stacks", "cat stacks")
    assert [(t["text"], t["count"]) for t in result.workload["tracebacks"]] == [
        ("KeyError: 7", 1),
        ("java.io.IOException: first", 2),
        ("panic: nil map", 1),
        ("thread 'pool' panicked at a.rs:1:2:", 1),
    ]
    assert finds_nothing(result) and "n0 logged KeyError: 7" in str(result)


def test_the_files_of_the_test_replace_only_those_of_an_earlier_run():
    Path("test.files").mkdir()
    Path("test.root").symlink_to("test.files")
    own = [Path("report"), Path("test.files/report")]
    for path in own:
        path.write_text("mine")
    checked("true", "echo 1 >report; : >stale", logs=".")
    checked("true", "echo 2 >report; : >/tmp/other", logs=".")
    assert [path.read_text() for path in own] == ["mine"] * 2 and Path("test.root").is_symlink()
    assert Path("test.2.files/report").read_text() == "2\n" and not Path("test.2.files/stale").exists()
    assert Path("test.2.root/tmp/other").exists() and not Path("test.2.root/etc").exists()


def test_proc_net_dev_has_the_columns_of_the_kernel():
    checked("cat /proc/net/dev", "true", logs="logs")
    ours, kernels = (Path(path).read_text().splitlines() for path in ("logs/n0.log", "/proc/net/dev"))
    assert ours[:2] == kernels[:2]
    assert [(row.split()[0], len(row.split())) for row in ours[2:]] == [("lo:", 17), ("eth0:", 17)]
