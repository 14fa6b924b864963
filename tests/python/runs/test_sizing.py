"""q.availability gives the answers that are known beforehand. bench/experiments/sizing.py has more."""

import math
from itertools import product

import pytest
import quorate as q
from quorate import textbook

MINUTES = 365 * 24 * 60
NODE, P = ("30d", "4h"), 4 / 724


def too_few(nodes, needed, p=P):
    return MINUTES * sum(math.comb(nodes, up) * (1 - p) ** up * p ** (nodes - up) for up in range(needed))


def zones(*groups, trip=2):
    regions = dict(zip("abc", groups, strict=False))
    return q.Topology(regions, [[trip * (a != b) for b in regions] for a in regions], unit="ms")


def one(protocol, **arguments):
    [row] = q.availability(protocol, **arguments)
    assert sum(row.causes.values()) == pytest.approx(row.minutes)
    assert row.interval[0] <= row.minutes <= row.interval[1]
    assert row.nines == pytest.approx(-math.log10(row.minutes / MINUTES))
    return row


@pytest.mark.slow(but=["raft", "2pc"])
@pytest.mark.parametrize(
    ("protocol", "needed"),
    [("raft", 2), ("multi-paxos", 2), ("primary-backup", 2), ("versions", 2), ("paxos", 2), ("2pc", 3),
     ("bully", 1), ("ring", 1), (textbook.Raft, 2), (textbook.TwoPhaseCommit, 3)],
)  # fmt: skip
def test_too_few_nodes_are_binomial(protocol, needed):
    assert one(protocol, node_failure=NODE).causes["nodes"] == pytest.approx(too_few(3, needed), rel=0.005)


@pytest.mark.slow
@pytest.mark.parametrize("repair", ["exponential", "fixed"])
def test_the_order_of_failures_counts(repair):
    """A Markov chain gives 63.79 minutes, and a majority alone 47.95."""
    row = one("primary-backup", nodes=2, witnesses=1, node_failure=(*NODE, repair))
    assert row.interval[0] < 63.79 < row.interval[1] < 1.25 * row.interval[0]


@pytest.mark.slow
def test_intervals_hold_also_if_all_fail_overs_take_equally_long():
    """Then their only noise is how often a second failure follows. 10,000 s of plain runs gave 3.19 %."""
    rows = [one("paxos", node_failure=(20, 2), seed=seed) for seed in range(1, 21)]
    mean = sum(row.minutes for row in rows) / len(rows)
    assert 100 * mean / MINUTES == pytest.approx(3.19, abs=0.09)
    assert sum(row.interval[0] <= mean <= row.interval[1] for row in rows) >= 18


def test_each_crash_of_the_leader_costs_an_election():
    """The first of two timeouts in 1 s..2 s ends after 1.33 s."""
    row = one("raft", node_failure=NODE, election_timeout="1s", heartbeat_interval="100ms")
    assert row.causes["fail_over"] * 60 / (365 / 30) == pytest.approx(1.4, abs=0.25)


@pytest.mark.slow
def test_a_timeout_need_not_leave_time_to_open_a_session():
    """A write takes 40 ms."""
    row = one("raft", delay="10ms", node_failure=NODE, workload={"timeout": "50ms"})
    assert row.causes["nodes"] == pytest.approx(too_few(3, 2), rel=0.005)
    with pytest.raises(q.QuorateError, match="longer than the workload's timeout"):
        q.availability("raft", delay="10ms", node_failure=NODE, workload={"timeout": "30ms"})


@pytest.mark.slow
def test_a_quorum_that_is_too_far_for_the_timeout_is_an_outage():
    """Only n1 and n2 answer in time."""
    network = q.Topology({"a": [1, 2], "b": [3]}, {"a": {"b": "100ms"}})
    client = {"via": "a", "timeout": "50ms"}
    row = one("versions", network=network, node_failure=NODE, workload=client)
    assert row.causes["nodes"] == pytest.approx(too_few(2, 2), rel=0.1)


def test_a_timeout_forgives_shorter_stalls():
    row = one("raft", node_failure=("30d", "1min"), workload={"timeout": "1s"})
    assert row.causes["fail_over"] == 0
    assert row.minutes == pytest.approx(too_few(3, 2, 1 / 43201) * math.exp(-2 / 60), rel=0.05)


@pytest.mark.slow(but=[([1], [2], [3])])
@pytest.mark.parametrize("groups", [([1], [2], [3]), ([1, 2], [3]), ([1, 4], [2, 5], [3])])
def test_regions_fail_as_wholes_and_a_far_quorum_is_no_outage(groups):
    nodes, z, true = sum(map(len, groups)), 2 / 17522, 0
    for failed in product((False, True), repeat=len(groups)):
        left = sum(len(group) for group, out in zip(groups, failed, strict=True) if not out)
        unserved = too_few(left, nodes // 2 + 1) if 2 * left > nodes else MINUTES
        true += math.prod(z if out else 1 - z for out in failed) * unserved
    options = {"nodes": nodes, "network": zones(*groups, trip=30), "election_timeout": "500ms"}
    row = one("raft", node_failure=NODE, region_failure=("2y", "2h"), **options)
    assert row.causes["nodes"] + row.causes["regions"] == pytest.approx(true, rel=0.005)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_client_tries_again_soon_after_a_long_outage(seed):
    failures = {"node_failure": NODE, "region_failure": ("2y", "2h")}
    row = one("raft", nodes=5, network=zones([1, 2, 3], [4, 5]), election_timeout=1, seed=seed, **failures)
    assert row.causes["regions"] == pytest.approx(61, rel=0.01)


def test_a_node_that_is_cut_off_counts_like_one_that_is_down():
    row = one("raft", node_failure=NODE, network_failure=("30d", "1h"))
    either = 1 - (1 - P) * (1 - 1 / 721)
    assert row.causes["nodes"] + row.causes["network"] == pytest.approx(too_few(3, 2, either), rel=0.005)


@pytest.mark.slow(but=["shards"])
@pytest.mark.parametrize("kind", ["shards", "ring"])
def test_keys_count_by_their_shares(kind):
    """A region with two of a key's three copies costs the whole of its 60 minutes."""
    patient = {"workload": {"timeout": "200ms"}}
    protocol, options = ("raft", {"shards": 2}) if kind == "shards" else ("versions", patient)
    network, failure = zones([1, 2], [3, 4], [5, 6]), ("2y", "2h")
    over = {"spread": ["none", "regions"]}
    plain, spread = q.availability(
        protocol, nodes=6, over=over, network=network, region_failure=failure, **options
    )
    assert spread.causes["regions"] == pytest.approx(too_few(3, 2, 2 / 17522), rel=0.01)
    share = 1
    if kind == "ring":
        ring = q.HashRing([f"n{node}" for node in range(1, 7)], vnodes=16, dialect="xxh3")
        regions = ({(int(name[1]) - 1) // 2 for name in ring.replicas(f"x{key}", 3)} for key in range(5000))
        share = sum(len(spanned) < 3 for spanned in regions) / 5000
    assert plain.causes["regions"] == pytest.approx(60 * share, rel=0.03)


def test_requests_count_by_their_shares():
    workload = {"mix": {"get": 9, "put": 1}, "read": "stale"}
    row = one("raft", node_failure=NODE, workload=workload)
    assert row.causes["nodes"] == pytest.approx(0.9 * too_few(3, 1) + 0.1 * too_few(3, 2), rel=0.005)


def test_a_tied_client_needs_its_node_and_another():
    row = one("raft", node_failure=NODE, workload={"via": 2})
    assert row.causes["nodes"] == pytest.approx(MINUTES * (P + (1 - P) * P**2), rel=0.005)


def test_two_wiped_disks_stop_raft_and_lose_two_copies():
    pairs = 2 * (1 / 366) * 365 / 366  # how often a year a second of two disks fails
    disks = ("1y", "1d")
    assert one("raft", disk_failure=disks).stops == pytest.approx(3 * pairs, rel=0.12)
    assert one("versions", nodes=2, copies=2, disk_failure=disks).losses == pytest.approx(pairs, rel=0.05)


@pytest.mark.slow
def test_a_disk_is_wiped_also_while_its_node_is_down():
    """Two copies. After a wipe, the data is safe again only once both nodes have been up together."""
    arguments = {"nodes": 2, "copies": 2, "disk_failure": ("1y", "1h")}
    alone, both = q.availability("versions", over={"node_failure": [None, ("20d", "2d")]}, **arguments)
    one_down, until_both_are_up = 2 * (2 / 22) * (20 / 22), 53  # hours; either node may be wiped first
    exposed = one_down * until_both_are_up + (1 - one_down) * 1
    assert both.losses / alone.losses == pytest.approx(exposed, rel=0.15)


@pytest.mark.slow
def test_an_asynchronous_primary_loses_the_writes_of_one_timeout():
    """Plain runs that read each write back lose 0.164 s for each primary that is cut off."""
    lossy, safe = q.availability(
        "primary-backup", over={"mode": ["async", "sync"]}, network_failure=("30d", "10min")
    )
    assert lossy.lost_time == pytest.approx(0.164 * 365 / 30, rel=0.15)
    assert safe.lost_time == 0


@pytest.mark.slow
def test_stalls_without_a_failure_are_a_cause():
    """Both nodes are needed, and their link is bad for 1 % of the time."""
    network = q.Topology(bursts={"every": "49.5s", "lasts": "500ms"})
    row = one("versions", nodes=2, copies=2, network=network, node_failure=("1y", "1min"))
    assert row.causes["no_failure"] == pytest.approx(0.0105 * MINUTES, rel=0.2)


@pytest.mark.long
@pytest.mark.slow
def test_the_best_timeout_of_a_lossy_network_is_not_the_shortest():
    network = q.Topology(bursts={"every": "60s", "lasts": "30ms"})
    options = {"nodes": 5, "network": network, "pre_vote": False, "check_quorum": False}
    short, best, long = q.availability(
        "raft", over={"election_timeout": ["60ms", "500ms", "5s"]}, node_failure=NODE, **options
    )
    assert best.interval[1] < min(short.interval[0], long.interval[0])
    assert max(short.causes, key=short.causes.get) == "no_failure"
