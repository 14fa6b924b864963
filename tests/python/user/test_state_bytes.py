"""The bytes that stand for a state in the model checker's cache, and in the comparison of nodes."""

import dataclasses
import sys
import threading
from collections import OrderedDict, defaultdict, deque, namedtuple
from fractions import Fraction

import object_graphs as graphs
import pytest
import quorate as q
from object_graphs import Box, Frozen, Pair, Role, Slotted
from quorate._runs import exploration
from quorate._user.objects import state_bytes
from quorate._user.objects.canonical import Form
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state_bytes import Keys, glance

SHARED = Shared([graphs.draw])
key = Keys(SHARED).of


@pytest.mark.slow
def test_random_graphs_have_equal_keys_only_if_nothing_tells_them_apart():
    known, repeats = {}, 0
    for seed in range(500):
        graph = graphs.draw(seed, size=1 + seed % 3)
        for step in range(3):
            found = graphs.execute(graph, 3 * seed + step), Form([], SHARED).of(graph)
            assert key(graph)
            repeats += key(graph) in known
            assert known.setdefault(key(graph), found) == found, seed
    assert repeats > 300
    assert len(known) > 600


def test_a_glance_changes_with_a_random_graph():
    for seed in range(15):
        graph = graphs.draw(seed)
        for step in range(5):
            told, before = graphs.told(graph), glance(graph)
            assert glance(graph) == before
            assert graphs.execute(graph, 5 * seed + step) == told or glance(graph) != before, seed


def test_a_glance_at_a_closure_leaves_out_the_variables_of_its_module():
    module, held = {}, []
    closure = eval("lambda held: lambda: held", module)(held)
    before = glance(closure)
    module["calls"] = 1
    assert glance(closure) == before
    held.append(1)
    assert glance(closure) != before


def similar_values():
    one, empty = [], Slotted(None)
    del empty.held
    return [
        *(None, 0, False, 0.0, -0.0, 0j, 1, True, -1, 256, 2**63, -(2**63), 2**64 - 1, 10**5000, range(0)),
        *("", b"", bytearray(), "é", "\udcc3\udca9", "é".encode(), "a" * 99, "a" * 98 + "b", b"a" * 99),
        *([], (), {}, set(), frozenset(), deque(), deque(maxlen=1), OrderedDict(), Fraction(1), Fraction(2)),
        *(defaultdict(list), defaultdict(set), {1: 0, 2: 0}, {2: 0, 1: 0}, Role.LEADER, Role.FOLLOWER),
        *([one, one], [[], []], [[[]]], [[1], []], [[], [1]], ["ab", ""], ["a", "b"], (1, 2), Pair(1, 2)),
        *(empty, Slotted(None), Box(None), Frozen(None), Frozen(1), graphs.term(1, 0), graphs.term(2, 0)),
    ]


@pytest.mark.parametrize("write", [key, glance])
def test_similar_values_differ(write):
    written = [*map(write, similar_values())]
    assert all(written)
    assert len(set(written)) == len(written)
    assert written == [*map(write, similar_values())]


@pytest.mark.parametrize("write", [key, glance])
def test_deep_nesting_with_sharing_and_a_cycle(write):
    outer = inner = []
    for _ in range(20_000):
        outer = (outer, outer)
    before = write(outer)
    inner.append(outer)
    assert before != write(outer)


def test_usual_classes_are_written_without_python(monkeypatch):
    monkeypatch.setattr(state_bytes, "_key_substitute", lambda _, value: pytest.fail(repr(value)))
    assert Keys(SHARED).of([Box(Pair(Frozen(1), Slotted(Role.LEADER))), deque([1]), graphs.Log(1, [2])])


class Endless:
    def __reduce__(self):
        return Endless, (Endless(), Endless())


def test_values_without_a_key():
    made = namedtuple("Made", "field")
    with (lock := threading.Lock()):
        assert [key(one) for one in (made, made(1), lambda: 1, lock, (x for x in ()))] == [None] * 5
    assert Keys(Shared([Endless])).of(Endless()) is None
    assert glance(Endless()) == b""


def test_no_references_leak():
    held = [Box([]), Slotted([]), {frozenset([1])}, deque([[]]), OrderedDict(a=[]), "a" * 99, 2**70]
    watched = [held, *held, vars(held[0]), held[1].held, *held[2], *held[3], held[4]["a"]]
    watched.append(state_bytes._glance_layout(Box))
    before = [*map(sys.getrefcount, watched)]
    assert key(held)
    assert glance(held)
    assert key([held, (x for x in ()), *held]) is None
    assert [*map(sys.getrefcount, watched)] == before


@dataclasses.dataclass
class Heard:
    senders: dict
    last: deque


class Gossip(q.Node):
    judged_by = ""

    def on_start(self):
        self.heard = Heard({}, deque(maxlen=1))
        self.send_all("hello")

    def on_message(self, sender, message):
        self.heard.senders[sender] = Frozen(message)
        self.heard.last.append(Role.LEADER)


@pytest.mark.parametrize("ordered", [False, True])
def test_the_cache_saves_work_and_changes_no_result(monkeypatch, ordered):
    def explore():
        forms.clear()
        found = q.explore(Gossip, nodes=3, ordered=ordered)
        return found.verdict, found.distinct, found.depth

    forms, form_of = [], exploration.form_of
    monkeypatch.setattr(
        exploration, "form_of", lambda node, form: forms.append(node.id) or form_of(node, form)
    )
    cached, written = explore(), len(forms)
    monkeypatch.setattr(Keys, "of", lambda *_: None)
    assert explore() == cached
    assert written == 3 * 5 < len(forms) / 2  # a node has heard no peer, either, or both in either order
