"""A specification that is cut off, misspelt or cannot be false earns no silent "ok"."""

from __future__ import annotations

import warnings

import pytest
import quorate as q


class Once(q.Node):
    judged_by, fault_model, x = "", {"links": "reliable fifo", "crashes": "0"}, 0

    def on_propose(self, value, ticket):
        self.x = 1
        self.send_all("m")
        self.reply(ticket)

    def on_message(self, sender, message):
        self.x = 2


class Rings(Once):
    def on_start(self):
        self.set_timer("t", 1)

    def on_timer(self, name):
        self.x = 5


class Mute(Once):
    def on_propose(self, value, ticket):
        self.x = 1


def zero(nodes):
    return all(node.x == 0 for node in nodes.values())


def search(kind, **more):
    return q.explore(kind, **{"nodes": 2, "proposals": ["a"], "jobs": 1, **more})


def check(kind, **more):
    with q.Cluster(kind, **more) as c:
        c.propose("a", node=1)
        c.run(0.1)
        return c.check()


@pytest.mark.parametrize(
    ("bound", "name"),
    [({"timeouts": 1}, "timeouts 1"), ({"depth": 1}, "depth 1"), ({"constraint": zero}, "the constraint")],
)
def test_what_is_false_at_a_bound_is_unknown(bound, name):
    result = search(Rings, proposals=[], **{"timeouts": 2, **bound}, eventually=[zero, lambda nodes: True])
    assert (result.verdict, result.complete, result.cut) == ("unknown", False, [name])
    assert (result.properties["zero"], result.properties["eventually"]) == ("unknown", "ok")
    assert "every fair run" not in str(result)


def test_a_bound_that_cuts_nothing_leaves_the_search_complete():
    result = search(Rings, proposals=[], timeouts=2, eventually=lambda nodes: nodes[1].x == 5)
    assert result.ok and result.complete and not result.cut


def test_a_request_that_is_open_at_a_bound_is_unknown():
    class Waits(Rings, Mute):
        pass

    assert search(Waits, depth=1, eventually="decided").properties["eventually-decided"] == "unknown"
    result = search(Waits, timeouts=1, deadlock=True)
    assert (result.complete, result.cut) == (False, ["timeouts 1"])
    assert search(Waits, timeouts=2, deadlock=True).properties["no-deadlock"] == "violated"


@pytest.mark.parametrize("bound", [{"depth": 1}, {"constraint": zero}])
def test_a_run_that_ends_at_a_bound_is_judged(bound):
    result = search(Mute, deadlock=True, **bound)
    assert result.properties["no-deadlock"] == "violated" and result.confirmed
    assert search(Mute, eventually=[zero], **bound).properties["zero"] == "violated"


def or_none(nodes):
    return nodes[1].x == 0 or getattr(nodes[1], "leader", None)


def test_none_beside_true_is_no_ok():
    place = f"test_specification_mistakes.py, line {or_none.__code__.co_firstlineno}"
    result = check(Once, invariants=[or_none])
    assert not result.ok and place in str(result)
    for found in (
        search(type("Declares", (Once,), {"invariants": [or_none]})),
        search(Once, invariants=[or_none]),
    ):
        assert found.verdict == "violated" and found.confirmed


def test_none_is_not_true_for_eventually_and_sometimes():
    def guarded(nodes):
        if nodes[1].x > 5:
            return nodes[2].x > 5

    assert search(Once, eventually=[guarded]).verdict == "violated"
    assert search(Once, sometimes=[guarded]).sometimes == {"guarded": 0}


def test_functions_that_only_object_may_return_none():
    def asserts(nodes):
        assert nodes[1].x < 9

    def delegates(nodes):
        asserts(nodes)

    def says(nodes):
        if nodes[1].x > 9:
            return f"x is {nodes[1].x}"

    def skips(nodes):
        if not nodes[1].x:
            return
        assert nodes[1].x < 9

    functions = [asserts, delegates, says, skips, lambda nodes: "large" if nodes[1].x > 9 else None]
    first = [lambda nodes: next(("large" for node in nodes.values() if node.x > 9), None)]
    assert check(Once, invariants=functions + first).ok
    result = search(Once, invariants=functions, eventually=functions)
    assert result.ok and not result.warnings


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("invariant", [zero]),
        ("Invariants", [zero]),
        ("eventualy", zero),
        ("judge_by", ""),
        ("deadlocks", True),
    ],
)
def test_a_misspelt_property_is_refused_unless_the_code_uses_its_name(name, value):
    with pytest.raises(q.ArgumentError, match=f"has {name}, which Quorate never reads"):
        search(type("Typo", (Once,), {name: value}))
    assert search(type("Own", (Once,), {name: value, "read": eval(f"lambda self: self.{name}")})).complete


def test_ordinary_attributes_do_not_warn():
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        search(type("Own", (Once,), dict.fromkeys(["settled", "deadlocked", "events", "variants_seen"], 0)))


def test_a_generator_is_not_lost():
    kind = type("Generated", (Once,), {"invariants": (one for one in [zero])})
    assert [search(kind).verdict for _ in range(2)] == ["violated"] * 2
    given = iter([zero])
    assert search(Once, invariants=given).verdict == "violated"
    with pytest.raises(q.errors.ArgumentError, match="used up"):
        search(Once, invariants=given)


class Enters(Once):
    def on_message(self, sender, message):
        self.note_enter()
        self.note_leave()
        self.note_broadcast([self.id, sender, self.x])
        self.note_replica(0)


@pytest.mark.slow
def test_notes_that_no_checker_judges_warn():
    for result in (search(Enters), check(Enters), q.campaign(Enters, seeds=2, events=100, jobs=2)):
        assert len(result.warnings) == 3 and "add mutual-exclusion to judged_by" in str(result)
    judged = type("Judged", (Enters,), {"judged_by": "mutual-exclusion"})
    assert all("note_enter" not in str(result) for result in (search(judged), check(judged)))


def test_bad_arguments_of_a_search_are_refused():
    with pytest.raises(q.errors.RangeError, match="names n9"):
        search(type("Alike", (Once,), {"symmetric": [2, 9]}), nodes=3)
    with pytest.raises(q.errors.RangeError):
        search(Once, settle=-1)


class Queue:
    __slots__ = ()

    def put(self, value):
        self.items.append(value)

    def take(self):
        return self.items.pop(0) if self.items else None


class InClass(Queue):
    items = []  # noqa: RUF012


class InSlots(Queue):
    __slots__ = ("items",)

    def __init__(self):
        self.items = []


class Central(q.Node):
    model, fault_model, clients = InSlots, {"links": "reliable", "crashes": "0"}, {"time_limit": 1}
    state, end = [], 0

    def on_request(self, request):
        self.send(1, request)

    def on_message(self, sender, request):
        if request["type"] == "put":
            self.reply(request, self.state.append(request["value"]))
        else:
            self.reply(request, self.state.pop(self.end) if self.state else None)


def served(options=None, **attributes):
    with q.Cluster(type("Served", (Central,), attributes), seed=2, **options or {}) as c:
        c.load()
        return c.check()


@pytest.mark.parametrize("model", [InClass, InSlots])
def test_each_model_has_its_own_data(model):
    assert served(model=model).ok and not InClass.items


def test_a_model_that_cannot_be_copied_is_named():
    with pytest.raises(q.errors.WrongTypeError, match="model = InSlots"):
        served(model=InSlots())
    shares = type("Shares", (Queue,), {"__slots__": (), "items": []})
    assert "the model changes Shares.items" in str(served(model=shares))


def test_heartbeats_are_not_messages_of_an_operation():
    figures = served({"detector": "timeout"}).workload
    assert figures["messages_per_operation"]["servers"] <= 1


def test_a_campaign_without_sometimes_has_no_such_table():
    assert "sometimes" not in q.campaign(Once, seeds=1, events=50).details()


def test_a_function_may_return_its_reason_from_a_loop():
    def all_started(nodes):
        for node in nodes.values():
            if not node.state:
                return f"n{node.id} has not started"
        return None

    class Starts(q.Node):
        judged_by = ""

        def on_start(self):
            self.state = True

    with q.Cluster(Starts, eventually=all_started) as c:
        c.run(10)
        assert c.check()["all-started"].verdict == "ok"
