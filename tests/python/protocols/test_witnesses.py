"""Primary-backup with two nodes and a witness."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import quorate as q

PAIR: dict[str, Any] = {"nodes": 2, "witnesses": 1}
WITNESS = 3


def in_sync(c: q.Cluster) -> str:
    return str(c.node(c.wait_leader())["in_sync"])


@pytest.mark.parametrize("profile", ["lan", "wan"])
@pytest.mark.parametrize("fault", ["crash", "pause", "isolate", "wipe"])
@pytest.mark.parametrize("node", [1, 2, WITNESS])
def test_any_one_failure_is_survived_from_the_first_leader_on(node: int, fault: str, profile: str) -> None:
    for seed in range(1, 4):
        times = {"election_timeout": "600ms", "backup_timeout": "300ms"} if profile == "wan" else {}
        with q.Cluster("primary-backup", **PAIR, seed=seed, profile=profile, timeout=10, **times) as c:
            client = c.client()
            client.put("before", "1")
            if fault == "isolate":
                c.partition([[node], [other for other in (1, 2, 3) if other != node]])
            elif fault == "wipe":
                c.crash(node, disk="wiped")
                c.restart(node)
            else:
                getattr(c, fault)(node)
            client.put("after", "2")
            assert (client.get("before"), client.get("after")) == ("1", "2")
            assert c.check().verdict == "ok"


def test_the_stale_backup_never_takes_over() -> None:
    with q.Cluster("primary-backup", **PAIR) as c:
        primary, client = c.wait_leader(), c.client()
        c.crash(3 - primary)
        client.put("x", "one copy")
        assert "writes have one copy" in str(c.status())
        c.crash(primary)
        c.crash(WITNESS, disk="unsynced")  # it has the view on its disk
        c.restart(WITNESS)
        c.restart(3 - primary)
        with pytest.raises(q.QuorateError, match=f"stale and cannot take over: bring back n{primary}"):
            c.wait_leader(timeout=20)
        c.restart(primary)
        assert client.get("x") == "one copy"
        assert c.check().verdict == "ok"


def test_the_status_says_that_the_only_copy_is_lost() -> None:
    with q.Cluster("primary-backup", **PAIR) as c:
        primary = c.wait_leader()
        c.crash(3 - primary)
        c.client().put("x", "one copy")
        c.crash(primary, disk="wiped")
        c.restart("all")
        c.run(3)
        assert f"lost with the data of n{primary}" in str(c.status()) and "bring back" not in str(c.status())


@pytest.mark.parametrize("node", [1, 2])
@pytest.mark.parametrize("remedy", ["free_disk", "crash"])
def test_a_full_disk_stops_writes_until_it_has_room_or_its_node_stops(node: int, remedy: str) -> None:
    with q.Cluster("primary-backup", **PAIR) as c:
        client = c.client()
        client.put("x", "1")
        c.fill_disk(node)
        with pytest.raises(q.QuorateError, match=f"the disk of n{node} is full"):
            client.put("y", "1")
        assert client.get("x") == "1"
        getattr(c, remedy)(node)
        client.put("x", "2")
        assert c.check().verdict == "ok"


def test_a_backup_rejoins_under_steady_load() -> None:
    """The primary alone answers each write long before a backup in another region has it."""
    with q.Cluster("primary-backup", **PAIR, delay="10ms") as c:
        primary = c.wait_leader()
        c.load(clients=20, operations=0, mix={"put": 1}, keys=50, wait=False)
        c.crash(3 - primary)
        c.run(1)
        assert in_sync(c) == f"n{primary}"
        c.restart(3 - primary)
        c.run_until("replicated", timeout=2)
        c.crash(primary)
        assert c.wait_leader() == 3 - primary
        assert c.check().verdict == "ok"


def test_a_witness_holds_no_data_and_is_not_waited_for() -> None:
    with q.Cluster("primary-backup", **PAIR) as c:
        client = c.client()
        for i in range(20):
            client.put("x", str(i))
        c.run_until("applied >= 22")
        assert {c.client().get("x", read="stale") for _ in range(10)} == {"19"}
        status = c.status()
        assert (status.nodes[2].role, status.nodes[2].last) == ("witness", 0)
        assert (status.options["nodes"], status.options["witnesses"]) == ("2", "1")
        assert c.check().consensus["at"] is not None


def test_the_error_for_two_nodes_names_the_witness() -> None:
    for lost in (0, 1):
        with q.Cluster("primary-backup", nodes=2) as c:
            primary = c.wait_leader()
            c.crash(3 - primary if lost else primary)
            with pytest.raises(q.QuorateError, match="add witnesses=1"):
                c.client().put("x", "1")


@pytest.mark.parametrize(
    ("options", "says"),
    [({"nodes": 1}, "at least nodes=2"), ({"mode": "async"}, "mode=sync"), ({"quorum": "all"}, "majority")],
)
def test_what_witnesses_do_not_go_with(options: dict[str, Any], says: str) -> None:
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster("primary-backup", **{**PAIR, **options})


@pytest.mark.slow
@pytest.mark.parametrize("sizes", [PAIR, {"nodes": 3, "witnesses": 2}, {"witnesses": 1}])
def test_campaigns_find_nothing(sizes: dict[str, Any]) -> None:
    found = q.campaign("primary-backup", 20, jobs=1, **sizes)
    assert found.ok, found
    assert found.sometimes["switch-over"] and found.sometimes["backup-removed"]


@pytest.mark.slow(but=["shrink-without-grant"])
@pytest.mark.parametrize("bug", ["unclean-switch-over", "shrink-without-grant"])
def test_campaigns_find_a_stale_backup_that_takes_over(bug: str) -> None:
    found = q.campaign("primary-backup", 30, jobs=1, bug=bug, **PAIR)
    assert found.properties["no-acknowledged-write-lost"]
    assert len(q.replay(found.violations[0].run).status().nodes) == 3


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live_on_a_folder(tmp_path: Path, transport: str) -> None:
    live = {"runtime": "live", "transport": transport, "disk": "folder", "data": tmp_path, "log": "off"}
    with q.Cluster("primary-backup", **PAIR, **live, timeout=60) as c:
        client = c.client()
        client.put("x", "a value to look for")
        c.run_until("replicated", timeout=60)
        c.crash(WITNESS)
        client.put("y", "2")
    files = {n: [f.read_bytes() for f in (tmp_path / f"n{n}").iterdir() if f.is_file()] for n in (1, WITNESS)}
    assert [any(b"to look for" in data for data in files[n]) for n in files] == [True, False]
    with pytest.raises(q.ArgumentError, match="witnesses=1"):
        q.Cluster("primary-backup", nodes=3, **live)
    with q.Cluster("primary-backup", **PAIR, **live, timeout=60) as c:
        assert c.client().get("y") == "2"
