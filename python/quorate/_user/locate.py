"""Finds the classes and functions that a run file or a command line names. project.py loads them."""

from __future__ import annotations

import importlib.util
import inspect
import json
import os
import sys
import warnings
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path, PureWindowsPath
from types import ModuleType
from typing import Any

from quorate._bridge.ffi import checked_path, to_ns
from quorate._system import split_place
from quorate._user.byzantine import mixed
from quorate._user.code_hash import hash_of_bytes
from quorate._user.derived import as_written, given_to
from quorate._user.node import Node
from quorate._user.project import (
    Home,
    enter,
    execute,
    home_of,
    home_of_file,
    home_of_name,
    is_beside,
    load,
    member,
    other_version,
)
from quorate._user.saved_settings import Change, to_restore, to_save
from quorate._user.specification import KINDS, claims_of, regrouped, specified
from quorate.errors import ArgumentError, NotFoundError, ParseError

# Where a class or function is: "name"; and if it is in a file, also "file" and "module", which give its root,
# and "sources", the hash of its code. Up to 0.5.0, run files have "hash" instead, of that file alone.
Place = Mapping[str, str]

_CODE_MAX = 8000  # bytes; a little less than the core's RUN_CODE_MAX
# With another of these, the code has changed. That is not so with a further property.
_MAIN = {"protocol": "protocol", "machine": "state machine"}

# Lambdas and local functions of this process's specifications. No file has them under a name.
_met: dict[tuple[str, str, str], Callable[..., Any]] = {}


def place_of(what: Callable[..., Any]) -> dict[str, str]:
    """The place of a class or function."""
    name, module = getattr(what, "__qualname__", ""), sys.modules.get(getattr(what, "__module__", ""))
    if not name or "<" in name or not (home := home_of(module)):
        return {"name": name or repr(what)}
    return {"name": name, "file": str(home.file), "module": home.module, "sources": home.hash(module)}


def code_of(
    kind: type | None, properties: Iterable[Callable[..., Any]], machine: Callable[..., Any] | None = None
) -> dict[str, Any]:
    """The entry "code" of a run file, which locates the user's code and has its settings."""
    code = _places_of(kind, properties := tuple(properties), machine)
    room = _CODE_MAX - len(json.dumps(code))
    return {**code, "settings": to_save(_parts(kind, properties, machine), room)}


def _parts(kind: type | None, properties: Iterable[Any], machine: Any) -> list[Any]:
    return [kind, machine, *properties, *(claim.function for claim in (claims_of(kind) if kind else ()))]


def recall_settings(
    text: str, kind: type | None, properties: Sequence[Any], machine: Any
) -> tuple[str, list[Change]]:
    """The run for the core, and what gives this code its settings. Files up to 0.6.0 have none."""
    run = json.loads(text)
    saved = run.get("code") or {}
    if "settings" not in saved:
        return text, []
    then, now = _hashes(saved), _hashes(_places_of(kind, properties, machine))
    entries = [key[0] for key, one in now.items() if then.get(key, "" if key[0] in _MAIN else one) != one]
    changed = _MAIN.get(entries[0], "code") if entries else ""
    changes, differs = to_restore(saved["settings"], _parts(kind, properties, machine), changed)
    return json.dumps({**run, "other_settings": True}) if differs else text, changes


def _hashes(code: Mapping[str, Any]) -> dict[tuple[str, str], str | None]:
    """The hash of each place, by its entry and its name."""
    lists = {entry: one if isinstance(one, list) else [one] for entry, one in code.items()}
    return {(entry, p["name"]): p.get("sources") for entry in lists for p in lists[entry] if _is_place(p)}


def _places_of(kind: type | None, properties: Iterable[Any], machine: Any) -> dict[str, Any]:
    places = [place_of(function) for function in properties]
    code = {
        "language": "python",
        "protocol": place_of(as_written(kind)) if kind else None,
        "properties": places,
    }
    if machine is not None:
        code["machine"] = place_of(machine)
    if kind is not None and given_to(kind).keys() & KINDS:
        given = [claim for claim in claims_of(kind) if claim.given]
        code["specification"] = [
            _place_of_claim(*claim[:3], second=at > 0 and given[at - 1].name == claim.name)
            for at, claim in enumerate(given)
        ]
    if "byzantine" not in given_to(kind):
        return code
    byzantine: dict[type, list[str]] = {}
    for node, other_class in vars(kind)["byzantine"].items():
        byzantine.setdefault(other_class, []).append(str(node))
    return {
        **code,
        "byzantine": [
            {**place_of(other_class), "nodes": " ".join(ids)} for other_class, ids in byzantine.items()
        ],
    }


def _place_of_claim(kind: str, name: str, function: Callable[..., Any], second: bool) -> dict[str, str]:
    """`second`: it ends a pair, whose functions may be in one line."""
    place = {**place_of(function), "kind": kind, "as": name}
    if "file" not in place:
        code = getattr(function, "__code__", None)
        place["at"] = f"{code.co_filename}:{code.co_firstlineno}" if code else ""
        place["at"] += ":then" if second else ""
        _met[place["name"], place["at"], name] = function
    return place


def _with_claims(kind: type, places: Any, beside: Path | None, given: Mapping[str, Any]) -> type:
    """The protocol with the claims that were arguments of the saved run, or with those that are given now."""
    if not isinstance(places, list) or not all(
        _is_place(place) and place.get("kind") in KINDS and "as" in place for place in places
    ):
        raise ParseError('the run file\'s "code" does not say where its specification is found')
    claims = []
    for place in places:
        if given.get(place["kind"]) is None:
            known = _met.get((place["name"], place.get("at", ""), place["as"]))
            claims.append((place["kind"], place["as"], known or find(place, beside)[0]))
    named = {**regrouped(claims), **{name: one for name, one in given.items() if one is not None}}
    return specified(kind, **named) if named else kind


def _is_place(given: Any) -> bool:
    return isinstance(given, dict) and "name" in given and all(isinstance(v, str) for v in given.values())


def file_name(path: str) -> str:
    """The last part of a path in a run file, which any system may have written."""
    return Path(path).name if path.startswith("/") else PureWindowsPath(path).name


def find(place: Place, beside: Path | None = None) -> tuple[Any, bool]:
    """Returns the object at a place, and whether its code is unchanged.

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
        return found, True
    imported_as = place.get("module", Path(file).stem)
    home = _home_now(file, imported_as, beside)
    if home is None:
        advice = "beside the run's file"
        if _in_package(file, imported_as):
            advice = f"add the folder that holds the package {imported_as.partition('.')[0]} to PYTHONPATH"
        raise NotFoundError(
            f"the run needs {name} in {file}, and that file is gone: put it back, or {advice}"
        )
    if _is_name(home.module) and (other := other_version(home)):
        warnings.warn(
            f"the replay loads {home.file}, and not {other.file}, which has other code: to judge that code, "
            'write its path as "file" in the run\'s file',
            stacklevel=1,
        )
    found = member(module := load(home), name)
    if found is None:
        raise NotFoundError(f"the run needs {name} in {home.file}, and that file no longer has it")
    if "sources" not in place:
        return found, hash_of_bytes(home.file.read_bytes()) == place.get("hash")
    return found, home.hash(module) == place["sources"]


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
        f"there is no file or module {name}: name a file, or run the command in the module's root folder"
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
            f"{path}: this command takes no protocol in Lua; use `quorate campaign`, or q.grade and q.twice "
            "in a script in Lua"
        )
    return class_in(loaded(path), path, name)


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


def _with_byzantine_nodes(kind: type, places: Any, beside: Path | None) -> tuple[type, bool]:
    """The protocol with the Byzantine nodes of a run file, and whether their files are unchanged."""
    if not isinstance(places, list) or not all(
        _is_place(place) and place.get("nodes", "").replace(" ", "").isdecimal() for place in places
    ):
        raise ParseError('the run file\'s "code" does not say which nodes are Byzantine')
    found = [(place["nodes"].split(), *find(place, beside)) for place in places]
    byzantine = {int(node): other_class for nodes, other_class, _ in found for node in nodes}
    return mixed(kind, byzantine), all(same for *_, same in found)


def recall(
    text: str,
    beside: Path | None,
    kind: type | None,
    judges: Iterable[Callable[..., Any]] | None,
    machine: Callable[..., Any] | None = None,
    **specification: Any,
) -> tuple[str, type | None, Iterable[Callable[..., Any]], Callable[..., Any] | None]:
    """Returns a run file's text, and what it has of the user's: protocol, properties and state machine. They
    come from the arguments if given, otherwise from the files that the run names.

    If the code has changed, this warns, and removes the hash from the text, so that the new run is not
    compared with it.
    """
    try:
        run = json.loads(text)
        code = run.get("code") or {}
        language, protocol, places = (code.get(name) for name in ("language", "protocol", "properties"))
    except (ValueError, AttributeError):
        return text, None, (), None  # the core will report the malformed text
    if language not in (None, "python"):
        raise ArgumentError(f"the run needs code in {language}: replay it from {language}")
    places = places or []
    classes = [place for place in (protocol, code.get("machine")) if place]
    if not isinstance(places, list) or not all(map(_is_place, [*places, *classes])):
        raise ParseError('the run file\'s "code" does not say where its protocol and properties are found')
    same = kind is None and machine is None
    if kind is None and code.get("hand_in"):
        from quorate._marking.repeat import recall_hand_in

        kind, same, judges = recall_hand_in(code["hand_in"], places, beside, judges)
    if machine is None and code.get("machine"):
        machine, same = find(code["machine"], beside)
        if not same:
            told = "the state machine has changed since this run was saved: the replay may differ"
            warnings.warn(told, stacklevel=2)
    if kind is None and protocol:
        kind, same = find(protocol, beside)
        if not same:
            told = "the protocol has changed since this run was saved: the replay may differ"
            warnings.warn(told, stacklevel=2)
    if kind is not None and code.get("byzantine") and not getattr(kind, "byzantine", None):
        kind, unchanged = _with_byzantine_nodes(kind, code["byzantine"], beside)
        same = same and unchanged
    if kind is not None:
        kind = _with_claims(kind, code.get("specification", []), beside, specification)
    elif any(one is not None for one in specification.values()):
        specified(str(run.get("protocol")), **specification)  # refuses a built-in protocol
    if specification.get("settle") is not None:
        run["settle"] = f"{to_ns(specification['settle'])}ns"
    same = same and all(one is None for one in specification.values())  # `eventually` makes a run longer
    # What an argument replaces is not missing.
    claims = code.get("specification", []) if kind else []
    replaced = [place["as"] for place in claims if specification.get(place["kind"]) is not None]
    if judges is None:
        judges = [find(place, beside)[0] for place in places]
    else:
        replaced += [place["name"].rpartition(".")[2].replace("_", "-") for place in places]
    if replaced and isinstance(run.get("violated"), list):
        run["violated"] = [name for name in run["violated"] if name not in replaced]
    if replaced or not same:
        text = json.dumps(run if same else {**run, "hash": "0"})
    return text, kind, judges, machine
