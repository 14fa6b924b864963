"""The copier in C agrees with pickle on random graphs of objects."""

import collections
import gc
import pickle
import random
import sys
import weakref

import numpy as np
import pytest
import quorate as q
from quorate._user.objects.canonical import NOTHING_SHARED, Form, copied


class Box:
    pass


def graph(seed):
    choose = random.Random(seed)
    holders = [choose.choice([list, dict, Box, collections.deque])() for _ in range(6)]
    values = [*holders, 1, "a", None, 2.5, b"b", 2**70, range(3), bytearray(2), {1, (2, 3)}, frozenset("a")]
    for number in range(15):
        values.append(tuple(choose.sample(values, 2)))
        holder, value = choose.choice(holders), choose.choice(values)
        if isinstance(holder, dict | Box):
            getattr(holder, "__dict__", holder)[f"k{number}"] = value
        else:
            holder.append(value)
    return [values[-1], holders]


@pytest.mark.slow
def test_a_copy_has_the_same_contents_and_sharing():
    for seed in range(300):
        original = graph(seed)
        copy = copied(original, NOTHING_SHARED.describe, {})
        assert Form().of(copy) == Form().of(pickle.loads(pickle.dumps(original))), seed
        assert not {*map(id, copy[1])} & {*map(id, original[1])}


@pytest.mark.parametrize("last", [1, (one for one in ())], ids=["copied", "refused"])
def test_a_copy_keeps_no_reference(last):
    text = "a" * random.randint(50, 60)
    original = [text, {text: (text, {text}, [[text], collections.deque([text, last])])}]
    before = sys.getrefcount(text), sys.getrefcount(original)
    try:
        copied(original, NOTHING_SHARED.describe, {})
    except TypeError:
        assert last != 1
    gc.collect()
    assert (sys.getrefcount(text), sys.getrefcount(original)) == before


def test_a_crash_frees_a_node_without_the_garbage_collector():
    class Empty(q.Node):
        pass

    with q.Cluster(Empty) as c:
        node, generator = weakref.ref(c._own_node(1)), c._own_node(1).random
        c.crash(1)
        assert node() is None
    with pytest.raises(q.UsageError, match="only by a handler"):
        generator.random()


def test_a_cell_that_runs_again_frees_its_earlier_cluster():
    """Its processes end with it, if it is live."""
    names = {"q": q, "__name__": __name__}
    cell = "class Own(q.Node):\n    def on_start(self): self.version = q.__version__\nc = q.Cluster(Own)"
    exec(cell, names)
    earlier = weakref.ref(names["c"])
    exec(cell, names)
    gc.collect()
    assert earlier() is None


BOTTOM = (0, frozenset([None]))


def test_a_fork_keeps_a_constant_tuple_and_the_views_of_an_array():
    class Rows(q.Node):
        def on_start(self):
            self.accepted, self.matrix = BOTTOM, np.zeros((40, 40), int, "CF"[self.id - 1])
            self.views = self.matrix[1], self.matrix[::-2, 3], self.matrix.T[2:2]

        def on_propose(self, value, ticket):
            for view in self.views:
                view += 1
            self.reply(ticket, f"{self.accepted is BOTTOM} {self.matrix[1, 3]} {self.matrix.sum()}")

    c = q.Cluster(Rows, nodes=2)
    for one in (c.fork().fork(), c.fork(), c):
        assert {one.propose("a", node=node).answer for node in (1, 2)} == {b"True 2 60"}
