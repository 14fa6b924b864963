"""A release whose outcome is unknown may take effect at any later time."""

import pytest
import quorate as q
from schedules import in_flight


def released_in_doubt(c, client, lock):
    """Keeps one copy of the release in the network for 10 s, and loses the others."""
    release = lock._start_release()
    request = next(m for m in c.under_way() if "client_request" in m["all"])
    c.postpone(request, "10s")
    c.loss(1, from_=client)
    with pytest.raises(q.UnknownOutcome):
        release.result()
    c.heal()
    assert in_flight(c, request["from"], request["to"])


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_lock_is_not_renewed_after_a_release_that_may_still_arrive(protocol):
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        first, second = c.client(), c.client()
        other, old = first.lock("other", ttl=60), first.lock("leader", ttl=60)
        released_in_doubt(c, first, old)
        with pytest.raises(q.FencedError):
            old.renew()
        other.renew()
        new = second.lock("leader", ttl=60, timeout=10)
        assert (old.held, new.held, other.held) == (False, True, True)
        assert c.check().verdict == "ok"


def test_the_doubt_outlives_the_client_that_sent_the_release():
    with q.Cluster("raft", nodes=3, seed=1) as c:
        lock = c.client().lock("leader", ttl=60)
        with c.client() as deputy:
            deputy.put("a", "0")  # opens its session
            released_in_doubt(c, deputy, q.Lock(deputy, lock.name, lock.token))
        assert not lock.held
        c.client().put("a", "1")
        with pytest.raises(q.FencedError):
            lock.renew()
