"""Mistakes of every day, with restarts, members and injected faults (see ``mistakes``)."""

from __future__ import annotations

import json
import random
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import suppress
from typing import Any

from quorate.errors import OperatingError
from quorate._soak.hosts import PATIENCE, Host, Operator, UnmendedError, free_port, until
from quorate._deploy.remote import node_command


def _command(o: Operator, verb: str, *words: str) -> str:
    """Runs a command of the operator, which has to succeed. Returns what it prints."""
    program = node_command(verb, o.file, 1)[:3]
    key = str(o.folder / "keys" / "operator.key")
    done = subprocess.run([*program, *words, "--key", key], capture_output=True, text=True, check=False)
    if done.returncode:
        raise UnmendedError(f"{verb} {' '.join(words)}: {done.stderr}")
    return done.stdout


# --- restarts ---


def rotated(o: Operator, host: Host, choose: random.Random) -> None:
    """A log is rotated."""
    now = host.folder / "node.log"
    now.rename(host.folder / f"node.log.{time.time_ns()}")
    host.tell(signal.SIGHUP)
    until(f"{host} opens its log again", now.exists)


def killed(o: Operator, host: Host, choose: random.Random) -> None:
    """Some nodes are killed, or all at once, and started in any order."""
    victims = choose.sample(list(o.hosts.values()), choose.randint(1, len(o.hosts)))
    for one in victims:
        one.end()
    for one in victims:
        time.sleep(choose.uniform(0, 0.5))
        one.start()


def restarted(o: Operator, host: Host, choose: random.Random) -> None:
    """All nodes are restarted one after the other, without waiting until each has caught up."""
    for one in choose.sample(list(o.hosts.values()), len(o.hosts)):
        one.end(signal.SIGTERM)
        one.start()
        time.sleep(choose.uniform(0, 0.5))


def stopped(o: Operator, host: Host, choose: random.Random) -> None:
    """Some nodes, or all, are stopped by command and started at once, with `quorate wait` before the next."""
    for one in (host, *choose.sample(o.others(host), choose.randrange(len(o.hosts)))):
        before = one.process
        o.remote.stop(one.node)
        one.start()
        if before and before.wait(PATIENCE):
            raise UnmendedError(f"{one} was stopped, and ended with {before.returncode}")
        _command(o, "wait")


# --- members that come and go ---


def _add(o: Operator) -> int:
    """Adds a host to the cluster. Returns the number of its node."""
    return int(_command(o, "member", "add", f"tcp://127.0.0.1:{free_port()}").split()[0][1:])


def _join(o: Operator, node: int) -> None:
    """Starts a node that was added, and returns when it votes."""
    new = o.hosts[node] = Host(o.folder / f"n{node}", node)
    new.folder.mkdir()
    o.bring([new])
    new.start()
    until(f"{new} votes", lambda: o.remote.members.get(node) == "voter")


def replaced(o: Operator, host: Host, choose: random.Random) -> None:
    """A host is given up, and a new one joins, sometimes before; only the new one gets the new file."""
    first, away = choose.random() < 0.5, choose.random() < 0.5
    if first:
        _join(o, _add(o))
    with o.named(host, "was removed from"):
        if away:
            host.end()
        _command(o, "member", "remove", str(host.node))
        if away:
            host.start()
    del o.hosts[host.node]
    host.end()
    if not first:
        _join(o, _add(o))


def added(o: Operator, host: Host, choose: random.Random) -> None:
    """Two hosts are added at the same moment; then two others are removed at the same moment."""
    old = (host, choose.choice(o.others(host)))
    with ThreadPoolExecutor() as admins:
        for new in as_completed([admins.submit(_add, o) for _ in old]):
            _join(o, new.result())
        with o.named(old[0], "was removed from"), o.named(old[1], "was removed from"):
            list(admins.map(lambda one: _command(o, "member", "remove", str(one.node)), old))
    for one in old:
        del o.hosts[one.node]
        one.end()


# --- injected faults ---

ON_LINKS: dict[str, dict[str, Any]] = {"delay": {"delay": "100ms"}, "loss": {"probability": 0.5}}
ON_NODES: dict[str, dict[str, Any]] = {"fill": {}, "pause": {}, "crash": {}, "slow": {"delay": "20ms"}}


def forgotten(o: Operator, host: Host, choose: random.Random) -> None:
    """A fault is injected for a test, and forgotten. Later the status shows which commands end it."""
    verb = choose.choice([*ON_LINKS, *ON_NODES])
    fields = ON_LINKS.get(verb) or {"node": choose.choice((host.node, "all")), **ON_NODES[verb]}

    def ends() -> set[str]:
        return set(re.findall("until `quorate fault '(.*?)'`", str(o.remote.status())))

    def ended() -> bool:
        for command in (left := ends()):
            with suppress(OperatingError):  # who answers late is told again
                end = json.loads(command)
                o.remote.fault(end.pop("do"), **end)
        return not left

    o.remote.fault(verb, **fields)
    until(f"the status shows the fault {verb}", ends)
    time.sleep(choose.uniform(0, 2))
    if choose.random() < 0.5:
        host.end()
        host.start()
    until(f"the fault {verb} has ended", ended)
