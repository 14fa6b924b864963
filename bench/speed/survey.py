"""What a first user calls, on a small and a large input: ``python bench/speed/survey.py [WORD ...]``.

The words select the cases whose names contain one of them. The case `lua` runs survey.lua. All times are CPU
times of the process. A row repeats its work for 0.05 s, and the best of two rounds counts. A ratio above 1
means that Quorate is faster than what the user would otherwise use. A case needs its peer: scikit-learn,
uhashring, SimPy or pandas.
"""

from __future__ import annotations

import collections
import io
import math
import os
import random
import resource
import subprocess
import sys
import time
import warnings
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import quorate as q

Work = Callable[[], object]
CASES: dict[str, list[Work]] = {}


def case(*inputs: Any) -> Callable[[Callable[..., None]], None]:
    """Registers a function, to be called with each input. A tuple holds several arguments."""

    def register(function: Callable[..., None]) -> None:
        given = [one if isinstance(one, tuple) else (one,) for one in inputs] or [()]
        CASES[function.__name__] = [partial(function, *one) for one in given]

    return register


def cpu(work: Work) -> float:
    best = math.inf
    for _ in range(2):
        count, began = 0, time.process_time()
        while (spent := time.process_time() - began) < 0.05:
            work()
            count += 1
        best = min(best, spent / count)
        if spent > 0.7:
            break
    return best


def shown(seconds: float) -> str:
    unit, name = (1, "s ") if seconds >= 1 else (1e-3, "ms") if seconds >= 1e-3 else (1e-6, "us")
    return f"{seconds / unit:7.3g} {name}"


def row(name: str, work: Work, peer: Work | None = None, peer_name: str = "", per: int = 1) -> None:
    ours = cpu(work) / per
    theirs = f"  {shown(other := cpu(peer) / per)} {peer_name}; ratio {other / ours:.2g}" if peer else ""
    print(f"{name:62} {shown(ours)}{theirs}", flush=True)


def loaded(operations: int, protocol: Any = "raft", **options: Any) -> q.Cluster:
    c = q.Cluster(protocol, **options)
    c.load(clients=4, operations=operations)
    return c


def anew(work: Callable[[q.Cluster], object], protocol: Any = "raft", **options: Any) -> Work:
    """The work on a new cluster."""

    def whole() -> None:
        with q.Cluster(protocol, **options) as c:
            work(c)

    return whole


@case(("raft", 3), ("raft", 25), ("raft", 100), ("paxos", 3), ("2pc", 3))
def create(protocol: Any, nodes: int) -> None:
    row(f"create and close {protocol}, {nodes} nodes", lambda: q.Cluster(protocol, nodes=nodes).close())


@case(100, 5000)
def propose(count: int) -> None:
    def puts(c: q.Cluster) -> None:
        client = c.client()
        for i in range(count):
            client.put(f"k{i}", "v")

    of, load = f"each of {count}", anew(lambda c: c.load(clients=1, operations=count))
    for protocol in "raft", "multi-paxos", "paxos":
        loop = anew(lambda c: [c.propose(i) for i in range(count)], protocol)
        row(f"{protocol} propose, {of}", loop, per=count)
    row(f"raft propose_many, {of}", anew(lambda c: c.propose_many(range(count))), per=count)
    row(f"raft put, {of}", anew(puts), load, "a load", count)
    commits = anew(lambda c: [c.transaction([1, 2, 3]) for _ in range(count)], "2pc")
    row(f"2pc transaction, {of}", commits, per=count)


@case()
def conditions() -> None:
    def until(holds: Callable[[q.Cluster], bool]) -> Work:
        return anew(lambda c: c.run_until(lambda: holds(c) or c.now >= 10, 20), nodes=5)

    plain = anew(lambda c: c.run(10), nodes=5)
    row("run_until, 10 s, on now", until(lambda c: False), plain, "run")
    row("run_until, 10 s, on node(i) of 5", until(lambda c: any(c.node(i).term > 9 for i in c.nodes)))
    row("run_until, 10 s, on status()", until(lambda c: c.status().now > 10))
    row("run_until, 10 s, on members", until(lambda c: not c.members))
    row("1000 times run(0.01)", anew(lambda c: list(map(c.run, [0.01] * 1000)), nodes=5), plain, "run")


@case(3, 100)
def looks(nodes: int) -> None:
    c = loaded(100, nodes=nodes)
    row(f"node(leader), {nodes} nodes", lambda: c.node("leader"))
    row(f"status(), {nodes} nodes", c.status)
    row(f"str(status()), {nodes} nodes", lambda: str(c.status()))
    row(f"members, {nodes} nodes", lambda: c.members)
    row(f"value() of a missing key, {nodes} nodes", lambda: c.value(1, "none"))
    row(f"leader, {nodes} nodes", lambda: c.leader)
    row(f"step(), {nodes} nodes", lambda: [c.step() for _ in range(1000)], per=1000)
    row(f"crash and restart, {nodes} nodes", lambda: (c.crash(3), c.restart(3)))


@case(200, 20000)
def records(operations: int) -> None:
    c = loaded(operations, nodes=5)
    trace, history = c.trace, c.history()
    of, frame = f"{operations} operations, {len(trace)} events", trace.to_pandas()
    rows: dict[str, Work] = {
        "load": lambda: loaded(operations, nodes=5).close(),
        "fork": lambda: c.fork().close(),
        "len(c.trace)": lambda: len(c.trace),
        "trace.to_pandas": lambda: c.trace.to_pandas(),
        "trace.lines": lambda: sum(1 for _ in trace.lines()),
        "tell()": c.tell,
        "tell(last 10)": lambda: c.tell(c.events - 10),
        "fork and check": lambda: c.fork().check(),
        "log(1)": lambda: c.log(1),
        "measures": c.measures,
        "faults": c.faults,
        "leaders": c.leaders,
        "history": c.history,
        "history.operations": lambda: c.history().operations,
        "history.to_pandas": history.to_pandas,
        "load_report": c.load_report,
        "trace.svg": trace.svg,
        "trace in a notebook": trace._repr_html_,
        "trace.agreement": trace.agreement,
    }
    for name, work in rows.items():
        row(f"{name}, {of}", work)
    ours, theirs = lambda: sum(1 for _ in trace), lambda: sum(1 for _ in frame.itertuples())
    row(f"iterate the trace, {of}", ours, theirs, "itertuples")


@case(100, 20000)
def plots(operations: int) -> None:
    import matplotlib.pyplot as plt

    def drawn(plot: Work) -> None:
        plot()
        plt.gcf().savefig(io.BytesIO(), format="png")
        plt.close("all")

    bare = partial(drawn, lambda: [one.plot(range(100)) for one in plt.subplots(3)[1]])
    bare()
    row(f"plot of {operations} operations", partial(drawn, loaded(operations).plot), bare, "three bare axes")


@case(5, 500)
def rings(count: int) -> None:
    import uhashring  # type: ignore[import-untyped]

    keys, names = [f"user:{i}" for i in range(5000)], [f"node{i}" for i in range(count)]
    ring, other = q.HashRing(names, vnodes=160), uhashring.HashRing(names)
    after, theirs = ring.copy(), lambda: [other.get_node(key) for key in keys]
    after.add("new")
    made = partial(q.HashRing, names, vnodes=160)
    row(f"ring of {count}", made, lambda: uhashring.HashRing(names), "uhashring")
    row(f"ring of {count}, added one by one", lambda: list(map(q.HashRing(vnodes=160).add, names)))
    row(f"lookup, {count}", lambda: [ring.lookup(key) for key in keys], theirs, "uhashring", len(keys))
    row(f"lookup_many, {count}", lambda: ring.lookup_many(keys), per=len(keys))
    row(f"replicas, {count}", lambda: [ring.replicas(key, 3) for key in keys], per=len(keys))
    row(f"len(ring), {count}", lambda: len(ring), lambda: len(other.nodes), "uhashring")
    row(f"name in ring, {count}", lambda: "node1" in ring, lambda: "node1" in other.nodes, "uhashring")
    row(f"moves, {count}", lambda: q.moves(ring, after))
    row(f"balance, {count}", ring.balance)
    row(f"ring in a notebook, {count}", ring._repr_svg_)


class Phi:
    """A phi detector in plain Python."""

    def __init__(self) -> None:
        self.window: collections.deque[float] = collections.deque()
        self.sum, self.squares, self.last = 0.0, 0.0, -1.0

    def observe(self, now: float) -> None:
        self.window.append(gap := now - self.last)
        self.sum, self.squares, self.last = self.sum + gap, self.squares + gap * gap, now
        if len(self.window) > 1000:
            gap = self.window.popleft()
            self.sum, self.squares = self.sum - gap, self.squares - gap * gap

    def suspicion(self, now: float) -> float:
        mean = self.sum / len(self.window)
        deviation = math.sqrt(max(self.squares / len(self.window) - mean * mean, 0.01))
        y = (now - self.last - mean) / deviation
        e = math.exp(-y * (1.5976 + 0.070566 * y * y))
        return -math.log10(e / (1 + e) if y > 0 else 1 - 1 / (1 + e))


@case(200, 20000)
def detectors(count: int) -> None:
    import numpy

    draw = random.Random(1)
    arrivals = [i + draw.random() / 10 for i in range(count)]
    array, kinds = numpy.array(arrivals), ["phi", "timeout", "bertier"]

    def loop(kind: Any) -> None:
        detector = kind()
        for at in arrivals:
            detector.observe(at)
            detector.suspicion(at + 0.5)

    of = f"each of {count}"
    row(f"phi in a loop, {of}", partial(loop, q.PhiDetector), partial(loop, Phi), "plain Python", count)
    row(f"phi on a list, {of}", lambda: q.PhiDetector().observe_many(arrivals), per=count)
    row(f"phi on an array, {of}", lambda: q.PhiDetector().observe_many(array), per=count)
    crashes = [count * (i + 0.5) / 4 for i in range(4)]
    row(f"compare_detectors, {of}", lambda: q.compare_detectors(array, kinds, crashes=crashes), per=count)


@case((500, 2, 2), (50000, 3, 4), (10000, 8, 16))
def mixtures(count: int, components: int, dimensions: int) -> None:
    import numpy
    from sklearn.mixture import GaussianMixture  # type: ignore[import-untyped]

    draw = numpy.random.default_rng(1)
    centres = draw.normal(0, 2, (components, dimensions))
    x = draw.normal(size=(count, dimensions)) + centres[draw.integers(components, size=count)]

    def ours() -> q.GaussianMixture:
        return q.GaussianMixture(components, dimensions).fit(x, tolerance=0, iterations=20)

    theirs = partial(GaussianMixture(components, tol=0, max_iter=20, random_state=0).fit, x)
    of = f"{count} x {dimensions}, {components} components"
    row(f"mixture: 20 iterations, {of}", ours, theirs, "scikit-learn")
    row(f"mixture: score, {of}", partial(ours().score, x), partial(theirs().score_samples, x), "scikit-learn")


@case((5, 5), (100, 0.04))
def traps(nodes: int, seconds: float) -> None:
    trapped, free = (q.Cluster("raft", nodes=nodes, detector="timeout", record="none") for _ in range(2))
    trapped.wait_leader()
    free.wait_leader()
    trapped.lose(on="send:vote_request")
    row(f"a waiting fault, {nodes} nodes", lambda: trapped.run(seconds), lambda: free.run(seconds), "without")


@case(*((protocol, operations) for protocol in ("raft", "paxos", "2pc") for operations in (100, 10000)))
def following(protocol: Any, operations: int) -> None:
    c = loaded(operations, protocol)
    request = partial(c.transaction, [1, 2]) if protocol == "2pc" else partial(c.propose, "x")
    c.tell(c.events)

    def told() -> None:
        first = c.events
        request()
        c.tell(first)

    row(f"{protocol}: a request and tell, after {operations}", told)
    row(f"{protocol}: a request and len(c.trace), after {operations}", lambda: (request(), len(c.trace)))


@case()
def heartbeats() -> None:
    import simpy

    def theirs() -> None:
        world, heard = simpy.Environment(), {}

        def hear(link: tuple[int, int], _: object) -> None:
            heard[link] = world.now

        def node(me: int) -> Any:
            while True:
                for peer in {0, 1, 2, 3, 4} - {me}:
                    world.timeout(random.uniform(1e-4, 3e-4)).callbacks.append(partial(hear, (me, peer)))
                yield world.timeout(0.02)

        for me in range(5):
            world.process(node(me))
        world.run(10)

    row("10 s of heartbeats among 5 nodes", anew(lambda c: c.run(10), "heartbeat", nodes=5), theirs, "SimPy")


class Keeper(q.Node):
    """Passes a number round a ring, and keeps each one."""

    def on_start(self) -> None:
        self.log: list[int] = []

    def on_propose(self, value: Any, ticket: int) -> None:
        self.on_message(self.id, int(value))
        self.reply(ticket)

    def on_message(self, sender: int, left: Any) -> None:
        self.log.append(left)
        if left:
            self.send(self.id % 3 + 1, left - 1)


@case(100, 5000)
def custom(messages: int) -> None:
    def run() -> q.Cluster:
        c = q.Cluster(Keeper, nodes=3)
        c.propose(messages, node=1)
        c.run(60)
        return c

    c, of = run(), f"{messages} messages"
    row(f"a class: run, each of {of}", run, per=messages)
    row(f"a class: page, each of {of}", c.trace.html, per=messages)
    row(f"a class: node(1), after {of}", lambda: c.node(1))
    row(f"a class: fork, after {of}", lambda: c.fork().close())
    row(f"a class: fingerprint, after {of}", lambda: c.fingerprint)


@case(100, 3000)
def store(count: int) -> None:
    def writers(c: q.Cluster) -> None:
        for request in [c.client().start("put", f"k{i}", "v") for i in range(min(count, 1000))]:
            request.result()

    def filled() -> q.Cluster:
        c = q.Cluster("raft")
        client = c.client()
        for i in range(count):
            client.put(f"k{i}", "v")
        return c

    def transactions(c: q.Cluster) -> None:
        client = c.client()
        for i in range(count):
            client.transact(partial(move, f"k{i % 10}", f"k{(i + 1) % 10}"))

    def move(source: str, target: str, t: Any) -> None:
        t[target] = t.get(source) or "v"

    row(f"first writes at once, each of {min(count, 1000)}", anew(writers), per=min(count, 1000))
    c = filled()
    row(f"a scan, each of {count} keys", partial(c.client().scan, ""), per=count)
    (c := filled()).client().scan("")
    row(f"check a scan, each of {count} keys", lambda: c.fork().check(), per=count)
    transactions(c := q.Cluster("raft"))
    row(f"transact, each of {count}", anew(transactions), per=count)
    row(f"transact on 4 shards, each of {count}", anew(transactions, nodes=5, shards=4), per=count)
    row(f"check transactions, each of {count}", lambda: c.fork().check(), per=count)


@case(100, 20000)
def tables(count: int) -> None:
    ends = ("invoke", "ok")
    text = "process,type,f,value\n" + "".join(f"{i % 5},{e},write,{i}\n" for i in range(count) for e in ends)
    row(f"read a table, each of {count} operations", lambda: q.History.parse(text), per=count)
    row(f"check it, each of {count}", partial(q.History.parse(text).check, "cas-register"), per=count)


@case()
def many_runs() -> None:
    plan = q.Plan().every(2.0, "crash", node="leader", for_="500ms")
    over = {"delay": ["1ms", "10ms"], "election_timeout": ["50ms", "150ms", "300ms"]}
    sweep = partial(q.sweep, "raft", over=over, seeds=10, plan=plan)
    row("a sweep, each of 60 runs", partial(sweep, measure=["leaderless"]), per=60)
    clients = partial(q.sweep, "raft", over={"nodes": [3, 5]}, seeds=1, workload={}, measure=["p99"])
    row("a sweep with clients, each of 2 runs", clients, per=2)
    for protocol in "raft", "multi-paxos", "paxos", "2pc", "primary-backup":
        row(f"campaign of {protocol}, each of 40 seeds", partial(q.campaign, protocol, seeds=40), per=40)
    run = q.campaign("raft", seeds=20, bug="step-down-clears-vote").violations[0].run
    row("replay a violation", lambda: q.replay(run).close())
    row("shrink it", lambda: q.shrink(run))


@case(10, 1000)
def textbook(count: int) -> None:
    from quorate import textbook as classes

    def proposals(c: q.Cluster) -> None:
        for i in range(count):
            c.propose(f"v{i}")

    def transactions(c: q.Cluster) -> None:
        for _ in range(count):
            c.transaction([2, 3], coordinator=1)

    row(f"textbook.Raft, each of {count} proposals", anew(proposals, classes.Raft), per=count)
    commits = anew(transactions, classes.TwoPhaseCommit)
    row(f"textbook.TwoPhaseCommit, each of {count} transactions", commits, per=count)


@case(10, 1000)
def statistics(seeds: int) -> None:
    found = q.sweep("raft", over={"nodes": [3, 5]}, seeds=seeds, time=0.5, measure=["first_leader"])
    row(f"a sweep's table, of {seeds} seeds", lambda: str(found))
    row(f"its mean, of {seeds} seeds", lambda: found.mean("first_leader"))
    row(f"its paired difference, of {seeds} seeds", lambda: str(found.difference("nodes", 5, 3)))


@case(1, 100)
def tuned(seconds: int) -> None:
    run = anew(lambda c: c.run(seconds), "heartbeat", detector=q.PhiDetector(threshold=4))
    row(f"a cluster with a tuned detector, each of {seconds} s", run, per=seconds)


@case()
def lua() -> None:
    subprocess.run([sys.executable, "-m", "quorate", "run", Path(__file__).with_suffix(".lua")], check=False)


@case(
    ("-c", "pass"),
    ("-c", "import quorate"),
    ("-c", "import quorate as q; c = q.Cluster(); c.propose('x'); c.check()"),
    ("-m", "quorate", "--help"),
    ("-m", "quorate", "campaign", "raft", "--seeds", "1"),
)
def start(*arguments: str) -> None:
    def spent() -> float:
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        subprocess.run([sys.executable, *arguments], capture_output=True, check=True)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    print(f"python {' '.join(arguments)[:55]:55} {shown(min(spent() for _ in range(3)))}", flush=True)


def main(words: list[str]) -> None:
    os.environ.update(OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1", MPLBACKEND="Agg")
    warnings.simplefilter("ignore")
    for name, calls in CASES.items():
        try:
            for call in calls if not words or any(word in name for word in words) else ():
                call()
        except ModuleNotFoundError as error:
            print(f"{name}: skipped, because {error.name} is not installed", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
