"""Finds the hand-ins in files and folders, and the code in each."""

from __future__ import annotations

import ast
import codecs
import os
import re
import sys
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate._bridge.convert import with_specification
from quorate._bridge.ffi import checked_path
from quorate._marking.exam import CLAIMED, SERVED, Exam
from quorate._marking.guards import FileGuard, Stopped, forbid
from quorate._runs.seed_run import PropertyFunction
from quorate._runs.user_runs import OwnRuns
from quorate._user import requests
from quorate._user.derived import as_written
from quorate._user.locate import class_in, load_file
from quorate._user.node import Node
from quorate._user.specification import _declared
from quorate.errors import ArgumentError, NotFoundError

SOURCES = (".py", ".lua")
_STANDARD = (os.path.dirname(os.__file__), os.path.join(sys.base_prefix, "DLLs"))
_PROTOCOL = re.compile(
    r"^\s*class \w+\(.*\bNode\b|^\s+def on_\w+\(|\bfunction \w+[.:]on_|\bon_\w+ *= *function", re.M
)
_REQUIRE = re.compile(r"""\brequire\s*\(?\s*["']([\w.]+)""")


def readable(text: str) -> str:
    """Shows the bytes of a file's name that are not UTF-8 as escapes."""
    return re.sub("[\ud800-\udfff]", lambda found: f"\\x{ord(found[0]) & 0xFF:02x}", text)


def ending(file: Path) -> str:
    """The suffix in lower case: some systems and editors save RAFT.PY."""
    return file.suffix.lower()


@dataclass(frozen=True)
class HandIn:
    """A student's file or folder. `chosen` is the CLASS of FILE:CLASS."""

    name: str
    path: Path
    chosen: str = ""

    @property
    def folder(self) -> Path:
        """Where its modules are."""
        return self.path if self.path.is_dir() else self.path.parent

    def files(self) -> list[Path]:
        """All files that were handed in."""
        return list(_files(self.path)) if self.path.is_dir() else [self.path]


class HandInRuns(OwnRuns):
    """Runs of a class or a program. They name no files; the run file for a student gets those at the end."""

    def __init__(self, kind: type[Node] | str, properties: Iterable[PropertyFunction] = ()) -> None:
        super().__init__(None if isinstance(kind, str) else kind, properties)
        self._name = str(kind) if isinstance(kind, str) else kind.__name__[:32]

    def fields(self) -> dict[str, Any]:
        return {"protocol": self._name}

    def repeats(self, spec: Mapping[str, Any]) -> None:
        if self.kind is not None:
            super().repeats(spec)


def _entries(folder: Path) -> list[Path]:
    skipped = ("__pycache__", "__MACOSX")
    return [folder / name for name in sorted(os.listdir(folder)) if name[0] != "." and name not in skipped]


def _files(folder: Path) -> Iterator[Path]:
    for one in _entries(folder):
        if one.is_dir() and not one.is_symlink():
            yield from _files(one)
        elif one.is_file():
            yield one


def _encoding(file: Path) -> str:
    with file.open("rb") as opened:
        start = opened.read(4)
    if start in (codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE):
        return "UTF-32"
    if start[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE):
        return "UTF-16"
    zeros = [byte == 0 for byte in start]
    return (
        "UTF-16-LE" if zeros == [False, True] * 2 else "UTF-16-BE" if zeros == [True, False] * 2 else "UTF-8"
    )


def _text(file: Path) -> str:
    try:
        with file.open(encoding=_encoding(file), errors="replace") as opened:
            return opened.read(1 << 20)
    except OSError:
        return ""  # loading it will say why


def _is_code(file: Path) -> bool:
    return file.is_file() and (ending(file) in SOURCES or is_program(file))


def is_program(file: Path) -> bool:
    """Whether a file is a program that reads its input. Some disks mark all files as executable."""
    if ending(file) == ".py":
        return "stdin" in (text := _text(file)) and "quorate" not in text
    return ending(file) != ".lua" and os.access(file, os.X_OK) and _text(file).startswith(("#!", "\x7fELF"))


def _has_protocol(file: Path) -> bool:
    return is_program(file) or bool(_PROTOCOL.search(_text(file)))


def imports_of(file: Path) -> Iterator[tuple[str, int]]:
    """The modules that a file imports, each with its line. ``from a import b`` gives a, and a.b."""
    text = _text(file) if ending(file) in SOURCES else ""
    if ending(file) == ".lua":
        yield from ((found[1], text.count("\n", 0, found.start()) + 1) for found in _REQUIRE.finditer(text))
        return
    try:
        tree = ast.parse(text.removeprefix("\ufeff"))
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return
    for node in ast.walk(tree):
        if isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING"):
            node.body = []
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from ((one.name, node.lineno) for one in node.names)
        elif isinstance(node, ast.ImportFrom):
            start = f"{node.module}." if node.module else ""
            names = [start[:-1], *(start + one.name for one in node.names)]
            yield from ((name, node.lineno) for name in names if name)
        elif isinstance(node, ast.Call) and node.args and isinstance(node.args[0], ast.Constant):
            called = getattr(node.func, "id", getattr(node.func, "attr", ""))
            if called in ("__import__", "import_module"):
                yield str(node.args[0].value), node.lineno


def _imported(files: Sequence[Path]) -> set[str]:
    return {name.partition(".")[0] for file in files for name, _ in imports_of(file) if name != file.stem}


def _is_one(folder: Path, main: str | None) -> bool:
    """Whether a folder is one student's: it has the exam's file, or one file that imports all other code."""
    if main and (folder / main).is_file():
        return True
    code = [one for one in _entries(folder) if _is_code(one) or (one.is_dir() and any(_files(one)))]
    imported = _imported([one for one in code if one.is_file()])
    rest = [one for one in code if one.stem not in imported]
    return len(code) > 1 and len(rest) == 1 and rest[0].is_file()


def find(
    given: Sequence[str], main: str | None, exam: Collection[str] | None
) -> tuple[list[HandIn], list[str]]:
    """The hand-ins that these paths name, and the files of a class's folder that are not hand-ins. A single
    folder is a class, unless it is clearly one student's. `exam` has the files and folders of the lecturer;
    None: there is no class.
    """
    if exam is None or len(given) != 1 or not os.path.isdir(given[0]) or _is_one(Path(given[0]), main):
        return [_named(one) for one in given], []
    own = {Path(one).resolve() for one in exam}
    entries = [one for one in _entries(Path(given[0])) if one.resolve() not in own]
    imported = _imported([one for one in entries if _is_code(one)])
    shared = [one for one in entries if _is_code(one) and one.stem in imported and not _has_protocol(one)]
    found = [one for one in entries if (one.is_dir() or _is_code(one)) and one not in shared]
    if not found:
        raise NotFoundError(f"{given[0]} has no hand-ins: no Python file, Lua file, program or folder")
    stems = [one.stem if one.is_file() else one.name for one in found]
    names = [stem if stems.count(stem) == 1 else one.name for stem, one in zip(stems, found, strict=True)]
    hand_ins = [HandIn(readable(name), one.absolute()) for name, one in zip(names, found, strict=True)]
    return hand_ins, [readable(one.name) for one in entries if one not in found]


def _named(given: str) -> HandIn:
    path, _, chosen = (given, "", "") if os.path.exists(given) else given.rpartition(":")
    if not path or not chosen.isidentifier():
        path, chosen = given, ""
    if not os.path.isdir(path):
        checked_path(path)
    return HandIn(readable(given), Path(path).absolute(), chosen)


def _with_protocols(code: Sequence[Path]) -> list[Path]:
    """The files that have handlers, or a class that is derived from one in such a file."""
    found = [one for one in code if _has_protocol(one)]
    for base in found:
        names = "|".join(re.findall(r"^class (\w+)", _text(base), re.M))
        derives = re.compile(rf"^class \w+\(.*\b({names})\b", re.M)
        found += [one for one in code if names and one not in found and derives.search(_text(one))]
    return found


def main_file(hand_in: HandIn, wanted: str | None) -> Path:
    """The file that has the protocol. In a folder: the one that the exam names, or else the only file with a
    protocol that no other such file imports.
    """
    if not hand_in.path.is_dir():
        return hand_in.path
    code = [one for one in hand_in.files() if _is_code(one)]
    found = [one for one in code if wanted and one.stem == Path(wanted).stem]
    if not found:
        found = code if len(code) == 1 else _with_protocols(code)
        imported = _imported(found)
        found = [one for one in found if one.stem not in imported] or found
    if len(found) == 1:
        return found[0]
    names = ", ".join(one.relative_to(hand_in.path).as_posix() for one in found)
    if found:
        raise NotFoundError(f"the folder has several files with a protocol, {names}: hand in one of them")
    raise NotFoundError("the folder has no Python file, Lua file or program with a protocol")


def sources_of(main: Path) -> Iterator[tuple[Path, str, int]]:
    """Each import of a file, and of the files beside it that it imports: the file, the module, the line."""
    files = [main]
    for file in files:
        for name, line in imports_of(file):
            yield file, name, line
            parts = name.split(".")
            for folder in (main.parent, file.parent):
                start = "init.lua" if ending(file) == ".lua" else "__init__.py"
                places = [folder.joinpath(*parts[: i + 1], start) for i in range(len(parts))]
                for one in (*places, folder.joinpath(*parts[:-1], parts[-1] + ending(file))):
                    if one not in files and one.is_file():
                        files.append(one)
    yield from ((file, "", 0) for file in files)


def refuse_forbidden(main: Path, forbidden: Collection[str]) -> None:
    """Raises Stopped if a program's text imports one of these modules, or a part of one."""
    for file, name, line in sources_of(main):
        for module in forbidden:
            if f"{name}.".startswith(f"{module}."):
                raise Stopped("import", what=module, where=f"{file.name}, line {line}")


def load(main: Path, chosen: str, declared: Mapping[str, Any], forbidden: Collection[str] = ()) -> type[Node]:
    """The class of a hand-in, with the attributes that an exam has `declared`."""
    for file, _, _ in sources_of(main):
        if ending(file) in SOURCES and os.access(file, os.R_OK) and (found := _encoding(file)) != "UTF-8":
            raise ArgumentError(f"{file} cannot be loaded: its encoding is {found}; save it as UTF-8")
    if ending(main) == ".lua":
        from quorate._marking.lua_nodes import lua_class

        kind = lua_class(main, forbidden)
    else:
        forbid(main, forbidden)
        files = FileGuard(main)
        with files.loading():
            files.kind = kind = _python_class(main, chosen)
    serves = any(declared.get(name) for name in SERVED) or _declares_clients(kind)
    given = {}
    for name, value in declared.items():
        own = getattr(kind, name, None)
        if name in SERVED:
            replaced = serves and (value or own)
        else:  # a method with the name of a claim is the class's own
            replaced = name not in CLAIMED or value is not None or _declared(kind, name) is not None
        if name == "steps" and own is not None and _declared(kind, name) is None:  # the class needs its own
            given[name] = value
        elif replaced:
            setattr(kind, name, value)
    return with_specification(kind, **given)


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
    from quorate._user.program import Program

    claims = (exam.invariants, exam.eventually, exam.steps, exam.leads_to)
    if not isinstance(exam.workload, str) or exam.judged_by or any(claims):
        raise ArgumentError(f"{main} is a program: that needs an exam with a named workload, and no checkers")
    return Program([sys.executable, "-B", main] if ending(main) == ".py" else main)


def _declares_clients(kind: type[Node]) -> bool:
    return bool(requests.declared(kind, kind.on_propose is not Node.on_propose))


def _python_class(main: Path, chosen: str) -> type[Node]:
    if ending(main) != ".py":
        raise ArgumentError(f"{main} is not a Python file, a Lua file or a program")
    taken = main.stem in sys.modules or main.stem in sys.stdlib_module_names or "." in main.stem
    taken = taken or readable(main.stem) != main.stem
    standard = [path for path in sys.path if path.startswith(_STANDARD) and "-packages" not in path]
    sys.path[:] = dict.fromkeys(
        [*standard, str(main.parent), *sys.path]
    )  # a neighbour may be called queue.py
    module = load_file(str(main), "hand_in" if taken else main.stem)
    return class_in(module, str(main), chosen)
