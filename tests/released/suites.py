"""Runs the public tests of earlier releases, unedited, against the build here. Needs `make build`.

Exits with 1 if a test fails that expected.txt does not list. Each release is unpacked in build/released,
where its tests leave their output.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

RELEASES = {"0.4.0": "bdf6d4ab", "0.5.0": "4a503d21", "0.6.0": "6d83e1c7"}
KINDS = ("text", "internal", "corrected result", "race")
TRIES = 3  # for a test of the kind "race"
ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()
OF_PAGES = re.compile(r"/pages/|/test_(play|site|view)")  # these read the insides of HTML pages
ENVIRONMENT = {
    "QUORATE_BUILD": str(BUILD),
    "GIT_CEILING_DIRECTORIES": str(ROOT / "build"),
}
LUA_PATHS = {"LUA_PATH": "lua/?.lua;lua/?/init.lua;tests/lua/?.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}

Outcomes = dict[str, bool]  # whether each test has passed, by "FILE::NAME"


def expected(text: str, release: str, races: bool = False) -> set[str]:
    """The tests of that release that expected.txt allows to fail. With `races`, those that have a race."""
    tests, applies = set(), False
    for line in text.splitlines():
        if line.startswith(" "):
            tests |= {line.strip()} if applies else set()
        elif line and not line.startswith("#"):
            parts = line.split(" | ", 2)
            if len(parts) < 3 or parts[1] not in KINDS or not set(parts[0].split()) <= RELEASES.keys():
                sys.exit(f"expected.txt: {line!r} is not RELEASES | KIND | REASON; the kinds are {KINDS}")
            applies = release in parts[0].split() and (parts[1] == "race") == races
    return tests


def surprises(outcomes: Outcomes, listed: set[str]) -> tuple[list[str], list[str]]:
    """The failures that are not listed, and the listed tests that have passed."""
    names = {test: {test, test.partition("[")[0]} for test in outcomes}
    failed = [test for test, passed in outcomes.items() if not passed]
    passing = set().union(*names.values()).difference(*(names[test] for test in failed))
    return sorted(test for test in failed if not names[test] & listed), sorted(passing & listed)


def unpack(commit: str, source: Path) -> None:
    """The release keeps its examples, pages and header. Its packages are those of the checkout."""
    archive = subprocess.run(["git", "archive", commit], cwd=ROOT, capture_output=True)
    if archive.returncode:
        sys.exit(f"this clone lacks the commit {commit}: git fetch --unshallow")
    shutil.rmtree(source, ignore_errors=True)
    source.mkdir(parents=True)
    subprocess.run(["tar", "-x"], cwd=source, input=archive.stdout, check=True)
    for package in ("python", "lua"):
        shutil.rmtree(source / package)
        (source / package).symlink_to(ROOT / package)


def public_files(source: Path) -> list[str]:
    files = [*source.glob("tests/python/**/test_*.py"), *source.glob("tests/lua/test_*.lua")]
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


def run_python(source: Path, tests: list[str], jobs: int, log: str = "python") -> Outcomes:
    report = source / "report.xml"
    flags = ["-q", "--tb=short", "--continue-on-collection-errors", f"--junitxml={report}"]
    flags += ["-o", "junit_family=xunit1", *([f"-n{jobs}", "--dist=worksteal"] if jobs > 1 else [])]
    code, output = run(source, log, sys.executable, "-m", "pytest", *flags, *tests)
    if code not in (0, 1, 5):  # 5: all files have skipped themselves
        sys.exit(f"pytest could not run the tests:\n{output[-2000:]}")
    outcomes: Outcomes = {}
    for case in ElementTree.parse(report).iter("testcase"):
        module, name = case.attrib["classname"], case.attrib["name"]
        parts = [*re.split(r"\.(?=Test)", module), name] if module else [name]  # else the import has failed
        test = "::".join([parts[0].replace(".", "/") + ".py", *parts[1:]])
        if "skipped" not in (tags := {part.tag for part in case}):
            outcomes[test] = outcomes.get(test, True) and not tags & {"failure", "error"}
    return outcomes


def run_lua_or_c(source: Path, file: str) -> Outcomes:
    """Both report in the Test Anything Protocol. A file that ends before its last test fails as a whole."""
    if file.endswith(".lua"):
        code, output = run(source, file, "lua5.4", file, "-o", "tap", **LUA_PATHS)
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
    # cmocka cuts a long message short, and "not ok" then follows in the same line.
    found = re.findall(r"(?:^|(not ))ok +\d+[\s-]+(\S+)", output, re.MULTILINE)
    planned = sum(map(int, re.findall(r"^1\.\.(\d+)$", output, re.MULTILINE)))
    outcomes = {f"{file}::{name}": not failed for failed, name in found}
    broken = code and (len(found) < planned or all(outcomes.values()))
    return outcomes | ({file: not code} if broken or not found else {})


def try_again(source: Path, outcomes: Outcomes, races: set[str]) -> None:
    """Runs those of these Python tests again that have failed. Each must still pass once."""
    for attempt in range(2, TRIES + 1):
        for test in sorted(test for test in races if not outcomes.get(test, True)):
            print(f"has a known race, and has failed; try {attempt} of {TRIES}: {test}")
            outcomes |= run_python(source, [test], 1, f"{test.rpartition(':')[2]}-{attempt}")


def check(release: str, arguments: argparse.Namespace) -> bool:
    text = Path(__file__).with_name("expected.txt").read_text("utf-8")
    listed = expected(text, release)
    folder = ROOT / "build/released" / release
    source, memory = folder / "source", folder / "failed.txt"
    unpack(RELEASES[release], source)
    before = memory.read_text("utf-8").splitlines() if memory.exists() else []
    tests = before if arguments.failed else public_files(source)
    tests = [test for test in tests if any(part in test for part in arguments.files or [""])]
    if not tests and not arguments.failed:
        sys.exit(f"{release} has no such file of tests")
    python = [test for test in tests if test.startswith("tests/python")]
    others = {test.partition("::")[0] for test in tests if test not in python}
    outcomes = run_python(source, python, arguments.jobs) if python else {}
    try_again(source, outcomes, expected(text, release, races=True))
    with ThreadPoolExecutor(arguments.jobs) as pool:
        for some in pool.map(lambda file: run_lua_or_c(source, file), others):
            outcomes |= some

    failed = {test for test, passed in outcomes.items() if not passed}
    remembered = failed | (set(before) - outcomes.keys() - set(tests))
    memory.write_text("".join(f"{test}\n" for test in sorted(remembered)), "utf-8")
    breaks, passing = surprises(outcomes, listed)
    print(
        f"{release}: {len(breaks)} unexpected failures, {len(failed) - len(breaks)} expected ones, "
        f"{len(outcomes) - len(failed)} passed; the output is in {folder}"
    )
    for label, group in (("FAILED", breaks), ("listed, but passed", passing)):
        for test in group:
            print(f"{label}: {test}")
    return not breaks


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", help="only the files whose paths contain one of these texts")
    parser.add_argument("--release", choices=RELEASES, help="only this release")
    parser.add_argument("--failed", action="store_true", help="only the tests that failed when they last ran")
    parser.add_argument("--jobs", type=int, default=1, help="how many tests run at once")
    arguments = parser.parse_args()
    passed = [check(release, arguments) for release in RELEASES if arguments.release in (None, release)]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
