"""Reads the cells of a notebook as IPython does, and writes them as Python files. cells.py runs them.

`%%writefile` takes effect before any cell runs. `%run helper.py` means `from helper import *`, so the name
must have no spaces. A cell with a syntax error is skipped whole. Cells count from 1, with text cells, but the
lines of a traceback are those of the Python file.
"""

from __future__ import annotations

import ast
import json
import re
import shlex
import shutil
import warnings
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path, PureWindowsPath
from typing import Any

from quorate._marking.cells import Notebook, Skip, described, reason
from quorate._marking.hand_ins import ending, files_in, sources_of
from quorate.errors import ParseError

_CELL_MAGIC = re.compile(r"(?:[ \t]*(?:#.*)?\n)*%%(\S+)(.*)\n?")
_COMMAND = re.compile(r"(?:[\w.,\[\] ]+= *)?[%!?].*|[\w.*]+\?\??|(?:pip|conda|cd|ls|cat|mkdir) .*")
_COMMANDS_MOST = 100  # in one cell: each costs a parse
_START = (
    "from quorate._marking.cells import Notebook as __notebook__\n__notebook__ = __notebook__(globals(), {})"
)


def convert(notebook: Path, folder: Path) -> list[str]:
    """Writes the files of its ``%%writefile`` cells, and NAME.py if it has code. A file that exists is not
    replaced. Returns notes on what is left out.
    """
    reader = _Reader()
    for number, cell in _cells(notebook):
        try:
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")  # of the student's syntax
                reader.read(number, _dedented(cell))
        except (SyntaxError, ValueError, RecursionError, MemoryError) as error:
            reader.skipped.append((number, 0, reason(error)))
    files, notes = list(reader.files.items()), []
    if reader.has_class or (reader.statements and f"{notebook.stem}.py" not in reader.files):
        code = [*reader.futures, _START.format(reader.skipped), *reader.statements, ""]
        files.append((f"{notebook.stem}.py", "\n".join(code)))
    if not reader.has_class:  # it may never run, and a skipped cell may be the reason
        notes += described(notebook.name, reader.skipped)
    for name, text in files:
        file, data = folder / name, text.encode("utf-8", "replace")
        if not file.exists():
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(data)
        elif file.read_bytes().splitlines() != data.splitlines():
            notes.append(f"the file {name} is used, not the cells of {notebook.name} that would replace it")
    return notes


def is_converted(main: Path) -> bool:
    """Whether a file, or one of its modules, was a notebook."""
    return any(name == Notebook.__module__ for _, name, _ in sources_of(main))


def copy_modules(main: Path, origin: Path, without: Collection[Path] = ()) -> None:
    """Copies the modules that a converted file imports, from the folder of its notebook."""
    for _, name, _ in sources_of(main):  # it also follows the copies
        top = name.partition(".")[0]
        if not top.isidentifier() or top == "quorate":
            continue
        for file in (*files_in(origin / top), *files_in(origin / f"{top}.py")):
            copy = main.parent / file.relative_to(origin)
            if ending(file) == ".py" and not copy.exists() and file.resolve() not in without:
                with suppress(OSError):  # then its import fails, and the grade says so
                    copy.parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(file, copy)
        if not (main.parent / f"{top}.py").exists():
            with suppress(OSError, ParseError):
                convert(origin / f"{top}.ipynb", main.parent)


def _document(data: bytes) -> Any:
    try:
        return json.loads(data)
    except UnicodeDecodeError:  # an editor on Windows has saved it
        return json.loads(data.decode("cp1252", "replace"))


def _cells(notebook: Path) -> list[tuple[int, str]]:
    try:
        cells = enumerate(_document(notebook.read_bytes())["cells"], 1)
        return [(number, "".join(cell["source"])) for number, cell in cells if cell["cell_type"] == "code"]
    except (ValueError, KeyError, TypeError, RecursionError):
        raise ParseError(f"{notebook.name} is not a notebook: save it again with Jupyter") from None


def _indent(line: str) -> str:
    return line.removesuffix(line.lstrip())


def _dedented(cell: str) -> str:
    """Without the indentation of its first line, and without the prompts of a pasted session."""
    lines = re.sub("\r\n?", "\n", cell).removesuffix("\n").split("\n")
    indent = _indent(next(filter(str.strip, lines), ""))
    cell = "".join(line.removeprefix(indent) + "\n" for line in lines)
    return re.sub(r"(?m)^(>>>|\.\.\.)( |$)", "", cell) if cell.lstrip().startswith(">>>") else cell


class _Reader:
    """Collects what the cells of one notebook have."""

    def __init__(self) -> None:
        self.files: dict[str, str] = {}
        self.futures: list[str] = []  # a file must begin with them
        self.statements: list[str] = []
        self.skipped: list[Skip] = []
        self.has_class = False

    def read(self, number: int, cell: str) -> None:
        if not (magic := _CELL_MAGIC.match(cell)):
            for statement in self._parsed(number, lines := cell.split("\n")):
                self._add(number, statement, lines)
        elif magic[1] in ("time", "capture", "prun"):
            self.read(number, "\n" * magic[0].count("\n") + _dedented(cell[magic.end() :]))
        elif magic[1] in ("writefile", "file"):
            self._write(shlex.split(magic[2].replace("\\", "/")), cell[magic.end() :])
        else:
            self.skipped.append((number, 0, f"%%{magic[1]}"))

    def _write(self, words: list[str], text: str) -> None:
        """A path that leaves the notebook's folder, such as /content/raft.py, keeps only its last part."""
        paths = [PureWindowsPath(word) for word in words if word not in ("-a", "--append")]
        if len(paths) != 1 or not re.fullmatch(r"\w[^:\0]*", paths[0].name):
            raise ValueError("%%writefile takes the name of one file")
        inside = all(re.fullmatch(r"\w[^:\0]*", part) for part in paths[0].parts)
        name = paths[0].as_posix() if inside else paths[0].name
        self.files[name] = (self.files.get(name, "") if len(words) > 1 else "") + text

    def _parsed(self, number: int, lines: list[str]) -> list[ast.stmt]:
        """Replaces each line that Python rejects and IPython takes: magics, commands and help."""
        for _ in range(_COMMANDS_MOST):
            try:
                return ast.parse("\n".join(lines), "cell").body
            except SyntaxError as error:
                at = last = min(error.lineno or 1, len(lines)) - 1
                while at and lines[at - 1].endswith("\\"):
                    at = last = at - 1
                if not _COMMAND.fullmatch(command := lines[at].strip()):
                    raise
            while command.endswith("\\") and (last := last + 1) < len(lines):
                command, lines[last] = f"{command[:-1]} {lines[last]}", ""
            if not (code := _as_python(command)):
                self.skipped.append((number, at + 1, "a command of IPython"))
            lines[at] = _indent(lines[at]) + (code or "pass")
        raise ValueError(f"it has {_COMMANDS_MOST} or more commands of IPython")

    def _add(self, number: int, statement: ast.stmt, lines: list[str]) -> None:
        try:
            compile(ast.Module([statement], []), "cell", "exec")  # it finds more errors than the parser
        except SyntaxError as error:
            self.skipped.append((number, statement.lineno, reason(error)))
            return
        guard = f"with __notebook__.statement({number}, {statement.lineno}):\n"
        match statement:
            case ast.Pass() | ast.Global():
                pass
            case ast.ImportFrom("__future__"):
                self.futures.append(ast.unparse(statement))
            case ast.Import(modules):  # each may fail by itself
                self.statements += [f"{guard}\timport {ast.unparse(module)}" for module in modules]
            case _:
                self.statements.append(guard + _indented(statement, lines))
                self.has_class |= any(isinstance(part, ast.ClassDef) for part in ast.walk(statement))


def _indented(statement: ast.stmt, lines: list[str]) -> str:
    """Its text, one level deeper. Lines inside of a string stay as they are."""
    first = min(one.lineno for one in (statement, *getattr(statement, "decorator_list", ())))
    own = [line.encode() for line in lines[first - 1 : statement.end_lineno]]  # columns count bytes
    own[-1] = own[-1][: statement.end_col_offset]
    own[0] = own[0][statement.col_offset :]
    strings = [one for one in ast.walk(statement) if isinstance(one, ast.Constant | ast.JoinedStr)]
    inside = {at + 1 for one in strings for at in range(one.lineno, one.end_lineno or 0)}
    return "\n".join(("" if at in inside else "\t") + line.decode() for at, line in enumerate(own, first))


def _as_python(command: str) -> str:
    """The code of a magic that can define something, or ""."""
    run = re.fullmatch(r"""%run +(?:-i +)?["']?(?:\./)?([\w/]+)(?:\.py|\.ipynb)?["']?(?: +#.*)?""", command)
    if run and all(map(str.isidentifier, run[1].split("/"))):
        return f"from {run[1].replace('/', '.')} import *"
    timed = re.fullmatch(r"([\w., ]+= *)?%time +(.*)", command)
    return timed.expand(r"\1\2") if timed else ""
