"""The protocols of examples/protocols run as their page says, and the benchmark can load them."""

import re
import shlex
import subprocess
import sys

import pytest
import quorate as q
from checkout import ROOT
from lua_support import lua_environment
from sizes import sized
from stage import PROTOCOLS, Stage, example

PAGE = (PROTOCOLS / "README.md").read_text(encoding="utf-8")

pytestmark = pytest.mark.slow


def python(*arguments, cwd):
    return subprocess.run([sys.executable, *arguments], cwd=cwd, capture_output=True, text=True)


@pytest.mark.parametrize("line", re.findall(r"^quorate .*", PAGE, re.M))
def test_the_commands_of_the_page(line, tmp_path):
    words = shlex.split(line, comments=True)
    file = words[2].partition(":")[0]
    if file.endswith(".lua"):
        lua_environment()  # skips the test without Lua
    (tmp_path / file).write_bytes((PROTOCOLS / file).read_bytes())
    done = python("-m", *words, cwd=tmp_path)
    assert done.returncode == (0 if "# passes" in line else 1), done.stdout + done.stderr
    assert "Traceback" not in done.stderr


def test_each_case_of_the_benchmark_loads_and_is_in_the_table():
    program = """import cases
for case in cases.all_cases():
    if ".py:" in case.name:
        print(cases.load(case.name).protocol.__name__)
"""
    done = python("-c", program, cwd=ROOT / "bench/bugs")
    assert done.stdout and done.returncode == 0, done.stderr
    assert [name for name in done.stdout.split() if f"`{name}`" not in PAGE] == []


@pytest.mark.parametrize("bug, seed", [("VotesDuringLease", 85), ("LeaseFromAck", 328)])
def test_the_invariant_of_leases_finds_the_bug(bug, seed):
    """The short form begins at the first seed that is known to find it."""
    with example(f"leased_raft:{bug}") as protocol:
        found = q.campaign(protocol, range(sized(seed, 1), 1001), jobs=1, fail_fast=True).violations[0]
        assert "hold valid leases" in found.text
        with q.replay(found.run) as cluster:
            assert cluster.check()["one-lease"].verdict == "violated"


def test_correct_leases_never_overlap():
    with example("leased_raft:LeasedRaft") as protocol:
        result = q.campaign(protocol, sized(10, 1000), jobs=1)
    assert result.ok and result.judged["one-lease"], str(result)


def test_epaxos_recovers_a_long_backlog_in_one_step():
    """A write of all rows for each missed instance would exceed the 4 MiB of one step."""
    backlog = 1000
    with example("epaxos:EPaxos") as epaxos:

        class Lagging(epaxos):
            def on_start(self):
                super().on_start()
                self.slot((1, backlog))
                self.watch()

        with q.Cluster(Lagging, nodes=3, seed=1) as cluster:
            stage = Stage(cluster)
            stage.timeout(1, "recover")
            assert len(stage.in_flight([1], [2], ["prepare"])) == backlog
