"""Elle's consistency models that are not judged exactly, and logs that never commit."""

import pytest
import quorate as q
from served import Alone

ABOVE_READ_COMMITTED = """cursor-stability PL-CS monotonic-view PL-2L monotonic-snapshot-read PL-MSR
consistent-view PL-2+ forward-consistent-view PL-FCV update-serializable PL-3U monotonic-atomic-view
read-atomic update-atomic causal-cerone prefix parallel-snapshot-isolation"""
APART = """view-serializable session-serializable 1SR linearizable sequential causal PRAM writes-follow-reads
monotonic-reads monotonic-writes read-your-writes"""


def judged(write: str, model: str):
    """One transaction reads what another has appended, which ends in that way."""
    text = f"""
    {{:process 0, :type :invoke, :f :txn, :value [[:append :x 1]]}}
    {{:process 0, :type :{write}, :f :txn, :value [[:append :x 1]]}}
    {{:process 1, :type :invoke, :f :txn, :value [[:r :x nil]]}}
    {{:process 1, :type :ok, :f :txn, :value [[:r :x [1]]]}}"""
    return q.History.parse(text).check("list-append", isolation=model)


def test_a_model_fails_with_a_level_that_it_implies_and_is_never_ok():
    for model in ABOVE_READ_COMMITTED.split():
        held, broken = judged("ok", model), judged("fail", model)
        assert (held.verdict, broken.verdict) == ("unknown", "violated"), model
        assert "read-committed" in str(held) and "G1a" in str(broken)
    for model in APART.split():
        assert {judged(write, model).verdict for write in ("ok", "fail")} == {"unknown"}, model


def test_of_several_models_the_worst_verdict_counts():
    options = {"workload": "txn-list-append", "time_limit": 1, "recovery": 0}
    for nodes, verdict in ((1, "unknown"), (3, "violated")):
        with q.Cluster(Alone, nodes=nodes, consistency_models="read-atomic,serializable", **options) as c:
            c.load()
            assert c.check().verdict == verdict


@pytest.mark.parametrize(("availability", "verdict"), [("", "unknown"), ("total", "violated")])
@pytest.mark.parametrize("refuses", [True, False])
def test_a_log_that_never_commits_does_not_pass(refuses, availability, verdict):
    class Never(Alone):
        def on_commit_offsets(self, request):
            if refuses:
                self.fail(request, "not-supported")

    options = {"time_limit": 1, "recovery": 0, "request_timeout": 0.05, "availability": availability}
    with q.Cluster(Never, workload="kafka", nodes=1, rate=100, **options) as c:
        c.skew(1, offset=1, at=0.5)  # a fault does not excuse it
        c.load()
        found = c.check()["availability"]
    assert found.verdict == verdict and "commit_offsets" in found.text
