"""The attributes of a user's node are its state: this copies, compares and describes them."""

from __future__ import annotations

import copy
from types import BuiltinMethodType, CellType, FunctionType, ModuleType
from typing import Any

from quorate import plain
from quorate._user.canonical import Form, attributes
from quorate._user.node import Node

_LIBRARY = {"_scripts", "_x"}  # the library's own, which are not part of a node's state


def own_attributes(node: Node) -> dict[str, Any]:
    """The attributes that the user's code has made, and ``state``."""
    return {name: value for name, value in attributes(node).items() if name not in Node.__slots__}


def form_of(node: Node, form: Form | None = None) -> bytes:
    """The node's whole state, canonical. Raises TypeError, naming the attribute, if that hides its state."""
    form, parts = form or Form([node]), []
    for name, value in sorted(attributes(node).items()):
        try:
            parts += [] if name in _LIBRARY else [name, form.of(value)]
        except TypeError as error:
            raise TypeError(f"self.{name} of n{node.id} holds {error}; keep data there") from None
        except RecursionError:
            raise TypeError(f"self.{name} of n{node.id} is nested too deeply to be compared") from None
    return "\n".join(parts).encode("utf-8", "surrogatepass")


def plain_state(node: Node) -> bytes:
    """``self.state`` as plain data. Raises TypeError or ValueError, naming the place, if it is not."""
    plain.explain(node.state, "self.state", tuples=False)
    return plain.encode(node.state, "self.state")


def save(node: Node) -> bytes:
    """What a fingerprint hashes. A node with only a plain ``self.state`` has the same bytes in Lua."""
    try:
        return plain_state(node) if own_attributes(node).keys() == {"state"} else form_of(node)
    except (TypeError, ValueError):
        return form_of(node)


def copy_node(node: Node, original: Node) -> None:
    """Gives a new node a deep copy of the attributes of another. Raises TypeError as `form_of` does."""
    form = Form([original])
    form_of(original, form)
    memo: dict[int, Any] = {id(original): node, id(original.random): node.random}
    memo[id(original._scripts)] = node._scripts
    _copy_functions(form.objects(), memo)
    vars(node).clear()
    for name, value in attributes(original).items():
        try:
            object.__setattr__(node, name, _copy(value, memo))
        except Exception as error:
            raise TypeError(f"self.{name} of n{node.id} cannot be copied: {error}; keep data there") from None


def _copy(value: Any, memo: dict[int, Any]) -> Any:
    return value if isinstance(value, ModuleType) else copy.deepcopy(value, memo)


def _copy_functions(objects: list[Any], memo: dict[int, Any]) -> None:
    """`deepcopy` shares functions, but a closure or a method such as ``items.append`` holds state."""
    cells = [one for one in objects if isinstance(one, CellType)]
    functions = [one for one in objects if isinstance(one, FunctionType)]
    memo.update((id(cell), CellType()) for cell in cells)
    for one in functions:
        closure = one.__closure__ and tuple(memo[id(cell)] for cell in one.__closure__)
        memo[id(one)] = FunctionType(one.__code__, one.__globals__, one.__name__, None, closure)
        memo[id(one)].__qualname__, memo[id(one)].__module__ = one.__qualname__, one.__module__
    for one in objects:
        if isinstance(one, BuiltinMethodType) and not isinstance(one.__self__, ModuleType | type | None):
            memo[id(one)] = getattr(_copy(one.__self__, memo), one.__name__)
    for one in functions:
        for name in ("__defaults__", "__kwdefaults__", "__dict__"):
            setattr(memo[id(one)], name, _copy(getattr(one, name), memo))
    for cell in cells:
        if cell != CellType():
            memo[id(cell)].cell_contents = _copy(cell.cell_contents, memo)


def shown(node: Node, value: Any) -> Any:
    """A copy of one of the node's values for its user; its text, if it cannot be copied."""
    try:
        return copy.deepcopy(value, {id(node): node, id(node.random): node.random})
    except Exception:
        return _text(value)


def _text(value: Any) -> str:
    try:
        if type(value) in (set, frozenset) and value:  # in the same order in every process
            return "{" + ", ".join(sorted(map(repr, value), key=lambda text: (len(text), text))) + "}"
        kind: Any = type(value)
        return Form(for_people=True).of(value) if kind.__repr__ is object.__repr__ else repr(value)
    except Exception:
        return f"<{type(value).__name__}>"


def described(node: Node) -> bytes:
    """The attributes as `qrt_extension.attributes` gives them."""
    named = own_attributes(node)
    state = named.pop("state", None)
    if type(state) is dict:
        named.update((f"state.{key}", value) for key, value in state.items())
    texts = [text.replace("\0", " ") for name, value in named.items() for text in (name, _text(value))]
    return "".join(text + "\0" for text in texts).encode("utf-8", "replace")
