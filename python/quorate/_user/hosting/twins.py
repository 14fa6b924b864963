"""Copies a live node into the cluster's process, where properties and `Cluster.node` read it.

A class, function or marker of the user's code travels by its name, so both processes mean the same by it.
"""

from __future__ import annotations

import io
import pickle
from typing import Any

from cloudpickle import CloudPickler

from quorate._user.objects.state import attributes, fill_object
from quorate._user.objects.value_text import text_of
from quorate._user.protocols.attributes import new_class, own_attributes
from quorate._user.protocols.node import Node


def _named(name: str) -> Any:
    """Stands for `_Reader.find`."""
    raise pickle.UnpicklingError(f"only the twin of a node can find {name}")


class _Writer(CloudPickler):  # type: ignore[misc]
    def __init__(self, file: io.BytesIO, node: Node) -> None:
        super().__init__(file)
        self._names = {id(one): name for name, one in _known(node).items()}

    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, io.TextIOWrapper):  # cloudpickle would read it
            raise pickle.PicklingError("it holds a file")
        name = self._names.get(id(value))
        return super().reducer_override(value) if name is None else (_named, (name,))


class _Reader(pickle.Unpickler):
    def __init__(self, data: bytes, twin: Node) -> None:
        super().__init__(io.BytesIO(data))
        self.find = _known(twin).__getitem__

    def find_class(self, module: str, name: str) -> Any:
        return self.find if (module, name) == (__name__, "_named") else super().find_class(module, name)


def _known(node: Node) -> dict[str, Any]:
    """A constant that has attributes may have changed in the node's process, so it travels by value."""
    constants = node._scripts.shared.constants.items()
    known = {name: one for name, one in constants if callable(one) or _is_marker(one)}
    return known | {"self": node, "self._scripts": node._scripts, "self.random": node.random}


def _is_marker(value: Any) -> bool:
    kind: Any = type(value)
    return kind.__eq__ is object.__eq__ and not attributes(value)


def _pickled(value: Any, node: Node) -> bytes:
    _Writer(file := io.BytesIO(), node).dump(value)
    return file.getvalue()


def packed(node: Node) -> bytes:
    """An attribute that cannot travel, such as a file, is replaced by its text."""
    named, lacks = own_attributes(node) | new_class(node) | {"state": node.state, "how": node.how}, ""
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
