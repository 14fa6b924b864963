"""A campaign says whether replicas differ only after a restore, and shows a request with both answers."""

import itertools
import json
import re

import pytest
import quorate as q

LOAD = {"commands": ["draw {key} (s) 100%"], "queries": ["last"]}


class Tickets(q.StateMachine):
    """Its snapshot forgets `issued`."""

    def __init__(self):
        self.open, self.issued = set(), 0

    def apply(self, index, command):
        self.issued += 1
        return self.query(command)

    def query(self, command):
        return f"ticket-{self.issued}"

    def snapshot(self):
        return json.dumps(sorted(self.open)).encode()

    def restore(self, data):
        self.open = json.loads(data)


class Silent(Tickets):
    def apply(self, index, command):
        self.issued += 1


class SetAsList(Tickets):
    def apply(self, index, command):
        self.open.add(command.decode())


class AlwaysRaises(Tickets):
    def apply(self, index, command):
        raise KeyError("no such shelf")


class Lottery(Tickets):
    numbers = itertools.count()

    def apply(self, index, command):
        return f"ticket-{next(self.numbers)}"


def finding(machine, name, protocol="raft"):
    short = {"events": 2000, "snapshot_threshold": 10, "fail_fast": True}
    found = q.campaign(protocol, 50, machine=machine, workload=LOAD, **short)
    with q.replay(found.violations[0].run, machine=machine) as c:
        [again] = [one.text for one in c.check().violations if one.name == name]
    assert again in str(found)
    return again


@pytest.mark.slow(but=["raft"])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_answers_that_differ_after_a_restore(protocol):
    said = finding(Tickets, "state-machine-safety", protocol)
    assert "replicas differ only after" in said and "determin" not in said
    shown = r'"draw k\d+ \(s\) 100%" \(index \d+\) with "(.*?)", and .* with "(.*?)"'
    one, other = re.search(shown, said).groups()
    assert one != other and one.startswith("ticket-") and other.startswith("ticket-")


@pytest.mark.slow
def test_only_a_query_shows_the_loss():
    said = finding(Silent, "same-state")
    assert re.search(r'"last" with "ticket-(\d+)" and with "ticket-(?!\1")\d+"; n\d was restored', said), said


@pytest.mark.slow
def test_an_exception_that_only_restored_machines_raise():
    assert "only machines that were restored" in finding(SetAsList, "no-exception")
    assert "were restored" not in finding(AlwaysRaises, "no-exception")


@pytest.mark.filterwarnings("ignore:.*all nodes share it")
def test_answers_that_differ_without_a_restore():
    with q.Cluster(machine=Lottery) as c:
        c.client().call("draw")
        c.run(1)
        [said] = [one.text for one in c.check().violations]
    assert re.search(r'"draw" .* with "ticket-\d+", .* "ticket-\d+": it is not deterministic$', said)
