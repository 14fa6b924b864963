"""Common mistakes of operators who start nodes by hand. Each is made, is reported by a node that can detect
it, and is repaired by that node's instructions.

A node that lost data returns in one of two ways, drawn by the seed. The hard one: a minority was down while
writes were acknowledged, and the other nodes that have these writes are away when the node returns. If it
voted as before, the writes would be lost.
"""

from __future__ import annotations

import random
import re
import shutil
import signal
import time
from collections.abc import Callable

from quorate._soak.copies import cloned, ran_apart
from quorate._soak.hosts import Host, Operator, UnmendedError, free_port
from quorate._soak.upkeep import added, forgotten, killed, replaced, restarted, rotated, stopped

Mistake = Callable[[Operator, Host, random.Random], None]
USAGE, FAILED = 2, 4  # how a node ends that must not start as it is, or cannot


def _refused(host: Host, code: int, words: str) -> None:
    """A start that must fail at once, with this message."""
    done = host.run("run")
    if done.returncode != code or words not in done.stderr:
        raise UnmendedError(f"{host} should say '{words}' and end with {code}, not {done.returncode}")


# --- folders that are not as their node left them ---


def _returns(
    o: Operator,
    host: Host,
    choose: random.Random,
    change: Callable[[], object],
    words: str,
    option: str = "",
    heard: bool = False,
) -> None:
    """The node stops, its folder changes, and it returns and reports that. `heard`: only nodes that were up
    can detect it, so they stay up."""
    others = o.others(host)
    choose.shuffle(others)
    few = len(others) // 2 if choose.random() < 0.5 else 0
    behind, rest = others[:few], others[few:]
    away = rest if behind and not heard else []
    for one in behind:
        one.end()
    o.write(host)
    for one in (host, *away):
        one.end()
    change()
    with o.named(host, words):
        host.start(*[option] if option else [])
        for one in behind:
            one.start()
        time.sleep(choose.uniform(0, 2) if away else 0)
        for one in away:
            one.start()


def emptied(o: Operator, host: Host, choose: random.Random) -> None:
    """A disk is lost, and its node started on the new one as usual; then as the node's message says."""

    def change() -> None:
        o.lose_disk(host)
        added = rf"^\[node\.{host.node}\]\n([^[\n].*\n)*added = true"
        if not re.search(added, o.file.read_text("utf-8"), re.MULTILINE):
            _refused(host, USAGE, "run it with --lost-data")  # who joined later need not be told

    _returns(o, host, choose, change, "its disk is empty: it catches up", "--lost-data")


def formatted(o: Operator, host: Host, choose: random.Random) -> None:
    """A disk is lost, and its node formatted as on the first day."""

    def change() -> None:
        o.lose_disk(host)
        host.format()

    _returns(o, host, choose, change, "its data folder was formatted again")


def put_back(o: Operator, host: Host, choose: random.Random) -> None:
    """An old copy of a folder is put back: of a node that was stopped for it, or of one that ran."""
    copy, stopped = host.folder / "copy", choose.random() < 0.5
    if stopped:
        host.end(signal.SIGTERM)
    host.tell(signal.SIGSTOP)  # as a snapshot of a file system finds it
    shutil.copytree(host.data, copy)
    host.tell(signal.SIGCONT)
    if stopped:
        host.start()
    o.steady()

    def change() -> None:
        shutil.rmtree(host.data)
        copy.rename(host.data)

    words = "its data folder (is an old copy|lacks data that this node had acknowledged)"
    _returns(o, host, choose, change, words, heard=True)


def power_cut(o: Operator, host: Host, choose: random.Random) -> None:
    """The power fails, and all disks but the leader's lack their last writes, each another part."""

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
    for one in others:
        if lacking:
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

    _returns(o, host, choose, change, "its data is damaged: ")


def root_removed(o: Operator, host: Host, choose: random.Random) -> None:
    """The file that says which node the folder belongs to is gone."""
    _returns(o, host, choose, (host.data / "root").unlink, "its data is damaged: ")


# --- two processes for one node ---


def unlocked(o: Operator, host: Host, choose: random.Random) -> None:
    """A lock is taken for stale and removed, and the node started once more; then there is a power cut."""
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
    changed = choose.choice(lines[: 3 if max(o.hosts) == len(o.hosts) else 1])  # else the file is none at all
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
    for one in o.others(host):  # none takes part before a majority has the new name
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
    o.bring([forgotten])  # which takes it over by itself


KINDS = (
    emptied, formatted, put_back, log_removed, root_removed, unlocked, moved, line_changed, sessions_changed,
    renamed, readdressed, rekeyed, rotated, killed, restarted, replaced, cloned, ran_apart, stopped, added,
    forgotten, power_cut,
)  # fmt: skip
MISTAKES: dict[str, Mistake] = {kind.__name__: kind for kind in KINDS}
