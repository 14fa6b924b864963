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


def _parameter(field: Mapping[str, Any]) -> str:
    return "from_" if field["name"] == "from" else str(field["name"])  # `from` is a Python keyword


def _signature_stub(fields: list[Mapping[str, Any]]) -> Any:
    """An empty function with the verb's signature, for ``help`` and editors. This avoids
    loading `inspect`.
    """
    words = ["self"]
    for field in fields:
        if not field["positional"] and "*" not in words:
            words.append("*")
        name = _parameter(field)
        words.append(name if field["required"] else f"{name}={field['default']!r}")
    return eval(f"lambda {', '.join(words)}: None")


def _docstring(verb: Mapping[str, Any]) -> str:
    """The verb's help, how to time it, and an entry for each field."""
    timing = "You can schedule this call with `at` (seconds from now), `after` or `every`."
    timing += "\nWith `for_`, the fault ends after that many seconds." * verb["ends"]
    timing += '\nWith `on`, the fault waits for a trigger, such as "send:vote_reply".' * verb["aims"]
    entries = "".join(f"\n    {_parameter(f)} ({f['type']}): {f['help']}" for f in verb["fields"])
    return f"{verb['help']}\n\n{timing}" + (entries and f"\n\nArgs:{entries}")


def _method(verb: Mapping[str, Any]) -> Any:
    """A method that passes its arguments to the core, which checks them."""
    name = verb["method"]

    def fault(self: Any, /, *given: Any, **named: Any) -> Any:
        return self._fault(name, *given, **named)

    fault.__name__, fault.__qualname__ = name, f"Faults.{name}"
    fault.__doc__ = _docstring(verb)
    fault.__wrapped__ = _signature_stub(verb["fields"])  # type: ignore[attr-defined]
    return fault


for _verb in verbs():
    if _verb["method"]:
        setattr(Faults, _verb["method"], _method(_verb))
        setattr(PlanFaults, _verb["method"], getattr(Faults, _verb["method"]))
