"""What `make` prints, and that it works in any checkout."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from checkout import ROOT

pytestmark = pytest.mark.linux("make and bash")


def run(*words, cwd=None, **variables):
    plain = {name: value for name, value in os.environ.items() if not name.startswith(("MAKE", "QUORATE"))}
    done = subprocess.run(words, cwd=cwd, env=plain | variables, capture_output=True, text=True)
    return done.returncode, (done.stdout + done.stderr).splitlines()


def test_a_stage_shows_its_log_only_if_it_fails():
    stage = ["bash", ROOT / ".ci/stage", "the core", "sh", "-c"]
    code, [line] = run(*stage, "seq -f '[%g/40] Building' 40")
    assert code == 0 and line.startswith("== the core: 10/40 20/40 30/40 40/40 done")
    assert run(*stage, "echo why; false") == (1, ["== the core:", "why", "== FAILED: the core"])


@pytest.mark.slow
def test_the_last_lines_name_each_failed_test(tmp_path):
    (tmp_path / "test_x.py").write_text("def test_good(): pass\ndef test_bad(): assert 0\n")
    (tmp_path / "CTestTestfile.cmake").write_text("add_test(good true)\nadd_test(bad false)\n")
    runners = ["Python", shlex.join([sys.executable, "-m", "pytest", "-q"]), "C", "ctest", "Mute", "false"]
    alone = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
    code, lines = run(sys.executable, ROOT / "tests/run.py", ".", *runners, cwd=tmp_path, **alone)
    assert code == 1 and lines[-3:] == [
        "FAILED test_x.py::test_bad - assert 0",
        "FAILED bad (Failed)",
        "FAILED Mute: exit code 1; see test-mute.log",
    ]


def test_tests_get_the_signals_that_nohup_ignores(tmp_path):
    script = 'trap "" HUP INT QUIT; exec "$@"'
    runner = [sys.executable, ROOT / "tests/run.py", tmp_path, "X", "grep SigIgn /proc/self/status"]
    assert run("sh", "-c", script, "sh", *runner)[0] == 0
    assert int((tmp_path / "test-x.log").read_text().split()[1], 16) & 0b111 == 0


@pytest.mark.parametrize("apt", [False, True])
def test_without_apt_or_root_the_missing_packages_are_named_once(tmp_path, apt):
    for name in ("bash", "cat"):
        (tmp_path / name).symlink_to(shutil.which(name))
    for name in ("apt-get", "dpkg-query", "id") if apt else ():
        (tmp_path / name).symlink_to(shutil.which("false"))
    install = ["bash", ROOT / ".ci/install-packages", tmp_path / "list"]
    (tmp_path / "list").write_text("# a comment\npresent # true\n")
    assert run(*install, PATH=str(tmp_path)) == (0, [])
    (tmp_path / "list").write_text("present # true\nliba # false\nlibb # command -v b\n")
    code, [why, names] = run(*install, PATH=str(tmp_path))
    assert code == 1 and ("needs root" if apt else "no apt") in why
    assert names.strip() == "apt-get install " * apt + "liba libb"


def test_a_moved_checkout_forgets_its_old_paths(tmp_path):
    folder = tmp_path / "My Projects"
    made = [Path(".venv/pyvenv.cfg"), Path("build/dev/CMakeCache.txt"), Path("tests/x.pyc")]
    for name in [*made, "python/x.py", "build/stamps/system"]:
        (folder / name).parent.mkdir(parents=True)
        (folder / name).touch()
    make = ["make", "-f", ROOT / "Makefile", "-o", "build/stamps/system", "build/stamps/place"]
    assert run(*make, cwd=folder) == run(*make, cwd=folder) == (0, [])
    assert all((folder / name).exists() for name in made)
    folder = folder.rename(tmp_path / "moved")
    assert run(*make, cwd=folder)[0] == 0
    assert not any((folder / name).exists() for name in made) and (folder / "python/x.py").exists()


def test_the_demo_needs_no_package_of_the_tests(tmp_path):
    def commands(target):
        return " ".join(run("make", "--dry-run", f"BUILD={tmp_path}", target, cwd=ROOT)[1])

    demo, tests = commands("demo"), commands("test-c")
    assert "quorate demo" in demo
    assert all(word in tests and word not in demo for word in ("tests/packages.txt", "QUORATE_TESTS=ON"))


@pytest.mark.slow
def test_skipped_comparisons_with_outside_data_are_counted(tmp_path):
    (tmp_path / "CTestTestfile.cmake").write_text('add_test(a echo skipped: needs x in QUORATE_DATA)\n')
    runners = ["C", "ctest --test-dir .", "Python", "echo SKIPPED [3] x.py:1: QUORATE_DATA has no x"]
    code, lines = run(sys.executable, ROOT / "tests/run.py", ".", *runners, cwd=tmp_path)
    assert code == 0 and "outside data: 1 in C, 3 in Python;" in lines[-2]
