"""Makes a method of Cluster and of Plan for each verb that injects or repairs a fault."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from quorate._results.catalogue import verbs

if TYPE_CHECKING:
    from quorate._cluster.verbs import PlanVerbs, Verbs  # declare the generated methods for editors
else:
    PlanVerbs = Verbs = object


class Faults(Verbs):
    """The base of Cluster that holds the generated methods."""


class PlanFaults(PlanVerbs):
    """The same for Plan."""


def _signature_stub(fields: list[Mapping[str, Any]]) -> Any:
    """An empty function with the verb's signature, for ``help`` and editors. This avoids
    loading `inspect`.
    """
    words = ["self"]
    for field in fields:
        if not field["positional"] and "*" not in words:
            words.append("*")
        name = field["name"] + "_" * (field["name"] == "from")  # `from` is a Python keyword
        words.append(name if field["required"] else f"{name}={field['default']!r}")
    return eval(f"lambda {', '.join(words)}: None")


def _timing(verb: Mapping[str, Any]) -> str:
    """The line of a verb's help that says how to time it."""
    ends = "; `for_` (how long)" * verb["ends"]
    aims = '; `on` (at a moment, such as "send:KIND")' * verb["aims"]
    return f"When: `at` (seconds from now), `after` or `every`{ends}{aims}."


def _method(verb: Mapping[str, Any]) -> Any:
    """A method that passes its arguments to the core, which checks them."""
    name = verb["method"]

    def fault(self: Any, /, *given: Any, **named: Any) -> Any:
        return self._fault(name, *given, **named)

    fields = "\n".join(f"`{field['name']}`: {field['help']}" for field in verb["fields"])
    fault.__name__, fault.__qualname__ = name, f"Faults.{name}"
    fault.__doc__ = "\n\n".join(filter(None, (verb["help"], fields, _timing(verb))))
    fault.__wrapped__ = _signature_stub(verb["fields"])  # type: ignore[attr-defined]
    return fault


for _verb in verbs():
    if _verb["method"]:
        setattr(Faults, _verb["method"], _method(_verb))
        setattr(PlanFaults, _verb["method"], getattr(Faults, _verb["method"]))
