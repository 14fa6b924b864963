"""One specification: every tool judges it, and a saved run keeps it."""

from __future__ import annotations

import inspect
import json
import pickle
import random

import pytest
import quorate as q
from verdict_support import finds_nothing

pytest_plugins = ["pytester"]
SMALL = {"events": 200, "nodes": 3}
RELIABLE = {"loss": False, "duplicates": False, "partition": False, "corruption": False, "crashes": "0"}


def one_holder(nodes):
    assert sum(n.holds for n in nodes.values()) <= 1, "two nodes hold it"


def no_crowd(nodes):
    return [n.holds for n in nodes.values()].count(True) < 2


def agreed(nodes):
    return len({n.best for n in nodes.values()}) == 1


def differ(nodes):
    return not agreed(nodes)


def never(nodes):
    return False


class Grab(q.Node):
    """Takes a lock without asking, which is wrong."""

    judged_by = ""
    holds = False

    def on_propose(self, value, ticket):
        self.holds = True
        self.reply(ticket)


class Declared(Grab):
    invariants = (one_holder, no_crowd)


class Once(q.Node):
    """Sends the largest value once, so a lost message or a crash leaves the nodes apart."""

    judged_by = ""
    eventually = agreed
    sometimes = (differ,)
    settle = 0.5

    def on_start(self):
        self.best = ""

    def on_propose(self, value, ticket):
        self.best = max(self.best, value if isinstance(value, str) and value != "progress" else "")
        self.send_all(self.best)
        self.reply(ticket)

    def on_message(self, sender, value):
        self.best = max(self.best, value)


class Own(Once):
    """Never learns from others."""

    def on_start(self):
        self.best = str(self.id)

    def on_message(self, sender, value):
        pass

    def on_propose(self, value, ticket):
        self.reply(ticket)


class Gossip(Once):
    def on_start(self):
        self.best = str(self.id)
        self.set_timer("again", 0.1)

    def on_timer(self, name):
        self.send_all(self.best)
        self.set_timer("again", 0.1)


class Blink(q.Node):
    judged_by = ""

    def on_start(self):
        self.on = True
        self.set_timer("flip", 1)

    def on_timer(self, name):
        self.on = not self.on
        self.set_timer("flip", 1 if self.on else 0.01)


def lit(nodes):
    return all(n.on for n in nodes.values())


def grab_twice(c):
    c.propose("a", node=1)
    c.propose("b", node=2)


def test_check_names_every_broken_invariant_although_the_state_has_passed():
    with q.Cluster(Declared) as c:
        c.propose("a", node=1)
        with c.fork() as fork:
            c.propose("b", node=2)
            c.crash(2)
            assert fork.check().ok and fork.check()["one-holder"].judged == 2
            fork.propose("c", node=3)
            assert fork.check()["no-crowd"].node == 3
        result = c.check()
    assert result.verdicts == {"one-holder": "violated", "no-crowd": "violated"}
    assert "two nodes hold it" in str(result.explain())


def test_arguments_add_to_the_class_and_replace_by_name():
    given = {"no_crowd": lambda nodes: True, "other": never}
    with q.Cluster(Declared, invariants=given) as c:
        grab_twice(c)
        assert c.check().verdicts == {"one-holder": "violated", "no-crowd": "ok", "other": "violated"}
    with q.Cluster(Declared, invariants=[lambda nodes: True, lambda nodes: False, no_crowd]) as c:
        assert list(c.check().verdicts.values()) == ["ok", "ok", "violated", "ok"]


def test_a_run_can_wait_for_a_broken_invariant():
    with q.Cluster(Blink, invariants=[lit]) as c:
        c.run_until("violated")
        assert c.now == pytest.approx(1)


def test_a_checker_of_the_same_name_hides_nothing():
    deciding = type("Deciding", (Grab,), {"judged_by": "consensus"})
    for name in ("agreement", "progress", "no-exception"):
        with q.Cluster(deciding, invariants={name: never}) as c:
            assert c.check().verdicts[name] == "violated"
        assert q.campaign(deciding, 1, invariants={name: never}, **SMALL).properties[name] == 1


@pytest.mark.parametrize(("kind", "given"), [(Declared, {}), (Grab, {"invariants": [one_holder, no_crowd]})])
def test_a_saved_violation_never_replays_as_ok(kind, given, tmp_path):
    found = q.campaign(kind, 3, **SMALL, **given).violations[0]
    explored = q.explore(kind, proposals=["a", "b"], **given)
    assert (
        explored.confirmed
        and explored.properties["no-crowd"] == explored.properties["one-holder"] == "violated"
    )
    for violation in (found, explored.violations[0]):
        assert violation.properties == ("one-holder", "no-crowd")
        with q.replay(violation.save(tmp_path / "run.json")) as c:
            assert len(c.check().violations) == 2
    without = {**found.run, "code": {"language": "python"}}
    with q.replay(without, protocol=Grab) as c:
        assert c.check().verdicts["one-holder"] == "unknown" and not c.check().ok


def test_a_lambda_replays_in_its_process_and_is_missed_in_another():
    run = q.campaign(Grab, 1, invariants=[lambda nodes: no_crowd(nodes)], **SMALL).violations[0].run
    with q.replay(run) as c:
        assert not c.check().ok
    run["code"]["specification"][0]["at"] = "elsewhere.py:1"
    with pytest.raises(q.NotFoundError, match="pass it as invariants="):
        q.replay(run)


def test_eventually_has_its_time_after_the_last_fault_or_request():
    with q.Cluster(Once) as c:
        c.isolate(3)
        c.propose("a", node=1)
        c.run(10)
        assert "while a fault lasts" in c.check()["agreed"].text
        c.heal()
        c.run(0.4)
        assert c.check().verdict == "unknown"
        c.run(0.2)
        assert "is still false 0.5 s after the last fault" in c.check()["agreed"].text
        c.crash(3)
        assert c.check().ok and c.check().sometimes == {"differ": 1}
    with q.Cluster(Once) as c:
        c.run(10)
        c.propose("a", node=1)
        c.run(10)
        assert c.check().ok


def test_eventually_must_stay_true():
    with q.Cluster(Blink, eventually=lit, settle=0.5) as c:
        c.run(1.5)
        assert lit({n: c.node(n) for n in c.nodes})
        assert "becomes false again" in c.check()["lit"].text
    assert q.campaign(Blink, 1, eventually=lit, settle=2, **SMALL).properties["lit"] == 1


def test_none_is_true_only_from_a_function_that_objects():
    def asserts(nodes):
        assert nodes

    def affirms(nodes):
        if not nodes:
            return True

    with q.Cluster(Grab, eventually=[asserts, affirms, lambda nodes: nodes and nodes[1].state]) as c:
        c.run(6)
        assert c.check().verdicts == {"asserts": "ok", "affirms": "violated", "eventually": "violated"}


@pytest.mark.slow
def test_campaigns_wait_for_eventually_and_warn_of_sometimes():
    result = q.campaign(Gossip, 6, sometimes=[never], **SMALL)
    assert result.ok and result.judged["agreed"] > 0 and not result.unknown
    assert result.sometimes == {"differ": 6, "never": 0}
    assert len(result.warnings) == 1 and "never was never reached in any seed" in str(result)


@pytest.mark.slow
def test_shrinking_keeps_settle():
    run = (
        q.campaign(Own, 1, settle=0.75, events=10, nodes=2, workload={"clients": 1, "think": 1})
        .violations[0]
        .run
    )
    small = q.shrink(run)
    assert small["settle"] == run["settle"] == "750000000ns" and not small["shrunk"]["to"]
    with q.replay(json.dumps(small)) as c:
        assert "settle is 0.75 s" in c.check()["agreed"].text


@pytest.mark.slow
def test_grades_give_points_for_the_specification():
    local = type("Local", (Own,), {"__qualname__": "<locals>.Local"})  # spares the fresh processes
    grade = q.grade(
        local, 2, invariants={"calm": lambda nodes: True}, sometimes=[never], points={"calm": 3}, **SMALL
    )
    assert (grade["calm"].points, grade["agreed"].verdict) == (3, "violated")
    assert any("never reached" in hint for hint in grade.hints)


def test_the_arguments_reach_other_processes():
    from quorate._user.properties.specification import claims_of, specified

    kind = pickle.loads(pickle.dumps(specified(Once, invariants=[never])))
    assert [claim.name for claim in claims_of(kind)] == ["never", "agreed", "differ"]


def test_the_plugin_lets_a_cluster_settle(pytester):
    pytester.makepyfile(f"""
        from {__name__} import Gossip, Own, never
        def test_good(cluster): cluster(Gossip, sometimes=[never])
        def test_bad(cluster): cluster(Own)
    """)
    result = pytester.runpytest_inprocess("-W", "default", "-p", "no:cacheprovider")
    result.assert_outcomes(passed=1, failed=1)
    assert "agreed is violated" in result.stdout.str() and "never was never reached" in result.stdout.str()


# ---- searches ----


def test_a_search_judges_the_whole_specification():
    result = q.explore(Once, proposals=["a", "b"], invariants={"true": lambda nodes: True}, sometimes=[never])
    assert result.ok and result.properties == {"no-exception": "ok", "true": "ok", "agreed": "ok"}
    assert result.sometimes == {"differ": 1, "never": 0} and result.warnings[0] in str(result)
    crashed = q.explore(Once, proposals=["a"], crashes=1)
    assert crashed.properties["agreed"] == "violated" and crashed.confirmed
    with q.replay(crashed.violations[0].run) as c:
        assert c.check()["agreed"].verdict == "violated"


def test_a_search_needs_fair_cycles():
    assert q.explore(Gossip, nodes=2).ok  # although a timer may fire for ever while no message arrives
    blinks = q.explore(Blink, nodes=1, eventually=lit)
    assert blinks.confirmed and len(blinks.steps) - blinks.repeats_after == 2
    assert q.explore(Blink, nodes=1, eventually=lit, timeouts=1).verdict == "violated"


def test_an_invariant_is_judged_in_the_states_that_only_progress_reaches():
    result = q.explore(Blink, nodes=1, invariants=[lit], eventually=lambda nodes: True)
    assert result.properties["lit"] == "violated" and result.confirmed and result.repeats_after is None


def test_a_bound_earns_no_ok_for_what_is_never_true():
    class Count(Blink):
        def on_timer(self, name):
            self.on += 1
            self.set_timer("flip", 1)

    assert (
        q.explore(Count, nodes=1, timeouts=2, eventually=lambda nodes: nodes[1].on > 5).verdict == "unknown"
    )
    result = q.explore(Count, nodes=1, timeouts=6, eventually=lambda nodes: nodes[1].on > 5)
    assert result.ok and not result.complete and result.cut == ["timeouts 6"]
    assert any("end at a bound" in line for line in result.never)


def test_equal_messages_are_counted_where_none_is_lost():
    class Twice(q.Node):
        judged_by, fault_model, got = "", RELIABLE, 0

        def on_start(self):
            self.send_all("x")
            self.send_all("x")

        def on_message(self, sender, message):
            self.got += 1

    assert q.explore(Twice, nodes=2, eventually=lambda nodes: all(n.got == 2 for n in nodes.values())).ok


def verdict_of_walk(steps, good):
    """The oracle for a node that draws its next state: a reachable bad state is on a cycle, or ends a run.
    A cycle that a draw can leave for good has the probability 0."""

    def reach(first):
        found = set(first)
        while more := {to for at in found for to in steps[at]} - found:
            found |= more
        return found

    bad = reach([0]) - good
    if any(all(at in reach([to]) for to in reach([at])) for at in bad):
        return "violated"
    return "unknown" if any(at in reach(steps[at]) for at in bad) else "ok"


@pytest.mark.parametrize("seed", range(30))
def test_fair_cycles_against_an_oracle(seed):
    draw = random.Random(seed)
    steps = [draw.sample(range(6), draw.choice([1, 1, 2] + [0] * bool(at))) for at in range(6)]
    good = set(draw.sample(range(6), 4))

    class Walk(q.Node):
        judged_by = ""

        def on_start(self):
            self.at = 0
            self.set_timer("go", 1)

        def on_timer(self, name):
            self.at = self.random.choice(steps[self.at])
            if steps[self.at]:
                self.set_timer("go", 1)

    result = q.explore(Walk, nodes=1, eventually=lambda nodes: nodes[1].at in good)
    assert result.verdict == verdict_of_walk(steps, good)
    assert result.confirmed is not False


class Polite(q.Node):
    """Asks the other node, which does not answer while it waits itself."""

    judged_by, fault_model, ticket = "", RELIABLE, None

    def on_propose(self, value, ticket):
        if self.ticket:
            return self.fail(ticket)
        self.ticket = ticket
        self.send_all("may I")

    def on_message(self, sender, message):
        if message == "yes":
            self.reply(self.ticket)
            self.ticket = None
        elif not self.ticket:
            self.send(sender, "yes")


def test_a_deadlock_is_a_violation_and_a_bound_is_none():
    class Impatient(Polite):
        deadlock = True

        def on_propose(self, value, ticket):
            super().on_propose(value, ticket)
            self.set_timer("again", 1)

        def on_timer(self, name):
            self.set_timer("again", 1)

    assert finds_nothing(q.explore(Polite, nodes=2, proposals=["a", "b"]))
    assert q.explore(Polite, nodes=2, proposals=["a"], deadlock=True).properties["no-deadlock"] == "ok"
    result = q.explore(Polite, nodes=2, proposals=["a", "b"], deadlock=True)
    assert result.confirmed and "n1 and n2 have open requests" in str(result)
    with q.replay(result.violations[0].run) as c:
        assert c.check()["no-deadlock"].verdict == "violated"
    for timeouts in (0, 1):
        assert (
            q.explore(Impatient, nodes=2, proposals=["a", "b"], timeouts=timeouts).properties["no-deadlock"]
            == "ok"
        )


def test_decided_goes_with_invariants():
    result = q.explore(
        Polite, nodes=2, proposals=["a", "b"], eventually="decided", invariants=[lambda nodes: True]
    )
    assert result.properties["eventually-decided"] == "violated" and result.properties["<lambda>"] == "ok"


# ---- bad input ----


def raises(nodes):
    return nodes[1].missing


def assigns(nodes):
    nodes[1].holds = "seen"
    return True


def appends(nodes):
    nodes[2].peers.append(2)
    return True


def sends(nodes):
    nodes[1].send(2, "x")
    return True


@pytest.mark.parametrize("kind", ["invariants", "sometimes", "eventually"])
@pytest.mark.parametrize(
    ("function", "says", "below"),
    [
        (raises, "raised AttributeError", 1),
        (assigns, "changes n1", 0),
        (appends, "changes n2", 0),
        (sends, "only by a handler", 1),
    ],
)
def test_a_wrong_function_is_named_with_its_line(kind, function, says, below):
    place = f"test_specification.py, line {function.__code__.co_firstlineno + below}"
    with q.Cluster(Grab, **{kind: [function]}) as c:
        c.run(6)
        in_run = c.check()[function.__name__]
    searched = q.explore(Grab, proposals=["a"], **{kind: [function]})
    assert in_run.verdict == searched.verdict == "violated" and searched.confirmed
    for text in (in_run.text, str(searched)):
        assert says in text and place in text


def test_what_is_no_function_is_named_with_its_line():
    line = inspect.currentframe().f_lineno

    class Called(Grab):
        invariants = (no_crowd, True)

    with pytest.raises(q.WrongTypeError, match=rf"True is no function .*specification.py, line {line + 3}"):
        q.Cluster(Called)
    with pytest.raises(q.WrongTypeError, match=rf"'agreed' is no .*specification.py, line {line + 8}"):
        q.campaign(Grab, eventually="agreed")
    with pytest.raises(q.WrongTypeError, match="must take one argument"):
        q.explore(Grab, sometimes=[lambda: True])
    with pytest.raises(q.OptionError, match="only for a protocol of your own"):
        q.campaign("raft", invariants=[never])
    with pytest.raises(q.RangeError, match="'settle'"):
        q.Cluster(Once, settle=0)


def test_a_node_that_is_down_is_explained():
    with q.Cluster(Grab, invariants={"first": lambda nodes: not nodes[1].holds}) as c:
        c.crash(1)
        assert "n1 is down" in c.check()["first"].text


def test_a_method_may_be_called_settle_but_not_eventually():
    with q.Cluster(type("Bank", (Grab,), {"settle": lambda self: None})) as c:
        assert c.propose("a")
    with pytest.raises(q.ArgumentError, match="eventually takes self"):
        q.Cluster(type("Bank", (Grab,), {"eventually": lambda self: None}))
