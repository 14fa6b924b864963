"""The attributes of a user's node are its state: this copies, compares and describes them."""

from __future__ import annotations

from contextlib import suppress
from functools import singledispatch
from typing import Any

from quorate import plain
from quorate._bridge.ffi import MESSAGE_MAX, plain_encode
from quorate._user.objects import caches
from quorate._user.objects.canonical import Form, copied, data_of_class
from quorate._user.objects.randomness import NodeRandom
from quorate._user.objects.shared_code import Shared
from quorate._user.objects.state import CACHE, NotStateError, Parts, attributes, fill_object
from quorate._user.objects.state_bytes import glance
from quorate._user.objects.value_text import text_of
from quorate._user.protocols.node import Node

_LIBRARY = {"__made_as__", "_scripts", "_x"}  # the library's own, which are not part of a node's state
_PARTS_MAX = 1000  # a larger dict in self.state is shown as one value, and not key by key


def own_attributes(node: Node) -> dict[str, Any]:
    """The attributes that the user's code has made, and ``state``."""
    return {name: value for name, value in attributes(node).items() if name not in Node.__slots__}


def new_class(node: Node) -> dict[str, Any]:
    """The node's class as one more attribute, if the node has changed it."""
    return {} if type(node) is node.__made_as__ else {"__class__": type(node)}


def form_of(node: Node, form: Form | None = None) -> bytes:
    """The node's whole state, canonical. Raises TypeError, naming the attribute, if that hides its state."""
    form, parts = form or Form([node], node._scripts.shared), []
    for name, value in sorted((attributes(node) | new_class(node)).items()):
        try:
            parts += [] if name in _LIBRARY else [name, form.of(value)]
        except NotStateError as error:
            path = Form([node], node._scripts.shared).path_in(value)
            where = path and f", at self.{name}{path}"
            raise TypeError(f"self.{name} of n{node.id} holds {error}{where}; keep data there") from None
        except RecursionError:
            raise TypeError(f"self.{name} of n{node.id} is nested too deeply to be compared") from None
    return "\n".join(parts).encode("utf-8", "surrogatepass")


def save(node: Node) -> bytes:
    """What a fingerprint hashes. A node with only a plain ``self.state`` has the same bytes in Lua."""
    named = own_attributes(node) | new_class(node)
    with suppress(TypeError, ValueError, OverflowError, RecursionError):
        # Plain data repeats its shared parts, so it suits only a small state.
        if named.keys() == {"state"} and len(data := plain_encode(node.state, MESSAGE_MAX)) <= MESSAGE_MAX:
            plain.explain(node.state, "self.state", tuples=False)
            return data
    return form_of(node)


def _copy(value: Any, original: Node, node: Node, entries: list[caches.Entry] | None = None) -> Any:
    """`entries` gets those of the caches that belong to the value. They are not copied."""
    shared: Shared = node._scripts.shared

    def describe(one: Any) -> str | Parts | None:
        for name, data in data_of_class(one, shared) if isinstance(one, type) else ():
            if type(data).__hash__ is None and not shared.knows(data):
                raise NotStateError(f"a copy would share {one.__name__}.{name}, as it shares all classes")
        parts = shared.describe(one)
        if entries is not None and type(one) is CACHE and isinstance(parts, Parts):
            entries.extend(caches.entries_of(one))
        return "" if one is caches.KEYWORDS else parts

    replaced = {id(original): node, id(vars(original)): vars(node), id(original._scripts): node._scripts}
    if isinstance(original.random, NodeRandom):  # else the user has put other data there
        replaced[id(original.random)] = node.random
    if entries is None or not shared.caches:
        return copied(value, describe, replaced, shared)
    made = copied(value, describe, replaced, shared, met := set[int]())
    entries += [one for one in caches.entries_of_objects(shared) if id(one.key[0]) in met]
    return made


def _fill(node: Node, copies: dict[str, Any]) -> None:
    object.__setattr__(node, "__class__", copies.pop("__class__", node.__made_as__))
    vars(node).clear()
    fill_object(node, (copies,))


def _fill_with_entries(
    node: Node, original: Node, named: dict[str, Any], entries: list[caches.Entry]
) -> bool:
    """Copies the attributes and the entries together, since they may share objects. False: that has failed,
    or a cached function has changed the node."""
    try:
        copies, new_entries = _copy((named, entries), original, node)
    except Exception:  # a result may be anything
        return False
    _fill(node, copies)
    before = glance(node)
    caches.put(new_entries, entries, node._scripts.shared)
    return glance(node) == before


@singledispatch
def copy_node(node: Node, original: Node) -> None:
    """Gives a new node a copy of the attributes of another. Raises TypeError as `form_of` does."""
    named = attributes(original) | new_class(original)
    del named["__made_as__"]
    entries: list[caches.Entry] | None = [] if caches.are_kept() else None
    try:
        copies = _copy(named, original, node, entries)
    except Exception as error:  # a user's class may raise anything
        form_of(original)
        for name, value in named.items():
            with suppress(Exception):
                _copy(value, original, node)
                continue
            raise TypeError(f"self.{name} of n{node.id} cannot be copied: {error}; keep data there") from None
        raise
    if entries:
        if _fill_with_entries(node, original, named, entries):
            return
        caches.note_lost(entries)
    _fill(node, copies)


def shown(node: Node, value: Any) -> Any:
    """A copy of one of the node's values for its user; its text, if it cannot be copied."""
    try:
        return _copy(value, node, node)
    except Exception:
        return text_of(value, node)


def described(node: Node, by_fields: bool = False) -> bytes:
    """The attributes as `qrt_extension.attributes` gives them."""
    named = own_attributes(node) | new_class(node)
    state = named.pop("state", None)
    if type(state) is dict and (by_fields or len(state) <= _PARTS_MAX):
        keys = (key if type(key) is str else text_of(key, node, by_fields) for key in state)
        named.update((f"state.{key}", value) for key, value in zip(keys, state.values(), strict=True))
    elif by_fields and state is not None:
        named["state"] = state
    texts = [text for name, value in named.items() for text in (name, text_of(value, node, by_fields))]
    return "".join(text.replace("\0", " ") + "\0" for text in texts).encode("utf-8", "replace")
