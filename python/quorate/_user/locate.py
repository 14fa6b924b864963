"""Finds your own code again when a run of it is repeated: its class and its properties."""

from __future__ import annotations

import importlib
import importlib.util
import inspect
import json
import os
import sys
import traceback
import warnings
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate._bridge.ffi import checked_path, lib
from quorate._user.byzantine import honest, mixed
from quorate._user.node import Node
from quorate.errors import ArgumentError, NotFoundError, ParseError

_AS_LOADED = "__quorate_hash__"  # of a module's file, when it was loaded here

# "name", and where it stands in a file "file", "module", "hash" (of the file's bytes)
Place = Mapping[str, str]


def place_of(what: Callable[..., Any]) -> dict[str, str]:
    """The place of a class or function."""
    name, module = getattr(what, "__qualname__", ""), getattr(what, "__module__", "") or ""
    file = getattr(sys.modules.get(module), "__file__", None)
    if not name or "<" in name or file is None or not os.path.isfile(file):
        return {"name": name or repr(what)}
    path = os.path.abspath(file)
    return {"name": name, "file": path, "module": module, "hash": _hash(path)}


def code_of(kind: type | None, properties: Iterable[Callable[..., Any]]) -> dict[str, Any]:
    """The entry about your own code in a run file."""
    places = [place_of(function) for function in properties]
    code = {"language": "python", "protocol": place_of(honest(kind)) if kind else None, "properties": places}
    if kind is honest(kind):
        return code
    liars: dict[type, list[str]] = {}
    for node, liar in vars(kind)["byzantine"].items():
        liars.setdefault(liar, []).append(str(node))
    return {**code, "byzantine": [{**place_of(liar), "nodes": " ".join(ids)} for liar, ids in liars.items()]}


def _is_place(given: Any) -> bool:
    return isinstance(given, dict) and "name" in given and all(isinstance(v, str) for v in given.values())


def _hash(path: str) -> str:
    data = Path(path).read_bytes()
    return f"{lib.qrt_hash(data, len(data)):016x}"


def find(place: Place, beside: Path | None = None) -> tuple[Any, bool]:
    """The object at a place, and whether its file is unchanged.

    A module of this process that comes from the file is used as it is. A file that is gone is also looked for
    `beside` the run file. Raises NotFoundError if it is not found, or has nothing of that name any more.
    """
    name, file = place["name"], place.get("file")
    if file is None:
        found = _resolve(sys.modules.get("__main__"), name)
        if found is None:
            raise NotFoundError(
                f"the run needs {name}, which was in no file (in a notebook, for example): define it again, "
                "or pass it as protocol= or properties="
            )
        return found, True
    path = file
    if not os.path.exists(path) and beside is not None:
        path = str(beside / Path(file).name)
    if not os.path.exists(path):
        raise NotFoundError(
            f"the run needs {name} in {file}, and that file is gone: put it back, or beside the run's file"
        )
    found = _resolve(loaded(path, place.get("module", "")), name)
    if found is None:
        raise NotFoundError(f"the run needs {name} in {path}, and that file no longer has it")
    return found, _hash(path) == place.get("hash")


def _resolve(module: ModuleType | None, name: str) -> Any:
    found: Any = module
    for part in name.split("."):
        found = getattr(found, part, None)
    return found


def loaded(path: str, name: str = "") -> ModuleType:
    """The module of a file, which is loaded unless this process has it; `name`: what it was called."""
    same = os.path.abspath(path)
    for module in list(sys.modules.values()):
        file = getattr(module, "__file__", None)
        if isinstance(file, str) and os.path.abspath(file) == same:
            stale = vars(module).get(_AS_LOADED, "") not in ("", _hash(path))
            return _load(path) if stale else module  # what others have imported is theirs
    if "." in name and importlib.util.find_spec(name.partition(".")[0]):
        module = importlib.import_module(name)  # of a package, whose modules may import each other
        if os.path.abspath(module.__file__ or "") == same:
            return module
    return _load(path)


def _load(path: str) -> ModuleType:
    """A Python file as a module. Raises ArgumentError, with the line, where it fails."""
    checked_path(path)
    spec = importlib.util.spec_from_file_location(Path(path).stem, path)
    if spec is None or spec.loader is None:
        raise ArgumentError(f"{path} is not a Python file")
    module = importlib.util.module_from_spec(spec)
    setattr(module, _AS_LOADED, _hash(path))
    sys.path.insert(0, str(Path(path).resolve().parent))
    sys.modules[spec.name] = module
    try:
        spec.loader.exec_module(module)
    except (Exception, SystemExit) as error:
        del sys.modules[spec.name]
        own = [f for f in traceback.extract_tb(error.__traceback__) if f.filename == str(path)]
        where = f" (line {own[-1].lineno}: {own[-1].line})" if own else ""
        raise ArgumentError(f"{path} cannot be loaded: {type(error).__name__}: {error}{where}") from error
    return module


def class_of(where: str) -> type[Node]:
    """The class derived from Node of a file, or FILE:CLASS."""
    path, _, name = where.partition(":")
    if path.endswith(".lua"):
        raise ArgumentError(
            f"{path}: a protocol in Lua is judged by a script in Lua, with q.campaign, q.grade, q.twice"
        )
    module = loaded(path)
    found = {
        n: c
        for n, c in vars(module).items()
        if inspect.isclass(c) and issubclass(c, Node) and c.__module__ == module.__name__
    }
    if name and name not in found:
        raise NotFoundError(f"{path} has no class {name} derived from quorate.Node; it has {list(found)}")
    if not found:
        raise NotFoundError(f"{path} has no class derived from quorate.Node")
    if not name and len(found) != 1:
        raise ArgumentError(
            f"{path} has the classes {list(found)} derived from quorate.Node; say which: FILE:CLASS"
        )
    return found[name or next(iter(found))]


def _with_liars(kind: type, places: Any, beside: Path | None) -> tuple[type, bool]:
    """The protocol with the Byzantine nodes of a run file, and whether their files are unchanged."""
    if not isinstance(places, list) or not all(
        _is_place(place) and place.get("nodes", "").replace(" ", "").isdecimal() for place in places
    ):
        raise ParseError('the run file\'s "code" does not say which nodes are Byzantine')
    found = [(place["nodes"].split(), *find(place, beside)) for place in places]
    liars = {int(node): liar for nodes, liar, _ in found for node in nodes}
    return mixed(kind, liars), all(same for *_, same in found)


def recall(
    text: str, beside: Path | None, kind: type | None, judges: Iterable[Callable[..., Any]] | None
) -> tuple[str, type | None, Iterable[Callable[..., Any]]]:
    """From a run file: its text, its protocol if it is your own, and the properties that judge it, from the
    files that it names or, if given, from the arguments.

    If the code has changed, this warns, and the text has no hash to compare the new run with.
    """
    try:
        run = json.loads(text)
        code = run.get("code") or {}
        language, protocol, places = (code.get(name) for name in ("language", "protocol", "properties"))
    except (ValueError, AttributeError):
        return text, None, ()  # the core says what is wrong with it
    if language not in (None, "python"):
        raise ArgumentError(f"the run needs code in {language}: replay it from {language}")
    places = places or []
    if not isinstance(places, list) or not all(map(_is_place, [*places, *([protocol] if protocol else [])])):
        raise ParseError('the run file\'s "code" does not say where its protocol and properties are found')
    same = kind is None
    if kind is None and protocol:
        kind, same = find(protocol, beside)
        if not same:
            told = "the protocol has changed since this run was saved: the replay may differ"
            warnings.warn(told, stacklevel=2)
    if kind is not None and code.get("byzantine") and not getattr(kind, "byzantine", None):
        kind, unchanged = _with_liars(kind, code["byzantine"], beside)
        same = same and unchanged
    if judges is None:
        judges = [find(place, beside)[0] for place in places]
    if not same:
        text = json.dumps({**run, "hash": "0"})
    return text, kind, judges
