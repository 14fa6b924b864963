"""Generated runs fit the timers of a custom protocol, and leave the user's times alone."""

import json
from typing import ClassVar

import pytest
import quorate as q


class Lease(q.Node):
    """The bug: a holder that is cut off never gives up its lease."""

    judged_by = "mutual-exclusion"
    fault_model: ClassVar = {"crashes": "0", "pause": False}
    term, renewal = 10, 2

    def on_start(self):
        self.holder, self.inside = None, False
        if self.id != 1:
            self.on_timer("ask")

    def on_timer(self, name):
        if name == "expiry":
            self.holder = None
        else:
            self.send(1, "ask")
            self.set_timer("ask", self.renewal)

    def on_message(self, sender, message):
        if message == "ask" and self.holder in (None, sender):
            self.holder = sender
            self.set_timer("expiry", self.term)
            self.send(sender, "granted")
        elif message == "granted" and not self.inside:
            self.inside = True
            self.note_enter()


class HourLease(Lease):
    term, renewal = 3600, 0.05


class Answers(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.reply(ticket)

    def on_message(self, sender, message):
        pass

    def on_timer(self, name):
        pass


class TimesRequests(Answers):
    def on_propose(self, value, ticket):
        self.set_timer("idle", 5)
        self.reply(ticket)


class RecoversSlowly(Answers):
    def on_start(self):
        self.ready = self.how == "format"
        if not self.ready:
            self.set_timer("ready", 60)

    def on_timer(self, name):
        self.ready = True

    def on_propose(self, value, ticket):
        if self.ready:
            self.reply(ticket)


class Echo(q.Node):
    workload = "echo"

    def on_echo(self, request):
        self.reply(request, echo=request["echo"])


def campaign(protocol, seeds, **arguments):
    return q.campaign(protocol, seeds, **{"nodes": 3, "events": 1, "jobs": 1} | arguments)


def scales(result):
    return [one["scale"] for one in result.report["time_scales"]]


def never(run):
    return "every run fails, so that the campaign returns its file"


def run_at(scale, protocol=Answers, seed=1, model=None, **arguments):
    stated = type("Stated", (protocol,), {"fault_model": {"time_scale": scale, **(model or {})}})
    return campaign(stated, range(seed, seed + 1), properties=[never], **arguments).violations[0].run


def test_faults_outlast_a_long_lease():
    found = campaign(Lease, 10)
    assert scales(found) == [0.15, 4.5]
    assert "time scales: 0.15 s in" in str(found)
    with q.replay(found.violations[0].run) as c:
        assert c.check().violations


def test_a_timer_that_is_too_costly_to_outlast_is_a_caveat():
    found = campaign(HourLease, 3)
    assert found.ok and scales(found) == [0.15]
    assert "timer-not-outlasted" in [one["kind"] for one in found.report["outcome"]["caveats"]]
    assert str(found).count("the timer 'expiry' is set to 3600 s") == 1


def test_a_timer_that_only_a_request_sets_counts():
    assert scales(campaign(TimesRequests, 4))[-1] == 15


def test_a_slow_recovery_gets_its_time_at_every_scale():
    found = campaign(RecoversSlowly, 10)
    assert found.ok and scales(found) == [0.15, 150]


def test_a_stuck_seed_of_a_given_plan_names_the_long_timer():
    plan = q.Plan().at(1, "crash", node="all", for_=1)
    found = campaign(RecoversSlowly, 1, plan=plan)
    assert found.stuck and "the timer 'ready' is set to 60 s" in str(found)
    stated = type("Stated", (RecoversSlowly,), {"fault_model": {"time_scale": 60}})
    assert campaign(stated, 1, plan=plan).ok


def test_generated_times_grow_together():
    usual, slow = run_at(0.15), run_at(15)
    for name in ("think", "timeout"):
        assert slow["workload"][name] == pytest.approx(100 * usual["workload"][name])
    *faults, links = slow["plan"]["directives"]
    assert [d.get("for", 0) for d in faults] == pytest.approx(
        [100 * d.get("for", 0) for d in usual["plan"]["directives"]]
    )
    assert (links["do"], links["during"]) == ("delay", [0, 450])
    assert slow["options"]["delay"] == usual["options"]["delay"]


def test_given_times_stay():
    run = run_at(15, workload={"think": 7}, delay="2ms")
    assert run["workload"]["think"] == 7 and run["plan"]["directives"][-1]["do"] != "delay"
    plan = q.Plan().at(1, "crash", node=1, for_=1)
    usual, slow = run_at(0.15, plan=plan), run_at(15, plan=plan)
    assert (slow["plan"], slow["workload"]) == (usual["plan"], usual["workload"])


@pytest.mark.slow
def test_synchrony_keeps_its_bound():
    runs = [run_at(15, seed=seed, model={"synchrony": True}) for seed in range(1, 7)]
    faults = [d for run in runs for d in run["plan"]["directives"]]
    assert "delay" not in {d["do"] for d in faults}
    assert 0 < max(d.get("spread", 0) for d in faults) < 0.001


@pytest.mark.parametrize("given, seconds", [({}, 50), ({"time_limit": 30}, 30)])
def test_the_faults_of_a_named_workload_fill_its_time_limit(given, seconds):
    run = run_at(1.5, Echo, **given)
    assert (run["options"]["time_limit"], run["options"]["rate"]) == (f"{seconds * 10**9}ns", "4")
    assert max(d.get("at", 0) for d in run["plan"]["directives"]) == seconds


@pytest.mark.slow
@pytest.mark.parametrize("scale", [0.001, 1500])
def test_the_extreme_scales_replay(scale):
    for protocol in (Answers, Echo):
        stated = type("Stated", (protocol,), {"fault_model": {"time_scale": scale}})
        for failure in campaign(stated, range(28, 48), properties=[never]).violations:
            q.replay(failure.run, protocol=stated).close()


def test_plan_draw_obeys_only_a_stated_scale():
    stated = type("Stated", (Lease,), {"fault_model": Lease.fault_model | {"time_scale": 10}})
    usual, slow = (json.loads(q.Plan.draw(one, 3, duration=300).to_json()) for one in (Lease, stated))
    assert max(d.get("for", 0) for d in usual["directives"]) < Lease.term
    assert max(d.get("for", 0) for d in slow["directives"]) > Lease.term


@pytest.mark.slow
def test_a_sweep_fits_its_generated_faults_to_the_timers():
    holders = []

    def inside(c):
        holders.append(c.node(2).inside + c.node(3).inside)
        return holders[-1]

    q.sweep(Lease, over={"plan": ["drawn"]}, seeds=10, measure=[inside], nodes=3, time=100, jobs=1)
    assert 2 in holders


@pytest.mark.slow
def test_parts_find_the_same_scales():
    one, two = (campaign(Lease, range(25, 45), jobs=jobs).report for jobs in (1, 2))
    for field in ("hash", "time_scales", "violations"):
        assert one[field] == two[field]


@pytest.mark.parametrize("slow", [{"sync": "2s"}, {"write": ["1ms", "2s"]}, {"delay": "1ms..2s"}])
def test_slow_hardware_sets_the_shortest_scale(slow):
    assert scales(campaign(TimesRequests, 3, **slow)) == [15]


def test_clients_wait_for_a_slow_disk_under_a_given_plan():
    class Stores(Answers):
        def on_propose(self, value, ticket):
            self.persist(1)
            self.reply(ticket)

    def all_answered(run):
        return " ok, 0 failed, 0 unknown" in str(run.cluster.check())

    campaign(Stores, 1, plan=q.Plan().delay(0.01, at=1), sync="2s", properties=[all_answered]).assert_ok()


@pytest.mark.slow
def test_settle_fits_the_timers_under_a_given_plan():
    class Late(Answers):
        eventually: ClassVar = {"ready": lambda nodes: nodes[1].ready}

        def on_start(self):
            self.ready = False
            self.set_timer("ready", 60)

        def on_timer(self, name):
            self.ready = True

    plan = q.Plan().delay(0.01, at=1, for_=1)
    campaign(Late, 1, plan=plan).assert_ok()
    assert "settle is 5 s" in str(campaign(Late, 1, plan=plan, settle=5))


class GossipsEachMinute(q.Node):
    judged_by = ""

    def on_start(self):
        self.known = set(self.stored or [])
        self.on_message(self.id, [])
        self.set_timer("gossip", 60)

    def on_timer(self, name):
        self.send_all(sorted(self.known))
        self.set_timer("gossip", 60)

    def on_message(self, sender, elements):
        self.known |= set(elements)
        self.note_replica(len(self.known))

    def add(self, element, ticket):
        self.on_message(self.id, [element])
        self.persist(sorted(self.known))
        self.reply(ticket)


class SlowSet(GossipsEachMinute):
    workload = "g-set"

    def on_add(self, request):
        self.add(request["element"], request)

    def on_read(self, request):
        self.reply(request, sorted(self.known))


class SlowReplicas(GossipsEachMinute):
    judged_by = "convergence"

    def on_propose(self, value, ticket):
        if self.session:
            self.add(self.id * 1000 + len(self.known), ticket)
        else:  # the liveness test changes nothing
            self.reply(ticket)


class SlowStart(Answers):
    eventually: ClassVar = {"ready": lambda nodes: all(node.ready for node in nodes.values())}

    def on_start(self):
        self.ready = False
        self.set_timer("ready", 60)

    def on_timer(self, name):
        self.ready = True


def test_slow_replicas_converge_with_a_stated_time_scale():
    assert campaign(type("Stated", (SlowReplicas,), {"fault_model": {"time_scale": 0.1}}), 4).ok


@pytest.mark.slow(but=["SlowStart-50-ready"])
@pytest.mark.parametrize(
    ("protocol", "too_short", "missed"),
    [(SlowSet, 10, "g-set"), (SlowReplicas, 10, "convergence"), (SlowStart, 50, "ready")],
)
def test_long_timers_do_not_stretch_a_given_settle(protocol, too_short, missed):
    assert campaign(protocol, 4).ok and campaign(protocol, 4, settle=61).ok
    found = campaign(protocol, 4, settle=too_short)
    assert found.properties[missed]
    with q.replay(found.violations[0].run) as again:
        assert again.check()[missed].verdict == "violated"
