"""The signature of Cluster: editors find every option in it, and ``help`` prints only the common ones."""

from __future__ import annotations

from collections.abc import Callable
from inspect import Parameter, Signature, signature
from typing import Any

from quorate._results.catalogue import options, protocols

_COMMON = ("nodes", "seed", "runtime", "transport", "profile", "timeout", "quorum", "detector", "shards")


class _Short(Signature):
    def format(self, **_: object) -> str:
        protocol = self.parameters["protocol"].default
        texts = {option["name"]: option["default"] for option in options(protocol)}
        defaults = {name: text if text.isdigit() else repr(text) for name, text in texts.items()}
        keywords = ", ".join(f"{name}={defaults[name]}" for name in _COMMON)
        return f"(protocol={protocol!r}, *, {keywords}, **options)"

    def __str__(self) -> str:
        return self.format()

    def replace(self, **changes: Any) -> Any:
        """A changed signature, such as that of a partial, prints all its parameters."""
        return Signature(list(self.parameters.values())).replace(**changes)


def with_options(constructor: Callable[..., None]) -> Signature:
    """The constructor's parameters, and a keyword for each option of any protocol."""
    _, *own, rest = signature(constructor).parameters.values()
    names = {option["name"]: None for p in protocols() for option in options(p["name"])}
    new = [name for name in names if name not in [parameter.name for parameter in own]]
    return _Short([*own, *(Parameter(name, Parameter.KEYWORD_ONLY, default=...) for name in new), rest])
