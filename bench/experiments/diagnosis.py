"""Faults of every kind, and whether the diagnosis names the right culprit.

python bench/experiments/diagnosis.py [FAULTS]: FAULTS seeded faults of each kind (default: 10,000), and as
many pairs of them, in simulated clusters. Each has 1.5 seconds to show; then the result of `diagnose()` is
compared with the injected faults. Exits with 1 if it named fewer than 99 % of a kind, or 95 % of the pairs.
"""

from __future__ import annotations

import random
import sys
from collections.abc import Callable
from typing import Any

import quorate as q

DETECTORS = ["phi", "timeout", "nfd-e", "bertier"]
FORKS = 50  # faults that are tried on one cluster, each on a fork of its own
Link = tuple[int, int]
Named = set[tuple[str, Any]]  # ("dead", node) or ("cut", (from, to))
Fault = Callable[[q.Cluster, list[int], random.Random], Named]


def links(what: str, pairs: list[Link]) -> Named:
    return {(what, pair) for pair in pairs}


def dead(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    r.choice([c.crash, c.pause])(nodes[0])
    return {("dead", nodes[0])}


def isolated(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.isolate(nodes[0])
    return {("dead", nodes[0])}


def cut_link(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    a, b = nodes[:2]
    c.loss(1, (a, b), both=True)
    return links("cut", [(a, b), (b, a)])


def cut_one_way(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.loss(1, (nodes[0], nodes[1]))
    return links("cut", [(nodes[0], nodes[1])])


def deaf(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.loss(1, ("any", nodes[0]))
    return links("cut", [(other, nodes[0]) for other in nodes[1:]])


def slow_node(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.slow(nodes[0], r.uniform(0.03, 0.3))
    return links("slow", [(other, nodes[0]) for other in nodes[1:]])


def slow_link(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.delay(r.uniform(0.03, 0.3), (nodes[0], nodes[1]))
    return links("slow", [(nodes[0], nodes[1])])


def losing_link(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.loss(r.uniform(0.3, 0.6), (nodes[0], nodes[1]))
    return links("losing", [(nodes[0], nodes[1])])


def full(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.fill_disk(nodes[0])
    return {("full", nodes[0])}


def skewed(c: q.Cluster, nodes: list[int], r: random.Random) -> Named:
    c.skew(nodes[0], offset=r.choice([-1, 1]) * r.uniform(0.02, 10))
    return {("skewed", nodes[0])}


KINDS = [dead, isolated, cut_link, cut_one_way, deaf, slow_node, slow_link, losing_link, full, skewed]


def named(found: q.Diagnosis) -> Named:
    """The culprits of a diagnosis, links one by one."""
    culprits: Named = set()
    for f in found:
        ways = [(a, b) for a in f.from_ for b in f.to]
        ways += [(b, a) for a, b in ways] if f.both else []
        culprits |= links(f.what, ways) if ways else {(f.what, f.node)}
    return culprits


def seen(done: Named) -> Named:
    """The faults that can be observed. A dead node hides its other faults. A cut link or a wrong clock hides
    a delay.
    """
    gone = {who for what, who in done if what == "dead"}
    wrong = {who for what, who in done if what == "skewed"}
    cut = {who for what, who in done if what == "cut"}
    return {
        (what, who)
        for what, who in done
        if what == "dead"
        or (
            (who not in gone if isinstance(who, int) else gone.isdisjoint(who))
            and not (what in ("slow", "losing") and who in cut)
            and not (what == "slow" and not wrong.isdisjoint(who))
        )
    }


def tried(faults: int, draw: Callable[[random.Random], list[Fault]], least: int) -> tuple[int, list[str]]:
    """The number of correct diagnoses, and the wrong ones."""
    right, wrong = 0, []
    for seed in range(-(-faults // FORKS)):
        r = random.Random(seed)
        nodes = r.randint(least, 7)
        options = {"detector": DETECTORS[seed % len(DETECTORS)], "record": "none", "check": False}
        with q.Cluster("raft", nodes=nodes, seed=seed, election_timeout="1s", **options) as c:
            c.run(2)
            for _ in range(min(FORKS, faults - seed * FORKS)):
                order = r.sample(range(1, nodes + 1), nodes)
                with c.fork() as f:
                    kinds = draw(r)
                    done = [fault(f, order[2 * i :] + order[: 2 * i], r) for i, fault in enumerate(kinds)]
                    f.run(1.5)
                    found, wanted = f.diagnose(), seen(set().union(*done))
                right += named(found) == wanted
                if named(found) != wanted:
                    names = " and ".join(k.__name__ for k in kinds)
                    wrong.append(f"{names} of {order}, seed {seed}: {found}")
    return right, wrong


def main() -> int:
    faults = int(sys.argv[1]) if len(sys.argv) > 1 else 10000
    bad = 0
    for kind in KINDS:
        right, wrong = tried(faults, lambda r, kind=kind: [kind], 3)  # type: ignore[misc]
        bad += right < 0.99 * faults
        print(f"{kind.__name__:12} {right / faults:8.2%}  {wrong[0] if wrong else ''}", flush=True)
    right, wrong = tried(faults, lambda r: r.choices(KINDS, k=2), 5)
    bad += right < 0.95 * faults
    print(f"{'pairs':12} {right / faults:8.2%}  {wrong[0] if wrong else ''}")
    return int(bad > 0)


if __name__ == "__main__":
    sys.exit(main())
