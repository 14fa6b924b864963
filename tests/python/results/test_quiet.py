"""A correct result prints what happened, and leaves out what does not apply. Its data has everything."""

import pickle
import re

import pytest
import quorate as q


def watchers() -> q.Cluster:
    return q.Cluster("null", detector="timeout", detector_interval=1, detector_timeout=3)


@pytest.mark.parametrize("protocol", ["raft", "floodset", "primary-backup"])
def test_a_property_without_evidence_is_only_in_the_details(protocol):
    c = q.Cluster(protocol)
    c.propose("a")
    result = c.check()
    tested, untested = ([p.name for p in result if bool(p.judged) == has] for has in (True, False))
    assert untested and {result.verdicts[name] for name in untested} == {"ok"}
    assert str(result).startswith(f"ok: {len(tested)} properties held (")
    assert re.findall(r"^([a-z-]+)  ", str(result), re.M) == tested
    assert re.findall(r"^([a-z-]+)  ", result.details(), re.M) == tested + untested


def test_a_run_that_checked_nothing_says_so_and_no_more():
    c = watchers()
    c.crash(3)  # right after its first heartbeat
    c.run(9)
    result = c.check()
    assert re.fullmatch(
        r"unknown: nothing was checked\n  .*\n\n\d+ events in 9 s, trace hash \w+", str(result)
    )
    assert result.details().splitlines()[6:] == ["mean time to detect a failure: 3 s"]
    assert "unknown" in repr(result) and "nothing was checked" in result._repr_html_()


def test_a_custom_protocol_is_told_of_a_property_without_evidence():
    class Decides(q.Node):
        judged_by = "consensus leaders"

        def on_propose(self, value, ticket):
            self.decide(1, value)
            self.reply(ticket)

    c = q.Cluster(Decides)
    c.propose("a", node=1)
    assert re.search(
        "leaders had nothing to check.*one-leader-at-a-time +nothing to judge", str(c.check()), re.S
    )


def test_a_commit_mentions_blocking_only_if_it_happened():
    c = q.Cluster("2pc")
    assert repr(c.transaction([2, 3], coordinator=1)).startswith("<transaction n1:1 committed after ")
    c.run(1)
    assert "1 transaction: 1 committed, 0 aborted" in str(c.check()).splitlines()
    c = q.Cluster("2pc")
    c.crash(1, on="receive:vote", nth=2)
    blocked = c.transaction([2, 3], coordinator=1, timeout=1)
    assert str(blocked).startswith("transaction n1:1 has no answer after 1 s; blocked: n2 for ")
    result = c.check()
    assert str(result).startswith("unknown: a transaction is blocked, and there were no decisions to check\n")
    assert "2 votes are waiting for a decision; participants were blocked 2 times" in str(result)
    assert [caveat.kind for caveat in result.caveats] == ["blocked", "nothing-checked"]


def test_one_crash_gives_no_printed_prediction():
    c = q.Cluster("raft")
    c.crash(2, at=1, for_=1)
    c.run(3)
    result = c.check()
    assert result.availability["predicted"] > 0 and "predicted" not in result.details()
    assert "a majority with a leader was up" in result.details()


def test_ballots_print_as_sentences():
    c = q.Cluster("paxos")
    c.propose_later("blue", node=1)
    c.propose("red", node=3)
    ballots = c.trace.ballots()
    assert str(ballots).splitlines() == [str(ballot) for ballot in ballots]
    assert repr(ballots[1]).startswith('<Ballot: instance 1, round 1 of n3: "red" accepted by')
    assert type(pickle.loads(pickle.dumps(ballots))) is list


def test_a_diagnosis_recalls_a_false_suspicion():
    """Six heartbeats are lost, so the timeout of 3 s ends 4 s before the next one arrives."""
    c = watchers()
    c.loss(1, (2, 1), at=2.5, for_=6)
    c.run(8)
    assert "earlier" not in str(c.diagnose())
    c.crash(3, at=3.5)
    c.run(10)
    found = c.diagnose()
    assert [finding.what for finding in found] == ["dead"]
    said = re.search(r"false: n1 suspected n2 from ([\d.]+) s to ([\d.]+) s, but n2 was up$", str(found))
    assert said and 4.5 < float(said[1]) <= 5.5
    assert float(said[2]) - float(said[1]) == pytest.approx(4, abs=0.005)


def test_the_suspicion_of_a_node_that_restarts_was_not_false():
    c = watchers()
    c.crash(2, at=2.5, for_=6)
    c.run(18)
    assert "suspects n2" in [event["says"] for event in c.tell()]
    assert str(c.diagnose()) == "the nodes see nothing wrong"


@pytest.mark.parametrize("protocol", ["2pc", "raft"])
def test_options_are_printed_with_those_of_the_protocol_first(protocol):
    options = q.options(protocol)
    own, general = ([o["name"] for o in options if o["section"] == name] for name in (protocol, "cluster"))
    assert [line.split()[1] for line in str(options).splitlines()[1:]] == own + general
    assert [option["name"] for option in options] == general + own
