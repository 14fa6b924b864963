"""Marks a class: finds the hand-ins, marks those that have changed, and writes the results."""

from __future__ import annotations

import hashlib
import json
import os
import pickle
import re
import shlex
import shutil
import tempfile
import warnings
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from quorate._bridge.convert import with_specification
from quorate._bridge.extras import need_processes
from quorate._bridge.ffi import encode, lib, library_text
from quorate._bridge.files import begins_like, keep_file, save_file
from quorate._bridge.progress import Progress
from quorate._marking import exam as exams, hand_ins
from quorate._marking.exam import Exam, read_exam
from quorate._marking.hand_ins import HandIn, HandInRuns
from quorate._marking.mistakes import confirm
from quorate._marking.processes import run_all
from quorate._marking.uploads import Uploads
from quorate._results.catalogue import version
from quorate._results.display import Report, report_text
from quorate._runs.campaigns import Campaign, list_plan
from quorate._runs.grading import Grade, grade_of
from quorate._runs.seed_run import PropertyFunction
from quorate._system import relative_path
from quorate._user.hosting.record import place_of
from quorate._user.protocols.node import Node
from quorate.errors import ArgumentError, FailedError, StorageError, UnsupportedError

PathName = str | os.PathLike[str]


@dataclass(frozen=True, repr=False)
class Marks(Report, kind="marks"):
    """The result of :func:`~quorate.mark`. ``marks["anna"]`` returns one student's :class:`~quorate.Grade`.

    Attributes:
        grades: One grade for each submission. All grades have the same maximum.
        unchanged: The number of unchanged submissions whose grades were reused from an earlier call.
        skipped: The files in the directory that were skipped because they are not submissions.
        pages: A dict from each student's name to the path of the student's feedback page.
    """

    grades: tuple[Grade, ...]
    unchanged: int = 0
    skipped: tuple[str, ...] = ()
    pages: Mapping[str, str] = field(default_factory=dict, hash=False)

    def __getitem__(self, name: str) -> Grade:
        for grade in self.grades:
            if grade.name == name:
                return grade
        raise KeyError(f"there is no hand-in {name!r}; there are {[grade.name for grade in self.grades]}")

    def __iter__(self) -> Iterator[Grade]:
        return iter(self.grades)

    def __len__(self) -> int:
        return len(self.grades)

    def __repr__(self) -> str:
        return f"<Marks of {len(self)} hand-ins>"


def mark(
    hand_ins: PathName | Iterable[PathName],
    checks: PathName | None = None,
    *,
    marks: PathName | None = None,
    gradescope: PathName | None = None,
    feedback: PathName | None = None,
    layout: str | None = None,
    timeout: float | None = None,
    memory: int | str | None = None,
    jobs: int | None = None,
    seeds: int | range | None = None,
    events: int | None = None,
    nodes: int | None = None,
    secret: str | None = None,
    points: Mapping[str, float] | None = None,
    properties: Iterable[PropertyFunction] = (),
    progress: Callable[[int, int, Grade], object] | None = None,
) -> Marks:
    """Grades the submissions of all students, each in a separate process (docs/guides/marking.md).

    A bug in a submission raises no error here. The submission's grade reports it instead.

    Args:
        hand_ins: A directory or zip file with all submissions, or a list of submissions. A submission is a
            Python file, a Lua file, a program, a notebook, a zip file or a directory.
        checks: The path of the exam, a Python file that defines the checks and their points.
        marks: A CSV file to write the grades to. A later call with the same file grades only the submissions
            that have changed.
        gradescope: A file to write the results to, in Gradescope's format.
        feedback: A directory in which to write a feedback page for each student.
        layout: "student" if each path is one student's submission, or "class" if each path holds many
            submissions. None detects the layout, and warns if a directory is ambiguous.
        timeout: The limit on each submission's CPU time, in seconds. None uses the exam's setting.
        memory: The limit on each submission's memory, in bytes. None uses the exam's setting, which is 1 GiB
            by default.
        jobs: The number of processes that run at a time. None means one for each CPU core.
        seeds: The number of seeds, or a range of seeds. None uses the exam's setting.
        events: The minimum number of events in each run. None uses the exam's setting.
        nodes: The number of nodes. None uses the exam's setting.
        secret: A string from which the seeds are derived, so that students cannot predict them. None uses the
            exam's setting.
        points: A dict from a property's name to its points, which is merged into the exam's points.
        properties: Custom properties to check in addition to the exam's. Each is a function of a
            :class:`~quorate.SeedRun`.
        progress: A function that is called as ``progress(done, total, grade)`` after each submission.

    Raises:
        UsageError: The exam is invalid.
        StorageError: A file is missing.
    """
    need_processes("q.mark", "grade one class or file with q.grade, or install Quorate on your computer")
    given: dict[str, Any] = {"checks": checks and os.fspath(checks), "timeout": timeout, "memory": memory}
    given |= {"seeds": seeds, "events": events, "nodes": nodes, "secret": secret, "points": points}
    paths = [hand_ins] if isinstance(hand_ins, str | os.PathLike) else list(hand_ins)
    files = {"marks": marks, "gradescope": gradescope, "feedback": feedback}
    marking = Marking({**given, "properties": list(properties)}, {k: Path(v) for k, v in files.items() if v})
    return marking.run([os.fspath(path) for path in paths], jobs, progress, layout)


def grade_one(path: str, given: Mapping[str, Any]) -> Grade:
    """Grades one file or folder without an exam."""
    need_processes("a submission in isolation")
    return Marking(given, {}).run([path], layout="student").grades[0]


def _sent(function: PropertyFunction) -> Any:
    """A property for another process: its place in a file, or its bytes."""
    place = place_of(function)
    if "file" in place and function.__module__ != "__main__" and not getattr(function, "__closure__", None):
        return place
    return _pickled(function, f"the property {place['name']}")


def _pickled(code: object, name: str) -> bytes:
    import cloudpickle

    try:
        return bytes(cloudpickle.dumps(code))
    except Exception as error:
        raise UnsupportedError(
            f"{name} cannot be sent to another process ({error}): put it into the exam's file"
        ) from None


def _hash(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def _hashes(files: Iterable[PathName]) -> dict[str, str]:
    found = {}
    for file in files:
        found[os.fspath(file)] = ""
        with suppress(OSError):
            found[os.fspath(file)] = _hash(Path(file).read_bytes())
    return found


def _write(path: Path, text: str) -> None:
    """Replaces a file in one step, so that an interrupted call leaves no half of it."""
    path.parent.mkdir(parents=True, exist_ok=True)
    try:
        save_file(path, text.encode(errors="replace"))
    except PermissionError:
        if not os.access(path, os.W_OK):
            raise
        raise StorageError(
            f"{path} cannot be replaced: another program, such as Excel, may have it open. "
            "Close it there, and run the command again"
        ) from None


class Marking:
    """One call of :func:`mark`. `files` has the paths for "marks", "gradescope" and "feedback"."""

    def __init__(self, given: Mapping[str, Any], files: Mapping[str, Path]) -> None:
        exams.FILES.clear()
        exams.DATA.clear()
        self.exam: Exam = read_exam(given)
        self._files, self.exam_files = files, sorted(exams.FILES)
        blank = self._without_runs("", unloaded="")  # finds mistakes in the exam
        self._rows = [row["name"] for row in blank["grade"]["properties"] if row["of"]]
        self._visibility = self.exam.visibilities(self._rows)
        self._given = {**given, "properties": [_sent(function) for function in given["properties"]]}
        claims = {name: one for name, one in self.exam.claims.items() if one is not None}
        self._given["claims"] = _pickled(claims, "an invariant") if claims else pickle.dumps({})
        if given.get("plan"):
            self._given["plan"] = list_plan(given["plan"])
        beside = Path(self.exam.checks).resolve().parent.glob("skeleton.*") if self.exam.checks else ()
        self._skeletons = [file for file in beside if hand_ins.is_code(file)]
        self.needed = sorted({*exams.FILES, *exams.DATA, *map(str, self._skeletons)})
        known = (version(), blank["commit"], self._given, self.exam.spec(""), _hashes(self.needed))
        self._key = _hash(repr(known).encode("utf-8", "replace"))
        marks = files.get("marks")
        self._kept = marks.with_name(f".{marks.name}.kept") if marks else None
        for name in files.keys() - {"feedback"}:
            if files[name].is_dir():
                raise ArgumentError(f"{files[name]} is a directory: {name} takes the name of a file")

    def _without_runs(self, name: str, **why: Any) -> dict[str, Any]:
        """The report of a campaign in which nothing runs."""
        blank = type("Blank", (Node,), {"judged_by": "", **self.exam.declared()})
        blank = with_specification(blank, **self.exam.claims)
        campaign = Campaign(self.exam.spec(name, **why), HandInRuns(blank))
        try:
            return dict(campaign.stop().report)
        finally:
            campaign.close()

    def run(
        self, paths: list[str], jobs: int | None = None, progress: Any = None, layout: str | None = None
    ) -> Marks:
        """Marks the hand-ins that these paths name."""
        if not paths:
            raise ArgumentError("there is no hand-in to mark: give a directory, or a list of files")
        if layout not in (None, "student", "class"):
            raise ArgumentError(f'layout is "student" or "class", not {layout!r}')
        likely = "class" if "marks" in self._files else "student" if "gradescope" in self._files else None
        if likely == "student" and Path(paths[0]).name == "submission":  # Gradescope's folder
            layout = layout or "student"
        ours = [*self.exam_files, *map(str, self._files.values())]
        ours += [sent["file"] for sent in self._given["properties"] if isinstance(sent, dict)]
        with self._unpacked() as folder:
            programs = isinstance(self.exam.workload, str)
            uploads = Uploads(
                folder, self.exam.file, {Path(one).resolve() for one in ours}, programs, self._skeletons
            )
            found = uploads.find(paths, layout, likely)
            for note in uploads.notes:
                warnings.warn(note, stacklevel=3)
            return self._mark(found, uploads.skipped, jobs, progress)

    def first_losses(self, found: Sequence[HandIn], jobs: int | None) -> Iterator[tuple[int, str, str]]:
        """Marks each hand-in until it loses a point. Yields its number, the reason or "", and the hash of its
        seeds if all have run.
        """
        for i, told in run_all([{**self._request(one), "ends_at": self._rows} for one in found], jobs):
            if "mistake" in told:
                confirm(told["mistake"], [found[i].name], len(found))
            lost = told.get("lost", "")
            if not lost:
                grade = self._grade(found[i], told)
                rows = [f"{r['name']}: {r['text']}" for r in grade["properties"] if r["points"] < r["of"]]
                lost = next(iter(rows if "grade" in told else grade["hints"]), "")
            yield i, lost, told.get("hash", "")

    @contextmanager
    def _unpacked(self) -> Iterator[Path]:
        """An empty folder for unpacked hand-ins. It stays if the grades are kept, for their run files."""
        if self._kept:
            shutil.rmtree(folder := self._kept.absolute() / "unpacked", ignore_errors=True)
            yield folder
        else:
            with tempfile.TemporaryDirectory(prefix="quorate-", ignore_cleanup_errors=True) as name:
                yield Path(name)

    def _mark(self, found: Sequence[HandIn], skipped: list[str], jobs: int | None, progress: Any) -> Marks:
        results = [self._recall(one) for one in found]
        todo = [i for i, result in enumerate(results) if result is None]
        states = {i: _hashes(found[i].files()) for i in todo}  # a file may change while it is marked
        witnesses: dict[str, list[str]] = {}
        with Progress("mark", 0 if progress else len(todo), " hand-ins") as bar:
            reports = run_all([self._request(found[i]) for i in todo], jobs)
            for done, (number, told) in enumerate(reports, 1):
                i = todo[number]
                if mistake := told.get("mistake"):
                    witnesses.setdefault(mistake, []).append(found[i].name)
                    confirm(mistake, witnesses[mistake], len(found))
                results[i] = grade = self._grade(found[i], told)
                grade["hints"] += found[i].notes if found[i].main else ()
                grade["hints"] += told.get("notes", ())
                self._keep(found[i], states[i], told, grade)
                if progress:
                    progress(done, len(todo), _grade_of(grade))
                else:
                    bar.update(done)
        return self._publish(results, len(found) - len(todo), skipped)

    def _request(self, hand_in: HandIn) -> dict[str, Any]:
        request = {"hand_in": hand_in, "given": self._given, "limits": self.exam.limits()}
        request |= {"exam_files": self.exam_files, "ends_at": ()}
        return {**request, "folder": os.getcwd(), "explains": "feedback" in self._files}

    def _grade(self, hand_in: HandIn, told: Mapping[str, Any]) -> dict[str, Any]:
        if "refused" in told:
            raise UnsupportedError(f"another process cannot load the exam: {told['refused']}")
        if "grade" in told and "stopped" in told:
            why = told["stopped"].get("what") or told["stopped"]["why"] + " limit"
            warnings.warn(f"{hand_in.name} is marked, but its failure is not explained: {why}", stacklevel=2)
        if "grade" in told:
            return {**told["grade"], "failure": told.get("failure")}
        if "seeds" not in told:  # none of the hand-in's code has run
            raise FailedError(f"the process for {hand_in.name} did not start: {told['stopped']}")
        why = {"stopped": {**told.get("stopped", {}), "seeds": max(told["seeds"], 1)}}
        why = {"unloaded": told["unloaded"]} if "unloaded" in told else why
        return {**self._without_runs(hand_in.name, **why)["grade"], "seconds": 0.0}

    # --- results of earlier calls ---

    def _place(self, hand_in: HandIn) -> Path | None:
        return self._kept and self._kept / _hash(ascii(hand_in).encode())[:32]

    def _recall(self, hand_in: HandIn) -> dict[str, Any] | None:
        place = self._place(hand_in)
        with suppress(OSError, ValueError, KeyError, TypeError):
            kept = json.loads(place.read_text(encoding="utf-8") if place else "")
            same = kept["key"] == self._key and kept["files"] == _hashes({*kept["files"], *hand_in.files()})
            if same and (kept["explained"] or "feedback" not in self._files):
                return dict(kept["grade"])
        return None

    def _keep(self, hand_in: HandIn, state: Mapping[str, str], told: Mapping[str, Any], grade: Any) -> None:
        """A missing module, or a process that was killed from outside, may not be the hand-in's fault."""
        missing = "ModuleNotFoundError" in json.dumps(grade) or told.get("missing")
        missing = missing and grade["points"] < grade["of"]  # a notebook may do without it
        died = told.get("stopped", {}).get("why") == "died"
        if (place := self._place(hand_in)) and not missing and not died and "mistake" not in told:
            kept = {"key": self._key, "files": {**_hashes(told.get("files", ())), **state}, "grade": grade}
            with suppress(OSError):  # the next call marks this submission again
                _write(place, json.dumps({**kept, "explained": "feedback" in self._files}))

    # --- files ---

    def _publish(self, results: list[Any], unchanged: int, skipped: list[str]) -> Marks:
        failures = [result.get("failure") for result in results]
        plain = json.dumps({"grades": [{**result, "failure": None} for result in results]})
        grades = json.loads(library_text(lib.qrt_marks(encode(plain))))["grades"]
        rows = [row for grade in results if grade["events"] for row in grade["properties"]]
        judged = {row["name"] for row in rows if not row.get("left_out")}
        for name in (name for name in self.exam.points if rows and name not in (*judged, "*")):
            if self.exam.points[name]:
                warnings.warn(f"there are points for {name!r}, but no hand-in is checked by it", stacklevel=2)
        pages: dict[str, str] = {}
        explained = ({**grade, "failure": failure} for grade, failure in zip(grades, failures, strict=True))
        marks = Marks(tuple(map(_grade_of, explained)), unchanged, tuple(skipped), pages)
        try:
            self._save(grades, failures, skipped, pages)
        except OSError as error:
            vars(error)["_marks"] = marks  # the command line still prints them
            raise
        return marks

    def _save(self, grades: Any, failures: list[Any], skipped: list[str], pages: dict[str, str]) -> None:
        """Adds the path of each page that it has written to `pages`."""
        for grade, failure, stem in zip(grades, failures, _stems(grades), strict=True):
            if "feedback" in self._files:
                pages[grade["name"]] = _write_page(self._files["feedback"], stem, grade, failure)
            grade["failure"] = failure and {"cause": failure.get("cause")}
        if "gradescope" in self._files:
            shown = {"grades": grades, "visibility": self._visibility}
            _write(self._files["gradescope"], report_text("gradescope", shown))
        if "marks" in self._files:
            self._remove_pages(pages.values())
            home = self._files["marks"].parent
            named = {name: hand_ins.readable(relative_path(page, home)) for name, page in pages.items()}
            table = {"grades": grades, "skipped": skipped, "pages": named}
            _write(self._files["marks"], report_text("marks-csv", table))

    def _remove_pages(self, pages: Iterable[str]) -> None:
        """Removes the pages that the last call wrote into the same folder, for hand-ins that are gone."""
        if not self._kept or "feedback" not in self._files:
            return
        listed, now = self._kept / "pages", [os.path.abspath(page) for page in pages]
        with suppress(OSError, ValueError):
            for page in map(Path, set(json.loads(listed.read_text(encoding="utf-8"))) - set(now)):
                if str(page.parent) == os.path.abspath(self._files["feedback"]):
                    page.unlink(missing_ok=True)
                    page.with_suffix(".run.json").unlink(missing_ok=True)
        _write(listed, json.dumps(now))


def _grade_of(grade: Mapping[str, Any]) -> Grade:
    found = {name: value for name, value in grade.items() if name != "failure"}
    return grade_of({"grade": {**found, "cause": (grade.get("failure") or {}).get("cause") or ""}})


def _stems(grades: list[Any]) -> Iterator[str]:
    """A name for each student's files, without the folders that all names begin with."""
    parts = [Path(re.sub(r"\.(py|lua)$", "", grade["name"])).parts or ("hand-in",) for grade in grades]
    common = 0
    while all(len(one) > common + 1 and one[common] == parts[0][common] for one in parts):
        common += 1
    taken: set[str] = set()
    for one in parts:
        stem = re.sub(r"[^\w.-]+", "_", "-".join(one[common:])).lstrip(".-")[:60] or "hand-in"
        while stem.lower() in taken:
            stem += "_"
        taken.add(stem.lower())
        yield stem


def _write_page(folder: Path, stem: str, grade: Any, failure: Any) -> str:
    page, run = folder / f"{stem}.html", folder / f"{stem}.run.json"
    failing = failure and failure.get("run")
    if failing:
        command = f"quorate replay {shlex.quote(run.name)}"
        failure = {**failure, "run": None, "run_file": run.name, "command": command}
    text = report_text("feedback", {**grade, "failure": failure})
    if not begins_like(page, text, 3):
        for file in filter(Path.is_file, (page, run)):
            kept = keep_file(file)
            warnings.warn(f"{file} is not Quorate's feedback, so it is kept as {kept}", stacklevel=2)
    _write(page, text)
    if failing:
        _write(run, json.dumps(failing, indent=1) + "\n")
    else:
        run.unlink(missing_ok=True)
    return str(page)
