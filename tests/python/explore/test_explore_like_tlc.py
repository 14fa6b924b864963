"""Several first states, properties of steps, leads-to, must_reach, and bounds that can be lifted."""

import math

import pytest
import quorate as q
from verdict_support import finds_nothing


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


@pytest.mark.slow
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


def after_running(kind, seconds, **claims):
    with q.Cluster(kind, nodes=1, **claims) as c:
        c.run(seconds)
        return c.check()


def test_steps_are_unknown_if_a_node_cannot_be_copied():
    class Borrows(Counter):
        def on_timer(self, name):
            super().on_timer(name)
            self.lent = (i for i in "ab") if self.count == 1 else None

    with q.Cluster(Borrows, nodes=1, steps=[rises]) as c:
        c.run(2)
        assert c.check()["rises"].verdict == "unknown" and "self.lent" in str(c.check())
        c.fork().close()  # the generator is gone


class Rotates(Counter):
    def on_start(self):
        super().on_start()
        self.queue = {"a": 1, "b": 1}

    def on_timer(self, name):
        self.queue["a"] = self.queue.pop("a")


@pytest.mark.parametrize("ordered", [False, True])
def test_a_new_order_of_a_dict_is_a_step_for_functions_that_see_it(ordered):
    same = {"same": lambda before, after: list(before[1].queue) == list(after[1].queue)}
    result = q.explore(Rotates, nodes=1, timeouts=1, ordered=ordered, steps=same)
    assert result.confirmed and replays(result.violations[0].run, "same") == "violated"
    assert q.explore(Rotates, nodes=1, timeouts=1, ordered=ordered, steps=[rises]).ok
    assert after_running(Rotates, 1, steps=[rises])["rises"].verdict == "ok"


def test_steps_that_compare_objects_by_identity_are_unknown():
    class Entry:
        pass

    class Logs(Counter):
        log = ()

        def on_timer(self, name):
            super().on_timer(name)
            self.log += (Entry(),)

    grows = {"grows": lambda before, after: after[1].log[: len(before[1].log)] == before[1].log}
    searched, ran = q.explore(Logs, nodes=1, timeouts=3, steps=grows), after_running(Logs, 2, steps=grows)
    assert searched.verdict == ran["grows"].verdict == "unknown"
    assert "__eq__" in str(searched) and "__eq__" in str(ran)


@pytest.mark.parametrize("own", [0, ["prepare"]])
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


@pytest.mark.parametrize("top", [13, 19])
def test_a_late_wait_that_never_ends_is_not_ok(top):
    def parity(rest):
        return lambda nodes: any(node.count % 2 == rest for node in nodes.values())

    stops, even = type("Stops", (Counter,), {"top": top}), {"even": (parity(1), parity(0))}
    assert after_running(stops, 10.2, leads_to=even)["even"].verdict == "unknown"
    assert after_running(Wraps, 9.7, leads_to=even)["even"].verdict == "ok"  # it waits too


def test_a_crash_of_the_only_node_does_not_end_a_wait():
    class Asked(Counter):
        def on_start(self):
            self.count = 0

        def on_propose(self, value, ticket):
            self.count = self.count or 1
            self.set_timer("tick", 0.5)
            self.reply(ticket)

    strict, lenient = (at(1), at(2)), (at(1), lambda nodes: not nodes or nodes[1].count == 2)
    bounds = {"nodes": 1, "proposals": ["a"], "crashes": 1}
    assert q.explore(Asked, **bounds, leads_to={"up": strict}).confirmed
    assert q.explore(Asked, **bounds, leads_to={"up": lenient}).ok
    with q.Cluster(Asked, nodes=1, leads_to={"strict": strict, "lenient": lenient}, settle=1) as c:
        c.propose("a", node=1)
        c.crash(1), c.run(2)
        assert c.check()["strict"].verdict == "unknown"
        c.restart(1), c.run(2)
        assert (c.check()["strict"].verdict, c.check()["lenient"].verdict) == ("violated", "ok")


def test_none_beside_true_begins_no_wait_and_ends_none():
    made = {}
    exec("def never(nodes):\n    if nodes[1].count == 9:\n        return True", made)
    pairs = {"first": (made["never"], at(9)), "second": (at(1), made["never"])}
    for name, verdict in {"first": "ok", "second": "violated"}.items():
        one = {name: pairs[name]}
        searched, ran = q.explore(Counter, nodes=1, leads_to=one), after_running(Counter, 11, leads_to=one)
        assert searched.properties[name] == ran[name].verdict == verdict
        assert any("first" in line for line in searched.warnings) == (name == "first")


@pytest.mark.slow
def test_a_grade_counts_what_must_be_reached():
    grade = q.grade(Counter, seeds=1, events=50, nodes=1, must_reach={"one": at(1), "beyond": at(4)})
    assert not grade.ok and (grade.points, grade.of) == (4, 5)


@pytest.mark.slow
def test_marks_have_the_new_properties():
    grade = q.grade(
        Counter, seeds=1, events=100, nodes=1, settle=1, steps=[rises], leads_to={"back": (at(3), at(2))}
    )
    assert "rises" in str(grade) and "back" in str(grade)


def test_what_must_be_reached():
    wanted = {"nodes": 1, "must_reach": {"top": at(3)}}
    assert q.explore(Counter, **wanted, timeouts=3).properties["top"] == "ok"
    missed = q.explore(Counter, **wanted, timeouts=2)
    assert missed.verdict == "unknown" and "never-reached" in [one.kind for one in missed.caveats]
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


def test_leads_to_sees_a_wait_begin_in_a_step_whose_write_is_lost():
    class Asks(q.Node):
        """If n1 restarts with an empty disk, it tells n2 so, and n2 waits for ever."""

        judged_by, fault_model = "", {"links": "reliable fifo"}

        def on_start(self):
            self.asked = self.served = False
            if self.id == 2:
                self.send(1, "ask")
                self.set_timer("give up", 1)
            elif self.how != "format":
                self.send(2, "answer" if self.stored else "nothing")

        def on_message(self, sender, message):
            self.asked, self.served = message == "ask", self.served or message == "answer"
            if self.asked:
                self.persist(True)
                self.send(2, "answer")
            self.clear_timer("give up")

        def on_timer(self, name):
            self.served = True

    served = (lambda n: 1 in n and n[1].asked, lambda n: 2 not in n or n[2].served)
    assert q.explore(Asks, nodes=2, crashes=1, timeouts="any", leads_to={"served": served}).confirmed


def test_leads_to_sees_a_wait_end_in_a_step_whose_write_is_lost():
    class Backed(q.Node):
        judged_by, fault_model = "", {"links": "reliable", "crash_recovers": False}

        def on_start(self):
            self.state = "waits"
            self.set_timer("work", self.id)

        def on_timer(self, name):
            self.state = "worked"
            if self.id == 1:
                self.send(2, "relax")
                self.persist(True)

        def on_message(self, sender, message):
            self.state = "relaxed"
            self.clear_timer("work")

    def states(nodes):
        return [node.state for node in nodes.values()]

    pair = (lambda n: states(n) == ["waits"] * 2, lambda n: 2 not in n or "worked" in states(n))
    result = q.explore(Backed, nodes=2, crashes=1, timeouts="any", leads_to={"works": pair})
    assert result.ok and result.complete, result


def test_fixed_coins_leave_all_first_states():
    class Picks(q.Node):
        judged_by = ""

        def on_start(self):
            self.state = self.random.randrange(3)

    assert q.explore(Picks, nodes=1, fixed_coins=True, eventually=lambda n: n[1].state != 2).confirmed


def test_a_constraint_may_name_a_node_that_is_down():
    def low(nodes):
        return nodes[1].count + nodes[2].count < 3

    endless = type("Endless", (Counter,), {"top": math.inf})
    result = q.explore(endless, nodes=2, crashes=1, timeouts="any", constraint=low)
    assert finds_nothing(result) and result.cut == ["the constraint"]
    with pytest.raises(q.ArgumentError, match="KeyError"):
        q.explore(endless, nodes=2, crashes=1, timeouts=1, constraint=lambda nodes: nodes[3])


@pytest.mark.parametrize(("kind", "verdict"), [(Counter, "ok"), (Rotates, "ok"), (Wraps, "violated")])
def test_a_function_of_steps_may_rely_on_a_change(kind, verdict):
    def moves(before, after):
        (mover,) = (i for i in after if after[i].count != before[i].count)
        return after[mover].count > before[mover].count

    assert q.explore(kind, nodes=1, timeouts="any", proposals=["a"], steps=[moves]).verdict == verdict
    with q.Cluster(kind, nodes=1, steps=[moves]) as c:
        c.propose("changes nothing"), c.run(3), c.propose("nor does this")
        assert c.check()["moves"].verdict == verdict


def test_the_first_function_may_name_a_node_that_is_down():
    pairs = {"up": (lambda n: n[1].count == 1, at(3)), "typo": (lambda n: n[1].cuont, at(3))}
    with q.Cluster(Counter, nodes=2, leads_to=pairs) as c:
        c.run(2), c.crash(1), c.run(6)
        assert [c.check()[name].verdict for name in pairs] == ["ok", "violated"]
    assert q.explore(Counter, nodes=2, crashes=1, leads_to={"up": pairs["up"]}).ok


def test_a_wait_that_never_begins_warns():
    pairs = {"idle": (lambda nodes: "a text", at(9)), "busy": (at(1), at(2))}
    for result in q.explore(Counter, nodes=1, leads_to=pairs), after_running(Counter, 2, leads_to=pairs):
        assert len(result.warnings) == 1 and "idle was never true" in result.warnings[0]


@pytest.mark.parametrize("form", [iter, set, lambda listed: dict(enumerate(listed)).values()])
@pytest.mark.parametrize(("name", "false"), [("must_reach", at(9)), ("leads_to", (at(1), at(9)))])
def test_a_class_declares_in_any_container(form, name, false):
    kind = type("Declared", (Counter,), {name: form([false])})
    for _ in range(2):
        result = q.explore(kind, nodes=1, timeouts="any")
        assert result.missed if name == "must_reach" else result.verdict == "violated"


@pytest.mark.parametrize("shape", [[("name", at(1), at(9))], {"p": {"when": at(1), "then": at(9)}}])
def test_functions_in_a_wrong_shape_are_refused(shape):
    with pytest.raises(q.UsageError, match="takes pairs"):
        q.Cluster(type("Declared", (Counter,), {"leads_to": shape}))


@pytest.mark.parametrize(
    "fields",
    [
        {"steps": iter([rises])},
        {"steps": {"tick": Counter.on_timer}},
        {"steps": [lambda nodes: False]},
        {"step": [rises]},
        {"must_reach": lambda self, nodes: False},
    ],
)
def test_what_looks_like_a_claim_and_cannot_be_checked_is_refused(fields):
    with pytest.raises(q.QuorateError, match=r"rename it|must take two arguments"):
        after_running(type("Declared", (Counter,), fields), 1)


def test_steps_are_checked_whatever_their_parameters_are_called():
    kind = type("Declared", (Counter,), {"steps": {"never": lambda old, new: False}})
    assert after_running(kind, 1)["never"].verdict == "violated"


def test_only_a_name_replaces_a_declared_pair():
    def two(nodes):
        return nodes[1].count == 2

    kind, true = type("Declared", (Counter,), {"leads_to": [(at(3), two)]}), (at(1), two)
    assert after_running(kind, 9, leads_to=[true]).verdicts == {"two": "violated", "two-2": "ok"}
    assert after_running(kind, 9, leads_to={"two": true}).verdicts == {"two": "ok"}
