"""Read-only arrays that need no NumPy. They print their numbers, and otherwise act as a memoryview."""

from __future__ import annotations

import array
from collections.abc import Iterator
from typing import Any, NoReturn

_SHOWN_MAX = 100


class Vector(array.array):  # type: ignore[type-arg]
    """One dimension."""

    _view: memoryview

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_view"), name)

    def __getitem__(self, index: Any) -> Any:
        return printable(self._view[index]) if isinstance(index, slice) else self._view[index]

    def __setitem__(self, index: Any, value: Any) -> NoReturn:
        raise TypeError("this array is read-only: change a copy, such as its tolist()")

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def __iter__(self) -> Iterator[Any]:
        return iter(self._view)

    def tolist(self) -> list[Any]:
        """The numbers as a list."""
        return self._view.tolist()

    def __repr__(self) -> str:
        text = repr(self._view[:_SHOWN_MAX].tolist())
        return text if len(self) <= _SHOWN_MAX else f"{text[:-1]}, ... ({len(self)} in all)]"


class Rows(tuple[Any, ...]):
    """A slice of a `Matrix`."""

    _view: memoryview
    __getattr__, __enter__, __exit__ = Vector.__getattr__, Vector.__enter__, Vector.__exit__

    def __getitem__(self, index: Any) -> Any:
        return self._view[index] if isinstance(index, tuple) else super().__getitem__(index)

    def __reduce__(self) -> tuple[Any, ...]:
        return tuple, (tuple(self),)  # a view cannot be pickled


class Matrix:
    """Several dimensions: both ``m[0][1]`` and ``m[0, 1]`` give a number."""

    __setitem__, __enter__, __exit__ = Vector.__setitem__, Vector.__enter__, Vector.__exit__

    def __init__(self, view: memoryview[Any]) -> None:
        self._view, self._rows = view, _rows(view.tolist())

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_view"), name)

    def __len__(self) -> int:
        return len(self._rows)

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            rows = Rows(self._rows[index])
            rows._view = self._view[index]
            return rows
        return self._view[index] if isinstance(index, tuple) else self._rows[index]

    def __eq__(self, other: object) -> bool:
        return self._view == getattr(other, "_view", other)

    __hash__ = None  # type: ignore[assignment]

    def __buffer__(self, flags: int) -> memoryview:
        return self._view[:]

    def __bytes__(self) -> bytes:
        return self._view.tobytes()

    def __repr__(self) -> str:
        return repr(self._view.tolist())


def _rows(rows: list[Any]) -> tuple[Any, ...]:
    return tuple(_rows(row) if isinstance(row, list) else row for row in rows)


def printable(view: memoryview[Any]) -> Any:
    """A copy of a read-only view."""
    if view.ndim > 1:
        return Matrix(view)
    made = Vector("B" if view.format == "?" else view.format, view.tobytes())
    made._view = view
    return made
