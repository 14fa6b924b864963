"""Costs from a live cluster. How well they predict depends on the machine.

bench/experiments/fit.py measures that.
"""

import pytest
import quorate as q
from live_support import PatientCluster
from quorate._bench import fitting


@pytest.mark.parametrize("message_time, delay", [(10e-6, 50e-6), (40e-6, 300e-6)])
def test_a_fitted_cluster_works_as_the_measured_one_did(monkeypatch, message_time, delay):
    """A simulated cluster with known costs stands in for the live one, and the fit finds those costs."""
    costs = {"message_time": message_time, "delay": delay, "delay_kind": "constant", "max_in_flight": 4096}

    def cluster(protocol, runtime="sim", transport=None, **options):
        return q.Cluster(protocol, **options, **(costs if runtime == "live" else {}))

    def work(c, load, seconds, each=message_time, measure=fitting._work):
        return measure(c, load, seconds, each)

    monkeypatch.setattr(fitting, "Cluster", cluster)
    monkeypatch.setattr(fitting, "_work", work)
    found = q.fit(workload={"clients": 16}, seconds=0.1)
    assert found.simulated.capacity == pytest.approx(found.live.capacity, rel=0.05)
    for name in ("message_time", "delay"):
        assert float(found.options[name].removesuffix("us")) == pytest.approx(costs[name] * 1e6, rel=0.05)


class Counted(PatientCluster):
    """If it is live, a run lasts until its load has done some more operations."""

    def run(self, seconds):
        if not self._patient:
            return super().run(seconds)
        enough = self.load_report().ok + 1000
        return self.run_until(lambda: self.load_report().ok >= enough)


def test_a_live_cluster_is_fitted(monkeypatch):
    monkeypatch.setattr(fitting, "Cluster", Counted)
    try:
        found = q.fit(workload={"clients": 16}, seconds=1)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    assert found.live.messages > 1.9 and 0 < found.live.seconds < 1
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
