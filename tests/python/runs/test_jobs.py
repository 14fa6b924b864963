"""``jobs=`` spreads the seeds of a user's class over processes, with the result of one process."""

import os
import subprocess
import sys
import warnings

import pytest
import quorate as q

SMALL = {"seeds": 6, "events": 300, "workload": {"clients": 1}}


def first_wins():
    class FirstWins(q.Node):  # nothing can import it
        def on_propose(self, value, ticket):
            self.on_message(0, value)
            self.reply(ticket, self.state)

        def on_message(self, sender, value):
            if self.state is None:
                self.state = value
                self.send_all(value)
                self.decide(1, value)

    return FirstWins


def children():
    if sys.platform == "win32":
        import psutil

        return {child.pid for child in psutil.Process().children()}
    with open(f"/proc/self/task/{os.getpid()}/children", encoding="ascii") as file:
        return set(file.read().split())


@pytest.mark.slow
def test_the_result_and_the_saved_runs_are_those_of_one_job(tmp_path):
    kind, here, seen = first_wins(), os.getpid(), tmp_path / "processes"

    def odd_seed(run):
        (seen / str(os.getpid())).touch()
        return run.seed % 2 == 1

    def found(jobs):
        result = q.campaign(kind, **SMALL, jobs=jobs, properties=[odd_seed], save=tmp_path / "runs")
        files = {path.name: (path.read_text(), path.unlink()) for path in (tmp_path / "runs").iterdir()}
        report = {**result.report, "seconds": 0, "jobs": 0}
        return repr(report), files, result.rows[["seed", "hash", "violated"]].tolist()

    seen.mkdir()
    several = found(3)
    processes = set(map(int, os.listdir(seen)))
    assert len(processes) == 3 and here not in processes
    assert several == found(1) and len(several[1]) >= 3


@pytest.mark.slow
def test_a_sweep_of_a_class():
    kind, here = first_wins(), os.getpid()
    given = {"over": {"delay": ["1ms", "2ms"]}, "seeds": 2, "time": 0.1, "workload": {"clients": 1}}
    assert q.sweep(kind, **given, jobs=2).hash == q.sweep(kind, **given, jobs=1).hash

    def elsewhere(cluster):
        assert os.getpid() != here
        return 1

    q.sweep(kind, **given, measure=[elsewhere], jobs=2)


def test_errors_and_warnings_reach_the_caller():
    def misuses(run):
        raise q.UsageError("it came from a worker")

    class Warns(q.Node):
        def on_start(self):
            warnings.warn("it came from a node", stacklevel=1)

    before = children()
    with pytest.raises(q.UsageError, match="it came from a worker"):
        q.campaign(first_wins(), **SMALL, jobs=2, properties=[misuses])
    with pytest.raises(q.ScriptError, match="a worker process died"):
        q.campaign(first_wins(), **SMALL, jobs=2, properties=[lambda run: os._exit(0)])
    with pytest.warns(UserWarning, match="it came from a node"):
        q.campaign(Warns, **SMALL, jobs=2)
    assert children() <= before


@pytest.mark.slow
def test_a_script_without_a_main_guard_runs_once():
    program = """
import quorate as q
class Loops(q.Node):
    time_limit = 0.1
    def on_start(self):
        if self.id == 1 and self.how == "format":
            self.set_timer("loop", 0)
    def on_timer(self, name):
        while True:
            pass
    def on_propose(self, value, ticket):
        self.reply(ticket)
print("begun")
print(q.campaign(Loops, seeds=2, events=100, jobs=2).properties["no-exception"])
"""
    done = subprocess.run([sys.executable, "-"], input=program, capture_output=True, text=True, check=True)
    assert done.stdout == "begun\n2\n"
