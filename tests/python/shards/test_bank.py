"""Workloads of transactions, their campaigns, the mistakes of shards, and how shards are balanced."""

import os
import re
import signal
from xml.etree import ElementTree

import pytest
import quorate as q
from live_support import PatientCluster
from sharded import place, unfinished
from sizes import sized

OPTIONS = {"nodes": 6, "shards": 3}
KINDS = ["bank", "list-append"]


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "kind"), [("raft", "bank"), ("multi-paxos", "list-append")])
def test_campaign(protocol, kind):
    """Half of each campaign that docs/reference/results.md names."""
    result = q.campaign(protocol, seeds=sized(10, 50), nodes=6, shards=3, workload={"transactions": kind})
    assert result.ok, str(result)
    assert ("bank-total" in str(result)) == (kind == "bank") and "strict-serializability" in str(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "first"),
    [
        ("old-shard-keeps-serving", 1),
        ("move-forgets-sessions", 100),
        ("move-ignores-locks", 1),
        ("reads-take-no-locks", 1),
        ("coordinator-is-one-node", 1),
    ],
)
def test_each_mistake_is_caught(bug, first):
    """Within 1,000 seeds. They begin where `quorate bugs --prove` finds it, which saves time."""

    def violated(seed):
        report = q.campaign("raft", seeds=range(seed, seed + 1), bug=bug, jobs=1).report
        return {name for run in (*report["violations"], *report["stuck"]) for name in run["properties"]}

    wanted = q.bugs("raft")[bug]["property"]
    assert any(wanted in violated(seed) for seed in range(first, first + 1000))
    with pytest.raises(q.UnsupportedError, match="add shards=3"):
        q.Cluster("raft", bug=bug)


def test_moves_of_one_slot_to_different_shards_all_end():
    with q.Cluster("raft", **OPTIONS, seed=1, record="none") as c:
        c.wait_leader()
        c.client().put("x", "1")
        for turn in range(100):
            place(c, "x", 1 + turn % 3)
        c.run_until("idle", timeout=20)
        assert c.client().get("x") == "1"


@pytest.mark.slow
def test_lists_commit_at_the_first_try():
    with q.Cluster("raft", nodes=9, shards=4, seed=1) as c:
        c.wait_leader()
        report = c.load(transactions="list-append", keys=5, operations=1000)
        assert report.transactions["first_try"] >= 900 and "at the first try" in str(report)
        assert c.check()["strict-serializability"].verdict == "ok" and not unfinished(c)


def test_a_bank_lists_and_single_operations_in_one_history():
    with q.Cluster("raft", **OPTIONS, seed=1) as c:
        c.wait_leader()
        c.load(transactions="bank", keys=4, operations=200, wait=False)
        c.load(transactions="bank", keys=7, operations=200, wait=False)
        c.load(transactions="list-append", operations=200, wait=False)
        c.run(0.05)
        fork = c.fork()
        for one in (c, fork):
            one.load(operations=300)
        assert fork.fingerprint == c.fingerprint
        assert c.check().ok and c.check()["bank-total"].verdict == "ok"
        assert c.load(transactions="bank", keys=4, operations=200).transactions["conflicts"] > 0
        client = c.client()
        client.put("account1of4", "1000000")
        c.load(transactions="bank", keys=4, operations=50)
        assert "not 400" in c.check()["bank-total"].text


@pytest.mark.parametrize(("bug", "verdict"), [("", "ok"), ("reads-take-no-locks", "violated")])
def test_values_that_repeat_get_a_verdict(bug, verdict):
    """One coin goes back and forth between two shards, while another client looks for it."""
    with q.Cluster("raft", **OPTIONS, seed=3, bug=bug) as c:
        c.wait_leader()
        owner, reader = c.client(), c.client()
        place(c, "a", 1), place(c, "b", 3)
        owner.put("a", "1"), owner.put("b", "0")
        for turn in range(20):
            c.delay(delay=0.001 * turn, from_=reader, to=5)
            looking = q.keytransactions.start_reads(reader, ["a", "b"])
            with owner.transaction() as t:
                t["a"], t["b"] = str(turn % 2), str(1 - turn % 2)
            looking.result()
            c.heal()
        assert c.check()["strict-serializability"].verdict == verdict


def test_reads_of_many_keys():
    with q.Cluster("raft", **OPTIONS, seed=3) as c:
        c.wait_leader()
        client = c.client()
        client.put("a", "1"), client.put("b", "")
        assert client.get_many(["b", "none", "a", "b"]) == ["", None, "1", ""]
        assert client.transact(lambda t: "nothing") == "nothing"
        with pytest.raises(q.WrongTypeError, match="a list of keys"):
            client.get_many("ab")
        client.put("large", "x" * 200_000)
        with pytest.raises(q.TooLargeError, match="at most 512 KiB from each shard"):
            client.get_many(["a", "b", "large", "large", "large"])
        assert not unfinished(c) and c.check().ok


def test_an_exception_after_reads_of_two_moments_is_a_conflict():
    with q.Cluster("raft", **OPTIONS, seed=3) as c:
        c.wait_leader()
        client, other, tries = c.client(), c.client(), []
        client.put("a", "1"), client.put("b", "1")

        def work(t):
            tries.append(t["a"])
            if len(tries) == 1:
                with other.transaction() as u:
                    u["a"] = u["b"] = "2"
            assert t["a"] == t["b"]
            t["c"] = "never"
            raise ValueError("of its own")

        with pytest.raises(ValueError, match="of its own"):
            client.transact(work)
        assert tries == ["1", "2"] and client.get("c") is None


@pytest.mark.parametrize(("bug", "left"), [("", 0), ("coordinator-is-one-node", 2)])
def test_what_a_client_leaves_open_ends_although_nobody_wants_its_keys(bug, left):
    with q.Cluster("raft", nodes=9, shards=3, seed=3, timeout="300ms", bug=bug) as c:
        c.wait_leader()
        place(c, "a", 1), place(c, "b", 3)
        c.run_until("idle")
        c.crash(8), c.crash(9)
        why = "not executed; no leader: shard 3, on n7, n8 and n9: 1 of 3 nodes are up, 2 are needed"
        with pytest.raises(q.FailedError, match=why), c.client().transaction(timeout=1) as t:
            t["a"] = t["b"] = "1"
        assert unfinished(c) == 2
        c.crash(1), c.restart(8)
        c.run(10)
        assert unfinished(c) == left


@pytest.mark.parametrize(
    ("options", "load", "error", "says"),
    [
        ({}, {"keys": 1}, q.RangeError, "a bank has 2 to 1000 accounts"),
        ({}, {"transactions": "lists"}, q.NotFoundError, "bank, list-append"),
    ],
)
def test_workloads_that_are_refused(options, load, error, says):
    with q.Cluster("raft", **{**OPTIONS, **options}) as c, pytest.raises(error, match=says):
        c.load(**{"transactions": "bank", **load})


@pytest.mark.slow
def test_live_with_kill_9():
    with PatientCluster("raft", **OPTIONS, runtime="live", transport="tcp") as c:
        c.wait_leader()
        for kind in KINDS:
            c.load(transactions=kind, clients=3, operations=0, think="20ms", wait=False)
        for shard in (0, 1):
            c.run(0.3)
            place(c, "account1of5", shard + 2)
            c.wait_leader(timeout=60)
            leader = c.status().shards[shard]["leader"] or 1
            os.kill(c.status().nodes[leader - 1].pid, signal.SIGKILL)
            c.run(0.6)
            c.crash(leader), c.restart(leader)
        c.stop_load()
        c.run_until("idle", timeout=60)
        for kind in KINDS:
            c.load(transactions=kind, clients=1, operations=40, timeout=30)
        for _ in range(600):
            if unfinished(c):
                c.run(0.1)
        verdict = c.check()
        assert verdict.ok and verdict["bank-total"].verdict == "ok" and not unfinished(c), str(verdict)
        assert sum(shard["keys"] for shard in c.balance().shards) >= 6


@pytest.mark.parametrize("by", ["load", "keys", "bytes"])
def test_the_proposed_moves_even_shards_out(by):
    with q.Cluster("multi-paxos", **OPTIONS, seed=2) as c:
        c.wait_leader()
        client = c.client()
        for i in range(30):
            place(c, f"k{i}", 1 + (i > 25))
            client.put(f"k{i}", "x" * i)
        c.run_until("idle")
        before = c.balance(by)
        assert [shard["keys"] for shard in before.shards] == [26, 4, 0]
        assert sum(shard["load"] for shard in before.shards) == before.operations == 30
        assert sum(shard["bytes"] for shard in before.shards) == sum(len(f"k{i}") + i for i in range(30))
        assert sum(node["keys"] for node in before.nodes) == 90 == 3 * sum(n["load"] for n in before.nodes)
        for move in before.moves:
            c.move(move["slot"], to=move["to"])
        c.run_until("idle")
        after = c.balance(by)
        assert before.before > 2 and after.before == before.after <= 1.05 and not after.moves
        assert "after these moves" in str(before) and "<img" in before._repr_html_()
        assert ElementTree.fromstring(before.svg).tag.endswith("svg")


def test_balance_says_what_it_cannot_know():
    with q.Cluster("raft", nodes=9, shards=3) as c:
        c.load(keys=50, operations=200)
        for node in (4, 5, 6):
            c.crash(node)
        balance = c.balance()
        assert balance.shards[1]["keys"] is None and balance.unserved == 341 and not balance.moves
        assert "no moves are proposed" in str(balance) and "no answer" in balance.svg
        with pytest.raises(q.NotFoundError, match="use load, keys or bytes"):
            c.balance("weight")
    with q.Cluster("raft") as c, pytest.raises(q.UnsupportedError, match="nothing to balance"):
        c.balance()


def test_compare_measures_a_write_and_a_transaction():
    result = q.compare(["raft", "multi-paxos"], **OPTIONS, operations=50)
    for report in result.values():
        assert round(report["proposal"]["delays"]) == 4 and round(report["transaction"]["delays"]) == 20
    assert "per transaction" in str(result) and "transaction" not in str(q.compare(["raft"], operations=5))


def test_pictures_name_shards_and_steps():
    with q.Cluster("raft", **OPTIONS, seed=3) as c:
        c.wait_leader()
        client = c.client()
        client.put("anna", "1"), client.put("ben", "1")
        begun = c.now
        with client.transaction() as t:
            t["anna"] = t["ben"] = "2"
        picture = c.trace.svg(between=(begun, c.now))
        said = " ".join(re.findall(r">([^<]*)</text>", picture))  # a label may have several lines
        assert all(f"{step} c1.1 try 1, shard " in said for step in ("prepare", "commit", "finish", "forget"))
