"""Copies a live node into the cluster's process, where properties and `Cluster.node` read it.

A constant of the user's code travels by its name, so it keeps its identity, unless the node has changed it.
"""

from __future__ import annotations

import io
import pickle
from typing import Any

from cloudpickle import CloudPickler

from quorate._user.objects.state import fill_object
from quorate._user.objects.value_text import text_of
from quorate._user.protocols.attributes import new_class, own_attributes
from quorate._user.protocols.node import Node


def _known(node: Node) -> dict[str, Any]:
    """A class that a function defines has only its last name in the node's process."""
    known = {"self": node, "self._scripts": node._scripts, "self.random": node.random}
    for path, one in node._scripts.shared.constants.items():
        name = path.rpartition("<locals>.")[2].replace("'", "")
        while name in known:
            name += "'"
        known[name] = one
    return known


class _Writer(CloudPickler):  # type: ignore[misc]
    def __init__(self, file: io.BytesIO, node: Node) -> None:
        super().__init__(file)
        shared = node._scripts.shared
        changed = [met for number, (_, met) in shared.data.items() if shared.differs(number)]
        by_value = {id(one) for met in changed for one in met if not callable(one)}
        self._names = {id(one): name for name, one in _known(node).items() if id(one) not in by_value}

    def persistent_id(self, value: Any) -> str | None:
        return self._names.get(id(value))

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, io.TextIOWrapper):  # cloudpickle would read it
            raise pickle.PicklingError("it holds a file")
        return super().reducer_override(value)


class _Reader(pickle.Unpickler):
    def __init__(self, data: bytes, twin: Node) -> None:
        super().__init__(io.BytesIO(data))
        self._known = _known(twin)

    def persistent_load(self, name: Any) -> Any:
        if name not in self._known:
            raise pickle.UnpicklingError(f"it holds {name}, which this process does not have")
        return self._known[name]


def _pickled(value: Any, node: Node) -> bytes:
    _Writer(file := io.BytesIO(), node).dump(value)
    return file.getvalue()


def packed(node: Node) -> bytes:
    """An attribute that cannot travel, such as a file, is replaced by its text."""
    named = own_attributes(node) | new_class(node) | {"state": node.state, "how": node.how}
    variable = node._scripts.shared.changed()
    lacks = variable and f"it has changed {variable}, which stays in its process; keep state in self"
    try:
        return _pickled((named, lacks), node)
    except Exception:  # a user's class may raise anything
        for name, value in named.items():
            try:
                _pickled(value, node)
            except Exception as error:
                named[name], lacks = text_of(value, node), f"self.{name} stays in its process: {error}"
    return _pickled((named, lacks), node)


def unpack(twin: Node, data: bytes) -> bytes:
    """Fills a new node. Returns why it is incomplete, or nothing."""
    named, lacks = _Reader(data, twin).load()
    object.__setattr__(twin, "__class__", named.pop("__class__", type(twin)))
    fill_object(twin, (named,))
    return str(lacks).encode("utf-8", "replace")
