"""Runs the public tests of the previous release, unedited, against the build here. Needs `make build`.

Its Lua and C tests run whole; selection.py chooses among its Python tests. Exits with 1 unless the
failures are exactly those that expected.txt lists. The release is unpacked in build/released, where its
tests leave their output.
"""

from __future__ import annotations

import argparse
import functools
import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

from selection import PROGRAMS, Suite, tests_to_run

# By version, oldest first: the commit, and the revision that repeats its runs.
RELEASES = {
    line.split()[0]: (line.split()[1], int(line.split()[2]))
    for line in Path(__file__).with_name("releases.txt").read_text("utf-8").splitlines()[1:]
}
PREVIOUS = list(RELEASES)[-1]
KINDS = ("text", "internal", "corrected result", "race")
ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()
OF_PAGES = re.compile(r"/pages/|/lite/|/test_(play|site|view)")  # these read the insides of HTML pages
ENVIRONMENT = {
    "QUORATE_BUILD": str(BUILD),
    "GIT_CEILING_DIRECTORIES": str(ROOT / "build"),
    "PYTHONHASHSEED": "1000",  # where a test fails may depend on the order of a set
}
LUA_PATHS = {"LUA_PATH": "lua/?.lua;lua/?/init.lua;tests/lua/?.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}

PASSED, SKIPPED, ABSENT, NO_LINE = "passed", "skipped", "did not run", "no line"
Outcomes = dict[str, str]  # by "FILE::NAME": PASSED, SKIPPED, or the place of the failure
ENTRY = re.compile(r" +(\S.*) \| ((?:\S+:)?\d[^|]*|tests/\S+::\S+)")
# Beside the release's sources, so that its tests stay unedited. Its examples may run pytest too.
CONFTEST = """
def pytest_collection_modifyitems(items):
    chosen = {chosen!r}
    units = ["::".join(item.nodeid.split("[")[0].split("::")[:2]) for item in items]
    items[:] = [item for item, unit in zip(items, units) if unit in chosen or not unit.startswith("tests/")]
"""


def expected(text: str) -> tuple[Outcomes, dict[str, str]]:
    """From expected.txt: where the release's tests must fail; and those with a race, with today's tests."""
    listed: Outcomes = {}
    races: dict[str, str] = {}
    kind = ""
    for line in text.splitlines():
        if line.startswith(" "):
            entry = ENTRY.fullmatch(line)
            if not kind or not entry:
                sys.exit(f"expected.txt: {line!r} is not TEST | PLACE below a reason")
            test, where = entry.groups()
            if ("::" in where) != (kind == "race"):
                sys.exit(f"expected.txt: {line!r} must end with today's test for a race, else with a place")
            if test in listed or test in races:
                sys.exit(f"expected.txt lists {test} twice")
            (races if kind == "race" else listed)[test] = where
        elif line and not line.startswith("#"):
            kind, _, reason = line.partition(" | ")
            if kind not in KINDS or not reason:
                sys.exit(f"expected.txt: {line!r} is not KIND | REASON; the kinds are {KINDS}")
    return listed, races


def surprises(outcomes: Outcomes, listed: Outcomes, selected: list[str]) -> Outcomes:
    """The outcomes that differ from the list. `selected` has the files and tests that should have run."""
    due = {test: ABSENT for test in listed if test in selected or file_of(test) in selected}
    found = sorted((due | outcomes).items())
    return {test: outcome for test, outcome in found if outcome not in (listed.get(test, PASSED), SKIPPED)}


def file_of(test: str) -> str:
    return test.partition("::")[0]


def unit_of(test: str) -> str:
    """The function or class that has this case."""
    return "::".join(test.partition("[")[0].split("::")[:2])


def place(test: str, frames: list[tuple[str, str]]) -> str:
    """The outermost and the innermost of these files and lines. The test's own file is not named."""
    lines = [line if file == file_of(test) else f"{Path(file).name}:{line}" for file, line in frames]
    return " > ".join(dict.fromkeys(lines[:1] + lines[-1:])) or NO_LINE


def python_place(test: str, traceback: str) -> str:
    """Of chained exceptions, the last one counts. Its type is named, unless an assertion has failed."""
    last = re.split(r"(?m)^(?:During handling of the|The) above exception.*", traceback)[-1]
    where = place(test, re.findall(r"(?m)^(?:/.*/source/)?(tests/\S+\.py):(\d+): in ", last))
    raised = re.search(r"(?m)^E +(?:\S+\.)?(\w+)", last)
    return f"{where} {raised[1]}" if raised and raised[1] not in ("assert", "AssertionError") else where


def lua_or_c_place(test: str, output: str) -> str:
    """Lua prints a stack, the innermost call first. cmocka and the compiler print single lines."""
    stack = re.findall(r"(tests/\S+\.lua):(\d+): in ", output.rpartition("stack traceback:")[2])
    return place(test, stack[::-1] or re.findall(r"(tests/\S+\.c):(\d+):(?:\d+:)? error", output)[:1])


def archive(commit: str, *paths: str) -> bytes:
    done = subprocess.run(["git", "archive", commit, *paths], cwd=ROOT, capture_output=True)
    if done.returncode:
        sys.exit(f"this clone lacks the commit {commit}: git fetch --unshallow")
    return done.stdout


@functools.cache
def suite_of(commit: str | None) -> Suite:
    """Without a commit, that of the working tree."""
    if commit:
        with tarfile.open(fileobj=io.BytesIO(archive(commit, "tests/python", PROGRAMS))) as tar:
            contents = {entry.name: file.read() for entry in tar if (file := tar.extractfile(entry))}
    else:
        paths = [*ROOT.glob("tests/python/**/*.py"), *filter(Path.is_file, (ROOT / PROGRAMS).rglob("*"))]
        contents = {str(path.relative_to(ROOT)): path.read_bytes() for path in paths}
    tests = [name for name in contents if re.fullmatch(r"tests/python/(.*/)?test_\w+\.py", name)]
    return Suite(contents, [name for name in tests if not OF_PAGES.search(name)])


def unpack(commit: str, source: Path) -> None:
    """The release keeps its examples, pages and header. Its packages are those of the checkout."""
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    subprocess.run(["tar", "-x"], cwd=source, input=archive(commit), check=True)
    for package in ("python", "lua"):
        shutil.rmtree(source / package)
        (source / package).symlink_to(ROOT / package)


def lua_and_c_files(source: Path) -> list[str]:
    files = [*source.glob("tests/lua/test_*.lua")]
    for file in source.glob("tests/core/test_*.c"):
        if re.findall(r'#include "(.*)"', file.read_text("utf-8")) == ["quorate.h"]:
            files.append(file)
    return sorted(name for file in files if not OF_PAGES.search(name := str(file.relative_to(source))))


def run(source: Path, log: str, *command: str, **more: str) -> tuple[int, str]:
    """The exit code and the output, which also goes to a file beside the sources."""
    path = source.parent / f"{Path(log).name}.log"
    with path.open("wb") as out:
        code = subprocess.call(
            command, cwd=source, env=os.environ | ENVIRONMENT | more, stdout=out, stderr=out
        )
    return code, path.read_text("utf-8", "replace")


def run_python(source: Path, tests: list[str], jobs: int) -> Outcomes:
    report = source / "report.xml"
    flags = ["-q", "--tb=short", "--continue-on-collection-errors", f"--junitxml={report}"]
    flags += ["-o", "junit_family=xunit1", *([f"-n{jobs}", "--dist=worksteal"] if jobs > 1 else [])]
    code, output = run(source, "python", sys.executable, "-m", "pytest", *flags, *tests)
    if code not in (0, 1, 5):  # 5: all files have skipped themselves
        sys.exit(f"pytest could not run the tests:\n{output[-2000:]}")
    return read_junit(report)


def read_junit(report: Path) -> Outcomes:
    outcomes: Outcomes = {}
    for case in ElementTree.parse(report).iter("testcase"):
        module, name = case.attrib["classname"], case.attrib["name"]
        parts = [*re.split(r"\.(?=Test)", module), name] if module else [name]  # else the import has failed
        test = "::".join([parts[0].replace(".", "/") + ".py", *parts[1:]])
        places = [python_place(test, part.text or "") for part in case if part.tag in ("failure", "error")]
        if outcomes.get(test, PASSED) not in (PASSED, SKIPPED, *places):  # its teardown has failed too
            places.insert(0, outcomes[test])
        outcomes[test] = " and ".join(places) or (PASSED if case.find("skipped") is None else SKIPPED)
    return outcomes


def run_lua_or_c(source: Path, file: str, left_out: Iterable[str] = ()) -> Outcomes:
    if file.endswith(".lua"):
        names = [test.partition("::")[2] for test in left_out if file_of(test) == file]
        without = [word for name in names for word in ("-x", f"^{name}$")]
        code, output = run(source, file, "lua5.4", file, "-v", "-o", "tap", *without, **LUA_PATHS)
    else:
        program = file.removesuffix(".c")
        flags = [
            "-Icore/include",
            "-D_GNU_SOURCE",
            '-DQUORATE_SOURCE_DIR="."',
            f"-L{BUILD}",
            f"-Wl,-rpath,{BUILD}",
        ]
        libraries = ["-lquorate", "-lcmocka", "-ljansson", "-lm", "-pthread"]
        code, output = run(source, file, "cc", file, "-o", program, *flags, *libraries)
        if not code:
            code, output = run(source, file, program, CMOCKA_MESSAGE_OUTPUT="TAP")
    return read_tap(file, code, output)


def read_tap(file: str, code: int, output: str) -> Outcomes:
    """Reads the Test Anything Protocol. A plain script, or a file that ends early, counts as one test."""
    # cmocka cuts a long message short, and "not ok" then follows in the same line.
    parts = re.split(r"(?m)(?:^|(not ))ok +\d+[\s-]+(\S+)", output)
    outcomes: Outcomes = {}
    for failed, name, details in zip(parts[1::3], parts[2::3], parts[3::3], strict=True):
        outcomes[f"{file}::{name}"] = lua_or_c_place(file, details) if failed else PASSED
    planned = sum(map(int, re.findall(r"(?m)^1\.\.(\d+)$", output)))
    if code and (len(parts[2::3]) < planned or not any(parts[1::3])):
        outcomes[file] = lua_or_c_place(file, parts[-1])
    return outcomes or {file: PASSED}


def check(arguments: argparse.Namespace) -> bool:
    release, commit = PREVIOUS, RELEASES[PREVIOUS][0]
    listed, races = expected(Path(__file__).with_name("expected.txt").read_text("utf-8"))
    folder = ROOT / "build/released" / release
    source, memory = folder / "source", folder / "failed.txt"
    unpack(commit, source)
    chosen, whole = tests_to_run(suite_of(commit), [suite_of(None)]), lua_and_c_files(source)
    known = {*chosen, *map(file_of, chosen), *whole}
    unknown = [test for test in listed | races if unit_of(test) not in known and file_of(test) not in whole]
    if unknown:
        sys.exit("\n".join([f"Remove from expected.txt what the suite of {release} does not run:", *unknown]))
    chosen -= races.keys()
    (source / "conftest.py").write_text(CONFTEST.format(chosen=chosen), "utf-8")
    files = sorted({*map(file_of, chosen), *whole})
    before = memory.read_text("utf-8").splitlines() if memory.exists() else []
    tests = before if arguments.failed else sorted(listed) if arguments.listed else files
    tests = [test for test in tests if any(part in test for part in arguments.files or [""])]
    if not tests and not arguments.failed:
        sys.exit(f"{release} has no such file of tests")
    python = [test for test in tests if test.startswith("tests/python")]
    others = {file_of(test) for test in tests if test not in python}
    outcomes = run_python(source, python, arguments.jobs) if python else {}
    for suffix in (".c", ".lua"):  # so that no compiler runs beside Lua's live tests
        with ThreadPoolExecutor(arguments.jobs) as pool:
            of_language = [file for file in others if file.endswith(suffix)]
            for some in pool.map(lambda file: run_lua_or_c(source, file, races), of_language):
                outcomes |= some

    unexpected = surprises(outcomes, listed, tests)
    remembered = (unexpected.keys() & outcomes.keys()) | (set(before) - outcomes.keys() - set(tests))
    memory.write_text("".join(f"{test}\n" for test in sorted(remembered)), "utf-8")
    rest = [outcome for test, outcome in outcomes.items() if test not in unexpected]
    passed, skipped = rest.count(PASSED), rest.count(SKIPPED)
    print(
        f"{release}, with {len(chosen)} of its {len(suite_of(commit).tests)} Python functions: "
        f"{len(unexpected)} unexpected results, {len(rest) - passed - skipped} expected failures, "
        f"{passed} passed, {skipped} skipped; the output is in {folder}"
    )
    for test, outcome in unexpected.items():
        note = f" (expected: {listed[test]})" if test in listed else ""
        print(f"FAILED: {test} | {outcome}{note}")
    return not unexpected


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", help="only the files whose paths contain one of these texts")
    parser.add_argument("--failed", action="store_true", help="only tests whose last result was unexpected")
    parser.add_argument("--listed", action="store_true", help="only the tests that must fail")
    parser.add_argument("--jobs", type=int, default=1, help="how many tests run at once")
    return 0 if check(parser.parse_args()) else 1


if __name__ == "__main__":
    sys.exit(main())
