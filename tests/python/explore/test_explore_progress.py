"""`eventually`: fair runs that never decide, their words, and what is refused."""

import re

import pytest
import quorate as q
from quorate.cli import main

DECIDED = {"eventually": "decided"}


def test_two_phase_commit_blocks_only_with_a_crash():
    whole, blocked = (q.explore("2pc", proposals=["a"], crashes=k, **DECIDED) for k in (0, 1))
    assert whole.ok and whole.repeats_after is None and "complete: every fair run decides" in str(whole)
    assert (blocked.properties["eventually-decided"], blocked.properties["atomicity"]) == ("violated", "ok")
    assert not blocked.complete
    assert "n2 and n3 wait for ever, while n1 stays down" in str(blocked)
    assert blocked.steps[blocked.repeats_after - 1]["says"] == "n1 crashes"
    assert "steps 5 to 10 repeat for ever" in str(blocked)


@pytest.mark.slow
def test_fixed_coins_never_change():
    flp = q.explore("benor", proposals=["a", "b"], fixed_coins=True, **DECIDED)
    assert "n1, n2 and n3 wait for ever, although no node is down" in str(flp)
    assert "repeat for ever, each time 1 round higher" in str(flp)
    assert set(re.findall(r"\. (n\d) .* draws outcome (\d)", str(flp))) == {("n1", "1"), ("n2", "2")}


def test_a_search_that_is_cut_short_is_not_ok():
    for budget in ({"memory": 1 << 20}, {"seconds": 1e-9}):
        result = q.explore("3pc", proposals=["a"], crashes=2, **budget, **DECIDED)
        assert result.verdict == result.properties["eventually-decided"] == "unknown"


def test_rounds_bound_the_safety_of_ben_or():
    one, two = (q.explore("benor", nodes=2, proposals=["a", "b"], rounds=k) for k in (1, 2))
    assert one.ok and two.ok and one.distinct < two.distinct and "up to round 2" in str(two)


@pytest.mark.parametrize(
    ("error", "says", "fields"),
    [
        (q.OptionError, 'must be "decided"', {"eventually": "leader"}),
        (q.WrongTypeError, 'must be "decided"', {"eventually": True}),
        (q.UnsupportedError, "eventually cannot be checked for raft", {"protocol": "raft"}),
        (q.OptionError, "symmetry cannot be used with eventually", {"symmetry": True}),
        (q.OptionError, "partial_order cannot be used with eventually", {"partial_order": True}),
        (q.OptionError, "timeouts cannot be bounded with eventually", {"timeouts": 2}),
        (q.OptionError, "rounds cannot be bounded with eventually", {"rounds": 2}),
        (q.OptionError, "rounds changes nothing for paxos", {"protocol": "paxos", "rounds": 2}),
        (q.OptionError, "it tosses no coins", {"protocol": "2pc", "fixed_coins": True}),
        (q.OptionError, "fixed_coins needs eventually", {"eventually": None, "fixed_coins": True}),
        (q.WrongTypeError, "'fixed_coins'", {"fixed_coins": 2}),
    ],
)
def test_what_would_hide_a_run_is_refused(error: type[Exception], says: str, fields: dict[str, object]):
    with pytest.raises(error, match=says):
        q.explore(**{"protocol": "benor", "proposals": ["a"], **DECIDED, **fields})


def test_the_command(capsys: pytest.CaptureFixture[str]):
    assert main(["explore", "3pc", "a", "--crashes", "1", "--eventually", "decided"]) == 0
    assert main(["explore", "paxos", "a", "b", "--eventually", "decided"]) == 1
    assert "each time 2 rounds higher" in capsys.readouterr().out
