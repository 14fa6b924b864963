"""A search and the simulator have the same runs (docs/reference/searches.md)."""

import pytest
import quorate as q
from random_protocols import compare_many
from sizes import sized


def handlers(links="reliable", **named):
    quiet = {"judged_by": "", "on_message": lambda *_: None, "fault_model": {"links": links}}
    return type("Mine", (q.Node,), {**quiet, **named})


@pytest.mark.slow
def test_random_protocols_have_the_same_states_in_both():
    had = compare_many(sized(50, 500))
    assert (
        min(had["with a crash"], had["with equal messages"], had["ok"], had["violated"])
        >= had["protocols"] / 5
    )


@pytest.mark.slow
def test_split_writes_have_the_same_states_in_both():
    assert compare_many(sized(20, 200), splits=True)["with a crash"]


# ---- writes that are under way ----


class Hasty(q.Node):
    """n1 writes and sends 1. When its timer fires, it sends 2 at once."""

    judged_by = ""

    def on_start(self):
        self.got, self.disk = [], self.stored

    def on_propose(self, value, ticket):
        self.persist(value)
        self.send(2, 1)
        self.set_timer("next", 0)

    def on_timer(self, name):
        self.send(2, 2, at_once=True)

    def on_message(self, sender, number):
        self.got = [*self.got, number][:2]


HASTY = {"nodes": 2, "proposals": ["a"], "anywhere": False, "timeouts": 1}


def test_a_later_step_overtakes_a_message_that_waits_for_the_disk():
    result = q.explore(Hasty, **HASTY, links="reliable fifo", invariants=[lambda n: n[2].got != [2, 1]])
    assert result.confirmed and any("finishes a write" in step["says"] for step in result.steps)


class Asks(q.Node):
    """n1 serves the clients, and reads from n2. Its question can overtake only an unanswered write."""

    value = None

    def on_write(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket)
        self.persist(value)
        self.send(2, ["update", value])
        self.reply(ticket)

    def on_read(self, ticket):
        if self.id != 1:
            return self.refuse(ticket)
        self.send(2, ["ask", ticket], at_once=True)

    def on_message(self, sender, message):
        if message[0] == "update":
            self.value = message[1]
        elif message[0] == "ask":
            self.send(1, ["has", message[1], self.value])
        else:
            self.reply(*message[1:])


@pytest.mark.parametrize("clients", [[["write a", "read"]], ["write a", "write b", "read"]])
def test_an_answer_waits_for_a_slow_write(clients):
    result = q.explore(Asks, nodes=2, crashes=0, links="reliable fifo", clients=clients)
    assert result.ok and result.complete, result


def test_an_answer_arrives_after_a_slow_write():
    class Forgets(Asks):
        """n2 drops an update that a later message has overtaken."""

        overtaken = False

        def on_write(self, value, ticket):
            super().on_write(value, ticket)
            if self.id == 1:
                self.set_timer("later", 0)

        def on_timer(self, name):
            self.send(2, ["later"], at_once=True)

        def on_message(self, sender, message):
            if message == ["later"]:
                self.overtaken = True
            elif not (message[0] == "update" and self.overtaken):
                super().on_message(sender, message)

    clients = [["write a", "read"]]
    result = q.explore(Forgets, nodes=2, crashes=0, timeouts=1, links="reliable fifo", clients=clients)
    assert result.verdict == "violated" and result.confirmed, result
    assert "finishes a write\n       n1 answers c1's write" in result.text


def test_a_crash_loses_the_write_of_an_earlier_step():
    def durable(nodes):
        return len(nodes) < 2 or not (2 in nodes[2].got and nodes[1].how == "recovered" and not nodes[1].disk)

    assert q.explore(Hasty, **HASTY, crashes=1, invariants=[durable]).confirmed


def test_a_crash_loses_the_write_of_the_first_start():
    def on_start(self):
        assert self.how == "format" or self.stored
        self.persist("member")

    assert q.explore(handlers(on_start=on_start), nodes=1, crashes=1).confirmed


def test_a_crash_comes_between_a_message_and_its_note():
    def on_propose(self, value, ticket):
        self.send_all(value)
        self.note_broadcast(value)
        self.note_delivery(value)

    named = {"on_propose": on_propose, "on_message": lambda self, _, value: self.note_delivery(value)}
    kind = handlers(judged_by="reliable-broadcast", **named)
    result = q.explore(kind, nodes=2, proposals=["a"], crashes=1)
    assert result.properties["no-creation"] == "violated" and result.confirmed


# ---- the end of a run ----


class Resent(q.Node):
    """The sender repeats its message until the other node has answered."""

    judged_by = "reliable-broadcast"
    hears, delivered = True, False

    def on_propose(self, value, ticket):
        self.note_broadcast("a")
        self.note_delivery("a")
        self.on_timer("again")

    def on_timer(self, name):
        self.send_all("a")
        self.set_timer("again", 0.1)

    def on_message(self, sender, message):
        if message == "thanks":
            self.clear_timer("again")
        elif self.hears:
            self.delivered = self.delivered or self.note_delivery("a") or True
            self.send(sender, "thanks")


ONE = {"nodes": 2, "proposals": ["a"], "anywhere": False}


@pytest.mark.slow
@pytest.mark.parametrize("links", ["any", "reliable", "fifo", "reliable fifo"])
def test_fair_cycles_are_judged_like_ends(links):
    result = q.explore(Resent, **ONE, links=links, timeouts="any" if "reliable" not in links else 2)
    assert result.ok and result.judged["broadcast-agreement"], result
    result = q.explore(type("Deaf", (Resent,), {"hears": False}), **ONE, links=links, timeouts=2)
    assert result.properties["broadcast-agreement"] == "violated" and result.confirmed
    with q.replay(result.violations[0].run, protocol=type("Deaf", (Resent,), {"hears": False})) as c:
        assert c.check()["broadcast-agreement"].verdict == "violated"


def test_a_heartbeat_does_not_hide_a_lost_broadcast():
    def on_propose(self, value, ticket):
        Resent.on_propose(self, value, ticket)
        self.send_all("a")

    kind = type("Beating", (Resent,), {"on_propose": on_propose, "on_timer": lambda s, n: s.set_timer(n, 1)})
    assert q.explore(kind, **ONE).confirmed


def test_a_message_that_comes_too_early_is_used_up():
    def on_start(self):
        self.note_replica(self.id == 1)
        self.send_all("get ready"), self.send_all("set")

    def on_message(self, sender, message):
        if message == "get ready":
            self.state = "ready"
        elif self.state:
            self.note_replica(True)

    kind = handlers(judged_by="convergence", on_start=on_start, on_message=on_message)
    assert q.explore(kind, nodes=2).confirmed and q.explore(kind, nodes=2, links="reliable fifo").ok


def test_two_equal_answers_are_no_deadlock():
    def on_propose(self, value, ticket):
        self.state = [ticket, 0]
        self.send_all("ask"), self.send_all("ask")

    def on_message(self, sender, message):
        if message == "ask":
            return self.send(sender, "yes")
        self.state[1] += 1
        if self.state[1] == 2:
            self.reply(self.state[0])

    kind = handlers("any", on_propose=on_propose, on_message=on_message)
    result = q.explore(kind, **ONE, duplicates=0, deadlock=True)
    assert result.ok and result.complete and q.explore(kind, **ONE, duplicates=0, eventually="decided").ok


def test_the_headline_speaks_for_all_passes():
    def on_timer(self, name):
        self.state += 1
        self.set_timer(name, 1)

    kind = handlers(state=0, on_start=lambda self: self.set_timer("t", 1), on_timer=on_timer)
    result = q.explore(kind, nodes=1, timeouts=2, eventually=lambda nodes: True)
    assert not result.complete and "timeouts 2" in str(result).splitlines()[0]
    assert "`timeouts`" in str(result).splitlines()[0]


# ---- what a search cannot judge ----


class Bounces(q.Node):
    """A ball goes back and forth while a timer is set."""

    judged_by, fault_model = "", {"links": "reliable", "synchrony": True, "pause": False}
    rang = False

    def on_start(self):
        self.set_timer("ring", 0.01)
        if self.id == 1:
            self.send(2, 0)

    def on_message(self, sender, ball):
        self.send(sender, ball)

    def on_timer(self, name):
        self.rang = True


@pytest.mark.parametrize(
    ("claim", "verdict"),
    [
        ({"invariants": [lambda nodes: not nodes[1].rang]}, "ok"),
        ({"eventually": lambda nodes: False}, "unknown"),
        ({"leads_to": {"never": (lambda nodes: True, lambda nodes: False)}}, "unknown"),
    ],
)
def test_messages_that_hold_a_timer_back_for_ever_are_a_cut(claim, verdict):
    result = q.explore(Bounces, nodes=2, timeouts="any", **claim)
    assert (result.verdict, result.complete) == (verdict, False)
    assert "`early_timeouts`" in str(result).splitlines()[0]
    assert q.explore(Bounces, nodes=2, timeouts="any", early_timeouts=True, **claim).confirmed


def test_messages_that_stop_hold_no_timer_back():
    def on_message(self, sender, ball):
        if ball < 3:
            self.send(sender, ball + 1)

    kind = type("Tires", (Bounces,), {"on_message": on_message})
    result = q.explore(kind, nodes=2, timeouts="any", eventually=lambda nodes: nodes[1].rang)
    assert result.ok and result.complete


def test_replicas_that_differ_again_and_again_are_not_judged():
    def on_start(self):
        self.note_replica(0)
        if self.id == 1:
            self.set_timer("flip", 1)

    def on_timer(self, name):
        self.state = 1 - self.state
        self.note_replica(self.state)
        self.set_timer(name, 1)

    kind = handlers(judged_by="convergence", state=0, on_start=on_start, on_timer=on_timer)
    result = q.explore(kind, nodes=2, timeouts="any")
    assert result.verdict == result.properties["convergence"] == "unknown"


def test_the_headline_names_a_draw_that_was_sampled():
    def search(draw):
        kind = handlers(
            on_start=lambda self: self.set_timer("t", draw(self.random)), on_timer=lambda *_: None
        )
        result = q.explore(kind, nodes=1, timeouts=1, invariants=[lambda nodes: True])
        assert result.ok
        return result.complete, str(result).splitlines()[0]

    assert search(lambda r: r.randint(1, 20)) == (True, "complete: no order of events violates a property")
    complete, headline = search(lambda r: r.randint(1, 257))
    assert not complete and "256" in headline
    assert "floats" in search(lambda r: r.random())[1]


class Ticks(q.Node):
    """A right broadcast between two nodes, with a timer that has nothing to do with it."""

    judged_by, fault_model = "reliable-broadcast", {"links": "reliable"}
    ticks, most = 0, 10**9

    def on_start(self):
        self.set_timer("tick", 1)

    def on_propose(self, value, ticket):
        self.note_broadcast(value)
        self.note_delivery(value)
        self.send_all(value)

    def on_message(self, sender, value):
        self.note_delivery(value)

    def on_timer(self, name):
        self.ticks = min(self.ticks + 1, self.most)
        self.set_timer("tick", 1)


def test_a_timeout_beyond_the_bound_is_not_refused():
    reads = {"on_timer": lambda self, name: self.now}
    result = q.explore(type("Reads", (Ticks,), reads), **ONE)
    assert result.verdict == "unknown" and result.cut == ["timeouts 0"]
    with pytest.raises(q.UnsupportedError, match="clock"):
        q.explore(type("Reads", (Ticks,), reads), **ONE, timeouts=1)


def test_a_timer_that_counts_must_stop_counting():
    assert "stop counting" in q.explore(Ticks, **ONE, timeouts=2).evidence["broadcast-agreement"]
    result = q.explore(type("Stops", (Ticks,), {"most": 1}), **ONE, timeouts=2)
    assert result.ok and result.complete


def test_the_headline_does_not_advise_any_number_of_timeouts():
    headline = str(q.explore(Ticks, **ONE)).splitlines()[0]
    assert "raise `timeouts`" in headline and '"any"' not in headline
