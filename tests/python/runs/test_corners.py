"""Some seeds take the least values of options, or spread shards over regions."""

import json

import pytest
import quorate as q
from quorate._runs.campaigns import campaign_spec, run_file

STORES = ["raft", "multi-paxos", "primary-backup", "chain-replication", "versions"]
SEEDS = range(101, 351)


def drawn(protocol, seeds=SEEDS, **fields):
    spec = campaign_spec(protocol, 1, fields)
    return [run_file(spec, seed) for seed in seeds]


def values(runs, option):
    return {run["options"].get(option) for run in runs}


@pytest.mark.slow
@pytest.mark.parametrize("protocol", STORES)
def test_each_number_of_a_protocol_is_drawn_at_its_least_value(protocol):
    runs = drawn(protocol)
    rows = [row for row in q.options(protocol) if row["section"] == protocol]
    numbers = [row for row in rows if row["type"] in ("integer", "size", "real", "duration")]
    wanted = [row for row in numbers if row["low"] or (row["type"] != "duration" and row["default"] != "0")]
    assert len(wanted) >= 5
    assert [row["name"] for row in wanted if f"{row['low']:g}" not in values(runs, row["name"])] == []
    assert "0" in values(runs, "sync") and min(map(int, values(runs, "nodes"))) <= 2


@pytest.mark.slow
def test_shards_are_spread_over_regions():
    for options in ({}, {"shards": 4}):
        spread = [run["options"] for run in drawn("multi-paxos", range(101, 201), options=options)]
        spread = [o for o in spread if "network" in o]
        assert spread and all(o["spread"] == "regions" and int(o["shards"]) > 1 for o in spread)
        assert all(len(json.loads(o["network"])["regions"]) == 3 for o in spread)


@pytest.mark.parametrize(("seed", "nodes"), [(10790, 5), (17643, 7)])
def test_a_slow_disk_gets_no_window_that_is_too_small_for_the_load(seed, nodes):
    assert q.campaign("chain-replication", range(seed, seed + 1), nodes=nodes).ok


def test_what_is_given_stays():
    runs = drawn("raft", range(101, 201), options={"max_pending": 7}, plan=q.Plan().at(1, "crash", node=3))
    assert values(runs, "max_pending") == {"7"} and values(runs, "shards") == {None}
    assert min(map(int, values(runs, "nodes"))) == 3 and "1" in values(runs, "max_reads")
