"""Scenes, the search without rules about leaders: what they find, and that they keep to the fault model.

The nodes observe their links and timers, so the tests do not rely on what the simulator reports."""

import itertools
import re

import pytest
import quorate as q
from other_raft import Raft
from quorate.museum.paxos import Synod
from verdict_support import finds_nothing


def scenes_of(run):
    return [step for step in run["plan"]["directives"] if step["do"] == "scene"]


def scenes(habits, count=12, nodes=3):
    plan = q.Plan()
    for i in range(count):
        focus = i % nodes + 1
        plan = plan.at(
            0, "scene", node=focus, others=[(focus + i // nodes % 2) % nodes + 1], upsets=8, habits=habits
        )
    return plan


def observed(model, seeds=range(6, 31), plans=()):
    """What the nodes have seen in the scenes of a campaign, or in the given plans."""
    seen = set()

    class Observer(q.Node):
        judged_by = ""
        fault_model = model

        def on_start(self):
            self.starts = (self.stored or 0) + 1
            self.persist(self.starts)
            self.sent, self.heard, self.last, self.due = 0, set(), {}, None
            self.wait()

        def wait(self):
            delay = self.random.uniform(0.1, 0.3)
            self.due = self.now + delay
            self.set_timer("greet", delay)

        def on_timer(self, name):
            self.note_if("pause", self.now > self.due + 0.001)
            self.sent += 1
            self.send_all([self.starts, self.sent])
            self.wait()

        def on_propose(self, value, ticket):
            self.reply(ticket)

        def on_message(self, sender, message):
            last = self.last.get(sender, [1, 0])
            self.note_if("late timer", self.now > self.due + 0.001)
            self.note_if("duplicate", (sender, *message) in self.heard)
            self.note_if("reorder", message < last)
            self.note_if("gap", message[0] == last[0] and message[1] > last[1] + 1)
            self.heard.add((sender, *message))
            self.last[sender] = max(last, message)

        def note_if(self, what, happened):
            if happened:
                run_saw.add(what)

    def collect(run):
        if run.events("crash"):
            run_saw.add(f"{len({event['node'] for event in run.events('crash')})} crashed")
        seen.update(run_saw)
        run_saw.clear()
        return True

    run_saw = set()
    for plan in plans:
        with q.Cluster(Observer, nodes=3, seed=1, plan=plan, delay="50us", delay_kind="constant") as c:
            c.run(3)
            seen.update(run_saw, {"crash" for event in c.tell(0) if event["kind"] == "crash"})
    if not plans:
        result = q.campaign(Observer, seeds, nodes=3, events=1, jobs=1, properties=[collect])
        assert not result.violations and not result.stuck, str(result)
    return seen


PLANS = [scenes(habits, 60) for habits in range(1, 25)]
pytestmark = pytest.mark.filterwarnings("ignore:run_saw")


@pytest.mark.slow
@pytest.mark.parametrize(
    "model, wanted",
    [
        ({}, {"crash", "pause", "duplicate", "reorder", "gap"}),
        ({"late_timers": True}, {"crash", "pause", "duplicate", "reorder", "gap", "late timer"}),
        ({"pause": False}, {"crash", "duplicate", "reorder", "gap"}),
        ({"links": "fifo", "duplicates": False}, {"crash", "pause", "gap"}),
        ({"links": "reliable fifo", "crashes": "0"}, {"pause"}),
    ],
)
def test_scenes_use_all_of_the_fault_model_and_no_more(model, wanted):
    assert observed(model, plans=PLANS) == wanted


@pytest.mark.slow
@pytest.mark.parametrize(
    "model, wanted",
    [
        ({}, {"crash", "pause", "duplicate", "reorder", "gap"}),
        ({"links": "fifo", "duplicates": False, "pause": False}, {"crash", "gap"}),
        ({"links": "reliable fifo", "crashes": "0"}, {"pause"}),
    ],
)
def test_attempts_use_all_of_the_fault_model_and_no_more(model, wanted):
    assert observed(model, plans=[scenes(1_000_000 + habits, 60) for habits in range(24)]) == wanted


@pytest.mark.slow
def test_a_campaign_keeps_to_fifo_links_and_one_crash():
    seen = observed(
        {"links": "fifo", "duplicates": False, "crashes": "1", "crash_recovers": False, "pause": False}
    )
    assert seen - {"pause", "late timer"} == {"gap", "1 crashed"}  # slow nodes and drift make timers late


def runs_of(protocol, seeds, **arguments):
    def listed(run):
        return False

    found = [q.campaign(protocol, range(s, s + 1), properties=[listed], **arguments) for s in seeds]
    return [result.violations[0].run for result in found]


class Greets(q.Node):
    judged_by = "consensus"

    def on_propose(self, value, ticket):
        self.persist(value)
        self.send_all(["hello"])
        self.reply(ticket)

    def on_message(self, sender, message):
        pass


def with_model(**model):
    return type("Greets", (Greets,), {"fault_model": model})


@pytest.mark.parametrize(
    "protocol, arguments, wanted",
    [
        (Greets, {}, True),
        (with_model(links="fifo"), {}, True),
        (with_model(links="reliable", crash_recovers=False), {}, True),
        (with_model(synchrony=True), {}, False),
        (Greets, {"aim": False}, False),
        (Greets, {"workload": {"clients": 1}}, True),
        (Greets, {"workload": {"think": "1s"}}, False),
        ("raft", {}, False),
    ],
)
def test_which_campaigns_have_scenes(protocol, arguments, wanted):
    assert any(map(scenes_of, runs_of(protocol, range(6, 9), events=1, **arguments))) == wanted


@pytest.mark.slow
def test_fifo_links_keep_the_storms():
    steps = [run["plan"]["directives"] for run in runs_of(with_model(links="fifo"), range(6, 31), events=1)]
    kinds = {(step["do"], "on" in step) for step in itertools.chain(*steps)}
    assert {("crash", True), ("partition", True), ("delay", False)} <= kinds
    assert not {"reorder", "postpone"} & {kind for kind, _ in kinds}


@pytest.mark.slow
def test_no_fault_waits_for_a_leader_that_never_comes():
    steps = itertools.chain(*(run["plan"]["directives"] for run in runs_of(Greets, range(1, 31), events=1)))
    assert not [step for step in steps if "leader" in (step.get("node"), step.get("on"))]


class ForgetsItsValue(Synod):
    durable = ("round", "promised")


@pytest.mark.slow
def test_a_find_of_scenes_replays_and_shrinks():
    violations = q.campaign(ForgetsItsValue, range(6, 20)).violations
    run = next(one.run for one in violations if len(scenes_of(one.run)) > 50)
    small = q.shrink(run, protocol=ForgetsItsValue)
    assert len(scenes_of(small)) <= 3
    assert small["options"]["nodes"] == "3" and small["shrunk"]["events"][1] < 150
    for one in (run, small):
        with q.replay(one, protocol=ForgetsItsValue) as c:
            assert c.hash == one["hash"] and c.check().verdict == "violated"


def test_a_fork_in_a_scene_continues_alike():
    with q.Cluster(Raft, nodes=3, seed=4, plan=scenes(7, 30)) as c:
        c.run(0.6)
        with c.fork() as twin:
            c.run(20)
            twin.run(20)
            assert twin.hash == c.hash and finds_nothing(c.check())
        assert c.propose("after the scenes")


def test_the_list_of_faults_has_the_scenes_and_their_losses():
    with q.Cluster(Raft, nodes=3, seed=4, plan=scenes(3)) as c:
        c.run(20)
        listed = str(c.faults())
        lost = [event for event in c.tell(0) if event["kind"] == "drop" and "lo" in event["says"]]
        assert "scene n1 with n2" in listed
        assert sum(map(int, re.findall(r"(\d+) messages? lost", listed))) == len(lost) > 0


@pytest.mark.slow
def test_jobs_do_not_change_scenes():
    one, two = (q.campaign(Raft, range(6, 9), jobs=jobs) for jobs in (1, 2))
    assert one.ok and one.hash == two.hash


def test_the_largest_cluster_of_scenes_lists_its_last_node():
    plan = q.Plan().at(0, "scene", node=1, others=[31])
    with q.Cluster(Greets, nodes=31, plan=plan) as c:
        c.run(1)
        assert "scene n1 with n31" in str(c.faults())
    with pytest.raises(q.QuorateError, match="at most 31 nodes"):
        q.Cluster(Greets, nodes=32, plan=plan)


def test_a_scene_needs_a_custom_protocol():
    with pytest.raises(q.QuorateError, match="'scene' needs a custom protocol"):
        q.Cluster("raft", nodes=3, plan=scenes(1))


def numbered(model, breaches):
    """Its nodes note each message that is not the next one of its link."""

    class Numbered(q.Node):
        judged_by = ""
        fault_model = model

        def on_start(self):
            self.sent, self.heard = 0, {}
            self.set_timer("greet", self.random.uniform(0.1, 0.3))

        def on_timer(self, name):
            self.sent += 1
            self.send_all(self.sent)
            self.persist(self.sent)
            self.set_timer("greet", self.random.uniform(0.1, 0.3))

        def on_message(self, sender, number):
            if number != self.heard.get(sender, 0) + 1:
                breaches.append((sender, self.id, number))
            self.heard[sender] = number

    return Numbered


def played(protocol, plan, seed=1):
    c = q.Cluster(protocol, nodes=3, seed=seed, plan=plan, delay="50us", delay_kind="constant")
    c.run(8)
    return c


@pytest.mark.filterwarnings("ignore:breaches")
def test_a_crash_leaves_no_gap_in_a_reliable_fifo_link():
    breaches, crashes = [], 0
    protocol = numbered({"links": "reliable fifo", "crashes": "1", "crash_recovers": False}, breaches)
    for habits in (10, 18, 22, 24, 32, 1_000_008):
        with played(protocol, scenes(habits, 30), seed=habits) as c:
            crashes += not all(node.up for node in c.status().nodes)
    assert crashes and not breaches


@pytest.mark.filterwarnings("ignore:breaches")
@pytest.mark.parametrize("fault", ["crash", "pause"])
@pytest.mark.parametrize("habits", [2, 17])
def test_a_scene_does_not_end_a_fault_of_the_plan(fault, habits):
    with played(numbered({}, []), scenes(habits, 30).at(0.5, fault, 3)) as c:
        assert c.node(3).paused or not c.node(3).up
        assert not [
            event
            for event in c.tell(0)
            if event["node"] == 3 and event["kind"] in ("start", "resume") and event["time"] > 0.5
        ]


@pytest.mark.filterwarnings("ignore:breaches")
@pytest.mark.parametrize("habits", [1, 2, 1_000_001])
def test_messages_keep_their_order_at_a_node_that_the_plan_has_paused(habits):
    breaches = []
    protocol = numbered({"links": "reliable fifo", "crashes": "0", "pause": False}, breaches)
    with played(protocol, scenes(habits, 30).at(0.2, "pause", 3, for_=1)):
        assert not breaches
