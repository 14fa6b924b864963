"""A crash can follow each call that changes a file, and precede one that follows a message."""

import json
import re
import sys
from itertools import pairwise

import pytest
import quorate as q
from lua_support import run_lua
from program_support import LONG, PROGRAMS, program, run, virtual
from quorate._runs.campaigns import campaign_spec, run_file
from quorate.cli import main

pytestmark = [virtual, pytest.mark.slow]
EXPOSED_BY = {
    "Truncate": "kill",
    "Unlink": "kill",
    "TwoFiles": "kill",
    "Length": "kill",
    "Reply": "kill",
    "FileSync": "power",
    "DirectorySync": "power",
}


def campaign(store, version, nemesis, **fields):
    client = "python3 -S stores.py"
    server = q.Server(command=f"{client} {store} {version}", client=client, folder=str(PROGRAMS))
    return q.campaign(server, nodes=1, jobs=1, workload="g-set", nemesis=nemesis, **{"seeds": 10} | fields)


@pytest.mark.parametrize("store", EXPOSED_BY)
def test_each_classic_bug_is_found_and_no_correct_store_is_accused(store):
    """With QUORATE_LONG=1 and -s, it runs all seeds, and prints how many find the bug."""
    wrong = campaign(store, "wrong", EXPOSED_BY[store], fail_fast=not LONG)
    print(f"{store}: {len(wrong.violations)} of {wrong.seeds} seeds")
    assert wrong.violations
    for nemesis in ["kill", "power", "kill,power"] if LONG else [EXPOSED_BY[store]]:
        right = campaign(store, "right", nemesis, seeds=10 if LONG else 1)
        assert not (right.violations or right.stuck or right.unknown), right


def test_the_verdict_names_the_call_also_after_shrinking():
    found = campaign("Truncate", "wrong", "kill", fail_fast=True, time_limit=10).violations[0]
    with q.replay(q.shrink(found.run)) as c:
        for text in (str(found), c.check().workload["faults"][-1]["effect"]):
            assert "right after open(O_TRUNC) of set" in text


@pytest.mark.parametrize(
    ("effect", "call", "files"),
    [
        (1, "open(O_TRUNC) of a", {"a": ""}),
        (2, "write to a", {"a": "1\n"}),
        (3, "link to b", {"a": "1\n", "b": "1\n"}),
        (4, "unlink of a", {"b": "1\n"}),
        (5, "rename to c", {"c": "1\n"}),
    ],
)
def test_effect_counts_the_calls_that_change_files(effect, call, files, tmp_path):
    command = "cd {folder}; sleep 1; echo 1 > a; cat a; sync a; ln a b; rm a; mv b c; rm c; sleep 9"
    with q.Cluster(q.Server(command=command, ready="true"), nodes=1, logs=str(tmp_path)) as c:
        c.run(0.5)
        c.crash(1, effect=effect)
        c.run(2)
        assert f"right after {call}" in str(c.faults())
    assert {path.name: path.read_text() for path in tmp_path.rglob("[abc]")} == files


@pytest.mark.parametrize(("nemesis", "hit"), [("kill", 1), ("kill-all", 3)])
def test_how_many_nodes_are_down_at_a_time(nemesis, hit):
    command = "while sleep 0.1; do echo > {folder}/f; done"
    server = q.Server(command=command, ready="true", test="sleep 10")
    with q.Cluster(server, nodes=3, nemesis=nemesis, nemesis_interval=1, time_limit=10, recovery=0) as c:
        c.load()
        faults = c.check().workload["faults"]
    spans = [(fault["start"], fault["end"]) for fault in faults]
    assert {spans.count(span) for span in spans} == {hit}
    assert all(first[1] <= second[0] for first, second in pairwise(spans[::hit]))
    assert any("right after" in fault["effect"] for fault in faults)


def test_a_program_without_files_is_killed_without_a_crash_point():
    options = {"nemesis": "kill", "nemesis_interval": 0.5, "time_limit": 3, "files": "private"}
    result, _ = run(program("gossip_threads.py"), workload="broadcast", **options)
    assert len(result.workload["faults"]) >= 2 and not result.caveats
    assert not any("right " in fault["effect"] for fault in result.workload["faults"])


def test_a_node_may_be_named_all():
    server = q.Server(command="sleep 99", ready="true", test="sleep 3")
    with q.Cluster(server, nodes=2, node_names="all,other", nemesis="kill-all", time_limit=3) as c:
        c.load()
        assert {fault["says"] for fault in c.check().workload["faults"]} == {"crash all"}


# ---- between the network and the disk ----

PYTHON = f"{sys.executable} -S"


def script(folder, code, **fields):
    """A server that runs this code in its data directory."""
    (folder / "server.py").write_text(f"import os, socket, time\nos.chdir('/var/lib/quorate')\n{code}")
    return q.Server(command=f"{PYTHON} server.py", folder=str(folder), **{"ready": "true"} | fields)


def aimed(server, plan, **options):
    with q.Cluster(server, nodes=1, recovery=0, **options) as c:
        if plan:
            c.apply(q.Plan(plan))
        c.load()
        return c.check()


def pauses(seconds):
    """They try every kind of point, and the program goes on."""
    return [{"at": 0, "for": 0.001, "do": "pause", "on": "unsynced", "count": 30 * seconds}]


def test_a_reply_before_its_write_arrives_and_the_run_shrinks():
    found = campaign("Reply", "wrong", "kill", fail_fast=True, time_limit=10).violations[0]
    with q.replay(q.shrink(found.run)) as c:
        result = c.check()
    assert result.verdicts["g-set"] == "violated"
    assert "right before write to log" in [fault["effect"] for fault in result.workload["faults"]]


@pytest.mark.parametrize(
    "exchange",
    [
        "a.send(b'x'); os.write(f, b'1'); b.recv(1); os.write(g, b'1')",
        "os.write(a.fileno(), b'x'); os.write(f, b'1'); os.read(b.fileno(), 1); os.write(g, b'1')",
        "u.sendto(b'x', u.getsockname()); os.write(f, b'1'); u.recvfrom(1); os.write(g, b'1')",
    ],
    ids=["unix", "read-write", "udp"],
)
def test_only_the_first_change_after_a_send_or_a_receive_has_a_point_before(exchange, tmp_path):
    code = f"""
a, b = socket.socketpair()
u = socket.socket(type=socket.SOCK_DGRAM)
u.bind(("127.0.0.1", 9000))
f, g, h = (os.open(name, os.O_WRONLY | os.O_CREAT) for name in "fgh")
while True:
    time.sleep(0.02)
    {exchange}
    os.write(h, b"1")
"""
    result = aimed(script(tmp_path, code, test="sleep 3"), pauses(3), time_limit=3)
    expected = {f"right after write to {name}" for name in "fgh"}
    expected |= {"right before write to f", "right before write to g"}
    assert {
        fault["effect"] for fault in result.workload["faults"] if " write " in fault["effect"]
    } == expected


CALLS = {
    "open(O_CREAT) of a": "os.close(os.open('a', os.O_CREAT))",
    "open(O_TRUNC) of a": "f = os.open('a', os.O_WRONLY | os.O_TRUNC)",
    "write to a": "assert os.write(f, b'xy') == 2 == os.stat('a').st_size",
    "truncate of a": "os.truncate('a', 1)",
    "fallocate of a": "os.posix_fallocate(f, 0, 9)",
    "chmod of a": "os.chmod('a', 0o600)",
    "utime of a": "os.utime(f); os.close(f)",
    "mkdir of d": "os.mkdir('d')",
    "link to d/b": "os.link('a', 'd/b')",
    "unlink of a": "os.unlink('a')",
    "rename to cc": "os.rename('d/b', 'cc')",
    "rmdir of d": "os.rmdir('d')",
    "unlink of cc": "os.unlink('cc')",
}


def test_a_call_that_a_pause_has_put_off_happens_once(tmp_path):
    """Most of these calls fail if they are made twice, or if the one before was left out."""
    turn = "".join(f"    a.send(b'x'); b.recv(1); {call}\n" for call in CALLS.values())
    code = f"a, b = socket.socketpair()\nwhile True:\n    time.sleep(0.05)\n{turn}"
    result = aimed(script(tmp_path, code, test="sleep 5"), pauses(10), time_limit=5)
    assert result.verdicts["no-exception"] == "ok", result
    points = {fault["effect"] for fault in result.workload["faults"]}
    assert points == {f"right {when} {call}" for call in CALLS for when in ("before", "after")}


def test_effect_does_not_count_a_point_before(tmp_path):
    code = "a, b = socket.socketpair()\ntime.sleep(1)\nfor name in 'fgh':\n    a.send(b'x'); os.mkdir(name)"
    with q.Cluster(script(tmp_path, code), nodes=1) as c:
        c.run(0.5)
        c.crash(1, effect=2)
        c.run(2)
        assert [fault["effect"] for fault in c.faults()] == ["right after mkdir of g"]


NODE = """
import json, sys
log = open("log", "a+b", buffering=0)
log.seek(0)
elements = [int(word) for word in log.read().split()]
for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if request["type"] == "read":
        body["value"] = elements
    reply = json.dumps({"src": message["dest"], "dest": message["src"], "body": body})
    if request["type"] == "add":
        elements.append(request["element"])
        if sys.argv[1] == "right":
            log.write(b"%d " % request["element"])
    print(reply, flush=True)
    if request["type"] == "add" and sys.argv[1] == "wrong":
        log.write(b"%d " % request["element"])
"""
OPTIONS = {"workload": "g-set", "nemesis": "kill", "nemesis_interval": 0.5, "time_limit": 3, "rate": 20}
OPTIONS |= {"concurrency": 20}
KILLS = {"nodes": 1, **OPTIONS}


def node(folder, version):
    (folder / "node.py").write_text(NODE)
    return q.Program(sys.executable, "-S", "node.py", version, cwd=str(folder))


def test_standard_output_counts_as_a_send(tmp_path):
    found = q.campaign(node(tmp_path, "wrong"), seeds=5, jobs=1, fail_fast=True, **KILLS)
    with q.replay(found.violations[0].run) as c:
        assert re.search(r"right before write to \S*/log", str(c.check()))
    q.campaign(node(tmp_path, "right"), seeds=2, jobs=1, **KILLS).assert_ok()


# ---- generated names, and what a pass has covered ----

NAMES = {
    "numbers": "'tmp%d' % turn",
    "tempfile": "'tmp' + ''.join(random.choices('abcdefghijklmnopqrstuvwxyz0123456789_', k=8))",
    "letters": "''.join(random.choices('abcdefghijklmnopqrstuvwxyz', k=8))",
    "uuid": "'-'.join(os.urandom(size).hex() for size in (4, 2, 2, 2, 6))",
    "digest": "os.urandom(32).hex()",
    "timestamp": "'%x.tmp' % (17 * 10**17 + turn * 20_001_237)",
}


@pytest.mark.parametrize("name", NAMES)
def test_generated_names_are_one_kind_and_a_rare_fixed_name_is_another(name, tmp_path):
    """Each turn has four kinds of point, and a snapshot has two more."""
    code = f"""
import random
for turn in range(1, 10**6):
    time.sleep(0.02)
    name = {NAMES[name]}
    os.mkdir(name)
    os.close(os.open(name + "/f", os.O_CREAT))
    os.rename(name + "/f", "latest")
    os.rmdir(name)
    if turn % 30 == 0:
        os.mkdir("snapshot")
        os.rmdir("snapshot")
"""
    result = aimed(script(tmp_path, code, test="sleep 3"), [], time_limit=3)
    assert result.workload["crash_points"]["met"] == 6, result


@pytest.mark.parametrize(
    ("directory", "levels"),
    [("name[:1]", 1), ("name[:2]", 1), ("name[:3]", 1), ("name[:2] + '/' + name[2:4]", 2)],
)
def test_hashed_directories_are_one_kind(directory, levels, tmp_path):
    """Each level has a mkdir, and a file has its creation."""
    code = f"""
while True:
    time.sleep(0.04)
    name = os.urandom(16).hex()
    os.makedirs({directory}, exist_ok=True)
    os.close(os.open({directory} + "/" + name, os.O_CREAT))
"""
    server = script(tmp_path, code, test="sleep 1")
    assert aimed(server, [], time_limit=1, seed=1).workload["crash_points"]["met"] == levels + 1


def test_a_pass_lists_all_missed_kinds_with_truncations_and_renames_first():
    calls = "mkdir dir; echo > index; sync index; mv index state; rmdir dir"
    server = q.Server(command=f"cd {{folder}}; sleep 1; {calls}; sleep 99", ready="true", test="sleep 1")
    result = aimed(server, [], time_limit=1)
    missed = ["right after open(O_TRUNC) of index", "right after rename to state", "during a sync of index"]
    missed += ["right after mkdir of dir", "right after rmdir of dir", "right after write to index"]
    assert list(result.workload["crash_points"]["all_missed"]) == missed
    assert "none fell " + "\n  nor ".join(missed[:4]) + "\n  and 2 more" in str(result)


def test_random_names_do_not_hide_a_bad_compaction(tmp_path):
    code = f"""
import random
assert open("snapshot").read(), "the snapshot is empty"
for turn in range(1, 10**6):
    time.sleep(0.04)
    name = {NAMES["tempfile"]}
    with open(name, "x") as file:
        file.write("state")
    os.rename(name, "latest")
    if turn % 12 == 0:
        with open("snapshot", "w") as snapshot:
            snapshot.write("state")
"""
    server = script(tmp_path, code, setup="echo state > {folder}/snapshot", test="sleep 20")
    options = {"nemesis": "kill", "nemesis_interval": 1, "time_limit": 20, "recovery": 0}
    assert len(q.campaign(server, seeds=6, nodes=1, jobs=1, **options).violations) >= 4


SAVES = """
import signal
stops = []
%s
assert open("state").read(), "the state is empty"
while not stops:
    time.sleep(0.05)
    with open("state", "w") as state:
        state.write("saved")
"""
STOPS = {"nemesis": "stop", "nemesis_interval": 1, "time_limit": 5, "recovery": 0, "nodes": 1, "jobs": 1}


def test_a_stop_falls_between_two_calls_unless_the_server_handles_it(tmp_path):
    fields = {"setup": "echo saved > {folder}/state", "test": "sleep 5"}
    server = script(tmp_path, SAVES % "", **fields)
    found = q.campaign(server, seeds=3, **STOPS).violations
    assert len(found) == 3 and "It had crashed right after open(O_TRUNC) of state" in str(found[0])
    with q.replay(q.shrink(found[0].run)) as c:
        effects = [fault["effect"] for fault in c.check().workload["faults"]]
    assert sorted(effects) == ["it died of SIGTERM", "right after open(O_TRUNC) of state"]

    handler = "signal.signal(signal.SIGTERM, lambda *_: stops.append(1))"
    passed = q.campaign(script(tmp_path, SAVES % handler, **fields), seeds=3, **STOPS)
    assert not passed.violations  # and it has always gone on to its write
    assert list(passed.crash_points["all_missed"]) == ["right after open(O_TRUNC) of state"]


def test_a_pass_counts_the_kinds_that_its_faults_name():
    client = "python3 -S stores.py"
    server = q.Server(command=f"{client} Unlink right", client=client, folder=str(PROGRAMS))
    found, named = q.campaign(server, seeds=2, jobs=1, **KILLS), set()
    for seed in (1, 2):
        with q.replay(run_file(campaign_spec(server, 1, {"nodes": 1, "options": OPTIONS}), seed)) as c:
            result = c.check()
        hit = {fault["effect"] for fault in result.workload["faults"]} - {""}
        named |= hit
        assert f"crash points: 6 kinds met, {len(hit)} hit by a crash" in str(result) and hit
    assert f"crash points in 2 seeds: 6 kinds met, {len(named)} hit by a crash" in str(found)
    found.assert_ok()


def test_a_name_that_each_seed_generates_once_is_one_kind(tmp_path):
    code = "time.sleep(1)\nos.mkdir('tmp' + os.urandom(16).hex())\nos.mkdir('fixed')\ntime.sleep(9)"
    server = script(tmp_path, code, test="sleep 1")
    for jobs in (1, 2):
        found = q.campaign(server, seeds=5, nodes=1, jobs=jobs, nemesis="none", time_limit=1, recovery=0)
        assert (found.crash_points["met"], found.crash_points["hit"]) == (2, 0)
        assert found.crash_points["missed"].startswith("right ")
        assert f"0 hit by a crash; none fell {found.crash_points['missed']}" in str(found)


def test_the_command_line_counts_all_seeds(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "node.py").write_text(f"#!{PYTHON}{NODE}")
    (tmp_path / "node.py").chmod(0o700)
    line = "test --bin node.py -w g-set --node-count 1 --time-limit 3 --nemesis kill --nemesis-interval 0.5"
    words = f"{line} --rate 20 --concurrency 20 --seeds 2 --jobs 1 --strict".split()
    assert main([*words, "--", "right"]) == 0
    assert re.search(r"crash points in 2 seeds: \d kinds met, [1-9] hit", capsys.readouterr().out)
    assert main([*words, "--json", "--", "right"]) == 0
    assert json.loads(capsys.readouterr().out)["crash_points"]["seeds"] == 2


@pytest.mark.parametrize("crashes", [True, False])
def test_a_pass_says_that_kills_cannot_reach_a_mapping(crashes, tmp_path):
    code = "import mmap\ndata = mmap.mmap(os.open('set', os.O_RDWR), 4096)\ntime.sleep(9)"
    server = script(tmp_path, code, setup="truncate -s 4096 {folder}/set", test="sleep 1")
    result = aimed(server, [{"at": 0.5, "for": 0.1, "do": "crash", "node": 1}] * crashes, time_limit=1)
    assert ("a mapped file (mmap), such as set" in str(result)) == crashes


def test_a_pass_says_that_kills_cannot_reach_shared_files(tmp_path):
    with q.Cluster(node(tmp_path, "right"), files="shared", **KILLS) as c:
        c.load()
        result = c.check()
    result.assert_ok()
    assert "because of files=shared" in str(result).splitlines()[1]


@pytest.mark.parametrize(
    ("disk", "says"), [("kept", "right after write to debug"), ("lost", "in a power cut")]
)
def test_the_headline_names_the_point_of_a_kill_but_not_of_a_power_cut(disk, says, tmp_path):
    code = """
debug = open("/var/lib/quorate/debug", "ab", buffering=0)
assert not os.path.exists("begun")
os.mkdir("begun")
os.sync()
while True:
    time.sleep(0.05)
    debug.write(b"alive ")
"""
    server = script(tmp_path, code, ready="sleep 0.5", test="sleep 3")
    result = aimed(
        server, [{"at": 1, "for": 0.1, "do": "crash", "on": "unsynced", "disk": disk}], time_limit=3
    )
    assert f"It had crashed {says}" in str(result)


def test_lua_has_the_counts():
    done = run_lua("""
        local q = require "quorate"
        local server = assert(q.server { command = "while sleep 0.1; do echo > {folder}/f; done",
            ready = "true", test = "sleep 3" })
        local options = { nemesis = "kill", nemesis_interval = 0.5, time_limit = 3, recovery = 0 }
        local result = assert(q.campaign { server, seeds = 2, nodes = 1, jobs = 1, options = options })
        print(result.crash_points.met, result)
    """)
    assert done.stdout[0] == "2" and "crash points in 2 seeds: 2 kinds met, 2 hit" in done.stdout, done
