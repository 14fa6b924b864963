"""The soak test: kills live processes and injects other faults under load, round after round, then checks the
run.

Rounds alternate between killing one random process and killing a random majority. The kill is a kill -9 from
outside, as by an operator or the kernel, so data that a process had not synced is lost. The other faults
begin with their round and last for a part of it. Killed processes restart from their data folders. A round
ends when a client's write is acknowledged. At the end, every such write is read back.

A protocol that decides values has no writes. Its round ends when clients have decisions for proposals that
they made after the round began.

Only faults within the protocol's fault model are injected. If the model needs a bound on delays, one process
is killed at a time, and the bounds are wider than by default, because a busy machine delays processes.

With spare nodes, the rounds also alternate between adding a voter and removing one.
"""

from __future__ import annotations

import os
import random
import signal
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from quorate._bridge.convert import several, whole
from quorate._bridge.extras import need_live
from quorate._bridge.progress import Progress
from quorate._cluster.client import Client
from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Workload
from quorate._results.catalogue import fault_model, protocols
from quorate._results.display import Result
from quorate._results.outcome import Checked, Outcome, joined
from quorate._results.results import CheckResult, LoadReport
from quorate._runs.captures import CaptureReplay, replay_capture
from quorate.errors import (
    BusyError,
    NodeDownError,
    NotFoundError,
    OperatingError,
    QuorateError,
    RangeError,
    UnknownOutcome,
    UnsupportedError,
)

if TYPE_CHECKING:
    from typing import Unpack

    from quorate.types import ProtocolName, SoakOptions

FAULTS = (
    "kill", "pause", "cut", "loss", "corrupt", "delay", "reorder", "duplicate", "bandwidth", "skew",
    "damage", "fill",
)  # fmt: skip
TROUBLE = 0.25  # seconds for which a round's faults last, other than kills
SHARE = 0.1  # the share of messages that are lost, corrupted, reordered or duplicated
SPREAD = ("1ms", "30ms")  # the least and the greatest extra delay of a message
RATE = 250_000  # bytes a second of a link that is short of bandwidth
OFFSET, DRIFT = 0.2, 500  # the greatest error of a clock: seconds, and parts per million
ROOM = {  # for each fault, the field of a fault model that allows it
    "kill": "crash_recovers",
    "pause": "pause",
    "cut": "partition",
    "loss": "loss",
    "corrupt": "corruption",
    "reorder": "reorder",
    "duplicate": "duplicates",
    "skew": "skew",
    "damage": "crash_wipes",
    "fill": "loss",  # a node with a full disk drops the messages that it would have to store
}
TIMELY = ("delay", "bandwidth")  # faults that break a bound on delays


def _tolerates(model: Mapping[str, Any], fault: str) -> bool:
    return not model["synchrony"] if fault in TIMELY else bool(model[ROOM[fault]])


def at_least(least: int, what: str, name: str, number: int) -> int:
    """Returns a number of rounds or nodes. Raises RangeError if it is too small for a soak."""
    if whole(f"{what} takes a number of {name}", number) < least:
        raise RangeError(f"{what} takes at least {least} {name}, not {number}")
    return number


def choose_faults(text: str | None, protocol: str = "raft") -> tuple[str, ...]:
    """Parses a comma-separated list of faults. None selects all that the protocol tolerates.

    Raises RangeError for an empty list, an unknown fault, or a fault outside the protocol's model.
    """
    model = fault_model(protocol)
    room = tuple(name for name in FAULTS if _tolerates(model, name))
    if text is None:
        return room
    chosen = tuple(name.strip() for name in text.split(",") if name.strip())
    if not chosen:
        raise RangeError(f"a soak takes at least one fault; it has {', '.join(room)}")
    for name in chosen:
        if name == "mistakes":
            raise RangeError("mistakes have a soak of their own: quorate soak --faults mistakes")
        if name not in FAULTS:
            raise RangeError(f"the soak has no fault {name!r}; it has {', '.join(FAULTS)}")
        if name not in room:
            raise RangeError(
                f"{protocol} does not tolerate the fault {name!r}: {model['assumes']}; it tolerates "
                f"{', '.join(room)}"
            )
    return chosen


def _directive(choose: random.Random, nodes: list[int], fault: str) -> tuple[Any, dict[str, Any]]:
    """Draws the verb and the fields for one fault of a round."""
    node, other = choose.sample(nodes, 2)
    if fault == "cut":
        rest = [n for n in nodes if n != other]
        groups = [[other], rest] if choose.random() < 0.5 else [rest, [other]]
        return "partition", {"groups": groups, "one_way": True}
    if fault == "bandwidth":
        return fault, {"from_": node, "rate": RATE}
    if fault == "skew":
        offset, drift = choose.uniform(-OFFSET, OFFSET), choose.randint(-DRIFT, DRIFT)
        return fault, {"node": node, "offset": round(offset, 3), "drift": drift}
    if fault == "damage":
        return "crash", {"node": node, "disk": "damaged", "guarded": True}
    if fault in ("pause", "fill"):
        return fault, {"node": node}
    late: dict[str, dict[str, Any]] = {
        "delay": {"from_": node, "delay": {"uniform": list(SPREAD)}},
        "reorder": {"probability": SHARE, "spread": SPREAD[1]},
        "duplicate": {"probability": SHARE, "spread": SPREAD[1]},
    }
    return fault, late.get(fault, {"probability": SHARE})


def trouble(choose: random.Random, nodes: list[int], faults: Iterable[str]) -> Plan:
    """Draws a round's faults other than kills. Each has probability 0.5, and lasts `TROUBLE` seconds.

    A node needs space to repair its log, and rounds overlap. So if both faults are wanted, only odd nodes are
    damaged, and only even nodes fill up.
    """
    faults = tuple(faults)
    parity = {"damage": 1, "fill": 0} if {"damage", "fill"} <= set(faults) else {}
    plan = Plan()
    for fault in faults:
        verb, fields = _directive(choose, nodes, fault)
        if fault in parity:
            if not (allowed := [node for node in nodes if node % 2 == parity[fault]]):
                continue
            fields["node"] = allowed[nodes.index(fields["node"]) % len(allowed)]
        if fault != "kill" and choose.random() < 0.5:
            plan = plan.at(0, verb, for_=TROUBLE, **fields)
    return plan


Form = Callable[[Any], Any]  # maps a cluster or client to itself (blocking) or to its `aio` (awaitable)
Wait = Callable[[Form], Any]  # makes a call that waits, in that form

AGAIN = 0.05  # seconds between two attempts to change the members


def _next_change(c: Cluster, leaving: int) -> Wait:
    """The next change of members: removes `leaving`. If that is 0, promotes the learners, or
    else adds one.
    """
    learners = [node for node, part in c.members.items() if part == "learner"]
    if leaving:
        return lambda form: form(c).remove(leaving)
    if learners:
        return lambda form: form(c).promote(*learners)
    return lambda form: form(c).add()


def change_members(c: Cluster, choose: random.Random, grows: bool) -> Generator[Wait, Any]:
    """Adds or removes one voter, even if nodes are killed meanwhile. A cancelled change is
    requested again.
    """
    voters = [node for node, part in c.members.items() if part == "voter"]
    leaving = 0 if grows else choose.choice(voters)
    end = c.now + PATIENCE
    while leaving in c.members if leaving else sum(p == "voter" for p in c.members.values()) <= len(voters):
        try:
            yield _next_change(c, leaving)
        except (BusyError, NotFoundError, OperatingError):  # not found: an earlier attempt has succeeded
            if c.now >= end:
                raise
            yield lambda form: form(c).run(AGAIN)
    if leaving:
        c.crash(leaving)  # a removed node would keep running


CALM = 0.1  # seconds of load in a round after its write
CAPTURE = "16GiB"  # the largest capture of one node
PATIENCE = 60.0  # seconds that an operation or a change of members may take
COUNTED = ("pauses", "dropped", "corrupted", "duplicated", "reordered")
LOOK = 0.001  # seconds between two polls of a condition


@dataclass(frozen=True)
class Soak(Result, Checked):
    """The result of :func:`~quorate.soak`.

    Attributes:
        result: The verdicts on the whole run.
        load: The results of the clients.
        rounds: The number of rounds.
        faults: The kinds of faults that the test used.
        kills: The number of times that a node was killed.
        seconds: The duration of the test, in seconds.
        outages: For each round, the time from its kills to the next acknowledged write, in seconds.
        lost: The keys of acknowledged writes that could not be read back.
        memory: The highest memory use that was observed at any node, in bytes.
        memory_budget: The memory that a node is allowed to use, in bytes.
        replay: The result of replaying the capture (the nodes' recorded inputs), or None if the test made no
            capture.
        protocol: The name of the protocol.
    """

    result: CheckResult
    load: LoadReport
    rounds: int
    faults: tuple[str, ...]
    kills: int
    seconds: float
    outages: tuple[float, ...]
    lost: tuple[str, ...]
    memory: int = 0
    memory_budget: int = 0
    replay: CaptureReplay | None = None
    protocol: str = "raft"

    @property
    def ok(self) -> bool:
        """Whether nothing was lost or violated, and the replay of the capture, if any, matched
        at every step.
        """
        return bool(self._outcome()["ok"])

    def _outcome(self) -> Outcome:
        parts: list[Any] = [{"outcome": self.result._outcome()}]
        if self.lost:
            parts.append({"verdict": "violated"})
        elif self.replay is not None and self.result.ok:  # a step that differs must not hide a violation
            parts.append(self.replay.report)
        return joined(parts)

    def __str__(self) -> str:
        ordered = sorted(self.outages) or [0.0]
        middle, worst = ordered[len(ordered) // 2], ordered[-1]
        lost = f"\nLOST: {', '.join(self.lost)}" if self.lost else ""
        if not lost and "linearizability" in self.result.verdicts:
            lost = "\nevery acknowledged write is there"
        what = "write" if "linearizability" in self.result.verdicts else "answer"
        counts = self.result.counts
        done = ", ".join(f"{counts.get(name, 0)} {name}" for name in COUNTED)
        replayed = f"\n{self.replay.last_line}" if self.replay is not None else ""
        return (
            f"{self.result}\n{self.load}\n{self.protocol}: {self.rounds} rounds of {', '.join(self.faults)}: "
            f"{self.kills} processes killed, {done}, in {self.seconds:.1f} s\n"
            f"from a kill to the next acknowledged {what} {middle:.3f} s in the median, {worst:.3f} at most\n"
            f"a node took {self.memory / 2**20:.1f} MiB at most; its budget is "
            f"{self.memory_budget / 2**20:.0f} MiB{lost}{replayed}"
        )


def _kill(c: Cluster, nodes: Iterable[int]) -> Callable[[Cluster], bool]:
    """Kills processes with SIGKILL. Returns a condition that holds once the cluster has noticed. The round's
    plan may have crashed a node first.
    """
    victims = [n for n in c.status().nodes if n.node in set(nodes)]
    for victim in victims:
        if not victim.up and victim.why_down:
            raise NodeDownError(f"n{victim.node} did not come back: {victim.why_down}")
        with suppress(ProcessLookupError):  # the plan's crash came first
            if victim.up:
                os.kill(victim.pid, signal.SIGKILL)
    killed = {victim.pid for victim in victims if victim.up}  # a plan may start a node again meanwhile
    return lambda c: not any(n.up and n.pid in killed for n in c.status().nodes)


def kill_processes(c: Cluster, nodes: Iterable[int]) -> None:
    """Kills processes with SIGKILL, and waits until the cluster has noticed."""
    c.run_until(_kill(c, nodes), every=LOOK)


def _load(c: Cluster, clients: int) -> Client | None:
    """Starts an endless load. Returns a client for writes, or None if the protocol decides values."""
    try:
        c.load(Workload(clients=clients, operations=0, machine="kv", keys=64), wait=False)
    except UnsupportedError:
        c.load(Workload(clients=clients, operations=0, machine="values"), wait=False)
        return None
    return c.client()


def _answered(c: Cluster) -> Callable[[Cluster], bool]:
    """A condition that holds once each client has the answer to a request that it made from now on."""
    load = c.load_report()
    return lambda c: c.load_report().ok > load.ok + load.clients


def _write(c: Cluster, kv: Client, key: str) -> Generator[Wait, Any]:
    """Writes until the write is acknowledged. If a protocol answers before a write is safe, a fail-over may
    lose the client's session and with it the outcome. The write is then sent again.
    """
    end = c.now + PATIENCE
    while True:
        try:
            yield lambda form: form(kv).put(key, key)
            return
        except UnknownOutcome:
            if c.now >= end:
                raise


def _round(
    c: Cluster, kv: Client | None, key: str, victims: list[int], plan: Plan
) -> Generator[Wait, Any, float]:
    """One round: injects faults, kills, restarts and writes. Returns the seconds without an acknowledged
    write or answer.
    """
    if plan:
        c.apply(plan)
    began = c.now
    seen = _kill(c, victims)
    yield lambda form: form(c).run_until(seen, every=LOOK)
    for node in victims:
        c.restart(node)
    if kv:
        yield from _write(c, kv, key)
    else:
        answered = _answered(c)
        yield lambda form: form(c).run_until(answered, timeout=PATIENCE, every=LOOK)
    outage = c.now - began
    yield lambda form: form(c).run(CALM)
    return outage


@dataclass(frozen=True)
class Soaking:
    """The steps of a soak. :meth:`steps` yields each wait, so that the caller can block on it or await it."""

    protocol: str
    rounds: int
    faults: tuple[str, ...]
    nodes: int
    clients: int
    seed: int
    options: dict[str, Any]

    def victims(self, choose: random.Random, number: int, members: list[int]) -> list[int]:
        """Draws the nodes to kill in a round: one node, or in every second round a majority. A protocol that
        needs a bound on delays always loses one.
        """
        most = 1 if fault_model(self.protocol)["synchrony"] else len(members) // 2 + 1
        many = 0 if "kill" not in self.faults else most if number % 2 else 1
        return choose.sample(members, many)

    def steps(self, c: Cluster) -> Generator[Wait, Any, Soak]:
        """Runs the whole soak on a new cluster."""
        choose = random.Random(self.seed)
        outages: list[float] = []
        kills = memory = budget = 0
        kv = _load(c, self.clients)
        answered = _answered(c)
        yield lambda form: form(c).run_until(answered, timeout=PATIENCE, every=LOOK)
        with Progress("soak", self.rounds, "rounds") as progress:
            for number in range(self.rounds):
                members = sorted(c.members)
                victims = self.victims(choose, number, members)
                plan = trouble(choose, members, self.faults)
                outages.append((yield from _round(c, kv, f"round {number}", victims, plan)))
                if number // 2 < int(self.options.get("spares", 0)):
                    yield from change_members(c, choose, grows=number % 2 == 0)
                kills += len(victims)
                taken = [(n.memory, n.memory_budget) for n in c.status().nodes]
                memory, budget = max(memory, *(m for m, _ in taken)), max(b for _, b in taken)
                progress.update(number + 1)
        yield lambda form: form(c).run(TROUBLE)
        c.stop_load()
        yield lambda form: form(c).run_until("idle", timeout=PATIENCE)
        lost = []
        for number in range(self.rounds):
            if kv and (yield partial(_read_back, kv, f"round {number}")) != f"round {number}":
                lost.append(f"round {number}")
        result = yield lambda form: form(c).check()
        load = c.load_report()
        return Soak(
            result=result,
            load=load,
            rounds=self.rounds,
            faults=self.faults,
            kills=kills,
            seconds=c.now,
            outages=tuple(outages),
            # A protocol that answers early may lose writes.
            lost=tuple(lost) if "linearizability" in result.verdicts else (),
            memory=memory,
            memory_budget=budget,
            protocol=self.protocol,
        )


def _read_back(kv: Client, key: str, form: Callable[[Any], Any]) -> Any:
    return form(kv).get(key)


def plan_soak(
    rounds: int,
    protocol: str,
    faults: Iterable[str] | None,
    transport: str,
    nodes: int,
    clients: int,
    seed: int,
    capture: str | None,
    more: dict[str, Any],
) -> Soaking:
    """Checks the arguments of :func:`soak`, and chooses the faults and the cluster's options."""
    rounds, nodes = at_least(1, "a soak", "rounds", rounds), at_least(2, "a soak", "nodes", nodes)
    wanted = None if faults is None else ",".join(several("a soak takes a list of faults", faults))
    chosen = choose_faults(wanted, protocol)
    options: dict[str, Any] = {"capture": capture, "capture_size": CAPTURE} if capture else {}
    options.update(protocol=protocol, nodes=nodes, seed=seed, runtime="live", transport=transport)
    options.update({"record": "last", "timeout": PATIENCE, **protocols()[protocol]["busy"], **more})
    return Soaking(protocol, rounds, chosen, nodes, clients, seed, options)


def soak(
    rounds: int = 100,
    *,
    protocol: ProtocolName = "raft",
    faults: Iterable[str] | None = None,
    transport: str = "tcp",
    nodes: int = 5,
    clients: int = 8,
    seed: int = 1,
    capture: str | None = None,
    **options: Unpack[SoakOptions],
) -> Soak:
    """Runs a soak test, which repeatedly kills processes and injects faults in a live cluster under load.

    Args:
        rounds: The number of rounds of faults.
        protocol: The name of a built-in protocol.
        faults: The kinds of faults to inject: "kill", "pause", "cut" (a link fails in one direction), "loss",
            "corrupt", "delay", "reorder", "duplicate", "bandwidth", "skew" (a wrong clock), "damage" (bits
            flip in the log of a crashed node) and "fill" (a full disk). None selects all kinds that the
            protocol tolerates.
        transport: The ZeroMQ transport between the nodes, such as "tcp" or "ipc".
        nodes: The number of nodes.
        clients: The number of concurrent clients.
        seed: The seed that decides the faults. The run is in real time, so it does not repeat exactly.
        capture: A directory in which the nodes record their inputs. The recording is replayed at the end.
            None records nothing.
        **options: Further options of the cluster, such as ``form="presumed-commit"`` for 2pc. With
            ``spares=20``, a member joins or leaves after each of the first 40 rounds.

    Raises:
        UnsupportedError: This build of Quorate has no live runtime.
        RangeError: A fault is outside the protocol's fault model.
    """
    need_live()
    plan = plan_soak(rounds, protocol, faults, transport, nodes, clients, seed, capture, dict(options))
    with Cluster(**plan.options) as c, closing(plan.steps(c)) as steps:
        waited: Any = None
        try:
            while True:
                wait = steps.throw(waited) if isinstance(waited, QuorateError) else steps.send(waited)
                try:
                    waited = wait(lambda o: o)
                except QuorateError as error:
                    waited = error
        except StopIteration as ended:
            done: Soak = ended.value
    return replace(done, replay=replay_capture(capture)) if capture else done
