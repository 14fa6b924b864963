"""Raft's recovery of a majority must not revive an earlier configuration, and must go on if there is none."""

import pytest
import quorate as q
from schedules import SEEDS, step_until, written

seeds = pytest.mark.parametrize("seed", [SEEDS[0], *(pytest.param(s, marks=pytest.mark.slow) for s in SEEDS[1:])])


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


@seeds
@pytest.mark.parametrize("options", [{"spares": 2}, {"spares": 2, "shards": 1, "replace_after": "60s"}], ids=str)
def test_a_cluster_that_could_have_grown_but_did_not_goes_on_with_the_best_log(seed, options):
    with q.Cluster("raft", nodes=3, seed=seed, **options) as c:
        damage_all_but_one(c)
        assert_kept(c)
