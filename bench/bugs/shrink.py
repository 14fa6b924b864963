"""How long is a failure that scenes have found, before and after shrinking?

    python shrink.py [CASE...]

A step is a message or timer that a node handles, a crash or a restart. Steps count until the violation.
"""

from __future__ import annotations

import sys
import time
import warnings
from statistics import median
from typing import Any

import cases
import quorate as q

CASES = [
    "lab.caspaxos:QuickRead",
    "lab.kafka:Kip101",
    "lab.zab:EpochFirstInTwoSteps",
    "lab.zab:AcksEarly",
    "lab.hotstuff:VotesTwice",
    "mistake:counts-a-vote-of-an-old-term",
    "mistake:confirms-before-the-write-is-durable",
]
STEPS = ("receive", "timer", "crash", "restart")


def found_by_scenes(subject: cases.Subject) -> q.Violation:
    for seed in range(1, 5000):
        for violation in q.campaign(subject.protocol, range(seed, seed + 1), nodes=subject.nodes).violations:
            if any(step["do"] == "scene" for step in violation.run["plan"]["directives"]):
                return violation
    raise LookupError("scenes do not find this bug")


def steps_of(run: dict[str, Any], protocol: type[q.Node], events: int) -> int:
    with q.replay(run, protocol=protocol) as c:
        return sum(event["kind"] in STEPS and event["node"] in c.nodes for event in c.tell(0)[:events])


def main(names: list[str]) -> None:
    results = []
    for name in names:
        subject = cases.load(name)
        found, begun = found_by_scenes(subject), time.process_time()
        keep = min(found.properties, key=lambda one: one == "progress")  # that only follows from an exception
        small = q.shrink(found.run, protocol=subject.protocol, keep=keep)
        seconds, shrunk = time.process_time() - begun, small["shrunk"]
        before = steps_of(found.run, subject.protocol, shrunk["events"][0])
        results.append(steps_of(small, subject.protocol, shrunk["events"][1]))
        print(
            f"{name:46}{before:5} steps, now {results[-1]:3} in {shrunk['to']} scenes; {seconds:.0f} s",
            flush=True,
        )
    print(f"median {median(results):.0f} steps, at most {max(results)}")


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    main(sys.argv[1:] or CASES)
