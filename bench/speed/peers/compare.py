"""Quorate beside its peers. `make bench-peers` builds all sides and runs this.

In each round both sides run once, and the other side begins the next round. A row has the median of each
side, and the median and the range of the rounds' ratios. Above 1, Quorate is faster.
docs/reference/speed.md says how the sides differ.
"""

from __future__ import annotations

import argparse
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import cache, partial
from itertools import combinations
from pathlib import Path
from statistics import median
from typing import NamedTuple

import quorate as q

HERE = Path(__file__).resolve().parent  # other paths are relative to the folder of the builds
QUORATE = "cmake/quorate-side"
PROTOCOLS = [
    *(f"python/explore-{name}" for name in ("register", "mutex", "raft", "objects")),
    *(f"python/{name}" for name in ("specification", "register", "raft")),
    *(f"lua/{name}" for name in ("explore-register", "specification", "register")),
]
Histories = Callable[[], list[Path]]


class Row(NamedTuple):
    """Each side measures once, and returns its rate."""

    unit: str
    ours: Callable[[], float]
    peer: str
    theirs: Callable[[], float]


def printed(*command: object, **environment: str) -> float:
    """The number that a program prints."""
    return float(subprocess.check_output([str(word) for word in command], env=os.environ | environment))


def python(function: str, site: str = "site") -> float:
    """A function of rates.py, with that build of Quorate."""
    return printed(sys.executable, "-S", HERE / "rates.py", function, PYTHONPATH=f"{site}:python")


def protocol(case: str, site: str = "site") -> float:
    """A case of protocols.py, with that build of Quorate."""
    return printed(sys.executable, "-S", HERE / "protocols.py", case, PYTHONPATH=site)


def paper(case: str, site: str = "site") -> float:
    """A case of papers.py, with that build of Quorate."""
    return printed(sys.executable, "-S", HERE / "papers.py", case, PYTHONPATH=site)


def paper_rows(commit: str | None) -> dict[str, Row]:
    found = {
        f"invariants/{one}": Row("seeds/s", partial(paper, f"{one}-checked"), "none", partial(paper, one))
        for one in ("python", "lua")
    }
    for name in ("own/zab", "own/raft", "own/caspaxos", "own/epaxos", "fork") if commit else ():
        case = partial(paper, name.removeprefix("own/"))
        found[name] = Row("calls/s", case, str(commit), partial(case, f"commits/{commit}/site"))
    return found


def etcd(*load: object) -> float:
    """Commits a second of three processes, with a TCP connection between each two."""
    with ExitStack() as stack, socket.create_server(("127.0.0.1", 0)) as server:
        sockets: dict[int, list[int]] = {1: [], 2: [], 3: []}
        for a, b in combinations(sockets, 2):
            sockets[a].append(stack.enter_context(socket.create_connection(server.getsockname())).fileno())
            sockets[b].append(stack.enter_context(server.accept()[0]).fileno())
        nodes = []
        for node, own in sockets.items():
            command = [str(word) for word in ("./etcd-raft", node, *own, *load)]
            nodes.append(stack.enter_context(subprocess.Popen(command, pass_fds=own, stdout=subprocess.PIPE)))
            stack.callback(nodes[-1].kill)
        return float(nodes[0].communicate(timeout=120)[0])


def raft(window: int, count: int, synced: bool = False, bare: bool = False) -> Row:
    """Live Raft with `window` proposals outstanding, beside etcd's or beside bare_loop.c."""

    def measure(side: Callable[..., float]) -> float:
        with tempfile.TemporaryDirectory(dir=".") as folder:  # /tmp may be in memory
            return side(window, count, folder) if synced else side(window, count)

    ours = partial(printed, QUORATE, QUORATE_NODE="cmake/quorate-node")
    peer, theirs = ("bare loop", partial(printed, "./bare-loop")) if bare else ("etcd's Raft", etcd)
    return Row("commits/s", partial(measure, ours), peer, partial(measure, theirs))


def alone(build: str, window: int, count: int) -> float:
    """Live Raft of that build, in memory."""
    return printed(f"{build}/{QUORATE}", window, count, QUORATE_NODE=f"{build}/cmake/quorate-node")


def crowded(build: str, window: int, count: int) -> float:
    """Live Raft of that build, in memory, beside a busy process for each core."""
    with ExitStack() as stack:
        for _ in os.sched_getaffinity(0):
            stack.callback(stack.enter_context(subprocess.Popen(["sh", "-c", "while :; do :; done"])).kill)
        return alone(build, window, count)


def search(model: str, size: int, states: int) -> Row:
    """An example of Stateright. It reports only once a second, so its threads' log gives the time."""

    def theirs() -> float:
        command, environment = [f"stateright/bin/{model}", "check", str(size)], {"RUST_LOG": "debug"}
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        with subprocess.Popen(command, env=environment, **pipes) as process:
            lines = [(time.perf_counter(), line) for line in process.stdout]
        if not any(line.startswith("Done") and f"unique={states}," in line for _, line in lines):
            sys.exit(f"Stateright did not count {states} states in {model}")
        times = [at for at, line in lines if "Thread started" in line or "No more work" in line]
        return states / (times[-1] - times[0])

    return Row("states/s", partial(printed, QUORATE, model), "Stateright", theirs)


def beside_spin(model: str, states: int) -> Row:
    """Model checks in an hour of CPU time, without compiling."""

    def ours() -> float:
        return 3600 / printed(sys.executable, "-S", HERE / f"{model}.py", PYTHONPATH="site")

    def theirs() -> float:
        before, text, after = os.times(), subprocess.check_output([f"spin/{model}"], text=True), os.times()
        if f" {states} states, stored" not in text or "errors: 0" not in text:
            sys.exit(f"spin did not count {states} states without an error")
        user = after.children_user - before.children_user
        return 3600 / (user + after.children_system - before.children_system)

    return Row("checks/h", ours, "spin", theirs)


def published(pattern: str) -> list[Path]:
    """Histories of porcupine's tests."""
    return sorted(path for path in Path("porcupine/test_data").glob(pattern) if path.stat().st_size)


@cache
def simulated(operations: int, keys: int, clients: int) -> list[Path]:
    """A history of a simulated store, in the format of porcupine's tests."""
    mix, lines = {"get": 0.5, "put": 0.3, "append": 0.2}, {}
    with q.Cluster("raft", nodes=3, seed=1, check=False, record="none") as c:
        c.wait_leader()
        c.load(q.Workload(clients=clients, operations=operations, keys=keys, mix=mix))
        for op in c.history().operations:
            line = f'{{:process {op["process"]}, :type :%s, :f :{op["f"]}, :key "{op["key"]}", :value %s}}\n'
            value = '"{}"'.format(op.get("result", "") if op["f"] == "get" else op["value"])
            lines[op["invoke_order"]] = line % ("invoke", "nil" if op["f"] == "get" else value)
            lines[op["return_order"]] = line % ("ok", value)
    path = Path(f"history-{keys}.txt")
    path.write_text("".join(lines[order] for order in sorted(lines)))
    return [path]


def check(histories: Histories) -> Row:
    """Linearizability, without reading: the faster of two checks of each history. The verdicts must agree."""
    verdicts: dict[Path, str] = {}

    def ours(path: Path) -> tuple[str, float]:
        history = q.History.load(path)
        model = ("cas-register", None) if path.suffix == ".log" else ("append-kv", "")
        first, second = history.check(*model), history.check(*model)
        return first.verdict, min(first.seconds, second.seconds)

    def theirs() -> list[tuple[str, float]]:
        text = subprocess.check_output(["porcupine/speed", "-test.run=TestSpeed", *histories()], text=True)
        lines = (line.split() for line in text.splitlines() if line != "PASS")
        return [("ok" if ok == "true" else "violated", float(seconds)) for ok, seconds in lines]

    def rate(results: list[tuple[str, float]]) -> float:
        for path, (verdict, _) in zip(histories(), results, strict=True):
            if verdicts.setdefault(path, verdict) != verdict:
                sys.exit(f"the verdicts of {path} differ: {verdicts[path]} and {verdict}")
        operations = sum(path.read_text().count(":invoke") for path in histories())
        return operations / sum(seconds for _, seconds in results)

    return Row("operations/s", lambda: rate([*map(ours, histories())]), "porcupine", lambda: rate(theirs()))


def rows(commit: str | None) -> dict[str, Row]:
    """All rows, by their names."""
    found = {
        "class": Row("messages/s", partial(python, "messages"), "SimPy", partial(python, "simpy_messages")),
        "search/2pc": search("2pc", 7, 296_448),
        "search/paxos": search("paxos", 3, 1_194_428),
        "search/class": beside_spin("paxos", 1_182_553),
        "search/lamport": beside_spin("lamport", 922_956),
        "check/etcd": check(partial(published, "jepsen/*.log")),
        "check/kv": check(partial(published, "kv/*.txt")),
        "check/50-keys": check(partial(simulated, 200_000, keys=50, clients=20)),
        "check/1-key": check(partial(simulated, 20_000, keys=1, clients=10)),
        "memory/1": raft(1, 20_000),
        "memory/64": raft(64, 600_000),
        "memory/512": raft(512, 1_000_000),
        "synced/1": raft(1, 3000, synced=True),
        "synced/64": raft(64, 150_000, synced=True),
        "synced/512": raft(512, 500_000, synced=True),
        "bare/1": raft(1, 3000, synced=True, bare=True),
        "bare/64": raft(64, 150_000, synced=True, bare=True),
        "bare/512": raft(512, 500_000, synced=True, bare=True),
    }
    if commit:
        site = f"commits/{commit}/site"
        for name, unit in ("messages", "messages/s"), ("campaign", "seeds/s"), ("start", "clusters/s"):
            found[name] = Row(unit, partial(python, name), commit, partial(python, name, site))
        for name in PROTOCOLS:
            unit = "checks/h" if "explore" in name else "events/s"
            found[name] = Row(unit, partial(protocol, name), commit, partial(protocol, name, site))
        for load in (1, 8000), (64, 300_000), (512, 800_000):
            for name, side in ("live", alone), ("busy", crowded):
                ours, theirs = (partial(side, build, *load) for build in (".", f"commits/{commit}"))
                found[f"{name}/{load[0]}"] = Row("commits/s", ours, commit, theirs)
    return found | paper_rows(commit)


def compare(name: str, row: Row, rounds: int) -> None:
    """Measures and prints a row."""
    pairs = [(row.theirs(), row.ours())[::-1] if i % 2 else (row.ours(), row.theirs()) for i in range(rounds)]
    ours, theirs = (median(side) for side in zip(*pairs, strict=True))
    ratios = [a / b for a, b in pairs]
    spread = f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"
    print(f"{name:24}{ours:11,.0f} {row.unit:13} {row.peer:12}{theirs:11,.0f}   ratio {spread}", flush=True)


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("folder", help="where `make bench-build` has built")
    p.add_argument("rows", nargs="*", help="such as memory/64, or a group such as memory (default: all)")
    p.add_argument("--beside", metavar="COMMIT", help="adds rows, such as busy, beside that commit")
    p.add_argument("--rounds", type=int, default=5)
    a = p.parse_args()
    if a.rounds < 1:
        p.error("--rounds must be at least 1")
    known, chosen = rows(a.beside), []
    for word in a.rows:
        names = [name for name in known if word in (name, name.split("/")[0])]
        chosen += names or p.error(f"there is no row '{word}'; there are {', '.join(known)}")
    os.chdir(a.folder)
    for name in chosen or known:
        compare(name, known[name], a.rounds)


if __name__ == "__main__":
    main()
