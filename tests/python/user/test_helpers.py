"""What nodes and machines keep beside their data: helpers with locks, exceptions, hooks and tables."""

import collections
import dataclasses
import enum
import functools
import http
import importlib
import threading
import types
import typing
import unittest
import warnings
import weakref

import pytest
import quorate as q
from quorate._user.machines.graph import Code
from quorate._user.sharing import shared_watch
from snapshot_states import fields_of, losses


class Store:
    def __init__(self, owner=None):
        self.items, self.lock, self.owner = [], threading.Lock(), owner


class CopiedStore(Store):
    def __deepcopy__(self, memo):
        made = CopiedStore()
        made.items = list(self.items)
        return made


class Versioned(collections.OrderedDict):
    version = 0

    def __setitem__(self, key, value):
        super().__setitem__(key, value)
        self.version += 1


class RejectedError(Exception):
    def __init__(self, key, why):
        super().__init__(f"{key}: {why}")
        self.key = key


class Helped(q.StateMachine):
    def __init__(self):
        self.state = {"n": 0}
        self.store = Store(self)

    def values(self):
        ordered = Versioned()
        ordered["a"] = ordered["b"] = 1
        return [ordered, RejectedError("k", "no"), KeyError("k"), OSError(2, "gone"), http.HTTPStatus.OK]


class Viewed(Helped):
    def __init__(self):
        super().__init__()
        self.view = types.MappingProxyType(self.state)


def test_a_snapshot_keeps_a_changed_helper_with_a_lock():
    code, machine, other = Code([Helped]), Helped(), Helped()
    saving, loading = fields_of(code, machine), fields_of(code, other)
    machine.store.items.append(1)
    loading.load(saving.save())
    assert (
        other.store.items == [1] and other.store.owner is other and other.store.lock.acquire(blocking=False)
    )


def test_a_snapshot_refuses_a_view_that_would_show_the_state_from_before_loading():
    assert "self.view is" in losses(fields_of(Code([Viewed]), Viewed()))


def test_a_helper_is_unchanged_if_only_its_lock_or_its_machine_has_changed():
    machine = Helped()
    fields = fields_of(Code([Helped]), machine)
    machine.state["n"] = 1
    with machine.store.lock:
        assert b"store" not in fields.save()


def test_a_snapshot_keeps_exceptions_and_ordered_dicts_and_runs_no_code_of_theirs():
    code, machine, other = Code([Helped]), Helped(), Helped()
    saving, loading = fields_of(code, machine), fields_of(code, other)
    machine.state = machine.values()
    loading.load(saving.save())
    assert repr(other.state) == repr(machine.state)
    assert (other.state[0].version, other.state[1].key, other.state[3].errno) == (2, "k", 2)
    assert other.state[4] is http.HTTPStatus.OK


class Keeps(q.Node):
    def on_start(self):
        self.ordered, self.store, self.error = Versioned(), CopiedStore(), RejectedError("k", "no")
        self.again = self.store

    def on_propose(self, value, ticket):
        self.ordered[value] = 1
        self.store.items.append(value)
        self.reply(ticket, f"{self.ordered.version} {self.again.items} {self.error}")


def test_a_fork_answers_as_its_original():
    with q.Cluster(Keeps, nodes=1) as c:
        c.propose("a", node=1)
        with c.fork() as fork:
            assert fork.fingerprint == c.fingerprint
            answers = [one.propose("b", node=1).answer for one in (fork, c)]
    assert answers == [b"2 ['a', 'b'] k: no"] * 2


@dataclasses.dataclass(frozen=True)
class Configuration:
    nodes: int = 3

    @functools.cached_property
    def quorum(self):
        return self.nodes // 2 + 1


def test_a_cached_property_is_no_shared_variable():
    configuration = Configuration()

    class Reads(q.Node):
        def on_propose(self, value, ticket):
            self.reply(ticket, str(configuration.quorum))

    with warnings.catch_warnings(), q.Cluster(Reads, nodes=1) as c:
        warnings.simplefilter("error")
        assert c.propose("a", node=1).answer == b"2"
        c.check()


def test_the_watch_walks_a_plain_table_only_when_it_has_changed(monkeypatch):
    rows = [{"a": [number]} for number in range(100)]
    watch, walked, contents = shared_watch.SharedWatch([lambda: rows]), [], shared_watch.contents
    monkeypatch.setattr(shared_watch, "contents", lambda value: walked.append(value) or contents(value))
    assert watch.changed() == ""  # the first look may see other counts of references
    walked.clear()
    assert (watch.changed(), walked) == ("", [])
    rows[50]["a"].append(0)
    assert watch.changed() == watch.changed() == "rows"


VALID = {1, 2}


def forgets_with_a_set(nodes):
    all(node.id + 2 in VALID for node in nodes.values())


def forgets_with_a_module(nodes):
    nodes and http.HTTPStatus.OK < 0  # noqa: B018


@pytest.mark.parametrize("invariant", [forgets_with_a_set, forgets_with_a_module])
def test_a_bare_condition_is_a_forgotten_return(invariant):
    with pytest.raises(q.ArgumentError, match="returns nothing and asserts nothing"):
        q.Cluster(type("Judged", (Keeps,), {"invariants": [invariant]}), nodes=1)


def test_a_property_may_fail_as_a_test_does():
    def by_pytest(run):
        if run.seed == 2:
            pytest.fail("not this seed")

    def by_unittest(run):
        if run.seed == 2:
            unittest.TestCase().fail("not this seed")

    found = q.campaign("raft", 2, events=200, jobs=1, properties=[by_unittest])
    assert [one.seed for one in found.violations] == [2]
    assert q.campaign("raft", 1, events=200, jobs=1, properties=[by_pytest]).ok
    with pytest.raises(pytest.fail.Exception, match="not this seed"):
        q.campaign("raft", 2, events=200, jobs=1, properties=[by_pytest])


REGISTRY = """import quorate as q
class Once(type):
    names = set()
    def __init__(cls, name, /, *args, **named):
        assert name not in Once.names
        Once.names.add(name)
class Message(metaclass=Once):
    kinds, made = {}, 0
    def __init_subclass__(cls, name):
        Message.kinds[name] = cls
    def __init__(self):
        Message.made += 1
class Ping(Message, name="ping"):
    pass
class Replies(q.Node):
    def on_propose(self, value, ticket):
        Message.kinds["ping"]()
        self.reply(ticket)
"""
EXAM = """nodes, seeds, events = 3, 2, 1
workload = {"clients": 2, "think": "500ms"}
points = {"no-sharing": 1}
"""


@pytest.mark.slow
def test_marking_does_not_run_the_hooks_of_a_class_again(tmp_path):
    (tmp_path / "hand_in.py").write_text(REGISTRY)
    (tmp_path / "exam.py").write_text(EXAM)
    (grade,) = q.mark([tmp_path / "hand_in.py"], tmp_path / "exam.py", jobs=1)
    assert grade.ok, str(grade)


NUMBERS = """import quorate as q
IDS = (n for n in range(10**9))
class Numbers(q.Node):
    def on_propose(self, value, ticket):
        number = next(IDS)
        self.reply(ticket, {answer})
"""


@pytest.mark.slow
@pytest.mark.parametrize(("answer", "points"), [("str(number)", 0), ("'done'", 1)])
def test_a_shared_generator_costs_points_if_the_run_depends_on_it(answer, points, tmp_path):
    (tmp_path / "hand_in.py").write_text(NUMBERS.format(answer=answer))
    (tmp_path / "exam.py").write_text(EXAM)
    (grade,) = q.mark([tmp_path / "hand_in.py"], tmp_path / "exam.py", jobs=1)
    assert grade["no-sharing"].points == points and ("IDS" in grade["no-sharing"].text) == (not points)


def test_looking_at_a_machine_creates_no_key_in_it():
    class Tree(dict):
        def __missing__(self, key):
            return self.setdefault(key, Tree())

        __getattr__ = dict.__getitem__

    class Grows(q.StateMachine):
        def __init__(self):
            self.tree = Tree()

        def apply(self, index, command):
            return str(list(self.tree))

    with q.Cluster("raft", nodes=1, machine=Grows) as c:
        assert c.client().call("a") == b"[]"


class Ticks(q.Node):
    judged_by = ""

    def on_start(self):
        self.prepare()
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.tick()
        self.set_timer("tick", 0.1)

    def prepare(self):
        self.state = 0


class Follower(Ticks):
    def tick(self):
        self.__class__ = Leader


class Leader(Ticks):
    def tick(self):
        self.state = 2


class HoldsVars(Ticks):
    def prepare(self):
        self.state, self.named = 0, vars(self)

    def tick(self):
        self.named["state"] += 1


class SharesVars(Ticks):
    def prepare(self):
        self.state, self.role = 0, Store()
        self.role.__dict__ = self.__dict__

    def tick(self):
        self.role.state += 1


class MakesClass(Ticks):
    def prepare(self):
        self.state, self.role = 0, type("Role", (), {"seen": []})

    def tick(self):
        self.role.seen.append(1)
        self.state = 2 * (len(self.role.seen) == 2)


class HoldsProxy(Ticks):
    def prepare(self):
        self.role = Store(weakref.proxy(self))


@pytest.mark.parametrize("kind", [Follower, HoldsVars, SharesVars, MakesClass])
def test_a_search_sees_state_beside_the_attributes(kind):
    found = q.explore(kind, nodes=1, timeouts=2, jobs=1, invariants=[lambda nodes: nodes[1].state != 2])
    assert found.verdict == "violated"


@pytest.mark.parametrize("kind", [Follower, HoldsVars, SharesVars])
def test_a_fork_copies_state_beside_the_attributes(kind):
    with q.Cluster(kind, nodes=1) as c:
        c.run(0.15)
        with c.fork() as fork:
            assert fork.fingerprint == c.fingerprint
            for one in (fork, c):
                one.run(0.1)
                assert one.state(1) == 2


@pytest.mark.parametrize("kind", [MakesClass, HoldsProxy])
def test_a_fork_refuses_what_it_cannot_copy(kind):
    with q.Cluster(kind, nodes=1) as c, pytest.raises(q.UnsupportedError, match=r"self\.role"):
        c.fork()


GRAPHS = """import functools
class Graph:
    def __init__(self):
        self.edges = []
    @functools.cached_property
    def view(self):
        return Graph()
"""


def test_what_python_or_a_library_caches_is_no_change(tmp_path, monkeypatch):
    class Rule(typing.Protocol):
        pass

    class Majority(Rule):
        pass

    class Role(enum.Enum):
        LEADER = 1
        label = functools.cached_property(lambda self: self.name.lower())

    (tmp_path / "graphs.dist-info").mkdir()
    (tmp_path / "cached_graphs.py").write_text(GRAPHS)
    monkeypatch.syspath_prepend(tmp_path)
    graph = importlib.import_module("cached_graphs").Graph()

    def read():
        return Majority().__init__, Role.LEADER.label, graph.view

    watch = shared_watch.SharedWatch([read])
    read()
    assert watch.changed() == ""
    graph.edges.append(1)
    assert watch.changed() == "graph"
