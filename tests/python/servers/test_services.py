"""Named services, the faults that a test injects, and faults that reach nothing."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import virtual
from quorate.cli import main
from quorate.testing import Clusters
from verdict_support import finds_nothing

pytestmark = virtual
slow = pytest.mark.slow
IDLE = {"command": "sleep 1000"}
APP = {"db": IDLE, "worker": {**IDLE, "replicas": 2}}
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checked(server, **options):
    with q.Cluster(server, seed=1, logs="logs", recovery=1, **options) as c:
        c.load()
        return c.check()


def run(test, services=APP, check=None, **options):
    return checked(q.Server(services=services, test=CALL + test, check=check), **options)


def log(name):
    return Path(f"logs/{name}.log").read_text()


def steps(result):
    return [row["says"] for row in result.directives]


def caveat(result, kind="fault-never-happened"):
    return "".join(c.text for c in result.caveats if c.kind == kind)


def test_a_service_has_its_own_name_variables_and_replicas():
    Path("sub").mkdir()
    Path("app.toml").write_text(f"""
        test = "{CALL} grep worker /etc/hosts | sort"
        [environment]
        A = 1
        B = 2
        [services.worker]
        command = "echo {{name}} {{number}}/{{count}} {{others}} $A$B ${{PWD##*/}} {{arguments}}; sleep 99"
        folder = "sub"
        replicas = 2
        depends_on = [  # a comment
            'db',
        ]
        [services.worker.environment]
        B = 3
        [services.db]
        command = "echo $A$B; sleep 99"
    """)
    assert finds_nothing(checked(q.Server("app.toml", "-x")))
    assert (log("db"), log("worker-2")) == ("12\n", "worker-2 2/2 127.1.0.2 13 sub -x\n")
    assert log("test") == "127.1.0.2 worker-1 worker\n127.1.0.3 worker-2 worker\n"


def test_a_service_starts_after_the_init_of_its_dependency():
    app = {"command": "date +%S; sleep 99", "depends_on": ["db"], "start_timeout": 2}
    assert finds_nothing(run("true", {"app": app, "db": {**IDLE, "init": "sleep 5"}}))
    assert log("app") == "06\n"


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ('depends_on = ["b"]\n[services.b]\ncommand = "x"\ndepends_on = ["web"]', "cycle"),
        ('depends_on = ["wab"]', "'wab', which is not a service"),
        ('depends_on = ["web"', "no closing ]"),
        ('depends_on = ["a" "b"]', "expected a comma"),
        ("depends_on = [1]", "only strings"),
        ('restart = "on-failure:x"', "unless-stopped"),
        ("replicas = 0", "replicas"),
        ("replica = 2", "service web.*did you mean 'replicas'"),
        ('test = "x"', "above the first"),
        ("[services.web.command]", "same name"),
        ("[services.b]", "b needs a 'command'"),
        ("[services.all]", "already use that word"),
        ("[services.web-2]", "those of replicas"),
        ("[processes]\na = 'x'", "belongs to one of them"),
    ],
)
def test_a_wrong_definition_is_refused(text, error):
    Path("app.toml").write_text(f'[services.web]\ncommand = "x"\n{text}')
    with pytest.raises(q.QuorateError, match=error):
        q.Server("app.toml")


def test_the_services_decide_the_nodes():
    with pytest.raises(q.UsageError, match="db,worker-1,worker-2"):
        q.Cluster(q.Server(services=APP), nodes=2)


@slow
@pytest.mark.parametrize(
    ("policy", "code", "restarts", "verdict"),
    [
        ("no", 1, 0, "violated"),
        ("on-failure", 1, 3, "ok"),
        ("on-failure", 0, 0, "unknown"),
        ("on-failure:2", 1, 2, "violated"),
        ("always", 0, 3, "ok"),
    ],
)
def test_restart_policies(policy, code, restarts, verdict):
    result = run("sleep 9", {"db": {"command": f"sleep 3; exit {code}", "restart": policy}})
    assert (result.workload["restarts"].get("db", 0), result.verdicts["no-exception"]) == (restarts, verdict)
    assert ("db exited by itself" in str(result)) == bool(restarts)


def test_a_service_that_always_exits_is_never_ready():
    result = run(
        "true", {"db": {"command": "echo Error: no key; exit 1", "restart": "always", "start_timeout": 2}}
    )
    assert result.verdict == "unknown" and "exited 5 times" in str(result) and "no key" in str(result)


def test_plans_and_calls_take_names():
    with q.Cluster(q.Server(services={**APP, "primary": IDLE}, test="true")) as c:
        c.apply(q.Plan().crash("worker", at=1).cut("db-1", "worker", at=2).pause("primary", at=3))
        c.loss(1, from_="test", to="worker-2")
        c.pause("primary")
        with pytest.raises(q.NotFoundError, match="no host 'worker-3'; the hosts are db, primary, worker-1"):
            c.crash("worker-3")
        assert steps(c.check()) == [
            *(
                "crash worker-1",
                "crash worker-2",
                "cut between db and worker-1",
                "cut between db and worker-2",
            ),
            *("pause primary", "loss from c1 to worker-2", "pause primary"),
        ]


def test_n1_is_refused_with_the_fixture_too():
    with Clusters(1)(q.Server(**IDLE), nodes=2) as c, pytest.raises(q.ArgumentError, match='2 or "host:n1"'):
        c.apply(q.Plan().crash("n1"))


def test_a_name_that_could_mean_two_hosts_is_refused():
    typed = q.Plan().crash("n1")
    with q.Cluster(q.Server(**IDLE), nodes=2) as c:
        for plan in (typed.heal(), typed.crash("n2"), typed + q.Plan().crash("n2"), q.Plan().heal() + typed):
            with pytest.raises(q.ArgumentError, match='write 2 or "host:n1"'):
                c.apply(plan)
        for number, name in enumerate(["n0", "n1"], 1):
            with pytest.raises(q.ArgumentError, match=f'write {number} or "host:{name}"'):
                c.pause(name)
        with pytest.warns(UserWarning, match='the host n1.*"host:n1"'):
            c.pause("n2")
        c.apply(q.Plan().crash("host:n1"))
        assert steps(c.check()) == ["pause n1", "crash n1"]
    with pytest.raises(q.ArgumentError, match='write 2 or "host:n1"'):
        q.campaign(q.Server(**IDLE, test="true"), 1, nodes=2, plan=typed)
    with pytest.raises(q.ArgumentError, match='write 2 or "host:n1"'):
        q.sweep(q.Server(**IDLE, test="true"), seeds=1, nodes=2, plan=typed, measure=["messages"])
    assert typed == q.Plan().crash(1) and "n1" not in typed.to_json()


def test_n1_keeps_its_meaning_in_a_stored_plan_or_as_the_first_name():
    Path("plan.json").write_text('{"directives": [{"at": 0, "do": "crash", "node": "n1"}]}')
    for plan in (q.Plan.load("plan.json"), Path("plan.json").read_text()):
        with q.Cluster(q.Server(**IDLE), nodes=2) as c:
            with pytest.warns(UserWarning, match='the host n0.*"host:n1"'):
                c.apply(plan)
            assert steps(c.check()) == ["crash n0"]
    with q.Cluster(q.Server(**IDLE), nodes=2, node_names="n1,n2") as c:
        c.crash("n1")
        assert steps(c.check()) == ["crash n1"]


@slow
def test_lua_refuses_n1_except_in_a_stored_plan():
    run_lua("""
        local q = require "quorate"
        local server = q.server { command = "sleep 99", test = "true" }
        local typed = q.plan():crash("n1"):crash("n2")
        local c <close> = q.cluster { server, nodes = 2 }
        for _, act in ipairs {
           function() return c:crash("n1") end,
           function() return c:apply(q.plan():heal() .. typed) end,
           function() return q.campaign { protocol = server, seeds = 1, nodes = 2, plan = typed } end,
        } do
           local _, why = pcall(function() assert(act()) end)
           assert(why:find('write 2 or "host:n1"'), why)
        end
        assert(c:apply(q.plan.from_json '[{"at": 0, "do": "crash", "node": "n1"}]'))
        assert(c:check().directives[1].says == "crash n0")
    """)


@slow
def test_the_nemesis_keeps_to_its_services():
    result = run("sleep 20", nemesis="kill-worker,pause-db,loss-db", nemesis_interval=1, time_limit=20)
    assert set(steps(result)) == {"crash worker-1", "crash worker-2", "pause db", "loss from db"}
    with pytest.raises(q.NotFoundError, match="db,worker-1"):
        run("true", nemesis="kill-web")


@slow
def test_kill_all_takes_a_service():
    def crashes(services):
        result = run("sleep 9", services, nemesis="kill-all-worker", nemesis_interval=1, time_limit=9)
        at = {}
        for fault in result.workload["faults"]:
            at.setdefault(fault["start"], []).append(fault["says"])
        return {tuple(sorted(says)) for says in at.values()}, "right after" in str(result)

    both = {("crash worker-1", "crash worker-2")}
    writer = {**IDLE, "command": "while sleep 0.1; do echo >> {folder}/log; done", "replicas": 2}
    assert crashes({"db": IDLE, "worker": {**IDLE, "replicas": 2}}) == (both, False)
    assert crashes({"db": IDLE, "worker": writer}) == (both, True)
    assert crashes({"all-worker": IDLE, "worker": IDLE})[0] == {("crash all-worker",)}


@slow
def test_only_the_service_with_a_leader_has_followers():
    services = {"app": {**IDLE, "replicas": 3}, "db": {**IDLE, "replicas": 2, "leader": "echo db-2"}}
    result = run("for i in 1 2 3 4; do quorate-fault crash follower for=1; sleep 2; done", services)
    assert [fault["nodes"] for fault in result.workload["faults"]] == [[4]] * 4


def test_the_test_crashes_a_service_and_waits_for_it():
    test = "quorate-fault crash worker-2 disk=lost; quorate-fault wait_ready timeout=2 || date +%S;"
    test += "(sleep 3; quorate-fault restart worker) & "
    test += "env -i /bin/sh -c 'quorate-fault wait_ready worker'; date +%S"
    result = run(test)
    assert finds_nothing(result) and not caveat(result), result
    late = "quorate-fault: worker-2 is not ready after 2 s: it has crashed; restart it first"
    assert log("test").splitlines() == [late, "03", "07"]
    assert steps(result) == ["crash worker-2", "restart worker-1", "restart worker-2"]


@slow
@pytest.mark.parametrize(
    "words",
    [
        "",
        "crash",
        "crash dbb",
        "crsh db",
        "crash db --for 1",
        "crash leader",
        "add",
        "crash test",
        "wait_ready random",
    ],
)
def test_a_refused_fault_is_neither_a_pass_nor_a_finding(words):
    assert "refused" in caveat(run(f"quorate-fault {words} || :"), "fault-impossible")
    assert run(f"quorate-fault {words}").verdict == "unknown"


@slow
def test_a_graceful_stop_returns_when_the_node_is_down():
    run("quorate-fault crash db grace=4; date +%S", {"db": {"command": "trap '' TERM; sleep 99"}})
    assert log("test") == "05\n"


@slow
def test_faults_after_the_time_limit_are_healed_before_the_check():
    result = run(
        "sleep 5; quorate-fault crash db", check="quorate-fault wait_ready timeout=0.1", time_limit=1
    )
    assert result.verdicts["check"] == "ok" and not caveat(result) and not caveat(result, "partly-checked")


@slow
def test_the_time_limit_ends_the_faults_of_the_test_only_beside_a_nemesis():
    test = "quorate-fault crash db; sleep 5; ! quorate-fault wait_ready db timeout=0.1"
    result = run(test, check="quorate-fault wait_ready timeout=0.1; date +%S", time_limit=1)
    assert finds_nothing(result) and not caveat(result) and not caveat(result, "partly-checked"), result
    assert log("test").endswith("08\n")  # after the start of db, and the recovery
    result = run(test, time_limit=1, nemesis="pause-worker")
    assert result.verdict == "unknown" and "raise time_limit" in caveat(result, "partly-checked")


@slow
def test_faults_are_healed_although_others_were_still_to_come():
    check = "quorate-fault wait_ready timeout=0.1"
    result = run("quorate-fault crash db; quorate-fault pause db at=30", check=check)
    assert result.verdicts["check"] == "ok", result


@slow
def test_logs_beside_the_users_files_are_hidden_and_replace_nothing():
    Path("logs").mkdir()
    Path("logs/web.log").write_text("mine")
    assert run("ls -A logs").hash == run("ls -A logs").hash and log("test") == "web.log\n"
    with pytest.raises(q.UsageError, match=r"your own web\.log"):
        run("true", {"web": IDLE})
    assert log("web") == "mine"


@slow
def test_the_python_object_has_the_methods_of_a_cluster():
    Path("calls.py").write_text("""if True:
        import quorate as q
        s = q.Services()
        s.partition(["db"], ["worker"])
        s.delay({"uniform": [0.1, 0.2]}, from_="test", for_="1s")
        s.pause("db")
        try:
            s.wait_ready("worker", "db", timeout=1)
        except TimeoutError as error:
            print(error)
        s.restart("db")
    """)
    result = run("python3 calls.py")
    assert steps(result) == ["partition", "delay from c1", "pause db", "restart db"], result
    assert "it is paused" in log("test") and "calls.py:11: UserWarning: 'restart' did nothing" in log("test")
    assert "restart db did nothing" in caveat(result)
    with pytest.raises(q.UnsupportedError, match="quorate test --server"):
        q.Services()


@slow
@pytest.mark.skipif(not shutil.which("node"), reason="needs node")
def test_node_calls_the_command():
    Path("calls.js").write_text(
        "require('child_process').execSync('quorate-fault partition db,worker-1 worker-2')"
    )
    assert "partition db worker-1 | worker-2" in str(run("node calls.js; sleep 1"))


@slow
def test_a_replay_injects_the_fault_once():
    server = q.Server(services=APP, test=CALL + "sleep 3; quorate-fault crash db; echo lost; false")
    found = (
        q.campaign(server, seeds=1, nemesis="pause-worker", nemesis_interval=1, time_limit=8)
        .violations[0]
        .run
    )
    with q.replay(found) as c:
        assert steps(c.check()).count("crash db") == 1 and c.check().hash == found["hash"]
    with q.replay(q.shrink(found)) as c:
        assert steps(c.check()) == ["crash db"] and "raise time_limit" not in str(c.check())


@slow
def test_lua_kills_all_replicas():
    run_lua("""
        local q = require "quorate"
        local idle = { command = "sleep 99", replicas = 2 }
        local server = q.server { services = { web = idle, db = idle }, test = "sleep 2" }
        local c <close> = q.cluster { server, nemesis = "kill-all-db", time_limit = 2 }
        c:load()
        local a, b = table.unpack(c:check().workload.faults)
        assert(a.says == "crash db-1" and b.says == "crash db-2" and a.start == b.start)
    """)


@slow
def test_lua_defines_services():
    run_lua(f"""
        local q = require "quorate"
        local idle = {{ command = "sleep 99", replicas = 2 }}
        local test = [[{CALL} sleep 2; quorate-fault pause db-2]]
        local server = q.server {{ services = {{ web = idle, db = idle }}, test = test }}
        local plan = q.plan():crash("web", {{ at = 1 }})
        local found = q.campaign {{ protocol = server, seeds = 1, plan = plan }}
        assert(not found.violations[1] and found.directives[2].says == "crash web-2")
        assert(found.directives[3].says == "pause db-2")
    """)


@slow
@pytest.mark.parametrize("init", [{}, {"init": "echo once"}])
def test_wait_ready_runs_the_command_again(init):
    db = {"command": "touch up; sleep 2; rm up; sleep 4; touch up; sleep 99", "ready": "test -e up", **init}
    waits = (
        "quorate-fault wait_ready; sleep 2; quorate-fault wait_ready timeout=1 || quorate-fault wait_ready;"
    )
    restart = "quorate-fault crash db grace=20; quorate-fault restart db;"
    assert finds_nothing(run(f"{waits} date +%S; {restart} {waits} date +%S", {"db": db}))
    late = "quorate-fault: db is not ready after 1 s: its command 'ready' does not succeed"
    assert log("test").splitlines() == [late, "06", late, "12"]
    assert log("db").count("once") == len(init)


def test_a_partition_warns_of_the_services_that_it_leaves_out():
    with q.Cluster(q.Server(services={**APP, "web": IDLE}, test="true")) as c:
        with pytest.warns(UserWarning, match="also cuts worker-1, worker-2 off.*`cut web db`"):
            c.partition(["web"], ["db"])
        c.partition(["web", "worker"], ["db"])


@slow
def test_an_isolated_service_does_not_answer_the_test():
    calls = 'for h in db worker-1 worker-2; do timeout 1 bash -c ": </dev/tcp/$h/1" 2>&- || echo $?; done;'
    run(f"quorate-fault isolate worker; {calls} quorate-fault heal; {calls}")
    assert log("test").split() == ["1", "124", "124", "1", "1", "1"]  # refused, or timed out


@slow
def test_the_nemesis_isolates_the_only_service():
    test = "for i in $(seq 20); do timeout 0.2 bash -c ': </dev/tcp/db/1' 2>&- || echo $?; sleep 0.3; done"
    result = run(test, {"db": IDLE}, nemesis="partition-db", nemesis_interval=2, time_limit=6)
    assert set(log("test").split()) == {"1", "124"} and not caveat(result), result


@slow
@pytest.mark.parametrize("kind", ["tcp", "udp"])
@pytest.mark.parametrize(
    ("address", "shared", "ok"), [("127.0.0.1", False, False), ("127.0.0.1", True, True), ("", False, True)]
)
def test_a_loopback_socket_refuses_other_hosts(kind, address, shared, ok):
    Path("web.py").write_text(f"""if True:
        import socket, time
        tcp, udp = socket.create_server(("{address}", 80)), socket.socket(type=socket.SOCK_DGRAM)
        udp.bind(("{address}", 80))
        time.sleep(99)
    """)
    web = {"command": "python3 -S web.py", "ready": "bash -c ': </dev/tcp/localhost/80'"}
    test = f"bash -ec 'exec >/dev/{kind}/web/80; echo; sleep 1; echo'"
    result = checked(q.Server(services={"web": web}, test=test, shared_localhost=shared))
    assert finds_nothing(result) == ok, result
    assert ("listens only on localhost (127.0.0.1:80)" in str(result)) != ok, result


def test_the_help_lists_the_faults():
    result = run("quorate-fault --help 2>&-", {"db": IDLE})
    usage, faults, more = log("test").splitlines()
    assert usage.startswith("usage:") and {"crash", "cut", "isolate"} <= set(faults.split())
    assert more.endswith("services.md.") and not caveat(result, "fault-impossible")


def test_latency_and_loss_reach_the_test_of_a_service():
    run(f"date +%S; quorate-fault loss 1 for=3; {CALL} date +%S", {"db": IDLE}, latency="1s")
    first, second = map(int, log("test").split())
    assert first == 3 and second >= first + 3 + 2


@pytest.mark.parametrize("options", [{"nemesis": "loss"}, {"latency": "50ms"}])
def test_a_fault_that_reaches_no_link_is_a_caveat(options):
    result = checked(q.Server(**IDLE, ready="true", test=CALL + "sleep 4"), nodes=2, time_limit=4, **options)
    assert "reached no link" in caveat(result) and '"c1"' in caveat(result)


@slow
@pytest.mark.parametrize(("leader", "works"), [("false", False), ("[ $(date +%S) -gt 8 ]; echo n0", True)])
def test_a_leader_command_must_work_after_the_recovery(leader, works, capsys):
    fields = {**IDLE, "ready": "true", "test": CALL + "sleep 4", "leader": leader}
    Path("app.toml").write_text("".join(f"{name} = {json.dumps(text)}\n" for name, text in fields.items()))
    flags = ["--nemesis=kill-leader", "--time-limit=4", "--seeds=2", "--jobs=1", "--node-count=2"]
    assert main(["test", "--server=app.toml", *flags]) == 3  # no server answers
    assert ("not even after the recovery" in capsys.readouterr().out) != works


@pytest.mark.slow
@slow(but=["test"])
@pytest.mark.parametrize("host", ["test", "web"])
def test_the_name_of_a_service_leads_to_each_replica(host):
    Path("ask.py").write_text(
        "import _socket as s, time\nfor _ in range(20):\n"
        "    found = s.getaddrinfo(b'worker', 1, type=s.SOCK_STREAM)\n"
        "    print(len(found), found[0][4][0]); s.socket().connect_ex(found[0][4])\n"
    )
    ask = {"test": "sleep 1", "web": ":", host: "python3 -S ask.py"}
    services = {"web": {"command": ask["web"] + "; sleep 99"}, "worker": {**IDLE, "replicas": 3}}
    run(ask["test"], services)
    assert set(log(host).splitlines()) == {f"3 127.1.0.{node}" for node in (2, 3, 4)}


@slow
def test_an_edited_hosts_file_stays():
    assert finds_nothing(run(f"echo 127.1.0.1 mine >>/etc/hosts; {CALL} grep mine /etc/hosts"))


def test_a_service_calls_the_test_back():
    hook = {"command": "until bash -c 'echo paid >/dev/tcp/test/9000'; do sleep 2; done; sleep 99"}
    mock = "import socket; print(socket.create_server(('', 9000)).accept()[0].recv(4))"
    assert run(f'python3 -Sc "{mock}"', {"shop": hook}).verdict == "ok"
    assert log("test") == "b'paid'\n" and "refused" in log("shop")


@pytest.mark.filterwarnings("error")
def test_a_service_that_is_named_like_a_role_restarts_without_a_warning():
    test = CALL + "quorate-fault crash primary; quorate-fault restart primary"
    with q.Cluster(q.Server(services={"primary": IDLE}, test=test), logs="logs", recovery=0) as c:
        c.crash("primary")
        c.restart("primary")
        c.load()
        assert finds_nothing(c.check()) and not log("test")


@slow
def test_a_restart_policy_applies_after_an_io_error():
    db = {"command": "while sleep 0.3; do echo x >>f; sync f; done", "restart": "on-failure:2"}
    result = run("quorate-fault wear db eio=sync for=3; sleep 4", {"db": db})
    assert finds_nothing(result) and result.workload["restarts"] == {"db": 2}


@slow
def test_hints_advise_the_names_of_services():
    result = checked(q.Server(services={"db": IDLE}, test="bash -c ': </dev/tcp/127.1.0.9/1'"))
    assert "name of a service" in result.limits[0] and "service by its name" in result["test"].text


@slow
def test_a_table_that_overrides_the_env_flag_gives_a_warning():
    Path("app.toml").write_text(
        f'test = "{CALL}"\n[services.db]\ncommand = "echo $A; sleep 99"\n'
        "[services.db.environment]\nA = 1\nB = 2"
    )
    flags = ["--server=app.toml", "--env=A=3", "--env=B=2", "--save=logs"]
    python = subprocess.run([sys.executable, "-m", "quorate", "test", *flags], capture_output=True, text=True)
    lua = run_lua('assert(require "quorate".server { file = "app.toml", env = { A = "3" } })')
    assert all("remove A in [services.db.environment]\n" in done.stderr for done in (python, lua))
    assert log("db") == "1\n"
