"""The load rows of test_known_figures.py, live. Each bound comes from the run's own times."""

import json

import pytest
import quorate as q
from live_support import PatientCluster

LOAD = {"rate": 100, "duration": 2, "timeout": 0.25, "keys": 300, "mix": {"get": 1, "put": 1}}
FAULTS = {
    "crash": lambda c: c.crash([1, 2]),
    "isolation": lambda c: c.partition([1], [2], [3]),
    "pause": lambda c: c.pause([1, 2]),
}


def operations(c):
    return json.loads(c.history().to_json())["history"]


def due_times(c):
    due = [op["invoke_ns"] - op.get("late_ns", 0) for op in operations(c)]
    return [time - due[0] for time in due]


def agreed(c, report):
    found = c.measures()
    assert (report.operations, report.ok, report.failed) == (
        found["operations"],
        found["ok"],
        found["failed"],
    )
    assert report.goodput == pytest.approx(found["goodput"])
    assert report.latency == pytest.approx({name: found[name] for name in report.latency})
    with q.Cluster(seed=1) as simulated:
        simulated.load(**LOAD)
        assert due_times(c) == due_times(simulated)
    return found


@pytest.mark.slow(but=["raft-isolation"])
@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.parametrize("protocol", ["raft", "versions"])
def test_a_load_without_a_quorum(protocol, fault):
    with PatientCluster(protocol, runtime="live", seed=1, record="all") as c:
        c.load(wait=False, **LOAD)
        c.run(0.5)
        FAULTS[fault](c)
        stopped = c.now
        c.run_until("loaded")
        found, later = (
            agreed(c, c.load_report()),
            [op for op in operations(c) if op["invoke_ns"] > stopped * 1e9],
        )
        assert all(op["outcome"] != "ok" for op in later)
        served = max(op["return_ns"] for op in operations(c) if op["outcome"] == "ok")  # it may end late
        begun = [op["invoke_ns"] for op in later if op["invoke_ns"] > served]
        span = (begun[-1] - begun[0]) / 1e9 if begun else 0
        assert found["unavailable"] >= span
        assert found["availability"] <= 1 - span / c.now
        if protocol == "raft":
            assert all(row["end"] <= stopped for row in c.leaders())


def test_a_third_of_the_shards_is_down():
    with PatientCluster("raft", runtime="live", nodes=9, shards=9, seed=1, record="all") as c:
        c.crash([1, 2, 3])
        found = agreed(c, c.load(**LOAD))
        assert found["availability"] < 0.8 and found["ok"] < 0.8 * found["operations"]


def test_the_first_load_begins_with_the_leader():
    with PatientCluster("raft", runtime="live", seed=1, record="all") as c:
        found = agreed(c, c.load(**LOAD))
        assert operations(c)[0]["invoke_ns"] > found["first_leader"] * 1e9
