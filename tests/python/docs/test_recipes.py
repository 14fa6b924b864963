"""The recipes of docs/guides/locks.md, as printed, in processes beside three standalone nodes."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import pytest
from checkout import ROOT
from live_support import ByHand, by_hand, eventually
from manual import blocks

SHARED, *RECIPES = blocks(ROOT / "docs/guides/locks.md", "python")[-4:]
PROGRAM = "\n".join([SHARED, "TTL = 2", *RECIPES])

WATCHER = "for state in watch({!r}): print(json.dumps(state))"
PUBLISHER = """
for version in itertools.count(2):
    with suppress(*RETRY):
        publish(version, {"low": -version, "high": version})
        print(version)
"""
WORKER = """
def handle(task, runs=itertools.count()):
    result = json.dumps([task, os.getpid(), next(runs)])
    print(result)
    sys.stdin.readline()
    return result
work(handle)
"""


class Process(subprocess.Popen):
    """Runs the recipes and a call. Each line of its output is JSON."""

    def __init__(self, call: str, log: Path) -> None:
        self.log = log
        program = f"import itertools, json, os, sys\n{PROGRAM}\n{call}"
        with log.open("wb") as output:
            super().__init__(
                [sys.executable, "-uc", program], bufsize=0, stdin=subprocess.PIPE, stdout=output
            )

    def record(self) -> list[Any]:
        assert self.poll() in (None, -signal.SIGKILL), "a recipe has ended by itself"
        return [json.loads(line) for line in self.log.read_text(encoding="utf-8").split("\n")[:-1]]

    def pause(self) -> None:
        self.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.pid, os.WSTOPPED | os.WNOWAIT)


class Deployment:
    def __init__(self, nodes: ByHand, stack: ExitStack) -> None:
        self.nodes, self.stack, self.names, self.started = nodes, stack, {}, 0
        exec(PROGRAM, self.names)
        self.store = stack.enter_context(self.names["store"])

    def call(self, name: str, *arguments: Any) -> Any:
        for _ in range(3):
            with suppress(*self.names["RETRY"]):
                return self.names[name](*arguments)
        pytest.fail(f"{name} keeps failing")

    def start(self, call: str) -> Process:
        self.started += 1
        process = self.stack.enter_context(Process(call, self.nodes.folder / f"{self.started}.log"))
        self.stack.callback(process.kill)
        return process

    def kill_leader(self) -> int:
        leader = self.store.wait_leader()
        self.nodes.kill(leader)
        return leader


@pytest.fixture(params=["raft", "multi-paxos"])
def d(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Deployment]:
    monkeypatch.chdir(tmp_path)
    for nodes in by_hand(tmp_path, (f'protocol = "{request.param}"',)):
        with ExitStack() as stack:
            stack.callback(nodes.close)
            deployment = Deployment(nodes, stack)
            deployment.store.run_until(lambda c: c.leader and all(n.up for n in c.status().nodes))
            yield deployment


def test_each_recipe_is_short() -> None:
    assert [len(recipe.splitlines()) < 25 for recipe in RECIPES] == [True] * 3


@pytest.mark.slow
def test_the_registry_lists_the_instances_that_run(d: Deployment) -> None:
    watcher = d.start(WATCHER.format("services/web/"))
    running = {address: d.start(f"register('web', '{address}')") for address in "abc"}
    d.start("register('web2', 'other')")

    def is_listed() -> bool:
        watched = [list(state.values()) for state in watcher.record()[-1:]]
        return watched == [sorted(running)] == [d.call("instances", "web")]

    assert eventually(is_listed)
    running.pop("a").kill()
    paused = running.pop("b")
    paused.pause()
    d.kill_leader()
    assert eventually(is_listed)
    paused.send_signal(signal.SIGCONT)
    running |= {"a": d.start("register('web', 'a')"), "b": paused}
    assert eventually(is_listed)
    while running:
        running.popitem()[1].kill()
    assert eventually(is_listed) and eventually(lambda: d.call("instances", "web2") == ["other"])


@pytest.mark.slow
def test_watchers_see_whole_configurations_in_order(d: Deployment) -> None:
    def config(version: int) -> dict[str, str]:
        return {"config/high": str(version), "config/low": str(-version), "config/version": str(version)}

    d.call("publish", 1, {"low": -1, "high": 1})
    steady, paused, killed = (d.start(WATCHER.format("config/")) for _ in range(3))
    publisher = d.start(PUBLISHER)
    assert eventually(lambda: all(len(one.record()) > 5 for one in (steady, paused, killed)))
    paused.pause()
    killed.kill()
    d.kill_leader()
    before = len(publisher.record())
    assert eventually(lambda: len(publisher.record()) > before + 20)
    publisher.kill()
    publisher.wait()
    acknowledged = publisher.record()[-1]
    assert not d.call("publish", acknowledged, {"low": "late"})
    last = acknowledged + 1000
    d.call("publish", last, {"low": -last, "high": last})
    paused.send_signal(signal.SIGCONT)
    alive = [steady, paused, d.start(WATCHER.format("config/"))]
    assert eventually(lambda: all(one.record()[-1:] == [config(last)] for one in alive))
    for watcher in [*alive, killed]:
        versions = {int(state["config/version"]) for state in watcher.record()}
        assert watcher.record() == [config(version) for version in sorted(versions)]


@pytest.mark.slow
def test_jobs_run_in_the_order_of_their_numbers(d: Deployment) -> None:
    jobs = [*range(110), 2**64]  # more than one scan returns
    for job in reversed(jobs):
        d.call("submit", job, job)
    worker = d.start("work(lambda task: print(task) or task)")
    assert eventually(lambda: not d.store.scan(prefix="queue/jobs/"))
    assert list(dict.fromkeys(worker.record())) == jobs
    assert dict(d.store.scan(prefix="done/")) == {f"done/{job}": str(job) for job in jobs}


@pytest.mark.slow
def test_each_job_gets_one_result_from_a_worker_that_holds_its_lock(d: Deployment) -> None:
    jobs, results = [f"{number:02}" for number in range(60)], {}

    def done() -> int:
        stored = {key[5:]: json.loads(value) for key, value in d.store.scan(prefix="done/")}
        assert results.items() <= stored.items(), "a result was lost or replaced"
        results.update(stored)
        return len(results)

    def busy_worker() -> Process:
        worker = d.start(WORKER)
        assert eventually(worker.record)
        return worker

    for job in jobs:
        d.call("submit", job, f"task {job}")
    paused, killed = busy_worker(), busy_worker()
    paused.pause()
    killed.kill()
    assert eventually(lambda: not d.store.locks())
    successor = busy_worker()
    assert successor.record()[0][0] == paused.record()[0][0] == "task 00"
    paused.send_signal(signal.SIGCONT)
    paused.stdin.write(b"\n")  # it commits while its job is still queued, and goes on to another job
    assert eventually(lambda: len(paused.record()) == 2) and not done()

    workers = [paused, successor, busy_worker()]
    for worker in workers:
        worker.stdin.write(b"\n" * 15)
    assert eventually(lambda: done() > 5)
    d.kill_leader()
    workers[2].kill()
    for worker in workers:
        worker.stdin.close()
    for job in jobs:
        d.call("submit", job, "repeated")
    assert eventually(lambda: done() == len(jobs) and not d.store.scan(prefix="queue/"))
    d.call("submit", "late", "task late")
    assert eventually(lambda: done() == len(jobs) + 1)
    runs = [run for worker in workers for run in worker.record()]
    assert all(result in runs and result[0] == f"task {job}" for job, result in results.items())
    assert "repeated" not in [task for task, *_ in runs]
