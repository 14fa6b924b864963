"""Answers to slips that Python itself would accept in silence, or refuse without advice."""

from __future__ import annotations

from collections.abc import Callable
from types import FunctionType
from typing import TYPE_CHECKING, Any, NoReturn

from quorate._bridge.ffi import example, hint
from quorate._bridge.hinted import Hinted
from quorate._results.catalogue import options, protocols
from quorate.errors import WrongTypeError

_TAKES_ANY = 0x04  # inspect.CO_VARARGS


class ClusterSlips(Hinted):
    """A base of Cluster."""

    def _hinted_cluster(self) -> Any:
        return vars(self).get("_pointer")

    def _slip_in(self, name: str, value: object) -> str:
        """Why an assignment would not do what it seems to, or ""."""
        if callable(getattr(type(self), name, None)):  # a test may replace a method
            call = example("cluster", name, self._hinted_cluster())
            return "" if callable(value) else f"does not call it, and would hide the method{call}"
        if any(name == option["name"] for one in protocols() for option in options(one["name"])):
            return f"would change nothing: give an option at the start, q.Cluster({name}=...)"
        nearest = hint(name, (known for known in dir(self) if known[0] != "_"))
        meant = self._hint(name) if nearest else ""
        is_synonym = meant != nearest and meant.startswith(nearest)  # only that gets an example too
        return f"would change nothing{meant}" if is_synonym else ""

    if not TYPE_CHECKING:  # a type checker must still report these
        __iter__ = None

        def __setattr__(self, name: str, value: object) -> None:
            is_new = name[0] != "_" and name not in vars(self)
            is_plain = is_new and not isinstance(getattr(type(self), name, None), property)
            if is_plain and (why := self._slip_in(name, value)):
                raise AttributeError(f"assigning to {name} {why}")
            super().__setattr__(name, value)

        def __bool__(self) -> bool:
            return True

        def __len__(self) -> NoReturn:
            raise WrongTypeError(f"a cluster has no length{self._hint('len')}")

        def __getitem__(self, _: object) -> NoReturn:
            raise WrongTypeError(f"a cluster has no items{example('cluster', 'node')}")


class ClientSlips(Hinted):
    """A base of Client."""

    def _hinted_cluster(self) -> Any:
        return getattr(vars(self).get("cluster"), "_pointer", None)

    def _refuse_item(self, call: str) -> NoReturn:
        raise WrongTypeError(f"a client has no items{example('client', call, self._hinted_cluster())}")

    if not TYPE_CHECKING:
        __iter__ = None

        def __getitem__(self, _: object) -> NoReturn:
            self._refuse_item("get")

        def __setitem__(self, *_: object) -> NoReturn:
            self._refuse_item("put")

        def __delitem__(self, _: object) -> NoReturn:
            self._refuse_item("delete")


def of_cluster(condition: Callable[..., object]) -> Callable[[Any], object]:
    """The condition as a function of the cluster, also if it takes no argument."""
    code = condition.__code__ if isinstance(condition, FunctionType) else None
    if code is None or code.co_argcount or code.co_flags & _TAKES_ANY:
        return condition
    return lambda _: condition()
