"""The nodes may drop a session after they have executed its request for a lock, before the client knows."""

import pytest
import quorate as q
from schedules import step_until


def await_message(c, text):
    return step_until(c, lambda: [m for m in c.under_way() if text in m["all"]])[0]


def evict_unanswered(c, client):
    """Loses the answer to the client's request, and lets another client take its session."""
    c.loss(1, to=client)
    c.run(0.05)
    c.client().put("a", "1")
    c.heal()


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("timeout", [0, 2])
def test_a_lock_that_the_first_try_has_taken_is_no_timeout(protocol, timeout):
    with q.Cluster(protocol, nodes=3, seed=1, sessions=1) as c:
        client = c.client()
        client.lock("leader", ttl=60).release()
        taking = client.start_lock("leader", ttl=60, timeout=timeout)
        await_message(c, "client_reply")  # it is the client's turn
        await_message(c, "client_request")
        evict_unanswered(c, client)
        with pytest.raises(q.UnknownOutcome, match="session"):
            taking.result(10)
        assert [lock.owner for lock in client.locks()] == [client.owner]
        assert client.lock("leader", ttl=60, timeout=100).held


def cut_off_after_next_answer(c, client):
    """The answer says that the session is gone, and the client cannot open another."""
    step_until(c, lambda: [m for m in c.under_way() if m["from"] == c.leader and "client_reply" in m["all"]])
    c.loss(1, from_=client)


def test_a_release_that_the_first_try_has_executed_does_not_fail():
    with q.Cluster("raft", nodes=3, seed=1, sessions=1) as c:
        client = c.client()
        release = client.lock("leader", ttl=60)._start_release()
        evict_unanswered(c, client)
        cut_off_after_next_answer(c, client)
        with pytest.raises(q.UnknownOutcome, match="session"):
            release.result()
        assert not c.client().locks()


def test_a_session_that_was_dropped_before_the_call_leaves_no_doubt():
    with q.Cluster("raft", nodes=3, seed=1, sessions=1) as c:
        client, other = c.client(), c.client()
        lock = client.lock("leader", ttl=60)
        other.put("a", "1")
        release = lock._start_release()
        cut_off_after_next_answer(c, client)
        with pytest.raises(q.FailedError):
            release.result()
        assert other.locks()
