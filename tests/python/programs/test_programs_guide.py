"""The commands of the page on the challenges give the verdicts that it says."""

import runpy
import shutil

import pytest
from checkout import ROOT
from program_support import virtual

BENCH = runpy.run_path(str(ROOT / "bench/experiments/challenges.py"))
COMMANDS = {
    BENCH["value_of"](flags, "--bin") + " fails" * fails: (flags, fails)
    for flags, fails in BENCH["commands"]()
}
DURABLE = {"python/raft.py", "python/sqlite_kv.py"}  # of the guide on power cuts; test_disks.py runs them


def test_the_guide_has_a_command_for_each_program():
    examples = BENCH["ROOT"] / "examples/programs"
    scripts = {
        path.relative_to(examples).as_posix()
        for path in examples.glob("*/*.*")
        if path.read_bytes()[:2] == b"#!"
    }
    built = {f"bin/{path.parent.name}" for path in examples.glob("go/*/main.go")}
    assert {name.removesuffix(" fails") for name in COMMANDS} | DURABLE == scripts | built


def case(name):
    flags, fails = COMMANDS[name]
    short = "echo" in flags or "js/wrong_kafka.js" in flags
    return pytest.param(flags, fails, id=name, marks=() if short else pytest.mark.long)


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(("flags", "fails"), [*map(case, COMMANDS)])
def test_a_command_of_the_guide(flags, fails, tmp_path):
    if not shutil.which(tool := BENCH["tool_for"](flags)):
        pytest.skip(f"this machine has no {tool}")
    fewer = (
        ["--seeds", "2" if "--seeds" in flags else "1"] if fails else ["--rate", "20", "--time-limit", "10"]
    )
    code, report = BENCH["run"](flags, tmp_path, *fewer)
    assert (code, report["verdict"]) == ((1, "violated") if fails else (0, "ok")), report
    assert report["verdicts"]["no-exception"] == "ok"
