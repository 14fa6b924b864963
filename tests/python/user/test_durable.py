"""Attributes that a class declares durable."""

import copy
import json
import random
import re
from collections import Counter

import pytest
import quorate as q
from quorate.textbook import Raft


class Keeps(q.Node):
    """A proposal is [name, value] as JSON."""

    judged_by = ""
    durable = ("a", "b")

    def __init__(self):
        self.a, self.b, self.c = [], {}, 0

    def on_propose(self, value, ticket):
        setattr(self, *json.loads(value))
        self.reply(ticket)


def restarted(c, node=1):
    c.crash(node)
    c.restart(node)
    return c.node(node)


def changed(value, draw):
    """Another value, which usually shares most of this one."""
    item = draw.choice([draw.randrange(300), "x" * draw.randrange(40), None, [1, [2]], {"k": 1.5}, True])
    if draw.random() < 0.1 or not isinstance(value, list | dict):
        return draw.choice([[], {}, item, list(range(30))])
    value = copy.deepcopy(value)
    for _ in range(draw.randrange(1, 4)):
        if isinstance(value, list):
            at = draw.choice([len(value), draw.randint(0, len(value))])
            value[at : at + draw.choice([0, 1, 99])] = [item] * draw.randrange(3)
        elif draw.random() < 0.3 and value:
            del value[draw.choice(sorted(value))]
        else:
            value["k" * draw.randrange(3) + str(draw.randrange(20))] = item
    return value


def test_any_sequence_of_changes_is_restored():
    draw, model = random.Random(1), {"a": [], "b": {}}
    with q.Cluster(Keeps, nodes=1) as c:
        for _ in range(600):
            name = draw.choice("ab")
            model[name] = changed(model[name], draw)
            c.propose(json.dumps([name, model[name]]), node=1)
            if draw.random() < 0.2:
                node = restarted(c)
                assert json.dumps([node.a, node.b], sort_keys=True) == json.dumps(
                    [*model.values()], sort_keys=True
                )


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


@pytest.mark.parametrize("durable", [True, {}, "disk", ("orders", "mail"), ()])
def test_another_use_of_the_name_changes_nothing(durable):
    class Plain(q.Node):
        def on_propose(self, value, ticket):
            self.persist(value)
            self.reply(ticket)

        def on_start(self):
            self.state = self.stored

    hashes = []
    for kind in (Plain, type("Plain", (Plain,), {"durable": durable})):
        with q.Cluster(kind, nodes=1) as c:
            c.propose("a")
            restarted(c)
            hashes.append(c.hash)
            assert c.state(1) == "a"
    assert hashes[0] == hashes[1]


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


def test_an_empty_or_misspelt_durable_keeps_the_checks():
    assert asked_twice().verdict == "ok"
    assert asked_twice(durable=()).verdict == "violated"
    for names in (("frist",), ("promised", "frist")):
        with pytest.warns(UserWarning, match="durable of Own has 'frist', which no method uses.*'first'"):
            assert asked_twice(durable=names).verdict == "violated"


def test_the_verdict_names_the_attributes_that_the_checkers_lack():
    kind = type("Own", (Arbiter,), {"__init__": lambda self: None, "first": None})
    with q.Cluster(kind, nodes=1) as c:
        c.propose("a")
        check = c.check()
    for result in (check, q.campaign(kind, seeds=1, jobs=1), q.explore(kind, proposals=["a"], jobs=1)):
        assert "only if its constructor sets `promised` to a ballot" in str(result)


@pytest.mark.parametrize("durable", [("orders", "mail"), ()])
def test_a_class_that_decides_itself_may_use_the_name_otherwise(durable):
    class Commits(q.Node):
        judged_by = "atomic-commit"

        def on_propose(self, value, ticket):
            self.decide(1, "committed", outcome="commit")
            self.reply(ticket, value)

    with q.Cluster(type("Own", (Commits,), {"durable": durable}), nodes=1) as c:
        assert c.propose("a").answer == b"a"


def test_a_class_that_saves_these_attributes_itself_keeps_doing_so():
    class Own(Keeps):
        def on_start(self):
            vars(self).update(self.stored or {})

        def on_propose(self, value, ticket):
            self.a = [value]
            self.persist({name: getattr(self, name) for name in self.durable})
            self.b = {"lost": 1}
            self.reply(ticket)

    with q.Cluster(Own, nodes=1) as c:
        c.propose("x")
        assert (restarted(c).a, c.node(1).b) == (["x"], {})


def test_a_class_that_also_persists_is_warned():
    with pytest.warns(UserWarning, match="calls persist"):
        q.Cluster(type("Both", (Keeps,), {"on_start": lambda self: self.persist(1)}), nodes=1).close()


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
