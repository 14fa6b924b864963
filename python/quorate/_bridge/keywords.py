"""Keywords that several calls take, and how `help` and error messages learn of them."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Any, TypedDict, TypeVar, cast

from quorate._bridge.ffi import Seconds

if TYPE_CHECKING:
    from quorate._runs.seed_run import PropertyFunction
    from quorate._user.machines.machine import MachineFactory
    from quorate._user.protocols.node import Node
    from quorate.types import Claims, LeadsTo, Steps

F = TypeVar("F", bound=Callable[..., Any])


class Specification(TypedDict, total=False):
    """What a call adds to the specification of a user's class."""

    invariants: Claims | None
    eventually: Claims | None
    sometimes: Claims | None
    must_reach: Claims | None
    steps: Steps | None
    leads_to: LeadsTo | None
    settle: Seconds | None


class _Code(TypedDict, total=False):
    protocol: type[Node] | None
    properties: Iterable[PropertyFunction] | None
    machine: MachineFactory | None
    env: Mapping[str, str] | None


class OwnCode(_Code, Specification, total=False):
    """The user's code of a run. Each keyword replaces what the run's file names."""


def take_specification(given: dict[str, Any]) -> dict[str, Any]:
    """Removes the keywords of `Specification` from a call's arguments, and returns them."""
    return {name: given.pop(name) for name in inspect.get_annotations(Specification) if name in given}


def spelled_out(keywords: type) -> Callable[[F], F]:
    """For a function that ends with ``**own: Unpack[keywords]``: its signature lists these keywords, with the
    default None, and it refuses all others.
    """

    def decorate(function: F) -> F:
        short = inspect.signature(function)
        *listed, _ = short.parameters.values()
        for name, kind in inspect.get_annotations(keywords).items():
            only = inspect.Parameter.KEYWORD_ONLY
            listed.append(inspect.Parameter(name, only, default=None, annotation=kind.__forward_arg__))
        signature = short.replace(parameters=listed)

        def called(*args: Any, **named: Any) -> Any:
            for name in named:
                if name not in signature.parameters:
                    raise TypeError(f"{function.__name__}() got an unexpected keyword argument {name!r}")
            return function(*args, **named)

        async def awaited(*args: Any, **named: Any) -> Any:
            return await called(*args, **named)

        checked: Any = functools.wraps(function)(awaited if inspect.iscoroutinefunction(function) else called)
        checked.__signature__ = signature
        return cast(F, checked)

    return decorate
