"""The soak: live processes are killed and disturbed again and again under load; at the end all is judged.

Rounds take turns: one random process is killed, then a random majority at once, with kill -9 from outside, as
an operator or the kernel would do it; what a process had not synced is lost with it. The other faults begin
with their round and last for a part of it. The killed processes are started again on what their folders hold.
Each round is over when a client's write was acknowledged; at the end every such write is read back.

A protocol that decides values has no writes: a round is over when clients have decisions of proposals that
they made after it began. The faults are those that the protocol's model has room for; where it needs a bound
on delays, one process is killed at a time, and the bounds are wider than by default, since a busy machine
holds processes up.
"""

from __future__ import annotations

import os
import random
import signal
from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from quorate._bridge.convert import several, whole
from quorate._bridge.progress import Progress
from quorate._cluster.client import Client
from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Workload
from quorate._results.catalogue import fault_model, protocols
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

FAULTS = (
    "kill", "pause", "cut", "loss", "corrupt", "delay", "reorder", "duplicate", "bandwidth", "skew",
    "damage", "fill",
)  # fmt: skip
TROUBLE = 0.25  # seconds that a round's other faults last
SHARE = 0.1  # of the messages that are lost, corrupted, overtaken or doubled
SPREAD = ("1ms", "30ms")  # how late a message is, at least and at most
RATE = 250_000  # bytes a second of a link that is short of bandwidth
OFFSET, DRIFT = 0.2, 500  # a wrong clock, at most: seconds, and parts per million
ROOM = {  # what a fault model says of each
    "kill": "crash_recovers",
    "pause": "pause",
    "cut": "partition",
    "loss": "loss",
    "corrupt": "corruption",
    "reorder": "reorder",
    "duplicate": "duplicates",
    "skew": "skew",
    "damage": "crash_wipes",
    "fill": "loss",  # whoever has no room drops what it would write
}
TIMELY = ("delay", "bandwidth")  # what breaks a bound on delays, where the model needs one


def _has_room(model: Mapping[str, Any], fault: str) -> bool:
    return not model["synchrony"] if fault in TIMELY else bool(model[ROOM[fault]])


def at_least(least: int, what: str, name: str, number: int) -> int:
    """A number of rounds or nodes, or RangeError for one with which there is nothing to disturb."""
    if whole(f"{what} takes a number of {name}", number) < least:
        raise RangeError(f"{what} takes at least {least} {name}, not {number}")
    return number


def choose_faults(text: str | None, protocol: str = "raft") -> tuple[str, ...]:
    """The faults that a list with commas names; None: all that the protocol's model allows. Raises RangeError
    for an empty list, an unknown fault, or one outside of the model."""
    model = fault_model(protocol)
    room = tuple(name for name in FAULTS if _has_room(model, name))
    if text is None:
        return room
    chosen = tuple(name.strip() for name in text.split(",") if name.strip())
    if not chosen:
        raise RangeError(f"a soak takes at least one fault; it has {', '.join(room)}")
    for name in chosen:
        if name == "mistakes":
            raise RangeError(
                "mistakes have a soak of their own: quorate soak --faults mistakes, or in Python "
                "quorate.accidents.accidents()"
            )
        if name not in FAULTS:
            raise RangeError(f"the soak has no fault {name!r}; it has {', '.join(FAULTS)}")
        if name not in room:
            raise RangeError(
                f"{protocol} does not tolerate the fault {name!r}: {model['assumes']}; it tolerates "
                f"{', '.join(room)}"
            )
    return chosen


def _directive(choose: random.Random, nodes: list[int], fault: str) -> tuple[str, dict[str, Any]]:
    """What one fault of a round is: its verb and fields."""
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
    """What a round does beside its kills: each fault with even chances, over in `TROUBLE` seconds."""
    plan = Plan()
    for fault in faults:
        verb, fields = _directive(choose, nodes, fault)
        if fault != "kill" and choose.random() < 0.5:
            plan = plan.at(0, verb, for_=TROUBLE, **fields)
    return plan


Form = Callable[[Any], Any]  # of a cluster or client: itself, or its `aio`
Wait = Callable[[Form], Any]  # makes a call that waits, in that form

AGAIN = 0.05  # seconds between two tries


def _try_one(c: Cluster, leaving: int) -> Wait:
    """The next step: removes `leaving`; if that is 0, adds a learner, or lets the learners vote."""
    learners = [node for node, part in c.members.items() if part == "learner"]
    if leaving:
        return lambda form: form(c).remove(leaving)
    if learners:
        return lambda form: form(c).promote(*learners)
    return lambda form: form(c).add()


def change_members(c: Cluster, choose: random.Random, grows: bool) -> Generator[Wait, Any, None]:
    """One voter more or fewer, whatever was killed meanwhile; a change that was cancelled is requested
    again."""
    voters = [node for node, part in c.members.items() if part == "voter"]
    leaving = 0 if grows else choose.choice(voters)
    end = c.now + PATIENCE
    while leaving in c.members if leaving else sum(p == "voter" for p in c.members.values()) <= len(voters):
        try:
            yield _try_one(c, leaving)
        except (BusyError, NotFoundError, OperatingError):  # not found: it was through after all
            if c.now >= end:
                raise
            yield lambda form: form(c).run(AGAIN)
    if leaving:
        c.crash(leaving)  # it would go on running, for nothing


CALM = 0.1  # seconds of load in a round after its write
CAPTURE = "16GiB"  # of a node, at most
PATIENCE = 60.0  # seconds that an operation may take
COUNTED = ("pauses", "dropped", "corrupted", "duplicated", "reordered")
LOOK = 0.001  # seconds between two looks for what was killed


@dataclass(frozen=True)
class Soak:
    """The result of a soak. `outages`: for each round the seconds from its kills to the next acknowledged
    write."""

    result: CheckResult
    load: LoadReport
    rounds: int
    faults: tuple[str, ...]
    kills: int
    seconds: float
    outages: tuple[float, ...]
    lost: tuple[str, ...]  # keys of acknowledged writes that could not be read back
    memory: int = 0  # bytes: the most that a node was seen to take
    memory_budget: int = 0  # bytes that it may take
    replay: CaptureReplay | None = None  # of what the nodes did, where it was captured
    protocol: str = "raft"

    @property
    def ok(self) -> bool:
        """Nothing is lost or violated; if it was captured, every step is the same in the replay."""
        return not self.lost and self.result.verdict == "ok" and (self.replay is None or self.replay.ok)

    def __str__(self) -> str:
        ordered = sorted(self.outages) or [0.0]
        middle, worst = ordered[len(ordered) // 2], ordered[-1]
        lost = f"\nLOST: {', '.join(self.lost)}" if self.lost else ""
        if not lost and "linearizability" in self.result.verdicts:
            lost = "\nevery acknowledged write is there"
        what = "write" if "linearizability" in self.result.verdicts else "answer"
        counts = self.result.counts
        done = ", ".join(f"{counts.get(name, 0)} {name}" for name in COUNTED)
        replayed = f"\n{self.replay.last_line}" if self.replay else ""
        return (
            f"{self.result}\n{self.load}\n{self.protocol}: {self.rounds} rounds of {', '.join(self.faults)}: "
            f"{self.kills} processes killed, {done}, in {self.seconds:.1f} s\n"
            f"from a kill to the next acknowledged {what} {middle:.3f} s in the median, {worst:.3f} at most\n"
            f"a node took {self.memory / 2**20:.1f} MiB at most; its budget is "
            f"{self.memory_budget / 2**20:.0f} MiB{lost}{replayed}"
        )


def _killed(c: Cluster, nodes: Iterable[int]) -> Callable[[Cluster], bool]:
    """kill -9 from outside; what holds once the cluster has seen it. The round's plan may have come first."""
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
    """kill -9 from outside, and waits until the cluster has seen it."""
    c.run_until(_killed(c, nodes), every=LOOK)


def _load(c: Cluster, clients: int) -> Client | None:
    """Starts the load that has no end; a client for writes, or None where the protocol decides values."""
    try:
        c.load(Workload(clients=clients, operations=0, keys=64), wait=False)
    except UnsupportedError:
        c.load(Workload(clients=clients, operations=0, machine="values"), wait=False)
        return None
    return c.client()


def _answered(c: Cluster) -> Callable[[Cluster], bool]:
    """A condition that holds once each client has the answer to a request that it made from now on."""
    load = c.load_report()
    return lambda c: c.load_report().ok > load.ok + load.clients


def _write(c: Cluster, kv: Client, key: str) -> Generator[Wait, Any, None]:
    """Writes until it is acknowledged. Where answers come before they are safe, a switch-over may lose a
    client's session, and with it what became of the write: it is sent again.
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
    """Disturbs, kills, restarts, and writes; the seconds without an acknowledged write, or answer."""
    c.apply(plan)
    began = c.now
    seen = _killed(c, victims)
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
    """What a soak does; its caller makes the waits of :meth:`steps`, blocking or awaited."""

    protocol: str
    rounds: int
    faults: tuple[str, ...]
    nodes: int
    clients: int
    seed: int
    options: dict[str, Any]

    def victims(self, choose: random.Random, number: int, members: list[int]) -> list[int]:
        """The nodes that are killed in that round: a single node, or in turn a majority if the protocol needs
        no time bound."""
        most = 1 if fault_model(self.protocol)["synchrony"] else len(members) // 2 + 1
        many = 0 if "kill" not in self.faults else most if number % 2 else 1
        return choose.sample(members, many)

    def steps(self, c: Cluster) -> Generator[Wait, Any, Soak]:
        """The whole soak of a new cluster."""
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
            lost=tuple(lost) if "linearizability" in result.verdicts else (),  # not where answers come early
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
    """What :func:`soak` of these arguments does."""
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
    protocol: str = "raft",
    faults: Iterable[str] | None = None,
    transport: str = "tcp",
    nodes: int = 5,
    clients: int = 8,
    seed: int = 1,
    capture: str | None = None,
    **options: Any,
) -> Soak:
    """Kills and disturbs the processes of a live cluster for that many rounds, under the load of `clients`.

    `faults`: of "kill", "pause", "cut" (one way), "loss", "corrupt", "delay", "reorder", "duplicate",
    "bandwidth", "skew" (a wrong clock), "damage" (bits of a log flip while its node is down), "fill" (a disk
    has no room); None: all that the protocol's fault model has room for. They follow from the seed; what
    comes between them is real time.
    `options`: others of the cluster, such as ``form="presumed-commit"`` of 2pc. With ``spares=20`` a member
    comes or goes after each of the first 40 rounds. With `capture`, a folder, what the nodes do is captured
    there and replayed when all is over. Raises UnsupportedError where this build has no live runtime,
    RangeError for a fault outside of the model.
    """
    plan = plan_soak(rounds, protocol, faults, transport, nodes, clients, seed, capture, options)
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
