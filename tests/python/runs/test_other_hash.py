"""A replay whose trace differs from that of its file; and the settings of Lua, which prevent that."""

import json
import re
from pathlib import Path

import pytest
import quorate as q
from lua_support import run_lua
from quorate.cli import main

pytestmark = pytest.mark.filterwarnings("default:the replay's trace hash")


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(scope="module")
def run():
    return {**q.campaign("raft", 5, bug="step-down-clears-vote", jobs=1).violations[0].run, "hash": "1"}


def test_another_hash_in_the_same_release_is_an_error(run):
    with pytest.raises(q.FailedError, match="the file was edited"):
        q.replay(run)


@pytest.mark.slow(but=["True-4"])
@pytest.mark.parametrize(("fixed", "code"), [(False, 1), (True, 4)])
def test_the_command_shows_the_new_verdict(run, capsys, fixed, code):
    options = {name: value for name, value in run["options"].items() if name != "bug" or not fixed}
    Path("run.json").write_text(json.dumps({**run, "options": options}))
    assert main(["replay", "run.json"]) == code
    printed = capsys.readouterr()
    assert ("no saved violation" in printed.out) == fixed
    assert (
        printed.out.startswith("unknown" if fixed else "violated") and "second replay agreed" in printed.err
    )


BY_PROCESS = """
import os
import quorate as q
class ByProcess(q.Node):
    def on_propose(self, value, ticket):
        self.note("process", value=os.getpid())
        self.reply(ticket)
def never(run):
    return False
"""


@pytest.mark.slow
def test_the_command_detects_code_that_differs_between_processes(capsys):
    Path("by_process.py").write_text(BY_PROCESS)
    main(["campaign", "--protocol=by_process.py", "--property=never", "--seeds=1", "--events=100"])
    (file,) = Path().glob("*.json")
    file.write_text(json.dumps({**json.loads(file.read_text()), "hash": "1"}))
    assert main(["replay", str(file)]) == 1
    assert "so the code is not deterministic" in capsys.readouterr().err


VOTE = """
local config = { modes = {}, off = true }
%s
return { name = "Vote", config = config, on_propose = function(self, value, ticket)
   if config.modes[1] == "eager" and not config.off then self:decide(1, value .. %s) end
   self:reply(ticket)
end }
"""
VARIANT = """
local q, Vote = require "quorate", require "vote"
Vote.config.modes[1], Vote.config.off = "eager", nil
local found = q.campaign { protocol = Vote, seeds = 1, events = 100, save = "runs" }
Vote.config.off = true
local c = q.replay(found.violations[1].run)
print(c and c:check().verdict, Vote.config.off)
"""


@pytest.mark.slow
def test_lua_restores_its_settings_or_names_them(capfd):
    file = Path("runs/Vote-1.run.json")
    Path("vote.lua").write_text(VOTE % (f"os.remove '{file.as_posix()}' os.remove 'runs'", "''"))
    assert run_lua(VARIANT).stdout.split() == ["violated", "true"]
    assert main(["replay", str(file)]) == 1 and file.exists()
    assert re.search("saved values: .*protocol.config.off was nil and is true", capfd.readouterr().err)
    Path("vote.lua").write_text(VOTE % ("", "''"))
    assert main(["replay", str(file)]) == 3  # with these settings, no node decides
    printed = capfd.readouterr()
    assert re.search("present values: .*protocol.config.off", printed.err)
    assert printed.out.startswith("unknown: the replay used other settings")


def test_lua_is_replayed_twice(capfd):
    count = "os.execute 'echo x>>loads' LOADS = #io.open('loads'):read 'a'"
    Path("vote.lua").write_text(VOTE % (count, "LOADS"))
    run_lua(VARIANT)
    assert main(["replay", "runs/Vote-1.run.json"]) == 1
    assert "so the code is not deterministic" in capfd.readouterr().err


def test_lua_saves_no_password(capfd):
    Path("vote.lua").write_text(VOTE % ("config.api_key = 'hunter2'", "#config.api_key"))
    run_lua(VARIANT)
    assert "hunter2" not in Path("runs/Vote-1.run.json").read_text()
    assert main(["replay", "runs/Vote-1.run.json"]) == 1 and "api_key" not in capfd.readouterr().err


def test_the_command_keeps_the_other_runs_that_lua_removes():
    Path("vote.lua").write_text(VOTE % ("os.remove 'runs/other.run.json'", "''"))
    run_lua(VARIANT)
    (other := Path("runs/other.run.json")).write_text("{}")
    assert main(["replay", "runs/Vote-1.run.json"]) == 1 and other.read_text() == "{}"


@pytest.mark.slow
def test_lua_names_a_hidden_setting_that_it_cannot_restore(capfd):
    Path("vote.lua").write_text(VOTE % ("config.mode = 'safe'", "(#config.mode > 4 and '' or 'other')"))
    run_lua(VARIANT.replace("local found", "Vote.config.mode = '9f86d081884c7d65' local found"))
    assert "9f86" not in Path("runs/Vote-1.run.json").read_text()
    main(["replay", "runs/Vote-1.run.json"])
    printed = capfd.readouterr()
    assert "present values" in printed.err and 'mode was hidden and is "safe"' in printed.err


@pytest.mark.slow
def test_a_replay_of_lua_that_no_longer_raises_is_no_pass():
    """Something that no run file has is the cause of the error."""
    Path("vote.lua").write_text(VOTE % ("", "(io.open 'cause' and error 'bug' or '')"))
    Path("cause").touch()
    run_lua(VARIANT)
    assert main(["replay", "runs/Vote-1.run.json"]) == 1
    Path("cause").unlink()
    assert main(["replay", "runs/Vote-1.run.json"]) == 4


@pytest.mark.slow
def test_lua_workers_get_what_the_script_has_changed_in_a_module():
    Path("vote.lua").write_text(VOTE % ("", "''"))
    done = run_lua(VARIANT.replace("seeds = 1", "seeds = 2, jobs = 2"))
    assert done.stdout.split() == ["violated", "true"] and "another process" not in done.stderr


def test_a_lua_process_that_requires_a_module_again_names_its_other_settings():
    Path("vote.lua").write_text(VOTE % ("config.log = io.tmpfile()", "''"))
    script = VARIANT.replace("seeds = 1", "seeds = 2, jobs = 2").partition("Vote.config.off = true")[0]
    with pytest.raises(AssertionError, match=r"config\.off was nil and is true"):
        run_lua(script)


@pytest.mark.slow
def test_a_lua_replay_in_an_edited_copy_names_the_file_that_it_loads(capfd, monkeypatch):
    Path("vote.lua").write_text(VOTE % ("", "''"))
    run_lua(VARIANT)
    monkeypatch.chdir("runs")
    Path("vote.lua").write_text(VOTE % ("-- fixed", "''"))
    main(["replay", "Vote-1.run.json"])
    assert re.search(r"and not .*runs.vote\.lua", capfd.readouterr().err)
