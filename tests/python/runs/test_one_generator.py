"""All seeds and all campaigns have one generator, and a fault means the same wherever it comes from."""

import json

import pytest
import quorate as q
from quorate._bridge.ffi import lib, library_text


def generated(protocol, seed, **spec):
    text = json.dumps({"protocol": protocol, **spec}).encode()
    return json.loads(library_text(lib.qrt_campaign_run_file(text, seed)))


def traits(run):
    faults = run["plan"]["directives"]
    return {
        "triggered": any("on" in fault for fault in faults),
        "lasting": "lasting" in run,
        "theme": any(fault["do"] in ("fill", "slow") for fault in faults),
    }


@pytest.mark.parametrize("spec", [{}, {"bug": "even-quorum"}, {"options": {"machine": "counter"}}], ids=str)
def test_the_first_hundred_seeds_have_the_faults_of_later_ones(spec):
    first, later = ([traits(generated("raft", seed, **spec)) for seed in range(n, n + 100)] for n in (1, 101))
    for name in first[0]:
        assert 2 * sum(one[name] for one in first) > sum(one[name] for one in later) > 5, name


@pytest.mark.parametrize("protocol", ["paxos", "2pc", "bully"])
def test_a_property_changes_no_run(protocol):
    plain, checked = (q.campaign(protocol, range(6, 16), jobs=1, properties=some) for some in ([], [bool]))
    assert plain.hash == checked.hash and checked.ok


@pytest.mark.slow
def test_a_property_may_read_the_logs_of_nodes():
    def has_logs(run):
        return all(run.cluster.log(n.node) is not None for n in run.cluster.status().nodes if n.up)

    assert q.campaign("raft", 200, properties=[has_logs]).ok


@pytest.mark.parametrize(("protocol", "role"), [("paxos", "acceptor"), ("chain-replication", "middle")])
def test_the_first_crash_of_a_role_is_random(protocol, role):
    def crashed(seed):
        with q.Cluster(protocol, nodes=6, seed=seed) as c:
            c.propose("a")
            c.crash(role)
            (node,) = (n.node for n in c.status().nodes if not n.up)
        return node

    assert len({crashed(seed) for seed in range(1, 20)}) > 2


ELECTION = {"at": 0.01, "do": "propose", "node": 1, "value": "x"}
FAULTS = {
    "drift": ("raft", [{"at": 0.01, "do": "skew", "node": "all", "drift": 0.5}]),
    "first messages": ("heartbeat", [{"at": 0, "for": 0.2, "do": "loss", "probability": 1}]),
    "first requests": ("bully", [{"at": 0, "for": 0.2, "do": "delay", "delay": 0.01}]),
    "followers": (
        "raft",
        [{"at": t, "for": 0.5, "do": "pause", "node": "follower"} for t in (0.6, 0.7, 0.8)],
    ),
    "winner": ("bully", [ELECTION, {"at": 0.5, "for": 0.2, "do": "crash", "node": "leader"}]),
    "no end": (
        "raft",
        [{"at": 0.5, "for": 0.3, "do": "crash", "node": 1}, {"at": 0.6, "do": "crash", "node": 1}],
    ),
}


@pytest.mark.parametrize("name", FAULTS)
def test_a_generated_plan_runs_as_a_given_one(name):
    protocol, directives = FAULTS[name]
    run = {"format": 2, "protocol": protocol, "options": {"nodes": "5"}, "events_min": 0, "until": 1.2}
    run |= {"workload": {"clients": 0}, "plan": {"directives": directives}}
    with q.replay(run) as drawn, q.replay(run | {"whole_plan": True}) as given:
        assert drawn.hash == given.hash and len(drawn.faults())


def grown():
    c = q.Cluster("raft", nodes=3, spares=1, seed=1)
    c.propose("a")
    c.add()
    return c


def test_a_guarded_crash_counts_the_voters_of_a_change_in_flight():
    """Of the two voters that may remain, one is no majority."""
    with grown() as c:
        leaving, staying = (n for n in (1, 2, 3) if n != c.leader)
        c.isolate("leader")
        c.apply(q.Plan([{"at": 0, "do": "remove", "node": leaving}]))
        c.crash(staying, disk="wiped", guarded=True)
        c.restart(staying)
        assert c.node(staying).last > 0


@pytest.mark.parametrize("guarded", [False, True])
def test_only_a_guarded_crash_holds_back_a_change(guarded):
    with grown() as c:
        wiped, leaving = (n for n in (1, 2, 3) if n != c.leader)
        c.crash(wiped, disk="wiped", guarded=guarded)
        c.apply(q.Plan([{"at": 0.01, "do": "remove", "node": leaving}]))
        c.run(0.02)
        assert ("fault-never-happened" in [one.kind for one in c.check().caveats]) == guarded
