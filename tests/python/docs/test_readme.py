"""What the README and the manual show is what happens: their programs are run, and their output compared."""

from __future__ import annotations

import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from lua_support import lua_environment
from manual import API, DOCS, FIRST_CLUSTER, MANUAL, README, blocks, examples, name_of, run_python
from sizes import LONG_FORM

SHOWN = {"readme": README, "failover": FIRST_CLUSTER}  # examples that a page shows with their output


def run(command: list[str], **environment: str) -> str:
    """What a command prints."""
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, env={**os.environ, **environment}, cwd=ROOT
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.parametrize(("example", "page"), SHOWN.items(), ids=list(SHOWN))
def test_python(example: str, page: Path):
    """The first program of the page prints what the page says, to the last digit; so does its file."""
    program, printed = blocks(page, "python")[0], blocks(page, "text")[0]
    assert run([sys.executable, "-c", program]) == printed
    file = (ROOT / f"examples/{example}.py").read_text(encoding="utf-8")
    assert program.replace("\n\n", "\n") in file.replace("\n\n", "\n")


@pytest.mark.parametrize(("example", "page"), SHOWN.items(), ids=list(SHOWN))
def test_lua(example: str, page: Path):
    """The same program in Lua prints the same, except for nil before the reason of an error."""
    printed = blocks(page, "text")[0]
    lua = run(["lua5.4", str(ROOT / f"examples/{example}.lua")], **lua_environment())
    assert re.sub(r"^nil\t(.*)\t[a-z-]+$", r"\1", lua, flags=re.M) == printed


def test_both_scripts_of_the_readme_make_one_run():
    [lua] = blocks(README, "lua")
    assert lua in (ROOT / "examples/readme.lua").read_text(encoding="utf-8")
    printed = run([sys.executable, "-c", blocks(README, "python")[0] + "print(c.hash)"])
    assert run(["lua5.4", "-e", lua + "print(c.hash)"], **lua_environment()) == printed


def test_the_installation_of_the_readme_names_what_a_bare_debian_needs():
    """packaging/prove-source installs Quorate with these tools alone. Debian's pip needs a venv."""
    python = (ROOT / ".python-version").read_text("utf-8").strip()
    [gcc] = re.findall(r"gxx\S*=(\d+)", (ROOT / "packaging/toolchain").read_text("utf-8"))
    assert f"Python {python} and GCC {gcc}" in README.read_text("utf-8")
    environment, pip = blocks(README, "sh")[0].splitlines()
    assert re.fullmatch(r"python3 -m venv (\S+) && \. \1/bin/activate", environment)
    assert pip.startswith("pip install")


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="needs Linux: live clusters")
def test_the_script_of_the_readme_runs_on_processes():
    [live] = re.findall(r"`(runtime=.*?)`", README.read_text("utf-8"))
    program = blocks(README, "python")[0].replace("seed=7", f"seed=7, {live}")
    assert live in program
    assert re.fullmatch(r"(committed .*\n){2}ok\n", run([sys.executable, "-c", program]))


def test_the_calls_of_the_protocols():
    """Each protocol has a row in the README, takes the call in it, and refuses put if the call is another."""
    rows = re.findall(r"\| (\[`.*\(docs/protocols/.*) \| `(.*)` \|$", README.read_text("utf-8"), re.M)
    calls = {name: call for names, call in rows for name in re.findall(r"`([\w-]+)`", names)}
    assert set(calls) == {protocol["name"] for protocol in q.protocols()} - {"null"}
    for protocol, call in calls.items():
        with q.Cluster(protocol, nodes=4) as c:
            eval(call, {"c": c, "k": "key", "v": "value"})
            assert not c.check().violations
            if ".put(" not in call:
                with pytest.raises(q.UnsupportedError):
                    c.client().put("key", "value")


def built(source: Path, folder: Path) -> str:
    """A C program, compiled without a warning against the built library."""
    build = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev"))
    compiler = shutil.which("cc") or shutil.which("gcc")
    if not compiler or not (build / "libquorate.so").exists():
        pytest.skip("no C compiler, or the library is not built")
    warnings = ["-std=c23", "-Wall", "-Wextra", "-pedantic", "-Wconversion", "-Werror"]
    place = [f"-I{ROOT}/core/include", f"-L{build}", f"-Wl,-rpath,{build}"]
    program = str(folder / source.stem)
    run([compiler, *warnings, str(source), *place, "-lquorate", "-o", program])
    return program


@pytest.mark.slow
def test_c(tmp_path: Path):
    """The C example ends in verdicts, and every property is ok."""
    printed = run([built(ROOT / "examples/first_cluster.c", tmp_path)])
    assert printed.count("committed at index") == 2
    verdicts = json.loads(printed[printed.index("{") :])
    assert {p["verdict"] for p in verdicts["properties"]} == {"ok"}


@pytest.mark.slow
def test_c_page(tmp_path: Path):
    """The programs of docs/reference/c-api.md print the output shown below them."""
    page = ROOT / "docs/reference/c-api.md"
    programs, printed = blocks(page, "c"), blocks(page, "text")
    assert len(programs) == len(printed) > 4
    for number, program in enumerate(programs):
        source = tmp_path / f"program{number}.c"
        source.write_text(program)
        assert run([built(source, tmp_path)]) == printed[number]


@pytest.mark.slow
def test_c_of_ones_own_machine(tmp_path: Path):
    """The example runs its nodes as processes of itself, and kills each in turn. Its machine allows what it
    should, and no more.
    """
    assert run([built(ROOT / "examples/rate_limiter.c", tmp_path)]).count(": 5 of 8 requests allowed") == 3


@pytest.mark.slow(but=["README.md", "reference/faults.md"])
@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("page", DOCS, ids=name_of)
def test_pages_run(page: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """The Python blocks of all pages run without an error, and print the `text` block that follows them
    directly, or begin with it if its last line is "...". The short form starts an interpreter only for those
    that define code or start processes.
    """
    monkeypatch.chdir(tmp_path)
    assert [program for program, _ in examples(page)] == blocks(page, "python")
    for program, shown in examples(page):
        if re.search(r"q\.(connect|serve)\(", program):  # it needs nodes by hand, which test_by_hand.py has
            continue
        if not LONG_FORM and not re.search(r"^(class|def) |live|__main__|q\.(fit|play)\(", program, re.M):
            with contextlib.redirect_stdout(io.StringIO()) as output:
                exec(program, {"__name__": "__main__"})
            if pyplot := sys.modules.get("matplotlib.pyplot"):
                pyplot.close("all")
            printed = output.getvalue()
        else:
            done = run_python(program)
            printed = done.stdout
        if shown and shown.endswith("\n...\n"):
            printed = printed[: len(shown) - len("...\n")] + "...\n"
        assert shown is None or printed == shown


def test_every_directive_of_the_plans_page_is_one():
    """The table of docs/reference/faults.md has directives that the core reads, of every verb."""
    page = (ROOT / "docs/reference/faults.md").read_text(encoding="utf-8")
    found = [json.loads(text) for text in re.findall(r"`(\{\"do\".*?\})` \|", page)]
    assert {d["do"] for d in found} == {verb["verb"] for verb in q.verbs()}
    for directive in found:
        q.Plan([{"at": 1, **directive}])


def test_links_and_examples():
    """Every link to a file has its file, and every example is mentioned somewhere."""
    everything = ""
    for page in [*DOCS, *API]:
        text = page.read_text(encoding="utf-8")
        everything += text
        for target in re.findall(r"(?:\]\(|src=\")(?!https?:)([^)#\"]+)", text):
            assert (page.parent / target).is_file(), f"{page.name}: {target}"  # the website has no folders
    for example in (ROOT / "examples").iterdir():
        assert example.name in everything or example.name.startswith((".", "__")), example.name


def test_links_to_headings():
    """Every link to a heading has its heading. test_site.py checks that too, but only after `make site`."""
    others = [ROOT / "CHANGELOG.md", ROOT / "CONTRIBUTING.md", *ROOT.glob("examples/**/*.md")]
    texts = {page.resolve(): page.read_text(encoding="utf-8") for page in [*DOCS, *API, *others]}
    wrong = []
    for page, text in texts.items():
        for file, anchor in re.findall(r"\]\(((?:[\w./-]+\.md)?)#([^)]+)\)", text):
            target = texts.get((page.parent / file).resolve(), "") if file else text
            headings = re.findall(r"^#+ (.*)", re.sub(r"(?ms)^```.*?^```$|\]\(\S*\)", "", target), re.M)
            anchors = [re.sub(r"[^\w -]", "", h).lower().replace(" ", "-") for h in headings]
            if anchor not in anchors and anchors.count(anchor.removesuffix("-1")) < 2:
                wrong.append(f"{page.name}: {file}#{anchor}")
    assert not wrong


def test_each_folder_lists_its_pages():
    """The README has one link for each folder, and the folder's index has one item for each page."""
    indexes = re.findall(r"\((docs/\w+/README\.md)\)", README.read_text("utf-8"))
    assert sorted((ROOT / index).parent for index in indexes) == sorted({page.parent for page in MANUAL})
    for index in (ROOT / index for index in indexes):
        listed = re.findall(r"^(?:\d+\.|-) \[[^]]+\]\(([\w-]+\.md)\)", index.read_text("utf-8"), re.M)
        assert sorted([*listed, index.name]) == sorted(page.name for page in index.parent.glob("*.md"))


def test_the_page_of_raft_lists_every_property():
    """docs/protocols/raft.md names every property."""
    page = (ROOT / "docs/protocols/raft.md").read_text(encoding="utf-8")
    with q.Cluster("raft", seed=1) as c:
        for p in c.check():
            assert f"| `{p.name}` |" in page, p.name


def test_the_changelog_serves_an_upgrade():
    """The newest release begins with its corrections, each break has its step, and no release is missing."""
    _, newest, *others = (ROOT / "CHANGELOG.md").read_text("utf-8").split("\n## ")
    assert newest.startswith(f"{q.__version__} - ")
    parts = dict(part.split("\n", 1) for part in newest.split("\n### ")[1:])
    changes = ["Changes without an error", "Changes with an error"]
    assert list(parts) == ["Corrected wrong results", *changes, "New"]
    for table in re.findall(r"(?:^\|.*\n)+", parts["Changes without an error"], re.M):
        heading, _, *rows = (line.strip("| ").split(" | ") for line in table.splitlines())
        assert heading[-1] == "step" and all(len(row) == len(heading) for row in rows), heading
    for release in re.findall(r"^[\d.]+", (ROOT / "tests/released/releases.txt").read_text("utf-8"), re.M):
        assert release == q.__version__ or re.search(rf"^(\| )?{release} ", "\n".join(others), re.M), release
