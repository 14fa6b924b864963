"""The first pages work where readers paste them: in the cells of a notebook, and in a Lua file."""

from __future__ import annotations

import ast
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from checkout import ROOT
from lua_support import lua_environment, run_lua
from manual import blocks, cells, name_of, run_python

START, GUIDES = (sorted((ROOT / "docs" / folder).glob("*.md")) for folder in ("start", "guides"))
LUA = ROOT / "docs/start/lua.md"


def in_a_kernel(sources: list[str], folder: Path) -> list[list[Any]]:
    """Runs consecutive cells, and returns the outputs of each. An exception fails the test."""
    nbformat, nbclient = pytest.importorskip("nbformat"), pytest.importorskip("nbclient")
    pytest.importorskip("ipykernel")
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(source) for source in sources])
    nbclient.NotebookClient(notebook, timeout=300, kernel_name="python3").execute(cwd=str(folder))
    return [cell.outputs for cell in notebook.cells]


@pytest.mark.slow
@pytest.mark.parametrize("page", [page for page in START if cells(page)], ids=name_of)
def test_blocks_run_as_cells(page: Path, tmp_path: Path) -> None:
    """No block warns, and the next cell can use the cluster that a block has made."""
    sources = []
    for block in cells(page):
        sources += [block, "c.status()"] if re.search(r"\bc\.", block) else [block]
    outputs = [output for cell in in_a_kernel(sources, tmp_path) for output in cell]
    assert outputs and not [output for output in outputs if output.get("name") == "stderr"]


@pytest.mark.slow
def test_the_edit_in_a_notebook(tmp_path: Path) -> None:
    """After the class's cell has run again, the campaign uses the edited class."""
    protocol, campaign = cells(ROOT / "docs/guides/debug.md")[0], "q.campaign(Chief, nodes=3, seeds=5)"
    edited = protocol.replace("self.decide", "self.persist(value); self.decide")
    outputs = in_a_kernel([protocol, campaign, edited, campaign], tmp_path)
    before, after = (outputs[i][-1]["data"]["text/html"] for i in (1, 3))
    assert "n1 changes its decision" in before and "no violation" in after


def closed_simulations(block: str) -> list[str]:
    """The simulated clusters that a block closes outside its functions. Those with processes are left out."""
    waiting: list[ast.AST] = [ast.parse(block)]
    opened = []
    while waiting:
        node = waiting.pop()
        if isinstance(node, ast.withitem):
            opened.append(ast.unparse(node.context_expr))
        elif not isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            waiting += ast.iter_child_nodes(node)
    clusters = [call for call in opened if re.match(r"q\.(Cluster|replay)\(", call)]
    return [call for call in clusters if not re.search(r"runtime='live'|files=", call)]


def test_closed_simulations_are_found() -> None:
    looped = "for n in (3, 5):\n    with q.Cluster('raft', nodes=n) as c: pass"
    assert closed_simulations(looped) == ["q.Cluster('raft', nodes=n)"]
    assert closed_simulations("with q.replay(run) as c: pass") == ["q.replay(run)"]
    assert not closed_simulations('with q.Cluster("raft", runtime="live") as c: pass')
    assert not closed_simulations("def test():\n    with q.Cluster('raft') as c: pass")


@pytest.mark.parametrize("page", START + GUIDES, ids=name_of)
def test_simulated_clusters_stay_open(page: Path) -> None:
    """After a `with` block, the reader's next cell would raise ClosedError."""
    assert not [call for block in cells(page) for call in closed_simulations(block)]


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "code"), [("Chief", 1), ("Durable", 0)])
def test_the_commands_of_the_lua_page(protocol: str, code: int, tmp_path: Path) -> None:
    """Both commands find the bug, and pass when the file returns the subclass."""
    lua_environment()  # skips without Lua
    file = tmp_path / "chief.lua"
    file.write_text(blocks(LUA, "lua")[-1].replace("return Chief", f"return {protocol}"), encoding="utf-8")
    for line in blocks(LUA, "sh")[-1].splitlines():
        command = [sys.executable, "-m", *shlex.split(line)]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == code, done.stdout + done.stderr
        assert ("n1 changes its decision in instance 1" in done.stdout) == bool(code)
    script = f'print(require("quorate").cluster {{ protocol = dofile [[{file}]], nodes = 3 }})'
    assert protocol in run_lua(script).stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    ("page", "bug", "fix", "says"),
    [
        ("change", "return True\n\nfound", "return super().may_commit(index)\n\nfound", "may_commit differs"),
        (
            "change",
            "return True\n\n    def on_start",
            "return False\n\n    def on_start",
            "leader-completeness is violated",
        ),
        (
            "explore",
            "def on_start(self):\n        self.votes",
            'durable = ["votes", "decided"]\n    def __init__(self):\n        self.votes',
            "agreement is violated",
        ),
        ("machines", "self.issued += 1", "self.issued = index", "restored from a snapshot"),
        ("specification", "if not self.taken:", "if self.id == 1:", "one-holder is violated"),
    ],
    ids=["counts", "figure-8", "vote", "tickets", "lock"],
)
def test_a_block_runs_before_and_after_the_fix_of_its_bug(page: str, bug: str, fix: str, says: str) -> None:
    [block] = [one for one in blocks(ROOT / f"docs/guides/{page}.md", "python") if bug in one]
    before = run_python(block).stdout
    assert says in before
    after = run_python(block.replace(bug, fix).replace("seeds=1000", "seeds=10")).stdout
    assert after.startswith(("ok", "complete")) and "is violated" not in after
