"""A data folder knows what it was made with. A start that contradicts it is refused, and changes no byte."""

import contextlib
import hashlib
import random
import re
import shutil
import subprocess
import warnings

import pytest
import quorate as q
from live_machines import NewSum, Sum
from live_support import PATIENCE, ByHand, PatientCluster, all_catch_up, eventually
from lua_support import run_lua
from sizes import LONG_FORM, cases

PROTOCOLS = {protocol["name"]: protocol for protocol in q.protocols()}
STORES = ("raft", "multi-paxos", "primary-backup", "chain-replication", "versions")
DECIDE = ("paxos", "benor")
ALONE = {"nodes": 1, "transport": "ipc"}


class Total(Sum):
    """Sum, renamed."""


class Renamed(Sum):
    stored_as = "Sum"


class Namesake(Sum):
    stored_as = "kv"


def opened(folder, protocol="raft", **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # of options without an effect
        given = {"runtime": "live", "disk": "folder", "data": str(folder), "log": "off"} | options
        return PatientCluster(protocol, **given)


def contents(folder):
    return {
        path: path.is_file() and hashlib.blake2b(path.read_bytes()).digest() for path in folder.rglob("*")
    }


def refusal(folder, error, protocol="raft", **options):
    before = contents(folder)
    with pytest.raises(error) as raised:
        opened(folder, protocol, **options).close()
    assert contents(folder) == before
    return str(raised.value)


def as_earlier(folder, record):
    """Leaves what an earlier release wrote. None: 0.1.0, which wrote nothing."""
    for path in folder.rglob("made-with"):
        path.unlink()
    if record:
        (folder / "made-with").write_text(record)


# --- every option ---


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_every_option_says_whether_it_may_change(protocol):
    assert [o["name"] for o in q.options(protocol) if o.get("change") not in ("yes", "together", "no")] == []


# Other values where twice the default would not do. None: set by the test, or only for simulations.
OTHER = {
    **dict.fromkeys(("runtime", "disk", "data", "network", "spread")),
    "instances": 1000,
    "nodes": 4, "spares": 1, "shards": 2, "replicas": 2, "machine": "register", "quorum": "all",
    "log": "error", "metrics": 0, "memory": "1GiB", "timeout": PATIENCE + 1, "detector": "timeout",
    "detector_limits": "memory=0.95", "copies": 2, "read_quorum": 1, "write_quorum": 1, "acceptors": 2,
    "cache_lease": "20ms", "lease": "100ms", "replace_after": "1h", "election_timeout": "200ms",
    "max_in_flight_bytes": "1MiB", "detector_timeout": "1s", "processor": "1GiB", "card": "1GiB",
}  # fmt: skip
# Options beside which one has an effect.
BESIDE = {
    "replicas": {"shards": 2},
    "placement": {"shards": 2},
    "replace_after": {"shards": 2, "nodes": 4},
    "detector_limits": {"detector": "threshold"},
}

IGNORED = [("sessions", "versions")]  # a fixed option that the protocol does not use


def other_value(protocol, option, folder):
    name, default, kind = option["name"], option["default"], option["type"]
    if name in OTHER:
        return OTHER[name]
    if name == "capture":
        return str(folder.with_name("capture"))
    if name == "bug":
        return next((bug["name"] for bug in PROTOCOLS[protocol]["bugs"]), None)
    if option["choices"]:
        return next(choice for choice in option["choices"].split("|") if choice != default)
    if kind == "bool":
        return default == "false"
    digits = default.rstrip("KMGiBumns")
    twice = 2 * float(digits) or (0.001 if kind in ("duration", "real") else 1)
    return f"{twice:.10g}{default.removeprefix(digits)}"


def is_possible(protocol, options):
    """Whether a new cluster takes these options."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            q.Cluster(protocol, **options).close()
        except q.QuorateError:
            return False
    return True


def write(c, protocol, value):
    if protocol in STORES:
        c.client().put(value, value)
    elif protocol in DECIDE:
        c.propose(value)


def holds(c, protocol, value):
    if protocol == "versions":  # a read of one replica may be stale
        return eventually(lambda: c.client().get(value).value == value)
    if protocol in STORES:
        return c.client().get(value) == value
    if protocol in DECIDE:
        return eventually(lambda: any(entry["value"] == value for node in c.nodes for entry in c.log(node)))
    return True  # the others store no values


def pairs():
    every = [(protocol, option["name"]) for protocol in PROTOCOLS for option in q.options(protocol)]
    named = [("primary-backup", "mode"), ("raft", "machine"), ("chain-replication", "nodes")]
    of_protocols = [(p, o["name"]) for p in STORES for o in q.options(p) if o["section"] != "cluster"]
    short = sorted({*named, *random.Random(1).sample(of_protocols, 4)})
    return [short] if not LONG_FORM else [[pair for pair in every if pair[0] == p] for p in PROTOCOLS]


@pytest.mark.slow
@pytest.mark.parametrize("some", pairs(), ids=lambda some: some[0][0] if LONG_FORM else "sample")
def test_a_folder_keeps_its_writes_or_refuses_another_value(tmp_path, some):
    """Makes a folder, opens it with another value, and with the first again. Cases share a folder while their
    first options are the same."""
    made, written = None, []
    for protocol, name in some:
        option = next(option for option in q.options(protocol) if option["name"] == name)
        first, folder = BESIDE.get(name, {}), tmp_path / "data"
        other = first | {name: other_value(protocol, option, folder)}
        if other[name] is None or (name != "capture" and not is_possible(protocol, other)):
            continue
        if made != (protocol, first):
            shutil.rmtree(folder, ignore_errors=True)
            made, written = (protocol, first), ["first"]
            with opened(folder, protocol, **first) as c:
                write(c, protocol, "first")
        before, openings = contents(folder) if option["change"] == "no" or first else None, []
        for options in (other, first):
            try:
                c = opened(folder, protocol, **options)
            except (q.ArgumentError, q.ForeignError) as error:
                assert name.removesuffix("s") in str(error)
                assert options is first or contents(folder) == before, name
                openings.append(False)
                continue
            with c:
                assert all(holds(c, protocol, value) for value in {written[0], *written[-2:]}), (
                    name,
                    options,
                )
                written.append(f"{name} {len(written)}")
                write(c, protocol, written[-1])
            openings.append(True)
        if name in ("nodes", "spares"):  # a cluster may grow, and cannot shrink again
            assert any(openings), name
            made = None
        elif name == "mode":  # it may weaken, and cannot come back
            assert openings == [True, False]
            made = None
        elif name != "replace_after":  # its time may change, but not whether there is one
            assert openings == [option["change"] != "no", True] or (name, protocol) in IGNORED, name


@pytest.mark.slow
def test_a_mode_does_not_weaken_while_the_majority_lacks_a_write(tmp_path):
    """In semi-sync, n2 and n3 could elect each other."""
    data, old = tmp_path / "data", tmp_path / "old"
    for value in ("first", "second"):
        with opened(data, "primary-backup") as c:
            c.client().put("k", value)
            assert eventually(lambda value=value: c.value(1, "k") == value)
        if value == "first":
            shutil.copytree(data, old)
    for node in ("n2", "n3"):
        shutil.rmtree(data / node)
        shutil.copytree(old / node, data / node)
        shutil.copy(data / "made-with", data / node)  # as if the node had only lagged
    with pytest.raises(q.ArgumentError, match="some nodes lack writes"):
        opened(data, "primary-backup", mode="semi-sync")


@pytest.mark.slow
def test_a_quorum_is_compared_by_its_rule(tmp_path):
    opened(tmp_path, quorum="two-thirds").close()
    opened(tmp_path, quorum="byzantine").close()
    assert "quorum=two-thirds" in refusal(tmp_path, q.ArgumentError, quorum="majority")


# --- machines ---


@pytest.mark.slow
def test_a_folder_opens_only_with_its_machine(tmp_path):
    with opened(tmp_path, machine=Sum, **ALONE) as c:
        c.client().call("5")
        c.checkpoint()
    assert "machine=Sum" in refusal(tmp_path, q.ArgumentError, **ALONE)
    assert "stored_as" in refusal(tmp_path, q.ArgumentError, machine=Total, **ALONE)
    with opened(tmp_path, machine=Renamed, **ALONE) as c:
        assert c.client().call("", read=True) == b"5 in 1"


class Second(NewSum):
    stored_as = "Sum"


@pytest.mark.long  # it starts two interpreters
@pytest.mark.parametrize(("first", "other"), [(Sum, Second), (Second, Sum)])
def test_a_folder_opens_with_no_other_version_because_nothing_would_migrate_it(tmp_path, first, other):
    with opened(tmp_path, machine=first, **ALONE) as c:
        assert c.client().call("5") == b"5"
    assert "use the old `version`" in refusal(tmp_path, q.ArgumentError, machine=other, **ALONE)
    with opened(tmp_path, machine=first, **ALONE) as c:
        assert c.client().call("5") == b"10"


@pytest.mark.slow
@pytest.mark.parametrize("checkpoint", cases([False], [True]))
def test_the_data_of_an_earlier_release_shows_its_machine(tmp_path, checkpoint):
    own, built_in = tmp_path / "own", tmp_path / "kv"
    with opened(own, machine=Sum, **ALONE) as c, opened(built_in, nodes=1) as d:
        c.client().call("5")
        d.client().put("a", "1")
        if checkpoint:
            c.checkpoint(), d.checkpoint()
    assert "own_machine" in refusal(built_in, q.ArgumentError, machine=Namesake, **ALONE)
    for name in ("", "kv", None):  # the second is of a machine of the user's that has this name
        as_earlier(own, name is not None and f'protocol = "raft"\nmachine = "{name}"\nnodes = 1\n')
        assert "machine" in refusal(own, q.ArgumentError, nodes=1)
    for record in ('protocol = "raft"\nmachine = "kv"\nnodes = 1\n', None):
        as_earlier(built_in, record)
        assert "built-in" in refusal(built_in, q.ArgumentError, machine=Namesake, **ALONE)
    refusal(built_in, q.ArgumentError, nodes=1, machine="counter")
    refusal(built_in, q.ArgumentError, "primary-backup", nodes=1)
    with opened(own, machine=Sum, **ALONE) as c, opened(built_in, nodes=1) as d:
        assert (c.client().call("", read=True), d.client().get("a")) == (b"5 in 1", "1")
    assert "machine=Sum" in refusal(own, q.ArgumentError, machine=Total, **ALONE)  # it is recorded now


@pytest.mark.long  # it starts three interpreters
def test_a_machine_in_lua_is_tried_on_the_data_of_an_earlier_release(tmp_path):
    program = f"""
        local q = require "quorate"
        local function open(name, apply)
           local machine = {{ name = name, state = 0, apply = apply, query = function() return "" end }}
           return pcall(q.cluster, {{ nodes = 1, runtime = "live", transport = "ipc", disk = "folder",
              data = "{tmp_path}/data", machine = machine, timeout = {PATIENCE} }})
        end
        local function add(self, _, command)
           self.state = self.state + tonumber(command)
           return tostring(self.state)
        end
    """
    script = tmp_path / "script.lua"

    def run(lines):
        script.write_text(program + lines)
        run_lua(f'dofile "{script}"')

    run('local _, c = assert(open("sum", add)); assert(c:client():call "5" == "5"); c:close()')
    as_earlier(tmp_path / "data", 'protocol = "raft"\nmachine = ""\nnodes = 1\n')
    run("""
        local ran, c, why = open("other", function() error "no such command" end)
        assert((ran and why or c):find "no command")
        local _, d = assert(open("sum", add))
        assert(d:client():call "5" == "10")
        d:close()
    """)


# --- identity and members ---


@pytest.mark.slow
def test_a_folder_of_another_cluster_is_refused(tmp_path):
    ours, theirs = tmp_path / "ours", tmp_path / "theirs"
    opened(theirs).close()
    with opened(ours) as c:
        c.client().put("a", "1")
        c.crash(2, disk="wiped")
        c.restart(2)
        c.crash(3)
        (ours / "n3" / "made-with").rename(tmp_path / "mark")
        shutil.copy(theirs / "made-with", ours / "n3")
        c.restart(3)
        assert "identity" in c.node(3).why_down
    assert "identity" in refusal(ours, q.ForeignError)
    (ours / "n3" / "made-with").unlink()
    assert "identity is missing" in refusal(ours, q.ForeignError)
    (tmp_path / "mark").rename(ours / "n3" / "made-with")
    (ours / "made-with").unlink()  # the copies replace it
    assert "sessions=1024" in refusal(ours, q.ArgumentError, sessions=5)
    (ours / "n1").rename(tmp_path / "n1")
    (ours / "n3").rename(ours / "n1")
    refusal(ours, q.ForeignError)  # also the missing folder is not made
    (ours / "n1").rename(ours / "n3")
    (tmp_path / "n1").rename(ours / "n1")
    with opened(ours.rename(tmp_path / "moved")) as c:
        assert c.client().get("a") == "1"


@pytest.mark.slow
def test_a_folder_of_an_earlier_release_may_lack_copies(tmp_path):
    """After a kill between the record and its copies, or when a node's folder comes back from a backup."""
    with opened(tmp_path) as c:
        c.client().put("a", "1")
    as_earlier(tmp_path, 'protocol = "raft"\nmachine = "kv"\nnodes = 3\n')
    opened(tmp_path).close()
    (tmp_path / "n2" / "made-with").unlink()
    with opened(tmp_path) as c:
        assert c.client().get("a") == "1"


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["inproc"], ["ipc"]))
def test_an_added_node_starts_although_its_folder_is_gone(tmp_path, transport):
    options = {"nodes": 1, "spares": 3, "transport": transport}
    with opened(tmp_path, **options) as c:
        c.wait_leader()
        assert [c.add(), c.add(), c.add()] == [2, 3, 4]
        c.remove(2)
        c.client().put("a", "1")
        assert eventually(lambda: c.value(3, "a") and c.value(4, "a"))
    for lost in ("n2", "n4"):
        shutil.rmtree(tmp_path / lost)
    (tmp_path / "founders").unlink()
    assert "spares=3" in refusal(tmp_path, q.ArgumentError, nodes=1, spares=2)
    with opened(tmp_path, **options) as c:
        assert eventually(lambda: c.value(3, "a") == c.value(4, "a") == "1")


# --- nodes by hand ---


@pytest.mark.slow
def test_a_node_by_hand_refuses_another_mode_and_changes_no_byte(tmp_path):
    hand = ByHand(tmp_path, 1, ('protocol = "primary-backup"', "[options]", 'mode = "async"'))
    try:
        with hand.connect() as r:
            r.put("a", "1")
    finally:
        hand.close()
    (tmp_path / "data" / "n1" / "lock").unlink()
    before, text = contents(tmp_path / "data"), hand.file.read_text()
    hand.file.write_text(text.replace('"async"', '"sync"'))
    done = subprocess.run(hand.command("run", 1), capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 2 and "mode = async" in done.stderr
    assert contents(tmp_path / "data") == before


def test_a_rebuild_does_not_count_a_folder_that_was_formatted_again(tmp_path):
    """n3 misses a write, and n2 has forgotten it. Together they look like a majority."""
    hand = ByHand(tmp_path)
    try:
        with hand.connect() as r:
            r.put("a", "old")
            assert all_catch_up(r)
            hand.kill(3)
            r.put("a", "new")
    finally:
        hand.close()
    shutil.rmtree(tmp_path / "data" / "n2")
    subprocess.run(hand.command("format", 2), check=True, capture_output=True)
    hand.file.write_text(hand.file.read_text().replace('"orders"', '"orders-2"'))

    def rebuild(*nodes):
        folders = [tmp_path / "data" / f"n{node}" for node in nodes]
        command = [hand.command("check", 1)[0], "rebuild", hand.file, *folders]
        return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL).stdout

    assert "WRITES ARE LOST" in rebuild(2, 3)
    assert "No acknowledged write is lost" in rebuild(1, 3)


# --- more nodes, copies and lost files ---


def fill(folder, value, protocol="raft", **options):
    with opened(folder, protocol, **options) as c:
        c.client().put("a", value)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "options", "lost"),
    [("raft", {"quorum": "two-thirds"}, None), ("raft", {}, "n3"), ("primary-backup", {}, None)],
)
def test_more_nodes_are_refused_if_they_could_not_get_the_data(tmp_path, protocol, options, lost):
    fill(tmp_path, "1", protocol, **options)
    if lost:
        shutil.rmtree(tmp_path / lost)
    assert "nodes=3" in refusal(tmp_path, q.ArgumentError, protocol, nodes=5, **options)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", cases(["raft"], ["multi-paxos"]))
def test_new_nodes_count_for_further_growth_once_they_have_caught_up(tmp_path, protocol):
    fill(tmp_path, "1", protocol)
    opened(tmp_path, protocol, nodes=5, election_timeout=PATIENCE).close()
    assert "nodes=5" in refusal(tmp_path, q.ArgumentError, protocol, nodes=7)
    with opened(tmp_path, protocol, nodes=5) as c:
        assert c.client().get("a") == "1"
        assert eventually(lambda: all(node.role in ("leader", "follower") for node in c.status().nodes))
        c.client().put("a", "2")
        assert eventually(lambda: c.value(4, "a") == c.value(5, "a") == "2")
    with opened(tmp_path, protocol, nodes=7) as c:
        assert c.client().get("a") == "2"


@pytest.mark.slow
def test_data_that_was_away_opens_when_all_of_it_is_back(tmp_path):
    def bring_back(node):
        shutil.rmtree(folder / node)
        (tmp_path / node).rename(folder / node)

    folder = tmp_path / "data"
    fill(folder, "1", nodes=2)
    for node in ("n1", "n2"):
        (folder / node).rename(tmp_path / node)
    assert "restore n1" in refusal(folder, q.NotFoundError, nodes=2)
    record = folder / "made-with"
    record.write_text(re.sub(r"(?m)^stamp.*\n", "", record.read_text()))  # as early releases wrote it
    for _ in range(2):
        opened(folder, nodes=2).close()
    bring_back("n2")
    assert "identity" in refusal(folder, q.ForeignError, nodes=2)
    bring_back("n1")
    with opened(folder, nodes=2) as c:
        assert c.client().get("a") == "1"


@pytest.mark.slow
def test_a_node_of_a_copy_that_has_run_apart_is_refused(tmp_path):
    ours, copy = tmp_path / "ours", tmp_path / "copy"
    fill(ours, "1")
    shutil.copytree(ours, copy)
    fill(ours, "2")
    (ours / "n1").rename(tmp_path / "n1")
    for _ in range(2):  # as many starts as ours, and then more
        opened(copy).close()
        shutil.copytree(copy / "n1", ours / "n1")
        assert "copies" in refusal(ours, q.ForeignError)
        shutil.rmtree(ours / "n1")
    (tmp_path / "n1").rename(ours / "n1")
    earlier = (ours / "made-with").read_text()
    opened(ours).close()
    (ours / "n2" / "made-with").write_text(earlier)  # a kill came before this copy and the next stamp
    stamp = re.compile(r"^stamp = .*$", re.MULTILINE)
    (ours / "made-with").write_text(stamp.sub(stamp.findall(earlier)[0], (ours / "made-with").read_text()))
    with opened(ours) as c:
        assert c.client().get("a") == "2"


@pytest.mark.slow
@pytest.mark.parametrize("while_open", [False, True])
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_an_old_copy_of_a_node_is_refused(tmp_path, transport, while_open):
    folder, old = tmp_path / "data", tmp_path / "old"
    fill(folder, "1")
    shutil.copytree(folder, tmp_path / "backup")
    with opened(folder, transport=transport) as c:
        c.crash(3)
        shutil.copytree((folder if while_open else tmp_path / "backup") / "n3", old)
        c.restart(3)
        c.client().put("a", "2")
    shutil.rmtree(folder / "n3")
    old.rename(folder / "n3")
    assert "n3 is an old copy" in refusal(folder, q.ForeignError, transport=transport)
    shutil.rmtree(folder / "n3")
    for data, value in ((folder, "2"), (tmp_path / "backup", "1")):
        with opened(data, transport=transport) as c:
            assert c.client().get("a") == value


@pytest.mark.slow
def test_an_old_copy_is_refused_at_a_restart_and_stays_old(tmp_path):
    folder, old = tmp_path / "data", tmp_path / "old"
    fill(folder, "1")
    shutil.copytree(folder / "n3", old)
    with opened(folder, transport="ipc") as c:
        c.crash(3)
        shutil.rmtree(folder / "n3")
        old.rename(folder / "n3")
        with contextlib.suppress(q.QuorateError):
            c.restart(3)
        assert eventually(lambda: "old copy" in (c.node(3).why_down or ""))
    assert "n3 is an old copy" in refusal(folder, q.ForeignError)


@pytest.mark.slow
def test_a_folder_without_root_files_keeps_its_record(tmp_path):
    fill(tmp_path, "1")
    for root in tmp_path.glob("n*/root"):
        root.unlink()
    assert "machine" in refusal(tmp_path, q.ArgumentError, machine="counter")
