"""Members of Raft that have lost data must not revive an earlier configuration."""

import contextlib

import pytest
import quorate as q
from schedules import seeds, step_until, written


def fill(client):
    """Damage then hits the log far from its beginning."""
    for _ in range(100):
        client.put("a", "old")


def promote_past_a_founder(c):
    """n3 becomes a voter, and a = new is committed, while one of two founders is cut off."""
    client, leader = c.client(), c.wait_leader()
    c.add()
    fill(client)
    c.isolate(3 - leader)
    c.promote(3)
    client.put("a", "new")
    return leader, 3 - leader


def assert_kept(c):
    c.run(3)
    c.heal()
    c.run(1)
    assert c.client().get("a") == "new"
    assert c.check().verdict == "ok"


@seeds
def test_damage_that_takes_a_promotion_starts_no_recovery_among_the_earlier_voters(seed):
    with q.Cluster("raft", nodes=2, spares=1, seed=seed) as c:
        leader, _ = promote_past_a_founder(c)
        c.crash(leader, disk="damaged")
        c.heal()
        c.isolate(3)
        c.restart(leader)
        assert_kept(c)


@seeds
def test_nor_does_a_wiped_voter_whose_catching_up_ends_before_the_promotion(seed):
    with q.Cluster("raft", nodes=2, spares=1, seed=seed, max_append_bytes=200) as c:
        wiped, other = promote_past_a_founder(c)
        c.crash(wiped, disk="wiped")
        c.heal()
        step_until(c, lambda: c.leader == 3)
        c.cut((3, other))
        c.restart(wiped)
        step_until(c, lambda: c.node(wiped).last > 10)
        c.isolate(3)
        assert_kept(c)


@seeds
def test_two_damaged_founders_that_have_lost_every_change_do_not_start_again(seed):
    """Two of five voters are damaged. The third founder has missed all changes, so no log shows one."""
    with q.Cluster("raft", nodes=3, spares=2, seed=seed) as c:
        client, leader, (damaged, lagging) = written(c)
        fill(client)
        c.isolate(lagging)
        c.promote(c.add(), c.add())
        client.put("a", "new")
        c.run(0.1)
        c.crash([leader, damaged], disk="damaged")
        c.heal()
        c.partition([1, 2, 3], [4, 5])
        c.restart([leader, damaged])
        c.run(3)
        assert c.leader is None
        assert_kept(c)


def damage_all_but_one(c):
    client, leader, others = written(c)
    fill(client)
    client.put("a", "new")
    c.run(0.1)
    c.crash(leader)
    c.crash(others, disk="damaged")
    c.restart([leader, *others])


def test_after_a_change_of_members_the_status_says_what_to_do():
    with q.Cluster("raft", nodes=2, spares=1) as c:
        c.promote(c.add())
        damage_all_but_one(c)
        c.run(3)
        assert c.leader is None
        assert "only a new cluster can go on" in c.status().summary
        c.isolate(1)
        assert "start and connect all nodes that were ever members" in c.status().summary


def pause_leader(c, client):
    """Writes a = old, and takes the leader away. Returns it, and the two other first members."""
    client.put("a", "old")
    c.run(0.5)
    leader = c.leader
    c.isolate(leader)
    c.pause(leader)
    c.cut((client.name, leader))
    return leader, [n for n in (1, 2, 3) if n != leader]


def bring_back(c, paused, down, new):
    """The first members run again, and reach only each other."""
    c.heal()
    c.partition([[paused, *down], new])
    c.restart(down)
    c.resume(paused)
    c.run(5)


@seeds
def test_the_former_replicas_of_a_shard_do_not_start_it_again(seed):
    """Three nodes are replaced one by one. The first was paused as the leader, and the others restart."""
    with q.Cluster("raft", nodes=3, spares=3, shards=1, replace_after="1s", seed=seed) as c:
        new = [c.add() for _ in range(3)]
        client = c.client()
        old, others = pause_leader(c, client)
        c.run(4)
        for node in others:
            c.crash(node)
            c.run(4)
        c.restart(others)
        c.run(1)  # they delete their replicas
        assert sorted(c.status().shards[0]["nodes"]) == new
        client.put("a", "new")
        c.crash(others)
        bring_back(c, old, others, new)
        with contextlib.suppress(q.FailedError, q.UnknownOutcome):  # a new client may miss the new replicas
            late = c.client()
            for i in range(30):
                late.put("b", i)
        c.heal()
        c.run(5)
        assert client.get("a") == "new"
        assert c.check().verdict == "ok"


@seeds
@pytest.mark.parametrize("restarts", [False, True])
def test_removed_nodes_with_empty_disks_do_not_start_the_cluster_again(seed, restarts):
    """Two of six nodes lose their disks, after they were removed. The deposed leader fills their logs."""
    with q.Cluster("raft", nodes=3, spares=3, seed=seed) as c:
        client = c.client()
        old, others = pause_leader(c, client)
        c.run(1)
        new = []
        for node in [old, *others]:
            new.append(c.add())
            c.promote(new[-1])
            c.remove(node)
            c.run(1)
        client.put("a", "new")
        c.crash(others, disk="wiped")
        if restarts:
            c.apply(q.Plan().at(0.3, "crash", node=others, for_=0.01))
        bring_back(c, old, others, new)
        assert all(c.node(n).last for n in others)
        assert c.check().verdict == "ok"
        assert c.client().get("a") == "new"


def attempt(call, *arguments):
    """Returns the answer, or "no answer". A cluster that waits is safe."""
    try:
        return call(*arguments, timeout=2)
    except q.QuorateError:
        return "no answer"


@pytest.mark.parametrize("founders, spares", [(2, 2), (4, 3)])
@seeds
def test_founders_stay_out_after_half_of_them_have_committed_a_removal(seed, founders, spares):
    """Only a minority loses its disks, so no read may be stale, and no answered write may be lost."""
    with q.Cluster("raft", nodes=founders, spares=spares, seed=seed) as c:
        client = c.client()
        for _ in range(3):
            client.put("padding", "x" * 60_000)  # so catching up takes several messages
        client.put("a", "old")
        c.run(0.1)
        first = sorted(c.nodes, key=lambda n: n != c.leader)
        wiped, unaware = first[: founders // 2], first[founders // 2 :]
        for node in unaware:
            c.isolate(node)
        for node in unaware:
            c.remove(node)
        added = [c.add() for _ in range(spares)]
        for node in added:
            c.promote(node)
        client.put("a", "new")
        c.run(0.1)

        c.crash(wiped, disk="wiped")
        step_until(c, lambda: c.leader in added)
        for node in wiped:  # each receives the beginning of the log, which has no change of members
            c.restart(node)
            step_until(c, lambda node=node: c.node(node).last > 1)
            c.isolate(node)
        c.heal()
        local = c.client()
        c.partition([*first, local.name], added)
        c.run(3)
        read, write = attempt(local.get, "a"), attempt(local.put, "b", "kept")
        c.heal()
        c.run(3)

        stale = read not in ("new", "no answer")
        lost = write != "no answer" and c.client().get("b") != "kept"
        assert {"stale read": stale, "lost write": lost} == {"stale read": False, "lost write": False}
        assert c.check().verdict == "ok"
