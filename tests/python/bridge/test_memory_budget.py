"""A script that needs too much memory gets an error that helps, and keeps its interpreter and its cluster."""

import os
import subprocess
import sys

import pytest
import quorate as q
from live_support import PatientCluster, eventually

SMALL = {"memory": "1MiB"}
SLOW = {"nodes": 33, "detector": "timeout", "message_time": "1ms"}
CACHED = {"read": "cached", "mix": {"get": 1}}


def long_run(c):
    c.run("1h")


def cached_reads(c):
    c.load(operations=0, wait=False, **CACHED)
    c.run("1h")


def large_values(c):
    client = c.client()
    for i in range(1000):
        client.put(f"k{i}", "x" * 20_000)


def never_asked(c):
    for _ in range(10_000):
        c.propose_later("x" * 1000)


def decisions(c):
    for i in range(100_000):
        c.propose(f"v{i}")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "options", "script", "says"),
    [
        ("raft", {"record": "all"}, long_run, 'the trace takes .*record="last"'),
        ("raft", {"record": "last", "record_last": 10**6}, long_run, "the trace takes .*record_last="),
        ("raft", {"cache_lease": "500ms"}, cached_reads, "the history .*rate="),
        ("raft", SLOW, long_run, "messages .*message_time="),
        ("raft", {}, never_asked, "the requests .*wait for the results"),
        ("raft", {}, large_values, "logs and snapshots .*snapshot_threshold=.*snapshot_keep=.*value_size="),
        ("paxos", {"disk": "memory"}, decisions, "the checkers .*check=false"),
    ],
)
def test_the_error_names_what_grew_and_what_helps(protocol, options, script, says):
    with q.Cluster(protocol, **{"record": "none", **SMALL, **options}) as c:
        with pytest.raises(q.OutOfMemory, match=f"budget of memory, 1.0 MiB .*{says}"):
            script(c)
        assert c.status().nodes[0].up and not c.check().violations


def test_short_calls_work_after_the_error_until_an_eighth_more_is_spent():
    with q.Cluster(**SMALL) as c:
        client = c.client()
        client.put("k", "v")
        with pytest.raises(q.OutOfMemory):
            c.run("1h")
        assert 2**20 * 0.9 < 48 * len(c.trace) < 2**20 * 1.1 and client.get("k") == "v"
        with pytest.raises(q.OutOfMemory):
            c.run("1h")
        end = c.hash
        for call in (lambda: c.run(1), lambda: c.step(1), lambda: c.propose("x"), lambda: c.fork().run(1)):
            with pytest.raises(q.OutOfMemory):
                call()
        assert c.hash == end


def test_a_run_that_was_stopped_has_the_events_of_one_without_a_budget():
    with q.Cluster(**SMALL) as stopped, q.Cluster() as free:
        with pytest.raises(q.OutOfMemory):
            stopped.run("1h")
        free.run_until(f"events>={len(stopped.trace)}", timeout="1h")
        assert free.hash == stopped.hash


def test_a_cluster_goes_back_to_a_fork_from_before_its_budget():
    with q.Cluster(**SMALL) as c, c.fork() as early:
        for _ in range(3):
            with pytest.raises(q.OutOfMemory):
                c.run("1h")
        c.rollback(early)
        c.run(1)


def test_messages_that_have_arrived_no_longer_count():
    with q.Cluster(record="none", disk="memory", snapshot_threshold=4, snapshot_keep=0, **SMALL) as c:
        for _ in range(300):
            c.propose("x" * 10_000)


def test_a_transaction_that_waits_ends_at_the_budget():
    with q.Cluster("2pc", detector="timeout", **SMALL) as c, pytest.raises(q.OutOfMemory):
        c.crash(1, effect=6)
        c.transaction([1, 2, 3], timeout="1h")


class Echoes(q.Node):
    """Answers every message twice."""

    def on_start(self):
        self.send_all("hello")

    def on_message(self, sender, message):
        self.send(sender, message)
        self.send(sender, message)


@pytest.mark.parametrize(
    "many",
    [
        lambda: q.campaign("raft", 1000, events=10**9, **SMALL),
        lambda: q.campaign(Echoes, 2, **SMALL),
        lambda: q.sweep(seeds=1000, cache_lease="500ms", workload=CACHED, measure=["p99"], **SMALL),
        lambda: q.sweep(seeds=2, time="1h", measure=[lambda c: c.now], **SMALL),
        lambda: q.compare(["raft"], operations=10**6, **SMALL),
    ],
    ids=["campaign", "own protocol", "sweep", "own measure", "comparison"],
)
def test_many_runs_end_with_the_error_of_the_first(many):
    with pytest.raises(q.OutOfMemory, match="budget of memory"):
        many()


def test_a_sweep_names_the_point_and_keeps_the_rows_before_it(tmp_path):
    file = tmp_path / "rows"
    with pytest.raises(q.OutOfMemory, match=r"^record=all: "):
        q.sweep(over={"record": ["none", "all"]}, seeds=2, time="10min", jobs=1, save=file, **SMALL)
    assert len(file.read_text().splitlines()) == 1 + 2


@pytest.mark.slow
def test_a_replay_at_its_budget_has_no_verdict():
    run = q.campaign("raft", 20, bug="vote-before-sync", events=1000, jobs=1).violations[0].run
    run["options"]["memory"] = "64KiB"
    for call in (q.replay, q.shrink):
        with pytest.raises(q.OutOfMemory):
            call(run)


def test_a_live_load_stops_at_the_budget_while_the_script_does_something_else():
    with PatientCluster(runtime="live", disk="memory", record="none", check=False, memory="64KiB") as c:
        c.load(operations=0, wait=False)
        counts = [0]

        def stands():
            counts.append(len(c.history()))
            return counts[-1] > 300 and counts[-20:] == [counts[-1]] * 20

        assert eventually(stands)
        with pytest.raises(q.OutOfMemory, match="the history"):
            c.run(1)


ONE_KEY = """c = q.Cluster(cache_lease="1s", record="none")
    c.load(operations=0, keys=1, read="cached", mix={"get": 1}, wait=False)
    c.run(1000)"""
LIMITED = """
import resource, quorate as q
c = q.Cluster()
used = int(open("/proc/self/statm").read().split()[0]) * resource.getpagesize()
resource.setrlimit(resource.RLIMIT_AS, (used + (150 << 20),) * 2)
kept = []
class Hoards(q.Node):
    def on_start(self):
        self.set_timer("again", 0.01)
    def on_timer(self, name):
        kept.append(bytes(2000))
        self.on_start()
try:
    %s
except q.OutOfMemory as error:
    print(error)
kept.clear()
assert c.status().nodes and len(c.trace) >= 0 and c.check().verdict != "violated"
c.close()
q.Cluster().run(600)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "says"),
    [
        ('c.run("1000h")', "the trace takes"),
        (ONE_KEY, "the history of the clients"),
        ("c.load(operations=5000)\n    while True: kept.append(c.fork())", "close clusters and forks"),
        ("while True: kept.append(q.Cluster(nodes=9))", "too little memory left for another cluster"),
        ("c.run(600)\n    while True: c.step(1); kept.append(c.trace)", "too little memory left"),
        ('q.Cluster(Hoards, record="none").run("1000h")', "in the state of its nodes"),
    ],
    ids=["idle", "one key", "forks", "clusters", "traces", "own code"],
)
@pytest.mark.linux("ulimit -v")
def test_a_process_with_little_memory_survives_and_goes_on(script, says):
    command = [sys.executable, "-c", LIMITED % script]
    # If a random address happens to be aligned, glibc gives 64 of the 150 MiB to the watchdog's thread.
    env = {**os.environ, "MALLOC_ARENA_MAX": "1"}
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env)
    assert done.returncode == 0 and says in done.stdout, done.stdout + done.stderr
