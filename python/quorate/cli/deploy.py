"""The commands for nodes started by hand: keygen, format, node; and, as a client: status, put, get, append,
cas, fault, trace, transfer, stop.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from typing import Any, NoReturn

from quorate._bridge.ffi import encode
from quorate._bridge.json import read
from quorate._cluster.plan import Plan
from quorate._deploy.remote import Remote, connect, keygen, node_command
from quorate.cli.output import NOT_DONE, NOT_SO, show, tell, text_of
from quorate.errors import ArgumentError, NotFoundError, ParseError, QuorateError

SUCH = 'a directive is JSON such as {"do": "pause", "node": 2}'

# --- keys and nodes ---


def make_keys(arguments: argparse.Namespace) -> int:
    """Makes the missing keys, or a new one."""
    made = keygen(arguments.config, arguments.name)
    lines = [f"{key.name}: {key.public}, its secret in {key.file}" for key in made]
    text = "\n".join(lines) or "everyone in the file has a key"
    show(arguments, {"keys": [vars(key) for key in made]}, text)
    return 0


def format_node(arguments: argparse.Namespace) -> int:
    """Formats a node's data folder."""
    import subprocess

    command = node_command("format", arguments.config, arguments.id)
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if not done.returncode:
        show(arguments, {"ok": True}, done.stdout.rstrip())
    return done.returncode


def run_node(arguments: argparse.Namespace) -> int:
    """Becomes the node: this process is replaced by quorate-node."""
    options = ["--lost-data"] if arguments.lost_data else []
    if arguments.key:
        options += ["--key", arguments.key]
    command = node_command("run", arguments.config, arguments.id, *options)
    os.execv(command[0], list(command))


def rebuild(arguments: argparse.Namespace) -> int:
    """Becomes quorate-node, which says what may be lost, and asks."""
    command = [*node_command("rebuild", arguments.config, 1)[:3], *arguments.folders]
    os.execv(command[0], command + ["--yes"] * arguments.yes)


def member(arguments: argparse.Namespace) -> int:
    """Becomes quorate-node, which asks the cluster and writes the cluster file."""
    _become("member", arguments, [arguments.what] + [arguments.whom] * (arguments.whom is not None), "id")


def wait(arguments: argparse.Namespace) -> int:
    """Becomes quorate-node, which watches the members."""
    _become("wait", arguments, [])


def _become(verb: str, arguments: argparse.Namespace, words: list[str], *more: str) -> NoReturn:
    command = [*node_command(verb, arguments.config, 1)[:3], *words]
    for option in ("key", "timeout", *more):
        value = getattr(arguments, option)
        command += [f"--{option}", str(value)] * (value is not None)
    os.execv(command[0], command + ["--json"] * arguments.json)


# --- clients ---

Answer = tuple[Any, Any, int]  # as data, as text, and how it exits


def _with(ask: Callable[[Remote, argparse.Namespace], Answer]) -> Callable[[argparse.Namespace], int]:
    """A command of a client: connects, asks, and shows the answer. A failed comparison goes to standard
    error, since scripts read standard output."""

    def run(arguments: argparse.Namespace) -> int:
        with connect(arguments.config, arguments.key) as remote:
            data, text, code = ask(remote, arguments)
        if arguments.json or code != NOT_SO:
            show(arguments, data, text)
        elif text:
            tell(f"quorate: {text}")
        return code

    return run


def _status(remote: Remote, arguments: argparse.Namespace) -> Answer:
    status = remote.status()
    told = ("protocol", "headline", "leader", "reason", "ready")
    data = {**{name: getattr(status, name) for name in told}, "nodes": [vars(n) for n in status.nodes]}
    return data, status, NOT_DONE if arguments.fail and not any(n.up for n in status.nodes) else 0


def _health(remote: Remote, arguments: argparse.Namespace) -> Answer:
    status = remote.status()
    serves = status.ready and status.writable
    data = {"ready": serves, "why": status.headline}
    if arguments.id is not None:
        node = next((n for n in status.nodes if n.node == arguments.id), None)
        if not node:
            raise NotFoundError(f"there is no node {arguments.id}; nodes are 1 to {status.nodes[-1].node}")
        data = {"ready": serves and node.ready, "why": f"n{node.node}: {node.state}; {status.headline}"}
    return data, data["why"], 0 if data["ready"] else NOT_SO


def _diagnose(remote: Remote, arguments: argparse.Namespace) -> Answer:
    found = remote.diagnose()
    return {"findings": [vars(f) for f in found]}, found, 0


def _get(remote: Remote, arguments: argparse.Namespace) -> Answer:
    value = remote.get_bytes(arguments.key_name, arguments.timeout, read=arguments.read)
    if value is None:
        nothing = None if arguments.fail or arguments.raw else "(nothing)"
        return {"value": None}, nothing, NOT_SO if arguments.fail else 0
    text = text_of(value) if sys.stdout.isatty() else value + b"\n"  # a script gets what is there
    return {"value": text_of(value)}, value if arguments.raw else text, 0


def _value(arguments: argparse.Namespace) -> str | bytes:
    """VALUE, or standard input; never both."""
    if arguments.stdin == (arguments.value is not None):
        raise ArgumentError(f"{arguments.command} wants either a VALUE or --stdin")
    return sys.stdin.buffer.read() if arguments.stdin else str(arguments.value)


def _put(remote: Remote, arguments: argparse.Namespace) -> Answer:
    remote.put(arguments.key_name, _value(arguments), arguments.timeout)
    return {"ok": True}, "ok", 0


def _append(remote: Remote, arguments: argparse.Namespace) -> Answer:
    size = remote.append(arguments.key_name, _value(arguments), arguments.timeout)
    return {"size": size}, f"{size} bytes", 0


def _cas(remote: Remote, arguments: argparse.Namespace) -> Answer:
    given = [text for text in (arguments.expected, arguments.value) if text is not None]
    if len(given) != 2 - arguments.absent - arguments.stdin:
        raise ArgumentError("cas wants KEY EXPECTED VALUE, or --absent KEY VALUE; --stdin stands for VALUE")
    arguments.value = None if arguments.stdin else given.pop()
    expected = given.pop() if given else None
    if remote.cas(arguments.key_name, expected, _value(arguments), arguments.timeout):
        return {"swapped": True}, "ok", 0
    try:  # after the comparison, and so perhaps not what it met
        value = remote.get(arguments.key_name, arguments.timeout)
    except QuorateError as error:
        text = f"not swapped: the value is another; what it is was not told: {error}"
        return {"swapped": False}, text, NOT_SO
    now = "there is no value" if value is None else f"the value is {value}"
    return {"swapped": False, "value": value}, f"not swapped: {now}", NOT_SO


def _delete(remote: Remote, arguments: argparse.Namespace) -> Answer:
    found = remote.delete(arguments.key_name, arguments.timeout)
    text = "ok" if found else "there was no value"
    return {"deleted": found}, text, NOT_SO if arguments.fail and not found else 0


def _behind(prefix: str) -> bytes:
    """The first key after all keys with this prefix; empty if there is no such key."""
    least = encode(prefix).rstrip(b"\xff")
    return least[:-1] + bytes([least[-1] + 1]) if least else b""


def _scan(remote: Remote, arguments: argparse.Namespace) -> Answer:
    start, end = arguments.start, arguments.end
    if arguments.prefix is not None:
        if start or end:
            raise ArgumentError("scan wants START and END, or --prefix")
        start, end = arguments.prefix, _behind(arguments.prefix)
    found = remote.scan(start, end, arguments.limit, arguments.timeout, read=arguments.read)
    if arguments.keys:
        return {"keys": [key for key, _ in found]}, "\n".join(key for key, _ in found) or None, 0
    pairs = [{"key": key, "value": value} for key, value in found]
    return {"pairs": pairs}, "\n".join(f"{key}\t{value}" for key, value in found) or None, 0


def _directive(text: str) -> tuple[Any, dict[str, Any]]:
    try:
        fields: dict[str, Any] = read(text)
    except ParseError as error:
        raise ArgumentError(f"{SUCH}: {error}") from error
    if "do" not in fields:
        raise ArgumentError(f"{SUCH}: this has no 'do'; a plan of several is given as a file")
    return fields.pop("do"), fields


def _fault(remote: Remote, arguments: argparse.Namespace) -> Answer:
    if arguments.plan.lstrip()[:1] in ("", "["):
        raise ArgumentError(f"{SUCH}, or PLAN names a plan's file, which may have several")
    if arguments.plan.lstrip().startswith("{"):
        verb, fields = _directive(arguments.plan)
        remote.fault(verb, **fields)
    else:
        remote.apply(Plan.load(arguments.plan))
    return {"ok": True}, "told", 0


def _trace(remote: Remote, arguments: argparse.Namespace) -> Answer:
    events = remote.last_events(arguments.id, arguments.last)
    return {"events": [vars(e) for e in events]}, "\n".join(map(str, events)), 0


def _transfer(remote: Remote, arguments: argparse.Namespace) -> Answer:
    leader = remote.transfer(arguments.id, arguments.timeout)
    return {"leader": leader}, f"n{leader} leads", 0


def _stop(remote: Remote, arguments: argparse.Namespace) -> Answer:
    remote.stop(arguments.id)
    return {"ok": True}, f"n{arguments.id} stops", 0


status, health, diagnose = _with(_status), _with(_health), _with(_diagnose)
get, put, append, cas = _with(_get), _with(_put), _with(_append), _with(_cas)
delete, scan = _with(_delete), _with(_scan)
fault, trace = _with(_fault), _with(_trace)
transfer, stop = _with(_transfer), _with(_stop)
