"""Directories of a copy that only lineages reveal: the starts and the terms give no evidence."""

from __future__ import annotations

import re
import shutil
import signal
import struct
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, suppress
from pathlib import Path

import pytest
from live_support import ByHand, eventually, ports
from quorate.remote import node_command

pytestmark = pytest.mark.slow
PROTOCOLS = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
SNAPSHOTS = ("snapshot_threshold = 20", "snapshot_keep = 0")
REFUSED, UNCHECKED = "a copy of the cluster ran on its own", "it joins unchecked"
NO_LOSS = "No acknowledged write is lost"
Make = Callable[..., ByHand]


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as clusters:
        yield clusters


@pytest.fixture
def make(tmp_path: Path, stack: ExitStack) -> Make:
    """Starts a production cluster, and writes its first keys."""

    def made(protocol: str = "raft", *options: str) -> ByHand:
        (tmp_path / "production").mkdir()
        more = (f'protocol = "{protocol}"', "[options]", *options)
        hand = stack.enter_context(closing(ByHand(tmp_path / "production", more=more)))
        write(hand, "before", 5)
        return hand

    return made


def data(hand: ByHand, node: int) -> Path:
    return hand.folder / "data" / f"n{node}"


def recorded(hand: ByHand, node: int) -> range:
    """The entries that the node's file `lineage` covers."""
    with suppress(FileNotFoundError):
        after, last = struct.unpack_from("<2Q", (data(hand, node) / "lineage").read_bytes(), 16)
        return range(after + 1, last + 1)
    return range(0)


def settle(hand: ByHand) -> None:
    """Waits until each running node has applied the leader's log, and has recorded that from entry 1 on."""

    def settled() -> bool:
        nodes = [n for n in r.status().nodes if n.node in hand.running]
        last = max(n.last for n in nodes)
        current = all(n.ready and n.pid == hand.running[n.node].pid and n.applied == last for n in nodes)
        return current and all(recorded(hand, n.node) == range(1, last + 1) for n in nodes)

    with hand.connect() as r:
        assert eventually(settled), (r.status(), [recorded(hand, node) for node in hand.running])


def write(hand: ByHand, value: str, keys: int) -> None:
    with hand.connect() as r:
        for key in range(keys):
            r.put(f"k{key}", value)
    settle(hand)


def read(hand: ByHand) -> str | None:
    with hand.connect() as r:
        return r.get("k0")


def stop(hand: ByHand, *nodes: int) -> None:
    for node in nodes or list(hand.running):
        hand.kill(node)


def restart(hand: ByHand, *nodes: int) -> None:
    """Only these nodes run afterwards, in a new term."""
    stop(hand)
    for node in nodes:
        hand.start(node)
    settle(hand)


def copy(hand: ByHand, stack: ExitStack) -> ByHand:
    """A stopped copy of all directories, with endpoints of its own."""
    staging, free = ByHand.__new__(ByHand), ports(3)
    staging.folder, staging.running = hand.folder.with_name("staging"), {}
    staging.file = staging.folder / hand.file.name
    hand.pause()
    shutil.copytree(hand.folder, staging.folder, ignore=shutil.ignore_patterns("*.err"))
    for process in hand.running.values():
        process.send_signal(signal.SIGCONT)
    text = re.sub(r"(?<=127\.0\.0\.1:)\d+", lambda _: str(free.pop()), hand.file.read_text("utf-8"))
    staging.file.write_text(text, "utf-8")
    return stack.enter_context(closing(staging))


def put_in(hand: ByHand, node: int, directory: Path) -> None:
    shutil.rmtree(data(hand, node))
    shutil.copytree(directory, data(hand, node))


def start_quietly(hand: ByHand, *nodes: int) -> None:
    """These nodes take part, and hold no election."""
    usual = hand.file
    hand.file = usual.with_name("quiet.toml")
    hand.file.write_text(
        usual.read_text("utf-8").replace("[options]", '[options]\nelection_timeout = "1h"'), "utf-8"
    )
    for node in nodes:
        hand.start(node)
    hand.file = usual
    with hand.connect() as r:
        assert eventually(lambda: all(n.up for n in r.status().nodes if n.node in nodes))


def outdate(hand: ByHand) -> None:
    """Gives n1 and n2 more starts than their copies have had. Only they run afterwards."""
    for _ in range(2):
        stop(hand)
        start_quietly(hand, 1, 2)
    restart(hand, 1, 2)


def catch_up_by_snapshot(hand: ByHand, node: int, value: str) -> None:
    """The node misses the beginning of a term, and the others compact that part of their logs."""
    restart(hand, *{1, 2, 3} - {node})
    write(hand, value, 70)
    with hand.connect() as r:
        missed = recorded(hand, node).stop
        assert eventually(lambda: all(r.node(other).first > missed for other in hand.running))
    hand.start(node)
    settle(hand)


def is_refused(hand: ByHand, node: int) -> bool:
    """Starts the node, and waits for its decision."""

    def decided() -> bool:
        status = r.status().nodes[node - 1]
        seen.append(status.up)
        return status.pid == hand.running[node].pid and (status.up or REFUSED in status.why_down)

    seen: list[bool] = []
    hand.start(node)
    with hand.connect() as r:
        assert eventually(decided), hand.said(node)
    return not seen[-1]


def run_briefly(hand: ByHand, stack: ExitStack) -> ByHand:
    """Returns a stopped copy that has changed one key."""
    staging = copy(hand, stack)
    restart(staging, 1, 2, 3)
    write(staging, "staging", 1)
    stop(staging)
    return staging


def rebuild(hand: ByHand, *directories: Path) -> tuple[int, str]:
    file = hand.folder / "new.toml"
    file.write_text(hand.file.read_text("utf-8").replace('"orders"', '"orders-2"\ndata = "new"'), "utf-8")
    shutil.rmtree(hand.folder / "new", ignore_errors=True)
    command = [node_command("check", hand.file, 1)[0], "rebuild", file, *directories, "--yes"]
    done = subprocess.run(command, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


# ---- starts ----


@PROTOCOLS
@pytest.mark.parametrize("snapshot", ["copy", "peer"])
def test_a_snapshot_does_not_hide_a_copy(make: Make, stack: ExitStack, protocol: str, snapshot: str) -> None:
    """The copy's n3, or the only peer that answers it, has caught up by a snapshot."""
    hand = make(protocol, *SNAPSHOTS)
    staging = copy(hand, stack)
    if snapshot == "copy":
        catch_up_by_snapshot(staging, 3, "staging")
    else:
        restart(staging, 1, 2, 3)
        write(staging, "staging", 1)
        restart(hand, 1, 2, 3)
        catch_up_by_snapshot(hand, 1, "after")
    stop(staging)
    outdate(hand)
    write(hand, "after", 1)
    stop(hand)
    put_in(hand, 3, data(staging, 3))
    hand.start(1)
    assert is_refused(hand, 3)
    hand.start(2)
    assert read(hand) == "after"
    stop(hand)
    code, said = rebuild(hand, data(hand, 1), data(hand, 2), data(staging, 3))
    assert code and "differs since entry" in said


@PROTOCOLS
def test_two_leaders_of_one_term_are_told_apart(tmp_path: Path, stack: ExitStack, protocol: str) -> None:
    """A single node elects itself in the same term, at the same entry, in both clusters. No client writes."""
    (tmp_path / "production").mkdir()
    hand = stack.enter_context(closing(ByHand(tmp_path / "production", 1, (f'protocol = "{protocol}"',))))
    write(hand, "before", 1)
    stop(hand)
    staging = copy(hand, stack)
    for cluster in (hand, staging):
        restart(cluster, 1)
        stop(cluster)
    code, said = rebuild(hand, data(hand, 1), data(staging, 1))
    assert code and "differs since entry" in said


@PROTOCOLS
def test_a_copy_with_one_write_is_refused(make: Make, stack: ExitStack, protocol: str) -> None:
    hand = make(protocol)
    staging = run_briefly(hand, stack)
    outdate(hand)
    write(hand, "after", 1)
    stop(hand, 2)
    put_in(hand, 3, data(staging, 3))
    assert is_refused(hand, 3)
    hand.start(2)
    assert read(hand) == "after"


def refuse(hand: ByHand, stack: ExitStack) -> None:
    """n1 and n2 refuse a copy as n3, although their lineages do not conflict. Then all nodes stop."""
    stop(hand)
    put_in(hand, 3, data(run_briefly(hand, stack), 3))
    start_quietly(hand, 1, 2)
    assert is_refused(hand, 3)
    assert eventually(lambda: (data(hand, 3) / "doubted").read_text("utf-8").count('"node"') == 2)
    stop(hand)


def test_a_doubt_outlasts_the_directories_of_its_objectors(make: Make, stack: ExitStack) -> None:
    """n1 and n2 lose their disks. Their empty directories compare nothing, so they lift no doubt."""
    hand = make()
    refuse(hand, stack)
    (hand.folder / "n3.err").unlink()
    for node in (1, 2):
        shutil.rmtree(data(hand, node))
        hand.start(node, "--lost-data")
    assert is_refused(hand, 3)
    assert eventually(lambda: REFUSED in hand.said(3))  # it logs that once its peers have had time to answer
    assert (data(hand, 3) / "doubted").exists()


@PROTOCOLS
def test_a_doubt_ends_when_the_objector_has_its_own_directory_again(
    make: Make, stack: ExitStack, protocol: str
) -> None:
    """n3 has missed a start of n1 and a write, so it cannot vouch for n1. n2 stays down."""
    hand = make(protocol)
    staging = run_briefly(hand, stack)
    restart(hand, 1, 2, 3)
    restart(hand, 1, 2)
    write(hand, "after", 1)
    stop(hand)
    own = shutil.copytree(data(hand, 3), hand.folder / "own")
    put_in(hand, 3, data(staging, 3))
    hand.start(3)
    assert is_refused(hand, 1)
    stop(hand)
    put_in(hand, 3, own)
    restart(hand, 1, 3)
    assert read(hand) == "after" and not (data(hand, 1) / "doubted").exists()


def test_running_nodes_say_that_they_conflict(make: Make, stack: ExitStack) -> None:
    """n2 is paused while the copy starts as n3, and n1 knows too little to object."""
    hand = make()
    stop(hand)
    staging = copy(hand, stack)
    for cluster, value in ((staging, "staging"), (hand, "after")):
        restart(cluster, 2, 3)
        write(cluster, value, 1)
        stop(cluster)
    start_quietly(hand, 2, 3)
    hand.pause(2)
    stop(hand, 3)
    put_in(hand, 3, data(staging, 3))
    start_quietly(hand, 1, 3)
    hand.running[2].send_signal(signal.SIGCONT)
    with hand.connect() as r:
        for node, peer in ((2, 3), (3, 2)):
            words = f"its data differs from n{peer} since entry"
            assert eventually(lambda node=node, words=words: words in r.node(node).warning), r.status()
        assert "--lost-data" in r.node(2).warning
        stop(hand, 3)
        assert eventually(lambda: "differs" not in r.node(2).warning)


def test_a_refused_copy_stays_out_of_later_terms(make: Make, stack: ExitStack) -> None:
    hand = make()
    refuse(hand, stack)
    outdate(hand)
    write(hand, "after", 1)
    stop(hand, 2)
    assert is_refused(hand, 3)
    hand.start(2)
    assert read(hand) == "after"


@PROTOCOLS
@pytest.mark.parametrize("names", ["whole", "missing", "short"])
def test_an_old_directory_of_a_member_is_vouched_for(
    make: Make, stack: ExitStack, protocol: str, names: str
) -> None:
    """No peer knows its last start, but they know its last reign. One side's file `named` is enough."""
    hand = make(protocol, *SNAPSHOTS)
    backup = copy(hand, stack)
    restart(hand, 1, 2, 3)
    write(hand, "after", 70)
    stop(hand, 3)
    put_in(hand, 3, data(backup, 3))
    named = data(hand, 3) / "named"
    if names == "missing":
        named.unlink()
    if names == "short":
        named.write_bytes(named.read_bytes()[:11])
    assert not is_refused(hand, 3)
    settle(hand)
    assert UNCHECKED not in hand.said(3)
    stop(hand, 1)
    assert read(hand) == "after"


def test_a_node_that_nobody_can_check_joins_and_says_so(make: Make) -> None:
    """n2 was down during the last start and the last writes of n1, and is the only peer that answers."""
    hand = make()
    restart(hand, 1, 3)
    write(hand, "after", 1)
    assert UNCHECKED not in hand.said(1)
    restart(hand, 1, 2)
    assert read(hand) == "after"
    assert hand.said(1).count(UNCHECKED) == 1 and UNCHECKED not in hand.said(2)


@PROTOCOLS
def test_a_copy_that_got_in_gets_no_vote_from_a_node_that_can_tell(
    make: Make, stack: ExitStack, protocol: str
) -> None:
    """Only the empty n2 answers the copy, which has the best log. n1 starts while the copy is paused."""
    hand = make(protocol)
    stop(hand)
    staging = copy(hand, stack)
    restart(hand, 1, 3)
    write(hand, "after", 1)
    with hand.connect() as r:
        term = r.node(1).term
    stop(hand)
    with staging.connect() as s:
        while not staging.running or s.node(1).term <= term:
            restart(staging, 1, 3)
    write(staging, "staging", 30)
    stop(staging)
    put_in(hand, 3, data(staging, 3))
    shutil.rmtree(data(hand, 2))
    hand.start(2, "--lost-data")
    assert not is_refused(hand, 3) and UNCHECKED in hand.said(3)
    hand.pause(3)
    start_quietly(hand, 1)
    (hand.folder / "n1.err").write_text("")
    with hand.connect() as r:
        last = r.node(1).last
        hand.running[3].send_signal(signal.SIGCONT)
        assert eventually(lambda: "messages rejected" in hand.said(1))
        assert r.node(1).last == last


# ---- rebuild ----


def test_rebuild_passes_over_a_refused_directory(make: Make, stack: ExitStack) -> None:
    hand = make()
    refuse(hand, stack)
    n1, n2, n3 = (data(hand, node) for node in (1, 2, 3))
    code, said = rebuild(hand, n3, n1, n2)
    assert not code and NO_LOSS in said and "other nodes have refused its data" in said
    assert f"starts from the data in {n3}" not in said
    code, said = rebuild(hand, n3, n1)
    assert not code and NO_LOSS not in said and f"starts from the data in {n1}" in said
    code, said = rebuild(hand, n3)
    assert not code and NO_LOSS not in said and "other nodes have refused its data" in said
    shutil.rmtree(n1)
    subprocess.run(hand.command("format", 1), check=True, capture_output=True)
    code, said = rebuild(hand, n3, n1)
    assert code and "pass only that directory" in said


def test_rebuild_notices_a_term_that_the_majority_never_had(make: Make, stack: ExitStack) -> None:
    """The cluster has stood still since it was copied, so the copy's log only looks longer."""
    hand = make()
    stop(hand)
    staging = run_briefly(hand, stack)
    code, said = rebuild(hand, data(hand, 1), data(hand, 2), data(staging, 3))
    assert not code and NO_LOSS not in said and "too few of the other directories know" in said


@pytest.mark.parametrize("options", [(), SNAPSHOTS], ids=["in the log", "in a snapshot"])
def test_rebuild_claims_nothing_for_entries_that_the_chosen_log_lacks(
    make: Make, stack: ExitStack, options: tuple[str, ...]
) -> None:
    """A kill has left n3's lineage as it was before the last writes, so the copy's does not conflict."""
    hand = make("raft", *options)
    staging, lineage = copy(hand, stack), data(hand, 3) / "lineage"
    before = lineage.read_bytes()
    write(hand, "after", 5)
    stop(hand)
    lineage.write_bytes(before)
    restart(staging, 1, 2, 3)
    write(staging, "staging", 70)
    stop(staging)
    assert NO_LOSS not in rebuild(hand, data(hand, 3), data(staging, 1))[1]


def test_rebuild_says_what_it_could_not_compare(make: Make) -> None:
    """n3 lags behind the others' logs. Only lineages with names show that it has the same history."""
    hand = make("raft", *SNAPSHOTS)
    restart(hand, 1, 2)
    write(hand, "after", 70)
    with hand.connect() as r:
        assert eventually(lambda: r.node(1).first > recorded(hand, 3).stop)
    stop(hand)
    n1, n2, n3 = (data(hand, node) for node in (1, 2, 3))
    assert NO_LOSS in rebuild(hand, n1, n3)[1]
    for directory in (n1, n2, n3):
        (directory / "named").unlink()
    code, said = rebuild(hand, n1, n3)
    assert not code and NO_LOSS not in said
    assert f"The history in {n3} could not be compared with that in {n1}." in said
