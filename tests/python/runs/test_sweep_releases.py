"""A saved sweep resumes in its own revision, unless a fix without a switch may have changed its rows."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
import quorate as q

CRASH = q.Plan().crash(1, at=0.1, for_=0.1)
LOAD = {"clients": 2, "operations": 10}


class Idle(q.Node):
    pass


def rewrite_head(file, **fields):
    head, rows = file.read_text().split("\n", 1)
    head = {name: value for name, value in (json.loads(head) | fields).items() if value is not None}
    head["sweep"]["options"].pop("revision", None)
    file.write_text(f"{json.dumps(head)}\n{rows}", newline="\n")


def save_as_0_10(file, **asked):
    q.sweep(save=file, revision=7, **asked)
    rewrite_head(file, quorate="0.10.0", runs=None)


@pytest.mark.parametrize(
    "asked",
    [
        {"protocol": "chain-replication", "plan": CRASH},
        {"protocol": "raft", "plan": CRASH, "workload": LOAD},
        {"protocol": "raft", "plan": CRASH, "pre_vote": False},
        {"protocol": "raft", "plan": q.Plan().crash(1, at=0.1, for_=0.1, disk="wiped")},
        {"protocol": "raft", "plan": "drawn"},
        {"protocol": "raft", "over": {"loss": [0, 0.1]}},
        {"protocol": "raft", "over": {"detector": ["none", "phi"]}},
        {"protocol": "raft", "repair": "restart"},
        {"protocol": "paxos", "nodes": 3, "quorum": "flexible:3,1"},
        {"protocol": Idle, "detector": "timeout"},
    ],
)
def test_rows_from_before_a_fix_are_read_but_not_continued(tmp_path, asked):
    file, asked = tmp_path / "rows", {"time": 0.3, "measure": ["events"], "jobs": 1, **asked}
    save_as_0_10(file, seeds=2, **asked)
    saved = file.read_bytes()
    with pytest.raises(q.ForeignError, match=r"have been fixed since\. Save to a new file"):
        q.sweep(save=file, seeds=3, **asked)
    assert q.sweep(save=file, seeds=2, **asked).hash == q.SweepResult.load(file).hash
    assert file.read_bytes() == saved


@pytest.mark.parametrize(
    "asked",
    [
        {"protocol": "chain-replication", "workload": LOAD},
        {"protocol": "multi-paxos", "plan": CRASH},
        {"protocol": Idle, "plan": CRASH},
    ],
)
def test_rows_that_no_fix_reaches_are_continued_in_their_revision(tmp_path, asked):
    file, asked = tmp_path / "rows", {"time": 0.3, "measure": ["events"], "jobs": 1, **asked}
    save_as_0_10(file, seeds=1, **asked)
    with pytest.raises(q.ForeignError, match="revision=7"):
        q.sweep(save=file, seeds=2, revision=8, **asked)
    assert q.sweep(save=file, seeds=2, **asked).hash == q.sweep(seeds=2, revision=7, **asked).hash
    assert len(q.sweep(save=file, seeds=3, revision=7, **asked)) == 3


@pytest.mark.parametrize("how", ["threads", "executor", "function"])
def test_a_sweep_resumes_in_the_revision_that_its_file_records(tmp_path, how):
    plan = q.Plan().crash(1, at=0.1, for_=0.5).restart(1, at=0.2).crash(1, at=0.3)
    measure = (lambda c: c.measures()["events"]) if how == "function" else "events"
    file, asked = tmp_path / "rows", {"time": 1, "measure": [measure], "plan": plan, "workload": LOAD}
    q.sweep(save=file, seeds=1, revision=5, **asked)
    runs = json.loads(file.read_text().splitlines()[0])["runs"]
    rewrite_head(file, quorate="0.99.0", runs=runs | {"revision": 5})
    with ThreadPoolExecutor(1) as pool:
        resumed = q.sweep(save=file, seeds=2, executor=pool if how == "executor" else None, **asked)
    assert resumed.hash == q.sweep(seeds=2, revision=5, **asked).hash != q.sweep(seeds=2, **asked).hash


@pytest.mark.parametrize("later", ["revision", "fixes"])
def test_a_sweep_of_a_later_build_is_read_but_not_continued(tmp_path, later):
    file = tmp_path / "rows"
    q.sweep(save=file, seeds=1, time=0.3)
    runs = json.loads(file.read_text().splitlines()[0])["runs"]
    rewrite_head(file, runs=runs | {later: runs[later] + 1})
    with pytest.raises(q.ForeignError, match="another version"):
        q.sweep(save=file, seeds=2, time=0.3)
    assert len(q.SweepResult.load(file)) == 1
