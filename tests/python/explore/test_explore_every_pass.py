"""Each pass of a search has the bounds of its title, and the links of a campaign."""

from typing import ClassVar

import pytest
import quorate as q
from verdict_support import finds_nothing


def headline(result):
    return str(result).splitlines()[0]


def says(result):
    return "\n".join(step["says"] for step in result.steps)


def custom(base, **named):
    return type(base.__name__, (base,), named)


# ---- duplicates and lost disks ----


class Counter(q.Node):
    """Counts a repeated message twice."""

    judged_by = ""
    fault_model: ClassVar = {"loss": False, "partition": False, "corruption": False}
    eventually: ClassVar = {"same": lambda nodes: nodes[1].count == nodes[2].count}

    def on_start(self):
        self.count = 0

    def on_propose(self, value, ticket):
        self.count += 1
        self.send_all(value)
        self.reply(ticket)

    def on_message(self, sender, value):
        self.count = min(self.count + 1, 3)


def test_liveness_has_the_duplicates_that_were_asked_for():
    assert q.explore(Counter, nodes=2, proposals=["a"], duplicates=0).ok
    result = q.explore(Counter, nodes=2, proposals=["a"], duplicates=1)
    assert result.properties["same"] == "violated" and result.confirmed and "a copy stays" in says(result)


def test_liveness_names_the_duplicates_that_it_has_left_out():
    assert headline(q.explore(Counter, nodes=2, proposals=["a"])).endswith("checked without duplicates")
    for bounds in ({"duplicates": 0}, {"links": "reliable"}):
        assert "without" not in headline(q.explore(Counter, nodes=2, proposals=["a"], **bounds))


class Keeper(q.Node):
    """Serves only if it has been formatted."""

    judged_by = ""

    def on_start(self):
        self.serves = self.how != "wiped"
        self.persist(1)

    def on_propose(self, value, ticket):
        if self.serves:
            self.reply(ticket)


@pytest.mark.parametrize(
    "goal",
    [
        {"eventually": {"serves": lambda nodes: all(node.serves for node in nodes.values())}},
        {"eventually": "decided"},
        {"deadlock": True},
    ],
)
def test_liveness_has_lost_disks(goal):
    bounds = {"nodes": 1, "proposals": ["a"], "crashes": 1, **goal}
    assert finds_nothing(q.explore(Keeper, **bounds))
    result = q.explore(Keeper, **bounds, disk_loss=True)
    assert result.verdict == "violated" and result.confirmed and "wiped" in says(result)


# ---- crashes between two writes ----


class Journal(q.Node):
    """Never finishes work that a crash has interrupted between its two records."""

    judged_by = ""
    fault_model: ClassVar = {"atomic_writes": False}

    def on_start(self):
        self.busy = self.stored == "begun"
        if self.how == "format":
            self.begin()

    def begin(self):
        self.set_timer("work", 0.01)

    def on_timer(self, name):
        self.work()

    def work(self):
        self.persist("begun")
        self.persist("done")


def idle(nodes):
    return not any(node.busy for node in nodes.values())


@pytest.mark.parametrize("kind", [Journal, custom(Journal, begin=Journal.work)], ids=["timer", "start"])
def test_a_leads_to_keeps_crashes_between_two_writes(kind):
    bounds = {"nodes": 1, "crashes": 1, "timeouts": 1, "leads_to": {"ends": (lambda n: not idle(n), idle)}}
    result = q.explore(kind, **bounds)
    assert result.confirmed and "its write number 2 does not become durable" in says(result)
    assert finds_nothing(q.explore(custom(kind, fault_model={}), **bounds))


def test_an_answer_at_once_can_leave_between_two_writes():
    class Tells(Journal):
        def on_start(self):
            self.busy, self.told = self.stored == "begun", False
            if self.how == "format" and self.id == 1:
                self.set_timer("work", 0.01)

        def on_timer(self, name):
            if name == "tell":
                return self.send(2, "done", at_once=True)
            self.work()
            self.set_timer("tell", 0)

        def on_message(self, sender, message):
            self.told = True

    true = {"true": lambda nodes: idle(nodes) or not any(node.told for node in nodes.values())}
    assert q.explore(Tells, nodes=2, crashes=1, timeouts=2, invariants=true).confirmed


# ---- symmetry ----


class GCounter(q.Node):
    judged_by, symmetric = "convergence", True
    fault_model: ClassVar = {"links": "reliable"}
    counted = (1, 2, 3)

    def on_start(self):
        self.counts = {}
        self.note_replica(0)

    def on_propose(self, value, ticket):
        self.send_all(1)
        self.on_message(self.id, 1)

    def on_message(self, sender, count):
        self.counts[sender] = count
        self.note_replica(sum(self.counts.get(node, 0) for node in {self.id, *self.counted}))


def test_symmetry_is_verified_for_what_is_owed():
    assert q.explore(GCounter, proposals=["a"]).ok
    short = custom(GCounter, counted=(1, 2))
    assert q.explore(short, proposals=["a"], symmetry=False).properties["convergence"] == "violated"
    assert q.explore(short, proposals=["a"]).properties["convergence"] == "violated"
    with pytest.raises(q.UnsupportedError, match=r"the symmetry that GCounter declares.* does not hold"):
        q.explore(custom(short, symmetric=True), proposals=["a"])


# ---- what links lose ----


class BestEffort(q.Node):
    """Sends each message once, also to itself."""

    judged_by = "reliable-broadcast"

    def on_start(self):
        self.count, self.delivered = 0, set()

    def on_propose(self, value, ticket):
        self.count += 1
        self.note_broadcast([self.id, self.count])
        for node in (self.id, *self.peers):
            self.send(node, [self.id, self.count])
        self.reply(ticket)

    def on_message(self, sender, message):
        if tuple(message) not in self.delivered:
            self.delivered.add(tuple(message))
            self.note_delivery(message)


HINT = 'declare "links": "reliable"'


@pytest.mark.parametrize("links", ["any", "fifo"])
@pytest.mark.parametrize("left", ["partition", "corruption", "loss", None])
def test_each_fault_that_loses_messages_in_a_campaign_does_so_in_a_search(links, left):
    model = {"links": links, **{fault: fault == left for fault in ("loss", "partition", "corruption")}}
    result = q.explore(custom(BestEffort, fault_model=model), nodes=2, proposals=["a"])
    assert result.confirmed if left else result.ok and result.complete
    assert (HINT in str(result)) == (left in ("partition", "corruption"))


def test_a_counterexample_without_a_loss_does_not_blame_the_links():
    kind = custom(BestEffort, fault_model={"loss": False}, judged_by="")
    result = q.explore(kind, nodes=2, proposals=["a"], invariants=[lambda nodes: not nodes[2].delivered])
    assert result.confirmed and HINT not in str(result)


LOSSY = [
    {},
    {"duplicates": 0},
    {"partial_order": False},
    {"links": "fifo", "duplicates": 0},
    {"links": "fifo"},
]


@pytest.mark.parametrize("bounds", LOSSY, ids=str)
def test_no_link_loses_a_message_of_a_node_to_itself(bounds):
    result = q.explore(BestEffort, nodes=1, proposals=["a", "b"], **bounds)
    assert result.ok and result.complete and result.judged["broadcast-validity"]
    deaf = custom(BestEffort, on_message=lambda self, *_: self.note("heard"))
    assert q.explore(deaf, nodes=1, proposals=["a"], **bounds).properties["broadcast-validity"] == "violated"


class Memo(q.Node):
    """Sends itself 1, 2 and 3."""

    judged_by = ""

    def on_start(self):
        self.got = []
        for number in (1, 2, 3) if self.how == "format" else ():
            self.send(self.id, number)

    def on_message(self, sender, number):
        self.got = sorted({*self.got, number})


@pytest.mark.parametrize("partial_order", [True, False])
@pytest.mark.parametrize("duplicates", [0, None])
@pytest.mark.parametrize("crashes", [0, 1])
@pytest.mark.usefixtures("recording")
def test_only_a_crash_loses_what_a_node_has_sent_itself(crashes, duplicates, partial_order):
    seen = set()
    bounds = {"crashes": crashes, "duplicates": duplicates, "partial_order": partial_order}
    collect = {"seen": lambda nodes: seen.update(tuple(node.got) for node in nodes.values()) or True}
    assert q.explore(Memo, nodes=1, links="fifo", invariants=collect, **bounds).complete
    assert seen == {(1, 2, 3)[:end] for end in range(4)}
