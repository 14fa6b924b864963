"""The commands that inspect a running cluster or inject faults: status, health, diagnose, trace, fault."""

from __future__ import annotations

import argparse
import warnings
from contextlib import suppress
from typing import Any

import quorate as q
from quorate._bridge.json import read
from quorate.cli import flags
from quorate.cli.client import Answer, client_command
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_key,
    add_node_id,
)
from quorate.cli.output import NOT_DONE, NOT_SO, tell
from quorate.errors import (
    ArgumentError,
    NotFoundError,
    OperatingError,
    ParseError,
)

DIRECTIVE_FORM = 'a directive is JSON such as {"do": "pause", "node": 2}'


def status_arguments(sub: Parser) -> None:
    add_key(sub)
    sub.add_argument("--fail", action="store_true", help="exit with 4 if no node answers")


def _held_locks(remote: q.Remote) -> list[q.HeldLock] | None:
    """None: the cluster has no such locks, or its leader does not list them soon."""
    with suppress(q.QuorateError):
        return remote.locks(timeout=2)
    return None


def _lock_line(lock: q.HeldLock) -> str:
    owner = lock.owner or "an unknown client"
    return f"lock {lock.name!r}: {owner} holds token {lock.token}, ttl {lock.ttl:g} s, {lock.waiters} waiting"


@client_command
def status(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Shows the leader, every node, and who holds which lock."""
    status = remote.status()
    told = ("protocol", "headline", "leader", "reason", "ready")
    data = {**{name: getattr(status, name) for name in told}, "nodes": [vars(n) for n in status.nodes]}
    locks = _held_locks(remote) if status.ready else None
    data["locks"] = locks and [lock._asdict() for lock in locks]
    text = "\n".join([str(status), *map(_lock_line, locks or ())])
    return data, text, NOT_DONE if arguments.fail and not any(n.up for n in status.nodes) else 0


def health_arguments(sub: Parser) -> None:
    add_key(sub)
    sub.add_argument(
        "--id", metavar="N", type=flags.node, help="also check that this node answers and follows the leader"
    )


def _leader_confirms(remote: q.Remote) -> bool:
    """Whether a linearizable read succeeds now. A leader notices only later that it has lost its quorum."""
    try:
        probe = remote.start_call(b"", read="leadership")
        remote.run_until(lambda: probe.done or not remote.leader, every=0.002)
        probe.result(0)
    except q.UnsupportedError:  # the protocol has no reads
        return True
    except (q.FailedError, q.UnknownOutcome, q.WaitTimeout):
        return False
    return True


@client_command
def health(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Exits with 0 only if the cluster, and the node that `--id` names, can serve requests."""
    status = remote.status()
    serves = status.ready and status.writable
    why = status.headline
    if serves and (trouble := vars(status).get("diverged") or vars(status).get("unsaved")):
        serves, why = False, trouble
    if serves and status.leader and not _leader_confirms(remote):
        serves, why = False, f"a read got no answer; {remote.status().headline}"
    data = {"ready": serves, "why": why}
    if arguments.id is not None:
        node = next((n for n in status.nodes if n.node == arguments.id), None)
        if not node:
            raise NotFoundError(f"there is no node {arguments.id}; nodes are 1 to {status.nodes[-1].node}")
        data = {"ready": serves and node.ready, "why": f"n{node.node}: {node.state}; {why}"}
    return data, data["why"], 0 if data["ready"] else NOT_SO


def diagnose_arguments(sub: Parser) -> None:
    add_key(sub)


@client_command
def diagnose(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Shows the faults that the nodes observe."""
    found = remote.diagnose()
    return {"findings": [vars(f) for f in found]}, found, 0


def trace_arguments(sub: Parser) -> None:
    add_key(sub)
    add_node_id(sub)
    sub.add_argument("--last", metavar="K", type=int, default=50, help="how many events (default: 50)")


@client_command
def trace(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Prints the last events of one node."""
    events = remote.last_events(arguments.id, arguments.last)
    return {"events": [vars(e) for e in events]}, "\n".join(map(str, events)), 0


def fault_arguments(sub: Parser) -> None:
    add_key(sub)
    sub.add_argument("plan", metavar="PLAN", help='{"do": "pause", "node": 2}, or a plan\'s file')


@client_command
def fault(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Injects one directive, or a whole plan."""
    if arguments.plan.lstrip()[:1] in ("", "["):
        raise ArgumentError(f"{DIRECTIVE_FORM}, or PLAN names a plan's file, which may have several")
    with warnings.catch_warnings(record=True) as doubts:  # such as that there is no leader to crash
        warnings.simplefilter("always")
        if arguments.plan.lstrip().startswith("{"):
            verb, fields = _directive(arguments.plan)
            remote.fault(verb, **fields)
        else:
            remote.apply(q.Plan.load(arguments.plan))
    for doubt in doubts:
        if getattr(doubt.message, "_subject", "") == "fault":
            raise OperatingError(str(doubt.message))
        tell(f"quorate: {doubt.message}")
    return {"ok": True}, "told", 0


def _directive(text: str) -> tuple[Any, dict[str, Any]]:
    try:
        fields: dict[str, Any] = read(text)
    except ParseError as error:
        raise ArgumentError(f"{DIRECTIVE_FORM}: {error}") from error
    if "do" not in fields:
        raise ArgumentError(f"{DIRECTIVE_FORM}: this has no 'do'; a plan of several is given as a file")
    return fields.pop("do"), fields
