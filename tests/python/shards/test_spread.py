"""Shards whose replicas are spread over the regions of a network."""

from __future__ import annotations

from collections import Counter
from itertools import combinations
from typing import Any

import pytest
import quorate as q


def world(*sizes: int) -> q.Topology:
    nodes = iter(range(1, sum(sizes) + 1))
    regions = {f"r{i}": [next(nodes) for _ in range(size)] for i, size in enumerate(sizes)}
    trips: dict[str, dict[str, str]] = {}
    for a, b in combinations(regions, 2):
        trips.setdefault(a, {})[b] = "4ms"
    return q.Topology(regions, trips)


def spread(network: q.Topology, protocol: str = "raft", **options: Any) -> q.Cluster:
    nodes = sum(map(len, network.regions.values()))
    return q.Cluster(protocol, network=network, spread="regions", **{"nodes": nodes, **options})


def by_region(c: q.Cluster, network: q.Topology) -> list[list[int]]:
    """For each shard, its replicas in each region."""
    regions = [set(nodes) for nodes in network.regions.values()]
    return [[len(nodes & set(shard["nodes"])) for nodes in regions] for shard in c.status().shards]


@pytest.mark.parametrize("sizes", [(3, 3, 3), (2, 2, 2, 2), (4, 2, 1), (3, 3), (1, 5), (10, 10, 10, 10, 10)])
@pytest.mark.parametrize("replicas", [2, 3, 5])
def test_no_replica_could_move_to_a_region_with_two_fewer(sizes: tuple[int, ...], replicas: int) -> None:
    network = world(*sizes)
    with spread(network, shards=30, replicas=replicas) as c:
        for counts in by_region(c, network):
            assert sum(counts) == replicas
            assert all(n == size or n >= max(counts) - 1 for n, size in zip(counts, sizes, strict=True))
        held = Counter(node for shard in c.status().shards for node in shard["nodes"])
        for nodes in network.regions.values():
            assert max(held[n] for n in nodes) - min(held[n] for n in nodes) <= 1


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_all_keys_survive_the_loss_of_any_region(protocol: str) -> None:
    network = world(3, 3, 3)
    for lost in network.regions.values():
        with spread(network, protocol, shards=3) as c:
            client = c.client()
            for i in range(12):
                client.put(f"k{i}", "v")
            for node in lost:
                c.crash(node)
            assert all(client.get(f"k{i}") == "v" for i in range(12))


def test_replacements_keep_the_spread_and_return_to_a_region() -> None:
    network = world(3, 3, 3)
    with spread(network, shards=6, replace_after="300ms", record="none") as c:
        c.wait_leader()
        c.crash(4)
        c.run_until("replicated", timeout=20)
        assert by_region(c, network) == [[1, 1, 1]] * 6
        for node in (5, 6):
            c.crash(node)
        c.run_until("replicated", timeout=20)
        assert [counts[1] for counts in by_region(c, network)] == [0] * 6
        c.restart(5)
        c.run(10)
        assert by_region(c, network) == [[1, 1, 1]] * 6
        assert c.check().verdict == "ok"


def test_a_new_node_takes_its_share_of_its_region() -> None:
    network = world(1, 1, 2)
    with spread(network, nodes=3, spares=1, shards=6, replace_after="300ms") as c:
        c.wait_leader()
        c.add()
        assert by_region(c, network) == [[1, 1, 1]] * 6
        assert sum(4 in shard["nodes"] for shard in c.status().shards) == 3


def test_what_cannot_be_spread() -> None:
    with pytest.raises(q.ArgumentError, match="give a network= with regions"):
        q.Cluster(shards=2, spread="regions")
    with pytest.raises(q.RangeError, match="n3 would hold no data"):
        spread(world(4, 1, 1), shards=2)


@pytest.mark.slow
def test_a_campaign_finds_nothing() -> None:
    found = q.campaign("raft", 6, jobs=1, network=world(2, 2, 2), shards=4, spread="regions")
    assert found.ok, found
