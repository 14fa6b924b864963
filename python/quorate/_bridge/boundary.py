"""Wraps the public calls, so that a bad argument raises one of Quorate's errors with a clear message.

Arguments are not checked before a call, because that would cost more than many calls do. If a call fails with
an error of Python or cffi, `arguments` compares its arguments with their annotations and names the first
mismatch, and shows a correct call. An error that a user's callback raises passes through unchanged.

The traceback of an expected error has one frame of the library, which IPython and pytest hide.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable
from types import FunctionType, ModuleType
from typing import Any

from quorate.errors import InternalError, OptionError, QuorateError, WrongTypeError

_BUILT_IN_ERRORS = (TypeError, ValueError, OverflowError, AttributeError, LookupError)
_CAUGHT = (QuorateError, *_BUILT_IN_ERRORS)
_UNWRAPPED = {"step", "lookup"}  # these check their own argument: a wrapper would double their cost
_COROUTINE = 0x80  # inspect.CO_COROUTINE


def watch(module: ModuleType, names: Iterable[str]) -> None:
    """Wraps the classes and functions of a module that have these names."""
    for name in names:
        one = getattr(module, name)
        if isinstance(one, type) and not issubclass(one, BaseException):
            watch_class(one)
        elif isinstance(one, FunctionType):
            setattr(module, name, _wrapped(one, name))


def watch_class(one: type) -> None:
    """Wraps the public methods of a class and of its Quorate bases, except the handlers that
    users override.
    """
    for cls in one.__mro__:
        if not cls.__module__.startswith("quorate") or "_wrapped" in vars(cls):
            continue
        cls._wrapped = True  # type: ignore[attr-defined]
        for name, member in list(vars(cls).items()):
            if (name.startswith("_") and name != "__init__") or name.startswith("on_") or name in _UNWRAPPED:
                continue
            shown = cls.__name__ if name == "__init__" else name
            if type(member) is FunctionType:
                setattr(cls, name, _wrapped(member, shown))
            elif member.__class__ is FunctionType:  # a proxy, as aio.lock is; it stays outermost
                vars(member)["__wrapped__"] = _wrapped(vars(member)["__wrapped__"], shown)
            elif isinstance(member, classmethod | staticmethod):
                setattr(cls, name, type(member)(_wrapped(member.__func__, shown)))


def _wrapped(function: Callable[..., Any], shown: str) -> Callable[..., Any]:
    if function.__code__.co_flags & _COROUTINE:

        @functools.wraps(function)
        async def awaited(*args: Any, **named: Any) -> Any:
            try:
                return await function(*args, **named)
            except _CAUGHT as error:
                __tracebackhide__ = True
                raise _for_user(function, shown, args, named, error)  # noqa: B904 - it has its cause

        return awaited

    @functools.wraps(function)
    def called(*args: Any, **named: Any) -> Any:
        try:
            return function(*args, **named)
        except _CAUGHT as error:
            __tracebackhide__ = True
            raise _for_user(function, shown, args, named, error)  # noqa: B904

    return called


def _for_user(function: Callable[..., Any], shown: str, args: Any, named: Any, error: Exception) -> Exception:
    """The error to raise. An expected error loses the library's frames, down to the user's next frame."""
    if isinstance(error, _BUILT_IN_ERRORS) and not _is_clear(error):
        from quorate._bridge.arguments import explain  # imported late: it loads `inspect`, which is slow

        error = explain(function, shown, args, named, error)
    at = error.__traceback__ and error.__traceback__.tb_next  # raising adds the wrapper's frame again
    if isinstance(error, QuorateError) and not isinstance(error, InternalError):
        while at and at.tb_frame.f_globals.get("__name__", "").startswith("quorate._"):
            at = at.tb_next
    return error.with_traceback(at)


def _is_clear(error: Exception) -> bool:
    """Whether it is an error of Quorate that is not about the form of the call."""
    return isinstance(error, QuorateError) and not isinstance(error, WrongTypeError | OptionError)
