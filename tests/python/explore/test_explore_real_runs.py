"""A search has the runs that a cluster has: with pauses, timers, draws, and a node's messages to itself."""

from typing import ClassVar

import pytest
import quorate as q


def custom(base, **attributes):
    return type(base.__name__, (base,), attributes)


def headline(result):
    return str(result).splitlines()[0]


# ---- pauses ----


class Failover(q.Node):
    """n2 pings n1, and takes over if no pong comes in time."""

    judged_by = ""
    invariants: ClassVar = {"one": lambda nodes: sum(node.primary for node in nodes.values()) <= 1}

    def on_start(self):
        self.primary = self.id == 1
        if self.id == 2:
            self.send(1, "ping")
            self.set_timer("t", 0.1)

    def on_message(self, sender, message):
        if message == "ping":
            self.send(sender, "pong")
        else:
            self.clear_timer("t")

    def on_timer(self, name):
        self.primary = True


SYNCHRONOUS = {"synchrony": True, "links": "reliable"}


def test_a_timer_overtakes_the_messages_of_a_paused_node():
    kind = custom(Failover, fault_model=SYNCHRONOUS)
    result = q.explore(kind, nodes=2, timeouts="any")
    assert result.verdict == "violated" and result.confirmed and "in this run n1 pauses" in str(result)
    with q.Cluster(kind, nodes=2) as c:
        c.pause(1, for_=1)
        c.run(2)
        assert c.check().verdicts["one"] == "violated"


@pytest.mark.parametrize("model", [{"pause": False}, {"never_fail": [1]}], ids=str)
def test_no_timer_overtakes_the_messages_of_a_node_that_never_pauses(model):
    result = q.explore(custom(Failover, fault_model=SYNCHRONOUS | model), nodes=2, timeouts="any")
    assert result.ok and result.complete
    assert 'the timer "t" never fired; set `early_timeouts`' in result.never


def test_pauses_stop_in_a_fair_run():
    class Impatient(Failover):
        """n2 drops a pong that comes after its timeout, and pings again."""

        fault_model = SYNCHRONOUS
        invariants: ClassVar = {}
        eventually: ClassVar = {"served": lambda nodes: nodes[2].primary}

        def on_message(self, sender, message):
            if message == "ping":
                self.send(sender, "pong")
            elif self.primary is None:
                self.on_start()
            else:
                self.primary = True
                self.clear_timer("t")

        def on_timer(self, name):
            self.primary = None

    assert q.explore(Impatient, nodes=2, timeouts="any").ok
    assert q.explore(Impatient, nodes=2, timeouts="any", early_timeouts=True).verdict == "violated"


# ---- the order of timers ----


class Lease(q.Node):
    judged_by = ""
    fault_model: ClassVar = {"pause": False}
    invariants: ClassVar = {"kept": lambda nodes: not nodes[1].expired}

    def on_start(self):
        self.expired = False
        self.set_timer("expire", 10)
        self.set_timer("renew", self.renewal())

    def renewal(self):
        return 1

    def on_timer(self, name):
        self.expired = name == "expire"
        self.clear_timer("expire")


def expires_later(self, value, ticket):
    if not self.expired and self.sequence == 1:
        self.set_timer("expire", 2)


def renews_later(self, value, ticket):
    self.set_timer("renew", 1)


@pytest.mark.parametrize(
    ("attributes", "verdict"),
    [
        ({}, "ok"),
        ({"fault_model": {"never_fail": [1]}}, "ok"),
        ({"fault_model": {}}, "violated"),
        ({"fault_model": {"pause": False, "late_timers": True}}, "violated"),
        ({"renewal": lambda self: 10}, "violated"),
        ({"renewal": lambda self: self.random.choice([1, 20])}, "violated"),
        ({"renewal": lambda self: self.random.uniform(1, 20)}, "violated"),
        ({"on_propose": renews_later}, "violated"),
    ],
)
def test_a_shorter_timer_fires_first_where_that_is_certain(attributes, verdict):
    proposals = ["a"] if "on_propose" in attributes else []
    result = q.explore(custom(Lease, **attributes), nodes=1, timeouts=1, proposals=proposals)
    assert result.verdict == verdict and (result.confirmed or result.complete)


def test_a_longer_timer_of_a_later_step_waits_too():
    kind = custom(Lease, on_propose=expires_later)
    assert q.explore(kind, nodes=1, timeouts=1, proposals=["a"]).ok
    assert len(q.explore(kind, nodes=1, timeouts=2, proposals=["a"]).steps) == 3


# ---- draws ----


def drawing(aborts, delay):
    class Drawing(q.Node):
        judged_by = ""
        invariants: ClassVar = {"no-abort": lambda nodes: not nodes[1].aborted}

        def on_start(self):
            self.aborted = False
            self.set_timer("t", 1)

        def on_timer(self, name):
            self.aborted = aborts(self.random)
            self.set_timer("t", delay(self.random))

    return q.explore(Drawing, nodes=1, timeouts="any")


@pytest.mark.parametrize("delay", [lambda r: 1, lambda r: r.uniform(1, 2)])
@pytest.mark.parametrize(
    "aborts",
    [lambda r: r.choices([False, True, False], [4999, 2, 4999])[0], lambda r: r.getrandbits(16) == 77],
)
def test_a_sampled_draw_that_sets_no_delay_leaves_the_search_incomplete(aborts, delay):
    result = drawing(aborts, delay)
    assert not result.complete and result.cut == ["some outcomes of a draw"]
    assert "in all samples" not in str(result)


@pytest.mark.parametrize(
    "delay",
    [
        lambda r: r.uniform(1, 2),
        lambda r: r.uniform(1, 2) + r.random(),
        lambda r: max(0.1, r.gauss(1, 0.2)),
        lambda r: min(9, r.expovariate(1)),
    ],
)
def test_drawn_delays_leave_it_complete(delay):
    result = drawing(lambda r: False, delay)
    assert result.ok and result.complete and "only set the delays of timers" in headline(result)


# ---- messages of a node to itself ----


class Memo(q.Node):
    """Sends itself 1, 1 and 2 in its first start, and 3 in a later one."""

    judged_by = ""

    def on_start(self):
        self.got = []
        for number in (1, 1, 2) if self.how == "format" else (3,):
            self.send(self.id, number)

    def on_message(self, sender, number):
        self.got.append(number)


LINKS = [
    {},
    {"partial_order": False},
    {"duplicates": 1},
    {"links": "fifo"},
    {"links": "fifo", "duplicates": 1},
    {"links": "reliable"},
]


@pytest.mark.parametrize("bounds", LINKS, ids=str)
def test_they_arrive_once_and_in_order_until_a_crash(bounds):
    real = [[], [1], [1, 1], [1, 1, 2], [3]]
    bounds = {"nodes": 2, "crashes": 1, **bounds}
    result = q.explore(Memo, invariants=[lambda nodes: all(n.got in real for n in nodes.values())], **bounds)
    assert result.ok and result.complete
    for got in real[1:]:
        result = q.explore(
            Memo, invariants=[lambda ns, got=got: all(n.got != got for n in ns.values())], **bounds
        )
        assert result.confirmed and "copy" not in str(result.violations[0].run)


def test_only_a_real_order_meets_must_reach():
    def search(got):
        return q.explore(
            Memo, nodes=1, invariants=[bool], must_reach={"got": lambda nodes: nodes[1].got == got}
        )

    assert search([1, 1, 2]).ok and not search([2]).ok


def test_their_order_holds_for_liveness():
    goal = {"in-order": lambda nodes: nodes[1].got == [1, 1, 2]}
    assert q.explore(Memo, nodes=1, links="reliable", eventually=goal).ok


def test_one_that_is_sent_at_once_overtakes_one_that_waits_for_a_write():
    class Hasty(Memo):
        def on_start(self):
            self.got = []

        def on_propose(self, value, ticket):
            if self.sequence == 1:
                self.persist(1)
            self.send(self.id, self.sequence, at_once=self.sequence == 2)

    result = q.explore(
        Hasty, nodes=1, proposals=["a", "b"], invariants=[lambda nodes: nodes[1].got != [2, 1]]
    )
    assert result.confirmed


def test_duplicates_from_a_peer_may_cause_any_number_of_them():
    class Relay(Memo):
        def on_start(self):
            self.got = []
            self.send_all(0)

        def on_message(self, sender, number):
            if number:
                self.got = [number]
            else:
                self.send(self.id, 1)
                self.send(self.id, 2)

    assert q.explore(Relay, nodes=2, invariants=[lambda nodes: len(nodes[1].got) < 2]).complete


@pytest.mark.parametrize("held", [False, True])
def test_a_crash_loses_them_in_the_simulator(held):
    with q.Cluster(Memo, nodes=2) as c:
        if held:
            c.hold()
            c.run(1)
        c.crash(1)
        c.restart(1)
        c.heal()
        c.run(1)
        assert (c.node(1).got, c.node(2).got) == ([3], [1, 1, 2])


# ---- liveness alone ----


class Split(q.Node):
    """Each node decides its own proposal, and answers after a timeout."""

    fault_model: ClassVar = {"links": "reliable"}

    def on_propose(self, value, ticket):
        self.decide(1, value)
        self.set_timer(str(ticket), 1)

    def on_timer(self, name):
        self.reply(int(name))


def test_a_search_for_liveness_checks_safety_too():
    result = q.explore(Split, nodes=2, proposals=["a", "b"], eventually="decided")
    assert result.properties["agreement"] == "violated"
    unsafe = q.explore("2pc", proposals=["a"], bug="refuse-after-yes", eventually="decided")
    assert unsafe.properties["atomicity"] == "violated"


def test_it_says_if_no_node_ever_waited():
    kind = custom(Split, on_propose=lambda self, value, ticket: self.reply(ticket))
    result = q.explore(kind, nodes=2, proposals=["a"], eventually="decided")
    assert result.verdict == "unknown" and "nothing was checked" in headline(result)
