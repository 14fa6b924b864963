"""The judge of progress, where clients fill a window of one proposal."""

import quorate as q


def test_a_node_that_is_too_busy_for_the_probe_is_probed_again_without_clients():
    found = q.campaign("paxos", range(4, 5), max_waiting=1)
    assert found.ok, found


def test_a_window_that_stays_full_without_clients_is_stuck():
    """A chain does not tolerate the loss of an update, and never commits it."""
    lost = q.Plan().at(0.5, "loss", probability=1, from_=1, to=2, for_=0.5)
    found = q.campaign("chain-replication", 1, nodes=3, max_pending=1, plan=lost)
    assert len(found.stuck) == 1
