"""Writes the record of which code makes a run. The core keeps and compares it (core/src/tools/run/code.h)."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from quorate._user.objects.shared_code import Shared
from quorate._user.properties.specification import KINDS, claims_of
from quorate._user.protocols.derived import as_written, given_to
from quorate._user.source.code_hash import hash_of_bytes
from quorate._user.source.project import home_in_runs
from quorate._user.source.saved_settings import to_save
from quorate._user.source.syntax import hash_of_functions, is_unrecorded

# Where a class or function is. If it is in a file, "file" and "module" give its root.
Place = Mapping[str, str]

# Lambdas and local functions of this process's specifications. No file has them under a name.
met: dict[tuple[str, str, str], Callable[..., Any]] = {}


def place_of(what: Callable[..., Any]) -> dict[str, str]:
    """The place of a class or function."""
    name, module = getattr(what, "__qualname__", ""), sys.modules.get(getattr(what, "__module__", ""))
    if not name or "<" in name:
        return {"name": name or object.__repr__(what)}  # its own repr may show a password
    if not (home := home_in_runs(module)):
        return _by_functions(what)
    sources = home.hash(module)
    if unrecorded := [*filter(is_unrecorded, Shared([what]).functions())]:
        sources += hash_of_functions(unrecorded)
    return {"name": name, "file": str(home.file), "module": home.module, "sources": sources}


def _by_functions(what: Any) -> dict[str, str]:
    return {
        "name": getattr(what, "__qualname__", ""),
        "functions": hash_of_functions(Shared([what]).functions()),
    }


def code_of(
    kind: type | None, properties: Iterable[Callable[..., Any]], machine: Callable[..., Any] | None = None
) -> dict[str, Any]:
    """The record for a campaign or a search."""
    parts = kind, tuple(properties), machine
    return {**places_of(*parts), "settings": to_save(reached_by(*parts))}


def code_of_sweep(**entries: list[Any]) -> dict[str, Any]:
    """The record for a sweep. Its script often has its code too, and is edited to ask for more seeds."""
    places = {entry: [*map(_by_functions, code)] for entry, code in entries.items()}
    shared = Shared(entries.values())
    return {"language": "python", **places, "settings": to_save(shared, local=True)}


def code_of_test(kind: type | None, machine: Any) -> dict[str, Any]:
    """The record for a regression test, which gets its code in another way and place than the run did."""
    claims = [one.function for one in claims_of(kind)] if kind else []
    parts = [as_written(kind) or machine, *given_to(kind).get("byzantine", {}).values(), *claims]
    shared, place = Shared(parts), place_of(parts[0])
    sources = "".join(place_of(one).get("sources", "") for one in parts) + hash_of_functions(
        shared.functions()
    )
    home = f"{place.get('module', '__main__')}:"
    settings = {path.removeprefix(home): text for path, text in to_save(shared, local=True).items()}
    return {
        "protocol": {"name": place["name"], "sources": hash_of_bytes(sources.encode())},
        "settings": settings,
    }


def reached_by(kind: type | None, properties: Iterable[Any], machine: Any) -> Shared:
    """The variables of this code."""
    return Shared([kind, machine, *properties, *(one.function for one in (claims_of(kind) if kind else ()))])


def places_of(kind: type | None, properties: Iterable[Any], machine: Any) -> dict[str, Any]:
    """The record without its settings."""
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
        met[place["name"], place["at"], name] = function
    return place
