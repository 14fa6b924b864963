"""The code of a hand-in: what kind each file is, what it imports, and how it is loaded.

Although an exam replaces `time_limit` and `settle`, a handler still reads the student's own values.
"""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate._bridge.convert import with_specification
from quorate._bridge.ffi import file_text
from quorate._marking.exam import CLAIMED, SERVED, Exam
from quorate._marking.guards import FileGuard, Stopped, forbid
from quorate._runs.seed_run import PropertyFunction
from quorate._runs.user_runs import OwnRuns
from quorate._system import relative_path
from quorate._user.hosting.locate import class_in
from quorate._user.properties.specification import _declared
from quorate._user.protocols import requests
from quorate._user.protocols.derived import as_written, derive
from quorate._user.protocols.durable import durable_of
from quorate._user.protocols.node import Node
from quorate._user.source.code_hash import hash_of_sources, read_source
from quorate._user.source.imports import files_of, imports_in
from quorate._user.source.project import Home, execute, home_of_file
from quorate.errors import ArgumentError, QuorateError

SOURCES = (".py", ".lua")
_STANDARD = (os.path.dirname(os.__file__), os.path.join(sys.base_prefix, "DLLs"))
_PROTOCOL = re.compile(
    r"^[ \t]*class \w+\(.*\bNode\b|^[ \t]+def on_\w+\(|\bfunction \w+[.:]on_|\bon_\w+ *= *function", re.M
)
_SOURCE_MAX = 1 << 24  # bytes; a larger file is not searched
_READS_INPUT = re.compile(r"stdin|\binput\(\)|\biter\(input\b|\bfileinput\b|\b(?:open|fdopen|os\.read)\(0\b")
_IMPORTS_QUORATE = re.compile(r"(?:^|[;:])[ \t]*(?:from +|import +(?:[\w., ]+, *)?)quorate\b", re.M)
_REQUIRE = re.compile(r"""\brequire\s*\(?\s*["']([\w.]+)""")


def readable(text: str) -> str:
    """Shows the bytes of a file's name that are not UTF-8 as escapes."""
    return re.sub("[\ud800-\udfff]", lambda found: f"\\x{ord(found[0]) & 0xFF:02x}", text)


def ending(file: Path) -> str:
    """The suffix in lower case: some systems and editors save RAFT.PY."""
    return file.suffix.lower()


@dataclass(frozen=True)
class HandIn:
    """A student's file or folder. `chosen` is the CLASS of FILE:CLASS. `main` is the file that is marked.
    `notes` tell the student how it was chosen, or why there is no such file.
    """

    name: str
    path: Path
    main: Path | None
    chosen: str = ""
    notes: tuple[str, ...] = ()

    @property
    def folder(self) -> Path:
        """Where its modules are."""
        return self.path if self.path.is_dir() else self.path.parent

    def files(self) -> list[Path]:
        """All files that were handed in."""
        return list(files_in(self.path))


class HandInRuns(OwnRuns):
    """Runs of a class or a program. They name no files; the run file for a student gets those at the end."""

    sends = refuses_slips = False

    def __init__(self, kind: type[Node] | str, properties: Iterable[PropertyFunction] = ()) -> None:
        super().__init__(None if isinstance(kind, str) else kind, properties)
        self._name = str(kind) if isinstance(kind, str) else kind.__name__[:32]

    def fields(self) -> dict[str, Any]:
        return {"protocol": self._name}

    def repeats(self, spec: Mapping[str, Any]) -> None:
        if self.kind is not None:
            super().repeats(spec)


def is_clutter(name: str) -> bool:
    """Whether a file or folder of that name comes from a tool, and not from the student."""
    if "_assignsubmission_" in name:  # in Moodle, a student without a first name has "." for it
        return name.startswith("._")
    return name.startswith(".") or name in ("__pycache__", "__MACOSX", "site-packages")


def entries_in(folder: Path) -> list[Path]:
    """Its files and folders, without clutter."""
    return [folder / name for name in sorted(os.listdir(folder)) if not is_clutter(name)]


def files_in(path: Path) -> Iterator[Path]:
    """All files below a folder, or the file itself."""
    for one in entries_in(path) if path.is_dir() else [path]:
        if one.is_dir() and not one.is_symlink():
            yield from files_in(one)
        elif one.is_file():
            yield one


def _start(file: Path) -> bytes:
    try:
        with file.open("rb") as opened:
            return opened.read(4)
    except OSError:
        return b""  # loading it will say why


def _text(file: Path) -> str:
    try:
        return re.sub(r"\r\n?", "\n", file_text(file)) if file.stat().st_size <= _SOURCE_MAX else ""
    except OSError, QuorateError:
        return ""  # loading it will say why


def is_code(file: Path) -> bool:
    """Whether it is a Python file, a Lua file or a program."""
    return file.is_file() and (ending(file) in SOURCES or is_program(file))


def is_program(file: Path) -> bool:
    """Whether a file is a program that reads its input. Some disks mark all files as executable."""
    if ending(file) == ".py":
        texts = [_text(file), *_imported_texts(file)]
        return any(map(_READS_INPUT.search, texts)) and not any(map(_IMPORTS_QUORATE.search, texts))
    return os.access(file, os.X_OK) and starts_as_program(file)


def starts_as_program(file: Path) -> bool:
    """Whether it is a script or a binary, whatever its mode."""
    return ending(file) not in SOURCES and _start(file).startswith((b"#!", b"\x7fELF"))


def _imported_texts(main: Path) -> list[str]:
    return [_text(file) for file in {file for file, _, _ in sources_of(main)} - {main}]


def _has_protocol(file: Path) -> bool:
    """A file that only imports a whole program, as its test does, has no protocol, unless it is main.py."""
    if _PROTOCOL.search(text := _text(file)):
        return True
    wraps = not _READS_INPUT.search(text) and any("__main__" in one for one in _imported_texts(file))
    return (file.stem == "main" or not wraps) and is_program(file)


def imports_of(file: Path) -> Iterator[tuple[str, int]]:
    """The modules that a file imports, each with its line. ``from a import b`` gives a, and a.b."""
    text = _text(file) if ending(file) in SOURCES else ""
    if ending(file) == ".lua":
        yield from ((found[1], text.count("\n", 0, found.start()) + 1) for found in _REQUIRE.finditer(text))
    else:
        yield from imports_in(text.removeprefix("\ufeff"))


def imported_by(files: Sequence[Path]) -> set[str]:
    """The top-level modules that these files import."""
    names = (name.lstrip(".") for file in files for name, _ in imports_of(file) if name != file.stem)
    return {name.partition(".")[0] for name in names}


def with_protocols(code: Sequence[Path]) -> list[Path]:
    """The files that have handlers, or a class that is derived from one in such a file."""
    found = [one for one in code if _has_protocol(one)]
    for base in found:
        names = "|".join(re.findall(r"^[ \t]*class (\w+)", _text(base), re.M))
        derives = re.compile(rf"^[ \t]*class \w+\(.*\b({names})\b", re.M)
        found += [one for one in code if names and one not in found and derives.search(_text(one))]
    return found


def root_of(main: Path) -> Path:
    """The folder in which the imports of a hand-in begin."""
    return home_of_file(main).root if ending(main) == ".py" else main.parent


def sources_of(main: Path) -> Iterator[tuple[Path, str, int]]:
    """Each import of a file, and of its own modules: the file, the module, the line."""
    files, package_file = [main], "init.lua" if ending(main) == ".lua" else "__init__.py"
    root = root_of(main)
    for file in files:
        for name, line in imports_of(file):
            yield file, name.lstrip("."), line
            for folder in (root, file.parent):
                files += [one for one in files_of(name, folder, file, package_file) if one not in files]
    yield from ((file, "", 0) for file in files)


def hash_of(main: Path) -> str:
    """The hash of its code, in Python or Lua. The marked file and its folder may have been renamed."""
    names = {file: relative_path(file, main.parent) for file, _, _ in sources_of(main)} | {main: ""}
    return hash_of_sources({name: read_source(file) for file, name in names.items()})


def refuse_forbidden(main: Path, forbidden: Collection[str]) -> None:
    """Raises Stopped if a program's text imports one of these modules, or a part of one."""
    for file, name, line in sources_of(main):
        for module in forbidden:
            if f"{name}.".startswith(f"{module}."):
                raise Stopped("import", what=module, where=f"{file.name}, line {line}")


def load(main: Path, chosen: str, declared: Mapping[str, Any], forbidden: Collection[str] = ()) -> type[Node]:
    """The class of a hand-in, with the attributes that an exam has `declared`."""
    for file, _, _ in sources_of(main):
        if ending(file) in SOURCES and 0 in _start(file):
            raise ArgumentError(f"{file} cannot be loaded: it looks like UTF-16; save it as UTF-8")
    if ending(main) == ".lua":
        from quorate._marking.lua_nodes import lua_class

        kind = lua_class(main, forbidden)
    else:
        forbid(home := home_of_file(main), forbidden)
        files = FileGuard(home)
        with files.loading():
            files.kind = kind = _python_class(home, chosen)
    if "durable" in forbidden and durable_of(kind) is not None:
        raise Stopped("durable")
    serves = any(declared.get(name) for name in SERVED) or _declares_clients(kind)
    given, beside = {}, {}
    for name, value in declared.items():
        own = getattr(kind, name, None)
        if name in SERVED:
            replaced = serves and (value or own)
        else:  # a method with the name of a claim is the class's own
            replaced = name not in CLAIMED or value is not None or _declared(kind, name) is not None
        if name == "steps" and own is not None and _declared(kind, name) is None:  # the class needs its own
            given[name] = value
        elif name == "settle" and own is not None:  # its handlers may read it
            beside[name] = value
        elif replaced:
            setattr(kind, name, value)
    return with_specification(derive(kind, beside) if beside else kind, **given)


def choice(kind: Any) -> list[str]:
    """Says which class is marked, if its file has several."""
    if not isinstance(kind, type):
        return []
    kind = as_written(kind)
    classes = [one for one in vars(sys.modules[kind.__module__]).values() if isinstance(one, type)]
    own = [one for one in classes if issubclass(one, Node) and one.__module__ == kind.__module__]
    others = ", ".join(dict.fromkeys(one.__name__ for one in own if one is not kind))
    return [f"the class {kind.__name__} is marked, not {others}"] if others else []


def program(main: Path, exam: Exam) -> Any:
    """The protocol of a hand-in that is a program."""
    from quorate._user.protocols.program import Program

    claims = (exam.invariants, exam.eventually, exam.steps, exam.leads_to)
    if not isinstance(exam.workload, str) or exam.judged_by or any(claims):
        raise ArgumentError(f"{main} is a program: that needs an exam with a named workload, and no checkers")
    return Program([sys.executable, "-B", main] if ending(main) == ".py" else main)


def _declares_clients(kind: type[Node]) -> bool:
    return bool(requests.declared(kind, kind.on_propose is not Node.on_propose))


def _python_class(home: Home, chosen: str) -> type[Node]:
    main, name = home.file, home.module
    if ending(main) != ".py":
        raise ArgumentError(f"{main} is not a Python file, a Lua file or a program")
    if name in sys.modules or name in sys.stdlib_module_names or "." in main.stem or readable(name) != name:
        home = home._replace(module="hand_in")
    standard = [path for path in sys.path if path.startswith(_STANDARD) and "-packages" not in path]
    sys.path[:] = dict.fromkeys([*standard, str(home.root), *sys.path])  # a neighbour may be called queue.py
    return class_in(execute(home, as_is=True), str(main), chosen, handed_in=True)
