"""What a run of servers must not hide, overwrite or pass over in silence."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from program_support import virtual
from verdict_support import finds_nothing

pytestmark = virtual
IDLE = {"command": "sleep 1000", "ready": "true"}
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def checked(server, logs="logs", plan=None, **options):
    with q.Cluster(server, seed=1, logs=logs, recovery=1, **options) as c:
        if plan:
            c.apply(plan)
        c.load()
        return c.check()


def test_two_idle_faults_are_a_caveat_of_the_campaign():
    server = q.Server(**IDLE, test=CALL + "sleep 4")
    with pytest.warns(UserWarning, match="only one node"):
        found = q.campaign(server, 1, nodes=1, nemesis="partition,loss", time_limit=4, jobs=1)
    assert "fault-never-happened" in [c.kind for c in found.caveats]


def test_a_partition_of_nodes_that_never_talk_is_a_caveat():
    result = checked(q.Server(**IDLE, test=CALL + "sleep 4"), nodes=2, nemesis="partition", time_limit=4)
    assert "'partition' reached no link" in str(result)


def test_the_parent_of_the_results_shows_the_users_files():
    server = q.Server(**IDLE, test=CALL + "echo $(find .)")
    checked(server, "build/runs/logs", nodes=1)
    assert Path("build/runs/logs/test.log").read_text() == ".\n"
    Path("build/app").touch()
    checked(server, "build/runs/logs", nodes=1)
    assert Path("build/runs/logs/test.log").read_text() == ". ./build ./build/app\n"


def test_the_users_own_merged_log_stays():
    server = q.Server(**IDLE, test=CALL)
    Path("merged.log").write_text("mine")
    with pytest.raises(q.UsageError, match=r"your own merged\.log"):
        checked(server, ".", nodes=1)
    assert Path("merged.log").read_text() == "mine"
    Path("merged.log").unlink()
    assert finds_nothing(checked(server, ".", nodes=1)) and finds_nothing(checked(server, ".", nodes=1))


def test_the_report_has_the_warning_of_a_tests_fault():
    test = CALL + "quorate-fault help; quorate-fault partition web db; sleep 1"
    report = str(checked(q.Server(services={"web": IDLE, "db": IDLE, "cache": IDLE}, test=test)))
    assert "also cuts cache off" in report and "usage" not in report


def test_a_hole_needs_room_on_a_full_disk():
    setup = "truncate -s 64K hole; fallocate -l 64K reserved; head -c 64K /dev/zero >written"
    write = "dd if=/dev/zero of=$f bs=1K seek=9 count=1 conv=notrunc 2>/dev/null || echo $f"
    command = f"sleep 3; for f in hole reserved written; do {write}; done; sleep 99"
    server = q.Server(setup=setup, command=command, ready="true", test=CALL + "sleep 4")
    assert finds_nothing(checked(server, plan=q.Plan().at(1, "fill", node=1), nodes=1))
    assert Path("logs/n0.log").read_text().split() == ["hole"]


def test_an_idle_eio_is_a_caveat_beside_other_faults():
    echo = q.Program(Path(__file__).parents[3] / "examples/programs/python/echo.py")
    result = checked(echo, nodes=1, workload="echo", nemesis="eio,pause", time_limit=2)
    assert "ok, but the nemesis eio made no call fail" in str(result)


@pytest.mark.slow
def test_faults_that_end_early_in_some_seeds_are_a_caveat_of_the_campaign():
    test = "[ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ] || quorate-fault crash db; sleep 5"
    server = q.Server(services={"db": IDLE, "web": IDLE}, test=CALL + test)

    def ended_early(seeds):
        found = q.campaign(server, seeds, nemesis="pause-web", time_limit=2, jobs=1)
        return any("ended early" in c.text for c in found.caveats)

    assert {ended_early(range(seed, seed + 1)) for seed in range(6, 8)} == {True, False}
    assert ended_early(range(6, 8))


def test_the_users_own_test_log_stays():
    server = q.Server(services={"db": IDLE}, test=CALL)
    Path("test.log").write_text("mine")
    for _ in range(2):
        with pytest.raises(q.UsageError, match=r"your own test\.log"):
            checked(server, ".")
    assert Path("test.log").read_text() == "mine"
    Path("test.log").unlink()
    assert finds_nothing(checked(server, ".")) and finds_nothing(
        checked(q.Server(**IDLE, test=CALL), ".", nodes=1)
    )


def test_a_test_log_beside_the_logs_of_a_run_is_not_taken_for_a_result():
    with q.Cluster(q.Server(**IDLE), logs=".", nodes=1) as c:
        c.run(0.1)
    Path("test.log").write_text("mine")
    with pytest.raises(q.ArgumentError, match=r"would replace your own test\.log"):
        checked(q.Server(**IDLE, test=CALL + "echo new"), ".", nodes=1)
    assert Path("n0.log").exists() and Path("test.log").read_text() == "mine"


def test_a_cut_within_a_service_asks_for_two_hosts():
    test = "quorate-fault cut w w || quorate-fault cut w-2 w || quorate-fault cut w-1 w-2; sleep 1"
    result = checked(q.Server(services={"w": {**IDLE, "replicas": 2}}, test=CALL + test))
    first, second = Path("logs/test.log").read_text().splitlines()
    assert "w-1 at both ends" in first and "w-2 at both ends" in second
    assert [row["says"] for row in result.directives] == ["cut between w-1 and w-2"]


def test_a_compose_file_is_refused_with_the_right_format():
    Path("compose.yml").write_text("services:\n  db:\n    command: sleep 9\n")
    with pytest.raises(q.ParseError, match=r"line 1: .* TOML, not YAML"):
        q.Server("compose.yml")


@pytest.mark.parametrize(
    ("test", "hidden"),
    [
        ("ls missing | tee out", "ls exited with code 2"),
        ("echo | (sleep 1; exit 7) 2>&1 | cat | true >&2; echo | cat", "sh exited with code 7"),
        ("x=$(sh -c 'kill -KILL $$' | cat)", "sh exited with code 137"),
        ("yes | head -1; (yes; :) | head -1", None),
        ("(false || true) | cat; echo $(false) | cat; x=$(false) || true", None),
        ("if false | cat | grep x; then false; fi", None),
        ("! bash -eo pipefail -c 'false | cat'", None),
    ],
)
def test_a_failure_that_a_pipeline_hides_is_no_ok(test, hidden):
    result = checked(q.Server(**IDLE, test=CALL + test), nodes=1)
    assert (result.verdicts["test"] == "unknown") == bool(hidden) and (hidden or "") in str(result)


def test_a_campaign_has_the_hidden_failure_of_a_check():
    server = q.Server(**IDLE, test=CALL, check="false | cat")
    found = q.campaign(server, 1, nodes=1, time_limit=2, jobs=1)
    assert "its pipeline hid that sh exited with code 1" in str(found)


UNITTEST = """import unittest
class T(unittest.TestCase):
    def test_a(self): self.skipTest("no database")
    def test_b(self): %s
"""
NODE = "const test = require('node:test'); test('a', t => t.skip()); test('b', t => { %s })"
GO = 'package x; import "testing"; func TestA(t *testing.T) { t.Skip() }; func TestB(t *testing.T) { %s }'
RUNNERS = {
    "pytest": ("x_test.py", UNITTEST, "self.test_a()", "pass", [sys.executable, "-m", "pytest"]),
    "pytest -q": ("x_test.py", UNITTEST, "self.test_a()", "pass", [sys.executable, "-m", "pytest", "-q"]),
    "unittest": ("x_test.py", UNITTEST, "self.test_a()", "pass", [sys.executable, "-m", "unittest"]),
    "tap": ("x.js", NODE, "t.skip()", "", ["node", "--test", "--test-reporter=tap"]),
    "spec": ("x.js", NODE, "t.skip()", "", ["node", "--test", "--test-reporter=spec"]),
    "go": ("x_test.go", GO, "t.Skip()", "", ["go", "test", "-v"]),
}


@pytest.mark.parametrize("skips", [True, False])
@pytest.mark.parametrize(
    "runner", [pytest.param(name, marks=() if name == "unittest" else pytest.mark.slow) for name in RUNNERS]
)
def test_a_suite_that_only_skips_has_a_caveat(runner, skips):
    file, source, skipping, passing, command = RUNNERS[runner]
    if not shutil.which(command[0]):
        pytest.skip(f"there is no {command[0]} here")
    Path(file).write_text(source % (skipping if skips else passing))
    with Path("output").open("w") as output:
        subprocess.run([*command, file], stdout=output, stderr=output, check=True)
    result = checked(q.Server(**IDLE, test=CALL + "cat output"), nodes=1)
    assert finds_nothing(result) and ("all tests were skipped" in str(result)) == skips


@pytest.mark.slow
@pytest.mark.parametrize("service", ["", "services.db."])
def test_a_check_below_the_environment_gets_a_line(service, tmp_path):
    head = f"[{service[:-1]}]\n" if service else ""
    text = (
        f'test = "true"\n{head}command = "sleep 9"\nready = "true"\n[{service}environment]\ncheck = "false"\n'
    )
    line = "'check' is a variable of [environment], so it does not run"
    for definition, says in [(text, True), (f'check = "true"\n{text}', False)]:
        (tmp_path / "app.toml").write_text(definition)
        server = q.Server(tmp_path / "app.toml")
        with q.Cluster(server, nodes=1, time_limit=1) as c:
            assert (line in str(c.check())) == says
        assert (line in str(q.campaign(server, seeds=1, nodes=1, time_limit=1))) == says


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ('[environment]\ncommand = "x"', "needs a 'command'.* is a variable of"),
        ('[environment]\ndiscovery.type = "x"', 'line 2: .* in quotes, "discovery.type"'),
        ("date = 2027-3-1", "put it in quotes"),
        ('start_timeout = "2m"', "ns, us, ms, s, min, h, d or y"),
    ],
)
def test_a_refused_definition_names_the_remedy(text, says, tmp_path):
    (tmp_path / "app.toml").write_text(text)
    with pytest.raises(q.QuorateError, match=says):
        q.Server(tmp_path / "app.toml")


def test_a_refused_fault_names_the_remedy():
    with pytest.raises(q.QuorateError, match="no fault 'fill', but a plan has"):
        q.Cluster(q.Server(command="x", test="x"), nemesis="fill")
    with pytest.raises(q.QuorateError, match=r"without a decimal point, not 2\.0"):
        q.Plan([{"at": 1, "do": "crash", "node": 2.0}])
