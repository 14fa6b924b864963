"""What a rollback does to results that a program has already fetched."""

import pytest
import quorate as q
from lua_support import run_lua


def test_a_proposal_in_flight_at_the_fork_is_in_flight_again():
    with q.Cluster("raft", nodes=3) as c:
        ended = c.propose_later("ended")
        first = ended.result()
        flying, saved = c.propose_later("flying"), c.fork()
        later = c.propose_later("later")
        outcomes = flying.result(), later.result()
        c.rollback(saved)
        assert "committed" in repr(ended)
        assert "committed" not in repr(flying) and not flying.done and ended.result() == first
        c.crash("all")
        with pytest.raises(q.UnknownOutcome):
            flying.result()
        c.rollback(saved)
        assert (flying.result().index, later.result()) == (outcomes[0].index, outcomes[1])
    assert ended.result() == first


def test_a_read_has_the_value_of_the_present_branch():
    with q.Cluster("raft", nodes=3) as c:
        reader, writer = c.client(), c.client()
        writer.put("x", "before")
        ended = reader.start("get", "x")
        assert ended.result() == "before"
        waiting, saved = reader.start_wait("y", since=reader.wait("y").index), c.fork()
        for value in "ab":
            writer.put("y", value)
            c.run(0.5)
            assert waiting.result().value == value and ended.result() == "before"
            c.rollback(saved)


def test_another_cluster_needs_equal_options():
    c, twin = (q.Cluster("raft", spares=1) for _ in range(2))
    twin.add()
    c.rollback(twin)
    assert (c.hash, c.nodes) == (twin.hash, [1, 2, 3, 4])
    for option, value in {"seed": 2, "election_timeout": 0.2, "nodes": 4, "machine": "counter"}.items():
        with pytest.raises(q.ArgumentError, match=f"`{option}`"):
            c.rollback(q.Cluster("raft", spares=1, **{option: value}))


def test_a_request_does_not_get_the_result_of_a_request_of_the_fork():
    c = q.Cluster("raft")
    fork = c.fork()
    ours = c.propose_later("ours")
    fork.propose("theirs")
    for _ in range(2):
        c.rollback(fork)
        with pytest.raises(q.NotFoundError, match="rollback"):
            ours.result()


def test_an_undone_client_is_not_the_next_client_with_its_id():
    c = q.Cluster("raft")
    saved, undone = c.fork(), c.client()
    c.rollback(saved)
    new = c.client()
    with pytest.raises(q.NotFoundError, match="rollback"):
        undone.put("a", "1")
    undone.close()
    assert (new.id, new.get("a")) == (undone.id, None)


def test_an_undone_lock_is_not_the_next_lock_with_its_token():
    c = q.Cluster("raft")
    a, b = c.client(), c.client()
    kept, saved, undone = a.lock("kept"), c.fork(), a.lock("L")
    c.rollback(saved)
    new = b.lock("L")
    c.propose_many(range(2000))  # the core forgets the results of all three
    assert (undone.token, undone.held, undone.release()) == (new.token, False, False)
    with pytest.raises(q.FencedError):
        a.put("x", "1", lock=undone)
    assert kept.release() and new.release()
    run_lua("""
        local c = require("quorate").cluster {}
        local a, b = c:client(), c:client()
        local saved, undone = c:fork(), a:lock "L"
        c:rollback(saved)
        local new = b:lock "L"
        assert(undone.token == new.token and not undone.held and not undone:release() and new:release())
    """)


def test_lua():
    run_lua("""
        local c = require("quorate").cluster { protocol = "raft", nodes = 3 }
        local ended = c:propose_later "ended"
        local index = ended:result().index
        local flying, saved = c:propose_later "flying", c:fork()
        local later = c:propose_later "later"
        assert(flying:result() and later:result())
        c:rollback(saved)
        assert(tostring(ended):find "committed")
        assert(not tostring(flying):find "committed" and not flying.done and ended:result().index == index)
        c:crash "all"
        assert(not flying:result())
        c:rollback(saved)
        assert(flying:result().index == index + 1 and later:result().index == index + 2)
        c:close()
        assert(ended:result().index == index)
    """)
