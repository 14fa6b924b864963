"""What README.md shows is what happens: its Python and Lua blocks are run, and their output compared."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q

ROOT = Path(__file__).resolve().parents[2]
README = (ROOT / "README.md").read_text(encoding="utf-8")
DOCS = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*/*.md"))]


def blocks(path: Path, language: str) -> list[str]:
    """The fenced blocks of a page in one language."""
    return re.findall(rf"^```{language}\n(.*?)^```$", path.read_text(encoding="utf-8"), re.M | re.S)


def run(command: list[str], **environment: str) -> str:
    """What a command prints."""
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, env={**os.environ, **environment}, cwd=ROOT
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def lua_environment() -> dict[str, str]:
    """Where Lua finds the sources and the built module; skips where there is none."""
    module = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")) / "lua"
    if not shutil.which("lua5.4") or not (module / "quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    return {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{module}/?.so;;"}


def test_python():
    """The twenty lines print what the README says, to the last digit of the trace hash."""
    [program], [printed] = blocks(ROOT / "README.md", "python"), blocks(ROOT / "README.md", "text")
    assert run([sys.executable, "-c", program]) == printed


def test_lua():
    """The twin prints the same, but for nil before the reason."""
    [printed] = blocks(ROOT / "README.md", "text")
    lua = run(["lua5.4", str(ROOT / "examples/readme.lua")], **lua_environment())
    assert re.sub(r"^nil\t(.*)\t[a-z-]+$", r"\1", lua, flags=re.M) == printed


def built(source: Path, folder: Path) -> str:
    """A C program, compiled without a warning against the built library."""
    build = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev"))
    compiler = shutil.which("cc") or shutil.which("gcc")
    if not compiler or not (build / "libquorate.so").exists():
        pytest.skip("no C compiler, or the library is not built")
    warnings = ["-std=c11", "-Wall", "-Wextra", "-pedantic", "-Wconversion", "-Werror"]
    place = [f"-I{ROOT}/core/include", f"-L{build}", f"-Wl,-rpath,{build}"]
    program = str(folder / source.stem)
    run([compiler, *warnings, str(source), *place, "-lquorate", "-o", program])
    return program


def test_c(tmp_path: Path):
    """The C example ends in verdicts, and every property is ok."""
    printed = run([built(ROOT / "examples/first_cluster.c", tmp_path)])
    assert printed.count("committed at index") == 2
    verdicts = json.loads(printed[printed.index("{") :])
    assert {p["verdict"] for p in verdicts["properties"]} == {"ok"}


def test_c_page(tmp_path: Path):
    """The programs of docs/reference/c-api.md print what stands below them."""
    page = ROOT / "docs/reference/c-api.md"
    programs, printed = blocks(page, "c"), blocks(page, "text")
    assert len(programs) == len(printed) > 4
    for number, program in enumerate(programs):
        source = tmp_path / f"program{number}.c"
        source.write_text(program)
        assert run([built(source, tmp_path)]) == printed[number]


def test_c_of_ones_own_machine(tmp_path: Path):
    """As processes that are this program, each killed in its turn, it allows what it should and no more."""
    assert run([built(ROOT / "examples/rate_limiter.c", tmp_path)]).count(": 5 of 8 requests allowed") == 3


def test_examples_are_the_same():
    """The file under examples/ is the block of the README."""
    assert blocks(ROOT / "README.md", "python")[0] in (ROOT / "examples/readme.py").read_text()


@pytest.mark.parametrize("page", [p for p in DOCS if p.name != "README.md"], ids=lambda p: p.name)
def test_pages_run(page: Path, tmp_path: Path):
    """The Python blocks of the other pages run without an error."""
    for program in blocks(page, "python"):
        if re.search(r"q\.(connect|serve)\(", program):  # it needs nodes by hand, which test_by_hand.py has
            continue
        done = subprocess.run([sys.executable, "-c", program], cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr


def test_every_directive_of_the_plans_page_is_one():
    """The table of docs/guides/plans.md has directives that the core reads, of every verb."""
    page = (ROOT / "docs/guides/plans.md").read_text(encoding="utf-8")
    found = [json.loads(text) for text in re.findall(r"`(\{\"do\".*?\})` \|", page)]
    assert {d["do"] for d in found} == {verb["verb"] for verb in q.verbs()}
    for directive in found:
        q.Plan([{"at": 1, **directive}])


def test_links_and_examples():
    """Every link to a file has its file, and every example is mentioned somewhere."""
    everything = ""
    for page in DOCS:
        text = page.read_text(encoding="utf-8")
        everything += text
        for target in re.findall(r"(?:\]\(|src=\")(?!https?:)([^)#\"]+)", text):
            assert (page.parent / target).exists(), f"{page.name}: {target}"
    for example in (ROOT / "examples").iterdir():
        assert example.name in everything or example.name.startswith((".", "__")), example.name


def test_the_page_of_raft_lists_every_mistake_and_property():
    """docs/protocols/raft.md names every switchable mistake with its property, and every property."""
    page = (ROOT / "docs/protocols/raft.md").read_text(encoding="utf-8")
    for bug in q.bugs("raft"):
        name, broken = bug["name"], bug["property"]
        listed = (ROOT / "docs/guides/shards.md").read_text(encoding="utf-8") if bug["shards"] else page
        assert re.search(rf"^\| `{name}` \|.*\| `{broken}` \|$", listed, re.M), name
    with q.Cluster("raft", seed=1) as c:
        for p in c.check():
            assert f"| `{p.name}` |" in page, p.name
