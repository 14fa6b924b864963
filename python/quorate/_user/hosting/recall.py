"""Finds the code that a run file names, and reports it to the core, which decides how the run is replayed."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from quorate._bridge.ffi import c_text, lib, library_text, to_ns, warn
from quorate._user.hosting.locate import found_at, tell_of_copies
from quorate._user.hosting.record import Place, met, places_of, reached_by
from quorate._user.properties.specification import KINDS, regrouped, specified
from quorate._user.protocols.byzantine import mixed
from quorate._user.source.code_hash import hash_of_bytes, read_source
from quorate._user.source.saved_settings import Change, present
from quorate._user.source.unguarded import needing
from quorate.errors import ArgumentError, ParseError


class Recalled(NamedTuple):
    """A run as the core replays it, its code, and what gives that code its saved settings."""

    text: str
    kind: Any = None
    properties: Iterable[Callable[..., Any]] = ()
    machine: Any = None
    settings: Sequence[Change] = ()


def recalled(text: str, beside: Path | None, arguments: Mapping[str, Any]) -> Recalled:
    """The code comes from those `arguments` of a replay that are not None, or else from the run's files."""
    try:
        run = json.loads(text)
        code = run.get("code") or {}
        language = code.get("language")
    except ValueError, AttributeError, RecursionError:
        return Recalled(text)  # the core will report the malformed text
    if language not in (None, "python"):
        raise ArgumentError(f"the run needs code in {language}: replay it from {language}")
    given = {name: one for name, one in arguments.items() if one is not None}
    if not code and not given:
        return Recalled(text)
    with needing(_names_in(code), spares_files=True):
        parts, now = _find_all(run, code, beside, dict(given))
    if beside:
        tell_of_copies(_loaded(now, given), beside)
    now["settings"], changes = (
        present(code["settings"], reached_by(*parts)) if "settings" in code else ({}, {})
    )
    given = {name: f"{to_ns(one)}ns" if name == "settle" else True for name, one in given.items()}
    found = {"code": now, "given": given, "restorable": dict.fromkeys(changes, True)}
    decision = json.loads(library_text(lib.qrt_run_recall(c_text(text), json.dumps(found).encode())))
    for warning in decision["warnings"] + decision["if_restored"]:
        warn(warning)
    return Recalled(decision["run"], *parts, [changes[path] for path in decision["restore"]])


def _names_in(code: Mapping[str, Any]) -> Iterator[str]:
    """Those of the run's classes and functions that are in files."""
    for entry in code.values():
        for place in entry if isinstance(entry, list) else [entry]:
            if _is_place(place) and "file" in place:
                yield place["name"]


def _find_all(
    run: Mapping[str, Any], code: Mapping[str, Any], beside: Path | None, given: dict[str, Any]
) -> tuple[tuple[Any, Any, Any], dict[str, Any]]:
    """The protocol, the properties and the machine; and their places."""
    kind, judges, machine = (given.pop(name, None) for name in ("protocol", "properties", "machine"))
    places, hand_in = code.get("properties") or [], None
    classes = filter(None, (code.get("protocol"), code.get("machine")))
    if not isinstance(places, list) or not all(map(_is_place, [*places, *classes])):
        raise ParseError('the run file\'s "code" does not say where its protocol and properties are found')
    if kind is None and code.get("hand_in"):
        from quorate._marking.repeat import recall_hand_in

        kind, hand_in, judges = recall_hand_in(code["hand_in"], places, beside, judges)
    if machine is None and code.get("machine"):
        machine = found_at(code["machine"], beside)
    if kind is None and code.get("protocol"):
        kind = found_at(code["protocol"], beside)
    if kind is not None and code.get("byzantine") and not getattr(kind, "byzantine", None):
        kind = _with_byzantine_nodes(kind, code["byzantine"], beside)
    if kind is not None:
        kind = _with_claims(kind, code.get("specification", []), beside, given)
    elif given:
        specified(str(run.get("protocol")), **given)  # refuses a built-in protocol
    judges = [found_at(place, beside) for place in places] if judges is None else list(judges)
    parts = None if isinstance(kind, str) else kind, judges, machine
    return parts, {"hand_in": hand_in} if hand_in else _with_file_hashes(places_of(*parts))


def _loaded(code: Mapping[str, Any], given: Mapping[str, Any]) -> Iterator[Place]:
    """The places of a record that no argument has given."""
    for entry in ("protocol", "machine", "byzantine", "properties", "specification"):
        places = code.get(entry) or []
        for place in places if isinstance(places, list) else [places]:
            if place.get("kind", entry) not in given:
                yield place


def _with_file_hashes(code: dict[str, Any]) -> dict[str, Any]:
    """Adds the hashes that run files up to 0.5.0 have."""
    for place in (code["protocol"], code.get("machine"), *code.get("byzantine", ())):
        if place and "file" in place:
            place["hash"] = hash_of_bytes(read_source(Path(place["file"])))
    return code


def _with_byzantine_nodes(kind: type, places: Any, beside: Path | None) -> Any:
    if not isinstance(places, list) or not all(
        _is_place(place) and place.get("nodes", "").replace(" ", "").isdecimal() for place in places
    ):
        raise ParseError('the run file\'s "code" does not say which nodes are Byzantine')
    return mixed(kind, {int(node): found_at(one, beside) for one in places for node in one["nodes"].split()})


def _with_claims(kind: type, places: Any, beside: Path | None, given: Mapping[str, Any]) -> type:
    """The protocol with the claims that were arguments of the saved run, or with those that are given now."""
    if not isinstance(places, list) or not all(
        _is_place(place) and place.get("kind") in KINDS and "as" in place for place in places
    ):
        raise ParseError('the run file\'s "code" does not say where its specification is found')
    claims = []
    for place in places:
        if given.get(place["kind"]) is None:
            known = met.get((place["name"], place.get("at", ""), place["as"]))
            claims.append((place["kind"], place["as"], known or found_at(place, beside)))
    named = {**regrouped(claims), **given}
    return specified(kind, **named) if named else kind


def _is_place(given: Any) -> bool:
    return isinstance(given, dict) and "name" in given and all(isinstance(v, str) for v in given.values())
