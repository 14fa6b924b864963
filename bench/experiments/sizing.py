"""Checks q.availability, and the costs of checkpoints, against answers that were found in other ways.

python bench/experiments/sizing.py [PART ...] runs these parts, by default all. It exits with 1 if one fails.

plain   Nodes fail every 20 s, for 2 s. A plain simulation with one client has the measure `availability`.
        To cut its noise, the share of time in which two of three nodes were down is replaced by its mean.
        That measure misses the client's pause at the beginning of each outage, so the pauses are added.
cover   Three designs in which the order of failures counts, as Markov chains. How many of 100 seeds'
        intervals hold the chain's value, plus the seed's own fail-overs?
young   One node whose replay takes as long as the original work, against Young's interval of checkpoints.
times   The CPU time of one answer.
"""

import math
import statistics
import sys
import time
from collections.abc import Callable
from itertools import combinations, pairwise
from typing import Any

import numpy
import quorate as q
from quorate import textbook

MINUTES = 365 * 24 * 60
REAL = ("30d", "4h")
MTTF, MTTR = 20, 2

type Rule = Callable[[frozenset[int], Any], tuple[Any, bool]]


def two_of_three_down(c: q.Cluster, begun: float) -> float:
    """The share of the time since `begun`, averaged over all sets of three nodes that the client needs."""
    status = c.status()
    busiest = max(getattr(status, "shards", [{}]), key=lambda shard: shard.get("commit", 0))
    nodes = busiest.get("nodes", [one.node for one in status.nodes])
    spans = [(one["nodes"][0], one["start"], one["end"] or c.now) for one in c.faults()]
    times = sorted({begun, c.now, *(max(time, begun) for span in spans for time in span[1:])})
    trios, total = list(combinations(nodes, 3)), 0.0
    for start, end in pairwise(times):
        down = {node for node, since, until in spans if since <= start < until}
        total += (end - start) * sum(len(down.intersection(trio)) >= 2 for trio in trios)
    return total / len(trios) / (c.now - begun)


def outages_in(c: q.Cluster) -> int:
    operations = c.history().to_pandas()
    prompt = (operations.outcome == "ok") & (operations.latency < 0.01)
    return int((prompt & ~prompt.shift(-1, fill_value=True)).sum())


def plain_run(protocol: Any, seed: int, options: dict[str, Any]) -> float:
    is_class, p = not isinstance(protocol, str), MTTR / (MTTF + MTTR)
    think, seconds = (0.03, 40) if is_class else (0.01, 100)
    requests: dict[str, Any] = {} if is_class or protocol == "paxos" else {"mix": {"put": 1}, "keys": 1}
    with q.Cluster(protocol, seed=seed, check=False, **options) as c:
        c.run(1)
        c.apply(q.Plan.random(MTTF, MTTR))
        c.load(clients=1, think=think, duration=seconds, wait=False, **requests)
        c.run(seconds)
        down = 1 - float(c.measures()["availability"] or 0) + think * outages_in(c) / seconds
        return down - two_of_three_down(c, 1) + 3 * p**2 - 2 * p**3


def plain() -> bool:
    designs: list[tuple[Any, int, dict[str, Any]]] = [
        ("raft", 20, {}),
        ("multi-paxos", 20, {}),
        ("paxos", 80, {}),
        ("primary-backup", 20, {}),
        ("primary-backup", 20, {"mode": "async"}),
        ("primary-backup", 30, {"nodes": 2, "witnesses": 1}),
        ("chain-replication", 40, {"nodes": 4}),
        ("versions", 80, {"merge": "last"}),
        ("raft", 20, {"nodes": 4, "shards": 4}),
        (textbook.Raft, 20, {}),
    ]
    agree = True
    for protocol, runs, options in designs:
        shares = [100 * plain_run(protocol, seed, options) for seed in range(runs)]
        mean, half = statistics.fmean(shares), 2.2 * statistics.stdev(shares) / math.sqrt(runs)
        [row] = q.availability(protocol, node_failure=(MTTF, MTTR), **options)
        low, high = (100 * end / MINUTES for end in row.interval)
        agree &= low <= mean + half and mean - half <= high
        name = getattr(protocol, "__name__", protocol)
        print(f"{name} {options}: plain {mean:.2f} +- {half:.2f} %, estimate {low:.2f} to {high:.2f} %")
    return agree


def chain_value(nodes: int, memory: Any, rule: Rule) -> float:
    """Minutes a year. From the nodes that are up and a memory, the rule gives the next and the service."""
    states = {(frozenset(range(1, nodes + 1)), memory, True): 0}
    todo, moves = list(states), []
    for state in todo:
        for node in range(1, nodes + 1):
            up = state[0] ^ {node}
            after = (up, *rule(up, state[1]))
            if after not in states:
                states[after] = len(states)
                todo.append(after)
            moves.append((states[state], states[after], 1 / 4 if node in up else 1 / 720))
    flows = numpy.zeros((len(states), len(states)))
    for source, target, rate in moves:
        flows[[target, source], source] += rate, -rate
    flows[0] = 1
    shares = numpy.linalg.solve(flows, numpy.eye(len(states))[0])
    return MINUTES * float(sum(shares[number] for state, number in states.items() if not state[2]))


def with_witness(up: frozenset[int], view: frozenset[int]) -> tuple[frozenset[int], bool]:
    """A new view needs a majority, and a node of the last view. n3 holds no data."""
    serves = len(up) >= 2 and not up.isdisjoint(view)
    return up - {3} if serves else view, serves


def with_master(up: frozenset[int], last: tuple[frozenset[int], bool]) -> tuple[Any, bool]:
    """Only the master, n4, mends a chain, and only from a server of the last one."""
    servers, whole = last
    if 4 in up and not up.isdisjoint(servers):
        return (up - {4}, True), True
    whole = whole and servers <= up
    return (servers, whole), whole


def flexible(up: frozenset[int], leader: int) -> tuple[int, bool]:
    """An election needs four nodes, and a write two."""
    if leader not in up:
        leader = min(up) if len(up) >= 4 else 0
    return leader, bool(leader) and len(up) >= 2


def cover() -> bool:
    designs: list[tuple[Any, dict[str, Any], float]] = [
        ("primary-backup", {"nodes": 2, "witnesses": 1}, chain_value(3, frozenset({1, 2}), with_witness)),
        ("chain-replication", {"nodes": 4}, chain_value(4, (frozenset({1, 2, 3}), True), with_master)),
        ("multi-paxos", {"nodes": 5, "quorum": "flexible:4,2"}, chain_value(5, 1, flexible)),
    ]
    enough = True
    for protocol, options, true in designs:
        rows = [q.availability(protocol, node_failure=REAL, seed=s, **options)[0] for s in range(101, 201)]
        held = sum(r.interval[0] <= true + r.causes["fail_over"] <= r.interval[1] for r in rows)
        mean = statistics.fmean(row.minutes - row.causes["fail_over"] for row in rows)
        print(f"{protocol} {options}: chain {true:.2f}, mean {mean:.2f}; {held} of 100 intervals hold it")
        enough &= held >= 90
    return enough


def young() -> bool:
    """A checkpoint takes 2 minutes, and the node fails every 6 hours."""
    minutes = [20, 28, 38, 52, 72]
    client = {"clients": 1, "think": "10s", "timeout": "1d", "retry_after": "10s", "mix": {"put": 1}}
    result = q.sweep(
        "raft", nodes=1, over={"snapshot_interval": [f"{one}min" for one in minutes]},
        checkpoint_time="2min", replay_time="10s", election_timeout="20s", heartbeat_interval="10s",
        plan=q.Plan.random("6h", "1s"), workload=client, time="3d", seeds=40, measure=["availability"],
    )  # fmt: skip
    lost = 1 - result.mean("availability")
    print(", ".join(f"{one} min: {share:.1%}" for one, share in zip(minutes, lost, strict=True)))
    parabola = numpy.polyfit(numpy.log(minutes), lost, 2)
    best, wanted = math.exp(-parabola[1] / 2 / parabola[0]), math.sqrt(2 * 2 * 360)
    print(f"best interval {best:.1f} minutes, Young {wanted:.1f}")
    return abs(best / wanted - 1) <= 0.25


def times() -> bool:
    sizes: list[dict[str, Any]] = [{"nodes": n} for n in (3, 5, 7, 9)] + [{"nodes": 16, "shards": 16}]
    for options in sizes:
        begun = time.process_time()
        [row] = q.availability("raft", node_failure=REAL, jobs=1, **options)
        print(f"{options}: {time.process_time() - begun:.2f} s, {row.episodes} episodes")
    return True


if __name__ == "__main__":
    parts = {part.__name__: part for part in (plain, cover, young, times)}
    passed = [parts[name]() for name in sys.argv[1:] or parts]
    sys.exit(not all(passed))
