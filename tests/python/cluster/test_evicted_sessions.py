"""A client whose session the nodes have dropped repeats its write only if that is safe."""

from contextlib import suppress

import pytest
import quorate as q
from schedules import in_flight, step_until


@pytest.mark.parametrize("options", [{}, {"shards": 1}])
def test_a_write_that_was_sent_once_is_repeated(options):
    with q.Cluster("raft", nodes=3, seed=1, sessions=1, **options) as c:
        clients = c.client(), c.client()
        assert [clients[i % 2].append("k", "x") for i in range(6)] == [1, 2, 3, 4, 5, 6]
        assert c.check()


@pytest.mark.parametrize("duplicated", [False, True])
def test_a_write_with_a_second_copy_is_not_executed_twice(duplicated):
    """The first copy is executed, its answer is lost, and the session is dropped before the second."""
    for seed in range(5):
        with q.Cluster("raft", nodes=3, seed=seed, sessions=1) as c:
            writer = c.client()
            writer.put("k", "")
            if duplicated:
                c.duplicate(1, "80ms", from_=writer)
            c.loss(1, to=writer)
            pending = writer.start("append", "k", "x")
            c.run(0.01)
            c.client().put("other", "1")
            c.heal()
            with suppress(q.UnknownOutcome):
                pending.result()
            assert writer.get("k") == "x"


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_write_that_was_delivered_as_a_copy_is_not_executed_twice(protocol):
    """The answer to the copy is lost. The original arrives after the session was dropped."""
    with q.Cluster(protocol, nodes=3, sessions=1, seed=1) as c:
        writer, other = c.client(), c.client()
        writer.put("a", "")
        write = writer.start("append", "a", "x")
        request = next(m for m in c.under_way() if "client_request" in m["all"])
        c.hold()
        c.deliver(request, copy=True)
        c.heal()
        c.postpone(request, 0.05)
        c.lose(step_until(c, lambda: in_flight(c, c.leader, request["from"]))[0])
        other.put("b", "1")
        with pytest.raises(q.UnknownOutcome):
            write.result()
        assert other.get("a") == "x"
        assert c.check().verdict == "ok"
