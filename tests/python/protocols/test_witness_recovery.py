"""A witness of primary-backup that has lost its disk."""

import pytest
import quorate as q
from quorate._runs.campaigns import campaign_spec, run_file
from schedules import own_fields
from sizes import sized

PAIR = {"nodes": 2, "witnesses": 1}
WITNESS = 3


def wipe(c):
    c.crash(WITNESS, disk="wiped")
    c.restart(WITNESS)


def role(c):
    return own_fields(c, WITNESS)["role"]


def test_it_returns_and_then_grants_a_fail_over():
    with q.Cluster("primary-backup", **PAIR) as c:
        client = c.client()
        client.put("x", "1")
        wipe(c)
        c.run_until("replicated")
        c.crash("leader")
        client.put("y", "2")
        assert client.get("x") == "1" and c.check().verdict == "ok"


def test_the_answer_of_a_stale_node_is_not_enough():
    """The witness has forgotten that one node alone has the last write. A restart does not end its wait."""
    with q.Cluster("primary-backup", **PAIR) as c:
        stale, client = c.wait_leader(), c.client()
        c.crash(stale)
        client.put("x", "one copy")
        c.crash(3 - stale)
        wipe(c)
        c.restart(stale)
        for _ in range(2):
            c.run(2)
            assert role(c) == "silent" and c.leader is None
            c.crash(WITNESS)
            c.restart(WITNESS)
        c.restart(3 - stale)
        assert client.get("x") == "one copy"
        assert role(c) == "witness" and c.check().verdict == "ok"


def test_it_ignores_answers_to_an_earlier_loss():
    with q.Cluster("primary-backup", **PAIR) as c:
        stale, client = c.wait_leader(), c.client()
        wipe(c)
        held = set()
        while len(held) < 2:
            c.step()
            for m in c.under_way():
                if m["says"].startswith("witness reply") and m["message"] not in held:
                    held.add(m["message"])
                    c.postpone(m["message"], 3)
        c.run_until("replicated")
        c.crash(stale)
        client.put("x", "one copy")
        c.crash(3 - stale)
        wipe(c)
        c.restart(stale)
        assert held <= {m["message"] for m in c.under_way()}
        c.run(5)
        assert role(c) == "silent" and c.leader is None


@pytest.mark.parametrize("disk", ["kept", "lost"])
def test_it_may_crash_at_each_step_of_its_return(disk):
    with q.Cluster("primary-backup", **PAIR) as start:
        start.client().put("x", "1")
        wipe(start)
        while role(start) == "silent":
            start.step()
            with start.fork() as c:
                c.crash(WITNESS, disk=disk)
                c.restart(WITNESS)
                c.run_until("replicated")
                c.crash("leader")
                assert c.client().get("x") == "1" and c.check().verdict == "ok"


@pytest.mark.slow(but=["sizes0"])
@pytest.mark.parametrize("sizes", [PAIR, {"nodes": 3, "witnesses": 2}])
def test_campaigns_wipe_witnesses(sizes):
    spec = campaign_spec(
        "primary-backup", 1, {"nodes": sizes["nodes"], "options": {"witnesses": sizes["witnesses"]}}
    )
    runs = [run_file(spec, seed) for seed in range(101, sized(130, 2000))]
    wiping = [run for run in runs if "wiped" in str(run["plan"])]
    assert len(wiping) >= 3
    for run in wiping:
        with q.replay(run) as c:
            assert c.check().verdict == "ok", run["seed"]
            assert c.node(len(c.nodes)).role == "witness"
