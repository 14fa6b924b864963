"""A verdict says how much it judged, what it left out, and what it could not judge."""

import json
import pickle
from collections import Counter
from concurrent.futures import ProcessPoolExecutor

import pytest
import quorate as q
from plain_nodes import Decides, Forgets, Raises, Watched
from quorate._bridge.ffi import lib
from verdict_support import finds_nothing


def kinds_of(c: q.Cluster) -> Counter[str]:
    names = {
        getattr(lib, name): name.removeprefix("QRT_KIND_").lower()
        for name in dir(lib)
        if name.startswith("QRT_KIND_")
    }
    return Counter(names[kind] for kind in c.trace.to_pandas()["kind"])


def line_of(result: object, name: str) -> str:
    return " ".join(next(line for line in str(result).splitlines() if line.startswith(name + " ")).split())


def test_the_evidence_of_raft_is_in_its_trace():
    with q.Cluster("raft", nodes=3, seed=2) as c:
        c.load(operations=40)
        old = c.leader
        c.crash(old)
        c.load(operations=10)
        c.restart(old)
        c.run(1)
        result, kinds, events = c.check(), kinds_of(c), c.trace.to_pandas()
    elections = len(events[(events["kind"] == lib.QRT_KIND_ROLE) & (events["detail"] == lib.QRT_ROLE_LEADER)])
    assert elections == 2
    assert {p.name: p.judged for p in result if p.name != "leader-append-only"} == {
        "election-safety": elections,
        "log-matching": kinds["append"],
        "leader-completeness": elections - 1,
        "state-machine-safety": kinds["commit"] + kinds["apply"] + kinds["checkpoint"] + kinds["restore"],
        "committed-never-truncated": kinds["truncate"],
        "durability": kinds["vote"] + 1,
        "commit-in-log": kinds["commit"],
        "commit-quorum": len(events[(events["kind"] == lib.QRT_KIND_COMMIT) & (events["detail"] == 1)]),
        "monotonic": kinds["term"] + kinds["commit"] + kinds["restore"],
        "linearizability": result.history["ok"],
    }
    assert 0 < result["leader-append-only"].judged < kinds["append"]
    assert line_of(result, "election-safety") == "election-safety ok 2 elections"
    assert max(len(line) for line in str(result).splitlines()[2:][: len(result.properties)]) < 100


@pytest.mark.parametrize(
    ("protocol", "name", "kind", "among"),
    [
        ("paxos", "agreement", "decide", " in 2 instances"),
        ("2pc", "atomicity", "decide", " in 2 transactions"),
        ("primary-backup", "backups-prefix", "apply", " apply events"),
    ],
)
def test_the_evidence_of_other_protocols_is_in_their_traces(protocol, name, kind, among):
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        c.propose("a")
        c.propose("b")
        c.run(1)
        found = c.check()[name]
        assert found.judged == kinds_of(c)[kind] > 0 and found.evidence.endswith(among)


def test_the_evidence_of_a_versioned_store_counts_what_its_client_did():
    with q.Cluster("versions", nodes=3, seed=1) as c:
        client = c.client()
        context = client.put("a", "1").context
        client.put("b", "2")
        client.get("a", context=context)
        c.run(1)
        assert {p.name: p.evidence for p in c.check()} == {
            "no-lost-write": "2 acknowledged writes",
            "unique-dots": "2 writes",
            "no-resurrection": "no writes stored after a tombstone was removed",
            "monotonic-reads": "1 read with a context",
            "convergence": "2 keys",
        }


def test_a_fork_counts_on_by_itself():
    with q.Cluster(Decides, nodes=1) as c:
        c.propose("a")
        with c.fork() as copy:
            copy.propose("b")
            assert copy.check()["agreement"].evidence == "2 decisions in 2 instances"
        assert c.check()["agreement"].evidence == "1 decision in 1 instance"


def test_nothing_to_judge_is_not_printed_as_ok():
    with q.Cluster("paxos", nodes=3) as c:
        c.run(1)
        result = c.check()
    assert not result.ok and (result["agreement"].verdict, result["agreement"].judged) == ("ok", 0)
    assert str(result).startswith("unknown: there were no decisions to check\n") and "held" not in str(result)
    assert str(result["agreement"]).startswith("agreement: nothing to judge (no decisions; no two nodes")
    assert "no decisions to check" in result._repr_html_() and ">ok<" not in result._repr_html_()


def test_a_measured_property_is_not_printed_as_ok():
    with q.Cluster("primary-backup", nodes=3, mode="async") as c:
        c.propose("a")
        assert line_of(c.check(), "lost-window").startswith("lost-window measured ")


@pytest.mark.parametrize("instance", [0, 2**24, 20260101, 2**64 - 1])
def test_every_instance_is_judged(instance):
    class Dated(q.Node):
        def on_propose(self, value, ticket):
            self.decide(instance, value)
            self.reply(ticket)

    with q.Cluster(Dated, nodes=3) as c:
        c.propose("a", node=1)
        c.propose("b", node=2)
        result = c.check()
    assert result["agreement"].text == f"n1 and n2 decide differently in instance {instance}"
    assert "  the rule: no two nodes decide differently" in str(result)
    assert q.campaign(Dated, 1, events=200).properties["agreement"] == 1


@pytest.mark.slow
def test_an_event_that_cannot_be_judged_earns_no_ok():
    with q.Cluster(Forgets, nodes=3) as c:
        c.propose("a", node=1)
        result = c.check()
    assert result.verdict == "unknown" and "outcome=1" in result["atomicity"].text
    assert result["atomicity"].text.split()[3].isdigit()  # the class has numbered its transaction
    found = q.campaign(Forgets, 2, events=200)
    assert not found.ok and found.unknown == 2 and not found.violations
    assert found.why_unknown["atomicity"].startswith("in 2 seeds; seed 1: n")
    assert "atomicity is unknown in 2 seeds" in str(found)
    grade = q.grade(Forgets, 2, events=200)
    row = grade["atomicity"]
    assert (
        not grade.ok and (row.verdict, row.points, row.held) == ("unknown", 0, 0) and "outcome=1" in row.text
    )


@pytest.mark.slow
def test_a_property_that_is_left_out_is_named():
    with q.Cluster(Watched, nodes=4) as c:
        result = c.check()
    assert finds_nothing(result) and "ballot-quorum" not in result.verdicts
    for found in (
        result,
        q.campaign(Watched, 1, nodes=4, events=200),
        q.grade(Watched, 1, nodes=4, events=200),
    ):
        assert list(found.not_judged) == ["ballot-quorum"]
        assert "ballot-quorum is not checked: it needs the votes of all nodes" in str(found)
    with q.Cluster(Decides, nodes=129) as c:
        assert "128" in c.check().not_judged["ballot-quorum"]


@pytest.mark.slow
def test_nodes_that_died_of_an_exception_are_named():
    with q.Cluster(Raises, nodes=3) as c:
        assert not c.check().raised
        c.run(1)
        c.restart(2)
        result = c.check()
    found = q.campaign(Raises, 1, nodes=3, events=200)
    for one in (result, found.violations[0], q.grade(Raises, 1, nodes=3, events=200)):
        assert list(one.raised) == [2, 3]
        assert "n2, n3 died of an exception, such as: on_timer() raised KeyError" in str(one)


def test_a_campaign_adds_up_the_evidence_of_its_seeds():
    whole = q.campaign("paxos", range(1, 4), events=500, jobs=2)
    each = [q.campaign("paxos", range(seed, seed + 1), events=500) for seed in range(1, 4)]
    assert whole.judged == {name: sum(one.judged[name] for one in each) for name in whole.properties}
    assert line_of(whole, "agreement") == f"agreement 0 {whole.judged['agreement']} decisions in 3 seeds"
    assert whole.evidence["progress"] == "3 runs"
    idle = q.campaign(Decides, 1, events=200)
    assert idle.ok and line_of(idle, "ballot-quorum").startswith("ballot-quorum 0 nothing to judge")


@pytest.mark.slow
def test_parts_that_ran_elsewhere_keep_their_evidence():
    with ProcessPoolExecutor(1) as pool:
        for kind in (Forgets, Raises):
            here, there = (q.campaign(kind, 3, events=200, executor=one) for one in (None, pool))
            assert (here.evidence, here.why_unknown) == (there.evidence, there.why_unknown)
            assert [v.raised for v in here.violations] == [v.raised for v in there.violations]
        here, there = (q.grade(Raises, 3, events=200, executor=one) for one in (None, pool))
    assert here.properties == there.properties and here.raised == there.raised


@pytest.mark.slow
def test_a_grade_has_its_evidence_as_data():
    grade = pickle.loads(pickle.dumps(q.grade(Decides, 2, events=200)))
    rows = {row["name"]: row for row in json.loads(grade.to_json())["properties"]}
    assert rows["agreement"]["evidence"] == f"{rows['agreement']['judged']} decisions in 2 seeds"
    assert grade["ballot-quorum"].points == 0 and "anything to check" in line_of(grade, "ballot-quorum")


def test_all_checkers_together_have_room_in_a_campaign():
    class Everything(Decides):
        judged_by = "raft 2pc paxos primary-backup bully versions"

    assert {"monotonic-reads", "progress", "no-exception"} <= set(
        q.campaign(Everything, 1, events=200).properties
    )


@pytest.mark.parametrize("mode", ["sync", "semi-sync", "async"])
def test_a_mode_that_may_lose_writes_says_that_linearizability_is_not_judged(mode):
    with q.Cluster("primary-backup", mode=mode) as c:
        c.client().put("k", "v")
        found = c.check()
    assert ("linearizability" in found.not_judged) == ("by design" in str(found)) == (mode != "sync")


def test_a_property_that_cannot_fail_is_refused():
    def forgotten(run):
        len(run.decisions) > 10**9  # noqa: B015

    def asserts(run):
        assert run.seed

    assert q.campaign("raft", 1, events=100, properties=[asserts, lambda run: run.seed > 0]).ok
    with pytest.raises(q.ArgumentError, match=r"forgotten\(\) returns nothing and asserts nothing"):
        q.campaign("raft", 1, events=100, properties=[forgotten])
