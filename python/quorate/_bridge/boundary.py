"""What a public call raises when it is given something that makes no sense: one of ours, with a sentence.

Nothing is looked at before a call, which would cost more than many calls do. Where one fails with an error of
Python's or of cffi's, its arguments are held against the annotations of its parameters (`_arguments`); the
first that does not fit is named. What a callback of the user's raises goes through as it is.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable
from types import FunctionType, ModuleType
from typing import Any, NoReturn

from quorate.errors import QuorateError

_FOREIGN = (TypeError, ValueError, OverflowError, AttributeError, LookupError)
_UNWATCHED = {"step", "lookup"}  # look at their argument themselves: the call costs as much as a wrapper
_COROUTINE = 0x80  # inspect.CO_COROUTINE


def watch(module: ModuleType, names: Iterable[str]) -> None:
    """Watches what a module offers by these names."""
    for name in names:
        one = getattr(module, name)
        if isinstance(one, type) and not issubclass(one, BaseException):
            watch_class(one)
        elif isinstance(one, FunctionType):
            setattr(module, name, _watched(one, name))


def watch_class(one: type) -> None:
    """Watches what the class and its bases of ours offer, but not what users override."""
    for cls in one.__mro__:
        if not cls.__module__.startswith("quorate") or "_watched" in vars(cls):
            continue
        cls._watched = True  # type: ignore[attr-defined]
        for name, member in list(vars(cls).items()):
            if (name.startswith("_") and name != "__init__") or name.startswith("on_") or name in _UNWATCHED:
                continue
            shown = cls.__name__ if name == "__init__" else name
            if isinstance(member, FunctionType):
                setattr(cls, name, _watched(member, shown))
            elif isinstance(member, classmethod | staticmethod):
                setattr(cls, name, type(member)(_watched(member.__func__, shown)))


def _watched(function: Callable[..., Any], shown: str) -> Callable[..., Any]:
    if function.__code__.co_flags & _COROUTINE:

        @functools.wraps(function)
        async def awaited(*args: Any, **named: Any) -> Any:
            try:
                return await function(*args, **named)
            except QuorateError:
                raise
            except _FOREIGN as error:
                _explain(function, shown, args, named, error)

        return awaited

    @functools.wraps(function)
    def called(*args: Any, **named: Any) -> Any:
        try:
            return function(*args, **named)
        except QuorateError:
            raise
        except _FOREIGN as error:
            _explain(function, shown, args, named, error)

    return called


def _explain(*failed: Any) -> NoReturn:
    from quorate._bridge.arguments import explain  # which loads what can read annotations

    explain(*failed)
