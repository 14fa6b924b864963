"""Finds a hand-in again for the run file that came with its feedback."""

from __future__ import annotations

import atexit
import shutil
import tempfile
import warnings
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

from quorate._marking import hand_ins, notebooks
from quorate._marking.exam import CLAIMED, DECLARED, SERVED, apart
from quorate._user.hosting.locate import file_name, found_at, warn_of_other_version
from quorate._user.hosting.record import Place
from quorate._user.properties.specification import regrouped
from quorate._user.protocols.node import Node
from quorate._user.source.code_hash import hash_of_bytes
from quorate.errors import NotFoundError, ParseError


def _first(*files: Path) -> Path | None:
    return next((file for file in files if file.is_file()), None)


def _from_notebook(file: Path) -> Path | None:
    """Makes the file as the marking did, if a notebook has its name."""
    if not (notebook := _first(file.with_suffix(".ipynb"))):
        return None
    folder = Path(tempfile.mkdtemp(prefix="quorate-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    notebooks.convert(notebook, folder)
    notebooks.copy_modules(folder / file.name, file.parent)
    return _first(folder / file.name)


def recall_hand_in(
    place: Any, properties: Sequence[Place], beside: Path | None, given: Iterable[Any] | None
) -> tuple[type[Node], Place, Iterable[Any]]:
    """The class as the exam has run it, the hashes of its files, and the properties. A student has the
    files in another place than the lecturer, and may lack hidden checks.
    """
    if not isinstance(place, dict) or not isinstance(place.get("file"), str) or "declared" not in place:
        raise ParseError('the run file\'s "code" does not say where its hand-in is found')
    near = beside or Path.cwd()

    def found(places: Sequence[Place]) -> Iterator[tuple[Place, Any]]:
        for one in places:
            if file := _first(Path(one.get("file", "")), near / file_name(one.get("file", ""))):
                with apart(str(file.resolve().parent)):
                    function = found_at({**one, "file": str(file)})
                yield one, function
            else:
                warnings.warn(f"{one['name']} is not checked: its file is not beside the run's", stacklevel=2)

    judges = [function for _, function in found(properties)] if given is None else given
    claims = list(found(place.get("claims", [])))
    name = file_name(place["file"])
    names = (place.get("from_root"), name, place.get("called"))
    copy = _first(*(near / str(one) for one in names if one))
    main = _first(Path(place["file"])) or copy or _from_notebook(near / name)
    if main is None:
        raise NotFoundError(f"the run needs {name}: put that file beside the run's file")
    hashes = {"sources": hand_ins.hash_of(main), "hash": hash_of_bytes(main.read_bytes())}
    if beside and copy and hand_ins.hash_of(copy) != hashes["sources"]:
        warn_of_other_version(main, copy)
    declared = {
        name: value
        for name, value in dict(place["declared"]).items()
        if name in (*DECLARED, *SERVED, *CLAIMED)
    }
    declared |= regrouped((one["kind"], one["as"], f) for one, f in claims if one["kind"] in CLAIMED)
    return hand_ins.load(main, place.get("class", ""), declared), hashes, judges
