"""The commands `test` and `check` as the workload of a server."""

import re
import shutil
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from program_support import PROGRAMS, virtual
from quorate.cli import main
from verdict_support import finds_nothing

pytestmark = virtual
IDLE = {"command": "sleep 1000", "ready": "true", "start_timeout": 5}
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it
STORE = """
command = "python3 -S tcp_store.py {folder}"
test = "python3 -m pytest -k writes"
check = "python3 -m pytest -k kept"
[environment]
PYTEST_DISABLE_PLUGIN_AUTOLOAD = "1"
"""
TESTS = """
import json, os, pathlib, socket, time

def call(*request):
    with socket.create_connection((os.environ["QUORATE_ADDRESS"], 7000), 1) as s:
        s.sendall(json.dumps(request).encode() + b"\\n")
        return json.loads(s.recv(99))

def test_writes():
    pathlib.Path("written").write_text(str(call("write", 0, 7) and 7))
    time.sleep(int(os.environ["QUORATE_TIME_LIMIT_MS"]) / 1000)

def test_kept():
    assert call("read", 0) == int(pathlib.Path("written").read_text())
"""


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checked(test, check=None, **options):
    server = q.Server(**IDLE, test=test, check=check)
    with q.Cluster(server, nodes=2, seed=1, **{"time_limit": 4, "recovery": 1} | options) as c:
        c.load()
        return c.check()


def test_the_check_reads_what_the_test_wrote_after_the_faults():
    test = CALL + "echo $QUORATE_ADDRESSES $QUORATE_TIME_LIMIT_MS >notes; sleep 4"
    result = checked(test, "cat notes; exit 1", nemesis="kill")
    assert result.verdicts == {"no-exception": "ok", "test": "ok", "check": "violated"}
    assert result["check"].text.endswith("code 1. It printed: 127.1.0.1,127.1.0.2 4000")
    assert result.time >= result.workload["faults"][-1]["end"] + 1 and not Path("notes").exists()


def test_a_test_that_no_server_answers_has_checked_nothing():
    result = checked(CALL + "true")
    assert not result.ok and [caveat.kind for caveat in result.caveats] == ["nothing-checked"]
    assert "address and port" in str(result)


def test_no_check_follows_a_failed_test():
    result = checked(CALL + "seq 8; printf 9; exit 2", "true")
    assert result.verdicts == {"no-exception": "ok", "test": "violated"}
    assert result["test"].text.endswith("It printed: 7 | 8 | 9")


def test_a_test_that_ends_early_says_which_faults_it_missed():
    result = checked(CALL + "true", nemesis="kill", time_limit=60)
    assert result.time < 2 and "never happened" in str(result).splitlines()[0]
    assert "the test ended before the faults did" in str(result)


def test_faults_that_were_missed_are_counted_for_the_shown_seed_and_for_all(tmp_path, capsys):
    file = tmp_path / "idle.toml"
    file.write_text(f'command = "sleep 1000"\nready = "true"\ntest = "{CALL}sleep 8"\n')
    flags = "--node-count 1 --time-limit 8 --nemesis kill,stop --nemesis-interval 1 --seeds 3 --jobs 1"
    main(["test", "--server", str(file), "--save", str(tmp_path / "out"), *flags.split()])
    text = capsys.readouterr().out
    count, lines = re.search(
        r"^in this run, (\d+) of \d+ faults never happened\n((?:  .*\n)+)", text, re.M
    ).groups()
    assert int(count) == lines.count("did nothing")
    of_all = [line for line in text.splitlines() if "did nothing" in line and not line.startswith(" ")]
    assert of_all and all(re.search(r"did nothing in (any seed|seed \d)", line) for line in of_all)


@pytest.mark.slow
def test_a_test_may_outlast_the_faults():
    result = checked(CALL + "sleep 8", "sleep 4", nemesis="pause")
    assert finds_nothing(result) and result.time > 12 and result.workload["faults"][-1]["end"] < 5


@pytest.mark.slow(but=["has not ended", "no server"])
@pytest.mark.parametrize(
    ("test", "check", "says"),
    [
        (CALL + "sleep 99", None, "has not ended"),
        (CALL + "true", "sleep 99", "'check' has not ended"),
        (CALL + "no-such-program", None, "install the program"),
        (CALL + "true", "python3 -S no_such_file.py", "could not run its tests"),
        ("true", None, "no server"),
        ("python3 -S -m pytest", None, "No module named pytest"),
        ("python3 -m pytest --no-such-flag", None, "unrecognized arguments"),
        (CALL + "echo import nothing >test_it.py; python3 -m pytest", None, "No module named 'nothing'"),
    ],
)
def test_a_mistake_in_the_test_accuses_nobody(test, check, says):
    result = checked(test, check)
    assert result.verdict == "unknown" and says in result["check" if check else "test"].text, result


@pytest.mark.slow(but=["long"])
@pytest.mark.parametrize(
    ("test", "check", "overdue", "says"),
    [
        ("while sleep 2; do echo on; done", None, "long", "raise --time-limit"),
        ("true", "while sleep 2; do quorate-fault heal; done", "long", "progress: raise start_timeout"),
        (f"while sleep 2; do {CALL} done", None, "hung", "Give its calls timeouts"),
    ],
    ids=["long", "check", "refused"],
)
def test_a_test_that_does_not_end_is_hung_or_long(test, check, overdue, says):
    result = checked(CALL + test, check)
    assert result.verdict == "unknown" and result.workload["overdue"] == overdue and says in str(result)


@pytest.mark.slow
def test_a_test_that_waits_passes_with_a_longer_time_limit():
    assert "or --time-limit if it is meant to wait" in str(checked(CALL + "sleep 90"))
    assert finds_nothing(checked(CALL + "sleep 90", time_limit=100))


@pytest.mark.slow(but=["script"])
@pytest.mark.parametrize("how", ["-Sc 'import waits as w; w.test()'", "-m pytest"], ids=["script", "pytest"])
def test_a_python_test_shows_where_it_waits(how):
    Path("waits.py").write_text(
        "import threading\ndef wait():\n    threading.Timer(999, id).start()\n    threading.Event().wait()\n"
        "def test(): wait()"
    )
    result = checked(f"{CALL} PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 python3 {how} waits.py")
    assert result.workload["overdue"] == "hung"
    assert "/waits.py:4, called from waits.py:5. It printed" in result["test"].text


@pytest.mark.slow
def test_a_hang_shrinks_to_the_fault_that_causes_it():
    command = "python3 -Sc 'import socket, time; s = socket.create_server((\"\", 1)); time.sleep(999)'"
    test = "for i in $(seq 12); do bash -c ': </dev/tcp/{address}/1' || sleep 999; sleep 0.5; done"
    options = {"nodes": 1, "nemesis": "kill,pause", "nemesis_interval": 1, "time_limit": 6}
    (hang,) = q.campaign(q.Server(command=command, test=test), seeds=2, **options).causes
    small = q.shrink(hang["run"])
    assert hang["type"] == "hung" and [step["do"] for step in small["plan"]["directives"]] == ["crash"]
    with q.replay(small) as c:
        assert c.check().hash == small["hash"] and c.check().workload["overdue"] == "hung"
    with pytest.raises(q.QuorateError, match="only hangs"):
        q.shrink(small, "no-exception")


def test_commands_and_workloads_must_fit():
    with pytest.raises(q.QuorateError, match="leave out the workload to run its 'test'"):
        checked("true", workload="lin-kv")
    with pytest.raises(q.QuorateError, match="has the command 'test'"):
        checked(None, workload="test")
    with pytest.raises(q.QuorateError, match="no 'test' for it to follow"):
        checked(None, "true")


@pytest.mark.slow
def test_pytest_finds_a_lost_write_that_replays(capsys):
    shutil.copy(PROGRAMS / "tcp_store.py", ".")
    Path("store.toml").write_text(STORE)
    Path("test_store.py").write_text(TESTS)
    q.Plan([{"at": 0, "on": "reply", "for": 1, "do": "crash", "disk": "lost"}]).save("plan.json")
    words = "test --server store.toml --node-count 1 --time-limit 3 --plan plan.json --determinism skip"
    assert main(words.split()) == 0
    assert main([*words.split(), "--", "no-sync"]) == 1
    assert "In test_store.py::test_kept: AssertionError: assert None == 7" in capsys.readouterr().out
    assert q.replay("store/test/run.json").check().verdicts["check"] == "violated"


@pytest.mark.slow
def test_a_failure_shrinks_and_keeps_the_nodes_that_the_test_may_name():
    server = q.Server(**IDLE, test=CALL + "sleep 1; false")
    found = q.campaign(server, seeds=1, nodes=4, nemesis="pause", time_limit=1, recovery=0)
    small = q.shrink(found.violations[0].run)
    assert small["violated"] == ["test"] and int(small["options"]["nodes"]) == 4


@pytest.mark.slow
def test_lua_runs_all_four_commands():
    done = run_lua(f"""
        local q = require "quorate"
        local server = assert(q.server {{ command = "sleep 99", ready = "true", init = "sleep 1",
            leader = "echo n1", test = [[{CALL} sleep 2]], check = "echo lost; false" }})
        local c <close> = q.cluster {{ server, nodes = 2, nemesis = "pause-leader", time_limit = 2 }}
        assert(c:load())
        print(c:check())
    """)
    assert "pause n1" in done.stdout and "code 1. It printed: lost" in done.stdout, done.stderr


@pytest.mark.parametrize("option", [{"rate": 100}, {"concurrency": 8}])
def test_options_about_requests_give_a_warning(option):
    with pytest.warns(UserWarning, match="rate and concurrency do nothing"):
        checked(CALL, **option)


@pytest.mark.slow
@pytest.mark.parametrize(("chosen", "quoted"), [("test", "test_a: assert 1 == 2"), ("_b", "test_b: OSError")])
def test_the_quoted_reason_is_that_of_the_named_test(chosen, quoted):
    fixture = "import pytest\n@pytest.fixture\ndef broken(): raise OSError\n"
    Path("test_two.py").write_text(fixture + "def test_a(): assert 1 == 2\ndef test_b(broken): pass\n")
    result = checked(f"{CALL} PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 python3 -m pytest -k {chosen}")
    assert quoted in result["test"].text


@pytest.mark.slow
def test_a_replay_says_that_it_ignores_an_edit_of_the_definition():
    file = Path("e.toml")
    file.write_text(f'command = "sleep 99"\nready = "true"\ntest = "{CALL}exit $P"\n[environment]\nP = 1')
    run = q.campaign(q.Server(file), nodes=1, seeds=1, jobs=1).causes[0]["run"]
    file.write_text(file.read_text() + " # a comment changes nothing")
    q.replay(run).close()
    file.write_text(file.read_text().replace("P = 1", "P = 0"))
    with pytest.warns(UserWarning, match="e.toml has changed .* saved definition"), q.replay(run) as c:
        assert c.check().hash == run["hash"] and c.check().verdict == "violated"
    file.unlink()
    q.replay(run).close()
