"""The process of one hand-in: it loads the exam and the code, grades it, and explains the first failure."""

from __future__ import annotations

import faulthandler
import json
import os
import pickle
import random
import subprocess
import sys
import threading
import traceback
import warnings
from collections.abc import Collection, Generator, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from quorate._bridge.convert import with_specification
from quorate._bridge.ffi import Handle
from quorate._marking import cells, exam as exams, hand_ins, notebooks
from quorate._marking.determinism import first_difference
from quorate._marking.exam import Exam, apart, read_exam
from quorate._marking.guards import Stopped
from quorate._marking.hand_ins import HandIn, HandInRuns
from quorate._marking.mistakes import Blame, ExamMistake, checked
from quorate._marking.processes import worker_command
from quorate._marking.scenarios import play_all
from quorate._results.results import NodeEvent
from quorate._runs.campaigns import Campaign
from quorate._runs.seed_run import SeedRun
from quorate._system import system
from quorate._user.calls import watchdog
from quorate._user.calls.callbacks import UNQUOTED, place_in_code
from quorate._user.hosting.locate import found_at
from quorate._user.hosting.scripts import Scripts
from quorate._user.hosting.unread import unheard
from quorate._user.properties.specification import ON_ERROR
from quorate._user.protocols.node import Node
from quorate.errors import (
    ArgumentError,
    NotFoundError,
    OutOfMemory,
    QuorateError,
    ScriptError,
    UnsupportedError,
)

FILE_BYTES_MAX = 256 << 20  # of each file that a hand-in writes
SHARING_SEEDS = 8  # that are tested for sharing if the nodes change a common variable


class Reporter:
    """Reports to the process that watches this one."""

    def __init__(self, folder: Path, ends_at: Collection[str]) -> None:
        self.folder, self._ends_at = folder, ends_at
        self._lines = (folder / "lines").open("ab", buffering=0)

    def __call__(self, **told: Any) -> None:
        self._lines.write(json.dumps(_readable(told)).encode() + b"\n")

    def violated(self, names: Iterable[str]) -> None:
        """Ends this process if the watcher only asks whether one of these properties is lost."""
        if lost := [name for name in dict.fromkeys(names) if name in self._ends_at]:
            self(lost=", ".join(lost))
            os._exit(0)


def _readable(told: Any) -> Any:
    """Texts may name a file whose name is not UTF-8. The paths in "files" and "run" must stay as they are."""
    if isinstance(told, dict):
        return {key: one if key in ("files", "run") else _readable(one) for key, one in told.items()}
    if isinstance(told, list):
        return [_readable(one) for one in told]
    return hand_ins.readable(told) if isinstance(told, str) else told


class MarkedRuns(HandInRuns):
    """The runs of a hand-in. It reports the start of each, and keeps the first seed that violates each
    property.
    """

    def __init__(self, kind: Any, exam: Exam, tell: Reporter, blame: Blame) -> None:
        super().__init__(kind, [checked(function, blame) for function in exam.properties])
        self.seeds: dict[str, int] = {}
        self._secret, self._tell, self._count = bool(exam.secret), tell, 0
        self._shared = ""
        if exam.checks:  # the class's claims are then the exam's, and are watched from before the scenarios
            self.refuse_memory()

    def refuse_memory(self) -> None:
        try:
            super().refuse_memory()
        except ArgumentError as error:
            raise ExamMistake(f"the exam has a mistake: {error}") from None

    def steps(self, handle: Handle) -> Generator[None, None, SeedRun]:
        self._count += 1
        self._tell(seeds=self._count)
        steps = super().steps(handle)
        while True:
            try:
                next(steps)
            except StopIteration as ended:
                run: SeedRun = ended.value
                break
            finally:
                if self.scripts and isinstance(self.scripts.last_error, MemoryError | watchdog.EndlessLoop):
                    raise self.scripts.last_error
            yield
        return run

    def verdicts(self, run: SeedRun) -> Iterator[tuple[str, str]]:
        for name in run.report["violated"]:
            self.seeds.setdefault(name, run.seed)
        for name, text in super().verdicts(run):
            if text:
                self.seeds.setdefault(name, run.seed)
            yield name, text.replace(str(run.seed), "(secret)") if self._secret else text
        self._tell.violated(self.seeds)
        suspect = self.kind is not None and self._count <= SHARING_SEEDS and self._sharing.changes()
        if suspect and "no-sharing" not in run.report["asks"]:
            yield "no-sharing", self.shared(run)

    def outcome(self, seed: int, kind: type[Node]) -> list[object]:
        self._tell()
        return super().outcome(seed, kind)

    def shared(self, run: SeedRun) -> str:
        self._shared = self._shared or super().shared(run)  # once is enough
        return self._shared

    def differs(self, run: SeedRun) -> str | None:
        """Runs the seed in another process, in which sets have another order. The core repeats a program."""
        if self.kind is None:
            return None
        try:
            if (events := self._other_events(run, hash_seed=1)) is None:
                return ""
            by_hashes = self._other_events(run, hash_seed=0) is None  # this process has that seed too
        except subprocess.CalledProcessError:
            return "the seed failed when it ran again in another process"
        return first_difference(list(run.trace), events, by_hashes)

    def _other_events(self, run: SeedRun, hash_seed: int) -> list[NodeEvent] | None:
        """The events of the seed in a new process, if they differ."""
        self._tell(starts=True)
        command, environment = worker_command(hash_seed)
        (file := self._tell.folder / "events").unlink(missing_ok=True)
        words = [str(self._tell.folder), str(run.seed), run.hash]
        subprocess.run([*command, *words], env=environment, stdin=subprocess.DEVNULL, check=True)
        return pickle.loads(file.read_bytes()) if file.exists() else None


def _end_with_parent(pipe: int) -> None:
    if os.read(pipe, 1):  # see system.stop
        faulthandler.dump_traceback(2)
    system.kill_family(os.getpid(), ())
    os._exit(1)


def _detach(watched: bool) -> None:
    """Gives the hand-in no input, and drops what it prints. Errors of the interpreter are still written."""
    pipe = os.dup(0)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    if watched:
        threading.Thread(target=_end_with_parent, args=(pipe,), daemon=True).start()
    faulthandler.enable(2)
    system.show_stack_when_stopped()
    sys.stdout = sys.stderr = open(os.devnull, "w", encoding="utf-8", errors="replace")  # noqa: SIM115
    sys.dont_write_bytecode = True
    sys.argv[1:] = []
    warnings.simplefilter("ignore")


def _exam(given: Mapping[str, Any]) -> Exam:
    properties = []
    for sent in given["properties"]:
        if isinstance(sent, bytes):
            properties.append(pickle.loads(sent))
            continue
        with apart(str(Path(sent["file"]).resolve().parent)) as modules:
            properties.append(found_at(sent))
        exams.FILES.update([sent["file"], *(str(module.__file__) for module in modules)])
    return read_exam({**given, "properties": properties, "claims": pickle.loads(given["claims"])})


@contextmanager
def _refusing(program: bool) -> Iterator[None]:
    """Raises ExamMistake if this system cannot run a program as it must."""
    try:
        yield
    except UnsupportedError as error:
        if not program:
            raise
        raise ExamMistake(str(error)) from None


def _load(hand_in: HandIn, exam: Exam, tell: Reporter) -> tuple[Path, Any]:
    if (main := hand_in.main) is None:
        raise NotFoundError("; ".join(hand_in.notes))
    tell(files=sorted({str(file) for file, _, _ in hand_ins.sources_of(main)} | exams.FILES))
    if hand_ins.is_program(main):
        hand_ins.refuse_forbidden(main, exam.forbidden)
        with _refusing(True):
            program = hand_ins.program(main, exam)
            Campaign(exam.spec(hand_in.name, program), HandInRuns(program)).close()
        return main, program
    tell(loads_notebook=notebooks.is_converted(main))
    try:
        kind = hand_ins.load(main, hand_in.chosen, exam.declared(), exam.forbidden)
    finally:
        tell(notes=cells.notes())
    own = kind.time_limit
    Scripts.unlimited = bool(exam.checks) or not isinstance(own, int | float) or own >= Node.time_limit
    return main, with_specification(kind, **exam.claims)


def _mark(request: Mapping[str, Any], exam: Exam, tell: Reporter) -> None:
    hand_in: HandIn = request["hand_in"]
    try:
        main, kind = _load(hand_in, exam, tell)
        blame = Blame({file for file, _, _ in hand_ins.sources_of(main) if os.access(file, os.R_OK)}, tell)
        if exam.checks:  # otherwise the claims are the hand-in's own
            ON_ERROR.append(blame)
        runs = MarkedRuns(kind, exam, tell, blame)
        Campaign({"seeds": 1, **exam.drawn(kind)}, runs).close()  # the class may declare nonsense
    except (QuorateError, TypeError) as error:
        if isinstance(error.__cause__, MemoryError):
            raise error.__cause__ from None
        missing = isinstance(error, NotFoundError) and hand_in.main is not None  # such as an interpreter
        tell(unloaded=str(error).replace(str(hand_in.folder) + os.sep, ""), missing=missing)
        return
    played = []
    for one in play_all(kind, exam, tell, blame):
        played.append(one)
        if one.result["violated"]:
            tell.violated([one.result["name"], *one.result["violated"]])
    spec = exam.spec(
        hand_in.name, kind, unheard=unheard(kind, exam.workload), scenarios=[one.result for one in played]
    )
    try:
        with _refusing(hand_ins.is_program(main)):
            try:
                campaign = Campaign(spec, runs)
            except ArgumentError as error:  # the class was accepted above, so the exam's points are wrong
                raise ExamMistake(str(error)) from None
            report = campaign.run().report
    except ScriptError as error:
        if runs.scripts and isinstance(runs.scripts.last_error, MemoryError):
            raise runs.scripts.last_error from None
        tell(unloaded=f"a node cannot start: {error}")
        return
    grade = report["grade"]
    if hand_ins.ending(main) == ".py" and not hand_in.chosen:
        grade["hints"] += hand_ins.choice(kind)
    if hand_ins.ending(main) == ".lua" and not exam.checks and kind._unused:
        grade["hints"].append(f"only Lua's q.grade uses these parts of the file: {', '.join(kind._unused)}")
    tell(grade=grade, hash=report["hash"])
    if request["explains"]:
        from quorate._marking.failures import Explainer

        ON_ERROR.clear()  # these runs cost no points
        tell(failure=Explainer(kind, exam, main, hand_in).first(grade, runs.seeds, played))


def _run_again(request: Mapping[str, Any], exam: Exam, tell: Reporter, seed: str, first_hash: str) -> None:
    """Runs one seed, and writes its events if they differ from those of the first run."""
    hand_in = request["hand_in"]
    tell(loads_notebook=notebooks.is_converted(hand_in.main))
    kind = hand_ins.load(hand_in.main, hand_in.chosen, exam.declared(), exam.forbidden)
    Scripts.unlimited = True
    run = SeedRun(with_specification(kind, **exam.claims), exam.drawn(), int(seed))
    if run.hash != first_hash:
        (tell.folder / "events").write_bytes(pickle.dumps(list(run.trace)))


def main() -> None:
    """Takes the folder that has the request; for a second run of a seed, also the seed and its hash."""
    folder, again = Path(sys.argv[1]), sys.argv[2:]
    request = pickle.loads((folder / "request").read_bytes())
    tell = Reporter(folder, request["ends_at"])
    _detach(watched=not again)
    watchdog.look_often()
    os.chdir(request["folder"])
    try:
        exam = _exam(request["given"])
    except Exception as error:
        tell(refused=f"{type(error).__name__}: {error}")
        os._exit(1)
    UNQUOTED.update(request["exam_files"])
    os.chdir(folder / "work")
    system.confine(int(request["limits"]["memory"]), FILE_BYTES_MAX)
    random.seed(len(again))
    try:
        if again:
            _run_again(request, exam, tell, *again)
        else:
            tell(seeds=0)
            _mark(request, exam, tell)
    except ExamMistake as mistake:
        tell(mistake=str(mistake), unloaded=str(mistake))
    except Stopped as stopped:
        tell(stopped=stopped.reason)
    except watchdog.EndlessLoop as error:
        tell(stopped={"why": "loop", "what": f"EndlessLoop: {error}", "where": place_in_code(error)})
    except (MemoryError, OutOfMemory) as error:
        os.write(2, b"MemoryError\n")  # there may be no memory for more
        tell(stopped={"why": "memory", "limit": request["limits"]["memory"], "where": place_in_code(error)})
    except BaseException as error:
        what = traceback.format_exception_only(error)[-1].strip()
        tell(
            stopped={
                "why": "died",
                "what": what,
                "where": place_in_code(error),
                "said": traceback.format_exc(),
            }
        )
    os._exit(0)  # threads of the hand-in may still run
