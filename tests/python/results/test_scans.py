"""Every scan is in the history, and is checked."""

import pytest
import quorate as q


@pytest.fixture
def c():
    with q.Cluster("raft", nodes=3, seed=1) as c:
        kv = c.client()
        kv.put("a", "1")
        kv.put("b", "2")
        assert kv.scan() == [("a", "1"), ("b", "2")]
        yield c


def test_it_counts_for_linearizability(c):
    assert [one["f"] for one in c.history().operations] == ["put", "put", "scan"]
    (found,) = (p for p in c.check().properties if p.name == "linearizability")
    assert found.verdict == "ok" and found.evidence == "3 operations"


@pytest.mark.parametrize("seen", ['[["a" "1"]]', '[["a" "1"] ["b" "3"]]', '[["a" "1"] ["b" "2"] ["c" "2"]]'])
@pytest.mark.parametrize("model", ["kv", "linearizable"])
def test_a_wrong_answer_is_a_violation(c, seen, model):
    text = c.history().edn().replace('[["a" "1"] ["b" "2"]]', seen)
    result = q.History.parse(text).check(model)
    assert (result.verdict, result.bad) == ("violated", 2) and "scan" in result.explanation


@pytest.mark.parametrize("model", ["sequential", "causal"])
def test_other_models_say_that_they_pass_over_it(c, model):
    c.client().get("a")
    result = c.history().check(model)
    assert result.ok and "not checked: 1 scan" in str(result)
