"""Programs of all releases still run, and their data still opens: pytest tests/released/promises.py

It needs `make build` and a clone with its history. `make test` does not collect this file.
"""

import functools
import io
import os
import runpy
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
import quorate as q
from checkout import BUILD, ROOT

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from suites import RELEASES, archive  # noqa: E402

HEADER = "core/include/quorate.h"
LUA = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}
# The checks of packaging/prove_wheel.py, with the names of their hashes.
PROOFS = {"first_steps": ("readme", "demo"), "failing_run": ("campaign",), "own_code": ("own",)}
# Stored hashes that this build does not give. Any other difference is a break.
CHANGED = {
    "b4002b4b07adab1c": "0.1.0 and 0.2.0 are older than the first revision",
}


def git(*words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True)


@functools.cache
def files_of(commit: str) -> dict[str, str]:
    """The hash of each file's content, by its path."""
    rows = git("ls-tree", "-r", commit, "examples", "packaging", "tests/scenarios", HEADER).splitlines()
    return {row.partition("\t")[2]: row.split()[2] for row in rows}


def examples() -> list[tuple[str, str]]:
    """Each program once, and none that today's tests run. A C program differs if its header does."""
    found: dict[tuple[str, str], tuple[str, str]] = {}
    for version, (commit, _) in [*RELEASES.items(), ("", ("HEAD", 0))]:
        files = files_of(commit)
        for path, content in files.items():
            if Path(path).parent.name == "examples" and path.endswith((".py", ".lua", ".c")):
                found[content, files[HEADER] if path.endswith(".c") else ""] = version, path.partition("/")[2]
    return [(version, name) for version, name in found.values() if version]


def proofs() -> list[tuple[str, str]]:
    """For each check and its hashes, the last release that has them. Before 0.5.0 a check needs a wheel."""
    found = {}
    for version in list(RELEASES)[list(RELEASES).index("0.5.0") :]:
        text = git("show", f"{RELEASES[version][0]}:packaging/prove_wheel.py")
        for check, names in PROOFS.items():
            found[check, tuple(text.partition(f'"{name}": ')[2][:18] for name in names)] = version, check
    return list(found.values())


@pytest.fixture(scope="session")
def source_of(tmp_path_factory):
    @functools.cache
    def unpack(version: str) -> Path:
        commit, folder = RELEASES[version][0], tmp_path_factory.mktemp(version)
        with tarfile.open(fileobj=io.BytesIO(archive(commit, "README.md", *files_of(commit)))) as tar:
            tar.extractall(folder)
        return folder

    return unpack


def run(folder: Path, *command: object) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(
        words, cwd=folder, env=os.environ | LUA, capture_output=True, text=True, timeout=900
    )
    if done.returncode == 77:
        pytest.skip(done.stdout.rpartition("skipped: ")[2].strip())
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def same_hash(stored: str, printed: str) -> None:
    if stored in CHANGED:
        assert printed != stored, f"{stored} has not changed: remove it from CHANGED"
    else:
        assert printed == stored


def test_names(tmp_path):
    run(tmp_path, sys.executable, HERE / "api.py")


@pytest.mark.parametrize("version", RELEASES)
def test_stored_data(version, tmp_path):
    print(run(tmp_path, sys.executable, HERE / "opens.py", HERE / f"stored/{version}.tar.xz"))


@pytest.mark.parametrize(("version", "name"), examples())
def test_example(version, name, source_of, tmp_path):
    script = source_of(version) / "examples" / name
    if script.suffix == ".c":
        flags = [f"-I{source_of(version)}/core/include", f"-L{BUILD}", f"-Wl,-rpath,{BUILD}"]
        run(tmp_path, "cc", script, *flags, "-lquorate", "-o", "program")
        printed = run(tmp_path, tmp_path / "program")
    else:
        printed = run(tmp_path, "lua5.4" if script.suffix == ".lua" else sys.executable, script)
    correct = printed.partition("if reads do not write back:")[0]  # the register shows a bug there
    assert correct and "violated" not in correct.split()


@pytest.mark.parametrize("version", RELEASES)
def test_the_hash_of_the_scenario(version, source_of, monkeypatch, capsys):
    """With the release's revision."""
    scenario = source_of(version) / "tests/scenarios/same_hash.py"
    monkeypatch.setattr(q, "Cluster", functools.partial(q.Cluster, revision=RELEASES[version][1]))
    runpy.run_path(str(scenario))
    same_hash(scenario.with_suffix(".txt").read_text("utf-8").strip(), capsys.readouterr().out.strip())


@pytest.mark.parametrize(("version", "check"), proofs())
def test_the_hashes_of_a_wheel(version, check, source_of, tmp_path):
    """The README's example and the demo run unchanged. Two campaigns get the release's `draws`."""
    proof = {"__file__": str(file := source_of(version) / "packaging/prove_wheel.py"), "__name__": "proof"}
    exec(file.read_text("utf-8"), proof)
    draws, here = version.rpartition(".")[0], proof["Installation"](tmp_path)
    data = here.data
    here.data = lambda *words, **code: data(*words, *["--draws", draws] * (words[0] == "campaign"), **code)
    proof["OWN"] = proof["OWN"].replace("q.campaign(Echo,", f"q.campaign(Echo, draws={draws!r},")
    proof["same_hash"] = lambda name, printed: same_hash(proof["HASHES"][name], printed)
    proof[check](here)
