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
def test_a_bounded_cache_keeps_a_fresh_entry_and_warns_of_a_stale_one(cache, place):
    c = q.Cluster(caching(cache, place), nodes=1)
    c.propose("a")
    assert verdict_after(c.fork(), "grow", "b") == "violated"
    c.propose("grow")
    with pytest.warns(match="cache of majority") as said:
        c.fork()
    assert said[0].filename == __file__


def test_a_cached_method_does_not_change_a_fork():
    class Counts(q.Node):
        def on_start(self):
            self.state, self.once = 0, functools.lru_cache(self.count)
            self.once()

        def count(self):
            self.state += 1

    with pytest.warns(match="cache of count"):
        assert q.Cluster(Counts, nodes=1).fork().state(1) == 1


@PLACES
def test_model_checking_names_a_cache_that_it_ignores(place):
    search = functools.partial(q.explore, caching(functools.cache, place), nodes=1)
    assert not search(proposals=["grow"]).warnings
    assert "cache of majority" in search(proposals=["a"]).warnings[0]
    with pytest.raises(q.ArgumentError, match="act differently: a node has a functools cache of majority"):
        search(proposals=["a", "grow", "b"])
