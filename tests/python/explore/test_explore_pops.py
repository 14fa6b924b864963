"""A set remembers where its last pop has ended. The model checker's copies do not, and its result says so."""

import pytest
import quorate as q
from quorate._user.hosting.scripts import popping


class Slots(set):
    pass


def pool(free, turn):
    class Pool(q.Node):
        """Slot 3 is broken."""

        judged_by = ""
        invariants = {"whole": lambda nodes: not any(node.broken for node in nodes.values())}  # noqa: RUF012

        def on_start(self):
            self.free, self.broken = free(), False
            self.set_timer("turn", 0.1)

        def on_timer(self, name):
            self.broken |= turn(self.free) == 3
            self.set_timer("turn", 0.1)

    return Pool


def borrow(free):
    free.add(slot := free.pop())
    return slot


def drain(free):
    free.update([1, 2, 3])
    first = set.pop(free)
    free.clear()
    return first


def borrow_late(free):
    for number in range(3000):
        abs(number)
    return borrow(free)


@pytest.mark.slow(but=["plain"])
@pytest.mark.parametrize(
    ("free", "turn"),
    [
        (lambda: {1, 2, 3}, borrow),
        (lambda: Slots([1, 2, 3]), borrow),
        (lambda: {"of": [{1, 2, 3}]}, lambda free: borrow(free["of"][0])),
        (lambda: {1, 2, 3}, borrow_late),
        (set, drain),
    ],
    ids=["plain", "subclass", "nested", "long handler", "empty between steps"],
)
def test_a_search_does_not_approve_what_every_simulation_violates(free, turn):
    with q.Cluster(kind := pool(free, turn), nodes=1) as c:
        c.run(1)
        assert c.check().violations
    result = q.explore(kind, nodes=1, timeouts="any")
    assert result.verdict == "unknown" and not result.complete
    assert "set.pop() (test_explore_pops.py, line" in " ".join(str(result).split()) and not popping


@pytest.mark.parametrize(
    ("free", "turn"),
    [
        (lambda: {1}, borrow),
        (lambda: {1, 2}, lambda free: set(free).pop()),
        (lambda: [{1, 2}, 1], lambda free: free.append(free.pop())),
        (lambda: {1, 2}, min),
    ],
)
def test_other_pops_give_no_caveat(free, turn):
    result = q.explore(pool(free, turn), nodes=1, timeouts="any")
    assert (result.verdict, result.complete, result.caveats, result.warnings) == ("ok", True, (), [])


def test_a_violation_needs_no_caveat():
    result = q.explore(pool(lambda: {3, 4}, borrow), nodes=1, timeouts="any")
    assert (result.verdict, result.confirmed, result.caveats, result.cut) == ("violated", True, (), [])


def test_a_search_without_a_pop_is_not_watched():
    watched = []
    kind = pool(lambda: {1, 2}, min)
    q.explore(kind, nodes=1, timeouts="any", constraint=lambda nodes: not watched.extend(popping))
    assert not watched
