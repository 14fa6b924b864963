"""More requests than a standalone node has room for, under stalls, delays and kills.

Every written value is unique, and the test records its own history for the linearizability checker. The short
form shrinks the nodes' tables. QUORATE_OVERLOAD_SECONDS runs the real sizes for that long.
"""

import collections
import contextlib
import itertools
import json
import os
import random
import signal
import subprocess
import sys
import time

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, eventually

SECONDS = float(os.environ.get("QUORATE_OVERLOAD_SECONDS", "0"))
FAULTS = ("stall followers", "delay", "stall leader", "kill", "none")


class Overload:
    def __init__(self, nodes, connections, in_flight):
        self.nodes, self.connections, self.admin = nodes, connections, connections[0]
        self.clients = [connections[i % len(connections)].client() for i in range(in_flight)]
        self.random, self.numbers = random.Random(1), itertools.count()
        self.events, self.seen = [], {}
        self.counts = collections.Counter()

    def start(self, client, key, function):
        number = next(self.numbers)
        value = f"{key}={number}"
        arguments = {"get": [], "put": [value], "cas": [self.seen.get(key) or "none", value]}[function]
        recorded = {"get": None, "put": value, "cas": arguments}[function]
        event = {"process": number, "type": "invoke", "f": function, "key": key, "value": recorded}
        self.events.append(event)
        return event, client.start(function, key, *arguments)

    def finish(self, event, pending):
        event = dict(event)
        try:
            result = pending.result()
            event["type"] = "fail" if result is False else "ok"
            if event["f"] == "get":
                assert result is None or result.startswith(f"{event['key']}="), f"{event} returned {result}"
                event["value"] = self.seen[event["key"]] = result
        except q.UnknownOutcome as error:
            assert "`sessions`" in str(error)
            event["type"] = "info"
        self.counts[event["type"]] += 1
        self.events.append(event)

    @contextlib.contextmanager
    def fault(self, name):
        leader = self.admin.wait_leader()
        stalled = {"stall followers": {1, 2, 3} - {leader}, "stall leader": {leader}}.get(name, ())
        for node in stalled:
            self.nodes.pause(node)
        if name == "delay":
            self.admin.delay("20ms", for_=0.3)
        yield
        time.sleep(self.random.uniform(0.1, 0.4) if stalled else 0)
        for node in stalled:
            self.nodes.running[node].send_signal(signal.SIGCONT)
        if name == "kill":
            self.nodes.kill(leader)
            self.nodes.start(leader)

    def round(self, fault):
        keys = len(self.clients) // 2
        with self.fault(fault):
            values = [f"proposal {next(self.numbers)}" for _ in range(8)]
            proposals = {value: self.admin.propose_later(value) for value in values}
            started = [
                self.start(
                    client, f"k{self.random.randrange(keys)}", self.random.choice(["get", "put", "cas"])
                )
                for client in self.clients
            ]
        for operation in started:
            self.finish(*operation)
        self.check_proposals(proposals)

    def leaders_log(self):
        """For up to 1.5 s after a kill, the status may still name the killed node as the leader."""
        logs = []

        def answers():
            assert all(process.poll() is None for process in self.nodes.running.values())
            with contextlib.suppress(q.NodeDownError):
                logs.append(self.admin.log(self.admin.wait_leader()))
            return logs

        assert eventually(answers)
        return logs[0]

    def check_proposals(self, proposals):
        indices = {}
        for value, pending in proposals.items():
            with contextlib.suppress(q.UnknownOutcome):
                indices[value] = pending.result().index
        self.counts["proposals"] += len(indices)
        assert eventually(
            lambda: all(n.applied >= max(indices.values(), default=1) for n in self.admin.status().nodes)
        )
        log = self.leaders_log()
        for value in proposals:
            found = [entry["index"] for entry in log if entry.get("value") == value]
            assert len(found) <= 1
            if value in indices and log and indices[value] >= log[0]["index"]:
                assert found == [indices[value]]

    def check_history(self):
        for operation in [self.start(c, f"k{i}", "get") for i, c in enumerate(self.clients)]:
            self.finish(*operation)
        verdict = q.History.parse("\n".join(map(json.dumps, self.events))).check("kv")
        print(dict(self.counts))
        assert verdict.verdict == "ok", verdict
        assert self.counts["ok"] > self.counts["info"] and self.counts["proposals"]


@contextlib.contextmanager
def deployment(folder, *settings, connections=2):
    with contextlib.closing(ByHand(folder, more=settings)) as nodes, contextlib.ExitStack() as stack:
        yield nodes, [stack.enter_context(nodes.connect()) for _ in range(connections)]


def has_logged(nodes, words):
    return eventually(lambda: any(words in nodes.said(node) for node in nodes.running))


@pytest.fixture
def small_tables(monkeypatch):
    monkeypatch.setenv("QUORATE_TEST_TABLES", "6")


@pytest.mark.parametrize("protocol", ["raft", pytest.param("multi-paxos", marks=pytest.mark.slow)])
def test_small_tables(tmp_path, small_tables, protocol):
    with deployment(tmp_path, f'protocol = "{protocol}"', "sessions = 8") as (nodes, connections):
        test = Overload(nodes, connections, 40)
        for fault in FAULTS:
            test.round(fault)
        test.check_history()
        assert has_logged(nodes, "clients have requests in flight")


@pytest.mark.skipif(not SECONDS, reason="QUORATE_OVERLOAD_SECONDS is not set")
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_real_sizes(tmp_path, protocol):
    settings = (f'protocol = "{protocol}"', "[options]", 'election_timeout = "1s"')
    with deployment(tmp_path, *settings) as (nodes, connections):
        test, end = Overload(nodes, connections, 5000), time.monotonic() + SECONDS
        while time.monotonic() < end:
            for fault in FAULTS:
                test.round(fault)
        test.check_history()


@pytest.fixture
def busy_processor():
    """The test and its nodes share one processor with busy processes."""
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(processors)})
    busy = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(16)]
    yield
    for process in busy:
        process.kill()
        process.wait()
    os.sched_setaffinity(0, processors)


@pytest.mark.skipif(not SECONDS, reason="QUORATE_OVERLOAD_SECONDS is not set")
def test_real_sizes_on_a_busy_processor(tmp_path, busy_processor):
    """Retries are due faster than the connection can send them. It must still read its answers."""
    with deployment(tmp_path, "[options]", 'election_timeout = "1s"') as (nodes, connections):
        test = Overload(nodes, connections, 5000)
        for fault in FAULTS:
            test.round(fault)
        test.check_history()


@pytest.mark.slow
def test_waiters_leave_room_for_the_writes_that_they_await(tmp_path, small_tables):
    with deployment(tmp_path) as (_, (r, other)):
        since = r.wait("k0").index
        waits = [r.client().start_wait(f"k{i}", since) for i in range(20)]
        for i in range(20):
            other.put(f"k{i}", str(i))
        for i, pending in enumerate(waits):
            assert pending.result(PATIENCE).value in (str(i), None)  # a full ring of changes wakes early
        turns, tokens = [r.client().start_lock("lock", ttl=PATIENCE) for _ in range(8)], []
        while turns:
            assert eventually(lambda: any(turn.done for turn in turns))
            (turn,) = [turn for turn in turns if turn.done]
            turns.remove(turn)
            tokens.append(turn.result().token)
            turn.result().release()
        assert tokens == sorted(set(tokens))


@pytest.mark.slow
def test_one_connection_too_many_is_told_the_limit(tmp_path, small_tables):
    with deployment(tmp_path, connections=6) as (nodes, connections):
        for r in connections:
            r.run_until(lambda r=r: all(node.up for node in r.status().nodes))
        with nodes.connect() as late:
            assert eventually(lambda: "accepts no more connections" in late.status().nodes[0].why_down)
            assert has_logged(nodes, "connections turned away at the limit")
            for r in connections:
                r.put("x", "1")
            connections[0].close()
            assert late.get("x") == "1"
        assert "without an allowed key" not in nodes.said(1)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "chain-replication"])
def test_slow_links_repeat_no_proposal(tmp_path, protocol):
    options = {"raft": 'election_timeout = "2s"'}.get(protocol, "")
    with deployment(tmp_path, f'protocol = "{protocol}"', "[options]", options) as (_, (r, _)):
        r.run_until(lambda: all(node.up for node in r.status().nodes))
        first = r.propose("first")
        r.delay("40ms")
        r.duplicate(0.5)
        indices = [r.propose(f"pay {i}").index for i in range(3)]
        assert indices == [first.index + 1, first.index + 2, first.index + 3]


@pytest.mark.slow
def test_slow_links_repeat_no_transaction(tmp_path):
    with deployment(tmp_path, 'protocol = "2pc"') as (_, (r, _)):
        r.run_until(lambda: all(node.up for node in r.status().nodes))
        r.delay("40ms")
        r.propose("pay 10")
        assert sum(r._ask(node, ask="status")["node"]["proposals"] for node in (1, 2, 3)) == 1


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_a_proposal_after_the_leaders_failure_finds_the_next(tmp_path, fault):
    with deployment(tmp_path) as (_, (r, _)):
        r.run_until(lambda: all(node.ready for node in r.status().nodes))
        first = r.propose("first")
        r.fault(fault, node=first.node)
        assert r.propose("second").node != first.node


@pytest.mark.slow
def test_large_values_in_flight(tmp_path):
    """Requests and answers exceed the 8 MiB that a node holds for one key."""
    with deployment(tmp_path, "[options]", 'election_timeout = "2s"') as (_, (r, _)):
        clients = {f"k{i}": r.client() for i in range(300)}
        for pending in [c.start("put", key, key.ljust(100_000)) for key, c in clients.items()]:
            pending.result()
        reads = [c.start("get", key) for key, c in clients.items()]
        assert [pending.result().strip() for pending in reads] == list(clients)
