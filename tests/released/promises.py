"""The last release's programs still run, and the data of all releases still opens.

Run it with pytest. It needs `make build` and a clone with its history. `make test` does not collect
this file.
"""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from checkout import BUILD, ROOT

HERE = Path(__file__).resolve().parent
RELEASES = dict(line.split() for line in (HERE / "releases.txt").read_text("utf-8").splitlines()[1:])
LAST = list(RELEASES.values())[-1]
HEADER = "core/include/quorate.h"
LUA = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True)


def examples() -> list[str]:
    paths = git("ls-tree", "--name-only", LAST, "examples/").splitlines()
    return [path for path in paths if path.endswith((".py", ".lua", ".c"))]


@pytest.fixture(scope="session")
def source(tmp_path_factory):
    folder = tmp_path_factory.mktemp("release")
    git("archive", "-o", str(folder / "source.tar"), LAST, "README.md", "examples", HEADER)
    subprocess.run(["tar", "-xf", "source.tar"], cwd=folder, check=True)
    script = folder / "examples/scheduler.py"  # the changelog's step for TCP without keys
    if "keygen" not in (text := script.read_text("utf-8")):
        script.write_text(text.replace("[cluster]", r"[cluster]\ninsecure = true"), "utf-8")
    return folder


def run(folder: Path, *command: object) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(
        words, cwd=folder, env=os.environ | LUA, capture_output=True, text=True, timeout=900
    )
    if done.returncode == 77:
        pytest.skip(done.stdout.rpartition("skipped: ")[2].strip())
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_names(tmp_path):
    run(tmp_path, sys.executable, HERE / "api.py")


@pytest.mark.parametrize("version", RELEASES)
def test_stored_data(version, tmp_path):
    print(run(tmp_path, sys.executable, HERE / "opens.py", HERE / f"stored/{version}.tar.xz"))


@pytest.mark.parametrize("name", examples())
def test_example(name, source, tmp_path):
    script = source / name
    if script.suffix == ".c":
        flags = [f"-I{source}/core/include", f"-L{BUILD}", f"-Wl,-rpath,{BUILD}"]
        run(tmp_path, "cc", script, *flags, "-lquorate", "-o", "program")
        printed = run(tmp_path, tmp_path / "program")
    else:
        printed = run(tmp_path, "lua5.4" if script.suffix == ".lua" else sys.executable, script)
    correct = printed.partition("if reads do not write back:")[0]  # the register shows a bug there
    assert correct and "violated" not in correct.split()
