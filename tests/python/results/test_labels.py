"""Labels, fields and diagnoses agree with what the nodes hold."""

import json
import re

import pytest
import quorate as q


def shapes(c, node, what="bars"):
    return [one for one in json.loads(c._plot_json(None))["lanes"][what] if one.get("node") == node]


def said(c, node, what="bars"):
    return [one["says"] for one in shapes(c, node, what)]


def labels(c):
    return [text["text"] for text in json.loads(c._plot_json(None))["lanes"]["texts"]]


@pytest.mark.parametrize("protocol", ["paxos", "benor"])
@pytest.mark.parametrize(("disk", "last"), [("kept", 'decided "a"'), ("wiped", "up")])
def test_a_restarted_node_shows_the_decision_on_its_disk(protocol, disk, last):
    with q.Cluster(protocol, instances=1) as c:
        c.propose("a")
        c.run(0.1)
        c.crash(2, disk)
        c.isolate(2)
        c.run(0.1)
        c.restart(2)
        c.run(0.1)
        assert said(c, 2)[-3:] == ['decided "a"', "down", last]
        assert ('"a"' in str(c.node(2))) == (disk == "kept")


def test_a_restarted_acceptor_shows_what_it_has_accepted():
    with q.Cluster("paxos") as c:
        c.lose(on="send:accepted", count=2)
        c.propose_later("a", node=1)
        c.run(0.01)
        c.crash(2, for_=0.01)
        c.run(0.015)
        assert said(c, 2)[-2:] == ["down", 'accepted 1.n1, "a"'] and 'accepted "a" in 1.n1' in str(c.node(2))


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
def test_a_restarted_participant_shows_its_outcome(protocol):
    with q.Cluster(protocol) as c:
        c.transaction([2, 3], coordinator=1)
        c.run(0.1)
        c.crash(2, for_=0.1)
        c.run(1)
        assert said(c, 2)[-3:] == ["committed", "down", "committed"] and "committed" in str(c.node(2))


def test_every_label_of_a_later_instance_has_its_number():
    with q.Cluster("paxos") as c:
        for value in "ab":
            c.propose(value)
            c.run(0.1)
        second = [label for label in labels(c) if '"b"' in label and "proposal" not in label]
        assert second and all(re.search("instance 2|#2", label) for label in second)


def test_the_coordinator_of_3pc_shows_its_precommit():
    with q.Cluster("3pc") as c:
        c.isolate(3, on="send:precommit")
        c.transaction_later([2, 3], coordinator=1)
        c.run(0.1)
        assert said(c, 1) == ["collects votes", "precommitted"]
        assert dict(c.node(1).cells)["state"] == "precommitted"


def test_only_real_checkpoints_are_marked():
    with q.Cluster("primary-backup", mode="async") as c:
        c.propose("a")
        assert not [label for label in labels(c) if "checkpoint" in label]


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_restart_names_the_checkpoint_that_it_loads(protocol):
    with q.Cluster(protocol) as c:
        c.propose_many(range(5))
        c.crash(2, for_=0.1)
        c.run(1)
        index = c.checkpoint()
        c.propose("later")
        c.crash(2, for_=0.1)
        c.run(1)
        restarts = [one for one in said(c, 2, "marks") if "restarts" in one]
        assert restarts == ["restarts", f"restarts from checkpoint {index}"]


def test_an_exceeded_threshold_is_a_warning_until_its_node_dies():
    with q.Cluster("heartbeat", detector="threshold") as c:
        c.leak(2, within=5)
        c.run(5.01)
        assert said(c, 1)[1:] == ["n1 suspects n2: unhealthy", "n1 suspects n2"]
        assert [(f.what, f.node) for f in c.diagnose()] == [("dead", 2)]


def test_a_warning_that_has_ended_was_not_false():
    with q.Cluster("heartbeat", detector="threshold") as c:
        c.hog(2, 1, for_=3)
        c.run(3)
        assert c.node(1).suspects == (2,)
        c.run(10)
        assert str(c.diagnose()) == "the nodes see nothing wrong"


def test_silence_is_no_warning_of_a_threshold_detector():
    with q.Cluster("heartbeat", detector="threshold", detector_interval=1, detector_timeout=3) as c:
        c.cut((2, 1), at=1.5)
        c.run(6)
        assert said(c, 1)[1:] == ["n1 suspects n2, falsely"]


@pytest.mark.parametrize(
    ("fault", "says"), [("crash", "n3 is down"), ("isolate", "n1 suspects n3, but that does not prove")]
)
def test_a_diagnosis_reports_a_fresh_suspicion(fault, says):
    with q.Cluster("heartbeat", detector_interval=1, detector_timeout=1.5) as c:
        getattr(c, fault)(3, at=2.5)
        c.run(3.6)
        assert str(c.diagnose()).startswith(says) and bool(c.diagnose()) == (fault == "crash")


@pytest.mark.parametrize("protocol", ["paxos", "floodset", "benor"])
def test_fields_agree_with_their_columns(protocol):
    with q.Cluster(protocol) as c:
        c.propose_later("a")
        for _ in range(60):
            c.step()
            node = c.node(2)
            for name, cell in node.cells:
                if name in ("instance", "round"):
                    assert node[name] == int(cell or 0)
                if name in ("promised", "accepted"):
                    assert cell.endswith(
                        f"{node[name] >> 16}.n{node[name] & 0xFFFF}" if node[name] else "nothing"
                    )
        assert c.value(2, 1) == "a"


def test_a_trace_prints_ballots_by_round_and_node():
    with q.Cluster("paxos") as c:
        c.propose("a")
        assert 65537 in c.trace["term"] and not [e for e in c.trace if "65537" in str(e)]
        assert "65537" not in c.trace.svg()


def test_a_deposed_leader_names_the_slow_network():
    with q.Cluster(delay="100ms") as c, pytest.raises(q.UnknownOutcome) as raised:
        c.propose("a")
    assert re.search("lost leadership.*round trip.*election_timeout", str(raised.value))


def test_a_diagram_names_calls_and_begins_after_the_first_election():
    with q.Cluster() as c:
        c.wait_leader()
        assert "vote request" in c.trace.svg()
        c.client().put("x", "new")
        drawn = c.trace.svg()
        assert "put x = new" in drawn and "after the first election" in drawn and "vote request" not in drawn
        c.run(3)
        assert "put x = new" in c.trace.svg()


def test_a_diagram_keeps_an_election_that_a_fault_precedes():
    with q.Cluster() as c:
        c.crash(3)
        c.propose("a")
        assert "vote request" in c.trace.svg()


def test_the_diagram_of_a_versioned_store_shows_what_replicas_find():
    with q.Cluster("versions") as c:
        (client := c.client()).put("x", "old")
        client.get("x")
        assert "found old" in c.trace.svg()
        c.client().put("x", "new")
        client.get("x")
        assert c.trace.svg().count("answer: new | old") == 2 and "&quot;new" not in c.trace.svg()


@pytest.mark.parametrize(("rule", "says"), [("clockwise", "next point"), ("nearest", "nearest point")])
def test_a_ring_shows_its_points_and_its_rule(rule, says):
    before, after = (q.HashRing(names, vnodes=2, rule=rule) for names in (["a", "b"], ["a", "b", "c"]))
    assert before.svg().count("<circle") == 4 and says in before.svg()
    change = q.moves(before, after).svg()
    assert change.count("<circle") == 4 + 6 and says in change and "black: keys move" in change
