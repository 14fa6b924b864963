"""A script means the same in the simulator, in threads and in processes. Only what does not depend on time is
compared. tests/lua/test_differential.lua does the same for a Lua table."""

from collections import Counter
from contextlib import suppress

import pytest
import quorate as q
from live_support import eventually

THREADS = {"runtime": "live", "log": "off"}
TCP = {**THREADS, "transport": "tcp"}
HOUR = "1h"

# Each hits n3 or its links.
FAULTS = {
    "none": lambda c: None,
    "crash": lambda c: c.crash(3),
    "crash-lost": lambda c: c.crash(3, disk="lost"),
    "crash-wiped": lambda c: c.crash(3, disk="wiped"),
    "partition": lambda c: c.partition([[1, 2], [3]]),
    "isolate": lambda c: c.isolate(3),
    "loss": lambda c: [c.loss(1, link=(peer, 3), both=True) for peer in (1, 2)],
    "corrupt": lambda c: [c.corrupt(1, link=(peer, 3), both=True) for peer in (1, 2)],
    "delay": lambda c: c.delay("20ms", link=(1, 3)),
    "reorder": lambda c: c.reorder(0.5, "5ms"),
    "duplicate": lambda c: c.duplicate(1, "5ms", link=(1, 3)),
    "bandwidth": lambda c: c.bandwidth(100_000, link=(1, 3)),
    "slow": lambda c: c.slow(3, "5ms"),
    "skew": lambda c: c.skew(3, offset="10ms"),
    "leak": lambda c: c.leak(3, within=HOUR),
    "hog": lambda c: c.hog(3, within=HOUR),
    "wear": lambda c: c.wear(3, within=HOUR),
    "pause": lambda c: c.pause(3),
}
ONLY_FOR_CLASSES = {
    "cut": lambda c: c.cut(from_=1, to=3),
    "long-delay": lambda c: c.delay(HOUR, link=(1, 3)),
    "long-slow": lambda c: c.slow(3, HOUR),
    "narrow": lambda c: c.bandwidth(1, link=(1, 3)),
    "sender-paused": lambda c: (c.delay("50ms", link=(3, 1)), c.propose("early", node=3), c.pause(3)),
    "sender-crashed": lambda c: (c.delay("50ms", link=(3, 1)), c.propose("early", node=3), c.crash(3)),
    "sent-then-crashed": lambda c: (c.propose("early", node=3), c.crash(3)),
    "effect": lambda c: (c.crash(3, effect=1), c.propose_later("early", node=3), until(c, lambda: down(c))),
}


def down(c):
    return [one.node for one in c.status().nodes if not one.up]


def until(c, condition):
    eventually(lambda: condition() or (c.run(0.01) and False))


def mend(c):
    c.heal()
    if any(one["says"].startswith("slow") for one in c.faults()):
        c.slow(3, 0)
    if c.status().nodes[2].paused:
        c.resume(3)
    if down(c):
        c.restart(3)


def verdicts(c):
    """Beyond its assumptions, a protocol may win or lose a race."""
    result = c.check()
    caveats = sorted(one.kind for one in result.caveats)
    return "assumption-broken" in caveats or result.verdict, caveats, down(c)


class Relay(q.Node):
    """Passes each proposal on, ten times."""

    judged_by = ""
    invariants = (lambda nodes: all(node.id not in node.heard for node in nodes.values()),)

    def on_start(self):
        self.heard = {}

    def on_propose(self, value, ticket):
        for number in range(10):
            self.send_all([value, number])
        self.reply(ticket)

    def on_message(self, sender, message):
        self.heard.setdefault(sender, []).append(tuple(message))


def deliveries(c, in_order):
    """What each node has heard, and the reasons of all drops."""
    order = list if in_order else sorted
    running = [one.node for one in c.status().nodes if one.up]
    heard = {(node, peer): order(all) for node in running for peer, all in c.node(node).heard.items()}
    reasons = (e.text.split()[1:4] for e in c.trace if e.kind in ("drop", "reject"))  # node, kind, reason
    return heard, Counter(map(tuple, reasons))


def relayed(fault, runtime, expected=(None, None)):
    """Returns what is seen during the fault, and after it. A live run waits for what is expected."""
    seen, in_order = [], fault not in ("reorder", "duplicate")
    with q.Cluster(Relay, nodes=3, timeout=60, **runtime) as c:
        for change, wanted in zip(((FAULTS | ONLY_FOR_CLASSES)[fault], mend), expected, strict=True):
            change(c)
            for node in (1, 2):
                c.propose(f"{len(seen)} from n{node}", node=node)
            until(c, lambda wanted=wanted: wanted is None or deliveries(c, in_order) == wanted)
            c.run(0.05 if runtime else 1)
            seen.append(deliveries(c, in_order))
        return seen, verdicts(c)


def sampled(cases, sample):
    return [pytest.param(*case, marks=[] if case in sample else [pytest.mark.long]) for case in cases]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "transport"),
    sampled(
        [(fault, transport) for fault in FAULTS | ONLY_FOR_CLASSES for transport in ("tcp", "ipc")],
        [("long-delay", "tcp"), ("sender-crashed", "ipc"), ("effect", "tcp"), ("sender-paused", "ipc")],
    ),
)
def test_a_class_gets_the_same_messages(fault, transport):
    simulated = relayed(fault, {})
    assert relayed(fault, {**THREADS, "transport": transport}, simulated[0]) == simulated


def stores(c, number):
    client = c.client()
    client.put(f"key {number}", "value")
    found = client.get("key 0")
    return getattr(found, "values", found)


def decides(c, number):
    return c.propose(f"value {number}", node=1).answer


def elects(c, number):
    c.elect(1)
    return "elected"


def commits(c, number):
    return c.transaction([1, 2], coordinator=1).outcome


PROTOCOLS = {
    "raft": (stores, {}),
    "multi-paxos": (stores, {}),
    "primary-backup": (stores, {}),
    "chain-replication": (stores, {"nodes": 4, "failure_timeout": "600ms"}),
    "versions": (stores, {"merge": "last"}),
    "paxos": (decides, {}),
    "floodset": (decides, {"bound": "300ms"}),
    "benor": (decides, {}),
    "timestamp": (elects, {}),
    "bully": (elects, {"reply_timeout": "600ms"}),
    "ring": (elects, {"reply_timeout": "600ms"}),
    "2pc": (commits, {"vote_timeout": "10s"}),
    "3pc": (commits, {"phase_timeout": "10s"}),
    "heartbeat": (lambda c, number: c.run(0.1) and None, {"detector_timeout": "10s"}),
}

# No write succeeds while these last: the master does not mend a chain whose links fail.
BLOCKED = {("chain-replication", fault) for fault in ("partition", "loss", "corrupt")}


def id_of(event):
    return event.text.partition("#")[2].partition(" ")[0]


def unaccounted(c):
    """The ids of the messages that are in flight, or have vanished."""
    events = list(c.trace)
    ended = {id_of(e) for e in events if e.kind in ("receive", "drop", "reject")}
    return {id_of(e) for e in events if e.kind == "send"} - ended


def served(protocol, fault, runtime):
    ask, options = PROTOCOLS[protocol]
    with q.Cluster(protocol, **{"nodes": 3, "timeout": 60, **options, **runtime}) as c:
        outcomes = [ask(c, 0)]
        try:
            FAULTS[fault](c)
        except q.QuorateError as refusal:
            return type(refusal)
        if (protocol, fault) in BLOCKED:
            c.run(0.1)  # a fault that takes no simulated time has never happened
        else:
            outcomes.append(ask(c, 1))
        with suppress(q.UnsupportedError):
            mend(c)
        outcomes.append(ask(c, 2))
        if fault != "corrupt":  # a damaged message may have a damaged id
            flying = unaccounted(c)
            until(c, lambda: not flying & unaccounted(c))
            assert not flying & unaccounted(c)
        is_late = "delay bound" in str(c.check().assumption)
        return None if is_late and runtime else (outcomes, verdicts(c))


def test_every_protocol_is_compared():
    assert {*PROTOCOLS, "null"} == {one["name"] for one in q.protocols()}


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore::UserWarning")
@pytest.mark.parametrize(
    ("protocol", "fault"),
    sampled(
        [(protocol, fault) for protocol in PROTOCOLS for fault in FAULTS],
        [("raft", "pause"), ("versions", "duplicate"), ("2pc", "crash"), ("paxos", "delay")],
    ),
)
def test_a_built_in_protocol_has_the_same_outcomes(protocol, fault):
    simulated = served(protocol, fault, {})
    for runtime in (THREADS, TCP):
        if (live := served(protocol, fault, runtime)) is None:
            pytest.skip("this machine was too slow for the protocol's bound on delays")
        assert live == simulated, runtime
