"""Passes arrays to and from C: NumPy arrays, array.array, memoryviews or any sequence. Nothing is copied if
the element type already matches.
"""

from __future__ import annotations

import array
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from quorate._bridge.extent import ITEMS_MAX, check_extent
from quorate._bridge.ffi import DEPTH_MAX, c_text, ffi
from quorate._bridge.numbers import printable
from quorate.errors import RangeError

# By type code of array.array: the C type, the equivalent buffer formats, and the NumPy type.
_CTYPES = {"d": "double[]", "q": "int64_t[]", "Q": "uint64_t[]", "I": "uint32_t[]", "B": "uint8_t[]"}
_BUFFER_FORMATS = {"d": "d", "q": "lq", "Q": "LQ", "I": "I", "B": "B?"}
_DTYPES = {"d": "float64", "q": "int64", "Q": "uint64", "I": "uint32", "B": "uint8"}


class InputArray:
    """An array that C reads: `count` numbers at `pointer`. The memory lives as long as this object."""

    def __init__(self, values: Any, code: str) -> None:
        self._keep = _buffer(values, code)
        self.pointer = ffi.from_buffer(_CTYPES[code], self._keep)
        self.count: int = len(self.pointer)
        shape = getattr(values, "shape", None)
        self.shape: tuple[int, ...] = tuple(shape) if shape else (self.count,)


def _buffer(values: Any, code: str) -> Any:
    try:
        view = memoryview(values)
        if (
            view.c_contiguous
            and view.format.lstrip("@=<") in _BUFFER_FORMATS[code]
            and view.format[:1] != ">"
            and view.itemsize == array.array(code).itemsize  # on Windows, "l" has 32 bits
        ):
            return view
    except (TypeError, ValueError):
        pass
    if hasattr(values, "__array__"):
        import numpy as np

        given = np.asarray(values)
        if given.dtype.kind == "f" and np.dtype(_DTYPES[code]).kind in "iu":  # as array.array does
            raise TypeError(f"an array of whole numbers is needed, not one of {given.dtype}")
        return np.ascontiguousarray(given, dtype=_DTYPES[code])
    if isinstance(values, list | tuple) and values and not isinstance(values[0], list | tuple):
        with suppress(TypeError):  # a later one may be a list
            return array.array(code, values)
    check_extent("the list", values, ITEMS_MAX)
    return array.array(code, _flat(values))


def _flat(values: Iterable[Any], depth: int = 0) -> Iterable[Any]:
    if depth > DEPTH_MAX:
        raise RangeError(f"the list is nested deeper than {DEPTH_MAX}, or holds itself")
    for value in values:
        if isinstance(value, list | tuple):
            yield from _flat(value, depth + 1)
        else:
            yield value


class OutputArray:
    """An array that C fills. `result` returns it read-only, as a NumPy array if NumPy is installed."""

    def __init__(self, code: str, count: int, shape: tuple[int, ...] | None = None) -> None:
        self._shape = shape
        try:
            import numpy as np

            self._array: Any = np.empty(count, dtype=_DTYPES[code])
        except ImportError:
            self._array = array.array(code, bytes(array.array(code).itemsize * count))
        self.pointer = ffi.from_buffer(_CTYPES[code], self._array, require_writable=True)

    def result(self, kind: str | None = None) -> Any:
        """The filled array. With kind "bool", its bytes are read as truth values."""
        if isinstance(self._array, array.array):
            view = memoryview(self._array).toreadonly()
            return printable(view.cast("B").cast("?") if kind == "bool" else view)
        made = self._array.view(bool) if kind == "bool" else self._array
        if self._shape is not None:
            made = made.reshape(self._shape)
        made.flags.writeable = False
        return made


class StringArray:
    """An array of C strings: `pointer` is a ``const char *const *``."""

    def __init__(self, texts: Iterable[str]) -> None:
        self._keep = [ffi.new("char[]", c_text(text)) for text in texts]
        self.count = len(self._keep)
        self.pointer = ffi.new("const char *[]", self._keep)
