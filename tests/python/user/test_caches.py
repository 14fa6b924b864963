"""A fork acts as its original, also if a cache has a stale entry."""

import functools

import pytest
import quorate as q

pytestmark = pytest.mark.filterwarnings("error")
PLACES = pytest.mark.parametrize("place", ["method", "helper", "field"])
BOUNDED = [functools.lru_cache, functools.lru_cache(typed=True)]


def caching(cache, place):
    """Its quorum is too small if it is asked before and after "grow"."""

    def majority(owner, parts, *, more):
        return len(owner.members) // parts + more

    class Group:
        quorum = cache(majority)

    class Stale(q.Node):
        judged_by, invariants = "", {"safe": lambda nodes: nodes[1].safe}
        quorum = cache(majority)

        def on_start(self):
            self.safe, self.group = True, Group() if place == "helper" else self
            self.group.members = [1]
            if place == "field":
                self.quorum = cache(majority.__get__(self))

        def on_propose(self, value, ticket):
            if value == "grow":
                self.group.members += [2, 3]
            else:
                self.safe &= 2 * self.group.quorum(2, more=1) > len(self.group.members)
            self.reply(ticket)

    return Stale


def verdict_after(c, *values):
    c.propose_many(values)
    return c.check().verdict


@PLACES
def test_a_fork_and_a_rollback_keep_a_stale_entry(place):
    c = q.Cluster(caching(functools.cache, place), nodes=1)
    unasked = c.fork()
    c.propose_many(["a", "grow"])
    assert verdict_after(unasked, "grow", "b") == "ok"
    unasked.rollback(c.fork())
    assert {verdict_after(one, "b") for one in (c.fork().fork(), unasked, c)} == {"violated"}


@PLACES
@pytest.mark.parametrize("cache", BOUNDED)
def test_a_bounded_cache_keeps_a_fresh_entry_and_a_stale_one(cache, place):
    c = q.Cluster(caching(cache, place), nodes=1)
    c.propose("a")
    assert verdict_after(c.fork(), "grow", "b") == "violated"
    c.propose("grow")
    assert verdict_after(c.fork(), "b") == "violated"


def printing(maxsize):
    class Prints(q.Node):
        def on_start(self):
            self.state = 0
            self.count("a")

        @functools.lru_cache(maxsize)  # noqa: B019
        def count(self, word):
            print(word)
            self.state += 1
            return self.state

    return Prints


def test_a_fork_does_not_call_a_cached_method(capsys, monkeypatch):
    monkeypatch.setattr("threading.enumerate", list)  # other tests leave threads
    kind = printing(3)
    c = q.Cluster(kind, nodes=1)
    for _ in range(9):  # the cache fills, and drops its oldest entries
        c = c.fork()
    assert (c.state(1), capsys.readouterr().out, kind.count.cache_info().currsize) == (1, "a\n", 3)


def test_a_stale_entry_without_room_has_a_warning_that_does_not_raise(capsys):
    c = q.Cluster(printing(1), nodes=1)
    assert (c.fork().state(1), capsys.readouterr().out) == (1, "a\n")
    with pytest.warns(match="cache of count") as said:
        c.fork()
    assert said[0].filename == __file__


@PLACES
def test_model_checking_names_a_cache_that_it_ignores(place):
    search = functools.partial(q.explore, caching(functools.cache, place), nodes=1)
    assert not search(proposals=["grow"]).warnings
    assert ("cache of majority" in str(search(proposals=["a"]).warnings)) == (place == "field")
    with pytest.raises(q.ArgumentError, match="act differently: a node has a functools cache of majority"):
        search(proposals=["a", "grow", "b"])
