"""Quorate's standalone nodes under its own simulator, with the recipe examples/servers/standalone.toml."""

import os
import shutil

import pytest
import quorate as q
from checkout import ROOT
from program_support import virtual
from quorate.cli import main

pytestmark = [virtual, pytest.mark.slow]
RECIPE = ROOT / "examples/servers/standalone.toml"
FLAGS = "--node-count 3 --option recovery=0.1 --determinism skip --jobs 1"
NEMESIS = "--time-limit 8 --nemesis-interval 3 --option sync=5ms --nemesis"  # more cuts hit a long sync
POSIX = "--disk-model posix"  # it may lose the name of a file whose data is synced
FAULTS = {
    "aimed": f"--time-limit 30 --env TEST=aim {POSIX}",
    "power": f"{NEMESIS} power",
    "kill": f"{NEMESIS} power,kill {POSIX}",
    "partition": f"{NEMESIS} power,partition,pause",
    "stop": f"{NEMESIS} power,stop,eio {POSIX}",
}
# With several nemeses, the faults of most seeds leave no time for writes. These seeds leave a second or more.
SEEDS = {
    "aimed": range(1, 11),
    "power": range(11, 21),
    "kill": [101, 103, 106, 109, 111, 113, 115, 116, 117, 123],
    "partition": [60, 208, 230, 243, 244, 258, 261, 262, 272, 288],
    "stop": [305, 307, 315, 319, 322, 328, 352, 357, 367, 370],
}
RUNS = [(faults, seed) for faults, seeds in SEEDS.items() for seed in seeds]

RESTART = """
import time
import quorate as q

services = q.Services()
with q.connect("standalone/raft.toml") as cluster:
    cluster.put("x", "1")
time.sleep(2)  # the peers have heard an answer of n3
services.crash(3, disk="lost")
time.sleep(1.2)  # they send to it more and more rarely
services.restart(3)
with q.connect("standalone/raft.toml") as cluster:
    while not (node := cluster.status().nodes[2]).up:
        print(node.why_down)
        time.sleep(0.05)
"""

FAILED_SYNC = """
import time
import quorate as q

services = q.Services()
with q.connect("standalone/raft.toml") as cluster:
    cluster.put("x", "1")
    node = next(one.node for one in cluster.status().nodes if one.node != cluster.status().leader)
    services.wear(node, eio="sync", for_=0.5)
    cluster.put("y", "2" * 9000)  # the node's sync fails, so it exits and is restarted
    time.sleep(4)
    cluster.put("z", "3" * 9000)  # it writes to other blocks
    time.sleep(1)
    services.crash(node, disk="lost")
    services.restart(node)
    time.sleep(3)
"""


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize(("faults", "seed"), RUNS[: int(os.environ.get("QUORATE_STANDALONE_SEEDS", "1"))])
def test_seed(protocol, faults, seed, tmp_path, capsys):
    flags = f"{FLAGS} {FAULTS[faults]} --env PROTOCOL={protocol} --seed {seed}"
    results = tmp_path / "results"
    code = main(["test", "--server", str(RECIPE), "--save", str(results), *flags.split()])
    assert code == 0, capsys.readouterr().out
    assert "begins: power" in (results / "merged.log").read_text("utf-8")
    shutil.rmtree(results)  # 50 MB of log files


def test_a_repair_fails_the_run():
    test = "sleep 1\nquorate-fault crash 3 disk=wiped for=0.1\nsleep 5"
    with q.Cluster(q.Server(RECIPE, test=test), nodes=3, seed=1, files="private") as c:
        c.load()
        result = c.check()
    assert result.verdicts["no-exception"] == "violated"
    assert "formatted again" in result["no-exception"].text


def test_a_node_trusts_no_cached_data_after_a_failed_sync(tmp_path):
    """It drops the cache before it reads its log. Otherwise the log would get a hole."""
    (tmp_path / "fail.py").write_text(FAILED_SYNC, "utf-8")
    server = q.Server(RECIPE, test=f"python3 {tmp_path}/fail.py", check="true")
    with q.Cluster(server, nodes=3, seed=1, files="private", recovery=0.1) as c:
        c.load()
        c.check().assert_ok()


def output(test, tmp_path):
    """What a test of the recipe's nodes prints. It must pass."""
    server = q.Server(RECIPE, test=test, check="true")
    with q.Cluster(server, nodes=3, seed=1, files="private", recovery=0.1, logs=tmp_path / "logs") as c:
        c.load()
        result = c.check()
    assert result.verdict == "ok", result
    return (tmp_path / "logs/test.log").read_text("utf-8")


def test_a_node_does_not_take_its_previous_process_for_a_second_one(tmp_path):
    """After a power cut, the peers count the old process as up until their connections to it are reset."""
    (tmp_path / "restart.py").write_text(RESTART, "utf-8")
    said = output(f"python3 {tmp_path}/restart.py", tmp_path)
    assert "another process" not in said
    assert "what it knows about this node" in said


def test_quorate_node_is_a_node_s_name_or_else_a_program(tmp_path):
    """A program that is named like the node is not meant."""
    for name in ("n0", "other"):
        (tmp_path / name).write_text(f"#!/bin/sh\necho the program {name}\n", "utf-8")
        (tmp_path / name).chmod(0o755)
    wait = f"python3 -m quorate wait --config {RECIPE.parent}/standalone/raft.toml"
    test = f"cd {tmp_path}\necho at $QUORATE_NODE\n{wait}\nQUORATE_NODE=other {wait}"
    said = output(test, tmp_path)
    assert "at n0" in said and "all 3 members have caught up" in said
    assert "the program other" in said and "the program n0" not in said
