"""Results say when a handler calls the real clock or a global random generator."""

import cProfile
import io
import logging
import random
import subprocess
import sys
import threading
import time
import uuid
from dataclasses import dataclass, field
from datetime import datetime
from random import randint
from time import time as now

import pytest
import quorate as q
from viewing import model_of


@dataclass
class Stamp:
    at: float = field(default_factory=time.monotonic)


def calling(function, sends=False):
    class Caller(q.Node):
        def on_start(self):
            self.set_timer("beat", 0.01)
            self.set_timer("rare", 0.9)

        def on_timer(self, name):
            if name == "beat":
                return self.set_timer("beat", 0.01)
            value = function()
            self.send_all(str(value) if sends else self.random.random())

        def on_message(self, sender, message):
            pass

        def on_propose(self, value, ticket):
            self.reply(ticket)

    return Caller


def run(function, sends=False):
    c = q.Cluster(calling(function, sends), nodes=2)
    c.run(1)
    return c


def kinds(result):
    return {caveat.kind for caveat in result.caveats}


@pytest.mark.parametrize(
    ("function", "call", "cure"),
    [
        (lambda: time.time(), "time.time", "self.now"),
        (lambda: now(), "time.time", "self.now"),
        (lambda: Stamp(), "time.monotonic", "self.now"),
        (lambda: datetime.now(), "datetime.now", "self.now"),
        (lambda: time.sleep(0), "time.sleep", "self.set_timer()"),
        (lambda: random.random(), "random.random", "self.random"),
        (lambda: randint(1, 9), "random.randint", "self.random"),
        (lambda: uuid.uuid4(), "uuid.uuid4", "self.random"),
    ],
)
def test_a_call_is_named_with_its_line_and_its_cure(function, call, cure):
    result = run(function).check()
    head = str(result).partition("\n\n")[0]
    assert f"with {call}()" in head and "not-repeatable" not in kinds(result)
    assert f"use {cure}\n  test_impure.py, line {function.__code__.co_firstlineno}: (lambda: " in head
    assert sys.getprofile() is None


def test_it_is_a_caveat_if_a_second_run_differs():
    c = run(lambda: random.random(), sends=True)
    generator = random.getstate()
    assert "not-repeatable" in kinds(c.check()) & kinds(c.check())
    assert random.getstate() == generator


@pytest.mark.parametrize("seed", range(1, 4))
def test_a_handler_that_times_itself_has_no_such_caveat_under_faults(seed):
    with q.Cluster(calling(lambda: time.perf_counter()), seed=seed) as c:
        c.apply(q.Plan.draw(nodes=3, seed=seed, duration=1))
        c.load(operations=5, machine="values")
        saved = c.fork()
        c.crash(1), c.run(0.1), c.rollback(saved), c.run(3), c.propose_later("x"), c.crash(2), c.restart(2)
        assert "perf_counter" in str(c.check()) and "not-repeatable" not in kinds(c.check())


def test_pictures_say_it():
    c = run(lambda: now())
    for picture in (c.trace.svg(), c.trace.svg(wide=True), c.plot_svg(), model_of(c.trace.html())["warning"]):
        assert "calls time.time() at test_impure.py, line" in picture


@pytest.mark.slow
@pytest.mark.parametrize("jobs", [1, 2])
def test_campaigns_sweeps_and_model_checking_say_it(jobs):
    protocol = calling(lambda: now())
    assert "time.time()" in str(q.campaign(protocol, seeds=2, events=500, jobs=jobs))
    assert "time.time()" in str(q.sweep(protocol, seeds=2, time=1, measure=["messages"], jobs=jobs))
    assert "time.time()" in str(q.explore(calling(lambda: now() * 0, True), nodes=2, timeouts=1, jobs=jobs))


def test_logging_and_seeded_generators_do_not_count():
    class Stamping(logging.Formatter):
        def format(self, record):
            return str(datetime.now())

    def harmless():
        handler, logger = logging.StreamHandler(io.StringIO()), logging.Logger("node")
        handler.setFormatter(Stamping())
        logger.addHandler(handler)
        logger.error("%s", random.Random(1).randint(1, 9))

    assert "warning" not in str(run(harmless).check())


def test_a_profiler_keeps_working():
    def handler():
        pass

    with cProfile.Profile() as profile:
        assert "warning" not in str(run(handler).check())
    assert [entry.callcount for entry in profile.getstats() if entry.code is handler.__code__] == [2]


def test_an_explanation_has_the_warning():
    class Dice(q.Node):
        def on_start(self):
            self.state = random.random()

    with q.Cluster(Dice, invariants=[lambda nodes: False]) as c:
        assert "calls random.random()" in str(c.check().explain())


THREADS = """
import sys, time
from concurrent.futures import ThreadPoolExecutor
import quorate as q

class Clock(q.Node):
    judged_by = ""
    def on_start(self):
        time.time()

def check(seed):
    with q.Cluster(Clock, nodes=5, seed=seed) as c:
        c.run(0.1)
        result = c.check()
        return result.why_raised, "time.time" in str(result)

sys.addaudithook(lambda event, _: event == "sys.setprofile" and time.sleep(0.001))
with ThreadPoolExecutor(4) as pool:
    print(set(pool.map(check, range(1, 9))))
"""


@pytest.mark.slow
def test_threads_may_switch_in_an_audit_hook():
    done = subprocess.run([sys.executable, "-c", THREADS], capture_output=True, text=True, check=False)
    assert done.stdout.strip() == "{('', True)}", done.stderr


def test_a_second_run_silences_only_its_own_thread(capsys):
    def speak():
        print("handler")
        other = threading.Thread(target=print, args=["other"])
        other.start()
        other.join()
        return time.time()

    c, stdout = run(speak), sys.stdout
    capsys.readouterr()
    c.check()
    assert set(capsys.readouterr().out.split()) == {"other"} and sys.stdout is stdout
