"""How long the runs are that show a bug: those of a search, and those of a campaign after shrinking.

``python bench/experiments/shortest.py [BUG ...]``. Both are replayed, and measured in the same way: the
inputs that nodes take until the property is violated. An input is a message, a timeout, a proposal or a
crash. The campaign has three nodes, like the search, and 1,000 seeds. Its first five failures are shrunk, and
the shortest counts.
"""

from __future__ import annotations

import sys
from typing import Any

import quorate as q

NODES, SEEDS, SHRUNK = 3, 1000, 5
PAXOS = {"protocol": "paxos", "proposals": ["a", "b"]}
SEARCHES: dict[str, dict[str, Any]] = {
    "accept-without-promise": {**PAXOS, "timeouts": 1},
    "stale-promise-counted": {**PAXOS, "timeouts": 1},
    "one-ballot-variable": PAXOS,
    "refuse-after-yes": {"protocol": "2pc", "proposals": ["a"]},
    "vote-before-sync": {"protocol": "raft", "timeouts": 1, "crashes": 1},
    "commit-older-term": {"protocol": "raft", "timeouts": 4, "memory": 4 << 30},
}


def inputs(run: dict[str, Any], violated: str) -> int:
    """The inputs that nodes take in that run, until that property is violated."""
    with q.replay(run) as c:
        trace, last = c.trace, c.check()[violated].event
        assert last is not None
        taken = {k for k, name in trace.kinds.items() if name in ("receive", "timer", "propose", "crash")}
        events = zip(trace.column("kind")[: last + 1], trace.column("node"), strict=False)
        return sum(kind in taken and node <= NODES for kind, node in events)


def measure(bug: str, seeds: int = SEEDS, shrunk: int = SHRUNK) -> tuple[str, int, int, int]:
    """The property, the inputs of the search's run and of the campaign's, and how many seeds failed."""
    result = q.explore(nodes=NODES, bug=bug, **SEARCHES[bug])
    violated = next(name for name, verdict in result.properties.items() if verdict == "violated")
    campaign = q.campaign(SEARCHES[bug]["protocol"], nodes=NODES, seeds=seeds, bug=bug)
    failures = [failure for failure in campaign.violations if violated in failure.properties]
    least = min(inputs(q.shrink(failure.run, violated), violated) for failure in failures[:shrunk])
    return violated, inputs(result.violations[0].run, violated), least, len(failures)


if __name__ == "__main__":
    print(
        f"| bug | property | search | campaign, shrunk | failing seeds of {SEEDS:,} |\n|---|---|---|---|---|"
    )
    for name in sys.argv[1:] or SEARCHES:
        print("| `{}` | `{}` | {} | {} | {} |".format(name, *measure(name)), flush=True)
