"""The saved run of a server's own test: it replays, shrinks, and writes its logs."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from program_support import virtual
from quorate.cli import main

pytestmark = virtual
CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "


def fail(test, *flags):
    fields = {"command": "touch mine; sleep 1000", "ready": "true", "test": CALL + test + "; exit 1"}
    Path("app.toml").write_text("".join(f"{k} = {json.dumps(v)}\n" for k, v in fields.items()))
    assert (
        main(["test", "--server=app.toml", "--node-count=1", "--time-limit=8", "--determinism=skip", *flags])
        == 1
    )


@pytest.mark.slow(but=["."])
@pytest.mark.parametrize("save", ["store/test", "."])
def test_a_test_never_sees_the_results(tmp_path, monkeypatch, save):
    monkeypatch.chdir(tmp_path)
    fail("echo sees $(ls -A) only", "--save", save)
    assert main(["replay", f"{save}/run.json", "--save", "again/here"]) == 1
    assert "sees app.toml only" in Path("again/here/test.log").read_text()
    assert Path("again/here/view.html").exists() and list(Path("again").rglob("mine"))


@pytest.mark.slow
def test_a_native_run_does_not_change_a_replay(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("app.py").write_text("import os; print(sorted(os.listdir()), os.path.exists(__spec__.cached))")
    fail(f"{sys.executable} -S -c 'import app'")
    subprocess.run([sys.executable, "-E", "-c", "import app"], check=True)
    Path(".pytest_cache").mkdir()
    assert main(["replay", "store/test/run.json", "--save", "again"]) == 1
    assert Path("again/test.log").read_text() == Path("store/test/test.log").read_text() != ""
    assert Path("__pycache__").exists()


@pytest.mark.slow
def test_shrinking_keeps_the_complaint(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    fail("n=$QUORATE_TIME_LIMIT_MS; [ $n -lt 3000 ] && echo too few || echo twice in $n")
    assert main(["shrink", "store/test/run.json", "--save", "small"]) == 0
    assert 3000 <= int(Path("small/test.log").read_text().partition("twice in ")[2].split()[0]) < 8000


@pytest.mark.parametrize(
    "command", [["test", "--server=app.toml", "--determinism=skip"], ["replay", "out/run.json"]]
)
def test_edited_results_and_own_files_are_kept(tmp_path, monkeypatch, capsys, command):
    monkeypatch.chdir(tmp_path)
    Path("app.toml").write_text(
        f"test = {json.dumps(CALL + 'echo 1234 >report; exit 1')}\n"
        '[services.db]\ncommand = "echo 1234 >/tmp/data; sleep 1000"\nready = "true"'
    )
    assert main(["test", "--server=app.toml", "--determinism=skip", "--save=out"]) == 1
    edited = ["db.log", "merged.log", "test.log", "db.root/tmp/data", "test.files/report"]
    assert all(Path("out", name).exists() for name in edited)
    for name in (*edited, "leader.log", "n0.log", "web.log"):
        Path("out", name).write_text("mine\n")  # of the same size as "1234\n"
    assert main([*command, "--save=out"]) == 1 and "kept as db.old.log" in capsys.readouterr().err
    kept = [name.replace(".", ".old.") for name in (*edited, "leader.log")]
    assert {Path("out", name).read_text() for name in (*kept, "n0.log", "web.log")} == {"mine\n"}
    assert main([*command, "--save=out"]) == 1 and "kept as" not in capsys.readouterr().err
