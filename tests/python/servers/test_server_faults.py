"""Faults reach the syncs of a silent server, and the links of its clients."""

import pytest
import quorate as q
from program_support import PROGRAMS, virtual
from verdict_support import finds_nothing

pytestmark = [virtual, pytest.mark.slow]
SHORT = {"workload": "lin-kv", "nodes": 1, "concurrency": 2, "time_limit": 3, "rate": 20, "recovery": 1}
SAVES = "sleep 1; echo 1 > $1/data; sync $1/data; echo saved; sleep 100"


def checked(*plan, **options):
    store = q.Server(
        command="python3 -S tcp_store.py {folder}", client="python3 tcp_store.py client", folder=str(PROGRAMS)
    )
    with q.Cluster(store, seed=1, **SHORT | options) as c:
        c.apply(q.Plan([{"at": 0.5, "for": 2, **directive} for directive in plan]))
        c.load()
        return c.check()


def test_a_cut_comes_within_a_sync_that_logs_and_sends_nothing(tmp_path):
    (tmp_path / "saves.sh").write_text(SAVES)
    server = q.Server(command="sh saves.sh {folder}", ready="true", folder=str(tmp_path))
    with q.Cluster(server, nodes=1, logs=str(tmp_path / "logs")) as c:
        c.apply(q.Plan([{"at": 0.5, "do": "crash", "on": "persist", "disk": "lost"}]))
        c.run(2)
    assert "saved" not in (tmp_path / "logs/n0.log").read_text()


@pytest.mark.slow
@pytest.mark.parametrize("ends", [{"from": 1, "to": "c1"}, {"from": "c1"}])
@pytest.mark.parametrize(
    "fault",
    [
        {"do": "loss", "probability": 1},
        {"do": "corrupt", "probability": 1},
        {"do": "delay", "delay": 1.5},
        {"do": "bandwidth", "rate": 50},
    ],
)
def test_a_fault_that_names_a_client_makes_its_requests_time_out(fault, ends):
    result = checked(fault | ends)
    assert result.verdict == "ok" and 0.8 < result.workload["availability"] < 1, result


def test_a_cut_reaches_a_client():
    assert 0.8 < checked({"do": "isolate", "node": "c1"}).workload["availability"] < 1


@pytest.mark.parametrize("delay, saved", [(0.5, True), (1.5, False)])
def test_a_slow_disk_delays_a_sync(delay, saved, tmp_path):
    (tmp_path / "saves.sh").write_text(SAVES)
    server = q.Server(command="sh saves.sh {folder}", ready="true", folder=str(tmp_path))
    with q.Cluster(server, nodes=1, logs=str(tmp_path / "logs")) as c:
        c.slow(1, f"{delay}s", disk=True)
        c.run(2)
    assert ("saved" in (tmp_path / "logs/n0.log").read_text()) == saved


def test_wear_slows_syncs_more_and_more_until_it_ends(tmp_path):
    command = "for i in 1 2 3; do sleep 1; date +%s.%N; sync .; date +%s.%N; done; sleep 100"
    server = q.Server(command=command, ready="true", folder=str(tmp_path))
    with q.Cluster(server, nodes=1, logs=str(tmp_path / "logs")) as c:
        c.wear(1, within=5, for_=3)
        c.run(4)
    times = [float(word) for word in (tmp_path / "logs/n0.log").read_text().split()]
    assert [times[i + 1] - times[i] for i in (0, 2, 4)] == pytest.approx([0.1, 0.21, 0], abs=0.01)


def test_tcp_hides_copies_and_disorder_from_a_client():
    plan = [{"do": verb, "probability": 0.5, "to": "c2", "both": True} for verb in ("duplicate", "reorder")]
    result = checked(*plan)
    assert result.verdict == "ok" and result.workload["availability"] == 1, result


@pytest.mark.parametrize("ends", [{}, {"from": 1, "both": True}])
def test_other_faults_spare_clients(ends):
    assert checked({"do": "loss", "probability": 1, **ends}).workload["availability"] == 1


@pytest.mark.parametrize(
    ("call", "refused"),
    [("echo x >> log", 0), ("echo x > new", 1), ("mkdir a b", 2), ("fallocate -l 9999 log", 1)],
)
def test_a_full_disk_says_how_many_calls_it_refused(call, refused):
    """The line is there even after more faults than a verdict lists."""
    command = f"cd {{folder}}; echo x > log; sleep 1.5; {call} || :; sleep 99"
    test = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; sleep 2"
    pauses = [{"at": i / 50, "for": 0.01, "do": "pause", "node": 1} for i in range(0 if refused else 11)]
    plan = q.Plan([*pauses, {"at": 0.5, "for": 1, "do": "fill", "node": 1}])
    with q.Cluster(q.Server(command=command, ready="true", test=test), nodes=1, time_limit=2) as c:
        c.run(0.7)
        c.apply(plan)
        c.load()
        result = c.check()
    assert f"fill n0; the disk refused {refused} call" in str(result)
    assert finds_nothing(result) and not result.idle
