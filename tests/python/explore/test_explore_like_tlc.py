"""Several first states, properties of steps, leads-to, must_reach, and bounds that can be lifted."""

import math

import pytest
import quorate as q


class Counter(q.Node):
    """Counts its timeouts up to `top`, and then goes on at `again` if that is set."""

    judged_by = ""
    top, again = 3, None

    def on_start(self):
        self.count = 0
        self.set_timer("tick", 0.5)

    def on_timer(self, name):
        self.count = self.count + 1 if self.count < self.top else self.again
        if self.count < self.top or self.again is not None:
            self.set_timer("tick", 0.5)

    def on_propose(self, value, ticket):
        self.reply(ticket)


class Wraps(Counter):
    again = 2


def rises(before, after):
    return sum(after[i].count - before[i].count for i in after) > 0


def at(count):
    return lambda nodes: any(node.count == count for node in nodes.values())


def replays(run, name):
    with q.replay(run) as c:
        return c.check()[name].verdict


def test_every_draw_of_the_first_start_is_tried():
    class Picks(q.Node):
        judged_by, symmetric = "", True

        def on_start(self):
            self.state = self.random.randrange(7)

    assert q.explore(Picks, symmetry=False).distinct == 7**3
    assert q.explore(Picks).distinct == math.comb(9, 3)
    result = q.explore(Picks, symmetry=False, invariants=[lambda n: [n[i].state for i in n] != [6, 0, 5]])
    assert result.confirmed and len(result.steps) == 3
    with q.replay(result.violations[0].run, protocol=Picks) as c:
        assert [c.state(i) for i in (1, 2, 3)] == [6, 0, 5]


def test_a_step_is_judged_although_it_leads_to_a_known_state():
    result = q.explore(Counter, nodes=2, timeouts="any", crashes=1, steps=[rises])
    assert result.ok and result.complete and result.judged["rises"]
    result = q.explore(Wraps, nodes=1, timeouts="any", steps=[rises])
    assert (
        result.confirmed
        and len(result.steps) == 4
        and replays(result.violations[0].run, "rises") == "violated"
    )
    assert q.explore(Wraps, nodes=1, steps=[rises], eventually=lambda nodes: True).confirmed


def test_runs_judge_steps():
    with q.Cluster(Wraps, nodes=2, steps=[rises]) as c:
        c.propose("changes nothing", node=1)
        c.run(1.7)
        c.crash(1), c.restart(1)
        assert c.check()["rises"].verdict == "ok" and c.check()["rises"].judged == 6
        with c.fork() as other:
            other.run(0.5)
            assert other.check()["rises"].verdict == "violated"
    low = {"low": lambda before, after: after.get(1) is None or after[1].count < 3}
    found = q.campaign(Counter, nodes=1, seeds=1, events=100, steps=low).violations[0]
    assert "low" in found.properties and replays(q.shrink(found.run), "low") == "violated"


@pytest.mark.parametrize("own", [0, ["prepare"], {"tick": Counter.on_timer}, lambda self: 1])
def test_a_class_may_have_steps_of_its_own(own):
    kind = type("Own", (Counter,), {"steps": own, "leads_to": {"a": "b"}})
    assert list(q.explore(kind, nodes=1, timeouts=1).properties) == ["no-exception"]


def test_leads_to_holds_in_fair_runs_that_never_rest():
    kind = type(
        "Declared", (Wraps,), {"leads_to": {"back": (at(3), at(2))}, "steps": [lambda before, after: True]}
    )
    result = q.explore(kind, nodes=1, timeouts="any")
    assert result.ok and result.complete and result.judged["back"] == 1 and result.judged["steps"] == 4
    pairs = {"back": (at(3), at(2)), "never": (at(1), at(0))}
    result = q.explore(Wraps, nodes=1, leads_to=pairs)
    assert result.properties["never"] == "violated" and result.confirmed
    assert [replays(result.violations[0].run, name) for name in pairs] == ["ok", "violated"]


def test_a_state_that_is_cut_off_is_no_end():
    bounds = {"nodes": 1, "constraint": lambda nodes: nodes[1].count < 2}
    assert q.explore(Counter, **bounds, leads_to={"up": (at(0), at(3))}).properties["up"] == "unknown"
    result = q.explore(Counter, **bounds, leads_to={"up": (at(0), at(1))})
    assert result.ok and result.within == 2


def test_runs_give_leads_to_a_deadline():
    pairs = {"back": (at(3), at(2)), "never": (at(1), at(0))}
    with q.Cluster(Wraps, nodes=1, leads_to=pairs, settle=2) as c:
        c.run(1.7)
        assert c.check()["back"].verdict == c.check()["never"].verdict == "unknown"
        for _ in range(4):
            c.propose("gives no more time", node=1)
            c.run(0.4)
        assert c.check()["never"].verdict == "violated"
    result = q.campaign(Wraps, seeds=1, events=100, leads_to=pairs, settle=2)
    assert list(result.violations[0].properties) == ["never"] and result.judged["back"]
    assert replays(result.violations[0].run, "never") == "violated"


def test_marks_have_the_new_properties():
    grade = q.grade(
        Counter, seeds=1, events=100, nodes=1, settle=1, steps=[rises], leads_to={"back": (at(3), at(2))}
    )
    assert "rises" in str(grade) and "back" in str(grade)


def test_what_must_be_reached():
    wanted = {"nodes": 1, "must_reach": {"top": at(3)}}
    assert q.explore(Counter, **wanted, timeouts=3).properties["top"] == "ok"
    assert q.explore(Counter, **wanted, timeouts=2).verdict == "violated"
    assert q.explore(Counter, **wanted, timeouts=3, depth=1).verdict == "unknown"
    result = q.campaign(Counter, seeds=1, events=100, must_reach={"top": at(3), "beyond": at(4)})
    assert not result.ok and list(result.missed) == ["beyond"]


def test_a_counter_that_stops_at_120():
    kind = type("Far", (Counter,), {"top": 120})
    assert q.explore(kind, nodes=1, timeouts=200).distinct == 121
    assert q.explore(kind, nodes=1, timeouts=math.inf, inputs=120).distinct == 121
    with pytest.raises(q.UnsupportedError, match="`inputs`"):
        q.explore(kind, nodes=1, timeouts="any")


@pytest.mark.parametrize(
    ("name", "value"), [("steps", [at(1)]), ("leads_to", {"one": at(1)}), ("timeouts", "many"), ("inputs", 0)]
)
def test_bad_input(name, value):
    with pytest.raises(q.UsageError, match=name):
        q.explore(Counter, **{"timeouts": 1, name: value})
