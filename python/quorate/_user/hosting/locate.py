"""Finds the classes and functions that a run file or a command line names. project.py loads them."""

from __future__ import annotations

import importlib.util
import inspect
import os
import sys
import warnings
from collections.abc import Iterable, Mapping
from contextlib import suppress
from pathlib import Path, PureWindowsPath
from types import ModuleType
from typing import Any

from quorate._bridge.ffi import checked_path
from quorate._system import split_place
from quorate._user.hosting.record import Place
from quorate._user.protocols.node import Node
from quorate._user.source.project import (
    Home,
    copy_near,
    enter,
    execute,
    held_at,
    home_of,
    home_of_file,
    home_of_name,
    is_beside,
    load,
    member,
    other_version,
    was_loaded,
)
from quorate._user.source.unguarded import needing
from quorate.errors import ArgumentError, NotFoundError


def file_name(path: str) -> str:
    """The last part of a path in a run file, which any system may have written."""
    return Path(path).name if path.startswith("/") else PureWindowsPath(path).name


def found_at(place: Place, beside: Path | None = None) -> Any:
    """The object at a place.

    If this process has already imported the file, that module is used. A missing file is also looked for
    `beside` the run file. Raises NotFoundError if the file or the name is not found.
    """
    name, file = place["name"], place.get("file")
    if file is None:
        found = member(sys.modules.get("__main__"), name)
        if found is None:
            why = "was in no file (in a notebook, for example): define it again"
            if "<locals>" in name:
                why = "was defined inside a function: define it at the top level and save a new run"
            raise NotFoundError(
                f"the run needs {name}, which {why}, "
                f"or pass it as {place.get('kind', 'protocol= or properties= or machine')}="
            )
        return found
    imported_as = place.get("module", Path(file).stem)
    home = _home_now(file, imported_as, beside)
    if home is None:
        if not was_loaded(held := held_at(Path(file), imported_as)) and (found := member(held, name)):
            return found
        advice = "beside the run's file"
        if _in_package(file, imported_as):
            advice = f"add the directory that holds the package {imported_as.partition('.')[0]} to PYTHONPATH"
        raise NotFoundError(
            f"the run needs {name} in {file}, and that file is gone: put it back, or {advice}"
        )
    if _is_name(home.module) and (other := other_version(home)):
        warn_of_other_version(home.file, other.file)
    with needing([name]):
        found = member(load(home), name)
    if found is None:
        raise NotFoundError(f"the run needs {name} in {home.file}, and that file no longer has it")
    return found


def tell_of_copies(places: Iterable[Place], beside: Path) -> None:
    """A run names its files by absolute paths, so its replay in a copy of a project loads the original."""
    for file, module in dict.fromkeys((one["file"], one["module"]) for one in places if "file" in one):
        home = home_of_file(file, module)
        is_warned = _is_name(module) and other_version(home)
        if not is_warned and (copy := copy_near(home, beside)):
            print(
                f"quorate: the replay has loaded {file}, and not {copy}, which has other code",
                file=sys.stderr,
            )


def warn_of_other_version(file: Path, other: Path) -> None:
    """The user may expect that the replay tests a fix in `other`."""
    warnings.warn(
        f"the replay loads {file}, and not {other}, which has other code: to check that code, "
        'write its path as "file" in the run\'s file',
        stacklevel=1,
    )


def _home_now(file: str, module: str, beside: Path | None) -> Home | None:
    """Where the file of a run is today. A package may also be installed, or in the current folder."""
    for path in [file, str(beside / file_name(file))] if beside else [file]:
        if os.path.isfile(path):
            return home_of_file(path, module)
    return home_of_name(module, [beside or "", "", *sys.path]) if _in_package(file, module) else None


def _in_package(file: str, module: str) -> bool:
    return ("." in module or file_name(file) == "__init__.py") and _is_name(module)


def _is_name(text: str) -> bool:
    return all(part.isidentifier() for part in text.split("."))


def _names_module(path: str) -> bool:
    return _is_name(path) and not path.lower().endswith(".py") and not os.path.isfile(path)


def _home_of_module(name: str) -> Home:
    """The current folder comes first, as with ``python -m``."""
    if home := home_of_name(name, ["", *sys.path]):
        return home
    with suppress(ImportError, ValueError):  # an editable installation has a finder of its own
        if (spec := importlib.util.find_spec(name)) and spec.has_location:
            return home_of_file(str(spec.origin), name)
    raise NotFoundError(
        f"there is no file or module {name}: name a file, or run the command in the module's root directory"
    )


def loaded(path: str, name: str = "") -> ModuleType:
    """The module of a file, or of a name such as ``pkg.module``. `name` is a file's earlier module name."""
    if _names_module(path := os.fspath(path)):
        return load(_home_of_module(path))
    checked_path(path)
    return load(home_of_file(os.path.realpath(path) if os.path.islink(path) else path, name))


def load_file(path: str, name: str = "") -> ModuleType:
    """Runs a whole file again, such as an exam, with its folder as the root."""
    file = Path(os.path.abspath(path))
    enter(file.parent)
    return execute(Home(file.parent, name or file.stem, file), as_is=True)


def class_of(where: str) -> type[Node]:
    """Loads the class derived from Node in a file, or FILE:CLASS, or MODULE:CLASS."""
    path, name = split_place(where)
    if path.endswith(".lua"):
        raise ArgumentError(
            f"{path}: this command takes no protocol in Lua; use `quorate campaign` or `quorate explore`, "
            "or q.grade and q.twice in a script in Lua"
        )
    with needing([name]):
        module = loaded(path)
    if (home := home_of(module)) and home.hash(module) != home.hash():
        raise ArgumentError(
            f"{path}, or a module that it uses, was edited after you imported it: reload these"
        )
    return class_in(module, path, name)


def class_in(module: ModuleType, path: str, name: str, handed_in: bool = False) -> type[Node]:
    """The class of that name in the module of a file; without a name, its only class derived from Node.

    A student cannot give a name. So a file that is `handed_in` may import its class from a neighbour, and the
    file's name decides a tie.
    """
    classes = {n: c for n, c in vars(module).items() if inspect.isclass(c) and issubclass(c, Node)}
    found = {n: c for n, c in classes.items() if c.__module__ == module.__name__}
    if name in classes and _names_module(path):  # a package may offer the class of one of its modules
        return classes[name]
    if handed_in and not found:
        folder = str(home_of_file(path).root)
        found = {n: c for n, c in classes.items() if is_beside(sys.modules.get(c.__module__), folder)}
    if name and name not in found:
        raise NotFoundError(f"{path} has no class {name} derived from quorate.Node; it has {list(found)}")
    if not found:
        raise NotFoundError(f"{path} has no class derived from quorate.Node")
    if not name:
        found = _most_derived(found)
    if not name and handed_in:
        stem = Path(path).stem.replace("_", "").lower()
        found = {n: c for n, c in found.items() if n.lower() == stem} or found
    if not name and len(found) != 1:
        raise ArgumentError(
            f"{path} has the classes {list(found)} derived from quorate.Node; "
            "keep one, or say which: FILE:CLASS"
        )
    return found[name or next(iter(found))]


def _most_derived(classes: dict[str, type[Node]]) -> dict[str, type[Node]]:
    """Leaves out the classes that only serve another: its Byzantine nodes, and then its bases. A class that
    was defined again does not count, even if a variable still holds it.
    """
    defined = {one for name, one in classes.items() if name == one.__qualname__}
    classes = {
        name: one
        for name, one in classes.items()
        if one in defined or classes.get(one.__qualname__) not in defined
    }
    liars = [
        liar
        for one in classes.values()
        if isinstance(one.byzantine, Mapping)
        for liar in one.byzantine.values()
    ]
    honest = {one: name for name, one in reversed(classes.items()) if one not in liars}
    last = [one for one in reversed(honest) if not any(one in other.__mro__[1:] for other in honest)]
    return {honest[one]: one for one in last} or classes
