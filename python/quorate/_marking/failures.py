"""Makes the first failure of a hand-in small, and collects what the student's page shows of it."""

from __future__ import annotations

import inspect
import json
import os
import re
import shlex
import time
from collections import deque
from collections.abc import Iterator, Mapping, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import Handle, c_text, lib
from quorate._cluster.cluster import Cluster
from quorate._marking.exam import Exam
from quorate._marking.hand_ins import HandIn, HandInRuns, hash_of, root_of
from quorate._marking.scenarios import Played
from quorate._runs.campaigns import Campaign, Run
from quorate._runs.seed_run import PropertyFunction, SeedRun, name_of
from quorate._system import relative_path
from quorate._user.calls.callbacks import UNQUOTED, is_library
from quorate._user.properties.specification import claims_of
from quorate.errors import QuorateError

SHRINK_EVENTS = 150_000  # of all runs that shrinking tries: a count, so that the page is the same each time
SHRINK_SECONDS = 15.0  # of processor time, for very slow code
WHOLE_EVENTS = 120  # a run of no more is drawn whole
PUBLIC_SEEDS = 12  # on which a failure of a secret seed is tried


def _beginning(text: str) -> str:
    return " ".join(re.findall(r"[^\W\d]{2,}", text)[:3])


class Runs(HandInRuns):
    """Runs that look for one failure."""

    kept = ""  # how the violation begins; a smaller run may fail another assertion of the same property

    def verdicts(self, run: SeedRun) -> Iterator[tuple[str, str]]:
        for name, text in super().verdicts(run):
            yield name, text if self.kept in ("", _beginning(text)) else ""

    def finish(self, handle: Handle) -> SeedRun:
        """Runs a cluster to its end, and judges it."""
        steps = self.steps(handle)
        while True:
            try:
                next(steps)
            except StopIteration as ended:
                run: SeedRun = ended.value
                return run

    def violating(self, run: Run, name: str) -> SeedRun | None:
        """Repeats a run. None if it does not violate that property."""
        if self.scripts:
            self.scripts.forget()
        text = c_text(json.dumps({**run, "hash": "0"}))
        try:
            found = self.finish(self.make(*self.choose(lib.qrt_cluster_replay_script, None), text))
        except QuorateError:  # a recorded scenario may not be a valid plan
            return None
        found.report = found.cluster._handle.json(lib.qrt_cluster_seed_report)
        return found if name in found.report["violated"] else None


class Explainer:
    """Explains failures of one hand-in."""

    def __init__(self, kind: Any, exam: Exam, main: Path, hand_in: HandIn) -> None:
        self._kind, self._exam, self._main, self._hand_in = kind, exam, main, hand_in

    def first(self, grade: Any, seeds: Mapping[str, int], played: Sequence[Played]) -> dict[str, Any] | None:
        """The failure that is most likely the cause of the others. `seeds`: the first for each property."""
        rows = {row["name"]: row for row in grade["properties"] if row["verdict"] == "violated"}
        for name in ("no-sharing", "determinism"):  # then no run can be repeated
            if name in rows:
                return {"property": name, "text": rows[name]["text"], "command": self._grade_command()}
        failed = [one for one in played if one.result["violated"]]
        checked = [one for one in failed if one.result["name"] != next(iter(one.result["violated"]))]
        drawn = sorted(
            (name for name in rows if name in seeds), key=lambda n: (n == "progress", rows[n]["first"])
        )
        if "no-exception" in drawn:
            return self._of_seed(rows["no-exception"], seeds["no-exception"])
        if checked or (failed and drawn in ([], ["progress"])):
            return self._of_scenario((checked or failed)[0])
        return self._of_seed(rows[drawn[0]], seeds[drawn[0]]) if drawn else None

    def _grade_command(self) -> str:
        checks = f" --checks {shlex.quote(Path(self._exam.checks).name)}" if self._exam.checks else ""
        return f"quorate grade {shlex.quote(self._main.name)}{checks}"

    def _of_scenario(self, played: Played) -> dict[str, Any]:
        name, text = next(iter(played.result["violated"].items()))
        runs = Runs(self._kind)
        plain = {"property": name, "text": text, "advice": _advice(played.script)}
        if played.run and (found := runs.violating(played.run, name)):
            return plain | self._of_run(runs, self._shrunk(runs, found, name), name)
        shown = self._shown(played.cluster, name, minimal=False) if played.cluster else {}
        return plain | shown | {"command": self._grade_command()}

    def _of_seed(self, row: Mapping[str, Any], seed: int) -> dict[str, Any]:
        name, everything = row["name"], self._exam.properties
        own = [function for function in everything if name_of(function) == name]
        plain = {"property": name, "text": row["text"], "advice": _advice(own[0]) if own else ""}
        for judges in (own, everything):  # a property may change the cluster for the next one
            runs = Runs(self._kind, judges)
            result = Campaign({**self._exam.drawn(self._kind), "first": seed, "seeds": 1}, runs).run().report
            run = next((one["run"] for one in (*result["violations"], *result["stuck"])), None)
            if run and (found := runs.violating(run, name)):
                break
        else:
            return plain | {"command": self._grade_command()}
        runs.kept = _beginning(found.report["texts"][name])
        crashes = [one for one in _faults(run) if one["do"] in ("crash", "restart")]
        if crashes and (calmer := runs.violating(_without(run, crashes), name)):
            run, found = _without(run, crashes), calmer  # shrinking might keep a crash, and drop the rest
        if "workload" not in run["options"] and (end := _time_of(found, name)) is not None:
            run = {**run, "until": f"{int(end * 1e9) + 1_000_000}ns"}
        hidden = seed if self._exam.secret else None
        found = runs.violating(self._public(runs, run, name, hidden), name) or found
        small = self._public(runs, self._shrunk(runs, found, name), name, hidden)
        failure = plain | self._of_run(runs, small, name)
        if small["options"]["seed"] == str(hidden):
            failure |= {"run": None, "secret": True, "command": self._grade_command()}
        return dict(json.loads(json.dumps(failure).replace(str(hidden), "(secret)"))) if hidden else failure

    def _public(self, runs: Runs, run: Run, name: str, hidden: int | None) -> Run:
        """The same faults under a seed that is not secret, if one of the first seeds fails with them too."""
        for seed in range(1, PUBLIC_SEEDS + 1 if run["options"]["seed"] == str(hidden) else 0):
            other = {**run, "seed": str(seed), "options": {**run["options"], "seed": str(seed)}}
            if runs.violating(other, name):
                return other
        return run

    def _shrunk(self, runs: Runs, found: SeedRun, name: str) -> Run:
        handle, events, deadline = found.cluster._handle, 0, time.process_time() + SHRINK_SECONDS
        handle.call(lib.qrt_cluster_shrink_keep, c_text(name))
        while events < SHRINK_EVENTS and time.process_time() < deadline:
            if not (trial := runs.next(handle, lib.qrt_cluster_shrink_next)):
                break
            events += runs.finish(trial).report["events"] + 400  # a short run costs more than its events
            handle.call(lib.qrt_cluster_shrink_enter, trial.pointer)
            trial.close()
        small: Run = handle.json(lib.qrt_cluster_shrunk)
        return small

    def _minimal(self, runs: Runs, run: Run, name: str) -> tuple[Run, bool]:
        """Drops faults until the run passes without any one of the rest; False if that takes too long.
        Shrinking does not promise this: it has a budget, and the seed may have changed since.
        """
        deadline, untried = time.process_time() + SHRINK_SECONDS, _faults(run)
        while untried and time.process_time() < deadline:
            if runs.violating(smaller := _without(run, [untried.pop()]), name):
                run, untried = smaller, _faults(smaller)
        return run, not untried

    def _of_run(self, runs: Runs, run: Run, name: str) -> dict[str, Any]:
        run, minimal = self._minimal(runs, run, name)
        found = runs.violating(run, name)
        if found is None:
            return {"command": self._grade_command()}
        # A property may run the cluster further, which changes its hash.
        saved = {**run, "hash": "0" if runs.properties else found.hash, "code": self._code(runs.properties)}
        shown = {"text": found.report["texts"][name], "shrunk": run.get("shrunk"), "run": saved}
        return shown | self._shown(found.cluster, name, minimal)

    def _code(self, properties: Sequence[PropertyFunction]) -> dict[str, Any]:
        """Tells a replay where the hand-in is, and what the exam has declared for it."""
        declared = {
            name: value if _is_plain(value) else None for name, value in self._exam.declared().items()
        }
        declared |= {"byzantine": {}} if declared else {}
        place: dict[str, Any] = {"file": str(self._main), "class": self._hand_in.chosen, "declared": declared}
        place["called"] = self._exam.file or ""  # before a lecturer has renamed it
        place["from_root"] = relative_path(self._main, root_of(self._main))
        place["sources"] = hash_of(self._main)
        claims = claims_of(self._kind) if declared and isinstance(self._kind, type) else []
        place["claims"] = [{**_place(one.function), "kind": one.kind, "as": one.name} for one in claims]
        code = {"language": "python", "properties": [_place(function) for function in properties]}
        return {**code, "hand_in": place} if isinstance(self._kind, type) else code

    def _shown(self, cluster: Cluster, name: str, minimal: bool) -> dict[str, Any]:
        """`minimal`: the run passes without any one of its faults. Only then may a crash be the cause."""
        result = cluster.check()
        trace, code = cluster.trace, cluster._user_code
        raised = cluster.tracebacks[0] if name == "no-exception" and cluster.tracebacks else ""
        with code.silent_rerun() if code else nullcontext():
            cause = trace._handle.json(lib.qrt_trace_cause, c_text(name))
        why = result[name].explain() if result.verdicts.get(name) == "violated" else None
        return {
            "cause": cause["text"] if minimal or not cause["crash"] else "",
            "faults": cause["faults"],
            "restarts": cause["restarts"],
            "explained": _with_values(why.text, getattr(code, "values", {})) if why and why.event else "",
            "traceback": self._own_frames(raised),
            "picture": trace.svg(cause["event"] if len(trace) > WHOLE_EVENTS else None),
        }

    def _own_frames(self, traceback: str) -> str:
        """A traceback without the frames of the library and the exam, and without the lecturer's folders."""
        frames = re.sub(
            r'  File "(.*)", line .*\n(?:    .*\n)*',
            lambda f: "" if is_library(f[1]) or f[1] in UNQUOTED else f[0],
            traceback,
        )
        lines = deque(frames.replace(str(root_of(self._main)) + os.sep, "").splitlines(), 40)
        return "\n".join(line[:300] for line in lines)


def _faults(run: Run) -> list[Any]:
    return [one for one in run.get("plan", {}).get("directives", ()) if one["do"] not in ("propose", "heal")]


def _without(run: Run, faults: Sequence[Any]) -> Run:
    rest = [one for one in run["plan"]["directives"] if one not in faults]
    counted = {"shrunk": {**run["shrunk"], "to": len(rest)}} if "shrunk" in run else {}
    return {**run, "plan": {**run["plan"], "directives": rest}, **counted}


def _place(function: Any) -> dict[str, str]:
    """Where a function of the exam is. A lambda has no place."""
    name = getattr(function, "__qualname__", "<a property>")
    return (
        {"name": name}
        if "<" in name
        else {"name": name, "file": os.path.abspath(function.__code__.co_filename)}
    )


def _with_values(text: str, values: Mapping[int, Any]) -> str:
    """Shows decided values instead of their hashes."""
    known = {f"{number >> 32:08x}": f"{value!r:.60}" for number, value in values.items()}
    return re.sub(r"\b[0-9a-f]{8}\b", lambda found: known.get(found[0], found[0]), text)


def _is_plain(value: object) -> bool:
    try:
        return bool(json.loads(json.dumps(value)) == value)
    except TypeError:
        return False


def _advice(function: object) -> str:
    return " ".join((inspect.getdoc(function) or "").split()) if inspect.isfunction(function) else ""


def _time_of(run: SeedRun, name: str) -> float | None:
    """When a checker or a handler found the violation. None: only the end of the run shows it."""
    if name == "no-exception":
        return next((event["time"] / 1e9 for event in run.events("raise")), None)
    result = run.cluster.check()
    why = result[name].explain() if result.verdicts.get(name) == "violated" else None
    return why.event.time if why and why.event else None
