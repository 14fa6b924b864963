"""Lets ``aio.lock()`` be awaited, or entered with ``async with``. A native coroutine cannot be entered."""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine, Generator
from types import MethodType
from typing import Any

from quorate._cluster.lock_exit import guarding
from quorate._cluster.locks import Lock


class _Proxy:
    """Passes for what it wraps, so `inspect` and `unittest.mock` see a coroutine or a coroutine function."""

    __wrapped__: Any

    @property  # type: ignore[misc]
    def __class__(self) -> type:
        return type(self.__wrapped__)

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__wrapped__, name)


class Locking(_Proxy, Coroutine[Any, Any, Lock]):
    """A coroutine that takes a lock, and that ``async with`` accepts too."""

    __wrapped__: Coroutine[Any, Any, Lock]

    def __init__(self, taking: Coroutine[Any, Any, Lock]) -> None:
        self.__wrapped__ = taking

    def send(self, value: Any) -> Any:
        return self.__wrapped__.send(value)

    def throw(self, *error: Any) -> Any:
        return self.__wrapped__.throw(*error)

    def close(self) -> None:
        self.__wrapped__.close()

    def __await__(self) -> Generator[Any, None, Lock]:
        return self.__wrapped__.__await__()

    async def __aenter__(self) -> Lock:
        self._lock = await self.__wrapped__
        self._lock._exit = vars(self).get("_exit")
        return await self._lock.__aenter__()

    @guarding
    async def __aexit__(self, *_: object) -> None:
        await self._lock.__aexit__()


class _Method(_Proxy):
    def __get__(self, instance: object, owner: type | None = None) -> Any:
        return self if instance is None else MethodType(self, instance)

    def __call__(self, /, *args: Any, **named: Any) -> Locking:
        return Locking(self.__wrapped__(*args, **named))


def enterable[**P](method: Callable[P, Coroutine[Any, Any, Lock]]) -> Callable[P, Locking]:
    return functools.update_wrapper(_Method(), method)
