"""Scenes that attempt one request, and scenes that separate messages instead of nodes."""

import pytest
import quorate as q
from other_raft import Raft
from stage import example
from verdict_support import finds_nothing

ATTEMPTS = 1_000_000  # the first number of their habits


def scenes(habits, others, count=30):
    plan = q.Plan()
    for _ in range(count):
        plan = plan.at(0, "scene", node=1, others=others, upsets=8, habits=habits)
    return plan


class TwoKinds(q.Node):
    """n1 broadcasts two kinds of message in one step."""

    judged_by = ""

    def on_start(self):
        self.round, self.heard = 0, set()
        if self.id == 1:
            self.set_timer("send", 0.1)

    def on_timer(self, name):
        self.round += 1
        self.send_all(["first", self.round])
        self.send_all(["second", self.round])
        self.set_timer("send", 0.1)

    def on_message(self, sender, message):
        self.heard.add((*message, self.id))


def gaps():
    """For each round in a group of all nodes, the messages that never arrived."""
    protocol = type("TwoKinds", (TwoKinds,), {"fault_model": {"crashes": "0"}})
    found = set()
    for habits in range(1, 201):
        with q.Cluster(protocol, nodes=3, plan=scenes(habits, [2, 3], 10), delay="50us") as c:
            c.run(8)
            heard = c.node(2).heard | c.node(3).heard
        copies = [(kind, node) for kind in ("first", "second") for node in (2, 3)]
        found |= {
            tuple((kind, node) for kind, node in copies if (kind, i, node) not in heard) for i in range(1, 9)
        }
    return found


@pytest.mark.slow
def test_a_scene_of_all_nodes_loses_one_copy_or_one_kind():
    found = gaps()
    assert any(len(gap) == 1 for gap in found)
    assert any(((kind, 2), (kind, 3)) in found for kind in ("first", "second"))


def test_a_fork_in_an_attempt_continues_alike():
    with q.Cluster(Raft, nodes=3, seed=4, plan=scenes(ATTEMPTS + 7, [2])) as c:
        c.run(0.6)
        with c.fork() as twin:
            c.run(20)
            twin.run(20)
            assert twin.hash == c.hash and finds_nothing(c.check())


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [1, 2, 31])
def test_attempts_end_in_a_cluster_of_any_size(nodes):
    plan = scenes(ATTEMPTS + nodes, list(range(1, nodes // 2 + 2)))
    with q.Cluster(TwoKinds, nodes=nodes, plan=plan) as c:
        c.run(30)
        assert str(c.faults()).count("scene") > 1 and len(c.under_way()) <= 2 * nodes


@pytest.mark.slow
def test_attempts_send_only_the_operations_of_a_given_mix():
    def only_writes(run):
        return not any(node.round > 20 for node in map(run.cluster.node, run.cluster.nodes))

    with example("raft:Raft") as protocol:
        protocol = type("Raft", (protocol,), {"fault_model": {"crashes": "0"}})
        assert q.campaign(protocol, range(6, 20), properties=[only_writes]).violations
        assert not q.campaign(
            protocol, range(6, 20), properties=[only_writes], workload={"mix": {"write": 1}}
        ).violations


@pytest.mark.slow
def test_a_campaign_finds_a_bug_that_needs_another_quorum_in_each_phase():
    with example("bookkeeper:UnfencedReads") as protocol:
        (found,) = q.campaign(protocol, fail_fast=True).violations
        with q.replay(found.run, protocol=protocol) as c:
            assert c.hash == found.run["hash"] and c.check().verdict == "violated"
