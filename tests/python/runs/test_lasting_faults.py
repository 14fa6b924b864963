"""Campaigns test progress while faults last, where a protocol promises it."""

import copy
import re
import runpy
from pathlib import Path

import pytest
import quorate as q

ROOT = Path(__file__).parents[3]


class Follows(q.Node):
    """n1 answers once a peer has echoed its request. The other nodes take over only if n1 is silent."""

    judged_by = ""

    def on_start(self):
        self.heard = self.now
        self.set_timer("beat", 0.1)

    def on_timer(self, name):
        if self.id == 1:
            self.send_all(["beat"])
        self.set_timer("beat", 0.1)

    def on_propose(self, value, ticket):
        if self.id == 1 or self.now - self.heard > 0.5:
            self.send_all(["ask", ticket])
        else:
            self.refuse(ticket)

    def on_message(self, sender, message):
        if message[0] == "beat":
            self.heard = self.now
        elif message[0] == "ask":
            self.send(sender, ["echo", message[1]])
        else:
            self.reply(message[1])


class Hopeful(Follows):
    fault_model = {"lasting_faults": True}  # noqa: RUF012


def run_of(protocol, *steps, **options):
    """A run file with these steps at 2 s."""
    machine = {"machine": "values"} if protocol in ("benor", "ring", "3pc", "Hopeful") else {}
    return {
        "format": 2,
        "protocol": protocol,
        "events_min": 100,
        "lasting": True,
        "options": {"nodes": "3", "seed": "1"} | {k: str(v).lower() for k, v in options.items()},
        "workload": {"clients": 1, "operations": 0, "think": "100ms", "timeout": "500ms"} | machine,
        "plan": {"directives": [{"at": 2} | step for step in steps]},
    }


def progress(run, **code):
    return q.replay(run, **code).check()["progress"]


def deaf(node, **trigger):
    return {"do": "cut", "to": node, "one_way": True} | trigger


CRASH_LEADER = {"do": "crash", "node": "leader"}
BRIEFLY = {"for": 0.6}
HARD_CASES = {
    "a deaf candidate": run_of(
        "multi-paxos", CRASH_LEADER | BRIEFLY, *(deaf(n, on="candidate", by=n, until=3) for n in (1, 2, 3))
    ),
    "a deaf primary": run_of("primary-backup", deaf("leader"), nodes=2, witnesses=1),
    "a lost replica": run_of(
        "raft", *({"do": "cut", "from": 3, "to": n} for n in (1, 2)), nodes=6, shards=2, replace_after="1s"
    ),
    "a shard without its leader": run_of("multi-paxos", CRASH_LEADER, nodes=6, shards=2),
    "a promotion": run_of(
        "raft",
        {"do": "add", "at": 1},
        {"do": "promote", "node": 4},
        {"do": "crash", "on": "append", "until": 3},
        spares=1,
    ),
    "an open request": run_of(
        "benor",
        {"do": "crash", "node": 3},
        {"do": "crash", "on": "stored", "by": 2, "nth": 1, "until": 3},
        {"do": "propose", "node": 1, "value": "a"},
        {"do": "propose", "node": 2, "value": "b"},
    ),
    "no request": run_of(
        "ring",
        CRASH_LEADER,
        {"do": "crash", "on": "persist", "by": 3, "until": 3},
        nodes=4,
        detector="timeout",
    ),
}


def with_options(run, **options):
    return run | {"options": run["options"] | {name: str(value) for name, value in options.items()}}


@pytest.mark.parametrize("name", HARD_CASES)
def test_a_quorum_makes_progress_while_faults_last(name):
    assert {progress(with_options(HARD_CASES[name], seed=seed)).verdict for seed in range(1, 7)} == {"ok"}


def test_a_stuck_run_ends_while_its_faults_last():
    run = run_of("Hopeful", deaf(1))
    c = q.replay(run, protocol=Hopeful)
    assert "although n2 and n3 ran and were connected. These faults lasted: n1 could not" in str(c.check())
    assert "the rule: a connected quorum makes progress while" in str(c.check())
    assert "healed" not in str(c.check()) + str(c.check().explain())
    assert "ongoing" in str(c.faults())
    assert progress(run | {"lasting": False}, protocol=Hopeful).verdict == "ok"


@pytest.mark.parametrize("options", [{}, {"check_quorum": False}, {"pre_vote": False, "check_quorum": False}])
@pytest.mark.parametrize(
    "fault", [deaf("leader"), {"do": "isolate", "node": "leader"}, {"do": "crash", "node": "all"}]
)
def test_raft_is_tested_only_as_far_as_its_options_promise(options, fault):
    assert progress(run_of("raft", fault, **options)).verdict == "ok"


def test_a_shard_owes_its_replacement_while_faults_last():
    """The detector is so patient that it suspects no crashed node in time."""
    patient = {"detector": "phi-exponential", "detector_threshold": 100, "detector_interval": "1s"}
    run = run_of("raft", {"do": "crash", "node": 3}, nodes=6, shards=2, replace_after="1s", **patient)
    assert "shard 1 did not replace a lost replica" in str(progress(run))


def test_a_link_that_loses_messages_is_outside_the_promise():
    assert progress(run_of("raft", {"do": "loss", "probability": 1})).verdict == "ok"


def test_a_second_fault_may_hit_the_only_node_in_sync():
    alone = {"do": "crash", "node": "backup", "at": 1}
    assert progress(run_of("primary-backup", alone, CRASH_LEADER, nodes=2, witnesses=1)).verdict == "ok"


def test_a_restarted_participant_may_wait():
    """n2 is still in doubt when the only node that knows the decision crashes."""
    steps = [
        {"do": "crash", "node": 2, "on": "vote", "by": 2, "at": 0.5, "until": 1},
        {"do": "restart", "node": 2, "at": 1.9999},
        {"do": "crash", "node": 1},
        {"do": "crash", "node": 3},
    ]
    assert progress(run_of("3pc", *steps)).verdict == "ok"


def test_a_cut_waits_for_its_trigger():
    c = q.Cluster("raft", nodes=3, seed=1)
    c.cut(to=2, one_way=True, on="leader")
    assert c.wait_leader()
    c.run(0.01)
    assert next(row for row in c.check().directives)["firings"] == 1


def test_a_chain_may_wait_for_its_last_server():
    steps = [{"do": "crash", "node": node, "at": node} for node in (1, 2, 3)]
    assert progress(run_of("chain-replication", *steps, nodes=4)).verdict == "ok"


@pytest.mark.slow
def test_a_custom_protocol_asks_for_the_test():
    arguments = {"nodes": 3, "seeds": 80, "events": 300, "jobs": 1}
    assert q.campaign(Follows, **arguments).ok
    stuck = q.campaign(Hopeful, **arguments).stuck[0]
    assert "n2 and n3 ran and were connected" in stuck["text"]
    assert re.search(
        r"n1 (could not hear|was cut off).* n1 had the role follower and kept sending .*beat", stuck["text"]
    )
    assert q.replay(copy.deepcopy(stuck.run), protocol=Hopeful).check()["progress"].text == stuck["text"]
    assert "the nodes have:" in str(q.replay(stuck.run, protocol=Hopeful).check().explain())


@pytest.mark.slow
def test_the_quorum_has_the_nodes_that_never_fail():
    class Spared(Follows):
        fault_model = {"lasting_faults": True, "never_fail": [1]}  # noqa: RUF012

    assert q.campaign(Spared, nodes=3, seeds=80, events=300, jobs=1).ok


@pytest.mark.slow
def test_a_stuck_seed_shrinks_within_the_promise():
    found = q.campaign(Hopeful, nodes=3, seeds=200, events=300, fail_fast=True, jobs=1)
    small = q.shrink(found.stuck[0].run, protocol=Hopeful)
    assert small["lasting"]
    assert len(small["plan"]["directives"]) <= 2
    assert "These faults lasted" in progress(small, protocol=Hopeful).text


@pytest.mark.slow
def test_the_guide_shows_what_its_example_prints():
    class Hopeful(runpy.run_path(str(ROOT / "examples/protocols/raft.py"))["Raft"]):
        fault_model = {"lasting_faults": True}  # noqa: RUF012

    found = q.campaign(Hopeful, nodes=3, seeds=20, events=1000)
    assert found.stuck[0]["text"] in " ".join((ROOT / "docs/guides/progress.md").read_text().split())
