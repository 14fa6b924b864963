"""The commands `init` and `leader` of a description, its date, and clients without cas."""

import datetime
import shutil
from pathlib import Path

import pytest
import quorate as q
from program_support import PROGRAMS, virtual

pytestmark = virtual
# Its clients are never started.
IDLE = {"command": "sleep 1000", "ready": "true", "client": "false"}
QUIET = {"workload": "echo", "rate": 0, "nodes": 3, "seed": 1, "time_limit": 20, "logs": "logs"}


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def after(seconds, *plan, options=None, **fields):
    with q.Cluster(q.Server(**IDLE | fields), **QUIET | (options or {})) as c:
        if plan:
            c.apply(q.Plan(list(plan)))
        c.run(seconds)
        return c.check()


def faults(result):
    return [(round(f["start"], 1), round(f["end"], 1), f["says"]) for f in result.workload["faults"]]


def log(name):
    return Path(f"logs/{name}.log").read_text().splitlines()


@pytest.mark.slow
def test_init_runs_once_when_all_are_ready_and_all_disks_keep_its_work():
    after(
        9,
        {"at": 5, "for": 1, "do": "crash", "node": "all", "disk": "lost"},
        command="cd {folder}; cat data || :; sleep {number}; echo kept >data; sleep 1000",
        ready="test -s {folder}/data",
        init="echo {name} at $(date +%S)",
    )
    logs = [log(f"n{i}") for i in range(3)]
    assert [line for lines in logs for line in lines if "init" in line] == ["init: n0 at 03"]
    assert all("kept" in lines for lines in logs)


@pytest.mark.slow
def test_the_faults_wait_for_init():
    result = after(9, init="sleep 5", options={"nemesis": "pause", "nemesis_interval": 0.5})
    assert 5.5 <= faults(result)[0][0] < 6.2


@pytest.mark.slow(but=["fails"])
@pytest.mark.parametrize(
    ("init", "says"),
    [
        ("printf 'no table'; exit 3", "code 3, so the test has not begun. It printed: no table"),
        ("echo waiting; sleep 99", "within start_timeout, so the test has not begun. It printed: waiting"),
        ("no-such-program", "install the program"),
    ],
    ids=["fails", "hangs", "is-missing"],
)
def test_a_failed_init_is_quoted_and_accuses_nobody(init, says):
    result = after(5, init=init, start_timeout=2, command="while sleep 0.3; do echo noise; done")
    assert result.verdict == "unknown" and says in result["no-exception"].text


PAUSE = {"at": 2, "for": 1, "do": "pause", "node": "leader"}


@pytest.mark.slow(but=["n1"])
@pytest.mark.parametrize("answer", ["n1", "127.1.0.2", "http://127.1.0.2:2379/", '"n1:8300"'])
def test_the_leader_is_named_or_addressed(answer):
    assert faults(after(4, PAUSE, leader=f"echo '{answer}'")) == [(2, 3, "pause n1")]


@pytest.mark.slow
def test_a_port_of_localhost_names_its_listener():
    listen = "import socket; socket.create_server(('', 900{number})).accept()"
    fields = {"command": f'python3 -Sc "{listen}"', "leader": "echo localhost:9003", "shared_localhost": True}
    assert faults(after(4, PAUSE, **fields)) == [(2, 3, "pause n2")]


@pytest.mark.slow(but=["true"])
@pytest.mark.parametrize("leader", ["true", "echo n10", "echo 127.1.0.22", "echo n0 n1", "echo n1; false"])
def test_without_an_answer_the_fault_never_happens(leader):
    result = after(4, PAUSE, leader=leader)
    assert not faults(result) and "leader.log" in result.idle["lines"][0] and len(log("leader")) == 3


def test_only_that_fault_waits_for_a_try_that_hangs():
    other = {"at": 3, "for": 0.5, "do": "pause", "node": 1}
    result = after(6, PAUSE, other, leader="case {name} in n0) sleep 99;; n2) echo n1;; esac")
    assert faults(result) == [(3, 3.5, "pause n0"), (4, 5, "pause n1")]


@pytest.mark.slow
def test_each_firing_asks_again_and_keeps_its_period():
    again = {"every": 2, "for": 1, "do": "pause", "node": "leader"}
    result = after(7.9, again, leader="sleep 0.5; echo n$(($(date +%-S) % 3))")
    assert faults(result) == [(2.5, 3.5, "pause n2"), (4.5, 5.5, "pause n1"), (6.5, 7.5, "pause n0")]


def test_a_deposed_leader_is_not_asked_first():
    alone = {"at": 1, "do": "isolate", "node": 1}
    result = after(4, alone, PAUSE, leader="case {name} in n0) echo n0;; *) echo n2;; esac")
    assert faults(result)[1] == (2, 3, "pause n2")


def test_roles_work_in_calls():
    with q.Cluster(q.Server(**IDLE, leader="echo n0"), **QUIET) as c:
        c.run(1)
        assert not Path("logs/leader.log").exists()
        c.cut("leader", "follower")
        c.crash("leader")
        c.run(1)
        cut, crash = sorted((says for *_, says in faults(c.check())), key=lambda says: "cut" not in says)
    assert "n0" in cut and "n1" in cut and "n0" in crash


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["partition", "kill", "pause", "power"])
def test_the_nemesis_hits_roles(kind):
    for role in ("leader", "follower"):
        met = faults(after(5, leader="echo n1", options={"nemesis": f"{kind}-{role}", "nemesis_interval": 1}))
        assert met and all(("n1" in says.split("|")[0]) == (role == "leader") for *_, says in met), met


def test_the_nemesis_accounts_for_a_leader_that_it_never_found():
    result = after(19, leader="true", options={"nemesis": "kill-leader"})
    assert "no node that was the leader" in result.idle["lines"][0]


@pytest.mark.slow
def test_a_missing_leader_command_is_named():
    with pytest.raises(q.QuorateError, match="add the command 'leader'"):
        after(1, options={"nemesis": "kill-leader"})
    with pytest.warns(UserWarning, match="add the command 'leader'"):
        after(1, PAUSE)
    assert "'leader' cannot run" in after(3, PAUSE, leader="no-such-program")["no-exception"].text


def test_tomorrow_is_saved_as_a_day():
    def tomorrow():
        return str(datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(1))

    before = tomorrow()
    server = q.Server(command="sleep 1; date +%F; false", ready="true", test="sleep 9", date="tomorrow")
    found = q.campaign(server, seeds=1, nodes=1).violations[0]
    assert (day := found.run["program"]["date"]) in (before, tomorrow()) and day in found.text


@pytest.mark.slow
@pytest.mark.parametrize(("flaw", "verdict"), [("", "ok"), ("no-sync", "violated")])
def test_a_store_without_cas_is_judged(flaw, verdict):
    store = Path(shutil.copy(PROGRAMS / "tcp_store.py", "."))
    store.write_text(store.read_text().replace("def cas", "def unused"))
    server = q.Server(command=f"python3 -S {store} {{folder}} {flaw}", client=f"python3 {store} client")
    with q.Cluster(server, workload="lin-kv", nodes=1, seed=1, time_limit=3, rate=20) as c:
        c.crash(1, at=2.9, disk="lost")
        c.load()
        result = c.check()
    assert result.verdict == verdict and "the client has no cas" in str(result)
    assert [error["count"] for error in result.workload["errors"] if error["code"] == 10] == [1]


@pytest.mark.slow(but=["True"])
@pytest.mark.parametrize("thin", [True, False])
def test_a_verdict_warns_if_few_writes_succeeded(thin):
    store = f"python3 {shutil.copy(PROGRAMS / 'tcp_store.py', '.')}"
    server = q.Server(command=f"{store} {{folder}}", client=f"{store} client")
    with q.Cluster(server, workload="lin-kv", nodes=1, seed=1, time_limit=5, rate=20) as c:
        c.crash(1, at=0.5 if thin else 4.5, disk="kept")
        c.load()
        assert ("writes succeeded, so this run shows little" in str(c.check()).split("\n\n")[0]) == thin
