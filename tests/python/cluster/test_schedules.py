"""Schedules by hand, and triggers that hit a step's peer or propose a value."""

import pytest
import quorate as q


class Voter(q.Node):
    """A timeout asks all others. A node stores who asked, and then votes. A proposal is stored, then told."""

    judged_by = ""

    def on_start(self):
        self.state = []
        self.set_timer("idle", 50)
        self.set_timer("election", 100)

    def on_timer(self, name):
        if name == "election":
            self.send_all(("ask",))

    def on_message(self, sender, message):
        self.state.append(f"{message[0]} {sender}")
        if message[0] == "ask":
            self.persist(sender)
            self.send(sender, ("vote",))
        if message[0] == "tell":
            self.persist(sender)

    def on_propose(self, value, ticket):
        self.state.append(value.decode() if isinstance(value, bytes) else value)
        self.persist(0)
        self.send(self.id % 3 + 1, ("tell",))
        self.reply(ticket)


class Register(q.Node):
    def on_start(self):
        self.state = []
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.set_timer("tick", 0.1)

    def on_write(self, value, ticket):
        self.state.append(value)
        self.reply(ticket)

    def on_read(self, ticket):
        self.reply(ticket, self.state[-1] if self.state else None)


def held(protocol=Voter, **options):
    c = q.Cluster(protocol, nodes=3, **options)
    c.hold()
    return c


def flying(c):
    return sorted((m["from"], m["to"], m["says"]) for m in c.under_way())


def down(c):
    return [n for n in c.nodes if not c.node(n).up]


def heard(c, node):
    return c.node(node)["state"]


def test_a_call_completes_its_step():
    c = held()
    c.slow(2, "1s", disk=True)
    c.expire(1, "election")
    c.deliver(link=(1, 2))
    assert flying(c) == [(1, 3, "ask"), (2, 1, "vote")]
    c.propose_later("x", 3)
    assert (3, 1, "tell") in flying(c)


def test_the_ways_to_name_a_message_give_one_run():
    hashes = set()
    for name in (lambda m: [m], lambda m: [m["message"]], lambda m: []):
        c = held()
        c.expire(1, "election")
        given = name(next(m for m in c.under_way() if m["to"] == 3))
        c.deliver(*given, **({} if given else {"to": 3, "kind": "ask"}))
        hashes.add(c.hash)
    assert len(hashes) == 1


def test_the_oldest_match_is_the_first_that_was_sent():
    c = held(record="none")
    c.delay("1s", link=(3, 1))
    c.expire(3, "election")
    c.expire(2, "election")
    c.run(0.1)
    c.deliver(to=1)
    assert "ask 3" in heard(c, 1) and "ask 2" not in heard(c, 1)


def test_a_built_in_protocol():
    c = held("raft")
    [timer] = [t for t in c.timers() if t["node"] == 2]
    assert timer["name"] is None
    c.run(1)  # Raft compares its clock with the timeout
    c.expire(2, timer["timer"])
    c.deliver(kind="PreVote")
    for _ in range(7):
        c.deliver()
    assert c.leader == 2


def test_timers_are_listed():
    c = held()
    c.crash(3)
    c.expire(2, 0)
    assert [(t["node"], t["timer"], t["name"], t["due"]) for t in c.timers()] == [
        (1, 0, "idle", 50),
        (1, 1, "election", 100),
        (2, 1, "election", 100),
    ]


def test_calls_that_match_nothing():
    c = held()
    with pytest.raises(q.NotFoundError, match="no message is in flight: all messages have arrived"):
        c.deliver()
    with pytest.raises(q.NotFoundError, match=r"'vote' of n1 is not set: .* 'idle', 'election'"):
        c.expire(1, "vote")
    c.expire(1, "election")
    with pytest.raises(
        q.NotFoundError, match=r"kind 'vote' from n1 to n2 is in flight: .* ask from n1 to n2$"
    ):
        c.deliver(link=(1, 2), kind="vote")
    with pytest.raises(q.UsageError, match="already names one message"):
        c.deliver(c.under_way()[0], kind="ask")
    c.pause(2)
    c.crash(3)
    with pytest.raises(q.QuorateError, match="paused: resume it first"):
        c.deliver(to=2)
    with pytest.raises(q.QuorateError, match="down: restart it first"):
        c.expire(3, "idle")


def test_steps_of_a_plan_that_match_nothing():
    plan = q.Plan().hold().expire(1, "vote", after=0.01).deliver(link=(1, 2), kind="ask", after=0.01)
    assert q.Plan.from_json(plan.to_json()) == plan
    c = q.Cluster(Voter, nodes=3)
    c.apply(plan)
    c.run(0.1)
    assert c.check().idle["lines"] == [
        'expire n1 "vote" did nothing: that timer was not set at 0.01 s',
        'deliver from n1 to n2 "ask" did nothing: that message was not under way at 0.02 s',
    ]


def test_other_faults_while_held():
    c = held()
    c.expire(1, "election")
    c.crash(2)
    c.restart(2)
    c.lose(next(m for m in c.under_way() if m["to"] == 3))
    c.run(1)
    assert flying(c) == [(1, 2, "ask")]
    c.heal()
    c.run(1)
    assert "vote 2" in heard(c, 1) and not flying(c)


@pytest.mark.parametrize("protocol, timer", [(Voter, "election"), ("raft", 1)])
def test_fork_rollback_and_view(protocol, timer, tmp_path):
    def go_on(c):
        c.deliver(to=2)
        c.propose_later("x", 1)
        c.deliver()
        return c.hash, c.now, flying(c)

    c = held(protocol)
    c.run(1)
    c.expire(1, timer)
    saved, fork = c.fork(), c.fork()
    first = go_on(c)
    c.rollback(saved)
    assert go_on(c) == go_on(fork) == first
    c.trace.save(tmp_path / "run.html")
    assert "deliver" in [event["says"] for event in c.tell()]


def test_a_live_cluster_refuses():
    with q.Cluster("raft", nodes=1, runtime="live") as c:
        for call in (c.hold, c.deliver, c.timers, lambda: c.expire(1, 1)):
            with pytest.raises(q.UnsupportedError, match="needs a simulated cluster"):
                call()


# ---- triggers ----------------------------------------------------------------------------------------------

STEPS = {
    "timer": q.Plan().expire(2, "idle"),
    "receive": q.Plan().deliver(to=2),
    "persist": q.Plan().at(0, "propose", node=2, value="x"),
}


@pytest.mark.parametrize("on", STEPS)
def test_triggers_see_dictated_steps(on):
    c = held()
    c.expire(1, "election")
    c.crash(on=on)
    c.apply(STEPS[on])
    assert down(c) == [2]


def test_a_triggered_fault_comes_before_the_next_step():
    c = q.Cluster(Voter, nodes=3)
    c.apply(q.Plan().hold().expire(1, "idle").expire(1, "election").crash(on="timer"))
    assert down(c) == [1] and not flying(c)


@pytest.mark.parametrize(
    "on, by, peer", [("timer", 3, 1), ("send:vote", 2, 3), ("receive:vote", 3, 2), ("stored", 2, 3)]
)
def test_the_peer_of_a_step(on, by, peer):
    c = held()
    c.crash("peer", on=on)
    c.expire(2, "idle")  # it has no peer
    c.expire(3, "election")
    c.deliver(link=(3, 2))
    c.deliver(kind="vote")
    assert down(c) == [peer]
    assert f'on "{on}" by n{by}' in str(c.faults())
    assert c.check().directives[1]["says"] == f'crash peer on "{on}"'


def test_a_silent_write_has_the_peer_of_its_step():
    c = held()
    c.propose_later("x", 1)
    c.pause("peer", on="stored", for_=1)
    c.deliver(kind="tell")
    assert [n for n in c.nodes if c.node(n).paused] == [1]


def test_the_peer_is_isolated():
    c = held()
    c.isolate("peer", on="receive")
    c.expire(1, "election")
    c.deliver(link=(1, 2))
    c.deliver(link=(1, 3))
    assert "ask" in heard(c, 2) and "ask" not in heard(c, 3)


def test_a_peer_that_never_fails_is_spared():
    class Safe(Voter):
        fault_model = {"never_fail": [1]}  # noqa: RUF012

    c = held(Safe)
    c.crash("peer", on="receive")
    c.expire(1, "election")
    c.deliver()
    assert not down(c)


@pytest.mark.parametrize("node, asked", [({}, 2), ({"node": "peer"}, 1), ({"node": 3}, 3)])
def test_a_triggered_proposal(node, asked):
    plan = q.Plan().at(0, "propose", value="x", on="receive:ask", count=2, **node)
    assert q.Plan.from_json(plan.to_json()) == plan
    c = held()
    c.apply(plan)
    c.expire(1, "election")
    for _ in range(3):
        c.deliver(link=(1, 2), kind="ask", copy=True)
    state = heard(c, asked)
    assert "'x'" in state and "'x-2'" in state and "x-3" not in state


def test_a_triggered_proposal_does_not_trigger_itself():
    c = held()
    c.apply(q.Plan().at(0, "propose", value="x", on="persist", count=9))
    c.propose_later("first", 1)
    assert "'x'" in heard(c, 1) and "x-2" not in heard(c, 1)


def test_triggered_requests_of_a_register():
    c = q.Cluster(Register, nodes=1)
    c.apply(q.Plan().at(0, "propose", value="x", on="timer", count=3))
    c.apply(q.Plan().at(0, "propose", value="read", on="timer", count=9, until=0.25))
    c.run(1)
    assert all(value in heard(c, 1) for value in ("'x'", "'x-2'", "'x-3'"))
    assert len(c.history()) == 5 and c.check().ok


def test_both_triggers_in_a_campaign():
    plan = (
        q.Plan().isolate("peer", on="commit", for_=0.1).at(0, "propose", node="peer", value="x", on="leader")
    )
    found = q.campaign("raft", seeds=2, plan=plan, events=500)
    assert found.ok and not found.idle
