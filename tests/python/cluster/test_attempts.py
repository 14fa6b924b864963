"""A transaction commits what its block has written, and does so once."""

import asyncio

import pytest
import quorate as q


def test_a_key_that_is_deleted_and_written_again_outlives_its_lock():
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        with client.lock("web") as lock:
            for key in "abc":
                client.put(key, "bound", lock=lock)
            with client.transaction() as t:
                del t["a"], t["b"]
                t["a"] = t["b"] = t["c"] = "new"
                t["a"] += "er"
                del t["b"]
            assert client.get_many(["a", "b", "c"]) == ["newer", None, "new"]
        assert client.scan() == [("a", "newer")]
        c.check().assert_ok()


def test_a_second_block_does_not_commit_aborted_writes():
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        with pytest.raises(KeyError), client.transaction() as t:
            t["a"] = "aborted"
            t["b"] = t["absent"]
        with t:
            t["b"] = "1"
        assert client.scan() == [("b", "1")]


def test_a_block_inside_transact_shares_its_one_commit():
    def count(t):
        with t:
            t["n"] = int(t.get("n") or 0) + 1
        assert client.get("n") is None
        t["after"] = "1"

    async def count_later(t):
        async with t:
            t["n"] = int(await t.get("n")) + 1

    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        client.transact(count, timeout=1)
        asyncio.run(client.aio.transact(count_later, timeout=1))
        assert client.scan() == [("after", "1"), ("n", "2")]


@pytest.mark.parametrize("key", ["old", "new"])
def test_a_second_block_validates_the_reads_before_it(key):
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        with client.transaction() as t:
            t["old"] = "0"
        client.put("new", "0")
        count = int(t[key])
        client.put(key, "100")
        with pytest.raises(q.Conflict), t:
            t[key] = str(count + 1)
        assert client.get(key) == "100"


def test_a_failed_block_leaves_no_values_behind():
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        client.put("n", "10")
        t = client.transaction()
        with pytest.raises(q.Conflict), t:
            t["n"], t["paid"] = str(int(t["n"]) + 1), "yes"
            client.put("n", "100")
        assert "paid" not in t and t["n"] == "100"
        with pytest.raises(KeyError), t:
            t["paid"] = "yes"
            t["absent"]
        assert "paid" not in t
        count = int(t["n"])
        with t:
            t["n"] = str(count + 1)
        assert client.scan() == [("n", "101")]


def test_a_second_block_sees_no_stale_value():
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        with client.transaction() as t:
            t["n"] = "0"
        assert t["n"] == "0"
        with t:
            assert t["n"] == "0"
        assert t["n"] == "0"
        client.put("n", "100")
        with pytest.raises(q.Conflict, match="between two blocks"), t:
            t["n"]
        with t:
            assert t["n"] == "100"
