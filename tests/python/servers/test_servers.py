"""Servers as protocols: descriptions, clients, verdicts, and the tools around them."""

import json
import os
import pickle
import re
import shutil
import sys
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from live_processes import own_things
from lua_support import run_lua
from program_support import PROGRAMS, virtual
from quorate.cli import main

pytestmark = virtual
STORE = 'command = "python3 -S tcp_store.py {folder}"\nclient = "python3 tcp_store.py client"\nready = 7000\n'
SHORT = {"workload": "lin-kv", "nodes": 1, "concurrency": 1, "time_limit": 2, "rate": 20, "recovery": 1}


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    shutil.copy(PROGRAMS / "tcp_store.py", tmp_path)
    Path("store.toml").write_text(STORE)


def checked(server, faults=(), **options):
    with q.Cluster(server, **SHORT | options) as c:
        for fault in faults:
            c.apply(q.Plan([{"do": "crash", "node": 1, "for": 0.1, **fault}]))
        c.load()
        return c.check()


def log_of(server, node="n0", **options):
    with q.Cluster(server, logs="logs", **options) as c:
        c.run(1)
        c.crash(1)
        c.restart(1)
        c.run(1)
    return Path(f"logs/{node}.log").read_text()


@pytest.mark.slow
def test_a_right_server_passes_and_leaves_nothing():
    files, things = set(os.listdir()), own_things()
    result = checked(
        q.Server("store.toml"), nemesis="kill,pause,power", time_limit=20, nemesis_interval=4, rate=9
    )
    assert result.verdict == "ok" and len(result.workload["faults"]) > 2, result
    assert set(os.listdir()) == files
    assert own_things() <= things


@pytest.mark.slow
def test_a_lost_write_is_found_and_replays():
    found = q.campaign(
        q.Server("store.toml", "no-sync"), seeds=3, nemesis="power", nemesis_interval=1, **SHORT
    )
    run = found.violations[0].run
    assert os.path.abspath("tcp_store.py") in run["program"]["hashes"]
    again = q.replay(run).check()
    assert (again.hash, again.verdicts["linearizability"]) == (run["hash"], "violated")
    Path("tcp_store.py").write_text("")
    with pytest.warns(UserWarning, match="has changed"):
        q.replay(run)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaw", "says"),
    [
        ("fragile", "exited with code 1, after a restart"),
        ("hangs", "not ready 60 s after all faults were healed"),
    ],
)
def test_a_server_that_cannot_restart_is_a_finding(flaw, says):
    result = checked(q.Server("store.toml", flaw), nemesis="kill")
    assert result.verdict == "violated" and says in result.violations[0].text


@pytest.mark.slow
def test_a_server_that_only_reads_after_a_fault_does_not_pass():
    result = checked(q.Server("store.toml", "read-only"), nemesis="kill")
    assert (result.verdict, result.verdicts["progress"]) == ("unknown", "unknown")
    assert "no operation changed anything" in str(result)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong", "says"),
    [
        ('self.call("read"', 'self.cal("read"', "AttributeError"),
        ("def write", "async def write", "use a plain def"),
    ],
)
def test_a_slip_in_the_client_accuses_nobody(right, wrong, says):
    store = Path("tcp_store.py")
    store.write_text(store.read_text().replace(right, wrong))
    result = checked(q.Server("store.toml"))
    assert result.verdict == "unknown" and says in result["no-exception"].text


@pytest.mark.slow
@pytest.mark.parametrize(
    "form", ["%s # mine", "%s 2>&1 | cat", "sh -c '%s'", 'sh -c "%s"', "%s\ntrue", "%s & wait"]
)
def test_arguments_cannot_miss_the_server(form):
    with pytest.raises(q.QuorateError, match=r"write \{arguments\} where"):
        q.Server("store.toml", "a", command=form % "echo")
    server = q.Server("store.toml", "a", "b", command=form % "echo {arguments} {{arguments}}" + "\nsleep 9")
    assert log_of(server, nodes=1) == "a b {arguments}\n" * 2


def test_a_server_can_catch_sigint_and_sigquit():
    server = q.Server(command="trap 'echo caught' INT QUIT; kill -INT $$; kill -QUIT $$; sleep 9")
    assert log_of(server, nodes=1) == "caught\n" * 4


def test_a_crash_within_the_setup_repeats_it_on_an_empty_disk():
    result = checked(q.Server("store.toml", setup="mkdir {folder}/data; sleep 3"), [{"at": 1}])
    assert result.verdict == "ok" and result.workload["ok"] > 5, result


@pytest.mark.slow
def test_a_setup_that_fails_after_a_wipe_accuses_nobody():
    server = q.Server("store.toml", setup="[ $(date +%S) = 00 ]")
    result = checked(server, [{"at": 1, "disk": "wiped"}])
    assert result.verdict == "unknown" and "setup exited with code 1" in result["no-exception"].text


def test_each_run_begins_on_the_date_of_the_description():
    command = "date -u +%FT%R; sleep 9"
    assert log_of(q.Server(command=command), nodes=1) == "2027-01-15T00:00\n" * 2
    assert log_of(q.Server(command=command, date="2040-02-29"), nodes=1) == "2040-02-29T00:00\n" * 2


@pytest.mark.slow
def test_the_hash_covers_what_a_client_answers():
    store, read = Path("tcp_store.py"), 'self.call("read", key)'
    store.write_text(store.read_text().replace(read, f'({read} or 0) + int(os.environ["MORE"])'))
    assert len({checked(q.Server("store.toml", env={"MORE": more})).hash for more in "01"}) == 2


@pytest.mark.slow
def test_the_command_saves_a_finding_that_shrinks(capsys):
    flags = "--node-count 1 --time-limit 1 --rate 0 --nemesis kill,pause --determinism skip --save out"
    assert main(["test", "--server", "store.toml", *flags.split(), "--", "fragile"]) == 1
    assert "<b>found an old log</b>" in capsys.readouterr().out
    assert "<b>found" not in Path("out/view.html").read_text()
    shrunk = q.shrink(json.loads(Path("out/run.json").read_text()))
    assert [fault["fault"] for fault in q.replay(shrunk).check().workload["faults"]] == ["crash"]


@pytest.mark.slow(but=["fields6-'ready' does not succeed"])
@pytest.mark.parametrize(
    ("fields", "says"),
    [
        ({"command": "no-such-server"}, "n0 cannot run its command: install .* no-such-server: not found"),
        ({"command": "echo forked"}, "must stay in the foreground.*Its log ends: forked"),
        ({"command": "python3 -S tcp_store.py {folder} & sleep 1"}, "command .* must stay in the foreground"),
        ({"processes": {"once": "sleep 1"}}, "once .* must stay in the foreground"),
        ({"setup": "echo bad; false; echo more"}, "setup exited with code 1.*Its log ends: bad$"),
        ({"command": "sleep 999"}, "does not listen on port 7000; .* raise start_timeout"),
        ({"ready": "false", "start_timeout": 1}, "'ready' does not succeed"),
        ({"processes": {"twin": "python3 -S tcp_store.py {folder}"}}, "Address already in use"),
        ({"command": "while :; do :; done"}, "n0 computed for 1 s.*raise --watchdog"),
        ({"command": "python3 -Sc 'import ctypes; ctypes.CDLL(None).syscall(206, 0, 0)'"}, "no kernel AIO"),
        ({"client": "echo sorry >&2; exit 4"}, "the client c1 exited with code 4.*sorry"),
        ({"client": "echo hello; sleep 9"}, "the client c1 .*not a JSON object: hello"),
    ],
)
def test_a_wrong_description_is_explained_and_accuses_nobody(fields, says):
    result = checked(q.Server("store.toml", **fields), watchdog=1)
    assert result.verdict == "unknown"
    assert re.search(says, result["no-exception"].text) and "real-time" not in str(result)


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ("", "needs a 'command'"),
        ('comand = "x"', "bad.toml: .*did you mean 'command'"),
        ('command = "x"\ndate = "today"', "a day between"),
        ('command = "x {adress}"', "did you mean 'address'"),
        ('command = "x {peers}"\npeer = "{others}"', "'peer' describes one node"),
        ('command = "x"\nready = "80"', "a port without quotes"),
        ('\ncommand = """x\n\n', "line 2: the text has no closing quotes"),
    ],
)
def test_a_malformed_description_is_refused(text, says):
    Path("bad.toml").write_text(text)
    with pytest.raises(q.QuorateError, match=says):
        q.Server("bad.toml")


@pytest.mark.parametrize("options", [{"real_time": True}, {"files": "shared"}, {"resend_after": 1}])
def test_what_a_server_cannot_have_is_refused(options):
    with pytest.raises(q.UnsupportedError, match=f"leave out {next(iter(options))}"):
        q.Cluster(q.Server("store.toml"), **SHORT, **options)


def test_a_workload_needs_a_client():
    with pytest.raises(q.QuorateError, match="no 'client'"):
        q.Cluster(q.Server(command="true"), **SHORT)


@pytest.mark.slow
def test_placeholders_and_a_setup_that_runs_once():
    server = q.Server(
        env={"PLACE": "{number}/{count}"},
        setup="echo $PLACE {first} >> {folder}/note",
        command="x=y; echo $(cat {folder}/note) {others} {{name}} ${x} '{\"a\": 1}'; sleep 9",
        peer="{name}={address}",
        separator="+",
    )
    assert log_of(server, nodes=3) == '1/3 127.1.0.1 n1=127.1.0.2+n2=127.1.0.3 {name} y {"a": 1}\n' * 2


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_texts_of_several_lines_are_those_of_toml(encoding):
    tomllib = pytest.importorskip("tomllib")
    text = "command = 'printf %s \"$A|$B\"; sleep 9'\n[environment]\n"
    text += 'A = """\na \\  \n\n  b\n\n""c\\t"""""\n' + "B = '''x\\\n'y''''\n"
    Path("long.toml").write_text(text, encoding, newline="\r\n")
    expected = "|".join(tomllib.loads(text)["environment"].values())
    assert log_of(q.Server("long.toml"), nodes=1) == expected * 2


@pytest.mark.slow
def test_a_variable_with_a_dot_reaches_every_command():
    has = "printenv a.b >&2; "
    commands = {"command": "python3 -S tcp_store.py {folder}", "client": "python3 tcp_store.py client"}
    commands |= dict.fromkeys(("setup", "init", "ready"), "true")
    server = q.Server(env={"a.b": "1"}, **{name: f"set -e; {has}{text}" for name, text in commands.items()})
    assert checked(server, [{"at": 1}]).ok


@pytest.mark.slow
def test_lua_and_a_pickle_run_the_same():
    path = f"{os.path.dirname(sys.executable)}:/usr/bin:/bin"
    server = pickle.dumps(q.Server("store.toml", "no-sync", env={"PATH": path}))
    done = run_lua(f"""
        local q = require "quorate"
        local server = assert(q.server {{ "{Path.cwd()}/store.toml", "no-sync",
            env = {{ PATH = "{path}" }} }})
        local c <close> = q.cluster {{ server, {", ".join(f"{k} = {v!r}" for k, v in SHORT.items())} }}
        assert(c:load())
        print(c:check().hash, c:check().verdict)
    """)
    os.chdir("/")
    assert done.stdout.split() == [checked(pickle.loads(server)).hash, "ok"], done.stderr


@pytest.mark.skipif(not shutil.which("etcd"), reason="this machine has no etcd")
def test_one_short_seed_of_etcd():
    options = {"nodes": 3, "concurrency": 3, "time_limit": 8, "rate": 10, "recovery": 5}
    result = checked(q.Server(ROOT / "examples/servers/etcd.toml"), nemesis="partition,power", **options)
    assert result.verdict == "ok" and result.workload["ok"] > 5, result


@pytest.mark.slow
@pytest.mark.parametrize("rate", [15, 150])
@pytest.mark.parametrize(("disk", "verdict"), [("wiped", "violated"), ("kept", "ok")])
def test_a_loss_shows_although_clients_have_left_its_key(rate, disk, verdict):
    crash = {"at": 0.9, "for": 5, "disk": disk}
    assert checked(q.Server("store.toml"), [crash], rate=rate).verdict == verdict


@pytest.mark.slow
def test_a_key_that_nobody_can_read_after_the_faults_is_no_pass():
    result = checked(q.Server("store.toml", "stingy"), [{"at": 1.5}], rate=150)
    assert result.verdict == "unknown" and "no node answered a read of key 0" in str(result)
    assert "JSONDecodeError" in result["linearizability"].text


@pytest.mark.slow
def test_an_unreadable_key_hides_no_loss_of_a_later_key():
    crash = {"at": 1.9, "for": 5, "disk": "lost"}
    assert checked(q.Server("store.toml", "stingy", "no-sync"), [crash], rate=300).verdict == "violated"


def test_a_daemon_that_has_ended_is_gone_at_once():
    command = "pid=$(sleep 99 >&2 & echo $!); kill $pid; sleep 0.1\n"
    command += "kill -0 $pid 2>/dev/null || [ -e /proc/$pid ] || echo gone; sleep 9"
    assert log_of(q.Server(command=command), nodes=1) == "gone\n" * 2


@pytest.mark.slow
def test_a_probe_that_hangs_is_tried_again():
    ready = "[ -e tried ] || { : >tried; sleep 999; }"
    assert checked(q.Server("store.toml", ready=ready)).verdict == "ok"


@pytest.mark.slow
def test_a_tool_of_the_client_may_print():
    store = Path("tcp_store.py")
    store.write_text(store.read_text().replace("self.socket = ", 'os.system("echo OK"); self.socket = '))
    assert checked(q.Server("store.toml"), logs="logs").verdict == "ok"
    assert Path("logs/c1.log").read_text() == "OK\n"


def test_a_server_may_signal_its_group():
    command = """sh -c 'trap "echo caught" HUP TERM; sleep 0.1; kill -HUP 0; kill 0; sleep 9'"""
    server = q.Server(command=command, processes={"other": "sleep 0.5; echo lives; sleep 9"})
    assert log_of(server, nodes=1) == "caught\ncaught\nlives\n" * 2


@pytest.mark.slow
@pytest.mark.parametrize(("read", "refused"), [('{}["value"]', True), ("self.socket.recv(1)", False)])
def test_a_client_that_can_never_read_accuses_nobody(read, refused):
    store = Path("tcp_store.py")
    store.write_text(store.read_text().replace('self.call("read", key)', read))
    result = checked(q.Server("store.toml"), request_timeout=0.1)
    assert result.verdict == "unknown" and "the client may be wrong" in result["progress"].text
    assert bool(re.search(r"\d+ timed out", str(result))) != refused


def test_our_notes_do_not_hide_the_last_line_of_a_server():
    command = "[ ! -e {folder}/log ] || { echo opening; echo quorate: a note; exit 1; }\n"
    server = q.Server("store.toml", command=command + "python3 -S tcp_store.py {folder}")
    assert checked(server, nemesis="kill", rate=0)["no-exception"].text.endswith("Its log ends: opening")


def test_modes_that_a_server_with_several_users_needs():
    command = "mkdir -p g; chmod 2775 g; mkdir -p g/h; [ -g g/h ]; stat -Lc %a /dev/stderr; sleep 9"
    assert log_of(q.Server(command=command), nodes=1) == "666\n" * 2
