"""A search of a class of your own. C rebuilds nodes and tests that they are deterministic; what needs Python
is here: the form of a node, the variables that nodes share, invariants and tracebacks.
"""

from __future__ import annotations

import traceback
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from quorate._bridge.ffi import encode, shown
from quorate.errors import UnsupportedError, WrongTypeError
from quorate._user.canonical import Form, attributes
from quorate._user.node import Node
from quorate._user.locate import code_of
from quorate._user.scripts import Scripts, node_of
from quorate._runs.searching import R, Watcher
from quorate._runs.seed_run import judge_one, names_of
from quorate._user.shared_state import ABSENT, Place, places_of

_LOOKS = 500  # steps after each of which the shared variables are compared; later, after one in so many
_LIBRARY = {"_scripts", "_x", "id", "random", "stored"}  # attributes that Node has, and that never differ


def _form_of(place: Place) -> str:
    """What has no form, like a lock or a file, counts by its identity."""
    value = place.get()
    try:
        return "" if value is ABSENT else Form().of(value)
    except (TypeError, RecursionError):
        return str(id(value))


class Searched(Scripts):
    """The nodes of one search."""

    def __init__(self, kind: type[Node]) -> None:
        super().__init__(kind)
        self.quiet = True  # each step runs many times
        places = [place for one in (kind, *self.byzantine.values()) for place in places_of(one)]
        self._shared = {place: _form_of(place) for place in places}
        self._steps = 0
        self.errors: dict[str, BaseException] = {}  # by how the core's text of each begins

    def raised(self, method: str, error: BaseException) -> bytes:
        words = super().raised(method, error)
        self.errors.setdefault(shown(words.decode()).partition("\n")[0][:100], error)
        return words

    def changed(self) -> str:
        """Which shared variable a handler has changed, in words; "": none."""
        name = next((place.name for place, first in self._shared.items() if _form_of(place) != first), "")
        return name and (
            f"a handler changes {name}, which all nodes share and a search cannot undo; "
            "keep what a node knows in the node itself"
        )

    def save(self, node: Node) -> bytes:
        self._steps += 1
        if (self._steps < _LOOKS or self._steps % _LOOKS == 0) and (why := self.changed()):
            raise TypeError(why)
        form, parts = Form([node]), []
        for name, value in sorted(attributes(node).items()):
            try:
                parts += [] if name in _LIBRARY else [name, form.of(value)]
            except TypeError as error:
                raise TypeError(f"self.{name} of n{node.id} holds {error}; keep data there") from None
            except RecursionError:
                raise TypeError(f"self.{name} of n{node.id} is nested too deeply to be compared") from None
        return "\n".join(parts).encode("utf-8", "surrogatepass")

    def describe(self, node: Node) -> bytes:
        form = Form([node], as_it_is=True)
        named = [(name, value) for name, value in attributes(node).items() if name not in Node.__slots__]
        parts = [f"{name}={form.of(value)}" for name, value in named if name != "state" or value is not None]
        return encode(", ".join(parts))


class OwnWatcher(Watcher):
    """What C calls while it searches that class."""

    def __init__(self, kind: type[Node], invariants: Iterable[Callable[[Any], object]]) -> None:
        super().__init__()
        if callable(invariants) or not all(map(callable, invariants := tuple(invariants))):
            raise WrongTypeError(f"invariants are a list of functions, not {invariants!r:.80}")
        self._invariants = list(invariants)
        self.callbacks = self._nodes = Searched(kind)
        self.script = self._nodes.struct

    def search(self, spec: Mapping[str, Any], result_of: Callable[[dict[str, Any]], R]) -> R:
        spec = {**spec, "protocol": None, "invariants": names_of(self._invariants)}
        result = super().search({**spec, "code": code_of(self._nodes.kind, ())}, result_of)
        if why := self._nodes.changed():
            raise UnsupportedError(f"{self._nodes.kind.__name__} cannot be explored: {why}")
        return result

    def judge(self, invariant: int, numbers: list[int]) -> str:
        nodes = {at: node_of(number) for at, number in enumerate(numbers, 1) if number}
        return judge_one(self._invariants[invariant], nodes)

    def report(self, text: str) -> dict[str, Any]:
        report = super().report(text)
        error = next((one for words, one in self._nodes.errors.items() if words in report["text"]), None)
        error = error or self._nodes.last_error  # a constructor's
        if report["properties"].get("no-exception") == "violated" and error and error.__traceback__:
            own = error.__traceback__.tb_next  # the first frame is the library's
            report["traceback"] = "".join(traceback.format_exception(type(error), error, own))
            report["text"] += "\n" + report["traceback"].rstrip()
        return report
