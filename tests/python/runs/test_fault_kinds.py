"""A campaign counts the seeds in which each kind of fault took effect."""

from typing import ClassVar

import pytest
import quorate as q
from verdict_support import finds_nothing

KINDS = {"crash", "restart", "pause", "partition", "loss", "delay", "reorder", "duplicate", "corrupt", "skew"}


class Gossip(q.Node):
    judged_by = ""

    def on_start(self):
        self.set_timer("greet", 0.1)

    def on_timer(self, name):
        self.send_all(["hello"])
        self.set_timer("greet", 0.1)

    def on_message(self, sender, message):
        pass


class Early(q.Node):
    """All its messages have arrived before the first generated fault."""

    judged_by = ""
    fault_model: ClassVar = {
        "links": "reliable fifo",
        "duplicates": True,
        "synchrony": True,
        "crashes": "0",
        "skew": False,
    }
    messages = 30

    def on_start(self):
        for _ in range(self.messages):
            self.send_all(["hello"])

    def on_message(self, sender, message):
        pass


def lacks_a_kind(result):
    return any(caveat["kind"] == "fault-kind-missing" for caveat in result.report["outcome"]["caveats"])


def counted(plan):
    result = q.campaign(Gossip, 2, jobs=1, events=1, nodes=3, plan=plan.at(1, "heal"))
    assert set(result.faults) == KINDS
    return {kind for kind, seeds in result.faults.items() if seeds == 2}


@pytest.mark.parametrize(
    ("fault", "fields", "kinds"),
    [
        ("heal", {}, set()),
        ("crash", {"node": 1}, {"crash"}),
        ("cut", {"to": 1, "one_way": True}, {"partition"}),
        ("pause", {"node": 1}, {"pause"}),
        ("restart", {"node": 1}, set()),
        ("partition", {"groups": [[1], [2, 3]]}, {"partition"}),
        ("loss", {"probability": 1}, {"loss"}),
        ("loss", {"probability": 1e-9}, set()),
        ("delay", {"delay": "10ms"}, {"delay"}),
        ("reorder", {"probability": 1, "spread": "200ms"}, {"reorder"}),
        ("duplicate", {"probability": 1}, {"duplicate"}),
        ("corrupt", {"probability": 1}, {"corrupt"}),
        ("skew", {"node": 1, "offset": "1s"}, {"skew"}),
        ("lose", {"on": "send:hello"}, {"loss"}),
        ("postpone", {"on": "send:hello", "delay": "10ms"}, {"delay", "reorder"}),
        ("duplicate", {"on": "send:hello"}, {"duplicate"}),
    ],
)
def test_only_faults_that_take_effect_before_the_liveness_test_count(fault, fields, kinds):
    assert counted(q.Plan().at(0.2, fault, **fields)) == kinds


@pytest.mark.slow
def test_the_counts_are_printed_and_do_not_depend_on_jobs():
    one, two = (q.campaign(Gossip, 6, jobs=jobs, events=1) for jobs in (1, 2))
    assert one.faults == two.faults and one.faults["restart"]
    assert "seeds with each fault: " + ", ".join(f"{k} {n}" for k, n in sorted(one.faults.items())) in str(
        one
    )


def test_a_kind_that_never_took_effect_is_a_caveat():
    options = {"jobs": 1, "events": 1, "nodes": 5, "workload": {"clients": 1, "operations": 1}}
    result = q.campaign(Early, 30, **options)
    assert set(result.faults) == {"pause", "duplicate"}
    assert finds_nothing(result) and lacks_a_kind(result) and "no seed tested duplicate," in str(result)
    assert not lacks_a_kind(q.campaign(Early, 29, **options))
    for chosen in ({"plan": q.Plan()}, {"aim": True}):
        assert not lacks_a_kind(q.campaign(Early, 30, **options, **chosen))


def test_a_kind_without_an_occasion_is_no_caveat():
    class Mute(Early):
        fault_model: ClassVar = {"never_fail": [1, 2, 3]}
        messages = 0

    assert not lacks_a_kind(q.campaign(Mute, 30, jobs=1, events=1, nodes=3))
