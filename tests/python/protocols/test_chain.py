"""Schedules after which a chain must keep its writes, and make progress."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight, own_fields, step_until

ONE_QUICK = [SEEDS[0], *(pytest.param(seed, marks=pytest.mark.slow) for seed in SEEDS[1:])]


def role(c, node):
    return own_fields(c, node)["role"]


def chain_with_a_busy_tail(seed):
    """n3 rejoins, and must work off 11 writes. Then the old head rejoins, with a longer log without them."""
    c = q.Cluster("chain-replication", nodes=4, seed=seed, update_time="50ms", forward_time="20ms")
    client = c.client()
    client.put("a", "old")
    c.crash(3)
    c.run(1)
    for i in range(20):
        c.propose_later(i)
    c.run(0.002)
    c.crash(1)
    for i in range(10):
        client.put("b", i)
    client.put("a", "new")
    c.restart(3)
    c.run(0.01)
    c.restart(1)
    return c


@pytest.mark.parametrize("seed", ONE_QUICK)
def test_the_successor_of_a_busy_tail_answers_no_stale_read(seed):
    with chain_with_a_busy_tail(seed) as c:
        client = c.client()
        for _ in range(30):
            assert client.get("a") == "new"
            c.run(0.01)
        assert c.check().verdict == "ok"


@pytest.mark.parametrize("seed", ONE_QUICK)
def test_answered_writes_stay_if_only_the_successor_of_a_busy_tail_survives(seed):
    """The chain may wait for a server that has the writes, but must not go on without them."""
    with chain_with_a_busy_tail(seed) as c:
        c.run(0.1)
        c.crash([2, 3], for_=1)
        c.run(2)
        assert c.client().get("a") == "new"
        assert c.check().verdict == "ok"


def test_a_write_that_a_rejoined_tail_has_committed_from_its_disk_reaches_the_next_tail():
    """n3 commits a write on which its predecessor n4 still works, and crashes. The old head rejoins."""
    with q.Cluster("chain-replication", nodes=5, update_time="100ms", forward_time="1s", timeout=20) as c:
        c.propose("a")
        for i in range(5):
            c.propose_later(i)
        c.run(0.002)
        c.crash(1)
        c.run(1)
        c.propose_later("b")
        step_until(c, lambda: c.node(4).last == 2)
        c.crash(3, for_=0.001)
        step_until(c, lambda: c.node(3).up and c.node(3).commit == 2)
        c.crash(3)
        c.restart(1)
        step_until(c, lambda: role(c, 1) == "tail")
        assert c.node(1).last == 2
        assert c.check().verdict == "ok"


def test_a_new_tail_keeps_what_it_has_matched_if_its_predecessor_sends_the_log_again():
    """n1 restarts twice, and begins again at its first entry. In between, n2 is named the tail."""
    with q.Cluster("chain-replication", nodes=3, max_append_bytes=1) as c:
        c.crash(2)
        c.run(1)
        client = c.client()
        client.put("a", "old")
        c.restart(2)
        step_until(c, lambda: c.node(2).last == 2)
        client.put("a", "new")
        step_until(c, lambda: in_flight(c, 3, 2, "tail 2"))
        c.delay("20ms", link=(3, 2), for_="15ms")
        c.postpone(in_flight(c, 3, 2, "tail 2")[0], "20ms")
        c.crash(1, for_=0.001)
        step_until(c, lambda: c.node(2).tail == 2)
        c.crash(1, for_=0.001)
        step_until(c, lambda: role(c, 2) == "tail")
        assert c.node(2).last == 3


def test_a_last_server_that_has_lost_its_disk_does_not_empty_the_log_of_another():
    with q.Cluster("chain-replication", nodes=3) as c:
        c.client().put("a", "1")
        c.crash(2)
        c.run(1)
        c.crash(1, disk="wiped")
        c.restart([1, 2])
        c.run(1)
        assert c.node(2).last == 2
        with pytest.raises(q.OperatingError):
            c.client().get("a")


@pytest.mark.parametrize("window", ["max_pending", "max_in_flight"])
@pytest.mark.parametrize("milliseconds", range(2, 50, 4))
def test_a_busy_server_passes_on_an_acknowledgement_that_came_early(window, milliseconds):
    """n2 rejoins as the tail with a write on its disk, and acknowledges it while n3 still works on it."""
    with q.Cluster("chain-replication", nodes=4, forward_time="50ms", **{window: 1}) as c:
        c.propose("a")
        c.run(0.1)
        c.propose_later("b")
        c.run(milliseconds / 1000)
        c.crash(2, for_=0.001)
        c.run(2)
        c.client().put("a", "1")


def test_a_head_that_loses_its_disk_is_removed_once_its_successor_reports_all_updates():
    with q.Cluster("chain-replication", nodes=3) as c:
        c.client().put("a", "1")
        c.crash(2)
        c.run(1)
        c.restart(2)
        step_until(c, lambda: role(c, 2) == "tail")  # the master does not know that yet
        c.crash(1, disk="wiped")
        c.restart(1)
        c.client().put("b", "2")
        assert c.client().get("a") == "1"


def test_a_silent_head_is_removed_once_its_successor_reports_all_updates():
    """The head crashes after the last update that n1 needs. The master notices that before n1 reports."""
    options = {"heartbeat_interval": "100ms", "update_time": "1ms", "max_in_flight": 1, "max_append_bytes": 1}
    with q.Cluster("chain-replication", nodes=3, delay="2ms", **options) as c:
        c.wait_leader()
        for i in range(30):
            c.propose_later(i)
        c.run(0.0009)
        c.crash(1)
        for i in range(15):
            c.propose(i)
        c.run(1.624 - c.now)
        c.restart(1)
        step_until(c, lambda: own_fields(c, 2)["sent"] == "15" and c.node(1).last == 14)
        c.postpone(in_flight(c, 2, 1)[0], "10ms")
        c.crash(2)
        c.run(1)
        assert role(c, 1) == "head and tail"


@pytest.mark.parametrize("another_joins", [False, True])
def test_a_restarted_head_skips_what_its_successor_has_committed(another_joins):
    """n1 begins again at its first entry. The new tail n2 acknowledges such updates only after a timeout."""
    with q.Cluster("chain-replication", nodes=4, max_in_flight=2, max_append_bytes=1) as c:
        c.crash([2, 3])
        c.run(1)
        for i in range(40):
            c.propose(i)
        c.restart(2)
        step_until(c, lambda: role(c, 2) == "tail")  # the master does not know that yet
        c.crash(1, for_=0.001)
        c.run(0.5)
        if another_joins:
            c.restart(3)
        c.propose_later("a")
        c.run(0.5)
        assert c.node(1).commit == 41


def test_a_new_version_of_the_chain_does_not_cancel_an_acknowledgement_that_is_due():
    """n1 ignores an acknowledgement while the master renews the link, and resends a full window."""
    with q.Cluster("chain-replication", nodes=4, max_in_flight=1) as c:
        c.crash([2, 3])
        c.run(1)
        c.restart(2)
        step_until(c, lambda: in_flight(c, 4, 1, "tail 2"))
        c.delay("20ms", link=(1, 2), for_="5ms")
        c.postpone(in_flight(c, 4, 1, "tail 2")[0], "2ms")
        c.propose("a")
        step_until(c, lambda: c.node(1).tail == 2)
        c.crash(2, for_=0.001)
        step_until(c, lambda: c.node(1).next == 0)
        c.delay("25ms", link=(4, 1), for_="10ms")
        step_until(c, lambda: role(c, 2) == "tail")
        assert c.node(1).next == 0
        c.run(0.1)
        c.restart(3)
        c.propose_later("b")
        c.run(1)
        assert c.node(1).commit == 2


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["lie", "duplicate"])
def test_positions_and_reports_do_not_multiply(fault):
    """Each report of another incarnation begins a version, which every server reports."""
    with q.Cluster("chain-replication", nodes=5, memory="30MiB") as c:
        c.propose("a")
        if fault == "lie":
            c.apply(q.Plan().at(0.1, "lie", node=4, probability=1, for_=1))
        else:
            c.apply(q.Plan().at(0.1, "duplicate", probability=1, spread="100ms", for_=1))
            for i in range(10):
                c.crash(4, at=0.2 + i * 0.05, for_=0.001)
        c.run(2)
        assert c.node(5).sent < 4 * 160 * 50
        before = c.node(5).sent
        c.run(0.3)
        assert c.node(5).sent - before <= 4 * 11


def test_refused_updates_do_not_multiply():
    """Each update that overtakes another is refused, and asks for the whole window."""
    with q.Cluster("chain-replication", nodes=3, max_append_bytes=1, memory="30MiB") as c:
        c.propose("a")
        c.apply(q.Plan().at(0, "reorder", link=(1, 2), probability=0.5, spread="20ms", for_=1))
        for i in range(200):
            c.propose_later(i)
        c.run(2)
        assert c.node(1).commit == 201
        assert c.node(1).sent < 10_000


@pytest.mark.slow
@pytest.mark.parametrize("first", range(111, 151, 10))
def test_a_campaign_outside_the_fault_model_ends(first):
    seeds = range(first, first + 10)
    found = q.campaign("chain-replication", seeds, outside=True, damage=True, memory="20MiB", jobs=1)
    assert len(found.rows) == 10
