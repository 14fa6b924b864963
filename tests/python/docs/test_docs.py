"""What the pages show can be typed: command lines, cluster files, Lua blocks; option tables are true."""

from __future__ import annotations

import argparse
import re
import runpy
import shlex
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from live_support import ByHand, by_hand, eventually
from lua_support import lua_environment
from manual import DOCS, MANUAL, assert_parses, blocks, command_lines, name_of
from quorate.cli import main, parser
from quorate.remote import node_command

DEPLOY = ROOT / "docs/guides/deploy.md"
LUA = ROOT / "docs/reference/lua.md"


def text(page: Path) -> str:
    return page.read_text(encoding="utf-8")


@pytest.fixture(scope="module")
def arguments() -> argparse.ArgumentParser:
    return parser()


@pytest.mark.parametrize("page", DOCS, ids=name_of)
def test_command_lines_are_ones(page: Path, arguments: argparse.ArgumentParser) -> None:
    """The command line's own parser takes each of them."""
    for line in command_lines(page):
        assert_parses(line, arguments)


def lua(program: str, folder: Path) -> list[str]:
    """The lines that a Lua program prints."""
    done = subprocess.run(
        ["lua5.4", "-e", program], cwd=folder, env=lua_environment(), capture_output=True, text=True
    )
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_the_types_of_lua_are_current() -> None:
    """The types for editors match docs/reference/lua.md. If not, run python docs/lua.py."""
    there = text(ROOT / "lua/quorate/reference.meta.lua")
    assert runpy.run_path(str(ROOT / "docs/lua.py"))["meta"]() == there


@pytest.mark.parametrize("name", ["options"])
def test_generated_references_are_current(name: str) -> None:
    """If this fails, run python docs/options.py."""
    written = runpy.run_path(str(ROOT / f"docs/{name}.py"))["page"]()
    current = written == text(ROOT / f"docs/reference/{name}.md")  # pytest's diff of such texts takes minutes
    assert current, f"docs/reference/{name}.md is out of date: run python docs/{name}.py"


def test_the_reference_of_options_names_what_there_is() -> None:
    """Every option has a row with its default, in its section or in the one to which that refers."""
    tables = dict(re.findall(r"^#+ (.*)\n((?:(?!#).*\n)+)", text(ROOT / "docs/reference/options.md"), re.M))
    usual = {one["name"]: one["default"] for one in q.options("raft") if one["section"] == "cluster"}
    for protocol in (protocol["name"] for protocol in q.protocols()):
        for option in q.options(protocol):
            table = tables["Every cluster" if option["section"] == "cluster" else protocol]
            if home := re.search(rf"^As in \[(.*?)\][^.]*`{option['name']}`", table, re.M):
                table = tables[home[1]]
            if option["default"] != usual.get(option["name"], option["default"]):  # its own page says so
                page = text(ROOT / f"docs/protocols/{protocol}.md")
                assert re.search(rf"(?m)^\| `{option['name']}` \|.*\b{option['default']}\b[^|]*\|$", page)
                continue
            assert f"| {option['name']} | {option['default']} |" in table.replace("`", ""), option


def test_the_lua_reference_names_what_there_is(tmp_path: Path) -> None:
    """Every function of the module is in it, and no other; so are the methods of a cluster."""
    functions, cluster = text(LUA).split("### Functions")[1], text(LUA).split("### Cluster\n")[1]
    named = set(re.findall(r"^\| `q\.([\w.]+)\(", functions.split("\n### ")[0], re.M))
    there = lua(
        """local q = require "quorate"
        for name, value in pairs(q) do
           if type(value) == "function" or (getmetatable(value) or {}).__call then print(name) end
           for inner in pairs(type(value) == "table" and value or {}) do print(name .. "." .. inner) end
        end""",
        tmp_path,
    )
    assert named == set(there)
    methods = re.findall(r"^\| `(\w+)\(", cluster.split("\n### ")[0], re.M)
    assert {"propose", "check", "transaction"} <= set(methods)
    asked = " ".join(f'assert(c.{name}, "{name}")' for name in methods)
    lua(f'local q = require "quorate" local c <close> = q.cluster {{}} {asked}', tmp_path)


def test_lines_fit_a_screen() -> None:
    """Lines have at most 128 characters, except in tables."""
    for page in MANUAL:
        long = [line for line in text(page).splitlines() if len(line) > 128 and not line.startswith("|")]
        assert not long, f"{page.name}: {long[0]}"


@pytest.mark.slow
@pytest.mark.parametrize("page", MANUAL, ids=name_of)
def test_lua_blocks_run(page: Path, tmp_path: Path) -> None:
    """They print what follows --> in them. The README's are compared elsewhere; connect() needs nodes."""
    for program in blocks(page, "lua"):
        if "q.connect(" not in program:
            shown = re.findall(r"--> (.*)$", program, re.M)
            assert lua(program, tmp_path)[: len(shown)] == shown


def test_the_cluster_file_is_one(tmp_path: Path) -> None:
    """keygen, check and format accept the file as printed, except for its data folder."""
    [file] = blocks(DEPLOY, "toml")
    written = tmp_path / "cluster.toml"
    written.write_text(file.replace("/var/lib/quorate", str(tmp_path / "data")), encoding="utf-8")
    try:
        assert len(q.keygen(written)) == 4
        done = subprocess.run(node_command("format", written, 1), capture_output=True, text=True)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    assert done.returncode == 0, done.stderr
    program = node_command("format", written, 1)[0]
    assert subprocess.run([program, "check", str(written)]).returncode == 0


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path)


@pytest.mark.slow
def test_nodes_by_hand_as_the_page_uses_them(
    hand: ByHand, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The page's blocks run in order: the commands, Python, Lua. Also checks how long clients wait when a
    leader fails.
    """
    monkeypatch.chdir(hand.folder)
    monkeypatch.setenv("QUORATE_KEY", "keys/alice.key")  # this cluster has more clients than the page's
    with hand.connect() as r:
        r.wait_leader()
    use = text(DEPLOY).split("## Using it")[1].split("\n## ")[0]
    [commands] = re.findall(r"^```sh\n(.*?)^```$", use, re.M | re.S)
    for line in commands.splitlines():
        words = shlex.split(line, comments=True)[1:]
        assert main(words) == 0, line
    assert "n3 stops" in capsys.readouterr().out
    assert eventually(lambda: hand.running[3].poll() is not None)
    hand.start(3)
    with hand.connect() as r:
        assert eventually(lambda: all(n.up for n in r.status().nodes) and r.leader)
    programs = [p for p in blocks(DEPLOY, "python") if "q.connect(" in p]
    assert len(programs) == 2
    for program in programs:
        done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        assert re.search(r": [1-9]\d* ok, ", done.stdout), done.stdout  # on a busy host some time out
    [lua] = blocks(DEPLOY, "lua")
    done = subprocess.run(["lua5.4", "-e", lua], env=lua_environment(), capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_the_unit_is_one(tmp_path: Path) -> None:
    """systemd knows every line of it; the program is the one that was built."""
    if not shutil.which("systemd-analyze"):
        pytest.skip("no systemd-analyze")
    try:
        program = node_command("run", "x", 1)[0]
    except q.QuorateError as error:
        pytest.skip(str(error))
    unit = text(ROOT / "examples/quorate@.service").replace("/usr/local/bin/quorate-node", program)
    (tmp_path / "quorate@.service").write_text(unit, encoding="utf-8")
    (tmp_path / "wrong@.service").write_text(unit.replace("UMask", "Umask"), encoding="utf-8")

    def said(name: str) -> str:
        command = ["systemd-analyze", "verify", str(tmp_path / f"{name}@1.service")]
        return subprocess.run(command, capture_output=True, text=True, check=False).stderr

    assert "quorate@" not in said("quorate") and "Umask" in said("wrong")
