"""The settings (settings.py) in a run file: ``{"vote:Vote.eager": "True", "vote:LIMITS": "{'n': 3}"}``.

Each value is a Python expression. A value for which the file has no room is "#" and its hash. A string
that looks like a password is ``hidden``, and a replay takes the present one.
"""

from __future__ import annotations

import ast
import enum
import json
import sys
import warnings
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import reduce
from operator import getitem
from types import FunctionType, ModuleType
from typing import Any

from quorate._bridge.ffi import lib
from quorate._user.code_hash import hash_of_bytes
from quorate._user.project import home_of, member
from quorate._user.settings import ATOMS, has_name, module_of, settings_of
from quorate._user.shared_code import Shared
from quorate.errors import ParseError, ScriptError

Change = tuple[Any, str, Any]  # a module or a class, the name of its variable, and a value or _ABSENT

_ABSENT = object()
_MORE = "..."  # a name that stands for the settings for which not even a hash has room
_NAMED_MAX = 5  # settings in a warning


def _path(module: str, *names: str) -> str:
    """A script has the name under which a replay loads it."""
    home = home_of(sys.modules.get(module)) if module == "__main__" else None
    return f"{home.module if home else module}:{'.'.join(filter(None, names))}"


def _is_secret(name: str, value: Any) -> bool:
    if not isinstance(value, str | bytes) or isinstance(value, enum.Enum):
        return False
    data = value.encode("utf-8", "replace") if isinstance(value, str) else value
    return bool(lib.qrt_is_secret(ascii(name).encode(), data.replace(b"\0", b" ")))


def _written(value: Any, name: str, hide: bool) -> str:
    """A literal, with a call such as ``new('fractions:Fraction', '1/3')`` for each value that has none."""
    kind = type(value)
    if hide and _is_secret(name, value):
        return "hidden"
    if kind is dict:
        pairs = ((_written(key, "", hide), one) for key, one in value.items())
        return "{" + ", ".join(f"{key}: {_written(one, name + key, hide)}" for key, one in pairs) + "}"
    if kind in (list, tuple):
        items = ", ".join(_written(one, name, hide) for one in value)
        return f"[{items}]" if kind is list else f"({items}{',' * (len(value) == 1)})"
    if kind is int and value.bit_length() > 64:
        return hex(value)  # Python limits the number of decimal digits
    if value is None or kind in (bool, int, str, bytes) or (kind is float and value - value == 0):
        return ascii(value)
    if kind in (set, frozenset):
        argument = f"[{', '.join(sorted(_written(one, name, hide) for one in value))}]"
    elif isinstance(value, enum.Enum):
        argument = ascii(value.value if isinstance(value, enum.Flag) else value.name)
    else:
        argument = ascii(bytes(value) if isinstance(value, bytes) else str(value))
    return f"new({_path(kind.__module__, kind.__qualname__)!a}, {argument})"


def _read(node: Any, *place: Any) -> Any:
    """`place`: a container, and the keys that lead from it to the present value."""
    if isinstance(node, ast.Name) and node.id == "hidden":
        if not _is_secret(str(place[1:]), present := reduce(getitem, place)):  # then it has changed
            raise TypeError(node.id)
        return present
    if isinstance(node, ast.Dict):
        pairs = zip(map(_read, node.keys), node.values, strict=True)
        return {key: _read(one, *place, key) for key, one in pairs}
    if isinstance(node, ast.List | ast.Tuple):
        items = [_read(one, *place, at) for at, one in enumerate(node.elts)]
        return items if isinstance(node, ast.List) else tuple(items)
    if not isinstance(node, ast.Call):
        return ast.literal_eval(node)
    path, argument = map(_read, node.args)
    module, _, name = path.partition(":")
    kind: Any = member(sys.modules["__main__" if path == _path("__main__", name) else module], name)
    if not issubclass(kind, (*ATOMS, set, frozenset)):
        raise TypeError(path)
    return kind[argument] if issubclass(kind, enum.Enum) and isinstance(argument, str) else kind(argument)


def _texts(shared: Shared, hide: bool) -> dict[str, str]:
    texts = {}
    for (module, owner, name), value in settings_of(shared).items():
        in_class = isinstance(member(sys.modules.get(module), owner), type)
        texts[_path(module, owner if in_class else "", name)] = _written(value, name, hide)
    return dict(sorted(texts.items()))


def _hashed(text: str) -> str:
    return "#" + hash_of_bytes(text.encode())


def to_save(code: Iterable[Any], room: int) -> dict[str, str]:
    """The settings of this code, in at most `room` bytes of JSON. The shortest values get room first."""
    texts = _texts(Shared(code), hide=True)
    saved: dict[str, str] = {}
    for path, text in texts.items():
        short = min(text, _hashed(text), key=len)
        if (room := room - len(json.dumps({path: short}))) < 0:
            return {**saved, _MORE: ""}
        saved[path] = short
    for path in sorted(texts, key=lambda one: len(texts[one])):
        if (room := room - len(json.dumps(texts[path])) + len(json.dumps(saved[path]))) >= 0:
            saved[path] = texts[path]
    return saved


def _holders(shared: Shared) -> dict[str, Any]:
    """The user's modules and classes that the code reaches, by their paths."""
    found = {}
    for one, _ in shared.holders.values():
        if isinstance(one, FunctionType):
            one = sys.modules.get(one.__globals__.get("__name__", ""))
        if isinstance(one, ModuleType | type) and has_name(one) and shared.is_own(module_of(one)):
            found[_path(module_of(one), one.__qualname__ if isinstance(one, type) else "")] = one
    return found


def _differing(saved: dict[str, str], shared: Shared, hide: bool) -> Iterator[tuple[str, Any, str, str]]:
    """Yields the path, the holder, the name and the present text of each setting that had another value."""
    texts, holders = _texts(shared, hide), _holders(shared)
    for path in sorted({*saved, *texts}):
        module, _, rest = path.partition(":")
        owner, _, name = rest.rpartition(".")
        holder, text = holders.get(f"{module}:{owner}"), texts.get(path, "")
        if path in saved:
            differs = saved[path] not in (text, _hashed(text))
        else:  # a class may have inherited the value then
            differs = _MORE not in saved and any(hasattr(b, name) for b in getattr(holder, "__bases__", ()))
        if holder is not None and differs:
            yield path, holder, name, text


def to_send(code: Iterable[Any]) -> dict[str, str]:
    """All settings of this code, for a process that imports it again."""
    return _texts(Shared(code), hide=False)


def own_values(sent: dict[str, str], code: Iterable[Any]) -> dict[str, str]:
    """This process's text for each of those settings that has another value here."""
    return {path: text for path, _, _, text in _differing({**sent, _MORE: ""}, Shared(code), hide=False)}


def take(sent: dict[str, str], code: Iterable[Any]) -> None:
    """Gives this process those settings."""
    for path, holder, name, _ in _differing({**sent, _MORE: ""}, Shared(code), hide=False):
        if not (change := _change(holder, name, sent[path])):
            raise ScriptError(f"it cannot receive your value of {path}: assign that value in the file")
        _assign([change])


def to_restore(saved: Any, code: Iterable[Any], changed: str) -> tuple[list[Change], bool]:
    """The changes that give the code its saved settings, unless a part of it has `changed`, such as its
    "protocol"; and whether a setting still differs then. Warns of each setting that differs."""
    if not isinstance(saved, dict) or not all(isinstance(text, str) for text in saved.values()):
        raise ParseError('the run file\'s "settings" must be an object of strings')
    changes, restored, left = [], [], []
    for path, holder, name, text in _differing(saved, Shared(code), hide=True):
        words = f"{path.partition(':')[2]} was {_shown(saved.get(path, ''))} and is {_shown(text)}"
        in_file = home_of(sys.modules.get(module_of(holder)))  # a notebook has no hash
        if not changed and in_file and (change := _change(holder, name, saved.get(path))):
            changes.append(change)
            restored.append(words)
        else:
            left.append(words)
    why = f"the {changed} has" if changed else "settings have"
    for which, named in ("saved", restored), ("present", left):
        if named:
            more = f"; and {len(named) - _NAMED_MAX} more" * (len(named) > _NAMED_MAX)
            told = f"{why} changed since this run was saved, and the replay uses the {which} values"
            warnings.warn(f"{told}: {'; '.join(named[:_NAMED_MAX])}{more}", stacklevel=2)
    return changes, bool(left)


def _change(holder: Any, name: str, text: str | None) -> Change | None:
    try:
        value = _ABSENT if text is None else _read(ast.parse(text, mode="eval").body, vars(holder), name)
        return holder, name, value
    except Exception:  # it is a hash, its password is missing, or its class refuses it
        return None


def _shown(text: str) -> str:
    if text.startswith("#"):
        return "too large to save"
    return text[:60] + "..." * (len(text) > 60) or "not set"


@contextmanager
def applied(changes: Sequence[Change]) -> Iterator[None]:
    """The variables have these values within the block, and their own afterwards."""
    before = [(holder, name, vars(holder).get(name, _ABSENT)) for holder, name, _ in changes]
    try:
        _assign(changes)
        yield
    finally:
        _assign(before)


def _assign(changes: Sequence[Change]) -> None:
    for holder, name, value in changes:
        if value is not _ABSENT:
            setattr(holder, name, value)
        elif name in vars(holder):
            delattr(holder, name)
