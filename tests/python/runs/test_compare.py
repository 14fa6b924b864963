"""What protocols cost: figures that follow from how a protocol works."""

import pytest
import quorate as q


@pytest.mark.parametrize("nodes", [3, 5, 7])
def test_raft_costs_what_it_must(nodes: int):
    """2 (n - 1) messages, 2 message delays and a write at every node: append, and its answer."""
    proposal = q.compare(["raft"], nodes=nodes)["raft"]["proposal"]
    assert proposal == {"messages": 2.0 * (nodes - 1), "delays": 2.0, "writes": float(nodes)}


def test_a_plan_shows_in_the_time_without_success():
    crash = q.Plan().at(0.2, "crash", node="leader", for_=1.0)
    calm = q.compare(["raft"], operations=300)["raft"]
    broken = q.compare(["raft"], operations=300, plan=crash)["raft"]
    assert calm["verdict"] == broken["verdict"] == "ok"
    assert calm["unavailable"] < 0.05 < 0.1 < broken["unavailable"]
    assert broken["hash"] == q.compare(["raft"], operations=300, plan=crash)["raft"]["hash"]


def test_it_shows_itself_as_a_table():
    result = q.compare(["raft"], operations=50)
    assert "message delays per proposal " in str(result)
    assert "<table" in result._repr_html_()
    assert result.to_pandas().loc["ok", "raft"] == 50


def test_errors():
    with pytest.raises(q.NotFoundError, match="did you mean 'raft'"):
        q.compare(["rafft"])
    with pytest.raises(q.OptionError, match="did you mean 'pre_vote'"):
        q.compare(["raft"], prevote=True)
    with pytest.raises(q.RangeError, match="'nodes'"):
        q.compare(["raft"], nodes=0)
    with pytest.raises(q.ArgumentError, match="at least one protocol"):
        q.compare([])


def test_members_may_come_in_a_comparison():
    plan = q.Plan().at(0.1, "add").at(0.2, "promote", node=4)
    report = q.compare(["raft"], nodes=3, spares=1, plan=plan, operations=100)["raft"]
    assert report["ok"] == 100 and report["verdict"] == "ok"
    with pytest.raises(q.UnsupportedError, match="cannot change its members"):
        q.compare(["multi-paxos"], plan=q.Plan().at(0.1, "add"))


def test_a_protocol_without_a_success_was_unavailable_all_the_time_and_is_told_why():
    result = q.compare(["multi-paxos"], delay="200ms", operations=16)
    assert result["multi-paxos"]["ok"] == 0 and result["multi-paxos"]["unavailable"] > 3
    assert "multi-paxos: the election timeout is too short" in str(result)


def test_it_says_what_the_plan_did_not_do():
    with pytest.warns(UserWarning, match="before the plan's directive at 5 s"):
        late = q.compare(["raft"], operations=20, plan=q.Plan().during(5, 6, "crash", node="leader"))
    assert "raft: the load ended at" in str(late)
    early = q.compare(["raft"], operations=20, plan=q.Plan().at(0.001, "crash", node="leader"))
    assert "found no node" in str(early)
    assert q.compare(["raft"], operations=20)["raft"]["notes"] == []


@pytest.mark.parametrize("option", [{"election_timeout": "20s"}, {"message_time": "1ms"}])
def test_a_proposal_takes_one_round_trip_whatever_the_times(option):
    cost = q.compare(["raft"], operations=20, **option)["raft"]["proposal"]
    assert (cost["delays"], cost["writes"]) == (2, 5)


def test_a_long_load_ends_or_is_named():
    with pytest.warns(UserWarning, match="stopped at 120 s"):
        q.compare(["raft"], workload={"rate": 2})
    assert q.compare(["raft"], workload={"rate": 2, "duration": 200})["raft"]["operations"] == pytest.approx(
        400, abs=50
    )


def test_many_seeds_lead_to_a_sweep():
    with pytest.raises(q.OptionError, match="use sweep"):
        q.compare(["raft"], seeds=5)
