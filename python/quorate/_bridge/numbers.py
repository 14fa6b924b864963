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

    def __iter__(self) -> Iterator[Any]:
        return iter(self._view)

    def tolist(self) -> list[Any]:
        """The numbers as a list."""
        return self._view.tolist()

    def __repr__(self) -> str:
        text = repr(self._view[:_SHOWN_MAX].tolist())
        return text if len(self) <= _SHOWN_MAX else f"{text[:-1]}, ... ({len(self)} in all)]"


class Matrix(tuple[Any, ...]):
    """Several dimensions: both ``m[0][1]`` and ``m[0, 1]`` give a number."""

    _view: memoryview

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_view"), name)

    def __getitem__(self, index: Any) -> Any:
        return self._view[index] if isinstance(index, tuple) else super().__getitem__(index)

    def __buffer__(self, flags: int) -> memoryview:
        return self._view[:]

    def __bytes__(self) -> bytes:
        return self._view.tobytes()

    def __repr__(self) -> str:
        return repr(self._view.tolist())


def _rows(rows: list[Any]) -> tuple[Any, ...]:
    return tuple(_rows(row) if isinstance(row, list) else row for row in rows)


def printable(view: memoryview[Any]) -> Vector | Matrix:
    """A copy of a read-only view."""
    code = "B" if view.format == "?" else view.format
    made = Matrix(_rows(view.tolist())) if view.ndim > 1 else Vector(code, view.tobytes())
    made._view = view
    return made
