"""Common mistakes of operators. Each function makes one mistake, waits until a node that can detect it
reports it, and repairs it by that node's instructions.

A node that lost data returns in one of two ways, drawn from the seed. In the hard way, a minority was down
while writes were acknowledged, and the other nodes that have these writes are down when the node returns. If
it voted as before, the writes would be lost.
"""

from __future__ import annotations

import json
import random
import re
import shutil
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from quorate._deploy.remote import connect
from quorate._soak import member_mistakes
from quorate._soak.hosts import PATIENCE, Host, Operator, UnmendedError, end_all, free_port, until
from quorate.errors import OperatingError, QuorateError

Mistake = Callable[[Operator, Host, random.Random], None]
USAGE, FAILED = 2, 4  # exit codes of a node that refuses to start, and of one that cannot


def _refused(host: Host, code: int, words: str) -> None:
    """Starts a node, which must exit at once with this code and message."""
    done = host.run("run")
    if done.returncode != code or words not in done.stderr:
        raise UnmendedError(f"{host} should say '{words}' and end with {code}, not {done.returncode}")


# --- changed data folders ---


def _returns_with_changed_data(
    o: Operator,
    host: Host,
    choose: random.Random,
    change: Callable[[], object],
    words: str,
    option: str = "",
    needs_witnesses: bool = False,
) -> None:
    """Stops the node, calls `change` on its folder, and restarts it. The node must then print `words`.

    With `needs_witnesses`, only nodes that were up can detect the change, so they stay up.
    """
    others = o.others(host)
    choose.shuffle(others)
    few = len(others) // 2 if choose.random() < 0.5 else 0
    lagging, rest = others[:few], others[few:]
    away = rest if lagging and not needs_witnesses else []
    for one in lagging:
        one.end()
    o.write(host)
    for one in (host, *away):
        one.end()
    change()
    with o.named(host, words):
        host.start(*[option] if option else [])
        for one in lagging:
            one.start()
        time.sleep(choose.uniform(0, 2) if away else 0)
        for one in away:
            one.start()


def emptied(o: Operator, host: Host, choose: random.Random) -> None:
    """A disk is lost. Its node is started on the new disk as usual, and then as its message says."""

    def change() -> None:
        o.lose_disk(host)
        added = rf"^\[node\.{host.node}\]\n([^[\n].*\n)*added = true"
        if not re.search(added, o.file.read_text("utf-8"), re.MULTILINE):
            _refused(host, USAGE, "run it with --lost-data")  # a node that joined later needs no flag

    _returns_with_changed_data(o, host, choose, change, "its disk is empty: it catches up", "--lost-data")


def formatted(o: Operator, host: Host, choose: random.Random) -> None:
    """A disk is lost, and its node is formatted as if the cluster were new."""

    def change() -> None:
        o.lose_disk(host)
        host.format()

    _returns_with_changed_data(o, host, choose, change, "its data directory was formatted again")


def put_back(o: Operator, host: Host, choose: random.Random) -> None:
    """An old copy of a data folder is restored. It was taken while the node was stopped, or while it ran."""
    copy, stopped = host.folder / "copy", choose.random() < 0.5
    if stopped:
        host.end(signal.SIGTERM)
    host.tell(signal.SIGSTOP)  # like a file system snapshot
    shutil.copytree(host.data, copy)
    host.tell(signal.SIGCONT)
    if stopped:
        host.start()
    o.steady()

    def change() -> None:
        shutil.rmtree(host.data)
        copy.rename(host.data)

    words = "its data directory (is an old copy|lacks data that this node had acknowledged)"
    _returns_with_changed_data(o, host, choose, change, words, needs_witnesses=True)


def power_cut(o: Operator, host: Host, choose: random.Random) -> None:
    """The power fails. A minority of the disks loses its last writes, each a different amount."""

    def term() -> int:
        return o.remote.status().nodes[host.node - 1].term

    o.lead(host.node)
    led, others = term(), o.others(host)
    for one in others:
        one.tell(signal.SIGSTOP)
        shutil.copytree(one.data, one.folder / "copy")
        one.tell(signal.SIGCONT)
        o.write()
    for one in others:
        one.end()
    time.sleep(0.5)  # until the leader's disk has what the others have acknowledged
    lacking = term() == led  # else another node led meanwhile, and its disk is needed
    host.end()
    losers = others[: len(others) // 2]
    for one in others:
        if lacking and one in losers:
            shutil.rmtree(one.data)
            (one.folder / "copy").rename(one.data)
        else:
            shutil.rmtree(one.folder / "copy")
    choose.shuffle(others)
    few = len(others) // 2  # a majority needs the leader, which alone knows what the others lack
    for started in ([host, *others[:few]], others[few:]):
        for one in started:
            one.start()
        for one in started:
            o.up(one)


def log_removed(o: Operator, host: Host, choose: random.Random) -> None:
    """The newest file of the log is gone."""

    def change() -> None:
        max(host.data.glob("wal-*")).unlink()

    _returns_with_changed_data(o, host, choose, change, "its data is damaged: ")


def root_removed(o: Operator, host: Host, choose: random.Random) -> None:
    """The file that says which node the folder belongs to is gone."""
    _returns_with_changed_data(o, host, choose, (host.data / "root").unlink, "its data is damaged: ")


# --- two processes for one node ---


def unlocked(o: Operator, host: Host, choose: random.Random) -> None:
    """A lock file is removed as stale, and the node is started a second time. Then the power fails."""
    (host.data / "lock").unlink()
    if choose.random() < 0.5:
        _refused(host, FAILED, "another process uses it")
    else:
        o.readdress(host.node, host.file)
        _refused(host, FAILED, "in use by another node or process")
        o.bring([host])
    for one in o.hosts.values():
        one.end()
    for one in o.hosts.values():
        one.start()


def moved(o: Operator, host: Host, choose: random.Random) -> None:
    """A node moves to another host, some other nodes do not learn of it, and the old host starts it again."""
    others = o.others(host)
    host.end(signal.SIGTERM)
    new = o.move(host)
    new.start()
    o.up(new)
    o.take_over(choose.sample(others, choose.randint(0, len(others))))
    with o.named(host, "another process runs as this node"):
        host.start()
    new.end()
    host.end(signal.SIGTERM)
    shutil.rmtree(host.data)
    new.start()
    o.take_over(others)


# --- files that differ ---


def line_changed(o: Operator, host: Host, choose: random.Random) -> None:
    """A line of the file that decides the nodes' answers is changed: on one host, or on all."""
    hosts = [host] if choose.random() < 0.7 else list(o.hosts.values())
    more = f'[node.{len(o.hosts) + 1}]\nendpoint = "tcp://127.0.0.1:{free_port()}"'
    lines = ('machine = "register"', 'quorum = "two-thirds"', more)
    # After a change of members, the other lines would make the file invalid.
    changed = choose.choice(lines[: 1 if o.members_changed else 3])
    for one in hosts:
        one.end(signal.SIGTERM)
        o.add(changed, one.file)
        _refused(one, USAGE, "but the data in")
    o.bring(hosts)
    for one in hosts:
        one.start()


def sessions_changed(o: Operator, host: Host, choose: random.Random) -> None:
    """Another number of sessions, at first on one host: it applies once all hosts have the file."""
    host.end(signal.SIGTERM)
    o.set_sessions(choose.randint(50, 5000))
    o.bring([host])
    with o.named(host, "applies when the cluster files of all nodes have it"):
        host.start()
    with o.named(host, "applies from now on"):
        o.take_over(o.others(host))


def renamed(o: Operator, host: Host, choose: random.Random) -> None:
    """The cluster gets another name, at first on one host."""
    o.rename()
    host.end(signal.SIGTERM)
    o.bring([host])
    with o.named(host, "runs with the cluster's name"):
        host.start()
    for one in o.others(host):  # no node serves until a majority has the new name
        o.bring([one])
        one.end(signal.SIGTERM)
        one.start()


def readdressed(o: Operator, host: Host, choose: random.Random) -> None:
    """A node gets another port, and one other node does not learn of it."""
    *told, forgotten = choose.sample(o.others(host), len(o.hosts) - 1)
    host.end(signal.SIGTERM)
    o.readdress(host.node)
    o.bring([host])
    with o.named(forgotten, f"n{host.node} reports its address as .*: copy the new file here"):
        host.start()
        o.take_over(told)
    o.take_over([forgotten])


def rekeyed(o: Operator, host: Host, choose: random.Random) -> None:
    """A node gets another key, and one other node does not learn of it."""
    *told, forgotten = choose.sample(o.others(host), len(o.hosts) - 1)
    o.rekey(host.node)
    o.bring([host, *told])
    host.end(signal.SIGTERM)
    with o.named(host, f"n{forgotten.node} refuses this node's key"):
        host.start()
    o.bring([forgotten])  # the node reloads the file by itself


def revoked(o: Operator, host: Host, choose: random.Random) -> None:
    """A client is deleted from a file that also has a change for which the nodes must be restarted."""
    text = o.file.read_text("utf-8")
    old, new = choose.choice(
        (
            ('name = "', 'name = "other-'),
            ("[options]", 'data = "other"\n[options]'),
            ("127.0.0.1", "localhost"),
        )
    )

    def writes() -> bool:
        with suppress(QuorateError):
            return bool(guest.propose("guest", timeout=1))
        return False

    def all_name_it() -> bool:
        nodes = o.remote.status().nodes
        return all("restart it to apply" in nodes[node - 1].warning for node in o.hosts)

    o.add('[client.guest]\nrole = "write"', o.file)
    o.bring(o.hosts.values())
    with o.connect("guest") as guest:
        until("the guest writes", writes)
        for one in o.hosts.values():
            o.save(text.replace(old, new), one.file)
        until("the status names what waits", all_name_it)
        if writes():
            raise UnmendedError("a revoked key still writes")
    (o.folder / "keys" / "guest.key").unlink()
    o.save(text, o.file)
    o.bring(o.hosts.values())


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
        o.command("wait")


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
            with suppress(OperatingError):  # if a node answers late, the next poll repeats the request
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


# --- copied hosts ---


def _disk_images(o: Operator, hosts: list[Host], folder: Path) -> list[Host]:
    """Copies the hosts' disks at one moment."""
    copies = [Host(folder / f"n{host.node}", host.node) for host in hosts]
    for host in o.hosts.values():
        host.tell(signal.SIGSTOP)
    for host, copy in zip(hosts, copies, strict=True):
        shutil.copytree(host.folder, copy.folder, ignore=shutil.ignore_patterns("said", "node.log*", "copy"))
    for host in o.hosts.values():
        host.tell(signal.SIGCONT)
    return copies


def cloned(o: Operator, host: Host, choose: random.Random) -> None:
    """Images of some hosts boot with the cluster's own file. No node reaches them, but they reach all."""
    folder = o.folder / f"clones-{free_port()}"
    copies = _disk_images(o, [host, *choose.sample(o.others(host), choose.randrange(len(o.hosts)))], folder)
    try:
        for copy in copies:
            bind = f'bind = "tcp://127.0.0.1:{free_port()}"\n'
            text = re.sub("(?m)^endpoint", f"{bind}endpoint", copy.file.read_text("utf-8"))
            copy.file.write_text(text, encoding="utf-8")
            copy.start()
        until(f"the clone of {host} waits", lambda: copies[0].said("another process runs as this node"))
        o.write()
        if choose.random() < 0.5:
            host.end()
            host.start()
            o.up(host)
    finally:
        end_all(copies)
    shutil.rmtree(folder)


def ran_apart(o: Operator, host: Host, choose: random.Random) -> None:
    """Images of all hosts become a staging cluster. Later, one of its disks replaces a failed one."""
    folder = o.folder / f"staging-{free_port()}"
    copies = _disk_images(o, list(o.hosts.values()), folder)
    text = o.file.read_text("utf-8")  # the hosts' own files may lack members that were added
    text = re.sub(r"127\.0\.0\.1:\d+", lambda _: f"127.0.0.1:{free_port()}", text)
    try:
        for copy in copies:
            copy.file.write_text(text, encoding="utf-8")
            copy.start()
        with connect(copies[0].file, key=o.folder / "keys" / "operator.key") as remote:
            writes = choose.choice((3, 300, 1000))  # the last is more than the nodes keep in their logs
            for i in range(writes):
                remote.put("staging", str(i), timeout=PATIENCE)
            last = remote.propose("the last", timeout=PATIENCE).index
            until("staging is alike", lambda: all(n.applied >= last for n in remote.status().nodes if n.up))
    finally:
        end_all(copies)
    o.write(host)
    host.end()
    shutil.rmtree(host.data)
    shutil.copytree(folder / f"n{host.node}" / "data" / f"n{host.node}", host.data)
    with o.named(host, "a copy of the cluster ran on its own"):
        host.start()
    o.write()
    host.end()
    o.lose_disk(host)
    host.start("--lost-data")
    shutil.rmtree(folder)


KINDS = (
    emptied, formatted, put_back, log_removed, root_removed, unlocked, moved, line_changed, sessions_changed,
    renamed, readdressed, rekeyed, rotated, killed, restarted, cloned, ran_apart, stopped, forgotten,
    power_cut, revoked, *member_mistakes.KINDS,
)  # fmt: skip
MISTAKES: dict[str, Mistake] = {kind.__name__: kind for kind in KINDS}
