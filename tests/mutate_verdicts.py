"""Mutates the code that decides or passes on a verdict, one place at a time, and runs the nearest tests.

    .venv/bin/python tests/mutate_verdicts.py [--seed 1] [--list] [NUMBER ...]

It edits the checkout and restores it, so run nothing else there meanwhile. Exits with 1 if a mutant survives.
Read such a mutant first: it may not change any behaviour.
"""

from __future__ import annotations

import argparse
import os
import random
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).parents[1]
TESTS = [
    f"tests/python/{name}.py"
    for name in ("results/test_outcomes", "runs/test_plugin_seeds", "runs/test_plugin")
]
# Every line of the first files counts. In the others, only the lines about verdicts count.
WHOLE = r"/(check/outcome|cluster/(caveats|breach)|text/seeds|_results/outcome)\."
PARTLY = (
    r"/(abi/judgement|campaign/campaign|report/headline|capture/replay|run/result|text/(check|campaign))\.c"
    r"|/(cli/(campaigns|checks|measure|output|programs|replays|soak|start)|_results/(history|results))\.py"
    r"|/(_runs/(campaigns|captures|exploration)|_soak/soak|run_report|testing|pytest_plugin|_pytest_\w+)\.py"
    r"|/(campaign|cluster|explore|grading|history|replays|results)\.lua"
)
ABOUT = re.compile(r"outcome|verdict|caveat|strict|violat|\.ok\b|checked\(|assert_ok|\.harm", re.IGNORECASE)
WORDS = {" and ": " or ", " or ": " and ", r"\bnot ": ""}
# The directory of each language, its number of mutants, and its mutations as patterns with replacements.
LANGUAGES = {
    ".c": ("core/src", 20, {
        " == ": " != ", " != ": " == ", " && ": " || ", r" \|\| ": " && ", " >= ": " > ", " < ": " <= ",
        r"!(?=\w)": "", r" \|= ": " = ", r"(VERDICT|CODE)_(UNKNOWN|VIOLATED)\b(?!\]| =)": r"\1_OK",
        r"\b(outcome_|add_|caveat_|enter_)\w+\([^()]*(\([^()]*\)[^()]*)*\);$": "(void)0;",
    }),
    ".py": ("python/quorate", 14, {
        **WORDS, " == ": " != ", " != ": " == ", r"\bTrue\b": "False", r"\bFalse\b": "True",
        r"(?<=return )exit_code\(.*": "0", r"(?<=return )bool\(.*": "True", r"(?<=  if ).*(?=:$)": "False",
    }),
    ".lua": ("lua/quorate", 6, {
        **WORDS, " == ": " ~= ", " ~= ": " == ", r"(?<!function )results\.checked": "",
        r"report\.outcome\.ok": "true", r"= results\.assert_ok": "= type",
    }),
}  # fmt: skip
PROSE = {
    ".c": r'/\*[\s\S]*?\*/|"(\\.|[^"\n])*"',
    ".py": r'"""[\s\S]*?"""|#.*|"(\\.|[^"\n])*"',
    ".lua": r'--.*|"(\\.|[^"\n])*"',
}


class Mutant(NamedTuple):
    path: Path
    row: int
    line: str


def mutants(path: Path, changes: dict[str, str]) -> Iterator[Mutant]:
    text, whole = path.read_text(), re.search(WHOLE, path.as_posix())
    if not whole and not re.search(PARTLY, path.as_posix()):
        return
    code = re.sub(PROSE[path.suffix], lambda found: re.sub(".", "_", found[0]), text)
    for row, (line, bare) in enumerate(zip(text.split("\n"), code.split("\n"), strict=True)):
        for pattern, new in changes.items() if whole or ABOUT.search(line) else ():
            for found in re.finditer(pattern, bare):
                yield Mutant(path, row, line[: found.start()] + found.expand(new) + line[found.end() :])


def succeeds(*command: str) -> bool:
    environment = {**os.environ, "QUORATE_QUICK": "1"}
    return not subprocess.run(command, cwd=ROOT, env=environment, capture_output=True).returncode


def fate() -> str:
    if not succeeds("make", "python"):
        return "invalid"
    tested = succeeds("timeout", "600", sys.executable, "-m", "pytest", "-x", *TESTS)
    return "survived" if tested else "caught"


def fate_of(mutant: Mutant) -> str:
    text = mutant.path.read_text()
    lines = text.split("\n")
    lines[mutant.row] = mutant.line
    try:
        mutant.path.write_text("\n".join(lines))
        return fate()
    finally:
        mutant.path.write_text(text)


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("numbers", type=int, nargs="*", help="only these mutants")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--list", action="store_true", help="run nothing")
    given = parser.parse_args()
    chosen: list[Mutant] = []
    for suffix, (directory, count, changes) in LANGUAGES.items():
        every = [
            one for path in sorted((ROOT / directory).rglob(f"*{suffix}")) for one in mutants(path, changes)
        ]
        print(f"{count} of {len(every)} mutants in {directory}")
        chosen += random.Random(given.seed).sample(every, count)
    if not given.list and fate() != "survived":
        sys.exit("the build or the tests fail without a mutation")
    fates = []
    for number in given.numbers or range(1, len(chosen) + 1):
        one = chosen[number - 1]
        fates.append("" if given.list else fate_of(one))
        print(number, fates[-1], f"{one.path.relative_to(ROOT)}:{one.row + 1}", one.line.strip(), flush=True)
    if not given.list:
        succeeds("make", "python")
        print(f"{fates.count('caught')} of {len(fates)} were caught")
    return "survived" in fates


if __name__ == "__main__":
    sys.exit(main())
