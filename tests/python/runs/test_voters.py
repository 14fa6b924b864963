"""The liveness test of a custom protocol leaves a quorum of the voters that its nodes report."""

from typing import ClassVar

import pytest
import quorate as q

CALM = {"jobs": 1, "events": 1, "nodes": 5, "plan": q.Plan(), "workload": {"clients": 1, "operations": 1}}


class Silent(q.Node):
    """A node answers a proposal when a majority of the voters has acknowledged it."""

    judged_by = ""
    first_voters = (1, 2, 3)

    def on_start(self):
        self.open = {}
        self.change(self.first_voters)

    def change(self, voters):
        self.voters = set(voters)

    def needed(self):
        return len(self.voters) // 2 + 1

    def on_propose(self, value, ticket):
        self.open[ticket] = set()
        for voter in sorted(self.voters):
            self.send(voter, ["ask", ticket])

    def on_message(self, sender, message):
        kind, ticket = message
        if kind == "ask":
            self.send(sender, ["ack", ticket])
        elif ticket in self.open:
            self.open[ticket].add(sender)
            if len(self.open[ticket]) >= self.needed():
                del self.open[ticket]
                self.reply(ticket)


class Reports(Silent):
    def change(self, voters):
        super().change(voters)
        self.note_voters(self.voters)


class NeedsAll(Reports):
    def needed(self):
        return len(self.voters)


class ProbeChanges(Reports):
    first_voters = (1, 2, 3, 4, 5)

    def on_propose(self, value, ticket):
        if value == "progress":
            self.change([1, 2])
        super().on_propose(value, ticket)


def test_a_class_that_reports_no_voters_gets_a_hint():
    result = q.campaign(Silent, 12, **CALM)
    assert result.stuck and all("note_voters" in run["text"] for run in result.stuck)


def test_reported_voters_keep_their_quorum():
    assert q.campaign(Reports, 12, **CALM).ok


def test_a_class_that_needs_all_voters_is_stuck():
    result = q.campaign(NeedsAll, 4, **CALM)
    assert len(result.stuck) == 4 and "note_voters" not in str(result)


def test_a_stale_report_does_not_spare_the_current_voters():
    class Stale(NeedsAll):
        def on_start(self):
            super().on_start()
            if self.id == 5:
                self.note_voters([1, 2, 3, 4, 5])

    assert len(q.campaign(Stale, 8, **CALM).stuck) == 8


@pytest.mark.parametrize("model", [{}, {"pause": False}])
def test_nodes_come_back_if_the_probe_makes_them_needed(model):
    class Changes(ProbeChanges):
        fault_model = model

    result = q.campaign(Changes, 8, **CALM)
    assert result.ok and not result.caveats, str(result)


def test_voters_that_have_crashed_for_good_owe_no_progress():
    class StaysDown(ProbeChanges):
        fault_model: ClassVar = {"pause": False, "crash_recovers": False}

    result = q.campaign(StaysDown, 4, **CALM)
    assert result.ok and "liveness was not tested" in str(result)


def test_a_report_leaves_the_trace_as_it_is():
    hashes = set()
    for protocol in (Silent, Reports):
        with q.Cluster(protocol, nodes=3, seed=1) as c:
            c.propose("a")
            hashes.add(c.hash)
    assert len(hashes) == 1


@pytest.mark.parametrize("voters", [[0], [4], ["n1"], [True], 2, None, "12"])
def test_voters_are_ids_of_the_cluster(voters):
    class Wrong(q.Node):
        def on_start(self):
            self.note_voters(voters)

    with pytest.raises(q.QuorateError, match=r"note_voters cannot use .* from 1 to 3"):
        q.Cluster(Wrong, nodes=3)
