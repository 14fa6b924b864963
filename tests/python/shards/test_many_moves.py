"""More moves at once than a slow log commits within their timeouts."""

import quorate as q


def test_moves_do_not_keep_a_slow_shard_overloaded_for_ever():
    plan = q.Plan()
    for slot in range(0, 200, 2):
        plan = plan.at(0.5, "move", slot=slot, to=2)
    slow = {"max_in_flight": 1, "max_append_bytes": 1, "delay": "15ms", "election_timeout": "400ms"}
    with q.Cluster("raft", nodes=3, shards=2, record="none", **slow) as c:
        c.apply(plan)
        c.run(1)
        c.run_until("idle", timeout=600)
        assert [shard["slots"] for shard in c.status().shards] == [412, 612]
        assert not c.check().violations
