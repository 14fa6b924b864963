"""A campaign draws only what fits the options that it was given."""

from __future__ import annotations

from pathlib import Path

import pytest
import quorate as q
from sizes import sized

GIVEN = [
    ("raft", {"lease": "100ms"}),
    ("raft", {"lease": "2s"}),
    ("raft", {"heartbeat_interval": "200ms"}),
    ("multi-paxos", {"delay": "100ms"}),
    ("raft", {"sync": "200ms"}),
    ("raft", {"detector": "timeout", "detector_interval": "100ms"}),
    ("raft", {"quorum": "weighted:3,1,1,1,1"}),
    ("raft", {"shards": 2, "replicas": 5}),
    ("raft", {"shards": 1}),
    ("raft", {"spares": 1, "changes": True}),
    ("raft", {"disk": "memory"}),
    ("multi-paxos", {"disk": "memory", "shards": 3}),
    ("paxos", {"acceptors": 3, "nodes": 6}),
    ("paxos", {"proposers": 1}),
    ("floodset", {"faults": 0}),
    ("floodset", {"faults": 7}),
    ("floodset", {"bound": "200us"}),
    ("chain-replication", {"failure_timeout": "5ms"}),
    ("chain-replication", {"failure_timeout": "5s"}),
    ("3pc", {"delay": "100ms"}),
    ("2pc", {"manager": 7}),
    ("versions", {"copies": 1}),
    ("versions", {"copies": 9}),
    ("versions", {"read_quorum": 4}),
]


@pytest.mark.slow(but=["raft-{'shards': 1}"])
@pytest.mark.parametrize(("protocol", "options"), GIVEN, ids=str)
def test_a_sound_protocol_passes(protocol, options):
    result = q.campaign(protocol, seeds := sized(3, 6), jobs=1, events=1000, **options)
    assert result.ok and result.seeds == seeds, result


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [{"machine": "lock"}, {"machine": "register"}, {"machine": "counter"}, {"machine": "lock", "shards": 3}],
    ids=str,
)
def test_clients_use_the_given_machine(options):
    result = q.campaign("raft", 4, jobs=1, events=1000, **options)
    assert result.ok and result.report["judged"]["linearizability"] > 100


@pytest.mark.parametrize("protocol", ["paxos", "2pc", "chain-replication"])
def test_a_protocol_that_needs_its_disk_gets_no_crashes_without_one(protocol):
    with pytest.warns(UserWarning, match="no crashes are drawn"):
        assert q.campaign(protocol, 4, jobs=1, events=1000, disk="memory").ok


def test_options_that_contradict_each_other_are_still_refused():
    with pytest.raises(q.RangeError, match="a lease must not be longer"):
        q.campaign("raft", 2, lease="2s", election_timeout="1s")
    with pytest.raises(q.RangeError, match="copies=4 needs 4 nodes"):
        q.campaign("versions", 2, copies=4, nodes=3)


def test_many_runs_refuse_a_capture(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for call in (q.campaign, q.sweep, lambda **options: q.compare(["raft"], **options)):
        with pytest.raises(q.ArgumentError, match="a capture holds one run"):
            call(capture="capture")
    assert not list(tmp_path.iterdir())


def test_given_read_modes_stay_beside_changes() -> None:
    """Drawn modes were added to them, in an order that the run's file did not keep: it did not replay."""
    modes = set()

    def fails(run: q.SeedRun) -> bool:
        return False

    given = {"workload": {"read": "stale"}, "changes": True, "events": 500}
    for found in q.campaign("raft", 2, properties=[fails], **given).violations:
        modes |= set(found.run["workload"]["read"])
        q.replay(found.run, properties=[]).close()
    assert modes == {"stale"}
