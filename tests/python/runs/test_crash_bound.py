"""Which nodes generated faults crash: `crashes`, `all_may_crash`, `recovers_from_peers` and `never_fail`.

The oracle counts the nodes that are down in each run's trace."""

import pytest
import quorate as q


class Recovers(q.Node):
    """A restarted node has recovered when it hears a peer that has."""

    def on_start(self):
        self.ready = self.how == "format"
        self.set_timer("greet", 0.1)

    def on_timer(self, name):
        if self.ready:
            self.persist("greeted")
            self.send_all(["hello"])
        self.set_timer("greet", 0.1)

    def on_message(self, sender, message):
        if not self.ready:
            self.ready = True
            self.report()

    def report(self):
        self.become("follower")

    def on_propose(self, value, ticket):
        self.reply(ticket)


def with_model(base=Recovers, **model):
    return type("Recovers", (base,), {"fault_model": model})


def crashes(protocol, seeds=range(6, 26), back="start", **arguments):
    """For each run: whether it has scenes, the most nodes down at once, and the nodes that crashed."""
    runs = []

    def count(run):
        down, most, crashed = set(), 0, set()
        for event in run.cluster.tell(0):
            if event["kind"] == "crash":
                down.add(event["node"])
            elif event["kind"] == back:
                down.discard(event["node"])
            most, crashed = max(most, len(down)), crashed | down
        runs.append(("scene" in str(run.cluster.faults()), most, crashed))
        return True

    result = q.campaign(protocol, seeds, events=1, jobs=1, properties=[count], **{"nodes": 3, **arguments})
    assert not result.violations and not result.stuck, str(result)
    return runs


@pytest.mark.slow
@pytest.mark.parametrize(
    "model, nodes, most",
    [
        ({"crashes": "1"}, 3, 1),
        ({"crashes": "2"}, 5, 2),
        ({}, 3, 3),
        ({"all_may_crash": False}, 3, 1),
        ({"crashes": "1", "all_may_crash": True}, 3, 3),
        ({"crashes": "0", "all_may_crash": True}, 3, 3),
    ],
)
def test_the_bound_counts_the_nodes_that_are_down_at_a_time(model, nodes, most):
    seeds = range(1 if most == nodes else 6, 26 if nodes == 3 else 31)
    runs = crashes(with_model(**model), seeds, nodes=nodes)
    assert max(down for _, down, _ in runs) == most
    assert {scenes for scenes, _, crashed in runs if len(crashed) == nodes} == {False, True}


@pytest.mark.slow
@pytest.mark.parametrize("more, nodes", [({}, 3), ({"crash_wipes": True}, 5), ({"crashes": "1"}, 12)])
def test_a_node_is_down_until_it_has_recovered(more, nodes):
    seeds = range(1, 21 if nodes < 12 else 3)
    runs = crashes(with_model(recovers_from_peers=True, **more), seeds, back="role", nodes=nodes)
    assert max(down for _, down, _ in runs) == (2 if nodes == 5 else 1)
    assert max(len(crashed) for _, _, crashed in runs) >= 3


@pytest.mark.slow
def test_without_the_declaration_a_restart_is_the_recovery():
    assert max(down for _, down, _ in crashes(with_model(crashes="1"), back="role")) > 1


def test_a_node_that_never_reports_its_recovery_is_stuck():
    class Silent(Recovers):
        def report(self):
            pass

    result = q.campaign(with_model(Silent, recovers_from_peers=True), 2, nodes=3, events=1, jobs=1)
    assert "was still recovering" in result.stuck[0]["text"] and "`become`" in result.stuck[0]["text"]


def test_only_a_guarded_crash_by_hand_keeps_to_the_bound():
    with q.Cluster(with_model(recovers_from_peers=True), nodes=3) as c:
        c.crash(1)
        c.restart(1)
        c.apply(q.Plan().at(0, "crash", node=2, guarded=True).at(0.01, "crash", node=3))
        c.run(0.02)
        assert [event["node"] for event in c.tell(0) if event["kind"] == "crash"] == [1, 3]
        assert "recovering" in str(c.fork().status())
        c.run(0.2)
        assert "recovering" not in str(c.status())


@pytest.mark.parametrize("other", [{"crash_recovers": False}, {"recovers_from_peers": True}])
def test_a_contradiction_is_refused(other):
    with pytest.raises(q.QuorateError, match=f"all_may_crash .* but .*{next(iter(other))}"):
        q.Cluster(with_model(all_may_crash=True, **other))


class Unanimous(q.Node):
    """Answers a proposal when all other nodes have acknowledged it."""

    judged_by, fault_model = "", {"crashes": "0", "all_may_crash": True}

    def on_start(self):
        self.missing = {}

    def on_propose(self, value, ticket):
        self.missing[ticket] = set(self.peers)
        self.send_all(["ask", ticket])

    def on_message(self, sender, message):
        kind, ticket = message
        if kind == "ask":
            self.send(sender, ["ack", ticket])
        elif sender in self.missing.get(ticket, ()):
            self.missing[ticket].remove(sender)
            if not self.missing[ticket]:
                self.reply(ticket)


@pytest.mark.slow
def test_any_node_may_crash_although_progress_needs_all():
    result = q.campaign(Unanimous, 20, nodes=3, events=300, jobs=1)
    assert result.ok and result.faults["crash"] and not result.caveats, str(result)
    assert q.campaign(with_model(Unanimous, crashes="1", all_may_crash=True), 3, nodes=3, events=300).stuck
    never_restarted = [lambda nodes: all(node.how == "format" for node in nodes.values())]
    assert q.explore(Unanimous, nodes=2, grow=True, invariants=never_restarted).verdict == "violated"


@pytest.mark.parametrize("all_may_crash", [True, False])
def test_a_crash_breaks_the_assumption_of_no_crashes(all_may_crash):
    with q.Cluster(with_model(crashes="0", all_may_crash=all_may_crash), nodes=3) as c:
        c.crash(1)
        assert ("no node crashes" in str(c.check())) != all_may_crash


def test_a_generated_cluster_has_a_node_that_may_fail():
    sizes = set()
    protocol = with_model(never_fail=[1, 2, 3])
    q.campaign(protocol, range(6, 12), events=1, properties=[lambda run: sizes.add(len(run.cluster.nodes))])
    assert min(sizes) == 4
