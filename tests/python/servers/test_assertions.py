"""The verdict quotes the failed assertion from the real output of each test runner."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from program_support import PROGRAMS, virtual

pytestmark = virtual
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # the server refuses it
GO = "go test -vet=off -count=1 with_go_test.go"
GO_SAYS = "In TestNumbers/counts: with_go_test.go:11: asking | with_go_test.go:14: got 5, want 77"
NODE_SAYS = "Expected values to be strictly equal: | 5 !== 77"
RUNNERS = {
    "unittest": ("python with_python.py", "In test_counts: AssertionError: Lists differ: [5] != [77]"),
    "pytest": ("python -m pytest with_python.py", "::test_counts: AssertionError: Lists differ: [5] != [77]"),
    "go": (GO, GO_SAYS),
    "go-verbose": (f"{GO} -v", GO_SAYS),
    "tap": ("node --test --test-reporter=tap with_node.js", f"In counts: {NODE_SAYS}"),
    "spec": ("node --test --test-reporter=spec with_node.js", f"[ERR_ASSERTION]: {NODE_SAYS}"),
}


@pytest.fixture(autouse=True)
def _with_the_tests(tmp_path, monkeypatch):
    shutil.copytree(PROGRAMS / "assertions", tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)


def record(command, which, got):
    """Runs the test outside the simulator. Returns a command that prints the same."""
    tool, *words = command.split()
    if not shutil.which(tool := sys.executable if tool == "python" else tool):
        pytest.skip(f"this machine has no {tool}")
    env = {**os.environ, "WHICH": which, "GOT": str(got), "LD_PRELOAD": ""}
    env |= {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTHONUNBUFFERED": "1"}
    with Path(f"{which}{got}").open("w") as out:
        assert subprocess.run([tool, *words], env=env, stdout=out, stderr=out, check=False).returncode
    return f"cat {out.name}"


def violation(test):
    server = q.Server(command="sleep 1000", ready="true", test=f"{CALL}{test}; exit 1")
    options = {"nodes": 1, "time_limit": 8, "recovery": 0, "nemesis": "none", "determinism": "skip"}
    return q.campaign(server, seeds=1, **options).violations[0]


def test_the_assertion_of_unittest_is_quoted():
    command, says = RUNNERS["unittest"]
    assert says in violation(record(command, "first", 5)).text


@pytest.mark.slow
@pytest.mark.parametrize("runner", RUNNERS)
def test_shrinking_keeps_the_quoted_assertion_but_not_its_values(runner):
    command, says = RUNNERS[runner]
    whole, shorter, other = (record(command, *how) for how in [("first", 5), ("first", 6), ("second", 5)])
    lasts = "[ $QUORATE_TIME_LIMIT_MS -ge %d ]"
    found = violation(
        f"if {lasts % 8000}; then {whole}; elif {lasts % 2000}; then {shorter}; else {other}; fi"
    )
    assert says in found.text
    with q.replay(q.shrink(found.run)) as c:
        assert says.replace("5", "6") in c.check()["test"].text


@pytest.mark.slow
def test_a_panic_of_go_is_quoted():
    assert "In TestNumbers/counts: panic: got 5, want 77" in violation(record(GO, "panic", 5)).text
