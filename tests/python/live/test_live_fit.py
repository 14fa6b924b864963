"""Costs from a live cluster. How well they predict depends on the machine.

bench/experiments/fit.py measures that.
"""

import pytest
import quorate as q


def test_a_fitted_cluster_works_as_the_live_one_did():
    try:
        found = q.fit(workload={"clients": 16}, seconds=1)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    assert found.live.messages > 1.9 and 0 < found.live.seconds < 1
    assert found.simulated.capacity == pytest.approx(found.live.capacity, rel=0.25)
    assert found.predict(5).capacity < found.simulated.capacity
    with q.Cluster("raft", **found.options) as c:
        c.wait_leader(60)
        alone = c.load(**{**found.workload, "clients": 1, "operations": 50})
    assert alone.ok == 50 and "message_time='" in str(found)


@pytest.mark.parametrize(
    "given, says",
    [
        ({"transport": "inproc"}, "fit measures processes"),
        ({"seconds": -1}, "more than 0 seconds"),
        ({"protocol": "paxos"}, "needs a protocol with a leader"),
        ({"protocol": "rat"}, "'raft'"),
        ({"workload": {"client": 1}}, "client"),
    ],
)
def test_what_cannot_be_fitted_is_refused(given, says):
    with pytest.raises(q.QuorateError, match=says):
        q.fit(**given)
