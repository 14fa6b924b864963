"""The state of a cluster and its nodes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True)
class NodeStatus(Report, kind="node"):
    """The state of one node: its role ("leader", "follower", "down", ...), log and counters."""

    node: int
    up: bool
    paused: bool
    role: str
    term: int
    leader: int
    first: int
    last: int
    commit: int
    applied: int
    sent: int = 0
    received: int = 0
    rejected: int = 0
    persisted: int = 0
    pid: int = 0  # of the node's own process, with transport "ipc" or "tcp"
    refused: int = 0  # connections of strangers
    shut: int = 0  # connections that made the node hold too much
    unaccepted: int = 0  # connections for which the system had no descriptor
    memory: int = 0  # bytes, resident
    memory_budget: int = 0  # bytes that it may take beside the data of its log and its machine
    disk: Mapping[str, Any] | None = None  # full; bytes of reserve; proposals refused; checkpoints skipped
    capture: Mapping[str, Any] | None = None  # bytes, lost inputs, why it stopped; None: there is none
    metrics_port: int = 0  # of 127.0.0.1, where its metrics are served; 0: nowhere
    other_version: int = 0  # frames that came from nodes or clients of another version
    warning: str = ""  # what is wrong with a node that is up
    why_down: str = ""
    injected: str = ""  # faults that people have injected into a node by hand, since when, and what ends each
    suspects: tuple[int, ...] = ()
    sample: Mapping[str, float | None] | None = None  # what its heartbeats say of its machine; None: nothing
    ready: bool = False  # it takes requests, or knows who does
    restarts: int = 0  # how often it was started again, with transport "ipc" or "tcp"
    part: str = "voter"  # or "learner"; "": it was removed, or not yet added
    removed: bool = False  # a node by hand that is no member any more

    @property
    def state(self) -> str:
        """The role in one word; "paused" or "down" take precedence."""
        return "down" if not self.up else "paused" if self.paused else self.role


@dataclass(frozen=True, repr=False)
class Status(Report, kind="status"):
    """The state of a cluster. `headline` names the leader, or gives the `reason` why there is no leader."""

    protocol: str
    runtime: str
    machine: str
    now: float
    leader: int
    reason: str
    nodes: tuple[NodeStatus, ...]
    counts: Mapping[str, int]
    options: Mapping[str, str]
    headline: str
    ready: bool = (
        False  # the cluster takes requests: somebody leads, or nobody needs to and enough nodes are up
    )
    writable: bool = False  # these may be writes: enough disks have room

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Status:
        """From the JSON of ``qrt_cluster_status``."""
        views = ({**n, "suspects": tuple(n.get("suspects", ()))} for n in report["nodes"])
        nodes = tuple(map(NodeStatus.from_report, views))
        return super().from_report({"machine": "", **report, "nodes": nodes})

    def __repr__(self) -> str:
        return f"<Status of {str(self).partition(chr(10))[0]}>"
