"""Mistakes of operators who change a cluster's members, or make a new cluster from its data.

Later rounds run on the cluster that results.
"""

from __future__ import annotations

import random
import re
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import ExitStack

from quorate._soak.hosts import PATIENCE, Host, Operator, UnmendedError, free_port, until


def _add(o: Operator) -> int:
    """Adds a host to the cluster. Returns the number of its node."""
    o.members_changed = True
    return int(o.command("member", "add", f"tcp://127.0.0.1:{free_port()}").split()[0][1:])


def _join(o: Operator, node: int) -> None:
    """Starts a node that was added, and returns when it votes."""
    new = o.hosts[node] = Host(o.folder / f"n{node}", node)
    new.folder.mkdir()
    o.bring([new])
    new.start()
    until(f"{new} votes", lambda: o.remote.members.get(node) == "voter")


def _retire(o: Operator, host: Host) -> None:
    """Removes a node, and checks that the leader no longer counts it."""
    o.members_changed = True
    o.command("member", "remove", str(host.node))
    o.hosts.pop(host.node).end()
    o.write()
    if str(host.node) in str(o.remote.node(o.remote.wait_leader(PATIENCE))["voters"]).split():
        raise UnmendedError(f"{host} still votes, although `member remove` has succeeded")


# --- members that come and go ---


def replaced(o: Operator, host: Host, choose: random.Random) -> None:
    """A host is retired, and a new one joins before or after that. Only the new host gets the new file."""
    first, away = choose.random() < 0.5, choose.random() < 0.5
    if first:
        _join(o, _add(o))
    with o.named(host, "was removed from"):
        if away:
            host.end()
        o.command("member", "remove", str(host.node))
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
            list(admins.map(lambda one: o.command("member", "remove", str(one.node)), old))
    for one in old:
        del o.hosts[one.node]
        one.end()


def resized(o: Operator, host: Host, choose: random.Random) -> None:
    """A small cluster grows by two nodes, and a larger one shrinks by two."""
    leaving = choose.sample(list(o.hosts.values()), 2) if len(o.hosts) >= 5 else []
    for one in leaving:
        _retire(o, one)
    for _ in range(2 - len(leaving)):
        _join(o, _add(o))


def marked(o: Operator, host: Host, choose: random.Random) -> None:
    """A dead host is marked as removed in the file by hand, and only then removed by command."""
    host.end()
    o.edit(rf"^(\[node\.{host.node}\]\n(?:[^[\n].*\n)*)", r"\1removed = true\n")
    o.bring(choose.sample(o.others(host), choose.randrange(len(o.hosts))))
    o.command("wait", "--timeout", "1", fails=f"n{host.node} is down")
    _retire(o, host)
    _join(o, _add(o))


def mistyped(o: Operator, host: Host, choose: random.Random) -> None:
    """A node is added with an address that cannot be one."""
    wrong = choose.choice(("tcp://[$NEW]:7001", "tcp://$NEW:7001", f"ipc://{o.folder}/{'n' * 110}"[:120]))
    o.command("member", "add", wrong, fails="is no address|choose a shorter one")


def outlived(o: Operator, host: Host, choose: random.Random) -> None:
    """A host is down while all others are replaced. It gets the current file before or after its start."""
    host.end()
    for one in o.others(host):
        _join(o, _add(o))
        _retire(o, one)
    if choose.random() < 0.5:
        o.bring([host])
        host.start()
        return
    with o.named(host, "it needs the current cluster file"):
        host.start()
    o.bring([host])


# --- new clusters from old data ---


def _rebuild(o: Operator, choose: random.Random, nodes: int) -> None:
    """Ends all nodes, and makes a cluster of that size from the folders of a majority."""
    majority = choose.sample(list(o.hosts.values()), len(o.hosts) // 2 + 1)
    old = o.folder / "old"
    for one in o.hosts.values():
        one.end()
    folders = [str(shutil.move(one.data, old / f"n{one.node}")) for one in majority]
    o.describe_anew(nodes)
    if o.members_changed:
        o.edit(r"^\[options\]", 'quorum = "all"\n[options]')
        o.command("rebuild", *folders, "--yes", fails="the members of the old cluster have changed")
        o.edit(r"^quorum = .*\n", "")
    o.command("rebuild", *folders, "--yes")
    shutil.rmtree(old)
    o.start_anew(nodes)


def rebuilt(o: Operator, host: Host, choose: random.Random) -> None:
    """The cluster is rebuilt from a majority, at first with a quorum that its data does not allow."""
    _rebuild(o, choose, len(o.hosts))


def restored(o: Operator, host: Host, choose: random.Random) -> None:
    """The cluster moves to larger disks by a backup. Its files name those disks before the backup is made."""
    backup, nodes = str(o.folder / "backup"), len(o.hosts)
    o.edit('^role = "write"', 'role = "read"')
    o.edit(r"^\[options\]", 'data = "larger"\n[options]')
    with ExitStack() as reloads:
        for one in o.hosts.values():
            reloads.enter_context(o.named(one, "restart the node to apply: data"))
        o.bring(o.hosts.values())
    o.write()
    o.command("backup", backup)
    o.edit('^role = "read"', 'role = "write"')
    o.edit(r"^data = .*\n", "")
    for one in o.hosts.values():
        one.end()
    o.describe_anew(nodes)
    o.command("restore", backup)
    o.start_anew(nodes)


def refounded(o: Operator, host: Host, choose: random.Random) -> None:
    """A cluster has grown from one node. After a power cut, that node is formatted, and starts first. It has
    the current file, or its first one, which predates the writers.
    """
    nodes, outdated = len(o.hosts), choose.random() < 0.5
    _rebuild(o, choose, 1)
    founder = o.hosts[1]
    first_file = re.sub(r"(?m)^\[client\.writer\]\n([^[\n].*\n)*", "", o.file.read_text("utf-8"))
    o.steady()
    while len(o.hosts) < nodes:
        _join(o, _add(o))
    o.steady()
    for one in o.hosts.values():
        one.end()
    o.lose_disk(founder)
    if outdated:
        founder.file.write_text(first_file, encoding="utf-8")
    founder.format()
    led = founder.said("leads")
    with o.named(founder, "has founded a second cluster" if outdated else "directory was formatted again"):
        founder.start()
        time.sleep(2)
        if not outdated and founder.said("leads") > led:
            raise UnmendedError(f"SPLIT: {founder} leads a second cluster")
        for one in o.others(founder):
            one.start()
    if outdated:
        founder.await_end()
        o.lose_disk(founder)
        founder.start("--lost-data")


# --- nodes without data ---


def interrupted(o: Operator, host: Host, choose: random.Random) -> None:
    """After a power cut, a node starts first, on a new disk. It is stopped before any peer has answered."""
    for one in o.hosts.values():
        one.end()
    o.lose_disk(host)
    host.start("--lost-data")
    until(f"{host} has a store", (host.data / "root").exists)
    host.end(choose.choice((signal.SIGTERM, signal.SIGKILL)))
    for one in choose.sample(list(o.hosts.values()), len(o.hosts)):
        one.start(*["--lost-data"] * (one is host and choose.random() < 0.5))


def overtaken(o: Operator, host: Host, choose: random.Random) -> None:
    """A node restarts twice while a minority is down. After a power cut it has lost its disk, and starts
    with that minority.
    """
    others = choose.sample(o.others(host), len(o.hosts) - 1)
    lagging, rest = others[: len(others) // 2], others[len(others) // 2 :]
    for one in lagging:
        one.end()
    for _ in range(2):
        host.end(signal.SIGTERM)
        host.start()
        o.up(host)
    for one in (host, *rest):
        one.end()
    o.lose_disk(host)
    for one in lagging:
        one.start()
    host.start("--lost-data")
    time.sleep(2)
    for one in rest:
        one.start()


KINDS = (
    replaced, added, resized, marked, mistyped, outlived, rebuilt, restored, refounded, interrupted,
    overtaken,
)  # fmt: skip
