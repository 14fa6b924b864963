"""Every order of events of a small cluster: the call, its words, its refusals, its command."""

import json

import pytest
import quorate as q
from quorate.cli import main

RIVALS = ["a", "b"]


def test_every_order_within_the_bounds():
    result = q.explore("paxos", nodes=3, proposals=RIVALS)
    assert result.ok and result.complete and result.steps == []
    assert set(result.properties) == {"agreement", "validity", "integrity", "ballot-quorum"}
    assert "complete: no order of events violates a property" in str(result)


def test_a_violation_is_told_step_by_step():
    result = q.explore("paxos", proposals=RIVALS, bug="stale-promise-counted", timeouts=1)
    assert not result.ok and result.properties["agreement"] == "violated"
    assert "agreement is violated: n2 and n1 decide differently in instance 1" in str(result)
    assert result.steps[8]["says"] == "n1 times out"
    assert result.steps[-1]["then"] == ['n1 decides "a" in instance 1, by ballot 2.n1']


def test_a_lost_write_is_a_step():
    result = q.explore("raft", timeouts=1, crashes=1, bug="vote-before-sync")
    assert result.properties["durability"] == "violated"
    assert "from n1; it crashes before its write is durable" in result.steps[1]["says"]


@pytest.mark.slow
def test_each_reduction_can_be_switched_off(capsys: pytest.CaptureFixture[str]):
    both = q.explore("raft", proposals=RIVALS, timeouts=1)
    assert "symmetry: on, of nodes and values; partial order: on" in str(both)
    for name, says in (("symmetry", "symmetry: off"), ("partial_order", "partial order: off")):
        more = q.explore("raft", proposals=RIVALS, timeouts=1, **{name: False})  # type: ignore[arg-type]
        assert more.ok and more.distinct > both.distinct and says in str(more)
    assert main(["explore", "paxos", "a", "--no-symmetry", "--no-partial-order"]) == 0
    assert "symmetry: off; partial order: off" in capsys.readouterr().out


def test_a_lost_disk_and_a_duplicate_are_steps(capsys: pytest.CaptureFixture[str]):
    bounds = ["--timeouts", "1", "--crashes", "1", "--disk-loss", "--duplicates", "1"]
    assert main(["explore", "raft", *bounds, "--bug", "amnesia-votes"]) == 1
    text = capsys.readouterr().out
    assert "one disk may be wiped or damaged; at most 1 duplicate" in text
    assert "n2 crashes, and restarts with a wiped disk" in text
    assert "the simulator has repeated this run" in text


def test_options_of_a_protocol_change_the_search():
    both = [q.explore("2pc", proposals=["a"], timeouts=2, cooperative=asks) for asks in (False, True)]
    assert both[0].ok and both[1].ok and both[0].distinct < both[1].distinct


def test_only_proposers_receive_proposals():
    """A single proposer gets both values, and the second waits for the decision of the first."""
    apart = {"nodes": 4, "acceptors": 3}
    one, two = (q.explore("paxos", proposals=values, **apart) for values in (["a"], RIVALS))
    assert one.ok and two.ok and one.distinct < two.distinct


@pytest.mark.parametrize(
    ("error", "says", "fields"),
    [
        (q.ArgumentError, "without a bound on them it would never end", {"proposals": []}),
        (q.UnsupportedError, "null cannot be explored: it has no untimed mode", {"protocol": "null"}),
        (q.RangeError, "nothing happens in raft without a timeout", {"protocol": "raft"}),
        (q.OptionError, "has no option 'lease'", {"protocol": "raft", "timeouts": 1, "lease": "50ms"}),
        (q.OptionError, "early_timeouts changes nothing for paxos", {"early_timeouts": True}),
        (q.WrongTypeError, "'early_timeouts'", {"protocol": "3pc", "early_timeouts": 2}),
        (q.WrongTypeError, "'symmetry'", {"symmetry": "off"}),
        (q.UnsupportedError, "assumes that synced writes survive", {"protocol": "2pc", "disk_loss": True}),
        (q.RangeError, "a disk is wiped only in a crash", {"disk_loss": True}),
        (q.RangeError, "'duplicates'", {"duplicates": -1}),
        (q.OptionError, "duplicates cannot be used with", {"duplicates": 0, "eventually": "decided"}),
        (q.NotFoundError, "did you mean 'paxos'", {"protocol": "paxoss"}),
        (q.NotFoundError, "has no bug 'x'", {"bug": "x"}),
        (q.OptionError, "has no option 'transport'", {"transport": "tcp"}),
        (q.OptionError, "has no option 'retry'", {"retry": "5ms"}),
        (q.RangeError, "'nodes'", {"nodes": 8}),
        (q.WrongTypeError, "'crashes'", {"crashes": 0.5}),
        (q.RangeError, "acceptors=9 needs as many nodes", {"acceptors": 9}),
        (q.WrongTypeError, "a proposal of an exploration is a text", {"proposals": [[1]]}),
    ],
)
def test_what_cannot_be_explored_is_refused(error: type[Exception], says: str, fields: dict[str, object]):
    with pytest.raises(error, match=says):
        q.explore(**{"protocol": "paxos", "proposals": RIVALS, **fields})


@pytest.mark.slow
def test_the_command(capsys: pytest.CaptureFixture[str]):
    assert main(["explore", "paxos", "a", "b", "--bug", "one-ballot-variable"]) == 1
    assert 'n2 decides "b" in instance 1, by ballot 2.n2' in capsys.readouterr().out
    assert main(["explore", "paxos", "a", "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["distinct"] == 18
    assert main(["explore", "paxos", "a", "b", "--timeouts", "1", "--memory", "2000000"]) == 3
    assert main(["explore", "3pc", "a", "--timeouts", "3"]) == 0
    assert "timers fire only when no message is under way" in capsys.readouterr().out
    assert main(["explore", "3pc", "a", "--timeouts", "3", "--early-timeouts"]) == 1
    assert main(["explore", "raft", "--timeouts", "1"]) == 0


def test_threads_change_nothing_and_a_collision_is_unlikely(capsys: pytest.CaptureFixture[str]):
    one = q.explore("paxos", proposals=["a", "b"], jobs=1)
    assert one.collision == pytest.approx(one.distinct * (one.distinct - 1) / 2**129, abs=0)
    assert f"probability of a collision: {one.collision:.0e}" in one.text
    assert main(["explore", "paxos", "a", "b", "--jobs", "3"]) == 0
    assert capsys.readouterr().out.strip() == str(one)
    with pytest.raises(q.RangeError, match="'jobs'"):
        q.explore("paxos", proposals=["a"], jobs=-1)
