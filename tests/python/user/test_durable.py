"""Attributes that a class declares durable."""

import ast
import copy
import enum
import random
import re
from collections import Counter, OrderedDict, namedtuple
from contextlib import nullcontext

import pytest
import quorate as q
from quorate.textbook import Raft


class Keeps(q.Node):
    """A proposal is the literal [name, value]."""

    judged_by = ""
    durable = ("a", "b")

    def __init__(self):
        self.a, self.b, self.c = [], {}, 0

    def on_propose(self, value, ticket):
        setattr(self, *ast.literal_eval(value))
        self.reply(ticket)


def restarted(c, node=1):
    c.crash(node)
    c.restart(node)
    return c.node(node)


def item_of(draw, depth=0):
    scalars = [0, 1, True, False, 1.0, None, draw.randrange(1 << 40), "x" * draw.randrange(40), b"x"]
    kind = draw.choice([list, tuple, dict, None, None]) if depth < 3 else None
    items = [item_of(draw, depth + 1) for _ in range(draw.randrange(4) if kind else 0)]
    if kind is dict:
        return {key_of(draw): item for item in items}
    return kind(items) if kind else draw.choice(scalars)


def key_of(draw):
    return draw.choice([draw.randrange(8), f"key {draw.randrange(8)}"])


def changed(value, draw):
    """Changes some part of the value, in place if it can. Returns the value."""
    how = draw.random()
    if how < 0.03 or not isinstance(value, list | tuple | dict):
        return item_of(draw)
    if how < 0.08:
        return copy.deepcopy(value)
    if isinstance(value, tuple):
        items = changed(list(value), draw)
        return tuple(items) if how < 0.9 and isinstance(items, list) else items
    places = list(value) if isinstance(value, dict) else range(len(value))
    if places and how < 0.45:
        place = draw.choice(places)
        value[place] = changed(value[place], draw)
    elif isinstance(value, list):
        at = draw.choice([len(value), draw.randint(0, len(value))])
        value[at : at + draw.choice([0, 0, 1, 99])] = [item_of(draw, 1) for _ in range(draw.randrange(3))]
    elif places and how < 0.65:
        moved = value.pop(place := draw.choice(places))
        value |= {place: moved} if how < 0.55 else {}
    elif how < 0.7:
        return dict(reversed(value.items()))
    else:
        value[key_of(draw)] = item_of(draw, 1)
    return value


def change_some(a, b, seed):
    draw = random.Random(seed)
    return changed(a, draw), changed(b, draw)


class Changes(Keeps):
    """A proposal is a seed."""

    def on_propose(self, value, ticket):
        self.a, self.b = change_some(self.a, self.b, int(value))
        self.reply(ticket)


@pytest.mark.parametrize("first", [0, 10_000])
def test_any_sequence_of_changes_comes_back_with_its_types_and_its_order(first):
    """A fork has to read its nodes anew, and must write the same records."""
    model = [], {}
    with q.Cluster(Changes, nodes=1, seed=1) as c:
        for seed in range(first, first + 1200):
            model = change_some(*model, seed)
            with c.fork() if seed % 7 == 0 else nullcontext() as twin:
                c.propose(str(seed), node=1)
                if twin:
                    twin.propose(str(seed), node=1)
                    assert twin.hash == c.hash
            if seed % 5 == 0:
                node = restarted(c)
                assert repr((node.a, node.b)) == repr(model)


def test_other_attributes_and_a_wiped_disk_begin_anew():
    with q.Cluster(Keeps, nodes=1) as c:
        c.propose('["a", [1]]', node=1)
        c.propose('["c", 5]', node=1)
        with c.fork() as twin:
            twin.propose('["a", [1, 2]]', node=1)
            assert restarted(twin).a == [1, 2]
        assert (restarted(c).a, c.node(1).c) == ([1], 0)
        c.crash(1, disk="wiped")
        c.restart(1)
        assert c.node(1).a == []


@pytest.mark.parametrize("act", ["send", "reply", "decide"])
def test_nothing_leaves_before_the_change_is_durable(act):
    class Acts(q.Node):
        durable = ("count",)
        count = 0

        def on_propose(self, value, ticket):
            self.count += 1
            getattr(self, act)(*{"send": (2, "hello"), "reply": (ticket,), "decide": (1, value)}[act])

        def on_message(self, sender, message):
            assert message == "hello"

    def has_left():
        return waiting.done or any(event.kind in ("send", "decide") for event in c.trace)

    with q.Cluster(Acts, nodes=2, sync="100ms") as c:
        waiting = c.propose_later("a", node=1)
        c.run(0.05)
        assert c.node(1).count == 1 and not has_left()
        c.run(0.2)
        assert has_left() and restarted(c).count == 1 and not c.tracebacks


def test_a_growing_list_or_dict_costs_only_its_changes():
    class Grows(Keeps):
        def on_propose(self, value, ticket):
            self.a.append(value * 10_000)
            self.b[len(self.a)] = value * 10_000
            self.reply(ticket)
            assert value != "z"

    with q.Cluster(Grows, nodes=1) as c:
        c.propose_many(["x"] * 60)
        assert len(restarted(c).a) == len(c.node(1).b) == 60
        c.hold()
        c.propose_later("z", node=1)
        c.run(0.01)
        assert 'persists {"a from 61": ["zzz' in str(c.check().explain())
        assert '"b with": {61: "zzz' in str(c.check().explain())


def test_a_counter_stays_one():
    class Counts(q.Node):
        durable = ("seen",)

        def __init__(self):
            self.seen = Counter()

        def on_propose(self, value, ticket):
            self.seen[value] += 1
            self.reply(ticket, str(self.seen[value]))

    with q.Cluster(Counts, nodes=1) as c:
        c.propose("a")
        restarted(c)
        assert [c.propose(value).answer for value in "ab"] == [b"2", b"1"]


@pytest.mark.parametrize(
    ("change", "says"),
    [
        (lambda self: self.log.append({1}), r"self\.log\[0\]"),
        (lambda self: self.log.append("x"), r'an entry of log is "x".*\[term, value\]'),
        (lambda self: setattr(self, "commit", None), "commit is null"),
        (lambda self: self.persist(1), r"persist\(\) cannot be used beside `durable`"),
    ],
)
def test_what_cannot_be_saved_or_checked_crashes_the_node(change, says):
    with q.Cluster(type("Odd", (Raft,), {"start_election": change}), nodes=1) as c:
        c.run(1)
        assert re.search(says, c.check()["no-exception"].text)


def test_an_ordered_dict_keeps_its_order():
    class Recent(Keeps):
        def __init__(self):
            self.a, self.b = OrderedDict(x=1, y=2, z=3), None

        def on_propose(self, value, ticket):
            self.a.move_to_end(value, last=value != "z")
            self.reply(ticket)

    with q.Cluster(Recent, nodes=1) as c:
        c.propose_many(["x", "z"])
        assert repr(restarted(c).a) == repr(OrderedDict(z=3, y=2, x=1))


def blocks():
    tips = []
    for number in range(25):
        tips = [{"round": number, "parents": list(tips)} for _ in range(3)]
    return tips


@pytest.mark.parametrize(
    ("make", "says"),
    [
        (lambda: [namedtuple("Ballot", "n")(1)], r"self\.a\[0\] is of type Ballot.*come back as tuple"),
        (lambda: enum.IntEnum("Phase", "ONE").ONE, "of type Phase, which would come back as int"),
        (Counter, "of type Counter, which would come back as dict"),
        (lambda: {(1, 2): 3}, r"has the key \(1, 2\)"),
        (blocks, "may have 64 MiB"),
    ],
)
def test_what_would_come_back_otherwise_is_refused_before_a_crash(make, says):
    class Odd(Keeps):
        def on_start(self):
            self.a = make()

    with pytest.raises(q.ScriptError, match=says):
        q.Cluster(Odd, nodes=1)


@pytest.mark.parametrize(
    ("fields", "says"),
    [
        *[({"durable": form}, "names the attributes that survive") for form in (True, {}, "a", {"a"}, [1])],
        ({"durable": ("a", "late")}, "has 'late', which neither the class nor its __init__ sets"),
        ({"durable": ("size",), "size": property(lambda self: 1)}, "a property that a restart cannot set"),
        ({"__init__": lambda self: setattr(self, "durable", ["a"])}, "self.durable, which is reserved"),
    ],
)
def test_a_wrong_declaration_is_refused(fields, says):
    kind = type("Own", (Keeps,), {"on_start": lambda self: setattr(self, "late", 0), **fields})
    for run in (q.Cluster, lambda one: q.campaign(one, seeds=1), lambda one: q.explore(one, proposals=["a"])):
        with pytest.raises(q.WrongTypeError, match=says):
            run(kind)


class Ticks(q.Node):
    judged_by = ""
    durable = ("count", "recent")

    def __init__(self):
        self.count, self.recent = 0, {}

    def on_propose(self, value, ticket):
        self.count += 1
        self.recent[self.count] = (value,)
        self.recent.pop(self.count - 3, None)
        self.reply(ticket)


class Persists(Ticks):
    durable = None

    def on_start(self):
        self.count = self.stored or 0

    def on_propose(self, value, ticket):
        self.count += 1
        self.persist(self.count)
        self.reply(ticket)


@pytest.mark.parametrize("kind", [Ticks, Persists])
def test_a_restart_does_not_replay_a_whole_life(kind):
    with q.Cluster(kind, nodes=1, seed=1, replay_time="1ms") as c:
        for number in range(1, 21):
            c.propose_many(["x"] * 330)
            c.crash(1, disk="lost")
            c.restart(1)
            assert c.node(1).count == 330 * number
        assert kind is Persists or c.node(1).recent == dict.fromkeys([6598, 6599, 6600], ("x",))
        assert 0.1 < c.propose("x").latency < 2, "a millisecond for each record"


@pytest.mark.slow
def test_a_live_node_comes_back_from_its_compacted_records(tmp_path):
    for life in (1, 2):
        with q.Cluster(
            Ticks, nodes=1, runtime="live", transport="ipc", disk="folder", data=tmp_path, log="off"
        ) as c:
            c.propose_many(["x"] * 1200)
            assert restarted(c).count == 1200 * life
            assert c.node(1).recent == dict.fromkeys(range(1200 * life - 2, 1200 * life + 1), ("x",))
        assert list(tmp_path.rglob("checkpoint-*"))


def test_the_checkers_take_a_tuple_for_the_list_that_a_message_makes_of_it():
    class Tuples(Raft):
        def on_propose(self, value, ticket):
            super().on_propose({"value": value, "by": (self.id,)}, ticket)
            self.log[-1:] = [tuple(entry) for entry in self.log[-1:]]

    with q.Cluster(Tuples, seed=1) as c:
        c.propose_many(["a", "b"])
        leader = c.leader
        assert restarted(c, leader).log[1] == (1, {"value": "b", "by": (leader,)})
        c.run(1)
        c.check().assert_ok()


def test_a_search_restarts_a_node_with_the_order_of_its_dict():
    class First(Keeps):
        def on_propose(self, value, ticket):
            self.a = self.a or (value,)
            self.b[value] = True
            self.reply(ticket)

    def is_in_order(nodes):
        return all(tuple(node.b)[:1] == (node.a or ()) for node in nodes.values())

    assert q.explore(First, nodes=1, proposals=["z", "a"], crashes=1, invariants=[is_in_order]).ok


class Arbiter(q.Node):
    """It answers with the first value that it was given."""

    durable = ("first",)

    def __init__(self):
        self.first, self.promised = None, [0, 0]

    def on_propose(self, value, ticket):
        self.first = self.first or value
        self.reply(ticket, self.first)


def asked_twice(**fields):
    with q.Cluster(type("Own", (Arbiter,), fields), nodes=1) as c:
        c.propose("a")
        restarted(c)
        c.propose("b")
        return c.check()


def test_an_empty_durable_keeps_the_checks_and_a_misspelt_one_is_refused():
    assert asked_twice().verdict == "ok"
    assert asked_twice(durable=()).verdict == "violated"
    with pytest.raises(q.WrongTypeError, match=r"durable of Own has 'frist'.*'first'"):
        asked_twice(durable=("promised", "frist"))


def test_the_verdict_names_the_attributes_that_the_checkers_lack():
    kind = type("Own", (Arbiter,), {"__init__": lambda self: None, "first": None})
    with q.Cluster(kind, nodes=1) as c:
        c.propose("a")
        check = c.check()
    for result in (check, q.campaign(kind, seeds=1, jobs=1), q.explore(kind, proposals=["a"], jobs=1)):
        assert "only if its constructor sets `promised` to a ballot" in str(result)


def test_the_names_of_checkers_are_free_where_their_values_do_not_fit():
    class Other(Keeps):
        judged_by = "consensus raft"

        def __init__(self):
            super().__init__()
            self.term, self.log, self.accepted = "autumn", [], {1}

    with q.Cluster(Other, nodes=1) as c:
        c.propose('["a", [1]]')
        assert restarted(c).a == [1] and not c.tracebacks
        with pytest.raises(q.UnsupportedError, match="no log"):
            c.log(1)


def test_each_request_may_have_its_own_timer():
    class Waits(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.set_timer(str(ticket), float(value))

        def on_timer(self, name):
            self.reply(int(name), name)

    with q.Cluster(Waits, nodes=1) as c:
        for _ in range(3):
            waiting = [c.propose_later(str(1 + i % 7), node=1) for i in range(150)]
            c.run(8)
            assert len({one.result().answer for one in waiting}) == 150


class Draws(q.Node):
    judged_by = ""
    delay = "150ms..0.3"

    def on_start(self):
        self.set_timer("ranged", self.delay)
        self.set_timer("fixed", "200ms")
        self.fired = {}

    def on_timer(self, name):
        self.fired[name] = len(self.fired)
        self.note(name)


def test_a_timer_takes_a_range():
    with q.Cluster(Draws, nodes=200, seed=1) as c:
        c.run(1)
        times = sorted(event.time for event in c.trace if "ranged" in event.text and event.kind == "note")
    assert len(times) == 200 and 0.15 <= times[0] < 0.16 and 0.29 < times[-1] <= 0.3
    assert 0.21 < times[100] < 0.24
    for first in ("ranged", "fixed"):
        reached = {"first": lambda nodes, first=first: nodes[1].fired.get(first) == 0}
        assert q.explore(Draws, nodes=1, timeouts=2, must_reach=reached).ok


@pytest.mark.parametrize(
    ("delay", "says"),
    [("2..1", "ends before it begins"), ("-1..1", "begins below 0"), ("1..soon", "not 'soon'")],
)
def test_a_wrong_range_is_an_error(delay, says):
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster(type("Wrong", (Draws,), {"delay": delay}), nodes=1)
