"""The data of a standalone node that the majority has contradicted reaches no other node, and no client."""

import contextlib

import pytest
import quorate as q
from coded_nodes import Coded, lua, python
from live_support import ByHand, eventually, transfer

pytestmark = pytest.mark.slow
NEVER, SOON = "1h", "500ms"
WAITS = "the majority has contradicted its data"
SMALL_FILES = "import resource\nresource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, -1))\n"


def account(fee, language="python"):
    if language == "lua":
        return lua("self.sum = 0", f"self.sum = self.sum + command - {fee}", "self.sum")
    apply = f"self.sum += int(command) - {fee}; self.ballast = 'x' * int(command)"
    return python("self.sum = 0", apply, "self.sum")


class Nodes(Coded):
    """Only the nodes in `standing` start elections. Those in `wrong` run other code."""

    def __init__(self, folder, nodes, protocol="raft", language="python", wrong=()):
        self.language, self.old, self.standing, self.wrong = language, set(), {1}, set(wrong)
        self.prelude = ""
        options = ["snapshot_threshold = 10", "snapshot_keep = 0", f'election_timeout = "{NEVER}"']
        options += ["check_quorum = false"] * (protocol == "raft")
        ByHand.__init__(self, folder, nodes, (f'protocol = "{protocol}"', "[options]", *options))

    def start(self, node, *options):
        shared, self.file = self.file, self.folder / f"n{node}.toml"
        self.file.write_text(shared.read_text().replace(NEVER, SOON if node in self.standing else NEVER))
        self.code = self.prelude + account(5 if node in self.wrong else 1, self.language)
        super().start(node)
        self.file = shared

    def node(self, node):
        with self.connect() as r:
            return r.status().nodes[node - 1]

    def holds(self, node, value):
        with self.connect() as r, contextlib.suppress(q.QuorateError):
            return r.value(node) == value

    def contradict(self, node):
        """After one command, so that it has no snapshot."""
        self.call(100)
        assert eventually(lambda: "and the majority" in self.node(node).why_down)
        self.kill(node)
        self.wrong.clear()


@pytest.mark.parametrize(
    ("protocol", "language"), [("raft", "python"), ("multi-paxos", "python"), ("raft", "lua")]
)
def test_a_wrong_snapshot_stays_on_its_node(tmp_path, protocol, language):
    """n3 has a wrong snapshot that is older than the entry at which it is contradicted, and n5 lags."""
    with Nodes(tmp_path, 5, protocol, language, wrong=[3]) as nodes, nodes.connect() as r:
        assert eventually(lambda: all(n.up for n in r.status().nodes))
        nodes.kill(4)
        nodes.kill(5)
        nodes.call(*[100] * 12)
        assert eventually(lambda: list(tmp_path.glob("data/n3/checkpoint-*")))
        nodes.start(4)
        assert eventually(lambda: "and the majority" in nodes.node(3).why_down)
        nodes.kill(1)
        nodes.kill(3)
        nodes.start(5)
        assert eventually(lambda: nodes.node(5).up)
        nodes.kill(2)
        nodes.standing, nodes.wrong = {3}, set()
        nodes.start(3)
        assert eventually(lambda: f"n3 does not lead, because {WAITS}" in r.status().headline)
        assert r.status().headline.startswith("no leader: ")
        assert WAITS in nodes.node(3).warning
        with pytest.raises(q.QuorateError, match=WAITS):
            r.value(3)
        nodes.standing = {1}
        nodes.start(2)
        nodes.start(1)
        assert eventually(lambda: "or its snapshot has the wrong data" in nodes.node(3).why_down)
        assert eventually(lambda: nodes.holds(5, "1188"))
        assert nodes.ask() == "1188"


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_node_leads_again_once_its_replay_agrees(tmp_path, protocol):
    with Nodes(tmp_path, 3, protocol, wrong=[3]) as nodes, nodes.connect() as r:
        nodes.contradict(3)
        nodes.start(3)
        assert eventually(lambda: "agrees with the majority again" in nodes.said(3))
        transfer(r, 3)
        assert (nodes.ask(), nodes.warnings()) == ("99", "")


def test_a_snapshot_that_was_saved_after_the_verdict_is_no_agreement(tmp_path):
    """The node is contradicted, and ends with a snapshot of a later entry."""
    with Nodes(tmp_path, 3, wrong=[3]) as nodes:
        nodes.contradict(3)
        data = tmp_path / "data/n3"
        verdict = {path: path.read_bytes() for path in (data / "digest", data / "member")}
        nodes.start(3)
        nodes.call(*[1] * 12)
        assert eventually(lambda: list(data.glob("checkpoint-*")))
        nodes.kill(3)
        for path, content in verdict.items():
            path.write_bytes(content)
        nodes.start(3)
        assert eventually(lambda: "stays out: " in nodes.said(3))


def test_a_peers_snapshot_replaces_the_contradicted_data_once_it_is_saved(tmp_path):
    with Nodes(tmp_path, 3, wrong=[3]) as nodes, nodes.connect() as r:
        nodes.contradict(3)
        nodes.call(*[2_000_001] * 12)
        assert eventually(lambda: list(tmp_path.glob("data/n1/checkpoint-*")))
        nodes.restart(1)  # so that it keeps no entries for n3
        nodes.prelude = SMALL_FILES
        nodes.start(3)
        assert eventually(lambda: "no room for a peer's snapshot of 2.0 MB" in nodes.said(3))
        assert WAITS in nodes.node(3).warning
        nodes.prelude = ""
        nodes.restart(3)
        assert eventually(lambda: "agrees with the majority again" in nodes.said(3))
        assert nodes.said(3).rindex("listening on") < nodes.said(3).index("agrees with")
        assert list(tmp_path.glob("data/n3/checkpoint-*-s"))
        transfer(r, 3)
        assert nodes.ask() == "24000099"
