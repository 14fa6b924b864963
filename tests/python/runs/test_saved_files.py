"""What saving a run does to earlier files."""

import json
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from quorate.cli import main

CHOOSER = """
import quorate as q
AWS, TOKEN, PASSWORD, LIMIT = "wJalrXUtnFEMI/K7MDENG/bPxRfiCY", {"a": ["it's \\"hidden"]}, "hunter2", 3
class Chooser(q.Node):
    A, B, C, D, E, F, G, H, I = "abcdefghi"
    def on_propose(self, value, ticket):
        if AWS and TOKEN and LIMIT:
            self.decide(1, value)
            self.note("length", value=len(PASSWORD))
        self.reply(ticket)
"""


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def campaign():
    return q.campaign("raft", 5, bug="step-down-clears-vote", jobs=1, save="runs")


def search():
    return q.explore("raft", timeouts=1, crashes=1, bug="vote-before-sync", save="runs")


def kept():
    return {file.name.split(".")[-3]: file.read_text() for file in Path().rglob("*.old*.run.json")}


@pytest.mark.slow(but=["search"])
@pytest.mark.parametrize("save", [campaign, search])
def test_an_edited_run_is_kept_once(save):
    file = Path(save().violations[0].file)
    text = file.read_text()
    run = json.loads(text)
    file.write_text(json.dumps({**run, "hash": "1", "quorate": "0.6.0"}))
    assert "kept" not in str(save()) and not kept()
    edits = [json.dumps(run | edit) for edit in ({"hash": "0"}, {"note": "mine"}, {"violated": []})]
    edits.append("// mine\n" + text)
    names = ["old", "old2", "old3", "old4"]
    for edit, name in zip([*edits, edits[0]], [*names, "old"], strict=True):
        file.write_text(edit)
        assert f"is kept as runs/{file.name.replace('.run', f'.{name}.run')}" in str(save())
        assert file.read_text() == text
    assert kept() == dict(zip(names, edits, strict=True))


@contextmanager
def files_of_at_most(size):
    resource = pytest.importorskip("resource")
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


def test_a_run_that_cannot_be_kept_is_not_replaced():
    file = Path(campaign().violations[0].file)
    file.write_text(mine := file.read_text() + "// mine\n" * 200_000)
    with files_of_at_most(len(mine) // 2):
        found = campaign()
    assert f"a failing run is not saved: runs/{file.name} cannot be written: File too large" in str(found)
    assert file.read_text() == mine and not kept()


def contents():
    return {file: file.read_bytes() for file in Path().rglob("*.json")}


@pytest.mark.parametrize("save", [campaign, search])
def test_a_failed_save_leaves_the_files_as_they_were(save):
    with files_of_at_most(200):
        assert "File too large" in str(save()) and not contents()
    file = Path(save().violations[0].file)
    file.write_text(json.dumps(json.loads(file.read_text()), indent=4))  # the same run in other bytes
    before = contents()
    with files_of_at_most(200):
        assert "File too large" in str(save())
    assert contents() == before


def test_a_failed_save_of_a_violation_keeps_a_file_and_a_link():
    violation = campaign().violations[0]
    Path("file").write_text("mine")
    Path("link").symlink_to("absent")
    for name in "file", "link":
        with files_of_at_most(200), pytest.raises(OSError, match=f"File too large: '{name}'"):
            violation.save(name)
    assert Path("file").read_text() == "mine" and Path("link").is_symlink()


def test_a_failed_shrink_keeps_the_run_that_it_should_replace(capsys):
    file = str(campaign().violations[0].file)
    before = contents()
    with files_of_at_most(200):
        assert main(["shrink", file, "--out", file]) == 2
    assert contents() == before and f"{file}: File too large" in capsys.readouterr().err


def test_a_sweep_says_that_rows_were_not_saved():
    with files_of_at_most(4096):
        found = q.sweep(over={"nodes": [1]}, seeds=400, time=0.5, measure=["messages"], jobs=1, save="rows")
    assert "rows were not saved: File too large" in str(found)


def test_lua_keeps_an_edited_run():
    (file := Path(campaign().violations[0].file)).write_text("mine")
    run_lua("""
        local found = require("quorate").campaign {
           protocol = "raft", seeds = 5, bug = "step-down-clears-vote", jobs = 1, save = "runs" }
        assert(tostring(found):find("is kept as runs/", 1, true))
    """)
    assert kept() == {"old": "mine"} and json.loads(file.read_text())["violated"]


@pytest.mark.slow
def test_shrink_keeps_an_edited_run_unless_it_is_named(capsys):
    shutil.copy(campaign().violations[0].file, "a.run.json")
    assert main(["shrink", "a.run.json"]) == main(["shrink", "a.run.json"]) == 0 and not kept()
    (small := Path("a.small.run.json")).write_text("mine")
    assert main(["shrink", "a.run.json", "--out", str(small)]) == 0 and not kept()
    small.write_text("mine")
    assert main(["shrink", "a.run.json"]) == 0 and kept() == {"old": "mine"}
    assert "is kept as a.small.old.run.json" in capsys.readouterr().err


@pytest.mark.slow
def test_changed_code_keeps_no_file():
    for comment in ("", "# edited"):
        Path("shared_chooser.py").write_text(CHOOSER + comment)
        assert main(["campaign", "--protocol=shared_chooser.py", "--seeds=1", "--events=100"]) == 1
    (file,) = Path().glob("*.json")
    assert main(["shrink", str(file)]) == 0
    with pytest.raises(q.FailedError, match=r"the run file hides has changed \(PASSWORD\)"):
        q.replay({**json.loads(file.read_text()), "hash": "1"})


class StuckOrWrong(q.Node):
    def on_propose(self, value, ticket):
        if len(self.peers) == 4:
            self.decide(1, value)


def test_a_longer_campaign_removes_no_earlier_file():
    found = q.campaign(StuckOrWrong, seeds=6, events=100, jobs=1, save="runs")
    before = set(Path("runs").iterdir())
    assert found.stuck and len(before) == 6
    found = q.campaign(StuckOrWrong, seeds=150, events=100, jobs=1, save="runs")
    assert not any("file" in one for one in found.stuck)
    assert set(Path("runs").iterdir()) == before | {Path(one.file) for one in found.violations[:10]}
