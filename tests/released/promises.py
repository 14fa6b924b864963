"""The last release's examples and the programs of its manual still run, and the data of all releases opens.

Run it with pytest. It needs `make build` and a clone with its history. `make test` does not collect
this file. A program may print other words and numbers, but not other verdicts than its page shows.
steps.toml has the changelog's step for each program that needs one.
"""

import atexit
import re
import runpy
import shlex
import shutil
import subprocess
import sys
import tempfile
import tomllib
from itertools import groupby
from pathlib import Path

import pytest
import quorate as q
from checkout import BUILD, ROOT
from live_support import by_hand, eventually
from lua_support import lua_environment, run_lua
from manual import assert_parses, blocks, cells, command_lines, examples, run_python
from quorate.cli import parser

HERE = Path(__file__).resolve().parent
RELEASES = dict(line.split() for line in (HERE / "releases.txt").read_text("utf-8").splitlines()[1:])
LAST = list(RELEASES.values())[-1]
STEPS = tomllib.loads((HERE / "steps.toml").read_text("utf-8")).get("step", [])
# After a number, such a word is part of a count: "3 ok".
VERDICT = re.compile(r"(?<![\w=-])(?<!\d )(ok|violated|unknown|complete|stuck)(?![\w=-])")


def unpacked() -> Path:
    """The manual, the examples and the header of the last release, after the steps."""
    folder = Path(tempfile.mkdtemp(prefix="quorate-release-"))
    atexit.register(shutil.rmtree, folder)
    paths = ["README.md", "docs", "examples", "core/include"]
    archive = subprocess.check_output(["git", "archive", LAST, *paths], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
    for step in STEPS:
        text = (file := folder / step["file"]).read_text("utf-8")
        assert step["old"] in text, step
        file.write_text(text.replace(step["old"], step["new"]), "utf-8")
    return folder


SOURCE = unpacked()
PAGES = [SOURCE / "README.md", *sorted(SOURCE.glob("docs/*/*.md"))]


def each(argument: str, files):
    assert files, f"the release has no such {argument}"
    return pytest.mark.parametrize(argument, files, ids=lambda file: file.relative_to(SOURCE).as_posix())


def each_file(*patterns: str):
    return each("file", sorted(file for pattern in patterns for file in SOURCE.glob(pattern)))


def each_page(containing: str):
    return each("page", [page for page in PAGES if re.search(containing, page.read_text("utf-8"), re.M)])


@pytest.fixture(autouse=True)
def workplace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("examples").symlink_to(SOURCE / "examples")  # the guides name its programs
    for name, value in (lua_environment() | {"MPLBACKEND": "Agg"}).items():
        monkeypatch.setenv(name, value)


def run(*command: object, code: int = 0) -> str:
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=900)
    if done.returncode == 77:
        pytest.skip(done.stdout.rpartition("skipped: ")[2].strip())
    assert done.returncode == code and "Traceback" not in done.stderr, done.stdout + done.stderr
    return done.stdout


def typed(line: str, code: int = 0) -> str:
    """Runs a line that begins with `quorate`."""
    return run(sys.executable, "-m", *shlex.split(line, comments=True), code=code)


def run_c(source: Path) -> str:
    """With the release's header, and this build's library."""
    flags = [f"-I{SOURCE}/core/include", f"-L{BUILD}", f"-Wl,-rpath,{BUILD}"]
    run("cc", source, *flags, "-lquorate", "-o", "program")
    return run("./program")


def assert_verdicts(printed: str, shown: str) -> None:
    """The same verdicts in the same order. One may be repeated more often, as for a new property."""
    found, expected = ([word for word, _ in groupby(VERDICT.findall(text))] for text in (printed, shown))
    if shown.endswith("\n...\n"):  # the page shows only the beginning
        del found[len(expected) :]
    assert found == expected, f"{printed}\ninstead of\n{shown}"


def test_names():
    run(sys.executable, HERE / "api.py")


@pytest.mark.parametrize("version", RELEASES)
def test_stored_data(version):
    print(run(sys.executable, HERE / "opens.py", HERE / f"stored/{version}.tar.xz"))


# ---- examples ----


@each_file("examples/*.py", "examples/*.lua", "examples/*.c")
def test_example(file):
    if file.suffix == ".c":
        printed = run_c(file)
    else:
        printed = run("lua5.4" if file.suffix == ".lua" else sys.executable, file)
    correct = printed.partition("if reads do not write back:")[0]  # the register shows a bug there
    assert correct and "violated" not in correct.split()


@each_file("examples/tutorial/*.lua")
def test_tutorial_in_lua(file):
    assert set(VERDICT.findall(run("lua5.4", file))) >= {"ok", "violated"}


@pytest.mark.filterwarnings("ignore")
@each_file("examples/*.ipynb", "examples/*/*.ipynb")
def test_notebook(file):
    """Each cell has the verdicts of its stored output."""

    def shown(cell):
        forms = [output.get("data", {"text/plain": output.get("text")}) for output in cell["outputs"]]
        return "\n".join("".join(form.get("text/html") or form["text/plain"]) for form in forms)

    pytest.importorskip("matplotlib").use("Agg")
    lesson = runpy.run_path(str(ROOT / "examples/course/store_outputs.py"))["Lesson"](file)
    stored = [shown(cell) for cell in lesson.cells]
    lesson.run(draw=False)
    for cell, before in zip(lesson.cells, stored, strict=True):
        assert_verdicts(shown(cell), before)


@each_file("examples/assignments/*/exam.py")
def test_exam(file):
    """The model solution gets all points, and the wrong ones do not."""
    marks = q.mark(file.with_name("solutions"), file)
    assert len(marks) > 1 and sum(grade.points == grade.of for grade in marks) == 1, str(marks)
    assert marks["model"].ok and marks["model"].points == marks["model"].of


@each_file("examples/protocols/README.md")
def test_commands_of_the_protocols(file):
    shutil.copytree(file.parent, ".", dirs_exist_ok=True)
    for line in blocks(file, "sh")[0].splitlines():
        typed(line, code=0 if "# passes" in line else 1)


# ---- the manual ----


@each_page(r"^```python$")
def test_python_blocks(page):
    for program, shown in examples(page):
        if not re.search(r"q\.(connect|serve)\(", program):  # it needs standalone nodes
            printed = run_python(program).stdout
            assert_verdicts(printed, shown or printed)


@each_page(r"^```lua$")
def test_lua_blocks(page):
    for program in blocks(page, "lua"):
        if "q.connect(" not in program:
            shown = re.findall(r"--> (.*)$", program, re.M)
            printed = run_lua(program).stdout.splitlines()[: len(shown)]
            assert_verdicts("\n".join(printed), "\n".join(shown))


@each_page(r"^int main\(")
def test_c_blocks(page):
    programs = [program for program in blocks(page, "c") if "int main(" in program]
    for program, shown in zip(programs, blocks(page, "text"), strict=False):
        Path("program.c").write_text(program, "utf-8")
        printed = run_c(Path("program.c"))
        assert_verdicts(printed, shown if VERDICT.search(shown) else printed)  # else it may be an excerpt


@each_page(r"^from pycrdt|^c\.plot\(\);$")
def test_blocks_that_continue_each_other(page):
    Path("page.py").write_text("\n".join(cells(page)), "utf-8")
    printed = run(sys.executable, "page.py")
    assert_verdicts(printed, "".join(shown or "" for _, shown in examples(page, "(?:python|py)")) or printed)


def test_command_lines_parse():
    commands = parser()
    for page in PAGES:
        for line in command_lines(page):
            assert_parses(line, commands)


@each_page(r"^quorate campaign chief\.")
def test_commands_find_the_bug_of_their_page(page):
    for suffix, language in (("py", "python"), ("lua", "lua")):
        for program in blocks(page, language):
            if re.search(r"^(class|return) Chief\b", program, re.M):
                Path(f"chief.{suffix}").write_text(program, "utf-8")
    for commands in blocks(page, "sh"):
        for line in commands.splitlines() if " chief." in commands else ():
            if line.startswith("quorate shrink"):
                assert "still violated" in typed(line)
            else:
                assert "changes its decision" in typed(line, code=1)


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    monkeypatch.setenv("QUORATE_KEY", "keys/alice.key")  # this cluster has more clients than the page's
    yield from by_hand(tmp_path)


@each_page(r"^with q\.connect\(|^local .*q\.connect\(|^quorate put ")
def test_clients_of_standalone_nodes(page, nodes):
    with nodes.connect() as remote:
        assert eventually(lambda: all(node.up for node in remote.status().nodes) and remote.leader)
    for language, runner in (("python", run_python), ("lua", run_lua)):
        for program in blocks(page, language):
            if "q.connect(" in program:
                runner(program)
    for commands in blocks(page, "sh"):
        if "quorate put " in commands:
            for line in commands.splitlines():
                typed(line)
