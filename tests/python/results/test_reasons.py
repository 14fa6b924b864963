"""Results give the true reason for what they say, and name a thing in one way."""

import re
import subprocess
import sys
from typing import ClassVar

import pytest
import quorate as q


def has_nodes(nodes):
    return len(nodes) > 0


class Eager(q.Node):
    """A reliable broadcast without a total order."""

    judged_by = "total-order-broadcast"
    fault_model: ClassVar = {"links": "reliable", "crashes": "0"}

    def on_start(self):
        self.count = 0

    def on_propose(self, value, ticket):
        self.count += 1
        self.note_broadcast([self.id, self.count])
        self.note_delivery([self.id, self.count])
        self.send_all([self.id, self.count])
        self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)


class Late(Eager):
    """It delivers each message twice, and the other nodes always lack it."""

    eventually = (has_nodes,)

    def on_propose(self, value, ticket):
        super().on_propose(value, ticket)
        self.note_delivery([self.id, self.count])

    def on_message(self, sender, message):
        self.set_timer("later", 100)

    def on_timer(self, name):
        pass


class Hello(q.Node):
    judged_by = ""

    def on_start(self):
        self.greeted = False
        self.send_all("hello")

    def on_message(self, sender, message):
        self.greeted = True


@pytest.mark.parametrize("jobs", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_a_run_that_stops_early_says_so(jobs):
    grade = q.grade(Late, seeds=2, nodes=3, events=200)
    campaign = q.campaign(Late, seeds=2, nodes=3, events=200, jobs=jobs)
    replayed = q.replay(campaign.violations[0].run).check()
    for name in ("broadcast-agreement", "progress", "has-nodes"):
        assert grade[name].points == 0 and "another property stopped the runs early" in grade[name].text
        assert "stops early" in campaign.evidence[name] and "stops early" in replayed[name].evidence


def test_total_order_is_explained_by_four_deliveries():
    c = q.Cluster(Eager, nodes=2)
    c.propose_later("a", node=1)
    c.propose_later("b", node=2)
    c.run(1)
    found = q.explore(Eager, nodes=2, proposals=["a", "b"], links="reliable fifo")
    for result in (*c.check().explain().text.split("the steps:"), found):
        deliveries = re.findall(r"  n(\d) delivers message 1 of n(\d)$", str(result), re.M)
        assert sorted(deliveries) == [("1", "1"), ("1", "2"), ("2", "1"), ("2", "2")]


def test_a_message_of_a_user_has_no_inner_name():
    def alone(nodes):
        return not nodes[1].greeted

    class Shy(Hello):
        invariants = (alone,)

    c = q.Cluster(Shy, nodes=2)
    c.run(1)
    assert "n1 receives a message from n2" in str(c.check().explain())


def test_a_search_advises_proposals_only_if_the_class_takes_them():
    class Asked(Hello):
        def on_propose(self, value, ticket):
            self.reply(ticket)

    assert "set `proposals`" not in str(q.explore(Hello, nodes=2))
    assert "set `proposals`" in str(q.explore(Asked, nodes=2))


@pytest.mark.parametrize("kind", [Eager, Hello])
def test_a_crash_breaks_the_assumption_that_there_is_none(kind):
    c = q.Cluster(kind, nodes=3)
    c.crash(1)
    c.run(1)
    assert ("assumes that no node crashes" in str(c.check())) == (kind is Eager)


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
def test_an_abort_has_a_reason(protocol):
    c = q.Cluster(protocol, nodes=4)
    assert c.transaction([2, 3], coordinator=1, refuse=[2]).why == "n2 voted no"
    c.run(1)
    c.lose(on="send:vote", from_=3)
    why = c.transaction([1, 2, 3], coordinator=1).why
    assert why.startswith("no vote of n3 reached the coordinator n1 in time (")
    c.partition([1, 2], [3, 4])
    aborted = c.transaction([2, 3, 4], coordinator=1)
    assert aborted.why.startswith("no vote of n3 or n4 reached the coordinator n1 in time (")


@pytest.mark.slow
def test_a_lua_subclass_without_functions_is_found_again(tmp_path):
    files = {
        "base": 'return { name = "Base", judged_by = "election", '
        "on_start = function(self) if self.wrong then self:become 'leader' end end }",
        "sub": 'return setmetatable({ name = "Sub", wrong = true }, { __index = require "base" })',
        "save": 'require "quorate".campaign { protocol = require "sub", seeds = 1, events = 5, save = "." }',
        "again": 'print(assert(require "quorate".replay "Sub-1.run.json"):check())',
    }
    for name, text in files.items():
        (tmp_path / f"{name}.lua").write_text(text)
    for script in ("save.lua", "again.lua"):
        command = [sys.executable, "-m", "quorate", "run", script]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.stdout.startswith("violated: one-leader-an-epoch"), done.stderr


@pytest.mark.parametrize(
    ("fault", "nodes", "says"),
    [
        ("crash", [6, 7], "1 of 3 acceptors .* up, 2 are needed"),
        ("pause", [6, 7], "3 of 3 acceptors are up but 2 of them are paused"),
        ("partition", [[1, 2, 3, 4, 5], [6, 7]], "no proposer reaches more than 1 of them, 2 are needed"),
    ],
)
def test_paxos_counts_only_its_acceptors(fault, nodes, says):
    with q.Cluster("paxos", nodes=7, acceptors=3) as c:
        getattr(c, fault)(nodes)
        with pytest.raises(q.UnknownOutcome, match=says):
            c.propose("a", timeout=1)


@pytest.mark.parametrize(
    ("quorum", "wiped", "says"),
    [
        ("weighted:3,1,1", [1], "n1 lost its data and may not vote yet, and the others hold no quorum"),
        ("majority", [1, 2], "2 of them lost their data and may not vote yet, 2 are needed; if they do not"),
    ],
)
def test_after_lost_disks_the_status_says_what_is_left(quorum, wiped, says):
    with q.Cluster("raft", nodes=3, quorum=quorum, seed=1) as c:
        c.client().put("k", "v")
        c.crash(wiped, disk="wiped")
        c.restart(wiped)
        c.run(3)
        assert says in c.status().summary
        assert c.status().summary.endswith("not vote soon, only a new cluster can go on")
        c.isolate(3)
        assert "new cluster" not in c.status().summary
