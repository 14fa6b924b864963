"""A campaign plays the whole plan, stays within the fault model, and judges only when the faults are over."""

# ruff: noqa: RUF012
import pytest
import quorate as q
from quorate.museum.paxos import Synod

SMALL = {"nodes": 3, "events": 300}


class Answers(q.Node):
    judged_by = ""

    def on_start(self):
        self.again = bool(self.stored)
        self.persist(True)

    def on_propose(self, value, ticket):
        self.reply(ticket)


class TellsOnce(Answers):
    """Right on reliable links, as long as no node crashes."""

    judged_by = "reliable-broadcast"
    fault_model = {"links": "reliable", "crashes": "1", "crash_recovers": False}

    def on_propose(self, value, ticket):
        if not self.state:
            self.state = ["tell", self.id]
            self.note_broadcast(self.state)
            self.note_delivery(self.state)
            self.send_all(self.state)
        self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)


def early(run):
    return run.cluster.now < 21


def never_restarted(nodes):
    return not any(node.again for node in nodes.values())


@pytest.mark.slow
@pytest.mark.parametrize(
    "plan",
    [
        q.Plan().at(7, "heal").after(7, "heal").after(7, "crash", node=1),
        q.Plan().at(1, "isolate", node=1, for_=20),
        q.Plan().every(2, "crash", node=1, for_=1, until=20),
    ],
)
def test_a_plan_is_played_to_its_end(plan):
    found = q.campaign("raft", 1, plan=plan, properties=[early], **SMALL)
    assert found.properties["early"] == 1
    with q.replay(found.violations[0].run) as c:
        assert c.now >= 21


@pytest.mark.parametrize(
    "plan",
    [
        q.Plan().at(0, "postpone", on="send:tell", delay="30s"),
        q.Plan().at(0, "delay", delay="30s", link=[1, 2], both=True),
    ],
)
def test_a_late_message_is_not_a_lost_one(plan):
    assert q.campaign(TellsOnce, 1, plan=plan, **SMALL).ok


@pytest.mark.parametrize("how", [{"release": "start"}, {"delay": 8}])
def test_eventually_waits_for_a_postponed_message(how):
    class Greets(Answers):
        eventually = {"heard": lambda nodes: nodes[2].state == "hello"}

        def on_propose(self, value, ticket):
            self.send(2, value)
            self.reply(ticket)

        def on_message(self, sender, message):
            self.state = message

    with q.Cluster(Greets) as c:
        c.postpone(on="send", **how)
        c.propose("hello", 1)
        c.run(6)
        assert c.check()["heard"].verdict == "unknown"
        c.heal()
        c.run(10)
        assert c.check()["heard"].verdict == "ok"


def test_the_healing_ends_slow():
    class Echo(Answers):
        eventually = (never_restarted,)

        def on_echo(self, request):
            self.reply(request, request["echo"])

    plan = q.Plan().at(0, "slow", node=1, delay="1ms")
    assert q.campaign(Echo, 1, plan=plan, **SMALL).ok
    assert q.campaign(Echo, 1, plan=plan, workload="echo", **SMALL).ok


@pytest.mark.slow
def test_nodes_that_do_not_recover_stay_down():
    stops = type("Stops", (Answers,), {"fault_model": {"crash_recovers": False, "pause": False}})
    assert q.campaign(stops, 10, invariants=[never_restarted], **SMALL).ok
    assert q.campaign(Answers, 10, invariants=[never_restarted], **SMALL).violations


@pytest.mark.slow
def test_synchrony_bounds_every_delay():
    class Detector(Answers):
        fault_model = {"synchrony": True, "links": "reliable", "pause": False, "skew": False, "crashes": "0"}

        def on_start(self):
            self.silent = set()
            self.set_timer("ask", 0.02)

        def on_timer(self, name):
            assert not self.silent
            self.silent = set(self.peers)
            self.send_all("ping")
            self.set_timer("ask", 0.02)

        def on_message(self, sender, message):
            if message == "ping":
                self.send(sender, "pong")
            else:
                self.silent.discard(sender)

    assert q.campaign(Detector, 5, **SMALL).ok


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore")
def test_a_campaign_crashes_no_disk_in_memory():
    assert q.campaign(Synod, 64, events=300, disk="memory").ok


@pytest.mark.parametrize(("primary", "stuck"), [(2, 0), (None, 1)])
def test_backups_may_ignore_proposals(primary, stuck):
    class Primary(Answers):
        fault_model = {"crashes": "0"}

        def on_propose(self, value, ticket):
            if self.id == primary:
                self.reply(ticket)

    assert len(q.campaign(Primary, 1, **SMALL).stuck) == stuck


@pytest.mark.parametrize(("settle", "stuck"), [(40, 0), (1, 1)])
def test_settle_gives_progress_its_time(settle, stuck):
    class Late(Answers):
        def on_propose(self, value, ticket):
            if self.now > 30:
                self.reply(ticket)

    assert len(q.campaign(Late, 1, settle=settle, **SMALL).stuck) == stuck


def test_a_run_ends_when_its_clients_are_done():
    assert q.campaign("2pc", 3, workload={"clients": 2, "operations": 3}).ok


@pytest.mark.slow
def test_shrinking_keeps_the_nodes_that_the_fault_model_needs():
    five = type("Five", (Answers,), {"fault_model": {"crashes": "2"}, "invariants": [never_restarted]})
    run = q.campaign(five, 3, nodes=5, events=300).violations[0].run
    assert q.shrink(run, protocol=five)["options"]["nodes"] == "5"


@pytest.mark.slow
def test_shrinking_keeps_the_crash_that_loses_a_message():
    run = q.explore(TellsOnce, proposals=["a"], crashes=1, jobs=1).violations[0].run
    assert "crash" in [d["do"] for d in q.shrink(run)["plan"]["directives"]]


def test_the_probe_finds_a_leader_that_notes_its_role_late():
    class Late(Answers):
        fault_model = {"crashes": "0"}

        def on_start(self):
            self.set_timer("lead", 2.5)

        def on_timer(self, name):
            if self.id == chosen:
                self.become("leader")

        def on_propose(self, value, ticket):
            if self.id == chosen and self.now > 2.5:
                self.reply(ticket)
            else:
                self.refuse(ticket)

    alone = {"plan": q.Plan().at(1, "heal"), "workload": {"operations": 1}, "nodes": 3, "events": 1}
    for chosen in (1, 2, 3):
        assert not q.campaign(Late, 1, **alone).stuck, chosen


def informed(nodes):
    return all(node.state for node in nodes.values())


class Beats(Answers):
    fault_model, settle = {"links": "reliable fifo", "crashes": "0"}, 1
    eventually, leads_to = [informed], {"heard": (lambda nodes: True, informed)}

    def on_start(self):
        self.set_timer("beat", 0.5)

    def on_timer(self, name):
        self.send_all("beat")
        self.on_start()

    def on_message(self, sender, message):
        self.state = True


class Deaf(Beats):
    def on_message(self, sender, message):
        pass


class Quiet(Deaf):
    def on_timer(self, name):
        self.send_all("once")


def goals(c):
    return [c.check()[name].verdict for name in ("informed", "heard")]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "verdict"), [(Beats, "ok"), (Deaf, "violated")])
def test_goals_wait_for_the_messages_that_a_fault_holds(kind, verdict):
    with q.Cluster(kind, nodes=2) as c:
        c.postpone(on="send", delay=8, count=1000, until=8)
        c.run(8)
        assert goals(c) == ["unknown"] * 2
        c.run(c.check().settles_in)
        assert goals(c) == [verdict] * 2
    plan = {"directives": [{"on": "send", "do": "postpone", "link": [1, 2], "delay": 60}]}
    result = q.campaign(kind, 1, nodes=2, events=50, plan=plan)
    assert result.ok if verdict == "ok" else result.properties["informed"] == result.properties["heard"] == 1


def test_a_fault_that_is_over_postpones_no_verdict():
    with q.Cluster(Quiet) as c:
        c.delay(0.1), c.delay(0)
        c.postpone(on="send", to=2, delay=1)
        c.run(0.6), c.crash(2), c.run(3)
        assert goals(c) == ["violated"] * 2


def test_a_request_begins_the_time_of_eventually_again():
    class Asked(Deaf):
        def on_propose(self, value, ticket):
            self.state = True
            self.reply(ticket)

    with q.Cluster(Asked, nodes=1) as c:
        c.run(2), c.propose("a"), c.run(2)
        assert goals(c) == ["ok", "violated"]


def test_a_stuck_seed_names_the_time_that_it_had():
    mute = type("Mute", (Answers,), {"on_propose": lambda self, value, ticket: None})
    with q.replay(q.campaign(mute, 1, settle=20, **SMALL).stuck[0]["run"], protocol=mute) as c:
        text = c.check()["progress"].text
    assert float(text.split("a proposal within ")[1].split()[0]) > 20


class Relay(q.Node):
    """A right set, which passes its elements around a ring. Three nodes need up to 1 s to agree."""

    def on_start(self):
        self.state = set()
        self.set_timer("pass", 0.5)

    def on_timer(self, name):
        self.send(self.id % 3 + 1, sorted(self.state))
        self.set_timer("pass", 0.5)

    def on_message(self, sender, message):
        self.state |= set(message)

    def on_add(self, request):
        self.state.add(request["element"])
        self.reply(request)

    def on_read(self, request):
        self.reply(request, self.state)


class RelaysOne(Answers):
    """A right broadcast, which rests for 2 s at each node."""

    judged_by, fault_model = "reliable-broadcast", {"links": "reliable", "crashes": "0"}

    def on_start(self):
        if self.id == 1:
            self.note_broadcast("news")
            self.note_delivery("news")
            self.send(2, "news")

    def on_message(self, sender, message):
        self.note_delivery(message)
        if self.id == 2:
            self.set_timer("pass", 2)

    def on_timer(self, name):
        self.send(3, "news")


SET = {"workload": "g-set", "time_limit": 1, "recovery": 1.5, "rate": 20}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("protocol", "verb", "step", "options"),
    [
        (Relay, "delay", 0.15, SET),
        (Relay, "slow", 0.02, SET),
        (RelaysOne, "delay", 1, {}),
        ("2pc", "delay", 1, {}),
        ("versions", "delay", 1, {}),
        ("raft", "delay", 10, {}),
    ],
)
def test_no_length_of_a_delay_accuses_a_right_protocol(protocol, verb, step, options):
    where = {"to": 2} if verb == "delay" else {"node": "all"}
    for k in range(1, 16):
        plan = q.Plan().at(0, verb, delay=f"{k * step:g}s", **where)
        assert q.campaign(protocol, 1, nodes=3, events=50, jobs=1, plan=plan, **options).ok, k * step


@pytest.mark.slow
def test_no_length_of_a_delay_hides_a_relapse():
    class Relapses(Beats):
        leads_to = {}

        def on_timer(self, name):
            self.send_all("beat")
            self.state = round(self.now * 10) % 9 != 0
            self.set_timer("beat", 0.1)

        def on_message(self, sender, message):
            pass

    for tenths in range(1, 16):
        with q.Cluster(Relapses, nodes=2) as c:
            c.delay(tenths / 10, for_=1.05)
            c.run(1.1)
            c.run(c.check().settles_in)
            assert c.check()["informed"].verdict == "violated", tenths


def test_a_named_workload_heals_slow_nodes():
    plan = q.Plan().at(0.5, "slow", node="all", delay=2)
    assert q.campaign(Relay, 1, nodes=3, workload="g-set", plan=plan).ok


def test_a_directive_after_the_time_limit_is_named():
    plan = q.Plan().at(0.5, "heal").after(1, "crash", node=1)
    with pytest.warns(match="directive at 1.5 s has no effect.*time_limit"):
        q.campaign(Relay, 1, nodes=3, plan=plan, **SET)
    with pytest.warns(match="directive at 1.5 s has no effect.*time_limit"):
        q.sweep(Relay, nodes=3, seeds=1, plan=plan, **SET)
