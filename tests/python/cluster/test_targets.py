"""Which nodes and clients a fault hits, and when."""

import json

import pytest
import quorate as q

RUNTIMES = [
    {},
    pytest.param({"runtime": "live"}, marks=pytest.mark.slow),
    pytest.param({"runtime": "live", "transport": "ipc"}, marks=pytest.mark.slow),
]


def victims(c):
    return [node for row in c.faults() for node in row["nodes"]]


def down(c):
    return [i for i, node in enumerate(c.status().nodes, 1) if not node.up]


class Roles(q.Node):
    judged_by = ""

    def on_start(self):
        self.become(["a sequencer with a very long name", "primary", "backup", "backup"][self.id - 1])


@pytest.mark.parametrize("when", [{}, {"at": 0.1}])
@pytest.mark.parametrize(
    ("role", "meant"),
    [("a sequencer with a very long name", {1}), ("primary", {2}), ("backup", {3, 4}), ("follower", {3, 4})],
)
def test_a_class_names_its_roles(role, meant, when):
    hit = set()
    for seed in range(8):
        c = q.Cluster(Roles, nodes=4, seed=seed)
        c.crash(role, **when)
        c.run(0.2)
        hit.update(down(c))
    assert hit == meant


@pytest.mark.parametrize("options", [{}, RUNTIMES[2]])
def test_no_other_node_stands_in_for_the_last_backup(options):
    with q.Cluster(Roles, nodes=4, **options) as c:
        c.run(0.1)
        c.apply(q.Plan().crash(["backup"] * 3))
        assert down(c) == [3, 4]
        assert "crash backup" in str(c.check())


def test_a_role_that_no_node_has():
    with pytest.raises(q.QuorateError, match="shows no boss now"):
        q.Cluster(Roles).crash("boss")
    with pytest.raises(q.QuorateError, match="raft has no role 'tail'"):
        q.campaign("raft", 1, plan=q.Plan().crash("tail", at=1))
    with pytest.warns(Warning, match="a crashed node has no role"):
        q.Cluster(Roles).restart("boss", at=1)


class Fragile(Roles):
    def on_start(self):
        assert not (self.stored and self.id == 2), "the primary has restarted"
        self.persist(True)
        super().on_start()


def test_a_saved_run_keeps_its_roles():
    plan = q.Plan().crash("backup", at=0.2, for_=0.1).crash("primary", at=0.5, for_=0.1)
    (found,) = q.campaign(
        Fragile, 1, nodes=4, plan=plan, events=1, workload={"clients": 1}, jobs=1
    ).violations
    assert [step["node"] for step in found.run["plan"]["directives"]] == ["backup", "primary"]
    crashes = [step["node"] for step in q.shrink(found.run)["plan"]["directives"] if step["do"] == "crash"]
    assert crashes == [2]  # the primary


def test_a_plan_follows_the_tail():
    c = q.Cluster("chain-replication", nodes=4, plan=q.Plan().crash("tail", at=1).crash("tail", at=3))
    c.run(4)
    assert victims(c) == [3, 2]


def test_a_backup_is_no_witness():
    for seed in range(8):
        c = q.Cluster("primary-backup", nodes=2, witnesses=1, seed=seed, plan=q.Plan().crash("backup", at=1))
        c.run(1.01)
        assert down(c) == [3 - c.leader]


def test_each_call_draws_anew():
    c = q.Cluster("raft", nodes=5, seed=3)
    for _ in range(30):
        c.crash("random")
        c.restart("all")
        c.run(0.01)
    assert set(victims(c)) == {1, 2, 3, 4, 5}


@pytest.mark.parametrize("options", RUNTIMES)
@pytest.mark.parametrize("fault", [("isolate",), ("pause",), ("slow", "1ms")])
def test_a_role_skips_a_node_under_the_same_fault(fault, options):
    with q.Cluster("raft", nodes=5, election_timeout=1, **options) as c:
        leader = c.wait_leader()
        for _ in range(3):
            getattr(c, fault[0])("follower", *fault[1:])
        assert len(set(victims(c)) - {leader}) == 3


def test_a_role_takes_a_node_again_after_its_fault():
    c = q.Cluster("raft", nodes=5)
    c.wait_leader()
    c.isolate("follower")
    (first,) = victims(c)
    c.reconnect(first)
    c.isolate("follower")
    c.slow("follower", "1ms")
    c.slow(first, "1ms")
    assert set(victims(c)) == {first}


def test_a_removed_node_has_no_role():
    c = q.Cluster("raft", nodes=3, spares=1)
    c.wait_leader()
    c.promote(c.add())
    c.remove(1)
    c.run(1)
    assert ["n1", "removed"] in [line.split()[:2] for line in str(c.status()).splitlines()]
    c.crash(["follower"] * 3)
    assert set(down(c)) == {2, 3, 4} - {c.leader}


# ---- the n-th message ----


class Poll(q.Node):
    judged_by = ""

    def on_start(self):
        self.heard = 0
        if self.id == 1:
            self.set_timer("ask", 0.1)

    def on_timer(self, name):
        self.send_all(["ask"])

    def on_message(self, sender, message):
        self.heard += 1
        if message == ["ask"]:
            self.send(sender, ["vote"])


@pytest.mark.parametrize(
    ("on", "nth", "heard"), [("receive:vote", 3, 3), ("send:ask", 4, 0), ("send:ask", 5, 4), ("send", 4, 0)]
)
def test_a_fault_waits_for_the_nth_message(on, nth, heard):
    c = q.Cluster(Poll, nodes=5, plan=q.Plan().pause(on=on, nth=nth))
    c.run(1)
    assert c.node(1).heard == heard
    assert ("fewer than 5 times" in str(c.check())) == (nth == 5)


def test_a_trap_lets_the_first_messages_pass():
    c = q.Cluster(Poll, nodes=5)
    c.lose(on="send:ask", nth=2, count=2)
    c.run(1)
    assert [c.node(i).heard for i in range(2, 6)] == [1, 0, 0, 1]


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
def test_the_coordinator_crashes_after_all_votes(protocol):
    c = q.Cluster(protocol, nodes=4, plan=q.Plan().crash("coordinator", on="send:vote", nth=3))
    c.transaction([1, 3, 4], coordinator=2)
    assert down(c) == [2]


# ---- clients ----


@pytest.mark.parametrize("options", RUNTIMES)
def test_a_client_on_the_minority_side(options):
    with q.Cluster("raft", nodes=3, **options) as c:
        alone = c.wait_leader() % 3 + 1
        inside, free = c.client(), c.client()
        c.partition([alone, inside], [n for n in (1, 2, 3) if n != alone])
        free.put("x", "1")
        with pytest.raises(q.QuorateError):
            inside.get("x", timeout=0.5)
        assert f"n{alone} c1 |" in str(c.faults())
        c.heal()
        c.run_until("idle")
        assert inside.get("x") == free.get("x")


def test_a_client_is_cut_off_in_one_direction():
    c = q.Cluster("raft", nodes=3)
    deaf, other = c.client(), c.client()
    deaf.put("x", "old")
    old = other.get("x")
    c.cut("any", deaf, one_way=True)
    with pytest.raises(q.QuorateError):
        deaf.put("x", "new")
    assert other.get("x") != old
    c.reconnect(deaf)
    assert deaf.get("x") != old
    assert not c.check().caveats


class Echo(q.Node):
    def on_request(self, request):
        self.reply(request, request["echo"])


def test_a_client_of_a_workload_is_isolated():
    c = q.Cluster(Echo, workload="echo", time_limit=2, plan=q.Plan().isolate("c1", at=0.5, for_=1))
    c.load()
    assert 0 < c.check().workload["availability"] < 1


def test_a_plan_keeps_the_new_fields():
    plan = q.Plan().partition([1, "c2"], ["tail"], ["c1"], on="send", nth=2).slow(1, 0.5, disk=True)
    first, second = json.loads(plan.to_json())["directives"]
    assert (first["groups"], first["nth"], second["disk"]) == ([[1, "c2"], ["tail"], ["c1"]], 2, True)


# ---- a slow disk ----


def test_a_slow_disk_delays_only_the_quorums_that_need_it():
    def latency():
        start = c.now
        c.propose("x")
        return c.now - start

    c = q.Cluster("raft", nodes=3)
    c.propose("first")
    c.slow("follower", "50ms", disk=True)
    assert latency() < 0.005
    c.slow("follower", "50ms", disk=True)
    assert 0.05 < latency() < 0.055
    c.slow("all", 0)
    c.run(1)
    assert latency() < 0.005


@pytest.mark.parametrize("seed", range(4))
def test_a_random_isolation_skips_isolated_nodes(seed):
    c = q.Cluster("raft", nodes=5, seed=seed)
    c.isolate(2)
    for _ in range(4):
        c.isolate("random")
    assert sorted(victims(c)) == [1, 2, 3, 4, 5]
    c.isolate("random")
    assert len(victims(c)) == 6


@pytest.mark.parametrize("nth", [1, 3])
def test_a_crash_says_that_it_did_not_cut_the_broadcast(nth):
    c = q.Cluster(Poll, nodes=5)
    with pytest.warns(Warning, match="all other messages.*'effect' without 'on'"):
        c.crash(on="send:ask", nth=nth)
    c.run(1)
    assert f"first sent {4 - nth} more" in c.faults()[0]["effect"]


def test_only_effect_without_a_trigger_cuts_a_broadcast():
    c = q.Cluster(Poll, nodes=5)
    c.crash(1, effect=3)
    c.run(1)
    assert [c.node(i).heard for i in range(2, 6)] == [1, 1, 1, 0]
    with pytest.warns(Warning, match="interrupts a later step"):
        c.crash(on="send:ask", effect=2)
    with pytest.raises(q.QuorateError, match="give 'nth'"):
        c.crash(on="send:ask", count=3)


class LongRoles(q.Node):
    judged_by, roles = "", ("transaction-coordinator-backup", "transaction-coordinator", "participant")

    def on_start(self):
        self.become(self.roles[self.id - 1])


def crashed_as(role):
    """The nodes that a plan's crash of that role hits in some seed."""
    hit = set()
    for seed in range(1, 9):
        with q.Cluster(LongRoles, seed=seed) as c:
            c.apply(q.Plan().at(0.1, "crash", node=role))
            c.run(0.2)
            hit |= {event.node for event in c.trace if event.kind == "crash"}
    return hit


def test_a_fault_compares_the_whole_name_of_a_role():
    assert [crashed_as(role) for role in LongRoles.roles] == [{1}, {2}, {3}]
    assert crashed_as("transaction-coordinator-bakcup") == set()
