"""A search's finding is a run of the simulator: the plan that dictates it, and what can be done with that
run.
"""

import json
import runpy
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from quorate.cli import main

RIVALS = {"protocol": "paxos", "proposals": ["a", "b"]}
FOUND = {
    "accept-without-promise": {**RIVALS, "timeouts": 1},
    "stale-promise-counted": {**RIVALS, "timeouts": 1},
    "one-ballot-variable": RIVALS,
    "refuse-after-yes": {"protocol": "2pc", "proposals": ["a"]},
    "commit-before-decision-durable": {"protocol": "2pc", "proposals": ["a"], "crashes": 1, "timeouts": 2},
    "vote-before-sync": {"protocol": "raft", "timeouts": 1, "crashes": 1},
    None: {"protocol": "3pc", "proposals": ["a"], "timeouts": 3, "early_timeouts": True},
}


def kinds(c: q.Cluster, kind: str) -> list[str]:
    return [line for line in c.trace.lines() if f" {kind} " in line]


@pytest.mark.slow
@pytest.mark.parametrize("bug", FOUND)
def test_the_simulator_finds_the_same_violation(bug: str | None):
    """The simulator finds it in the search's last step. Without the bug, the same plan violates nothing."""
    result = q.explore(bug=bug, **FOUND[bug])
    [violation] = result.violations
    violated = {name for name, verdict in result.properties.items() if verdict == "violated"}
    *_, last, heal = violation.run["plan"]["directives"]
    assert result.confirmed and violated <= set(violation.properties)
    assert last["at"] <= violation.time < heal["at"]
    with q.replay(violation.run) as c:
        check = c.check()
        assert c.hash == violation.run["hash"] and violated <= {p.name for p in check.violations}
        assert ("the bug takes effect" in str(check.explain())) == bool(bug)
    if bug:
        options = {k: v for k, v in violation.run["options"].items() if k not in ("bug", "regret")}
        with q.replay({**violation.run, "options": options, "hash": None}) as c:
            assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize(
    "search",
    [
        {"protocol": "2pc", "proposals": ["a"], "crashes": 1},
        {"protocol": "benor", "proposals": ["a", "b"], "fixed_coins": True},
    ],
    ids=["blocked", "coins"],
)
def test_a_run_that_never_decides(search: dict[str, object]):
    [violation] = q.explore(eventually="decided", **search).violations
    with q.replay(violation.run) as c:
        assert [p.name for p in c.check().violations] == ["eventually-decided"]
    with pytest.raises(q.UnsupportedError, match="it would not be fair"):
        q.shrink(violation.run)
    if "fixed_coins" in search:
        same = [{**d, "draw": 0} if "draw" in d else d for d in violation.run["plan"]["directives"]]
        with q.replay({**violation.run, "plan": {"directives": same}, "hash": None}) as c:
            assert c.hash != violation.run["hash"]


def test_no_violation_is_no_run():
    result = q.explore("paxos", proposals=["a"])
    assert result.violations == () and result.confirmed is None


def test_values_stay_text():
    values = ['a "b"\\\n', "ü <i>%s"]
    [violation] = q.explore("paxos", proposals=values, bug="one-ballot-variable").violations
    assert [d["value"] for d in violation.run["plan"]["directives"] if "value" in d] == values


def test_the_commands(tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    explore = ["explore", "2pc", "a", "--bug", "refuse-after-yes"]
    assert main([*explore, "--save", str(tmp_path), "--json"]) == 1
    file = json.loads(capsys.readouterr().out)["violations"][0]["file"]
    assert main(["replay", file]) == 1 and "n2 aborted transaction" in capsys.readouterr().out
    assert main(["view", file, "--html", str(page := tmp_path / "run.html")]) == 0
    assert page.read_text(encoding="utf-8").startswith("<!doctype html>")
    assert main([*explore, "--save", file]) == 1 and "is not a directory" in capsys.readouterr().out


# ---- plans that dictate an order ----


def test_a_hold_keeps_messages_and_timers_until_the_heal():
    with q.Cluster("raft", nodes=3, pre_vote=False) as c:
        c.apply(q.Plan().at(0, "hold").at(1, "expire", node=2, timer=1).at(1.1, "crash", node=3, for_=0.1))
        c.run(2)
        assert len(kinds(c, "timer")) == 1 and not kinds(c, "receive") and len(c.under_way()) == 2
        message = c.under_way()[0]["message"]
        for copy, count in ((True, 1), (False, 2)):
            c.apply(q.Plan().at(0, "deliver", message=message, copy=copy))
            c.run("1ms")
            assert len(kinds(c, "receive")) == count
        assert message not in [one["message"] for one in c.under_way()]
        c.heal()
        assert c.wait_leader() and c.check().ok


def test_a_call_takes_an_order_over():
    """After a user's call the remaining steps are dropped, and time runs normally."""
    run = q.explore(bug="one-ballot-variable", **RIVALS).violations[0].run
    with q.Cluster("paxos", **run["options"]) as c:
        c.apply(q.Plan(run["plan"]["directives"]))
        c.run("25ms")
        c.crash(3)
        c.run(1)
        assert len(kinds(c, "decide")) == 2 and c.check().ok
        assert c.check().notes and all("the plan was ended" in note for note in c.check().notes[:10])


def test_a_proposal_names_those_that_vote_no():
    for refuse, outcome in (([], "commit"), ([2, 3], "abort")):
        with q.Cluster("2pc") as c:
            c.apply(q.Plan().at(0, "propose", node=1, value="a", refuse=refuse))
            c.run(1)
            assert [outcome in e["says"] for e in c.tell() if "decides" in e["says"]] == [True] * 3


def test_steps_that_cannot_be_taken_are_refused():
    with pytest.raises(q.WrongTypeError, match="'value' must be a text of at most 64 bytes"):
        q.Plan().at(0, "propose", node=1, value="a" * 65)
    with q.Cluster("paxos") as c, pytest.raises(q.UnsupportedError, match="do not vote on proposals"):
        c.apply(q.Plan().at(0, "propose", node=1, value="a", refuse=[2]))
    with q.Cluster("raft", shards=2) as c, pytest.raises(q.UnsupportedError, match="without shards"):
        c.apply(q.Plan().at(0, "hold"))


# ---- protocols of your own ----


class Echo(q.Node):
    """Passes a proposal on, and never answers it."""

    judged_by = ""

    def on_start(self):
        self.heard = False

    def on_propose(self, value, ticket):
        self.send(self.id % 3 + 1, value)

    def on_message(self, sender, message):
        self.heard = True


def test_an_invariant_is_confirmed_on_the_nodes_of_the_simulator():
    def silent(nodes):
        return not nodes[2].heard

    [violation] = q.explore(Echo, proposals=["a"], invariants=[silent]).violations
    assert "silent" in violation.properties
    with q.replay(violation.run, protocol=Echo) as c:
        assert c.hash == violation.run["hash"] and kinds(c, "receive")


def test_a_proposal_that_is_never_answered():
    [violation] = q.explore(Echo, proposals=["a"], eventually="decided").violations
    with q.replay(violation.run, protocol=Echo) as c:
        assert "no decision has reached n1 by" in c.check()["eventually-decided"].text


def test_a_timer_of_no_length_waits_too():
    class Hasty(Echo):
        def on_start(self):
            self.heard = False
            self.set_timer("now", 0)

        def on_timer(self, name):
            self.send(2, "hello")

    [violation] = q.explore(Hasty, timeouts=1, invariants=[lambda nodes: not nodes[2].heard]).violations
    with q.replay(violation.run, protocol=Hasty) as c:
        assert next(e["time"] for e in c.tell() if e["kind"] == "timer") >= 0.3


def test_an_exception_at_the_first_start_is_no_run():
    class Broken(Echo):
        def on_start(self):
            raise ValueError("at once")

    result = q.explore(Broken, proposals=["a"])
    assert result.confirmed and result.violations == () and "cannot start this cluster either" in str(result)


@pytest.mark.usefixtures("recording")
def test_a_run_that_the_simulator_does_not_repeat_is_not_hidden():
    """This invariant fails only once, so it holds when the simulator repeats the run."""
    objections = ["no"]

    def fickle(nodes):
        return objections.pop() if nodes[2].heard and objections else None

    result = q.explore(Echo, proposals=["a"], invariants=[fickle])
    assert result.verdict == "violated" and result.confirmed is False and result.violations == ()
    assert "NOT CONFIRMED: the simulator did not repeat this run: fickle is not violated there" in str(result)


@pytest.mark.slow
def test_no_longer_than_a_shrunk_run():
    """bench/experiments/shortest.py has all six bugs."""
    bench = runpy.run_path(str(ROOT / "bench/experiments/shortest.py"))
    _, search, campaign, _ = bench["measure"]("refuse-after-yes", seeds=1, shrunk=1)
    assert search == 6 <= campaign
