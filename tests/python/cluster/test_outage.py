"""`check()` mentions a cluster that has stopped serving."""

import pytest
import quorate as q


def without_quorum():
    c = q.Cluster("raft", timeout=0.5)
    client = c.client()
    client.put("k", 1)
    c.crash([1, 2])
    return c, client


def fail(call, times):
    for _ in range(times):
        with pytest.raises(q.QuorateError):
            call()


@pytest.mark.parametrize("how", ["put", "propose"])
def test_failures_in_a_row_get_one_line_and_no_caveat(how):
    c, client = without_quorum()
    fail(lambda: client.put("k", 2) if how == "put" else c.propose("x"), 4)
    result = c.check()
    assert result.verdict == "ok" and not result.caveats and len(result.notes) == 1
    assert str(result).splitlines()[1].startswith("the cluster stopped serving: the last 4 operations")


def test_the_wait_for_a_session_belongs_to_the_outage_and_to_the_latency():
    c = q.Cluster("raft", nodes=4)
    c.wait_leader()
    c.partition([[1, 2], [3, 4]])
    began = c.now
    c.load(duration=3, think="50ms")
    assert f"timed out, from {began:.4g} s to " in c.check().notes[0]
    assert min(c.history().to_pandas().latency) == pytest.approx(1, abs=0.1)


def test_a_single_failure_gets_no_line():
    c, client = without_quorum()
    fail(lambda: client.put("k", 2), 1)
    assert not c.check().notes


def test_failures_side_by_side_get_no_line():
    c, _ = without_quorum()
    for value in range(5):
        c.propose_later(value)
    c.run(1)
    assert not c.check().notes


def test_a_success_ends_the_outage():
    c, client = without_quorum()
    fail(lambda: client.put("k", 2), 4)
    c.restart([1, 2])
    c.run(1)
    client.put("k", 3)
    assert not c.check().notes


def test_errors_that_the_cluster_answers_are_service():
    c = q.Cluster("raft")
    client = c.client()
    client.put("k", "text")
    for _ in range(4):
        assert not client.cas("k", "other", "new")
    assert not c.check().notes


def test_a_cluster_that_never_served():
    c = q.Cluster("raft", timeout=0.5)
    c.crash([1, 2])
    fail(lambda: c.propose("x"), 3)
    assert c.check().notes[0].startswith("the cluster served nothing: the last 3 operations")
