"""The state of a cluster and its nodes."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report


@dataclass(frozen=True)
class NodeStatus(Report, kind="node"):
    """The state of one node: its role ("leader", "follower", "down", ...), log and counters. You can pass it
    wherever a node is expected.
    """

    _owner = "node"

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
    refused: int = 0  # connections refused because their key is unknown
    shut: int = 0  # connections closed because they took too much memory
    unaccepted: int = 0  # connections for which the system had no descriptor
    memory: int = 0  # bytes, resident
    memory_budget: int = 0  # bytes that it may use in addition to its log and its machine's data
    disk: Mapping[str, Any] | None = None  # full; bytes of reserve; proposals refused; checkpoints skipped
    capture: Mapping[str, Any] | None = None  # bytes, lost inputs, why it stopped; None: no capture
    metrics_port: int = 0  # the port of 127.0.0.1 that serves its metrics; 0: no port
    other_version: int = 0  # frames that came from nodes or clients of another version
    warning: str = ""  # what is wrong with a node that is up
    why_down: str = ""
    injected: str = ""  # faults injected into a deployed node: since when, and how to end each
    suspects: tuple[int, ...] = ()
    sample: Mapping[str, float | None] | None = None  # machine metrics from its heartbeats, if any
    ready: bool = False  # it serves requests, or knows which node does
    restarts: int = 0  # how often it was started again, with transport "ipc" or "tcp"
    part: str = "voter"  # or "learner"; "": it was removed, or not yet added
    removed: bool = False  # a deployed node that is no longer a member

    def _data(self) -> Mapping[str, Any]:
        """Without the attributes of a user's node, which may be anything."""
        data: Mapping[str, Any] = vars(self).get("_report", vars(self))
        return data

    def __index__(self) -> int:
        return self.node

    def __getitem__(self, name: str) -> Any:
        """A field by its name, also one such as "n2.match"."""
        return vars(self)[name]

    __iter__ = None  # `__getitem__` must not make it look like a list of nodes

    @property
    def state(self) -> str:
        """The role in one word; "paused" or "down" take precedence."""
        return "down" if not self.up else "paused" if self.paused else self.role


@dataclass(frozen=True, repr=False)
class Status(Report, kind="status"):
    """The state of a cluster. `headline` names the leader, or gives the `reason` why there is no leader.
    `summary` is in the protocol's own terms: which value is chosen, or which nodes are blocked.
    """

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
    ready: bool = False  # it serves requests: it has a leader, or needs no leader and has enough nodes
    writable: bool = False  # it also serves writes: enough disks have free space
    summary: str = ""

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Status:
        """From the JSON of ``qrt_cluster_status``."""
        views = ({**n, "suspects": tuple(n.get("suspects", ()))} for n in report["nodes"])
        nodes = tuple(map(NodeStatus.from_report, views))
        return super().from_report({"machine": "", **report, "nodes": nodes})

    def __repr__(self) -> str:
        return f"<Status of {str(self).partition(chr(10))[0]}>"
