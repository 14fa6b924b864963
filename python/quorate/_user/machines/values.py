"""The hash by which nodes compare their machines: of the values that graph.py has written.

Which objects are identical does not count. That may differ between right nodes, as when one has restarted and
its cache is empty. Where it matters, the values come to differ.

Neither do an object's class, a `cached_property` and the empty entries of a `defaultdict`.
"""

from __future__ import annotations

import functools
import graphlib
import hashlib
import json
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from math import inf, isfinite
from typing import Any

from quorate._user.machines.graph import TREE_DEPTH, dumps, rows_in

_LONGEST = 1 << 24  # characters of a value, with each object written wherever it is held
_ROUNDS = 3
_DEEPEST = 100
_DEFAULTDICT = ["tuple", ["library", "collections.defaultdict"]]
_EMPTY = {"0", "0.0", "False", "''", "list[]", "set[]", "{}"}


def digest(data: bytes) -> bytes:
    return hashlib.sha256(data).hexdigest()[:16].encode()


def _text(item: Any, row: Callable[[int], str], longest: float) -> str:
    """What JSON keeps is written as JSON, so that a tree needs no second look."""
    if type(item) is not list:
        return dumps(item)
    if item[0] == "row":
        return row(item[1])
    if item[0] == "like":
        return _text(item[2], row, longest)
    if item[0] == "constant":
        return str(item[1].partition(":")[2].lstrip(":"))
    tag, parts = item[0], [_text(one, row, longest) for one in item[1:]]
    if sum(map(len, parts)) > longest:
        raise OverflowError
    if tag == "dict":
        return "{" + ",".join(map(":".join, zip(parts[::2], parts[1::2], strict=True))) + "}"
    return f"{'' if tag == 'list' else tag}[{','.join(sorted(parts) if tag.endswith('set') else parts)}]"


def of_rows(data: bytes) -> bytes:
    """The `digest` of the tree that the rows unfold to. If that is endless or too large, it is the digest of
    all the different objects, each to a depth of `_ROUNDS`."""
    root, *rows = json.loads(data.decode("utf-8", "surrogatepass"))

    @functools.cache
    def unfolded(depth: int, number: int) -> str:
        if depth > TREE_DEPTH:
            raise OverflowError
        return _text(rows[number], functools.partial(unfolded, depth + 1), _LONGEST)

    try:
        text = f"[{_text(root, functools.partial(unfolded, 0), _LONGEST)}]"
    except OverflowError:
        marks = [""] * len(rows)
        for _ in range(_ROUNDS):
            marks = [digest(ascii(_text(row, marks.__getitem__, inf)).encode()).decode() for row in rows]
        text = "".join(sorted(set(marks)))
    return digest(text.encode("utf-8", "surrogatepass"))


def check_plain(value: Any, place: str) -> None:
    """Raises TypeError, with the place, if a value would come back from JSON changed."""
    if value is None or isinstance(value, bool | int | str):
        return
    if isinstance(value, float):
        if not isfinite(value):
            raise TypeError(f"{place} is {value}, which a snapshot cannot hold")
    elif type(value) is list:
        for i, item in enumerate(value):
            check_plain(item, f"{place}[{i}]")
    elif type(value) is dict:
        for key, item in value.items():
            if not isinstance(key, str):
                raise TypeError(
                    f"{place} has the key {key!r}; keys must be text, or write snapshot() and restore()"
                )
            check_plain(item, f"{place}[{key!r}]")
    else:
        kind = type(value).__name__
        raise TypeError(
            f"{place} is of type {kind}, not plain data; use lists, dicts, or write snapshot() and restore()"
        )


def _plain_size(value: Any, sizes: dict[tuple[int, int], int], depth: int) -> int:
    """About how long its JSON is. Raises ValueError if it is not plain data."""
    if value is None or type(value) in (bool, int, float, str):
        return 1 + (len(value) if type(value) is str else 0)
    if (id(value), depth) not in sizes:
        is_dict = type(value) is dict and {str}.issuperset(map(type, value))
        if depth > _DEEPEST or not (is_dict or type(value) is list):
            raise ValueError
        parts = value.values() if is_dict else value
        sizes[id(value), depth] = 1 + sum(_plain_size(one, sizes, depth + 1) for one in parts)
    return sizes[id(value), depth]


def plain_texts(fields: dict[str, Any], is_tree: bool) -> dict[str, bytes]:
    """The fields that are plain data, with sorted dicts. A standalone node stops if their `digest` differs,
    so they have nothing that newer code may change, such as a class's name."""
    texts = {}
    for name in sorted(fields):
        with suppress(ValueError):
            if is_tree or _plain_size(fields[name], {}, 0) < _LONGEST:
                texts[name] = json.dumps([name, fields[name]], sort_keys=True).encode()
    return texts


class WideHashes:
    """Hashes each value of a dict that graph.py has written. What may differ between right nodes does not
    count: the order of dicts, the class of an object, and what a read leaves in a defaultdict or in
    the attributes `cached`."""

    def __init__(self, data: bytes, cached: Collection[str]) -> None:
        self._rows = json.loads(data.decode("utf-8", "surrogatepass"))[1:]
        self._cached = cached
        self._marks: dict[int, str] = {}
        self._open: set[int] | None = None  # the rows that were begun, while `_text` marks them itself

    def of(self, name: str) -> bytes:
        return self._of(dict(_pairs_of(self._rows[0]))[name])

    def _of(self, value: Any) -> bytes:
        self._marks, self._open = {}, set()
        with suppress(RecursionError):  # a cycle, or a long chain
            return self._text(value).encode()
        self._open = None
        met = [*rows_in(value)]
        inside: dict[int, list[int]] = {}
        for number in met:
            if number not in inside:
                inside[number] = [*rows_in(self._rows[number])]
                met += inside[number]
        self._marks = {}
        sorter = graphlib.TopologicalSorter(inside)
        with suppress(graphlib.CycleError):
            sorter.prepare()
        while ready := sorter.get_ready():
            self._marks |= {number: self._mark(number) for number in ready}
            sorter.done(*ready)
        cyclic = inside.keys() - self._marks.keys()
        for _ in range(_ROUNDS):
            self._marks |= {number: self._mark(number) for number in cyclic}
        return (self._text(value) + "".join(sorted({self._marks[number] for number in cyclic}))).encode()

    def _mark(self, number: int) -> str:
        text = self._text(self._rows[number])
        return text if text in _EMPTY else digest(text.encode()).decode()

    def _text(self, item: Any) -> str:
        if type(item) is not list:
            return ascii(item)
        match item:
            case ["row", number]:
                if self._open is not None and number not in self._marks:
                    if number in self._open:
                        raise RecursionError
                    self._open.add(number)
                    self._marks[number] = self._mark(number)
                return self._marks.get(number, "")
            case ["like", _, inner]:
                return self._text(inner)
            case ["constant", name, *_]:
                return ascii(name.partition(":")[2].lstrip(":"))
            case ["dict", *_]:
                return self._pairs(_pairs_of(item))
            case ["object", "blank", kind, [_, _, _, items]] if kind == _DEFAULTDICT:
                return self._pairs(pair for pair in _pairs_of(items) if self._text(pair[1]) not in _EMPTY)
            case ["object", "blank", [_, _, *args], [_, named, *items]]:
                attributes = self._pairs(pair for pair in _pairs_of(named) if pair[0] not in self._cached)
                return attributes + self._text(["", *args, *items])
            case ["object", "new", _, [_, ["row", number], _, _, str(names)]]:
                return self._pairs(zip(names.split(), self._rows[number][1:], strict=True))
        parts = [self._text(one) if type(one) is list else ascii(one) for one in item[1:]]
        return f"{item[0]}[{','.join(sorted(parts) if item[0].endswith('set') else parts)}]"

    def _pairs(self, pairs: Iterable[tuple[Any, Any]]) -> str:
        return "{" + ",".join(sorted(f"{self._text(key)}:{self._text(one)}" for key, one in pairs)) + "}"


def _pairs_of(row: list[Any]) -> Iterable[tuple[Any, Any]]:
    return zip(row[1::2], row[2::2], strict=True)
