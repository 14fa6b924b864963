"""Loops over `q.protocols()` need no exception for any protocol."""

import json

import pytest
import quorate as q
from quorate.cli import main

NAMES = [protocol["name"] for protocol in q.protocols()]


@pytest.mark.parametrize("name", NAMES)
def test_a_campaign_of_every_protocol(name):
    assert not q.campaign(name, seeds=1).violations


@pytest.mark.slow
def test_a_comparison_of_every_protocol():
    assert list(q.compare(NAMES, nodes=3)) == NAMES


@pytest.mark.slow
def test_a_sweep_with_a_workload_over_every_protocol():
    found = q.sweep(
        over={"protocol": NAMES}, seeds=1, time=2, workload={"operations": 3}, measure=["operations"]
    )
    operations = dict(zip(NAMES, found["operations"].flat, strict=True))
    assert (operations["raft"], operations["heartbeat"]) == (3, 0)


def test_a_protocol_without_clients_is_compared_by_its_messages():
    found = q.compare(["heartbeat"], nodes=3, plan=q.Plan().crash(1, at=0.5))
    assert found["heartbeat"]["operations"] == 0 and found["heartbeat"]["messages"] > 0
    assert "it ran for 1.5 s without clients" in str(found) and "never" not in str(found)
    assert found["heartbeat"]["verdict"] == "unknown"  # nothing was checked
    assert "ran for 0.2 s" in str(q.compare(["heartbeat"], workload={"duration": 0.2}))


def test_the_command_line_takes_heartbeat(capfd):
    assert main(["campaign", "--protocol", "heartbeat", "--seeds", "2"]) == 0
    assert "crash-suspected" in capfd.readouterr().out
    assert main(["compare", "bully", "heartbeat", "--nodes", "3", "--json"]) == 0
    assert list(json.loads(capfd.readouterr().out)["protocols"]) == ["bully", "heartbeat"]


def test_a_run_of_versions_with_a_detector_does_not_end_amid_a_collection_of_tombstones():
    assert q.campaign("versions", range(464, 465)).ok
