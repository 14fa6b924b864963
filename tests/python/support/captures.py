"""Live clusters that are captured, and what the replay of a capture must show."""

from pathlib import Path
from typing import Any

import quorate as q
from live_support import PatientCluster

FAST = {"election_timeout": "150ms", "heartbeat_interval": "30ms"}


def live(folder: Path, transport: str = "tcp", **more: Any) -> q.Cluster:
    return PatientCluster(
        "raft", nodes=3, seed=5, runtime="live", transport=transport, capture=str(folder), **{**FAST, **more}
    )


def whole(folder: Path, incarnations: int, operations: int = 0) -> q.CaptureReplay:
    """Asserts that no step differs or is missing, except the last steps before a kill, and that at least that
    many client operations are judged.
    """
    replayed = q.replay(folder)
    assert replayed.verdict == "ok", str(replayed)
    lives = [one for node in replayed.nodes for one in node["incarnations"]]
    assert len(lives) >= incarnations
    assert replayed.matched + replayed.uncompared == replayed.steps
    assert replayed.uncompared <= len(lives)
    assert replayed.matched > 100
    assert replayed.history["whole"] and replayed.history["operations"] >= operations
    assert replayed.verdicts.get("linearizability", "none") == ("ok" if operations else "none")
    return replayed
