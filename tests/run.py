"""Runs pytest and ctest side by side for `make test`, so that no processor is idle while a test waits.

It prints their progress and their closing lines. After a failure it prints that runner's whole log, and at
the very end the name of each failed test.

    python tests/run.py FOLDER_FOR_LOGS TITLE COMMAND [TITLE COMMAND]...
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

PROGRESS = re.compile(r"\[ *(\d+)%\]$|^ *(\d+)/(\d+) Test ", re.MULTILINE)
CLOSING = re.compile(r"^(?:SKIPPED .*|\d+ \w+.* in [\d.]+s.*|\d+% tests passed.*)$", re.MULTILINE)
WITHOUT_DATA = re.compile(r"(?:^SKIPPED \[(\d+)\]|skipped:) .*QUORATE_DATA", re.MULTILINE)
FAILURE = re.compile(
    r"""^(?: (?:FAILED|ERROR)\ (\S+\.py\b.*)    # pytest
           | \t\ *\d+\ -\ (\S+\ \(.+?\)).*      # ctest: a file
           | \[\ \ FAILED\ \ \]\ (\S+)          # cmocka: a test of that file
           | \d+\)\ ([Tt]est\S+)                # LuaUnit: the same
        )$""",
    re.MULTILINE | re.VERBOSE,
)


def default_signals() -> None:
    """nohup and background jobs ignore these signals. Children would inherit that, but tests send them."""
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
        signal.signal(number, signal.SIG_DFL)


class Runner:
    """A command that runs tests. It has its own session, so a terminal that closes does not end it."""

    def __init__(self, title: str, command: str, folder: Path) -> None:
        self.title, self.words = title, shlex.split(command)
        self.log = folder / f"test-{title.lower().replace(' ', '-')}.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                self.words,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                preexec_fn=default_signals,
            )

    def output(self) -> str:
        return self.log.read_text(encoding="utf-8", errors="replace")

    def percent(self) -> int:
        if self.process.poll() is not None:
            return 100
        share, done, total = (PROGRESS.findall(self.output()) or [("0", "", "")])[-1]
        return min(99, int(share) if share else 100 * int(done) // int(total))

    def failures(self) -> list[str]:
        if not self.process.returncode:
            return []
        names = dict.fromkeys(map("".join, FAILURE.findall(self.output())))
        return [*names] or [f"{self.title}: exit code {self.process.returncode}; see {self.log}"]

    def without_data(self) -> int:
        """The tests that lacked outside data. ctest counts them as passed, and only its own log has them."""
        log = self.log
        if "--test-dir" in self.words:
            log = Path(self.words[self.words.index("--test-dir") + 1], "Testing/Temporary/LastTest.log")
        text = log.read_text(encoding="utf-8", errors="replace") if log.exists() else ""
        return sum(int(count or 1) for count in WITHOUT_DATA.findall(text))

    def interrupt(self) -> None:
        if self.process.poll() is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGINT)


def wait_for(runners: list[Runner]) -> None:
    started, shown = time.monotonic(), 0
    print("== tests:", end="", flush=True)
    while (percent := min(runner.percent() for runner in runners)) < 100:
        if sys.stdout.isatty():
            print(f"\r== tests: {percent} %", end="", flush=True)
        elif percent // 10 > shown // 10:
            print(f" {percent} %", end="", flush=True)
        shown = percent
        time.sleep(0.2)
    print("\r== tests:" * sys.stdout.isatty(), f"done in {time.monotonic() - started:.0f} s")


def report(runners: list[Runner]) -> int:
    for runner in runners:
        lines = [runner.output()] if runner.process.returncode else CLOSING.findall(runner.output())
        print(f"== {runner.title} ({runner.log})", *lines, sep="\n")
    if skipped := [f"{count} in {runner.title}" for runner in runners if (count := runner.without_data())]:
        print(f"== skipped comparisons with outside data: {', '.join(skipped)}; see CONTRIBUTING.md")
    failures = [f"FAILED {name}" for runner in runners for name in runner.failures()]
    print("== these tests have failed" if failures else "== all tests have passed", *failures, sep="\n")
    return 1 if failures else 0


def main(folder: str, *words: str) -> int:
    for number in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    runners = [Runner(*pair, Path(folder)) for pair in zip(words[::2], words[1::2], strict=True)]
    try:
        wait_for(runners)
    except KeyboardInterrupt:
        print(" interrupted")
        return 130
    finally:
        for runner in runners:
            runner.interrupt()
    return report(runners)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
