"""The verbs that inject and repair faults. Each takes effect now; a Plan has the same verbs, with times."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from quorate._results.catalogue import verbs

if TYPE_CHECKING:
    from quorate._cluster.cluster import Cluster
    from quorate._cluster.verbs import Verbs  # for type checkers and editors: what _method makes
else:
    Verbs = object


class Faults(Verbs):
    """The faults of a cluster, as methods; :func:`quorate.verbs` lists them.

    A link verb without `link` applies to every link; with ``link=(1, 2)`` to messages from n1 to n2, and with
    ``both=True`` in both directions. Link faults last until ``heal()``.
    """


def _shown(fields: list[Mapping[str, Any]]) -> Any:
    """A function with the signature that ``help`` and tools show, made without loading `inspect`."""
    words = ["self"]
    for field in fields:
        if not field["positional"] and "*" not in words:
            words.append("*")
        name = field["name"] + "_" * (field["name"] == "from")  # a keyword of Python's
        words.append(name if field["required"] else f"{name}={field['default']!r}")
    return eval(f"lambda {', '.join(words)}: None")


def _method(verb: Mapping[str, Any]) -> Any:
    """A method that passes its arguments to the core, which checks them."""
    name = verb["method"]

    def fault(self: Cluster, /, *given: Any, **named: Any) -> None:
        self._fault(name, *given, **named)

    fields = "\n".join(f"`{field['name']}`: {field['help']}" for field in verb["fields"])
    fault.__name__, fault.__qualname__ = name, f"Faults.{name}"
    fault.__doc__ = f"{verb['help']}\n\n{fields}".strip()
    fault.__wrapped__ = _shown(verb["fields"])  # type: ignore[attr-defined]
    return fault


for _verb in verbs():
    if _verb["method"]:
        setattr(Faults, _verb["method"], _method(_verb))
