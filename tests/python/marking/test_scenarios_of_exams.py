"""A scenario has the exam's options, its forks are judged, and its recorded run is the one that it played."""

import json

import quorate as q
from quorate._marking.exam import Exam
from quorate._marking.failures import Runs
from quorate._marking.scenarios import play_all


class Picky(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        assert value != "bad"
        self.reply(ticket)


def played(script, kind=Picky, **settings):
    return next(play_all(kind, Exam(scenarios=[script], **settings), lambda: None, lambda *_: None))


def test_the_options_of_the_exam():
    seen = []

    @q.scenario(seeds=2)
    def looks(c):
        seen.append(c.status().options["detector"])
        assert len(seen) < 2

    run = played(looks, options={"detector": ["timeout", "phi"]}).run
    assert seen == ["timeout", "phi"] and run["options"]["detector"] == "phi"


def test_a_fork_is_judged_and_its_run_has_the_same_faults():
    def forks(c):
        c.run(1)
        with c.fork() as earlier:
            c.crash(1)
            c.rollback(earlier)
        c.propose_many(iter(["good"]), node=1)
        c.crash(2, at=0.25)
        plan = q.Plan().after(0.5, "restart", node=2).after(0.2, "crash", node=2)
        c.apply(plan.during(0.1, 0.2, "crash", node=3).every(0.4, "crash", node=3, for_=0.1, until=0.9))
        with c.fork() as other:
            other.run(2)
            other.propose_later("bad", node=1)
            other.run(0.1)

    def crashes(cluster):
        trace = cluster.trace
        events = zip(trace.column("time"), trace.column("kind"), strict=True)
        return [round(time / 1e6) for time, kind in events if trace.kinds[kind] == "crash"]

    found = played(forks)
    assert list(found.result["violated"]) == ["no-exception"] and "good" in json.dumps(found.run)
    again = Runs(Picky).violating(found.run, "no-exception")
    assert crashes(again.cluster) == crashes(found.cluster) == [1100, 1250, 1400, 1700, 1800, 3000]


def test_a_missing_handler_is_named():
    def asks(c):
        c.propose("x", node=1)

    assert "no handler on_propose" in played(asks, type("Deaf", (q.Node,), {})).result["violated"]["asks"]
