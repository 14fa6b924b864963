"""The liveness test of a custom protocol: it drains the queues, takes nodes down, and probes."""

import pytest
import quorate as q

SMALL = {"nodes": 3, "events": 200}


def caveats(result):
    return {caveat["kind"]: caveat["text"] for caveat in result._outcome()["caveats"]}


def variant(base, **fields):
    return type(base.__name__, (base,), fields)


class Lock(q.Node):
    """n1 grants the lock for one request at a time, more slowly than the clients ask."""

    judged_by, fault_model = "mutual-exclusion", {"links": "reliable", "crashes": "0", "time_scale": 0.15}
    hold, starves = 0.03, None

    def on_start(self):
        self.queue, self.ticket = [], None

    def on_propose(self, value, ticket):
        self.send(1, ["want", ticket])

    def on_message(self, sender, message):
        kind, ticket = message
        if kind == "grant":
            self.ticket = ticket
            self.note_enter()
            self.set_timer("leave", self.hold)
        elif sender != self.starves:
            self.queue = [*self.queue, [sender, ticket]] if kind == "want" else self.queue[1:]
            if self.queue and (kind == "done" or len(self.queue) == 1):
                self.send(self.queue[0][0], ["grant", self.queue[0][1]])

    def on_timer(self, name):
        self.note_leave()
        self.reply(self.ticket)
        self.send(1, ["done", None])


class Unanimous(q.Node):
    """Answers when the nodes in `needs` have acknowledged."""

    judged_by, needs = "", (1, 2, 3)

    def on_start(self):
        self.acks = {}

    def on_propose(self, value, ticket):
        self.acks[ticket] = 0
        for node in self.needs:
            self.send(node, ["ask", ticket])

    def on_message(self, sender, message):
        kind, ticket = message
        if kind == "ask":
            self.send(sender, ["ack", ticket])
        elif ticket in self.acks:
            self.acks[ticket] += 1
            if self.acks[ticket] == len(self.needs):
                self.reply(ticket)


@pytest.mark.slow
def test_a_long_queue_is_not_stuck():
    slow = variant(Lock, hold=0.2)
    q.campaign(slow, 2, **SMALL).assert_ok()


def test_a_lock_that_starves_a_node_is_stuck():
    unfair = variant(Lock, starves=3)
    first, _ = q.campaign(unfair, 2, **SMALL).stuck
    assert first["text"].startswith("n3 neither served nor refused") and "waiting at n3" in first["text"]
    with q.replay(first["run"], protocol=unfair) as c:
        assert c.check()["progress"].text == first["text"]


def test_a_lock_may_refuse():
    class Refuses(Lock):
        def on_propose(self, value, ticket):
            self.refuse(ticket) if self.id == 1 else super().on_propose(value, ticket)

    q.campaign(Refuses, 1, **SMALL).assert_ok()


@pytest.mark.parametrize("hold", [2, pytest.param(10, marks=pytest.mark.slow)])
def test_a_queue_that_outlasts_the_bound_is_a_caveat(hold):
    found = q.campaign(variant(Lock, hold=hold), 1, **SMALL)
    assert found.ok and "not-drained" in caveats(found) and not found.judged["progress"]


@pytest.mark.parametrize("refuses", [False, True])
def test_a_silent_follower_is_a_caveat(refuses):
    class Primary(q.Node):
        judged_by, fault_model = "", {"crashes": "0"}

        def on_propose(self, value, ticket):
            if self.id == 2:
                self.reply(ticket)
            elif refuses:
                self.refuse(ticket)

    found = q.campaign(Primary, 1, **SMALL)
    assert found.ok and ("n1 and n3 neither" in caveats(found).get("request-ignored", "")) != refuses


def test_a_protocol_that_serves_only_sessions_is_not_stuck():
    class Sessions(Lock):
        def on_propose(self, value, ticket):
            if self.session:
                super().on_propose(value, ticket)

    assert q.campaign(Sessions, 1, **SMALL).ok


@pytest.mark.parametrize("recovers", [True, False])
def test_without_pauses_exactly_the_tolerated_nodes_are_down(recovers):
    kind = variant(Unanimous, fault_model={"pause": False, "crashes": "1", "crash_recovers": recovers})
    for plan in (q.Plan().at(1, "heal"), q.Plan().at(1, "crash", node=2)):
        found = q.campaign(kind, 2, plan=plan, workload={"clients": 1}, **SMALL)
        assert ["2 of 3 nodes ran" in s["text"] and "was down" in s["text"] for s in found.stuck] == [
            True
        ] * 2


def test_a_declared_controller_keeps_running():
    kind, light = variant(Unanimous, needs=(1,)), {"workload": {"clients": 1}, **SMALL}
    assert "n1 was down" in q.campaign(kind, 6, **light).stuck[0]["text"]
    assert q.campaign(variant(kind, fault_model={"never_fail": [1]}), 6, **light).ok


@pytest.mark.slow
def test_only_the_fair_lock_earns_the_points_for_progress():
    fair, unfair = (q.grade(kind, 5, **SMALL) for kind in (Lock, variant(Lock, starves=2)))
    assert fair.points == fair.of and unfair["progress"].points == 0


@pytest.mark.slow
def test_a_run_that_is_not_drained_earns_no_points_for_progress():
    grade = q.grade(variant(Lock, hold=2), seeds=1, **SMALL)
    assert "not tested in 1 of 1 runs (not-drained)" in str(grade)
    assert grade["progress"].points == 0
