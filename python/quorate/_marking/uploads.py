"""Turns what was uploaded into hand-ins: for each student a name, a folder, and the file that is marked.

1. Who. Of several paths, each is one student's. So is a single folder or zip if it has the exam's file, or a
   file that imports all other code. Otherwise it is a class: each entry is one student's, and so are all
   entries with one prefix of Blackboard, Canvas or Moodle. A student has one protocol and a class several;
   where that count contradicts the rule, a note says so.
2. Where. Code is marked in place. If it has prefixes, or is in a zip or a notebook, a copy is unpacked:
   all notebooks, and zips until the file to mark is found. The grade names what stays packed.
3. Which file. One list of preferences decides (`_best`). A tie is refused: that student gets the reason, and
   the others are marked.

A folder that may be one student's or a class's counts as a class with --marks, and as one student's with only
--gradescope. A file of Canvas gives a name such as doejane_4711, and one of Moodle Jane Doe_4711; anonymized
downloads work too.
"""

from __future__ import annotations

import filecmp
import hashlib
import os
import re
import shutil
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import takewhile
from pathlib import Path

from quorate._bridge.ffi import checked_path
from quorate._marking import archives, notebooks
from quorate._marking.hand_ins import (
    SOURCES,
    HandIn,
    ending,
    entries_in,
    files_in,
    imported_by,
    imports_of,
    is_code,
    is_program,
    readable,
    sources_of,
    starts_as_program,
    with_protocols,
)
from quorate.errors import NotFoundError, ParseError

CLASS_ROOM, STUDENT_ROOM = (2048, 100_000), (64, 5000)  # MiB and files, unpacked
ZIPS_DEEP = 3  # in one hand-in
NOTES_MOST = 10  # on unpacking one hand-in
_PACKED = (".zip", ".ipynb")
_DOWNLOADED_AGAIN = re.compile(r" ?\(\d+\)")  # a browser saves "raft (1).py"
_NUMBERED = re.compile(r"(?P<stem>\w+)(?: ?\(\d+\)|-\d+)+")  # by a browser, by Canvas, or by both
_MOODLE = re.compile(r"(?P<student>.+?)_assignsubmission_[a-z]+_?(?P<file>.*)")
# Without a file's name, it is Blackboard's receipt.
_BLACKBOARD = re.compile(r"(?P<owner>.+?)_attempt_(?P<time>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)")
# Canvas numbers each upload. To a name that the student has used before, it appends -1 to -7, then a UUID.
_CANVAS = re.compile(
    r"(?:LATE_)?(?P<name>(?P<anonymous>anon)|.+?)_(?:LATE_|late_)?(?P<id>(?(anonymous)[^\W_]+|\d+))"
    r"_(?P<upload>\d+)_(?P<file>(?P<stem>.+?)(?:-\d+|-\w{8}(?:-\w{4}){3}-\w{12})?(?P<ending>\.\w+)?)"
)


@dataclass
class Uploads:
    """Finds the hand-ins of one marking."""

    unpacked: Path  # an empty folder for the copies
    wanted: str | None = None  # the exam's `file`
    ours: Collection[Path] = ()  # the lecturer's files and folders, resolved
    programs: bool = True  # whether the exam can mark a program
    skeletons: Collection[Path] = ()  # what the students got to start from
    skipped: list[str] = field(default_factory=list)  # the entries of a class that are not hand-ins
    notes: list[str] = field(default_factory=list)  # for the lecturer
    _of_notebooks: set[Path] = field(default_factory=set)  # the files that were made of notebooks

    def find(
        self, given: Sequence[str], layout: str | None = None, likely: str | None = None
    ) -> list[HandIn]:
        """`layout` is "student" or "class", if the caller knows that. `likely` decides only in a doubt."""
        if layout == "class":
            return self._class(given, [entry for path in given for entry in self._entries(Path(path))])
        path = Path(given[0])
        if layout or len(given) > 1 or not (path.is_dir() or ending(path) == ".zip"):
            return [self._named(one) for one in given]
        try:
            entries = self._entries(path)
        except ParseError:
            if likely == "class":
                raise
            return [self._named(given[0])]  # its grade has the reason
        if self._layout(given[0], entries, likely) == "class":
            return self._class(given, entries)
        return [self._named(given[0])]

    # --- who ---

    def _entries(self, path: Path) -> list[Path]:
        """What a folder or a zip has. A zip of one folder stands for that folder."""
        if path.is_dir():
            return [one for one in entries_in(path.absolute()) if one.resolve() not in self.ours]
        checked_path(path)
        archives.unpack(path, folder := self._new_folder(f"all of {path}"), archives.Room(*CLASS_ROOM))
        entries = entries_in(folder)
        wrapped = len(entries) == 1 and entries[0].is_dir() and not _MOODLE.fullmatch(entries[0].name)
        return entries_in(entries[0]) if wrapped else entries

    def _layout(self, given: str, entries: Sequence[Path], likely: str | None) -> str:
        if self._by_prefix(entries):
            return "class"
        code = [one for one in entries if any(map(_may_have_code, files_in(one)))]
        imported = imported_by([one for one in code if one.is_file()])
        tops = [one for one in code if one.stem not in imported]
        named = any(one.is_file() and self._is_wanted(one) for one in code)
        own = named or (len(code) > 1 and len(tops) == 1 and tops[0].is_file())
        loose = with_protocols([one for one in code if is_code(one)])
        protocols = [one for one in tops if one in loose or _may_have_protocol(one)]
        layout = "student" if own else "class"
        if own == (len(protocols) < 2):
            return layout
        layout = likely or layout
        if len(code) > 1:
            self.notes.append(
                f"{readable(given)} could be one student's or a class: {_listed(code, code[0].parent)}. "
                f"It is marked as one {layout}; choose with --layout student or --layout class"
            )
        return layout

    def _by_prefix(self, entries: Sequence[Path]) -> dict[str, dict[Path, str]]:
        """The entries of each student of Blackboard, Canvas or Moodle, with their original names."""
        students = _of_blackboard(entries) | self._of_canvas(list(filter(_may_be_of_canvas, entries)))
        for entry in entries:
            if found := _MOODLE.fullmatch(entry.name):
                students.setdefault(found["student"], {})[entry] = found["file"]
        return students

    def _of_canvas(self, entries: Sequence[Path]) -> dict[str, dict[Path, str]]:
        """Protocols come first, and then later uploads. Empty if the names only look like those of Canvas, as
        lab_1_4711_raft.py and lab_1_4712_raft.py do: Canvas has an id for each student, and each file once.
        """
        parts = {entry: found for entry in entries if (found := _CANVAS.fullmatch(entry.name))}
        protocols = {one for one in parts if _may_have_protocol(one) or starts_as_program(one)}
        students: dict[str, dict[Path, str]] = defaultdict(dict)
        for entry in sorted(parts, key=lambda one: (one not in protocols, -int(parts[one]["upload"]))):
            found = parts[entry]
            name = r"\g<file>" if self._is_wanted(Path(found["file"])) else r"\g<stem>\g<ending>"
            students[f"{found['name']}_{found['id']}"][entry] = found.expand(name)
        files = Counter(found.group("id", "file") for found in parts.values())
        mostly_once = 2 * list(files.values()).count(1) >= len(parts)
        several = len({student for student, _ in files}) > 1
        named = any(self._is_wanted(Path(name)) for own in students.values() for name in own.values())
        return students if mostly_once and (named or (several and protocols)) else {}

    def _class(self, given: Sequence[str], entries: Sequence[Path]) -> list[HandIn]:
        students = self._by_prefix(entries)
        for student, uploaded in students.items():
            protocols = [one for one in uploaded if _may_have_protocol(one)]
            if len(protocols) > 1 and _may_be_of_canvas(protocols[0]):
                self.notes.append(
                    f"{_listed(protocols, protocols[0].parent)} are marked as one student of Canvas, "
                    f"{readable(student)}. If they belong to several, give each student a directory"
                )
        prefixed = {entry for own in students.values() for entry in own}
        rest = [one for one in entries if one not in prefixed]
        imported = imported_by([one for one in rest if is_code(one)])
        modules = [one for one in rest if is_code(one) and one.stem in imported]
        shared = [one for one in modules if is_program(one) or not with_protocols([one])]
        plain = [
            one for one in rest if (one.is_dir() or is_code(one) or _needs_copy(one)) and one not in shared
        ]
        if not plain and not students:
            kinds = "Python file, Lua file, program, notebook, zip or directory"
            raise NotFoundError(f"{', '.join(given)} has no hand-ins: no {kinds}")
        self.skipped += [readable(one.name) for one in rest if one not in plain]
        found = [self._copied(readable(student), own) for student, own in sorted(students.items())]
        names = [_names(one) for one in plain]
        taken = [*students, *(name for own in names for name in set(own))]
        for entry, own in zip(plain, names, strict=True):
            name = next((name for name in own if taken.count(name) == 1), own[-1])
            found.append(hand_in := self._hand_in(readable(name), entry))
            if len(self._by_prefix(list(hand_in.path.rglob("*")))) > 1:
                self.notes.append(
                    f"{readable(entry.name)} is marked as one student, but has the download of a class: "
                    "mark it by itself"
                )
        return found

    def _named(self, given: str) -> HandIn:
        path, _, chosen = (given, "", "") if os.path.exists(given) else given.rpartition(":")
        if not path or not chosen.isidentifier():
            path, chosen = given, ""
        if not os.path.isdir(path):
            checked_path(path)
        return replace(self._hand_in(readable(given), Path(path).absolute()), chosen=chosen)

    # --- where ---

    def _hand_in(self, name: str, path: Path) -> HandIn:
        packed = any(map(_needs_copy, files_in(path)))
        if not path.is_dir():
            found = self._copied(name, {path: path.name}) if packed else HandIn(name, path, path)
            if found.main and ending(path) == ".ipynb":
                notebooks.copy_modules(found.main, path.parent, self.ours)
            return found
        if _numbered_modules(path):
            return self._copied(name, {path: ""})
        plain = self._chosen(name, path)
        complete = self._is_complete(plain) if packed else True
        if complete and not any(ending(one) == ".ipynb" for one in plain.files()):
            return plain
        copy = self._copied(name, {path: ""})
        same = copy.main and path / copy.main.relative_to(copy.folder) == plain.main
        return plain if complete and same else copy

    def _is_complete(self, found: HandIn, opened: Collection[Path] = ()) -> bool:
        """Whether it has a file to mark, which imports nothing that is packed. A packed file with the exam's
        name counts before a protocol with another name.
        """
        packed = [one for one in found.files() if _needs_copy(one) and one not in opened]
        if not found.main or self._is_skeleton(found.main):
            return False
        imported = {name.partition(".")[0] for _, name, _ in sources_of(found.main)}
        if imported & {one.stem for one in packed}:
            return False
        if self._is_wanted(found.main) and found.main not in self._of_notebooks:
            return True
        return _has_any_protocol(found.folder) and not any(map(self._is_wanted, packed))

    def _new_folder(self, owner: str) -> Path:
        """It is the same in each marking, so that earlier grades are found again."""
        return _unused(self.unpacked / hashlib.sha256(readable(owner).encode()).hexdigest()[:12])

    def _copied(self, name: str, entries: Mapping[Path, str]) -> HandIn:
        folder, notes = self._new_folder(name), []
        folder.mkdir(parents=True)
        for entry, called in entries.items():
            for file in files_in(entry):
                copy = folder / called.lstrip(".") / file.relative_to(entry)
                if copy.is_file():
                    notes.append(f"{copy.name} was uploaded twice; {file.name} is not marked")
                    continue
                try:
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(file, copy)
                except OSError as error:
                    notes.append(f"{file.name} cannot be copied: {error.strerror}")
        return self._unpacked(name, folder, notes)

    def _unpacked(self, name: str, folder: Path, notes: list[str]) -> HandIn:
        """Opens all notebooks of a copy, and its zips until it is complete."""
        room, opened = archives.Room(*STUDENT_ROOM), set[Path]()
        for kind in [".ipynb", *[".zip", ".ipynb"] * ZIPS_DEEP]:
            packed = [one for one in files_in(folder) if ending(one) == kind and one not in opened]
            if not packed or (kind == ".zip" and self._is_complete(self._chosen(name, folder), opened)):
                continue
            before = set(files_in(folder))
            notes += [note for file in packed for note in _unpack(file, room)]
            opened.update(packed)
            if kind == ".ipynb":
                self._of_notebooks |= set(files_in(folder)) - before
        for module, file in _numbered_modules(folder).items():
            file.rename(module)
            notes.append(f"{file.name} is imported as {module.name}")
        files, has_protocol = list(files_in(folder)), _has_any_protocol(folder)
        for file in filter(starts_as_program, files):  # an upload has lost its mode
            if not has_protocol or file.name == self.wanted:
                file.chmod(0o755)
        found = self._chosen(name, folder, opened)
        if not self._is_complete(found, opened):
            deep = [one.name for one in files if ending(one) == ".zip" and one not in opened]
            notes += [f"{one} is not unpacked: zips are nested more than {ZIPS_DEEP} deep" for one in deep]
        if len(notes) > NOTES_MOST:
            notes[NOTES_MOST:] = [f"and {len(notes) - NOTES_MOST} more notes on its files"]
        return replace(found, notes=(*map(readable, notes), *found.notes))

    # --- which file ---

    def _is_wanted(self, file: Path) -> bool:
        return self.wanted is not None and file.stem.casefold() == Path(self.wanted).stem.casefold()

    def _is_skeleton(self, file: Path) -> bool:
        return any(_are_equal(file, one) and not file.samefile(one) for one in self.skeletons)

    def _best(self, folder: Path, code: list[Path], protocols: list[Path]) -> list[Path]:
        """Each preference decides among the files that those before it have left."""
        wanted = Path(self.wanted or "")
        named = [one for one in code if self._is_wanted(Path(_DOWNLOADED_AGAIN.sub("", one.name)))]
        best = [one for one in code if one in protocols or one in named]
        best = _least(best, lambda one: not self.programs and is_program(one))
        best = _least(best, lambda one: one in self._of_notebooks and one not in protocols)
        best = _least(best, self._is_skeleton)
        best = _least(best, lambda one: one not in named)
        if best and best[0] in named:
            best = _least(
                best, lambda one: (one != folder / wanted, len(one.parts), not self._is_wanted(one))
            )
            best = _least(best, lambda one: (one in self._of_notebooks, ending(one) != ending(wanted)))
            return _least(best, lambda one: one.name != wanted.name)
        return _least(_outermost(best), lambda one: one in self._of_notebooks)

    def _chosen(self, name: str, folder: Path, opened: Collection[Path] = ()) -> HandIn:
        files = list(files_in(folder))
        code = [one for one in files if is_code(one)]
        protocols = with_protocols(code)
        own = _least(code, lambda one: one in self._of_notebooks)
        best = self._best(folder, code, protocols) or (own if len(own) == 1 else [])
        if best and all(_are_equal(best[0], one) for one in best[1:]):
            packed = [one for one in files if ending(one) in _PACKED and one not in opened]
            has_modules = self._is_wanted(best[0]) or is_program(best[0])
            used = {file for file, _, _ in sources_of(best[0])} if has_modules else best[:1]
            rivals = [one for one in code if one in protocols or is_program(one)]
            others = _listed([one for one in rivals + packed if one not in used], folder)
            notes = (f"{_listed(best[:1], folder)} is marked, not {others}",) if others else ()
            return HandIn(name, folder, best[0], notes=notes)
        if best:
            why = (
                f"the directory has several files with a protocol, {_listed(best, folder)}: hand in only one"
            )
        else:
            why = "the directory has no Python file, Lua file or program with a protocol"
            why += f"; it has {_listed(files, folder) or 'no files'}"
        return HandIn(name, folder, None, notes=(why,))


def _may_be_of_canvas(entry: Path) -> bool:
    return not _MOODLE.fullmatch(entry.name) and not _BLACKBOARD.fullmatch(entry.name)


def _of_blackboard(entries: Sequence[Path]) -> dict[str, dict[Path, str]]:
    """Later attempts come first. A name begins with the assignment's title, which all have in common."""
    parts = {entry: found for entry in entries if (found := _BLACKBOARD.fullmatch(entry.name))}
    words = zip(*(found["owner"].split("_")[:-1] for found in parts.values()), strict=False)
    title = sum(len(same[0]) + 1 for same in takewhile(lambda column: len(set(column)) == 1, words))
    students: dict[str, dict[Path, str]] = defaultdict(dict)
    for entry, found in sorted(parts.items(), key=lambda part: part[1]["time"], reverse=True):
        students[found["owner"][title:]][entry] = found["file"] or f"{found['time']}.txt"
    return students


def _numbered_modules(folder: Path) -> dict[Path, Path]:
    """For each module that is imported and missing, such as util.py, its last copy, such as util (2).py."""
    code = [one for one in files_in(folder) if ending(one) in SOURCES]
    copies = {
        one.with_stem(found["stem"]): one
        for one in sorted(code, key=lambda one: (len(one.name), one.name))
        if (found := _NUMBERED.fullmatch(one.stem))
    }
    imported = {part for one in code if copies for name, _ in imports_of(one) for part in name.split(".")}
    return {module: one for module, one in copies.items() if module.stem in imported and not module.exists()}


def _unpack(file: Path, room: archives.Room) -> list[str]:
    """Unpacks a zip or a notebook of a copy. Returns notes on what is left out."""
    try:
        if ending(file) == ".ipynb":
            return notebooks.convert(file, file.parent)
        archives.unpack(file, folder := _unused(file.with_suffix("")), room)
        file.unlink()
        if (inner := folder / file.stem).is_dir() and entries_in(folder) == [inner]:  # lib.zip has lib/
            (folder.rename(_unused(folder)) / inner.name).rename(folder)
        return []
    except ParseError as error:
        return [str(error)]
    except Exception as error:  # whatever a student's file causes, the others are marked
        return [f"{file.name} cannot be unpacked: {getattr(error, 'strerror', error)}"]


def _least(files: list[Path], rank: Callable[[Path], int | tuple[int, ...]]) -> list[Path]:
    ranks = {one: rank(one) for one in files}
    return [one for one in files if ranks[one] == min(ranks.values())]


def _outermost(protocols: list[Path]) -> list[Path]:
    """Those that are not tests, and that no other imports."""
    protocols = [one for one in protocols if not re.search("^test_|_test$", one.stem)] or protocols
    imported = imported_by(protocols)
    used = {file for one in protocols for file, _, _ in sources_of(one) if file != one}
    return [one for one in protocols if one.stem not in imported and one not in used] or protocols


def _are_equal(a: Path, b: Path) -> bool:
    return os.access(a, os.R_OK) and os.access(b, os.R_OK) and filecmp.cmp(a, b, shallow=False)


def _needs_copy(file: Path) -> bool:
    return ending(file) in _PACKED or (file.is_file() and starts_as_program(file) and not is_program(file))


def _has_any_protocol(entry: Path) -> bool:
    return any(is_code(one) and with_protocols([one]) for one in files_in(entry))


def _may_have_code(file: Path) -> bool:
    return is_code(file) or ending(file) in _PACKED


def _may_have_protocol(entry: Path) -> bool:
    return any(ending(one) in _PACKED for one in files_in(entry)) or _has_any_protocol(entry)


def _names(entry: Path) -> tuple[str, ...]:
    """What a student may be called, the shortest first."""
    return entry.stem if entry.is_file() else entry.name, entry.name, f"{entry.parent.name}/{entry.name}"


def _unused(path: Path) -> Path:
    while path.exists():
        path = path.with_name(path.name + "_")
    return path


def _listed(files: Sequence[Path], folder: Path) -> str:
    names = ", ".join(readable(one.relative_to(folder).as_posix()) for one in files[:5])
    return names + (f" and {len(files) - 5} more" if len(files) > 5 else "")
