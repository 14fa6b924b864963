"""A verdict quotes the evidence that belongs to it, and a slow test says why."""

import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from program_support import virtual
from verdict_support import finds_nothing

pytestmark = [virtual, pytest.mark.slow]
IDLE = {"command": "sleep 1000", "ready": "true"}
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "
PYTEST = f"PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 {sys.executable} -m pytest"


@pytest.fixture(autouse=True)
def _in_a_new_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checked(server, **options):
    with q.Cluster(server, **{"time_limit": 3, "recovery": 0} | options) as c:
        c.load()
        return c.check()


def script(source):
    Path("main.py").write_text(source)
    return "python3 -S main.py"


@pytest.mark.parametrize("flags", ["-qq", "-qq -s", "--color=yes"])
@pytest.mark.parametrize("chosen", ["skips", "fails", "test"])
def test_a_suite_without_a_pass_has_a_caveat(flags, chosen):
    script("from pytest import *\ndef test_skips(): skip()\ndef test_fails(): xfail()\ndef test_ok(): pass")
    subprocess.run(f"{PYTEST} {flags} -k {chosen} main.py > pytest.txt", shell=True, check=True)
    result = checked(q.Server(**IDLE, test=CALL + "cat pytest.txt"), nodes=1)
    assert ("see test.log" in str(result)) == (chosen != "test")


@pytest.mark.parametrize(
    ("handler", "cause"),
    [
        ("logging.exception('going on')", "no lease"),
        ("raise OSError('two\\nlines')", "OSError"),
        ("logging.exception('cannot go on'); sys.exit('Shutting down')", "IndexError"),
    ],
)
def test_only_an_unhandled_exception_is_the_cause_of_an_exit(handler, cause):
    source = f"import logging, sys, time\ntime.sleep(2)\ntry: [][0]\nexcept: {handler}\nsys.exit('no lease')"
    server = q.Server(command=script(source), ready="true", test="sleep 3")
    assert q.campaign(server, 1, nodes=1, determinism="skip").causes[0]["type"] == cause


def answered_by(expression):
    client = script(f"""import json, sys
for request in map(json.loads, sys.stdin):
    kind = request["type"]
    print(json.dumps(dict({expression}, in_reply_to=request["msg_id"])))""")
    return checked(q.Server(**IDLE, client=client), nodes=1, workload="lin-kv", rate=20)


def test_an_error_belongs_to_its_type_of_request():
    result = answered_by("type='error', code=11, text='bad ' + kind")
    texts = {row["request"]: row["text"] for row in result.workload["request_errors"]}
    assert texts == {kind: f"bad {kind}" for kind in ("read", "write", "cas")}
    assert [row["count"] for row in result.workload["errors"]] == [result.history["operations"]]
    words = result["availability"].text.split()
    assert words[-2:] == ["bad", words[1]]


def test_a_violation_names_what_it_contradicts():
    result = answered_by("{'type': 'write_ok'} if kind == 'write' else {'type': 'error', 'code': 20}")
    assert "It contradicts: write(" in result["linearizability"].text


def test_each_violated_property_has_its_text_and_safety_comes_first():
    class Mute(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            pass

    def safe(run):
        raise AssertionError("the replicas differ")

    first, second = str(q.campaign(Mute, 1, nodes=2, properties=[safe]).violations[0]).splitlines()[:2]
    assert "the replicas differ" in first and second.startswith("  progress: ")


def test_a_failed_test_names_a_replica_that_was_down():
    test = "quorate-fault crash web-2; bash -c ': </dev/tcp/web/1'"
    assert "was down (web-2)" in str(checked(q.Server(services={"web": IDLE | {"replicas": 2}}, test=test)))


@pytest.mark.parametrize(("policy", "restarts"), [("on-failure", {"web": 1}), ("no", {})])
def test_a_restart_policy_covers_a_leak(policy, restarts):
    test = CALL + "quorate-fault leak web within=1; sleep 2; quorate-fault wait_ready web timeout=2"
    result = checked(q.Server(services={"web": IDLE | {"restart": policy}}, test=test), time_limit=9)
    assert result.workload["restarts"] == restarts and finds_nothing(result) == bool(restarts)


@pytest.mark.parametrize(("restarts", "idle"), [(1, False), (2, True)])
def test_one_restart_after_a_leak_is_no_idle_fault_if_the_policy_was_faster(restarts, idle):
    test = CALL + "quorate-fault leak web within=1" + restarts * "; sleep 3; quorate-fault restart web"
    result = checked(q.Server(services={"web": IDLE | {"restart": "always"}}, test=test), time_limit=9)
    assert ("never happened" in str(result)) == idle


@pytest.mark.parametrize(("unused", "value"), [("", "a"), (0, 7)])
def test_a_history_as_go_writes_it(unused, value):
    calls = [("get", unused, unused), ("put", value, unused), ("get", unused, value)]
    rows = [
        {
            "Input": {"Op": op, "Key": "k", "Value": given},
            "Output": {"Value": got},
            "Call": i,
            "Return": i + 0.5,
        }
        for i, (op, given, got) in enumerate(calls)
    ]
    history = q.History.parse("\n".join(map(json.dumps, rows)))
    assert history.check("kv", initial=unused).ok
    assert ("--initial ''" in str(history.check("kv"))) == (unused == "")


@pytest.mark.parametrize(("seeds", "log"), [(1, "n0.log"), (2, "seed-7.log")])
def test_a_storm_is_explained_and_ctrl_c_keeps_its_logs(seeds, log):
    command = script("import time\nwhile True: print('retrying\\n' * 99); time.sleep(0.001)")
    Path("s.toml").write_text(f'command = "{command}"\nready = "true"\ntest = "sleep 9999"')
    flags = f"test --server s.toml --node-count 1 --time-limit 9999s --seed 7 --seeds {seeds} --jobs 1"
    with subprocess.Popen(
        [sys.executable, "-m", "quorate", *flags.split()],
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as child:
        cause = child.stderr.readline()
        child.send_signal(signal.SIGINT)
        assert "stopped seed 7 at" in child.stderr.read()
    assert "seed 7 is slow" in cause and "the last: retrying" in cause
    assert child.returncode == 130 and "retrying" in Path("store/test", log).read_text()


def test_a_storm_of_messages_ends_the_run():
    script("""import json, sys
for line in sys.stdin:
    message = json.loads(line)
    if message["src"] == "c0":
        reply = {"type": "init_ok", "in_reply_to": 1}
        print(json.dumps({"src": message["dest"], "dest": "c0", "body": reply}), flush=True)
    other = "n1" if message["dest"] == "n0" else "n0"
    line = json.dumps({"src": message["dest"], "dest": other, "body": {}})
    print(*200 * [line], sep="\\n", flush=True)""")
    storm = q.Program(sys.executable, "-S", "main.py")
    result = checked(storm, workload="echo", nodes=2, delay="1ns", delay_kind="constant")
    assert result.verdict == "unknown" and "an endless exchange of messages" in str(result)


GO_TEST = 'package a\nimport "testing"\nfunc TestSkips(t *testing.T) {t.Skip()}\nfunc TestOk(*testing.T) {}'
JS_TEST = "const test = require('node:test'); test.skip('Skips', () => {}); test('Ok', () => {});"
PY_TEST = "from unittest import TestCase, main\nclass T(TestCase):\n  def testOk(self): pass\nmain()"


@pytest.mark.parametrize(
    ("file", "source", "command", "idle"),
    [
        ("a_test.go", GO_TEST, "go test a_test.go -run {}", "Nothing"),
        ("a_test.go", GO_TEST, "go test a_test.go -json -run {}", "Skips"),
        ("a.js", JS_TEST, "node --test-reporter=spec --test-name-pattern={} a.js", "Skips"),
        ("a.js", JS_TEST, "node --test-reporter=tap --test-name-pattern={} a.js", "Nothing"),
        ("a.py", PY_TEST, "python3 a.py -k {}", "Nothing"),
    ],
    ids=["go", "go-json", "node-spec", "node-tap", "unittest"],
)
def test_other_runners_without_a_pass_have_a_caveat(file, source, command, idle):
    if not shutil.which(program := command.split()[0]):
        pytest.skip(f"needs {program}")
    Path(file).write_text(source)
    for chosen in (idle, "Ok"):
        subprocess.run(f"{command.format(chosen)} > output.txt 2>&1", shell=True, check=chosen == "Ok")
        result = checked(q.Server(**IDLE, test=CALL + "cat output.txt"), nodes=1)
        assert ("see test.log" in str(result)) == (chosen == idle), Path("output.txt").read_text()


def test_a_terminal_shows_the_progress_of_slow_steps(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    Path("s.toml").write_text('command = "while :; do sleep 1; done"\nready = "true"\ntest = "sleep 9999"')
    flags = "test --server s.toml --node-count 1 --time-limit 9999s"
    ours, theirs = os.openpty()
    with subprocess.Popen([sys.executable, "-m", "quorate", *flags.split()], stderr=theirs) as child:
        os.close(theirs)
        shown = os.read(ours, 1000)
        child.terminate()
    os.close(ours)
    assert b"\rseed 1 at " in shown
