"""Some seeds of a plain campaign concentrate on a few themes, such as slow disks or a rule of quorums."""

from __future__ import annotations

import functools
import json

import pytest
import quorate as q
from quorate._runs.campaigns import Campaign, campaign_of, run_file

SEEDS = range(101, 400)


@functools.cache
def drawn(protocol, fields="{}", seeds=SEEDS):
    return [run_file({"protocol": protocol, **json.loads(fields)}, seed) for seed in seeds]


def faults(runs):
    return [fault for run in runs for fault in run["plan"]["directives"]]


def values(runs, option):
    return {run["options"][option].partition(":")[0] for run in runs if option in run["options"]}


def nanoseconds(run, option):
    return int(run["options"][option].removesuffix("ns"))


def unit(run):
    return int((run.get("time_scale") or run["options"]["election_timeout"]).removesuffix("ns"))


@pytest.mark.slow
def test_a_campaign_of_a_log_reaches_what_users_set():
    runs = drawn("raft", seeds=range(101, 900))
    assert values(runs, "quorum") == {"all", "two-thirds", "flexible", "weighted", "grid"}
    assert values(runs, "repair") == {"restart", "replace", "hand-over"}
    assert len(values(runs, "detector")) == 8
    assert "2" in values(runs, "nodes") and values(runs, "lease")
    assert {mode for run in runs for mode in run["workload"].get("read", ())} >= {
        "stale",
        "leased",
        "follower",
    }
    assert {fault["do"] for fault in faults(runs)} >= {
        "fill",
        "slow",
        "checkpoint",
        "postpone",
        "promote",
        "remove",
    }
    lost = [fault for fault in faults(runs) if fault.get("disk") in ("wiped", "damaged")]
    assert {fault["disk"] for fault in lost} == {"wiped", "damaged"}
    assert all(fault["guarded"] for fault in lost)


@pytest.mark.slow
def test_protocols_draw_their_own_modes_and_roles():
    assert values(drawn("primary-backup"), "mode") == {"semi-sync", "async"}
    assert values(drawn("primary-backup"), "witnesses")
    assert all(values(drawn("paxos"), option) for option in ("acceptors", "proposers", "instances"))
    chains = [
        run for run in drawn("chain-replication") if run["options"].get("forward_time", "").endswith("ns")
    ]
    assert max(nanoseconds(run, "forward_time") / unit(run) for run in chains) > 0.1


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["bully", "ring", "3pc", "floodset", "chain-replication"])
def test_delays_come_near_a_bound_and_stay_within_it(protocol):
    def share(run):
        return (nanoseconds(run, "delay") + nanoseconds(run, "jitter")) / unit(run)

    runs = [
        run for run in drawn(protocol) if all(run["options"][o].endswith("ns") for o in ("delay", "jitter"))
    ]
    slowest = max(runs, key=share)
    assert share(slowest) > 0.025
    with q.replay(slowest) as c:
        assert c.check().ok and c.check().assumption is None


@pytest.mark.slow
def test_what_the_user_gives_stays():
    given = {"quorum": "all", "detector": "phi", "snapshot_keep": "7", "delay": "1ms"}
    for run in drawn("raft", json.dumps({"nodes": 4, "options": given})):
        assert run["options"].items() >= {**given, "nodes": "4"}.items()
    assert not values(drawn("primary-backup", '{"workload": {"clients": 3}}'), "mode")
    without = faults(drawn("raft", '{"changes": false, "damage": false, "aim": false}'))
    assert not [f for f in without if "on" in f or f["do"] in ("add", "remove") or f.get("disk") == "damaged"]


def holds(run):
    return True


@pytest.mark.parametrize("given", [{"bug": "even-quorum"}, {"properties": [holds]}, {"machine": "counter"}])
def test_a_campaign_keeps_its_themes(given):
    def fills_disks(**more):
        fields = {"properties": (), "byzantine": None, "save": None, **more}
        fields["options"] = {"machine": fields.pop("machine")} if "machine" in fields else {}
        made: Campaign = campaign_of("raft", 1, **fields)
        made.close()
        return any(f["do"] == "fill" for f in faults(run_file(made.spec, seed) for seed in range(6, 80)))

    assert fills_disks(**given)


def test_a_manager_that_crashes_before_its_own_vote_is_noted_has_voted():
    with q.Cluster("2pc", nodes=2, form="participant-initiated", manager=1) as c:
        c.crash(1, on="persist", by=1, disk="kept", for_=0.001)
        asked = c.transaction_later([1, 2], coordinator=2)
        c.run(1)
        assert asked.result().committed and c.check().ok


def lost_disks(plan):
    """How many nodes lose their disks, and how many members there are at the end."""
    run = run_file({"nodes": 3, "events": 1, "options": {"spares": "2"}, "plan": {"directives": plan}}, 1)
    with q.replay(run) as c:
        return sum("wiped" in line for line in c.trace.lines() if " crash " in line), len(c.members)


def wipe(node, at):
    return {"at": at, "do": "crash", "node": node, "disk": "wiped", "guarded": True, "for": 2}


def test_the_guard_lets_a_minority_of_the_voters_lose_its_disks():
    assert lost_disks([wipe(1, 2), wipe(2, 2.1)])[0] == 1


def test_the_guard_refuses_a_removal_that_leaves_no_intact_majority():
    assert lost_disks([wipe(1, 1), {"at": 2.5, "do": "remove", "node": 2}]) == (1, 3)
    assert lost_disks([{"at": 2.5, "do": "remove", "node": 2}, wipe(1, 2.5)])[0] == 0
