"""State machines of your own in campaigns, sweeps and comparisons; Byzantine nodes in sweeps."""

from __future__ import annotations

import contextlib
import itertools
import json
import math
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
import quorate as q

SHORT: dict[str, Any] = {"events": 1000, "nodes": 3}
PAYMENTS = {"commands": ["pay {key} {number}"], "queries": ["total"], "clients": 3, "think": "50ms"}


class Count(q.StateMachine):
    state = 0

    def apply(self, index: int, command: bytes) -> str:
        self.state += 1
        return str(self.state)


class Bank(q.StateMachine):
    def __init__(self) -> None:
        self.state = {}

    def apply(self, index: int, command: bytes) -> str:
        _, account, amount = command.decode().split()
        self.state[account] = self.state.get(account, 0) + int(amount)
        return self.query(b"total")

    def query(self, command: bytes) -> str:
        assert command == b"total"
        return str(sum(self.state.values()))


class Forgetful(Count):
    def restore(self, data: bytes) -> None:
        pass


class Shared(Count):
    numbers, transient = itertools.count(), ("numbers",)

    def apply(self, index: int, command: bytes) -> str:
        return str(next(self.numbers))


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup", "chain-replication"])
def test_a_campaign_runs_the_machine(protocol: str) -> None:
    answers = []

    def totals_grow(run: q.SeedRun) -> None:
        told = [op for op in run.cluster.history().operations if op["outcome"] == "ok"]
        assert {op["f"] for op in told} == {"read", "write"}
        answers.extend(int(op["result"]) for op in told)

    found = q.campaign(protocol, 2, machine=Bank, workload=PAYMENTS, properties=[totals_grow], **SHORT)
    assert found.ok, found
    assert max(answers) > 50 and found.judged["no-exception"] == 2 and found.judged["same-state"]
    assert "no model" in found.not_judged["linearizability"]


@pytest.mark.slow
def test_a_campaign_needs_no_commands_and_runs_in_an_executor() -> None:
    with ThreadPoolExecutor(1) as threads:
        apart = q.campaign("raft", 2, machine=Count, executor=threads, **SHORT)
    assert apart.ok and apart.hash == q.campaign("raft", 2, machine=Count, **SHORT).hash


@pytest.mark.parametrize("machine", [Shared, Forgetful])
def test_a_campaign_finds_a_wrong_machine(machine: Any) -> None:
    found = q.campaign("raft", 2, machine=machine, snapshot_threshold=10, **SHORT)
    assert found.properties["state-machine-safety"]


class Drifting(Count):
    """Its state differs between nodes, but its answers do not."""

    numbers, transient = itertools.count(), ("numbers",)

    def apply(self, index: int, command: bytes) -> str:
        self.state = next(self.numbers)
        return "ok"

    def query(self, command: bytes) -> str:
        return str(self.state)


class Hiding(Drifting):
    """Only a query shows the difference."""

    def snapshot(self) -> bytes:
        return b"0"


class BadQuery(Bank):
    def apply(self, index: int, command: bytes) -> str:
        return "ok"

    def query(self, command: bytes) -> str:
        raise KeyError("no such shelf")


class BadRestore(Count):
    def restore(self, data: bytes) -> None:
        raise KeyError("no such shelf")


@pytest.mark.parametrize(("machine", "says"), [(Drifting, "snapshots differ"), (Hiding, "answer a query")])
def test_a_campaign_compares_states(machine: Any, says: str) -> None:
    found = q.campaign("raft", 2, machine=machine, workload=PAYMENTS, **SHORT)
    assert found.properties["same-state"] and says in found.violations[0].text


def test_an_exception_in_a_query_is_reported_and_stops_no_node() -> None:
    with q.Cluster(machine=BadQuery) as c:
        with pytest.raises(q.ScriptError, match=r"KeyError.*no such shelf"):
            c.client().call("total", read=True)
        c.load(**PAYMENTS, operations=20)
        assert all(node.up for node in c.status().nodes) and "no such shelf" in str(c.check())
    found = q.campaign("raft", 1, machine=BadQuery, workload=PAYMENTS, **SHORT)
    assert found.properties["no-exception"] and "no such shelf" in found.violations[0].text
    with pytest.raises(q.ScriptError, match="no such shelf"):
        q.sweep(machine=BadQuery, seeds=1, time=1, workload=PAYMENTS)
    with pytest.raises(q.ScriptError, match="no such shelf"):
        q.compare(["raft"], machine=BadQuery, workload=PAYMENTS, operations=30)


@pytest.mark.parametrize("snapshot", ["its own", "the leader's"])
def test_an_exception_in_restore_stops_the_node(snapshot: str) -> None:
    with q.Cluster(machine=BadRestore, snapshot_threshold=5, snapshot_keep=1) as c:
        node = c.wait_leader() % 3 + 1
        if snapshot == "the leader's":
            c.crash(node)
        for _ in range(60):
            c.propose("x" * 100)
        if snapshot == "its own":
            c.crash(node)
        c.run(5)
        with contextlib.suppress(q.ScriptError):
            c.restart(node)
        c.run(2)
        assert c.check().raised == [node] and "no such shelf" in c.check().why_raised


@pytest.mark.slow
def test_a_failing_run_finds_its_machine_again(tmp_path: Path) -> None:
    small_load = {"workload": {"clients": 2, "think": "200ms"}, **SHORT}
    found = q.campaign("raft", 2, machine=Forgetful, snapshot_threshold=5, save=tmp_path, **small_load)
    file = found.violations[0].file
    assert file and q.replay(file).check().verdict == "violated"
    small = q.shrink(file)
    assert small["shrunk"]["to"] < small["shrunk"]["from"]
    assert q.replay(small).check().verdict == "violated"
    assert q.replay(small, machine=Count).check().verdict == "ok"


def test_a_machine_that_knows_other_commands_is_reported_with_the_remedy() -> None:
    remedy = "ValueError.*give the workload commands="
    found = q.campaign("raft", 1, machine=Bank, **SHORT)
    assert found.properties["no-exception"] and "commands=" in found.violations[0].why_raised
    with pytest.raises(q.ScriptError, match=remedy):
        q.sweep(machine=Bank, seeds=1, time=1, workload={})
    with pytest.raises(q.ScriptError, match=remedy):
        q.compare(["raft"], machine=Bank)


def test_a_row_of_a_sweep_is_the_run_of_a_cluster() -> None:
    def total(c: q.Cluster) -> int:
        return int(c.client().call("total", read=True))

    swept = q.sweep(seeds=1, time=1, machine=Bank, workload=PAYMENTS, measure=["ok", total])
    with q.Cluster(machine=Bank) as c:
        c.load(**PAYMENTS, operations=0, wait=False)
        c.wait_leader()
        c.run(1 + math.ceil(c.now * 1000) / 1000 - c.now)  # a load looks for its leader every millisecond
        assert (swept["ok"][0], swept["total"][0]) == (c.measures()["ok"], total(c))
    assert swept["total"][0] > 0


def test_machines_are_an_axis() -> None:
    def own(c: q.Cluster) -> int:
        return ["kv", "Count", "Shared"].index(c.status().machine)

    over = {"machine": ["kv", Count, Shared]}
    swept = q.sweep(over=over, seeds=1, time=0.5, workload={"think": "50ms"}, measure=["ok", own])
    assert swept.over["machine"] == ["kv", "Count", "Shared"]
    assert list(swept["own"]) == [0, 1, 2] and all(swept["ok"] > 0)


def test_a_comparison_runs_the_machine() -> None:
    found = q.compare(["raft", "primary-backup"], machine=Bank, workload=PAYMENTS, operations=30)
    for report in found.values():
        assert (report["verdict"], report["ok"], report["proposal"]["messages"] > 0) == ("ok", 30, True)
    assert q.compare(["raft"], machine="counter", operations=30)["raft"]["verdict"] == "ok"
    with pytest.raises(q.QuorateError, match="paxos runs no state machine"):
        q.compare(["paxos"], machine=Count)


def test_placeholders_are_filled_in_and_other_braces_stay() -> None:
    sent = []

    class Listener(Count):
        transient = ("sent",)

        def apply(self, index: int, command: bytes) -> str:
            sent.append(json.loads(command))
            return ""

    with q.Cluster(nodes=1, machine=Listener) as c:
        c.load(clients=2, operations=40, keys=2, commands=['{"{client}": ["{key}", {number}, "{value}"]}'])
    assert {name for one in sent for name in one} == {"c1", "c2"}
    keys, numbers, values = zip(*(fields for one in sent for fields in one.values()), strict=True)
    assert (set(keys), len(set(values))) == ({"k0", "k1"}, 40) and set(numbers) <= set(range(1, 10))


@pytest.mark.parametrize(
    ("machine", "load", "says"),
    [
        ("kv", {"commands": ["x"]}, "give machine="),
        (Count, {"commands": "x"}, "'commands'"),
        (Count, {"commands": []}, "list of texts"),
        (Count, {"commands": ["x" * 512]}, "at most 511 bytes"),
        (Count, {"queries": ["x"]}, "needs commands"),
        (Count, {"commands": ["x"], "mix": {"read": 1}}, "give the workload queries"),
    ],
)
def test_wrong_commands_are_refused(machine: Any, load: dict[str, Any], says: str) -> None:
    with q.Cluster(machine=machine) as c, pytest.raises(q.QuorateError, match=says):
        c.load(**load)


class Greeter(q.Node):
    judged_by = ""
    times = 1

    def on_start(self) -> None:
        for _ in range(self.times):
            self.send_all("hello")

    def on_message(self, sender: int, message: Any) -> None:
        pass


class Mute(Greeter):
    def on_start(self) -> None:
        pass


def test_byzantine_nodes_in_a_sweep(tmp_path: Path) -> None:
    short: dict[str, Any] = {"seeds": 1, "time": 0.1, "nodes": 4, "measure": ["messages"]}
    fixed = q.sweep(Greeter, over={"protocol.times": [1, 2]}, byzantine={4: Mute}, **short)
    assert list(fixed["messages"]) == [9, 18]
    varied = q.sweep(Greeter, over={"byzantine": [{}, {4: Mute}, {3: Mute, 4: Mute}]}, **short)
    assert list(varied["messages"]) == [12, 9, 6]
    assert varied.over["byzantine"] == ["none", "n4:Mute", "n3:Mute n4:Mute"]
    q.sweep(Greeter, byzantine={4: Mute}, save=tmp_path / "rows", **short)
    with pytest.raises(q.QuorateError):
        q.sweep(Greeter, save=tmp_path / "rows", **short)
    with pytest.raises(q.ArgumentError, match="needs a protocol of your own"):
        q.sweep("raft", byzantine={4: Mute}, **short)
