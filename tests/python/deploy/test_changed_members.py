"""Rules that were easy for the founders and their file also hold once the members have changed."""

import json
import re
import shutil
import subprocess
from contextlib import closing

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, eventually, ports
from quorate.cli import main

pytestmark = pytest.mark.linux("standalone nodes")


class Site(ByHand):
    keyed = True

    def connect(self, name="alice"):
        return super().connect(name) if self.keyed else q.connect(self.file)

    def run(self, verb, *words, code=0):
        key = ["--key", self.folder / "keys/alice.key"] * (
            self.keyed and verb in ("member", "wait", "backup")
        )
        command = [self.command(verb, 1)[0], verb, self.file, *map(str, words), *key]
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=3 * PATIENCE)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def save(self, text):
        new = self.folder / "new.toml"
        new.write_text(text, encoding="utf-8")
        new.replace(self.file)

    def edit(self, old, new):
        text = self.file.read_text(encoding="utf-8")
        assert old in text
        self.save(text.replace(old, new))

    def parts(self):
        return {n["node"]: n["part"] for n in json.loads(self.run("member", "list", "--json"))}

    def grow(self, node):
        self.run("member", "add", f"tcp://127.0.0.1:{ports(1)[0]}")
        self.start(node)
        assert eventually(lambda: self.parts()[node] == "voter")

    def put(self, value):
        with self.connect() as r:
            r.put("x", value, timeout=PATIENCE)

    def get(self):
        with self.connect() as r:
            return r.get("x", timeout=PATIENCE)

    def lose_disk(self, node):
        shutil.rmtree(self.folder / f"data/n{node}")

    def warnings(self):
        with self.connect() as r:
            return [n.warning for n in r.status().nodes]


@pytest.fixture
def one(tmp_path):
    with closing(Site(tmp_path, 1)) as site:
        site.put("1")
        yield site


@pytest.fixture
def three(tmp_path):
    with closing(Site(tmp_path)) as site:
        site.put("1")
        yield site


# ---- a cluster is founded once ----


def grow_and_format_the_founder(site):
    site.grow(2)
    site.grow(3)
    site.put("2")
    site.run("wait")
    site.close()
    site.lose_disk(1)
    assert "format" not in site.run("run", 1, code=2).replace(str(site.folder), "")
    site.run("format", 1)


@pytest.mark.slow
def test_a_formatted_founder_waits_for_the_added_members(one):
    grow_and_format_the_founder(one)
    one.start(1)
    assert eventually(lambda: "it has no data, and no node that answers has any" in one.said(1))
    one.start(2)
    one.start(3)
    one.run("wait")
    assert one.get() == "2"


@pytest.mark.parametrize("keys", ["keys", pytest.param("insecure", marks=pytest.mark.slow)])
def test_added_members_stop_a_founder_whose_file_is_too_old(one, keys):
    if keys == "insecure":
        one.close()
        one.keyed = False
        shutil.rmtree(one.folder / "keys")
        text = re.sub(r"(?m)^key = .*\n", "", one.file.read_text(encoding="utf-8"))
        one.save(text.replace("[cluster]\n", "[cluster]\ninsecure = true\n"))
        one.start(1)
    old = one.file.with_name("old.toml")
    shutil.copy(one.file, old)
    grow_and_format_the_founder(one)
    one.file, current = old, one.file
    one.start(1)
    one.put("second cluster")
    one.file = current
    with one.connect() as r, pytest.raises(q.QuorateError):
        r.get("x", timeout=0.3)
    one.start(2)
    assert one.running.pop(1).wait(PATIENCE) == 2
    assert "has founded a second cluster beside that of n2" in one.said(1)
    one.start(1)
    assert eventually(lambda: "stays out: it was formatted again" in one.said(1))
    one.kill(1)
    one.lose_disk(1)
    one.start(1, "--lost-data")
    one.start(3)
    one.run("wait")
    assert one.get() == "2"


@pytest.mark.slow
def test_a_voucher_with_another_number_stops_no_founder(one):
    """n1 refuses n2 after n2's key has changed, so n2 shows its voucher: first the true one."""
    old = one.file.with_name("old.toml")
    one.grow(2)
    one.grow(3)
    one.close()
    shutil.copy(one.file, old)
    q.keygen(one.file, "n2")
    one.start(3)
    one.file, current = old, one.file
    one.start(1)
    one.file = current
    held = one.folder / "data/n2/vouchers"
    for refusals in (1, 2):
        one.start(2)
        assert eventually(
            lambda refusals=refusals: one.said(2).count("n1 refuses this node's key") >= refusals
        )
        with one.connect() as r:
            r.run(1.5)
        one.kill(2)
        held.write_text(re.sub(r'"number":"\w+"', '"number":"0000000000000007"', held.read_text()))
    assert one.running[1].poll() is None


# ---- rebuild and restore ----


@pytest.mark.parametrize("line", ['quorum = "all"', pytest.param('capture = "c"', marks=pytest.mark.slow)])
def test_changed_members_are_not_rebuilt_or_restored_into_a_fixed_cluster(three, line):
    three.run("member", "remove", 3)
    three.put("2")
    three.run("backup", three.folder / "backup")
    three.close()
    old = (three.folder / "data").rename(three.folder / "old")
    three.edit("removed = true\n", "")
    three.edit('name = "orders"\n', f'name = "second"\n{line}\n')
    for words in (["rebuild", *old.iterdir(), "--yes"], ["restore", three.folder / "backup"]):
        assert "the members of the old cluster have changed" in three.run(*words, code=2)
    three.edit(f"{line}\n", "")
    assert "If more of them can be started" in three.run("rebuild", old / "n1", old / "n3", code=2)
    assert "No acknowledged write is lost" in three.run("rebuild", *old.iterdir(), "--yes")
    three.start(1)
    three.start(3)
    assert three.get() == "2"


def test_rebuild_names_another_protocol(one):
    one.close()
    old = (one.folder / "data").rename(one.folder / "old")
    one.edit('name = "orders"\n', 'name = "second"\nprotocol = "multi-paxos"\n')
    assert "created with protocol = raft" in one.run("rebuild", old / "n1", "--yes", code=2)


@pytest.mark.slow
def test_a_renamed_cluster_is_one_cluster(three):
    three.close()
    three.edit('"orders"', '"shop"')
    three.lose_disk(3)
    for node in (1, 2, 3):
        three.start(node, "--lost-data")
    three.run("wait")
    three.close()
    old = (three.folder / "data").rename(three.folder / "old")
    three.edit('"shop"', '"third"')
    assert "No acknowledged write is lost" in three.run("rebuild", old / "n2", old / "n3", "--yes")


# ---- addresses ----


def test_member_add_refuses_what_is_no_address(one):
    hosts = [
        "[$NEW]",
        "$NEW",
        "[::1",
        "[host]",
        "a,b",
        "-a",
        "\N{LATIN SMALL LETTER U WITH DIAERESIS}",
        "*",
        "",
    ]
    for wrong in [*(f"tcp://{host}:7001" for host in hosts), "ipc:///" + "n" * 107, "inproc://a", "tcp"]:
        assert "endpoint '" in one.run("member", "add", wrong, code=2)
    assert one.parts() == {1: "voter"} and not (one.folder / "keys/n2.key").exists()


@pytest.mark.parametrize(
    "wrong", ["tcp://[$NEW]:7001", pytest.param("ipc:///" + "n" * 110, marks=pytest.mark.slow)]
)
def test_a_member_with_such_an_address_can_be_removed(three, wrong):
    """Its address gets into the nodes' rosters and the file, as the last release has left it there."""
    good = f"tcp://127.0.0.1:{ports(1)[0]}"
    three.run("member", "add", good)
    rosters = [three.folder / f"data/n{node}/members" for node in (1, 2, 3)]
    assert eventually(lambda: all(roster.exists() for roster in rosters))
    three.close()
    for file in (three.file, *rosters):
        file.write_text(file.read_text().replace(good, wrong))
    assert "is no address" in (said := three.run("check", code=2)) or "shorter one" in said
    for node in (1, 2, 3):
        three.start(node)
    three.put("2")
    with three.connect() as r:
        assert eventually(lambda: "libzmq refuses" in r.status().nodes[3].why_down)
    three.run("member", "remove", 4)
    three.run("wait")


# ---- reloads ----


@pytest.mark.slow(but=["name"])
@pytest.mark.parametrize(
    "waits", ["name", "data", "nodes", "bind", "the endpoint of n1", "the nodes' keys", "insecure"]
)
def test_a_reload_revokes_a_key_whatever_waits(one, waits):
    before = one.file.read_text(encoding="utf-8")
    with one.connect() as alice, one.connect("bob") as bob, one.connect("carol") as carol:
        bob.put("x", "2", timeout=PATIENCE)
        text = re.sub(r'\[client\.bob\]\n.*\nrole = "write"\n', "", before).replace('"read"', '"write"')
        port, key = re.search(r"127.0.0.1:(\d+)", text)[1], "a" * 40
        changed = {
            "name": text.replace('"orders"', '"other"'),
            "data": text.replace("[cluster]\n", '[cluster]\ndata = "other"\n'),
            "nodes": f'{text}[node.2]\nendpoint = "tcp://127.0.0.1:{ports(1)[0]}"\nkey = "{key}"\n',
            "bind": text.replace("[node.1]\n", f'[node.1]\nbind = "tcp://localhost:{port}"\n'),
            "the endpoint of n1": text.replace("127.0.0.1", "localhost"),
            "the nodes' keys": re.sub(r"(?m)^key = .*", f'key = "{key}"', text, count=1),
            "insecure": re.sub(r"(?m)^key = .*\n", "", text).replace(
                "[cluster]\n", "[cluster]\ninsecure = true\n"
            ),
        }
        one.save(changed[waits])
        named = "restart it to apply: " + waits.replace("insecure", "the nodes' keys")
        assert eventually(lambda: alice.status().nodes[0].warning == named)
        with pytest.raises(q.QuorateError):
            bob.put("x", "revoked", timeout=0.3)
        assert alice.get("x") == "2"
        carol.put("x", "3")
        alice.backup(one.folder / "backup")
        one.save(before)
        assert eventually(lambda: not alice.status().nodes[0].warning)


def test_the_status_names_a_file_that_cannot_be_read(one):
    with one.connect() as r:
        one.edit("[cluster]\n", "[cluster]\nquorom = 1\n")
        assert eventually(lambda: "the cluster file is not applied" in str(r.status()))
    broken = one.file
    one.file = broken.with_name("good.toml")
    one.file.write_text(broken.read_text().replace("quorom = 1\n", ""))
    assert "n1 would not start again" in one.run("wait", "--timeout", 0.5, code=4)


# ---- commands confirm their effect ----


def test_a_mark_in_the_file_removes_no_member(three):
    three.kill(3)
    three.edit("[node.3]\n", "[node.3]\nremoved = true\n")
    three.put("2")
    assert three.parts() == {1: "voter", 2: "voter", 3: "voter"}
    assert "n3 is down" in three.run("wait", "--timeout", 0.5, code=4)
    three.run("member", "remove", 3)
    with three.connect() as r:
        assert r.node(r.wait_leader()).voters == "1 2"


@pytest.mark.slow
def test_a_backup_fails_if_the_checkpoint_cannot_be_opened(one):
    """The node goes on writing through the descriptor of its directory."""
    (one.folder / "data").rename(one.folder / "moved")
    (one.folder / "data").write_text("")
    assert "its newest checkpoint cannot be opened" in one.run("backup", one.folder / "backup", code=4)


@pytest.mark.slow
def test_healing_fails_if_a_running_node_has_not_confirmed_it(three):
    with three.connect() as r:
        r.loss(0.01)
        three.pause(3)
        with pytest.raises(q.NodeDownError, match=r"n3: .*the nodes that answer have received it"):
            r.heal()
    with three.connect() as r, pytest.raises(q.NodeDownError, match="n3: "):  # its handshake never ends
        r.heal()


@pytest.mark.slow
def test_a_fault_without_a_target_fails(three, capfd):
    three.close()
    three.start(1)
    assert eventually(lambda: "it waits for" in three.said(1))
    words = ["--config", str(three.file), "--key", str(three.folder / "keys/alice.key")]
    assert main(["fault", *words, '{"do": "crash", "node": "leader"}']) == 4
    assert "there is no leader now" in capfd.readouterr().err


@pytest.mark.slow
def test_wait_says_what_it_waits_for(three):
    three.kill(3)
    assert "quorate-node: waits: n3 is down" in three.run("wait", "--timeout", 8, code=4)


# ---- members find their way back ----


@pytest.mark.parametrize("again", [(), pytest.param(("--lost-data",), marks=pytest.mark.slow)])
def test_an_interrupted_first_start_leaves_an_empty_directory(three, again):
    three.run("backup", three.folder / "backup")
    three.close()
    shutil.rmtree(three.folder / "data")
    three.edit('"orders"', '"second"')
    three.run("restore", three.folder / "backup")
    three.lose_disk(3)
    three.start(3, "--lost-data")
    assert eventually((three.folder / "data/n3/root").exists)
    three.kill(3)
    three.start(1)
    three.start(2)
    three.start(3, *again)
    three.run("wait")
    assert three.get() == "1"
