"""Copies the data in the class of a machine or model, so that each of its objects has its own."""

from __future__ import annotations

import functools
import inspect
from contextlib import suppress
from types import MethodType
from typing import Any

from quorate._user.objects import state
from quorate._user.objects.canonical import NOTHING_SHARED, copied
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import HOLDERS, NotStateError, Parts


def is_code(value: Any) -> bool:
    """Whether a constant has no data, so that its name says all: code, an enum, or a bare marker."""
    if type(value) in state.CONTAINERS or type(value) is MethodType:
        return False
    if isinstance(value, (*state.HOLDERS, state.CACHE)) or state.public_name(value):
        return True
    with suppress(state.NotStateError):
        parts = state.parts_of(value)
        if isinstance(parts, str) or (parts.make is state.blank and parts[1:3] == ((type(value),), ({},))):
            return True
    return inspect.isroutine(value) or type(value).__name__ == "ufunc"


@functools.lru_cache(maxsize=64)
def _reached_without(kind: type, names: tuple[str, ...]) -> Shared:
    return Shared([kind], names)


def copy_class_data(kind: type, data: dict[str, Any]) -> dict[str, Any]:
    """Code, markers and what cannot be copied stay the same objects. An object that has no attributes yet is
    a marker only if the code also reaches it in another way."""

    def describe(value: Any) -> str | Parts | None:
        if isinstance(value, HOLDERS) or type(value) is object:
            return ""
        with suppress(NotStateError):
            parts = NOTHING_SHARED.describe(value)
            is_bare = isinstance(parts, Parts) and is_code(value)
            return "" if is_bare and _reached_without(kind, tuple(data)).knows(value) else parts
        return ""

    return dict(copied(data, describe, {})) if data else {}
