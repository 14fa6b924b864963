"""Data of any release opens completely, and nodes of the last release form one cluster with today's."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tarfile
import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import closing, suppress
from pathlib import Path

import large_scans
import pytest
import quorate as q
import rolling
from checkout import ROOT
from coded_nodes import EARLIER, UNSAVABLE, Coded, lua, python, with_0_11
from live_support import PATIENCE, ByHand, by_hand, eventually, ports, transfer
from quorate.remote import node_command

ARCHIVES = sorted((ROOT / "tests/released").glob("*.tar.xz"))


@pytest.fixture(scope="module", params=ARCHIVES, ids=lambda path: path.name.removesuffix(".tar.xz"))
def stored(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """One node's directory, a capture, a run, a plan, histories and detectors of that release."""
    folder = tmp_path_factory.mktemp("stored")
    with tarfile.open(request.param) as archive:
        archive.extractall(folder)
    file = folder / "cluster.toml"  # it has no keys
    file.write_text(file.read_text("utf-8").replace("[cluster]", "[cluster]\ninsecure = true"), "utf-8")
    return folder


def quorate(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, "-m", "quorate", *map(str, words)], capture_output=True, text=True)


@pytest.mark.slow
def test_the_data_of_a_node_by_hand(stored: Path) -> None:
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    file = stored / "cluster.toml"
    text = file.read_text(encoding="utf-8")
    file.write_text(re.sub(r":\d+\"", f':{ports(1)[0]}"', text), encoding="utf-8")
    for life in range(2):  # the second start finds what the first one added to the folder
        with subprocess.Popen(node_command("run", file, 1)) as process:
            try:
                with q.connect(file) as r:
                    r.wait_leader(PATIENCE)
                    assert [r.get(f"k{i}") for i in range(5)] == [f"v{45 + i}" for i in range(5)]
                    assert r.get("log") == "ab" + life * "c"
                    r.append("log", "c")
            finally:
                process.terminate()
        assert process.returncode == 0


@pytest.mark.slow
def test_the_data_of_a_node_is_rebuilt(stored: Path, tmp_path: Path) -> None:
    """The data is rebuilt into a cluster of three. Before that, a file with another machine is refused, and
    leaves no trace.
    """
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    shutil.copytree(stored / "data", tmp_path / "data")
    # in today's format, if another test has run
    (tmp_path / "data" / "n1" / "member").unlink(missing_ok=True)
    file, text = tmp_path / "cluster.toml", (stored / "cluster.toml").read_text(encoding="utf-8")
    file.write_text(text.replace("[options]", 'machine = "register"\n[options]'), encoding="utf-8")
    refused = subprocess.run(node_command("run", file, 1), capture_output=True, text=True, timeout=PATIENCE)
    assert refused.returncode == 2 and "was created with another cluster file: the snapshot" in refused.stderr

    nodes = "".join(f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{p}"\n' for i, p in enumerate(ports(3), 1))
    old = (tmp_path / "data").rename(tmp_path / "old") / "n1"
    program = node_command("check", file, 1)[0]
    for machine, code, why in (
        ("register", 4, "the snapshot does not belong to a register"),
        ("kv", 0, "do not say how many nodes there were"),
    ):
        settings = f'name = "orders-2"\ninsecure = true\nmachine = "{machine}"'
        file.write_text(f"[cluster]\n{settings}\n{nodes}", encoding="utf-8")
        made = subprocess.run([program, "rebuild", file, old, "--yes"], capture_output=True, text=True)
        assert (made.returncode, why in made.stdout + made.stderr) == (code, True), made
    running = [subprocess.Popen(node_command("run", file, node)) for node in (1, 2, 3)]
    try:
        with q.connect(file) as r:
            r.wait_leader(PATIENCE)
            assert r.get("k4") == "v49" and (r.get("log") or "").startswith("ab")
    finally:
        for process in running:
            process.terminate()
            process.wait(PATIENCE)


def test_a_capture(stored: Path) -> None:
    """An old capture replays, or the report names the version that captured it."""
    replayed = q.replay(stored / "capture")
    assert replayed.gaps == 0
    if replayed.verdict != "ok":
        assert replayed.verdict == "unknown", replayed
        assert "it was captured by Quorate " in str(replayed)
        assert quorate("replay", stored / "capture").returncode == 3


@pytest.mark.slow
def test_a_run_a_plan_and_histories(stored: Path) -> None:
    def replays(path: Path) -> bool:
        """The run file still shows its violation, or the replay says that the protocol has changed since."""
        done = quorate("replay", path)
        return done.returncode == 1 or "another version of Quorate" in done.stderr

    assert replays(stored / "run.json")
    run = (stored / "run.json").read_text(encoding="utf-8")
    (stored / "windows.json").write_text(run, encoding="utf-16")
    assert replays(stored / "windows.json")
    plan = q.Plan.load(stored / "plan.json")
    assert len(plan) == 2
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.apply(plan)
        c.run(1)
    for name in ("history.edn", "history.json"):
        history = q.History.load(stored / name)
        assert len(history) >= 10
        assert history.check().ok


def test_saved_detectors(stored: Path) -> None:
    saved = sorted(stored.glob("*.detector"))
    assert len(saved) > 3
    for path in saved:
        detector = q.Detector.load(path.read_bytes())
        assert not detector.suspected(49.5), path.name
        assert detector.suspected(1000) or path.stem == "polling", path.name  # which waits for its polls


# ---- rolling upgrades ----

with_source = pytest.mark.skipif(not EARLIER, reason="QUORATE_EARLIER_SOURCE names no built checkout")
OFTEN = ("snapshot_threshold = 10", "snapshot_keep = 0")


class Mixed(ByHand):
    """Nodes of which some run an earlier release's program."""

    earlier = os.environ.get("QUORATE_EARLIER_NODE", "")

    def __init__(self, folder: Path, nodes: int = 3, more: tuple[str, ...] = ()) -> None:
        self.old = {1, 2, 3}
        super().__init__(folder, nodes, more)

    def command(self, verb: str, node: int, *options: str) -> Sequence[str]:
        words = super().command(verb, node, *options)
        return [self.earlier, *words[1:]] if node in self.old else words


@pytest.fixture
def mixed(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[ByHand]:
    if not Mixed.earlier:
        pytest.skip("QUORATE_EARLIER_NODE names no quorate-node of an earlier release")
    protocol = getattr(request, "param", "raft")
    yield from by_hand(tmp_path, (f'protocol = "{protocol}"',), Mixed)


EARLIER_CLIENT = """
import select, sys, quorate as q
with q.connect("cluster.toml", key="keys/bob.key") as r:
    count = 0
    while not count or not select.select([sys.stdin], [], [], 0)[0]:
        r.append("earlier", ".")
        count += 1
        assert len(r.get("earlier")) == count
"""


@pytest.fixture
def earlier_client(mixed):
    """If QUORATE_EARLIER_SOURCE names a built checkout, its client writes and reads during the test."""
    if not EARLIER:
        yield
        return
    command = [f"{EARLIER}/.venv/bin/python", "-c", EARLIER_CLIENT]
    with subprocess.Popen(command, cwd=mixed.folder, stdin=subprocess.PIPE) as client:
        yield
    assert client.returncode == 0


@pytest.mark.slow
@pytest.mark.usefixtures("earlier_client")
@pytest.mark.parametrize("mixed", ["raft", "multi-paxos"], indirect=True)
def test_an_upgrade_node_by_node_and_back(mixed: Mixed) -> None:
    """Under load: no write is lost, all nodes count as up again, and no node reports another version."""
    written: list[int] = []
    done = threading.Event()

    def write() -> None:
        with mixed.connect() as r:
            while not done.is_set():
                r.put("count", str(len(written) + 1), timeout=PATIENCE)
                r.append("all", ".", timeout=PATIENCE)
                written.append(len(written) + 1)

    def whole(r: q.Remote) -> bool:
        nodes = r.status().nodes
        applied = max(n.applied for n in nodes)
        return all(n.up and n.pid == mixed.running[n.node].pid and n.applied > applied - 100 for n in nodes)

    writer = threading.Thread(target=write)
    with mixed.connect() as r:
        r.wait_leader(PATIENCE)
        writer.start()
        try:
            for node, old in [(1, False), (2, False), (3, False), (3, True), (1, True), (2, True)]:
                before = len(written)
                assert mixed.kill(node, 15) == 0, mixed.said(node)
                (mixed.old.add if old else mixed.old.discard)(node)
                mixed.start(node)
                assert eventually(lambda: whole(r)), f"{r.status()}\n{mixed.said(node)}"
                assert eventually(lambda before=before: len(written) > before + 20)
        finally:
            done.set()
            writer.join()
        time.sleep(0.3)  # what is shown is a tenth of a second old
        assert "another version" not in str(r.status())
        assert not any("its data differs" in mixed.said(node) for node in (1, 2, 3))
        assert r.get("count") == str(len(written))
        assert len(r.get("all") or "") >= len(written)


@pytest.mark.slow
@with_source
@rolling.loads
@pytest.mark.parametrize("machine", [None, *rolling.MACHINES], ids=lambda one: getattr(one, "__name__", "kv"))
def test_wait_passes_each_step_of_an_upgrade_and_back(tmp_path, machine, busy) -> None:
    if machine:
        code = rolling.source_of(machine)
        nodes = Coded(tmp_path, code, nodes=3, options=rolling.OPTIONS, old=(1, 2, 3))
    else:
        nodes = Mixed(tmp_path, more=("[options]", *rolling.OPTIONS))
    with closing(nodes):
        texts = rolling.roll(nodes, machine, busy, 2, lambda n: nodes.old.symmetric_difference_update({n}))
    assert not any("; but" in text for text in texts), texts


EARLIER_SCAN = """
import quorate as q
with q.connect("cluster.toml", key="keys/bob.key") as r:
    assert len(r.scan(timeout=60)) == 14
"""


@pytest.mark.slow
def test_large_scans_are_whole_in_each_stage_of_an_upgrade(mixed: Mixed) -> None:
    """A leader of the last release keeps no state for a scan, so a busy store may give an error there."""
    with mixed.connect() as r:
        r.wait_leader(PATIENCE)
        large_scans.fill(r)
        for node in (None, 1, 2, 3):
            if node:
                assert mixed.kill(node, 15) == 0, mixed.said(node)
                mixed.old.discard(node)
                mixed.start(node)
            assert large_scans.is_whole(r.scan(timeout=PATIENCE))
            with large_scans.busy(r.client()):
                try:
                    assert large_scans.is_whole(r.scan(timeout=PATIENCE))
                except q.FailedError as error:
                    assert mixed.old and "earlier release" in str(error)
    if EARLIER:
        subprocess.run([f"{EARLIER}/.venv/bin/python", "-c", EARLIER_SCAN], cwd=mixed.folder, check=True)


@pytest.mark.slow
def test_locks_exclude_each_other_during_an_upgrade_and_back(mixed: Mixed) -> None:
    """No lock is released, and each passes from one leader to another before it expires."""
    with mixed.connect() as r:
        r.wait_leader(PATIENCE)
        held = r.lock("door", ttl=1, timeout=PATIENCE)
        for node in (1, 2, 3, 3, 1, 2):
            assert mixed.kill(node, 15) == 0, mixed.said(node)
            mixed.old ^= {node}
            mixed.start(node)
            assert eventually(
                lambda node=node: r.node(node).up and r.node(node).pid == mixed.running[node].pid
            )
            for leader in (1, 2, 3):
                with suppress(q.OperatingError):  # the node may still catch up
                    r.transfer(leader, PATIENCE)
                before, held = held, r.lock("door", ttl=1, timeout=PATIENCE)
                assert not before.held and held.token > before.token


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*ignores the value")
@pytest.mark.parametrize(
    "protocol", ["primary-backup", "chain-replication", "paxos", "benor", "floodset", "2pc", "bully", "ring"]
)
def test_other_protocols_serve_in_each_stage_of_an_upgrade(tmp_path: Path, protocol: str) -> None:
    if not Mixed.earlier:
        pytest.skip("QUORATE_EARLIER_NODE names no quorate-node of an earlier release")
    busy = {"floodset": 'bound = "200ms"', "chain-replication": 'failure_timeout = "1s"'}.get(protocol, "")
    mixed = Mixed(tmp_path, more=(f'protocol = "{protocol}"', "[options]", busy))
    try:
        with mixed.connect() as r:
            for node in (1, 2, 3):
                r.propose(f"before n{node}", timeout=PATIENCE)
                assert mixed.kill(node, 15) == 0, mixed.said(node)
                mixed.old.discard(node)
                mixed.start(node)
                assert eventually(lambda n=node: r.node(n).up and r.node(n).pid == mixed.running[n].pid)
                assert eventually(lambda n=node: r.node(n).role != "recovering")
            r.propose("after", timeout=PATIENCE)
    finally:
        mixed.close()


@pytest.mark.slow
@pytest.mark.parametrize("old", [{3}, {1, 2}], ids=["earlier", "present"])
@pytest.mark.parametrize("mixed", ["raft", "multi-paxos"], indirect=True)
def test_a_node_of_one_release_catches_up_with_those_of_the_other(mixed: Mixed, old: set[int]) -> None:
    with mixed.connect() as r:
        r.put("a", "kept", timeout=PATIENCE)
        assert eventually(lambda: all(n.ready for n in r.status().nodes))
        mixed.old = old
        for node in (1, 2, 3):
            mixed.kill(node)
        shutil.rmtree(mixed.folder / "data" / "n3")
        for node in (1, 2, 3):
            mixed.start(node, *["--lost-data"] * (node == 3))
        assert eventually(lambda: (n := r.node(3)).ready and n.pid == mixed.running[3].pid)
        mixed.kill(1)
        r.put("b", "served", timeout=PATIENCE)
        assert r.get("a", timeout=PATIENCE) == "kept"


@pytest.mark.slow
def test_a_node_that_has_lost_its_data_is_elected_by_earlier_nodes(tmp_path: Path) -> None:
    """Among five voters it has their votes confirmed."""
    if not Mixed.earlier:
        pytest.skip("QUORATE_EARLIER_NODE names no quorate-node of an earlier release")
    mixed = Mixed(tmp_path, nodes=5)
    try:
        with mixed.connect() as r:
            r.put("a", "kept", timeout=PATIENCE)
            assert eventually(lambda: all(n.ready for n in r.status().nodes))
            for node in (4, 5):
                mixed.kill(node)
            shutil.rmtree(tmp_path / "data" / "n5")
            mixed.start(5, "--lost-data")
            assert eventually(lambda: (n := r.node(5)).ready and n.pid == mixed.running[5].pid)
            r.transfer(5, PATIENCE)
            assert eventually(lambda: r.wait_leader(PATIENCE) == 5)
            assert r.get("a", timeout=PATIENCE) == "kept"
    finally:
        mixed.close()


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("old", [{1, 2}, {3}], ids=["from-old", "to-old"])
def test_a_snapshot_goes_from_one_release_to_another(tmp_path: Path, protocol: str, old: set[int]) -> None:
    if not Mixed.earlier:
        pytest.skip("QUORATE_EARLIER_NODE names no quorate-node of an earlier release")
    options = (f'protocol = "{protocol}"', "[options]", "snapshot_threshold = 8", "snapshot_keep = 0")
    mixed = Mixed(tmp_path, more=options)
    try:
        with mixed.connect() as r:
            r.wait_leader(PATIENCE)
            r.put("all", "have started", timeout=PATIENCE)
            mixed.old = old
            for node in (1, 2, 3):
                assert eventually(lambda: all(n.role in ("leader", "follower") for n in r.status().nodes))
                mixed.kill(node, 15)
                if node < 3:
                    mixed.start(node)
            for i in range(40):
                r.put(f"k{i}", "x" * 100_000, timeout=PATIENCE)
            mixed.start(3)
            assert eventually(lambda: (nodes := r.status().nodes)[2].applied == nodes[0].applied > 40)
            assert eventually(lambda: r.status().nodes[2].first > 30)
            assert not any(n.other_version for n in r.status().nodes)
    finally:
        mixed.close()


@pytest.mark.slow
def test_members_change_during_an_upgrade(mixed: Mixed) -> None:
    port = ports(1)[0]
    words = [sys.executable, "-m", "quorate", "member", "add", f"tcp://127.0.0.1:{port}"]
    named = {**os.environ, "QUORATE_KEY": "keys/alice.key"}

    def add() -> subprocess.CompletedProcess[str]:
        return subprocess.run(words, cwd=mixed.folder, env=named, capture_output=True, text=True)

    with mixed.connect() as r:
        r.wait_leader(PATIENCE)
        for node in (1, 2):
            assert mixed.kill(node, 15) == 0
            mixed.old.discard(node)
            mixed.start(node)
            assert eventually(lambda node=node: r.status().nodes[node - 1].role in ("leader", "follower"))
        assert eventually(lambda: add().returncode == 0)
        mixed.start(4)
        assert eventually(lambda: r.members == dict.fromkeys((1, 2, 3, 4), "voter"))
        r.put("x", "1", timeout=PATIENCE)
        assert eventually(lambda: len({n.applied for n in r.status().nodes}) == 1)  # the older one, too
        mixed.old.add(5)
        words[-1] = f"tcp://127.0.0.1:{ports(1)[0]}"
        assert add().returncode == 0
        mixed.start(5)
        assert eventually(lambda: r.members.get(5) == "voter")
        for node, leader in (("1", 3), ("3", 4)):  # under a leader of each release
            transfer(r, leader)
            words[-2:] = ["remove", node]
            assert add().returncode == 0
        r.put("x", "2", timeout=PATIENCE)
        assert r.members == dict.fromkeys((2, 4, 5), "voter")
        assert eventually(lambda: len({n.applied for n in r.status().nodes if n.part}) == 1)


@pytest.mark.slow
@with_source
@pytest.mark.parametrize("kind", ["python", "lua", "own"])
def test_snapshots_of_a_machine_go_from_one_release_to_another(tmp_path, kind):
    top = "import collections, dataclasses\nSEEN = []\nPair = collections.namedtuple('Pair', 'a b')\n"
    top += "@dataclasses.dataclass(frozen=True, slots=True)\nclass Order: pair: Pair"
    code = {
        "python": python(
            "self.state, self.odd = [], 0",
            "self.state.append(Order(Pair(1, 2))); self.odd = len(self.state) % 2; SEEN[:] = [1]",
            "sum(one.pair.a for one in self.state)",
            top,
        ),
        "lua": lua(
            "self.state, self.odd = {}, 0",
            "table.insert(self.state, setmetatable({}, {})) self.odd = #self.state % 2 seen[1] = 1",
            "#self.state",
            "local seen = {}",
        ),
        "own": python("self.sum = 0", "self.sum += 1", "self.sum")
        + "\n def snapshot(self): return str(self.sum)\n def restore(self, data): self.sum = int(data)",
    }
    with Coded(tmp_path, code[kind], kind.replace("own", "python"), 3, OFTEN, old=(1, 2, 3)) as nodes:
        nodes.call(*range(12))
        for step, node in enumerate((1, 2, 3, 1, 2, 3), 1):
            nodes.kill(node, 15)
            nodes.call(*range(22))
            nodes.old ^= {node}
            nodes.start(node)
            nodes.tool("wait")
            assert nodes.ask() == str(12 + 22 * step)
        assert not any(word in nodes.said(node) for node in (1, 2, 3) for word in ("differs", "arning"))


@pytest.mark.slow
@with_source
@pytest.mark.parametrize("old", [(), (1,), (1, 2)], ids=str)
def test_a_new_cluster_keeps_the_order_of_a_dict_in_both_releases(tmp_path, old):
    code = python("self.state = {}", "self.state[command.decode()] = 1", "' '.join(self.state)")
    keys = [str(key) for key in range(99, 39, -1)]
    with Coded(tmp_path, code, nodes=3, options=OFTEN, old=old) as nodes:
        for step, nodes.old in enumerate(({1, 2, 3}, set())):
            nodes.call(*keys[30 * step : 30 * step + 30])
            nodes.restart()
            assert "; but" not in nodes.tool("wait")
            with nodes.connect() as r:
                assert [r.value(node).split() for node in (1, 2, 3)] == 3 * [keys[: 30 * step + 30]]


@pytest.mark.slow
@with_source
@pytest.mark.parametrize("language", ["python", "lua"])
def test_a_machine_whose_field_the_last_release_omitted_is_upgraded(tmp_path, language):
    with Coded(tmp_path, UNSAVABLE[language], language, 3, ("snapshot_threshold = 40",), (1, 2, 3)) as nodes:
        for node in (1, 2, 3):
            nodes.call(*range(5))
            nodes.old.remove(node)
            nodes.restart(node)
            nodes.tool("wait")
        nodes.call(*range(40))
        nodes.restart()
        assert nodes.ask() == "55"
        assert not any("differs" in nodes.said(node) for node in (1, 2, 3))


@pytest.mark.slow
@with_0_11
def test_wait_stops_an_upgrade_that_would_lose_an_omitted_field_of_0_11(tmp_path):
    code = python("self.ids = (n for n in range(999))", "next(self.ids)", "0")
    with Coded(tmp_path, code, "python", 3, ("snapshot_threshold = 10",), (1, 2, 3)) as nodes:
        nodes.call(*range(30))
        nodes.old.remove(1)
        nodes.restart(1)
        assert nodes.ask()
        key = tmp_path / "keys" / "alice.key"
        wait = [*node_command("wait", nodes.file, 1)[:3], "--key", key, "--timeout", "6"]

        def refusal():  # until n1 has started, the reason is that it is down
            done = subprocess.run(wait, capture_output=True, text=True)
            assert done.returncode == 4, done
            return done.stderr

        assert eventually(lambda: "n1 has started from an incomplete snapshot" in refusal()), refusal()
