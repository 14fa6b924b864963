"""Faults do what the manual says, also where they meet and where they end."""

import pytest
import quorate as q

pytestmark = pytest.mark.filterwarnings("ignore")


class Ping(q.Node):
    """Pings all peers every 10 ms. `state` has (sender, sent, received) for each that it has got."""

    judged_by = ""

    def on_start(self):
        self.state = []
        self.set_timer("tick", 0.01)

    def on_timer(self, name):
        self.send_all(("ping", self.now))
        self.set_timer("tick", 0.01)

    def on_message(self, sender, message):
        self.state.append((sender, message[1], self.now))


def pings(c, sender, receiver, since, until):
    """The times of arrival of the pings that were sent in that span."""
    return [got for peer, sent, got in c.state(receiver) if peer == sender and since < sent < until]


def spans(c, fault, node):
    rows = [f for f in c.faults() if f["fault"] == fault and f["nodes"] == [node]]
    return [(round(f["start"], 6), None if f["ongoing"] else round(f["end"], 6)) for f in rows]


def played(plan, seconds, **options):
    c = q.Cluster(Ping, nodes=3, seed=1, **options)
    c.apply(plan)
    c.run(seconds)
    return c


class Lease(q.Node):
    """The timer `expire` is always due 100 ms before `renew`."""

    judged_by = ""
    invariants = (lambda nodes: not any(n.overlap for n in nodes.values()),)

    def on_start(self):
        self.overlap = False
        self.begin()

    def begin(self):
        self.valid = True
        self.set_timer("renew", 0.2)
        self.set_timer("expire", 0.1)

    def on_timer(self, name):
        if name == "expire":
            self.valid = False
        else:
            self.overlap |= self.valid
            self.begin()

    def on_message(self, sender, message):
        pass


def test_overdue_timers_fire_in_the_order_of_their_deadlines():
    c = q.Cluster(Lease, nodes=2, seed=1)
    c.pause(1, at=0.03, for_=0.5)
    c.run(1)
    assert c.check().verdict == "ok"


def test_a_restart_follows_its_crash_while_another_fault_is_in_force():
    c = q.Cluster("raft", nodes=3, seed=1)
    c.delay("1ms")
    c.apply(q.Plan().at(1, "crash", 2).after(0, "restart", 2))
    c.run(2)
    assert spans(c, "crash", 2) == [(1, 1)]


def test_steps_of_one_instant_keep_their_order_in_a_fresh_cluster():
    c = played(q.Plan().at(1, "heal").at(1, "partition", [[1], [2, 3]]), 2)
    assert not pings(c, 1, 2, 1.1, 2)


def test_an_unrelated_fault_does_not_change_the_random_choice_of_a_step():
    def victim(seed, other):
        c = q.Cluster("raft", nodes=5, seed=seed)
        if other:
            c.delay("1us")
        c.apply(q.Plan().at(1, "crash", "random"))
        c.run(1.1)
        return [f["nodes"] for f in c.faults() if f["fault"] == "crash"]

    assert [victim(seed, True) for seed in range(1, 9)] == [victim(seed, False) for seed in range(1, 9)]


def test_after_counts_from_the_triggered_step():
    c = q.Cluster("raft", nodes=3, seed=1)
    c.apply(q.Plan().crash(on="leader").after(0.1, "restart", "all"))
    c.run(3)
    [crash] = c.faults()
    assert crash["duration"] == pytest.approx(0.1)


def test_messages_that_wait_at_a_paused_node_survive_a_later_partition():
    c = played(q.Plan().during(1, 2, "pause", 2).during(1.5, 3, "isolate", 2), 4)
    assert len(pings(c, 1, 2, 1.005, 1.485)) == 48


def test_a_partition_drops_what_would_reach_a_paused_node():
    c = played(q.Plan().during(1, 3, "pause", 2).during(1.5, 2, "isolate", 2), 4, delay="100ms")
    assert not pings(c, 1, 2, 1.405, 1.495)


def test_a_partition_drops_messages_in_flight_and_a_pause_keeps_them():
    c = played(q.Plan().during(1.5, 2, "isolate", 2), 3, delay="100ms")
    assert not pings(c, 1, 2, 1.405, 1.995)
    c = played(q.Plan().during(1, 2, "pause", 2), 3)
    assert len(pings(c, 1, 2, 1.005, 1.995)) == 99


def test_an_isolated_node_does_not_get_a_postponed_message():
    plan = q.Plan().postpone(on="send:ping", delay=1, link=(1, 2)).isolate(2, at=0.5)
    c = played(plan, 2)
    assert max(pings(c, 1, 2, 0, 2)) < 0.5


def test_a_link_has_its_speed_again_when_a_bandwidth_fault_has_ended():
    c = played(q.Plan().during(1, 2, "bandwidth", 100, link=(1, 2)), 5)
    assert pings(c, 1, 2, 3, 4)


def test_a_link_keeps_its_order_when_a_delay_ends():
    c = played(q.Plan().during(1, 2, "delay", "300ms").during(3, 3.1, "bandwidth", 1000), 10)
    sent = [sent for peer, sent, _ in c.state(2) if peer == 1]
    assert sent == sorted(sent)


def test_a_random_isolation_stays_with_its_node_when_a_node_is_added():
    for seed in range(1, 9):
        c = q.Cluster("raft", nodes=5, spares=1, seed=seed)
        c.wait_leader()
        c.isolate("random")
        c.run(1)
        [node] = c.faults()[0]["nodes"]
        received = c.node(node).received
        c.apply(q.Plan().at(0, "add"))
        c.run(1)
        assert c.node(node).received == received, f"seed {seed}"


def test_a_crash_of_a_minority_leaves_a_majority_after_removals():
    c = q.Cluster("raft", nodes=5, spares=1, seed=1)
    leader = c.wait_leader()
    for node in [n for n in range(1, 6) if n != leader][:2]:
        c.remove(node)
    c.run(1)
    c.crash("minority")
    assert len(c.faults()) == 1


def test_a_crash_of_all_holds_a_node_that_was_down_already():
    c = played(q.Plan().during(1, 3, "crash", 2).during(2, 5, "crash", "all"), 6)
    assert spans(c, "crash", 2) == [(1, 5)]


def test_a_crash_that_keeps_a_node_down_has_happened():
    c = played(q.Plan().during(1, 3, "crash", 2).during(2, 5, "crash", 2), 6)
    assert spans(c, "crash", 2) == [(1, 5)]
    assert all(step["happened"] for step in c.check().directives)


def test_relieve_lets_a_hogged_node_run_again():
    c = played(q.Plan().at(0, "hog", 2, within=1).at(2, "relieve", 2), 3)
    assert pings(c, 2, 1, 2.5, 3)


class Greeter(q.Node):
    judged_by = ""

    def on_start(self):
        if self.id == 3 and self.how != "format":
            self.send_all(("hello",))

    def on_message(self, sender, message):
        pass


def test_a_trigger_in_a_restart_of_several_nodes_hits_the_node_that_had_it():
    c = q.Cluster(Greeter, nodes=3, seed=1)
    c.crash("all", at=1, for_=1)
    c.crash(on="send:hello")
    c.run(3)
    assert [f["nodes"] for f in c.faults() if f["ongoing"]] == [[3]]


def test_a_first_start_is_no_trigger():
    assert not list(played(q.Plan().crash(on="start"), 1).faults())


def test_a_slow_node_is_slow_in_the_steps_of_its_timers():
    c = played(q.Plan().at(0, "slow", 2, "100ms"), 2)
    assert min(pings(c, 2, 1, 0, 2)) >= 0.1


def test_a_campaign_repeats_a_fault_with_uniform_gaps_about_ten_times():
    plan = q.Plan().every({"uniform": [0.01, 2]}, "crash", "random", for_=0.1)
    [step] = q.campaign("raft", 10, plan=plan, jobs=1).directives
    assert step["firings"] >= 50


class Clock(q.Node):
    judged_by = ""

    def on_start(self):
        if self.id == 1:
            self.set_timer("tell", 20)

    def on_timer(self, name):
        self.send(2, self.wall)

    def on_message(self, sender, message):
        self.state = self.wall - message


def test_a_wall_clock_has_the_offset_of_its_latest_skew():
    c = q.Cluster(Clock, nodes=2, seed=1)
    c.skew(2, drift=100_000)
    c.skew(2, offset="5ms", at=10)
    c.run(21)
    assert c.state(2) == pytest.approx(0.005, abs=0.001)


def test_a_plan_that_cuts_all_links_can_be_applied():
    c = played(q.Plan().at(1, "cut", ("any", "any")), 2)
    assert not pings(c, 1, 2, 1, 2)


def test_a_partition_ends_in_the_table_when_all_its_links_are_reconnected():
    c = played(q.Plan().partition([1], [2, 3]).reconnect((1, 2), at=1).reconnect((1, 3), at=1), 2)
    assert not any(f["ongoing"] for f in c.faults())


def test_a_cut_does_not_give_a_partition_its_reconnected_link_back():
    c = played(q.Plan().partition([1], [2, 3]).reconnect((1, 2)).cut((1, 2)).reconnect((1, 3), at=1), 2)
    assert [f["fault"] for f in c.faults() if f["ongoing"]] == ["cut"]


def test_a_random_plan_wipes_every_disk_that_it_fails():
    c = q.Cluster("raft", nodes=2, seed=1)
    c.apply(q.Plan.random(mttf=2, mttr=1, of="disks"))
    c.run(20)
    assert len(c.faults()) > 5 and all("wiped" in f["says"] for f in c.faults())


def test_the_repair_of_a_random_link_does_not_end_a_hold():
    c = played(q.Plan().hold() + q.Plan.random(mttf=1, mttr=0.1, of="links"), 3)
    assert c.state(2) == []


def test_two_duplicate_faults_make_two_copies():
    c = played(q.Plan().duplicate(1).duplicate(1, link=(1, 2)), 1)
    assert len(pings(c, 1, 2, 0.495, 0.505)) == 3


class Talker(q.Node):
    judged_by = ""

    def on_start(self):
        self.state = self.wall
        self.set_timer("talk", 1)

    def on_timer(self, name):
        for kind in "abcdefghij":
            self.send_all((kind,))

    def on_message(self, sender, message):
        pass


def test_a_trigger_sees_the_tenth_kind_of_message_of_a_step():
    c = q.Cluster(Talker, nodes=2, seed=1)
    c.crash(on="send:j")
    c.run(2)
    assert len(c.faults()) == 1


def test_a_node_that_restarts_after_a_skew_of_the_same_instant_sees_it():
    c = q.Cluster(Talker, nodes=2, seed=1)
    c.apply(q.Plan().at(0.5, "crash", 2).at(1, "skew", 2, offset="5s").at(1, "restart", 2))
    c.run(1.5)
    assert c.state(2) - c.state(1) == pytest.approx(6)


def test_after_waits_for_a_caught_message_and_for_the_step_after_that():
    plan = q.Plan().lose(on="send:ping", link=(1, 2), nth=50).after(0.2, "pause", 3).after(0.1, "resume", 3)
    assert spans(played(plan, 2), "pause", 3) == [(0.7, 0.8)]


def test_after_says_that_its_trigger_never_came():
    c = played(q.Plan().crash(on="send:nothing").after(0.1, "pause", 3), 1)
    assert not list(c.faults()) and c.check().directives[1]["effect"] == "the step before it never began"


def test_the_nodes_of_one_step_wait_for_the_same_trigger():
    c = played(q.Plan().at(0.1, "heal").after(0.105, "pause", [1, 2], on="timer"), 1)
    assert spans(c, "pause", 1) == spans(c, "pause", 2) == [(0.21, None)]


def test_a_campaign_lasts_until_a_step_after_a_trigger():
    plan = q.Plan().crash(on="leader").after(3, "restart", "all")
    assert [step["idle_runs"] for step in q.campaign("raft", 5, plan=plan, jobs=1).directives] == [0, 0]


@pytest.mark.parametrize(
    "other", [q.Plan().loss(0.5, link=(3, 1)), q.Plan().skew("random", drift=0, offset=1)], ids=str
)
def test_another_plan_does_not_change_which_messages_are_lost(other):
    def heard(*plans):
        c = q.Cluster(Ping, nodes=3, seed=1)
        for plan in plans:
            c.apply(plan)
        c.run(1)
        return pings(c, 1, 2, 0, 1)

    lossy = q.Plan().loss(0.5, link=(1, 2), for_=5)
    assert heard(other, lossy) == heard(lossy)
    assert 10 < len(heard(lossy, lossy)) < 40  # the second one draws anew


def test_a_minority_has_a_minority_of_the_voters():
    for seed in range(1, 21):
        c = q.Cluster("raft", nodes=3, spares=2, seed=seed)
        c.wait_leader()
        c.apply(q.Plan().at(0.5, "add").at(1, "add").at(2, "crash", "minority"))
        c.run(3)
        crashed = [f["nodes"][0] for f in c.faults()]
        assert len(crashed) == 2 and max(crashed) > 3


@pytest.mark.parametrize("of", ["nodes", "links"])
def test_a_random_plan_fails_an_added_node_and_ignores_a_spare(of):
    c = q.Cluster("raft", nodes=3, spares=2, seed=1)
    c.wait_leader()
    c.apply(q.Plan.random(mttf=5, mttr=0.1, of=of, start=1))
    c.add()
    c.run(60)
    assert {node for f in c.faults() for node in f["nodes"]} == {1, 2, 3, 4}
    assert all(step["happened"] for step in c.check().directives)


class Timers(q.Node):
    """Beside a heartbeat, `first` is set by a message, and `second` just after it by the heartbeat."""

    judged_by = ""

    def on_start(self):
        self.state, self.asked = [], False
        self.set_timer("tick", 0.01)

    def on_timer(self, name):
        self.state.append((name, self.now))
        if name == "tick":
            self.set_timer("tick", 0.01)
        if name == "tick" and self.asked:
            self.asked = False
            self.set_timer("second", 0.2)

    def on_propose(self, value, ticket):
        self.asked = True
        self.set_timer("first", 0.2)

    def on_message(self, sender, message):
        pass


def test_a_slow_node_keeps_the_rate_and_the_order_of_its_timers():
    c = q.Cluster(Timers, nodes=1, seed=1)
    c.slow(1, "100ms")
    c.run(1.005)
    assert [time for _, time in c.state(1)] == pytest.approx([0.11 + i / 100 for i in range(90)])
    c.propose_later("x", 1)
    c.run(1)
    assert [(name, round(time, 6)) for name, time in c.state(1) if name != "tick"] == [
        ("first", 1.305),
        ("second", 1.305),
    ]


def test_a_late_timer_fires_when_the_slowness_ends():
    c = q.Cluster(Timers, nodes=1, seed=1)
    c.slow(1, "60s", for_=0.5)
    c.run(0.515)
    assert [time for _, time in c.state(1)] == pytest.approx([0.5, 0.51])


@pytest.mark.parametrize("runtime", ["sim", pytest.param("live", marks=pytest.mark.linux("live clusters"))])
@pytest.mark.parametrize("fault", [("delay", "1h"), ("bandwidth", 1)], ids=str)
def test_a_healed_cluster_commits_at_once(runtime, fault):
    with q.Cluster("raft", nodes=3, seed=1, runtime=runtime) as c:
        client = c.client()
        client.put("x", "1")
        c.apply(q.Plan().at(0, *fault))
        with pytest.raises(q.QuorateError):
            client.put("x", "2", timeout=0.3)
        c.heal()
        c.client().put("x", "3", timeout=30)
        assert c.check().verdict == "ok"


def test_a_message_of_the_instant_in_which_a_delay_ends_does_not_keep_the_backlog():
    c = played(q.Plan().delay(60, during=(0.2, 0.3)).at(0.3, "heal").at(0.3, "expire", 1, "tick"), 1)
    assert len(pings(c, 1, 2, 0.195, 0.905)) >= 70


def test_a_pause_of_a_crashed_node_does_not_stretch_a_later_one():
    c = played(q.Plan().during(1, 3, "crash", 2).during(2, 10, "pause", 2).during(4, 5, "pause", 2), 6)
    assert spans(c, "pause", 2) == [(4, 5)]


def test_a_slow_disk_and_a_slow_node_add_up():
    c = q.Cluster("raft", nodes=1, seed=1)
    c.wait_leader()
    client = c.client()

    def milliseconds():
        began = c.now
        client.put("x", "1")
        return round((c.now - began) * 1000)

    usual = milliseconds()
    c.slow(1, "5ms")
    c.slow(1, "20ms", disk=True)
    assert milliseconds() - usual == pytest.approx(25, abs=1)
    c.slow(1, 0)
    assert milliseconds() == pytest.approx(usual, abs=1) and not any(f["ongoing"] for f in c.faults())


def test_the_election_timer_of_a_slow_node_does_not_hold_up_its_heartbeats():
    c = q.Cluster("raft", nodes=4, seed=0, election_timeout="1s", detector="phi")
    c.run(2)
    c.slow("follower", "280ms")
    c.run(0.5)
    for _ in range(40):
        c.run(0.05)
        assert "dead" not in [finding.what for finding in c.diagnose()]


def test_at_most_eight_duplicate_faults_copy_a_message():
    plan = q.Plan()
    for i in range(1, 11):
        plan = plan.duplicate(1, spread={"constant": i / 1000}, for_=i / 10 + 0.005)
    c = played(plan, 1.2)
    arrivals = [len(pings(c, 1, 2, i / 10 - 0.005, i / 10 + 0.005)) for i in range(1, 12)]
    assert arrivals == [9, 9, 9, 8, 7, 6, 5, 4, 3, 2, 1]


def sharded(seed):
    c = q.Cluster("raft", nodes=7, shards=3, replicas=3, seed=seed)
    client = c.client()
    for key in "abcdef":
        client.put(key, key)
    return c


def serves_all_keys(c):
    client = c.client()
    return all(client.get(key) == key for key in "abcdef") and c.check().verdict == "ok"


def test_overlapping_crashes_hold_a_node_of_several_shards():
    c = sharded(1)
    began = c.now
    c.apply(q.Plan().during(1, 3, "crash", 2).during(2, 5, "crash", "all").during(4, 4.5, "crash", 3))
    c.run(6)
    assert spans(c, "crash", 2) == [pytest.approx((began + 1, began + 5), abs=1e-5)]
    assert spans(c, "crash", 3) == [pytest.approx((began + 2, began + 5), abs=1e-5)]
    assert serves_all_keys(c)


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_minority_of_a_sharded_cluster_counts_all_its_nodes(seed):
    c = sharded(seed)
    c.crash("minority", for_=1)
    assert sum(not c.node(node).up for node in c.nodes) == 3
    c.run(2)
    assert [f["duration"] for f in c.faults()] == pytest.approx([1, 1, 1])
    assert serves_all_keys(c)


@pytest.mark.linux("live clusters")
def test_a_live_node_stays_down_until_its_last_crash_ends():
    """The skew is the plan's last step, so it tells that the short crash has ended."""
    with q.Cluster("raft", nodes=3, seed=1, runtime="live") as c:
        c.crash(2, for_="1h")
        c.apply(q.Plan().crash(2, for_=0.01).skew(3, offset=1, at=0.02))
        c.run_until(lambda c: any(f["fault"] == "skew" for f in c.faults()), timeout=60)
        assert not c.node(2).up
        c.restart(2)
        c.run_until(lambda c: c.node(2).up, timeout=60)
        assert [f["nodes"] for f in c.faults() if f["fault"] == "crash"] == [[2]]


def test_a_wipe_of_a_crashed_node_is_reported_as_not_having_happened():
    c = q.Cluster("raft", nodes=3, seed=1)
    c.apply(q.Plan().during(1, 2, "crash", 2).during(1.5, 3, "crash", 2, disk="wiped"))
    c.run(4)
    assert [f["says"] for f in c.faults()] == ["crash n2"] and spans(c, "crash", 2) == [(1, 3)]
    assert [step["happened"] for step in c.check().directives] == [True, False]


@pytest.mark.parametrize("fault", ["skew", "slow"])
def test_an_overridden_fault_is_shown_only_while_it_applies(fault):
    plan = q.Plan().at(1, fault, 2, "5ms").during(2, 3, fault, 2, "7ms").during(3, 4, fault, 2, "9ms")
    c = played(plan, 2.5)
    assert spans(c, fault, 2) == [(1, 2), (2, None)]
    c.run(2.5)
    assert spans(c, fault, 2) == [(1, 2), (2, 3), (3, 4), (4, None)]
    first, *_, last = c.faults()
    assert (first["says"], first["effect"]) == (last["says"], last["effect"])


def test_a_cancelled_scene_says_that_it_waited():
    c = played(q.Plan().at(0, "scene", node=1, others=[2]).at(0, "scene", node=2, others=[3]).cancel(), 1)
    assert c.check().directives[1]["effect"] == "it began to wait for an earlier scene at 0 s"


def test_an_earlier_crash_does_not_change_the_times_of_a_random_plan():
    def starts(plan):
        c = played(plan, 0.01)
        c.apply(q.Plan.random(mttf=0.2, mttr=0.05))
        c.run(1)
        return spans(c, "crash", 1)

    assert starts(q.Plan().crash(1, for_=0.001))[1:] == starts(q.Plan()) != []
