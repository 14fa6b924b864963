"""How short do the failures of the known bugs become, and do their regression tests keep working?

    python shrink.py [--late-timers] [--runs DIRECTORY] [PART_OF_A_NAME...]

A step is a message, timer or request that a node handles, a crash or a restart. A regression test should fail
on the bug, also after each harmless edit, and pass on the correct protocol.
"""

from __future__ import annotations

import argparse
import contextlib
import io
import json
import re
import subprocess
import sys
import tempfile
import time
import traceback
import warnings
from pathlib import Path
from statistics import median
from typing import Any

import cases
import quorate as q

SEARCH_SECONDS, SEEDS = 8, 20  # CPU time to find a bug; the seeds of one campaign
FEW_STEPS, FEW_SECONDS = 40, 15
EDITS = ("unchanged", "kind", "field", "twice")
EXTRA = "extra"


def edited(protocol: Any, edit: str) -> Any:
    """The protocol with one more kind of message, with one more field, or with each message sent twice."""

    class Edited(protocol):  # type: ignore[misc]
        def on_start(self) -> None:
            for peer in self.peers if edit == "kind" else ():
                super().send(peer, [EXTRA])
            super().on_start()

        def send(self, to: int, message: Any, **how: bool) -> None:
            if edit == "field":
                message = {**message, EXTRA: 7} if isinstance(message, dict) else [*message, EXTRA]
            for _ in range(2 if edit == "twice" else 1):
                super().send(to, message, **how)

        def send_all(self, message: Any, **how: bool) -> None:
            for peer in self.peers:
                self.send(peer, message, **how)

        def on_message(self, sender: int, message: Any) -> None:
            if EXTRA in message:
                del message[EXTRA if isinstance(message, dict) else -1]
            if message:
                super().on_message(sender, message)

    Edited.byzantine = {node: edited(liar, edit) for node, liar in protocol.byzantine.items()}
    return Edited


def outcome(script: str, protocol: Any) -> str:
    """Runs a regression test on that class. It "objects" if it raises without having found a bug."""
    scope = {"Tested": protocol, "__name__": "__main__"}
    try:
        with contextlib.redirect_stdout(io.StringIO()):
            exec(re.sub(r"(?m)^from \w+ import (\w+)$", r"\1 = Tested", script), scope)
    except AssertionError as error:
        variables = (frame.f_locals for frame, _ in traceback.walk_tb(error.__traceback__))
        result = next(some["result"] for some in variables if "result" in some)
        return "fails" if result.violations or result.why_raised else "objects"
    return "passes"


def failure_of(subject: cases.Subject) -> Any:
    first, deadline = 1, time.process_time() + SEARCH_SECONDS
    while time.process_time() < deadline:
        seeds = range(first, first := first + SEEDS)
        for found in q.campaign(subject.protocol, seeds, nodes=subject.nodes, fail_fast=True).violations:
            return found.run
    return None


def measured(name: str, file: Path, late_timers: bool) -> Any:
    """A row of the table, or None if no campaign finds the bug."""
    if ".lua:" in name:
        python = [sys.executable, *["-S"] * sys.flags.no_site]
        command = [*python, "-m", "quorate", "run", str(cases.HERE / "shrink.lua"), name, str(file)]
        done = subprocess.run(command, cwd=cases.PROTOCOLS, stdout=subprocess.PIPE)  # a violation gives 1
        return json.loads(done.stdout)
    subject = cases.load(name)
    buggy: Any = subject.protocol
    correct = buggy.__base__
    for one in (buggy, correct) if late_timers else ():
        one.fault_model = {**(one.fault_model or {}), "late_timers": True}
    if not file.exists():
        file.write_text(json.dumps(failure_of(subject)))
    if not (run := json.loads(file.read_text())):
        return None
    keep = min(run["violated"], key=lambda one: one == "progress")  # that only follows from an exception
    began = time.process_time()
    small = q.shrink(run, keep, protocol=buggy)
    row = {**small["shrunk"], "seconds": time.process_time() - began}
    file.with_suffix(".small.json").write_text(json.dumps(small))
    with q.replay(small, protocol=correct) as c:
        row["accuses"] = bool(c.check().violations)
    with q.replay(small, protocol=buggy) as c:
        script = q.PlaySession(c).script(regression=True)
    row["correct"] = outcome(script, correct)
    return row | {edit: outcome(script, edited(buggy, edit)) for edit in EDITS}


def summary(rows: list[dict[str, Any]]) -> str:
    stepped = [row for row in rows if "steps" in row]
    short = sum(row["steps"] <= FEW_STEPS and row["seconds"] <= FEW_SECONDS for row in stepped)
    failing = ", ".join(f"{edit} {sum(row[edit] == 'fails' for row in rows)}" for edit in EDITS)
    steps, seconds = (median(row[key] for row in stepped) for key in ("steps", "seconds"))
    return (
        f"{short} of {len(rows)} have at most {FEW_STEPS} steps within {FEW_SECONDS} s; "
        f"median {steps:.0f} steps, {seconds:.1f} s; {sum(row['steps'] for row in stepped)} steps in all\n"
        f"shrunk runs that violate the correct protocol: {sum(row['accuses'] for row in rows)}\n"
        f"regression tests that fail on the bug: {failing}\n"
        f"regression tests that pass on the correct protocol: {sum(r['correct'] == 'passes' for r in rows)}"
    )


def main(scratch: str) -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parts", nargs="*", default=[""])
    parser.add_argument("--late-timers", action="store_true", help="declare them, and leave out the leases")
    parser.add_argument("--runs", default=scratch, help="a directory that keeps the runs for the next call")
    given, rows = parser.parse_args(), []
    for case in cases.all_cases():
        wanted = any(part in case.name for part in given.parts) and case.group not in ("correct", "library")
        if not wanted or (given.late_timers and "lease" in case.name):
            continue
        file = Path(given.runs, re.sub(r"\W", "-", case.name) + "-late" * given.late_timers + ".json")
        text = "not found"
        if row := measured(case.name, file.resolve(), given.late_timers):
            rows.append(row)
            text = f"{row.get('steps', 'no'):>4} steps {row['seconds']:5.1f} s  {row['kept']:20}"
            text += " ".join(row[key] for key in (*EDITS, "correct")) + " ACCUSES" * row["accuses"]
        print(f"{case.name:40}{text}", flush=True)
    print(summary(rows))


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    with tempfile.TemporaryDirectory() as directory:
        main(directory)
