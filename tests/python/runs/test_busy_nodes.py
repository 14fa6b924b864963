"""The judge of progress, where the load is the obstacle."""

import quorate as q
from checkout import OWN_DATA


def test_a_node_that_is_too_busy_for_the_probe_is_probed_again_without_clients():
    found = q.campaign("paxos", range(4, 5), max_waiting=1)
    assert found.ok, found


def test_a_window_that_stays_full_without_clients_is_stuck():
    """A chain does not tolerate the loss of an update, and never commits it."""
    lost = q.Plan().at(0.5, "loss", probability=1, from_=1, to=2, for_=0.5)
    found = q.campaign("chain-replication", 1, nodes=3, max_pending=1, plan=lost)
    assert len(found.stuck) == 1


def test_a_slow_link_is_not_sized_for_a_lull_in_the_load():
    """While the load is measured, half of the clients still wait for nodes that were paused."""
    found = q.replay(OWN_DATA / "lull-in-the-load.run.json").check()
    assert found.verdict == found["progress"].verdict == "ok", found


def test_a_probe_may_wait_while_the_entries_before_it_are_committed():
    """Six servers with a window of one entry carry less than the clients write."""
    found = q.campaign("chain-replication", range(9, 10), nodes=7, max_in_flight=1, max_append_bytes=1)
    assert found.ok, found
