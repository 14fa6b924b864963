"""A live node whose revision keeps a known bug says so when it starts."""

import pytest
import quorate as q
from live_support import PatientCluster
from observing import lines

try:
    q.Cluster("raft", runtime="live").close()
except q.UnsupportedError as error:  # a build without the live runtime
    pytest.skip(str(error), allow_module_level=True)

LOCKS = "a new leader begins the time of each lock again"


def kept_bugs(file, node):
    said = [line.partition(", which keeps a known bug: ") for line in lines(file.read_text())]
    return [bug for start, _, bug in said if start.startswith(f"info n{node} runs with revision=")]


@pytest.mark.parametrize("transport", ["inproc", pytest.param("tcp", marks=pytest.mark.slow)])
def test_each_start_logs_each_kept_bug_once(tmp_path, transport):
    file = tmp_path / "all.log"
    with PatientCluster(
        "raft", nodes=3, runtime="live", transport=transport, revision=4, log=f"info:{file}"
    ) as c:
        c.run_until(lambda c: file.read_text().count(" started for the first time") == 3)
        c.crash(2)
        c.restart(2)
        c.run_until(lambda c: file.read_text().count(" n2 started") == 2)
    once = kept_bugs(file, 1)
    assert LOCKS in once and len(set(once)) == len(once) and kept_bugs(file, 2) == 2 * once


@pytest.mark.parametrize(("level", "options"), [("info", {}), ("warn", {"revision": 4})])
def test_the_latest_revision_and_the_default_level_log_no_bug(tmp_path, level, options):
    file = tmp_path / "all.log"
    with PatientCluster("raft", nodes=1, runtime="live", log=f"{level}:{file}", **options) as c:
        c.wait_leader()
    assert "known bug" not in file.read_text()


@pytest.mark.parametrize(
    ("protocol", "fixed_in", "word"),
    [
        ("chain-replication", 7, "remove committed entries"),
        ("chain-replication", 6, "never forms"),
        ("bully", 3, "duplicated"),
        ("ring", 3, "duplicated"),
        ("versions", 3, "no hints"),
        ("versions", 8, "too large"),
    ],
)
def test_a_protocol_s_bug_is_logged_until_the_revision_that_fixes_it(tmp_path, protocol, fixed_in, word):
    for revision in fixed_in - 1, fixed_in:
        file = tmp_path / f"{revision}.log"
        with PatientCluster(protocol, nodes=3, runtime="live", revision=revision, log=f"info:{file}") as c:
            c.run_until(lambda c, file=file: " n1 started" in file.read_text())
        assert any(word in bug for bug in kept_bugs(file, 1)) == (revision < fixed_in)
