"""No generated fault stops a node in `never_fail`, or lets a clock drift more than `drift`."""

# ruff: noqa: RUF012
import inspect
from itertools import pairwise

import pytest
import quorate as q

DRIFT = 200  # ppm; less than the skews of plain plans have
LIGHT = {"events": 200, "workload": {"clients": 2, "think": "200ms"}}


class Busy(q.Node):
    """Has every trigger that faults wait for. n1 and n2 take turns to lead. Notes each tick of its clock."""

    fault_model = {"never_fail": [2], "drift": DRIFT}

    def on_start(self):
        self.term = self.stored or 0
        self.set_timer("tick", 0.2)

    def on_timer(self, name):
        self.term += 1
        self.note("tick", index=round(self.now * 1e9))
        self.become("leader" if self.term % 2 + 1 == self.id else "follower", term=self.term)
        self.send_all("ping")
        self.set_timer("tick", 0.2)

    def on_message(self, sender, message):
        self.persist(self.term)
        if message == "ping":
            self.send(sender, "pong")

    def on_propose(self, value, ticket):
        self.reply(ticket)


def stating(**model):
    return type("Busy", (Busy,), {"fault_model": {**Busy.fault_model, **model}})


def observed(kind, seeds, first=1, **arguments):
    """The nodes that were stopped in any trace, and the rates of n2's clock in ppm."""
    stopped, rates = set(), []

    def watch(run):
        stopped.update(event["node"] for name in ("crash", "pause") for event in run.events(name))
        ticks = [event for event in run.notes("tick") if event["node"] == 2]
        for a, b in pairwise(ticks):
            rates.append(round(((b["index"] - a["index"]) / (b["time"] - a["time"]) - 1) * 1e6))
        return True

    found = q.campaign(kind, range(first, first + seeds), properties=[watch], **LIGHT, **arguments)
    assert not found.properties["watch"], found
    return stopped, rates


GENERATORS = {
    "plain": ({}, {"aim": False}),
    "triggers": ({}, {"aim": True}),
    "storms": ({}, {"first": 101}),
    "strains": ({}, {"detector": "threshold", "aim": False, "nodes": 3}),
    "lost disks": ({"crash_wipes": True}, {"disk": "memory", "nodes": 5}),
    "no pauses": ({"pause": False, "skew": False, "crashes": "n-1"}, {}),
}


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("seeds", [6, pytest.param(70, marks=pytest.mark.slow)])
@pytest.mark.parametrize("name", GENERATORS)
def test_every_generator_obeys(name, seeds):
    model, arguments = GENERATORS[name]
    stopped, rates = observed(stating(**model), seeds, **arguments)
    assert 2 not in stopped and {1, 3} <= stopped
    assert (min(rates), max(rates)) == (-DRIFT, DRIFT)


def test_a_bound_of_zero_keeps_the_rates_equal():
    assert set(observed(stating(drift=0), 8, aim=False, nodes=3)[1]) == {0}


@pytest.mark.filterwarnings("ignore")
def test_outside_leaves_the_model():
    assert 2 in observed(Busy, 4, outside=True, nodes=3)[0]


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("verb", ["crash", "pause"])
@pytest.mark.parametrize("target", ["leader", "follower", "random", "majority", "all", None])
def test_only_a_number_hits_a_spared_node(verb, target):
    with q.Cluster(Busy, nodes=3) as c:
        for _ in range(8):
            c.run(0.21)
            getattr(c, verb)(**({"node": target} if target else {"on": "leader"}), for_=0.01, after=0.01)
        stopped = {event.node for event in c.trace if event.kind == verb}
        assert stopped and 2 not in stopped
        getattr(c, verb)(2)
        assert "`never_fail` keep running" in str(c.check())


def test_model_checking_spares_the_node():
    class Writes(q.Node):
        judged_by, symmetric, fault_model = "", True, {"never_fail": [1]}

        def on_start(self):
            self.persist(1)
            self.send_all("hello")

        def on_message(self, sender, message):
            self.persist(2)

    def first_runs(nodes):
        return 1 in nodes

    def second_runs(nodes):
        return 2 in nodes

    assert q.explore(Writes, nodes=2, crashes=2, disk_loss=True, invariants=[first_runs]).ok
    assert not q.explore(Writes, nodes=2, crashes=1, invariants=[second_runs]).ok


@pytest.mark.slow
def test_an_exam_states_the_nodes_and_a_submission_cannot(tmp_path):
    exam = tmp_path / "exam.py"
    exam.write_text(
        "nodes, seeds, events, judged_by, fault_model = 3, 8, 200, '', {'never_fail': [3]}\n"
        "def second(run): return all(e['node'] != 2 for e in run.events('crash'))\n"
        "def third(run): return all(e['node'] != 3 for e in [*run.events('crash'), *run.events('pause')])\n"
    )
    (tmp_path / "in").mkdir()
    (tmp_path / "in/busy.py").write_text(f"import quorate as q\nDRIFT = 0\n{inspect.getsource(Busy)}")
    (grade,) = q.mark(tmp_path / "in", checks=exam)
    assert (grade["second"].verdict, grade["third"].verdict) == ("violated", "ok")


@pytest.mark.parametrize(
    ("model", "says"),
    [
        ({"drift": 0.01}, "10000 for 1 %"),
        ({"drift": True}, "parts per million"),
        ({"never_fail": [4]}, "names node 4"),
        ({"never_fail": [0]}, "never_fail"),
    ],
)
def test_what_is_refused(model, says):
    with pytest.raises(q.errors.UsageError, match=says):
        q.Cluster(stating(**model), nodes=3)


def test_a_call_says_why_it_spares_the_leader():
    with q.Cluster(Busy, nodes=3) as c:
        assert c.wait_leader() == 2
        c.crash("leader")
        assert c.node(2).up and "never happened" in str(c.check())
        with pytest.raises(q.errors.ArgumentError, match=r"never_fail.*leak\(2\)"):
            c.leak("leader", within=1)
