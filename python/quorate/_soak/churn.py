"""Changes of members during a soak of a cluster with spares: one voter more in each round, then one fewer."""

from __future__ import annotations

import random
from collections.abc import Callable, Generator
from typing import Any

from quorate._cluster.cluster import Cluster
from quorate.errors import BusyError, NotFoundError, OperatingError

Form = Callable[[Any], Any]  # of a cluster or client: itself, or its `aio`
Wait = Callable[[Form], Any]  # makes a call that waits, in that form

PATIENCE = 60.0  # seconds until a change is through
AGAIN = 0.05  # seconds between two tries


def _try_one(c: Cluster, leaving: int) -> Wait:
    """The next step: removes `leaving`; if that is 0, adds a learner, or lets the learners vote."""
    learners = [node for node, part in c.members.items() if part == "learner"]
    if leaving:
        return lambda form: form(c).remove(leaving)
    if learners:
        return lambda form: form(c).promote(*learners)
    return lambda form: form(c).add()


def change_members(c: Cluster, choose: random.Random, grows: bool) -> Generator[Wait, Any, None]:
    """One voter more or fewer, whatever was killed meanwhile; a change that was cancelled is requested
    again."""
    voters = [node for node, part in c.members.items() if part == "voter"]
    leaving = 0 if grows else choose.choice(voters)
    end = c.now + PATIENCE
    while leaving in c.members if leaving else sum(p == "voter" for p in c.members.values()) <= len(voters):
        try:
            yield _try_one(c, leaving)
        except (BusyError, NotFoundError, OperatingError):  # not found: it was through after all
            if c.now >= end:
                raise
            yield lambda form: form(c).run(AGAIN)
    if leaving:
        c.crash(leaving)  # it would go on running, for nothing
