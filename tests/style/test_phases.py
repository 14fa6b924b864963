"""The summary of each script in .ci tells what passed, what was skipped and what failed.

The workflows run the phases that these scripts have.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

CI = Path(__file__).resolve().parents[2] / ".ci"
WORKFLOWS = CI.parent / ".github/workflows"
pytestmark = pytest.mark.skipif(sys.platform != "linux" or not CI.exists(), reason="needs Linux and .ci")
with_workflows = pytest.mark.skipif(not WORKFLOWS.exists(), reason="the sdist has no workflows")
with_git = pytest.mark.skipif(not shutil.which("git"), reason="needs git")

SCRIPT = """
phase_good() { need bash; echo fine; }
phase_lacking() { need no-such-tool; echo reached; }
phase_bad() {
    printf 'FAILED test_x.py::test_y\\n\\t  3 - test_z (Failed)\\n'; seq 100; false; echo reached
}
phase_silent() { exit 77; }
phase_partial() { whole echo "SKIPPED [2] test_x.py:5: there is no browser"; }
phase_red() { whole bash -c 'echo "SKIPPED [1] test_x.py:5: why"; exit 1'; }
phase_endless() { sleep 1000; }
PHASES=(good lacking bad silent partial red)
"""


def run(
    folder: Path, *names: str, settings: str = "", call: str = 'run_phases "$@"'
) -> tuple[int, dict[str, str], str]:
    """The exit code, the result of each phase, and the summary."""
    script = f'unset MAY_SKIP\nsource "$0"\n{SCRIPT}\n{settings}\nLOGS=logs\n{call}'
    command = ["bash", "-uo", "pipefail", "-c", script, CI / "phases.sh", *names]
    done = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    assert "reached" not in done.stdout
    summary = done.stdout.partition("=== summary")[2]
    return done.returncode, dict(re.findall(r"(?m)^ *\d+ s  (\S+) +(.+)$", summary)), summary


@pytest.mark.slow
def test_all_phases_run_and_failed_tests_are_named_at_the_end(tmp_path):
    code, results, summary = run(tmp_path)
    kinds = [result.partition(":")[0] for result in results.values()]
    assert (code, kinds) == (1, ["ok", "skipped", "FAILED", "FAILED", "skipped", "FAILED"])
    assert "no-such-tool" in results["lacking"] and "there is no browser" in results["partial"]
    assert "test_x.py::test_y" in summary and "test_z" in summary and " 100\n" in summary


@pytest.mark.parametrize(("may_skip", "expected"), [("yes", 0), ("no", 1)])
def test_a_skipped_phase_fails_only_a_release(tmp_path, may_skip, expected):
    code, results, _ = run(tmp_path, "lacking", "good", settings=f"MAY_SKIP={may_skip}")
    assert code == expected and list(results) == ["lacking", "good"]
    assert results["lacking"].startswith("skipped: ") and results["good"] == "ok"


def test_a_phase_that_hangs_fails(tmp_path):
    code, results, _ = run(tmp_path, "endless", settings="PHASES+=(endless) HANGS=0.1")
    assert code == 1 and results["endless"].startswith("FAILED")


@pytest.mark.slow
def test_a_signal_ends_the_script_with_its_phase(tmp_path):
    shown = "echo begun; until grep -q begun shown; do sleep 0.01; done"  # by then, the script awaits signals
    stops = f"export SCRIPT=$$; exec >shown; phase_stops() {{ {shown}; kill $SCRIPT; sleep 1000; }}"
    code, _, _ = run(tmp_path, settings=f"{stops}; PHASES=(stops good)")
    assert code == 130 and "good" not in (tmp_path / "shown").read_text(encoding="utf-8")


def test_phases_run_beside_the_later_ones_and_count_alike(tmp_path):
    meet = "meet() { touch $1; until [[ -e $2 ]]; do sleep 0.01; done; }"  # one after the other, they hang
    phases = f"{meet}; phase_one() {{ meet a b; }}; phase_two() {{ meet b a; }}"
    settings = f"{phases}; PHASES=(good one bad two) BESIDE=(one bad) HANGS=600"
    code, results, summary = run(tmp_path, settings=settings)
    assert (code, results) == (1, {"good": "ok", "one": "ok", "bad": "FAILED: 1", "two": "ok"})
    assert "test_x.py::test_y" in summary


def commit(folder: Path, **files: str) -> None:
    for name, text in {".gitignore": "logs\npassed\nran\n", **files}.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")
    script = "git init -q && git add -A && git -c user.name=t -c user.email=t@t commit -q --allow-empty -m t"
    subprocess.run(script, shell=True, cwd=folder, check=True, capture_output=True)


def phases_that_run(folder: Path, more: str = "") -> str:
    """`code` does not read docs. `all` reads everything."""
    settings = "unread() { [[ $1 != code ]] || echo docs; }; PHASES=(code all) PASSED=passed"
    settings += "; phase_code() { echo code >>ran; }; phase_all() { echo all >>ran; }"
    (folder / "ran").write_text("", encoding="utf-8")
    run(folder, settings=f"{settings}\n{more}")
    return " ".join((folder / "ran").read_text(encoding="utf-8").split())


@with_git
@pytest.mark.slow
def test_a_pass_lasts_until_its_inputs_change(tmp_path):
    commit(tmp_path, **{"docs/page": "1", "core/file": "1"})
    assert [phases_that_run(tmp_path), phases_that_run(tmp_path)] == ["code all", ""]
    for files, expected in [
        ({}, ""),
        ({"docs/page": "2"}, "all"),
        ({"core/file": "2"}, "code all"),
        ({"docs/page": "1", "core/file": "1"}, ""),
        ({"docs2/unknown": "1"}, "code all"),
    ]:
        commit(tmp_path, **files)
        assert phases_that_run(tmp_path) == expected, files
    assert phases_that_run(tmp_path, "export PYTEST_ADDOPTS='-k one'") == "code all"
    (tmp_path / "docs/new").touch()
    assert [phases_that_run(tmp_path), phases_that_run(tmp_path)] == ["all", "all"]


@with_git
@pytest.mark.slow
@pytest.mark.parametrize("end", ["false", "skip why", "echo 2 >file"])
def test_only_a_pass_with_steady_inputs_is_remembered(tmp_path, end):
    commit(tmp_path, file="1")
    phases_that_run(tmp_path, f"PHASES=(code); phase_code() {{ {end}; }}")
    commit(tmp_path, file="1")
    assert phases_that_run(tmp_path) == "code all"


@with_git
@pytest.mark.slow
def test_a_new_date_in_the_changelog_voids_no_pass(tmp_path):
    for text, expected in [
        ("## 1.0.0 - unreleased\nA fix.\n", "code all"),
        ("## 1.0.0 - 2027-01-05\nA fix.\n", ""),
        ("## 1.0.0 - 2027-01-05\nTwo fixes.\n", "all"),
    ]:
        commit(tmp_path, **{"CHANGELOG.md": text})
        assert phases_that_run(tmp_path, "unread() { [[ $1 != code ]] || echo CHANGELOG.md; }") == expected


def soak(folder: Path, turns: int, phases: str) -> tuple[int, list[list[str]], str]:
    """The exit code, the journal and the summary. Each turn moves the clock on by 1,000 s."""
    clock = (
        'eval "real_$(declare -f timed_phase)"; timed_phase() { real_timed_phase $1; ((SECONDS += 1000)); }'
    )
    code, _, summary = run(folder, settings=f"{clock}; PHASES=({phases})", call=f"take_turns {turns}000")
    return (
        code,
        [line.split() for line in (folder / "logs/turns.txt").read_text("utf-8").splitlines()],
        summary,
    )


@pytest.mark.slow
def test_a_soak_goes_on_after_findings_and_continues_where_it_stopped(tmp_path):
    code, journal, summary = soak(tmp_path, 3, "bad good lacking red")
    assert code == 1 and [turn[3] for turn in journal[:2]] == ["bad", "good"] and len(journal) == 3
    code, journal, summary = soak(tmp_path, 6, "bad good lacking red")
    assert [turn[3] for turn in journal if turn[3] != "bad"][:4] == ["good", "lacking", "red", "good"]
    assert len({turn[2] for turn in journal}) == 9
    listed = re.findall(r"(?m)^--- SEED=(\d+) \S+ (\w+);", summary)
    assert listed == [(turn[2], turn[3]) for turn in journal[3:] if turn[3] != "good"]
    assert code == 1 and "test_x.py::test_y" in summary
    assert soak(tmp_path, 1, "good good")[0] == 0


@pytest.mark.parametrize(
    ("turns", "expected"),
    [
        ("", "laws"),
        ("laws 0 600", "a"),
        ("laws 0 600,a 0 100", "b"),
        ("laws 0 600,a 0 100,b 1 2000,laws 0 600", "laws"),
        ("laws 0 600,a 0 100,b 0 2000,laws 1 600", "a"),
    ],
)
def test_the_first_phase_of_a_soak_gets_half_of_the_time(tmp_path, turns, expected):
    (tmp_path / "turns").write_text("".join(f"- - 1 {one}\n" for one in turns.split(",") if one), "utf-8")
    call = "echo === summary $(next_turn turns)"
    assert run(tmp_path, settings="PHASES=(laws a b)", call=call)[2].strip() == expected


def test_an_unknown_name_runs_nothing(tmp_path):
    assert run(tmp_path, "good", "goood") == (2, {}, "")


def phases_of(script: str) -> list[str]:
    text = (CI / script).read_text(encoding="utf-8")
    return sorted(re.search(r"(?m)^PHASES=\(([^)]*)\)", text)[1].split())


@pytest.mark.parametrize("name", ["run", "release", "soak", "platforms"])
def test_a_script_lists_each_of_its_phases(name):
    text = (CI / name).read_text(encoding="utf-8")
    assert phases_of(name) == sorted(re.findall(r"(?m)^phase_(\w+)\(\)", text))
    assert ("MAY_SKIP=no" in text) == (name != "run")


@with_workflows
@pytest.mark.parametrize("name", ["release", "soak", "platforms"])
def test_the_release_workflow_runs_each_phase_or_says_why_not(name):
    comment, _, jobs = (WORKFLOWS / "release.yml").read_text(encoding="utf-8").partition("\nname:")
    named = re.findall(rf"(?m)^ +- \.ci/{name} (.*)", jobs) + re.findall(rf"`\.ci/{name} (.*?)`", comment)
    assert sorted(" ".join(named).split()) == phases_of(name)
    assert "setup-micromamba" in jobs


@with_workflows
def test_the_ci_workflow_runs_all_phases_and_may_skip_none():
    text = (WORKFLOWS / "ci.yml").read_text(encoding="utf-8")
    assert ".ci/run" in re.search(r"command: \[(.*)\]", text)[1].split(", ")
    assert 'MAY_SKIP: "no"' in text and "setup-micromamba" in text
