"""A directive means the same on every way in, and reports say what it did, or why it did nothing."""

from __future__ import annotations

import json
import math
from concurrent.futures import ThreadPoolExecutor

import pytest
import quorate as q
from abilities import TAKE_REQUESTS
from quorate.cli import main
from verdict_support import finds_nothing

PROTOCOLS = [p["name"] for p in q.protocols()]
MOMENTS = ["leader", "candidate", "follower", "role", "term", "append", "ack", "commit", "ballot", "decide"]


def test_the_verdict_begins_with_the_fault_that_never_happened():
    with q.Cluster("paxos") as c:
        with pytest.warns(match="paxos has no such message. It has prepare, promise, accept,"):
            c.lose(on="send:promis")
        c.lose(on="send:promise")
        c.propose("a")
        first, second, *rest = str(c.check()).splitlines()
        assert not c.check().ok and first == "unknown: 1 of 2 faults never happened"
        assert "send:promis" in second and second in str(c.faults()) and "send:promis" not in str(rest)


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        (lambda c: c.crash(1, at=5), "due at 5 s, but the run lasted only 1 s"),
        (lambda c: (c.crash(1, at=0.5), c.cancel()), "the plan was ended at 0 s"),
        (lambda c: c.crash(1, effect=999), "no step had that many effects"),
        (lambda c: (c.crash(1), c.pause(1)), "already stopped"),
        (lambda c: c.slow("leader", "1ms", at=0.001), "no node that was the leader"),
        (lambda c: c.partition([[1, 2, 3]]), "no link"),
        (lambda c: (c.isolate(1), c.heal()), "no time passed"),
        (lambda c: c.lose(on="send:hand over"), "no node sent hand_over"),
        (lambda c: c.apply(q.Plan().at(0.9, "promote", node=1)), "refused"),
    ],
)
def test_each_reason_is_named(fault, reason):
    with q.Cluster(spares=1) as c:
        fault(c)
        c.run(1)
        (line,) = c.check().idle["lines"]
        assert reason in line and not c.check().idle["impossible"]


@pytest.mark.parametrize("transport", [None, "inproc", pytest.param("ipc", marks=pytest.mark.slow)])
def test_the_counts_are_the_drops_of_the_trace(transport):
    with q.Cluster(**{"runtime": "live", "transport": transport} if transport else {}) as c:
        c.wait_leader()
        c.apply(q.Plan().loss(0.3).isolate("follower", every=0.02).loss(1, to="c9"))
        c.run_until(lambda: all(row["effects"] for row in c.check().directives[:2]), timeout=60)
        c.cancel()
        c.heal()

        def agree():
            drops = [e.text.split()[3] for e in c.trace if e.kind == "drop"]
            counts = [row["effects"] for row in c.check().directives[:3]]
            return counts == [drops.count("loss"), drops.count("partition"), 0]

        c.run_until(agree, timeout=60)
        assert not c.check().idle and "met no message" in str(c.faults())


def test_a_link_fault_happens_once_time_passes():
    with q.Cluster("paxos") as c:
        c.isolate(1)
        assert finds_nothing(c.check()) and c.check().idle
        c.run(0.001)
        assert not c.check().idle


def test_a_fork_counts_for_itself():
    with q.Cluster() as c:
        c.isolate(1)
        c.crash(2, effect=0)
        with c.fork() as other:
            other.run(1)
            assert c.check().idle and not other.check().idle
            c.run(1)
            assert c.check().directives == other.check().directives


def test_a_role_is_found_again_at_each_firing():
    plan = q.Plan().every(1, "cut", link=["leader", "any"])
    with q.Cluster(plan=q.Plan.from_json(plan.to_json())) as c:
        c.run(3.9)
        assert [f["nodes"][0] for f in c.faults()] == [one["node"] for one in c.leaders()][:3]
        assert [f["ongoing"] for f in c.faults()] == [False, False, True]


@pytest.mark.parametrize(("by", "whose"), [(None, "n2"), (3, "n3")])
def test_by_says_whose_moment_it_is(by, whose):
    with q.Cluster("2pc") as c:
        c.delay("5ms", link=(1, 3))
        c.crash(3, on="send:vote", by=by)
        assert c.transaction([2, 3], coordinator=1).committed == bool(by)
        assert c.faults()[-1]["effect"] == f'on "send:vote" by {whose}'


def test_the_step_of_a_proposal_is_a_moment():
    with q.Cluster("paxos") as c:
        c.crash(on="persist")
        c.propose_later("a", 2)
        assert [f["says"] for f in c.faults()] == ["crash n2"]


@pytest.mark.parametrize(("name", "upwards"), [("election", True), ("answer", False), ("coordinator", False)])
def test_the_messages_of_bully_are_told_apart(name, upwards):
    with q.Cluster("bully") as c:
        c.lose(on=f"send:{name}")
        c.elect(1)
        c.run(1)
        sender, receiver = c.faults()[0]["nodes"]
        assert (sender < receiver) == upwards


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.filterwarnings("ignore:.* does nothing, because")
def test_nothing_that_happens_is_called_impossible(protocol):
    with q.Cluster(protocol, nodes=5, plan=q.Plan.draw(protocol, duration=2)) as c:
        for moment in MOMENTS:
            c.pause(on=moment, for_="1us")
        c.pause("leader", every=0.0101, for_="1us")
        try:
            c.load(clients=2, duration=2, think=0.05, wait=False)
        except q.UnsupportedError:
            if protocol in TAKE_REQUESTS:
                c.load(clients=2, duration=2, think=0.05, wait=False, machine="values")
        c.run(2)
        assert not [row for row in c.check().directives if row["impossible"] and row["happened"]]
        for kind in {e.text.split()[3] for e in c.trace if e.kind == "send"}:
            c.lose(on=f"send:{kind}")
            assert not c.check().directives[-1]["impossible"]


def test_a_saved_run_knows_the_names_of_messages():
    plan = q.Plan().lose(on="send:promise", count=5)
    run = q.campaign("paxos", 1, events=1, jobs=1, plan=plan, properties=[never]).violations[0].run
    with q.replay(run) as c:
        assert c.check().hash == run["hash"] and not c.check().idle


def never(c):
    return False


@pytest.mark.parametrize("of", ["nodes", "links", "disks"])
@pytest.mark.parametrize("nodes", [2, 5, 9])
def test_random_failures_cover_their_cluster(of, nodes):
    def hash_of(plan):
        with q.Cluster(nodes=nodes, plan=q.Plan(list(plan))) as c:
            c.run(3)
            return c.hash

    assert hash_of(q.Plan.random(1, 0.5, of=of)) == hash_of(q.Plan.random(1, 0.5, of=of, nodes=nodes))


def test_random_failures_that_the_user_has_edited_stay():
    with q.Cluster(nodes=9, plan=q.Plan(list(q.Plan.random(0.1, 0.1))[1:])) as c:
        c.run(3)
        assert {f["nodes"][0] for f in c.faults()} == {2, 3, 4, 5}


@pytest.mark.slow
@pytest.mark.parametrize("nodes", range(3, 16))
def test_availability_follows_the_binomial_formula(nodes):
    def share(seed):
        with q.Cluster(nodes=nodes, seed=seed, record="none", plan=q.Plan.random(2, 1)) as c:
            c.run(500)
            found = c.check().availability
            return found["time"] + found["fail_over"]

    formula = sum(math.comb(nodes, up) * 2**up for up in range(nodes // 2 + 1, nodes + 1)) / 3**nodes
    assert sum(map(share, range(1, 9))) / 8 == pytest.approx(formula, abs=0.02)


def test_parts_that_run_elsewhere_add_up():
    plan = q.Plan().crash("leader", at=0.001).crash(1, at=0.1)
    with ThreadPoolExecutor(2) as pool:
        here, there = (q.campaign("raft", 6, events=1, plan=plan, executor=e) for e in (None, pool))
        assert here.directives == there.directives
        assert str(there).startswith("ok, but 1 of 2 faults never happened")
        for executor in (None, pool):
            told = str(q.sweep(seeds=6, time=1, plan=plan, executor=executor))
            assert "crash leader did nothing in 6 of 6 runs" in told and "crash n1" not in told


@pytest.mark.parametrize(("protocol", "code"), [("raft", 0), ("2pc", 3)])
def test_only_a_proof_changes_the_exit_code(protocol, code, tmp_path, capsys):
    (path := tmp_path / "plan.json").write_text(json.dumps([{"at": 0, "do": "crash", "node": "leader"}]))
    assert main(["campaign", protocol, "--seeds", "2", "--events", "1", "--plan", str(path)]) == code
    verdict = "unknown:" if code else "ok, but"
    assert capsys.readouterr().out.startswith(f"{verdict} the fault never happened")


def test_a_directive_says_in_which_directions_it_acts():
    with q.Cluster() as c:
        c.cut((1, 2))
        c.cut(from_=1, to=3)
        assert [row["says"] for row in c.check().directives] == ["cut between n1 and n2", "cut from n1 to n3"]
