"""The one way in which a user's code reaches a process that is not forked.

A module travels as its recorded source, which the other process imports, with its settings (settings.py). So
that process runs the code that this one has loaded, whatever the files hold by then. Code that cannot be
imported is copied with its variables instead: that of a script, a notebook or a function's body.
"""

from __future__ import annotations

import importlib
import linecache
import pickle
import sys
import threading
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass
from types import ModuleType
from typing import Any, Literal

from quorate._user.objects.contents import contents
from quorate._user.objects.node_base import NodeBase
from quorate._user.objects.shared_code import Shared
from quorate._user.source.code_hash import hash_of_bytes, sources_of
from quorate._user.source.pickling import is_importable, pickled
from quorate._user.source.project import Home, home_of, is_users, load, member, was_loaded
from quorate._user.source.received import Sources, importing, outdated
from quorate._user.source.saved_settings import literal, path_of
from quorate._user.source.settings import (
    adopt,
    functions_of,
    has_name,
    module_of,
    replaced,
    settings_of,
    value_of,
)
from quorate._user.source.syntax import hash_of_functions, is_unrecorded
from quorate._user.source.unguarded import needing
from quorate.errors import ScriptError

_loading = threading.Lock()  # a worker of Dask has several threads
_confirmed: set[str] = set()  # hashes of a notebook's code; a run may change its variables afterwards


@dataclass
class Parcel:
    """An object, and the code that it needs."""

    contents: bytes
    settings: bytes  # pickled too, because the member of an enum needs its module
    functions: dict[Any, dict[str, str]]
    sources: Sources
    modules: dict[str, Home]  # those that the code reaches
    scripts: list[str]  # those of them that may have experiments (unguarded.py)
    names: list[str]  # of the classes and functions that it needs
    cells: dict[str, Any]  # the entries of linecache that are in no file
    from_main: list[str]  # what travels by name from a script or a notebook
    main_hash: str
    why_by_name: str = ""

    def open(self, adopted: Collection[str] | None = None) -> Any:
        """Returns the object. This process takes the settings with the `adopted` paths; by default all."""
        with _loading:
            linecache.cache.update(self.cells)
            if self.from_main and "__main__" not in self.scripts:
                self._check_main()
            with importing(self.sources, [home.root for home in self.modules.values()]):
                for name in self.scripts:
                    with needing(self.names):
                        sys.modules[name] = load(self.modules[name])
                settings = pickle.loads(self.settings)
                adopt(
                    {key: one for key, one in settings.items() if adopted is None or path_of(key) in adopted}
                )
                what = pickle.loads(self.contents)
                for name in self.modules:  # a handler may import one only later
                    with suppress(ImportError):  # that handler will raise it
                        importlib.import_module(name)
        return what

    def own_values(self) -> dict[str, str]:
        """After `open`: this process's value of each setting that differs from the sender's, by its path."""
        pairs = [
            (key, literal(value_of(key)), literal(one)) for key, one in pickle.loads(self.settings).items()
        ]
        return {path_of(key): own for key, own, sent in pairs if own != sent}

    def replaced(self) -> list[str]:
        """After `open`: the variables in which the sender had another function."""
        return [*replaced(self.functions)]

    def open_whole(self) -> Any:
        """As `open`, but refuses to run another function than the sender has."""
        what = self.open()
        for name in self.replaced():
            raise ScriptError(
                f"{name} was replaced while Python was running, so another process has the original. "
                "Make the change in a subclass or in the file, or in a pool's initializer"
            )
        return what

    def __call__(self, *arguments: Any) -> Any:
        """Calls the object, in the worker of an executor."""
        return self.open_whole()(*arguments)

    def _check_main(self) -> None:
        """The worker's ``__main__`` stays as it is, and so do the modules that it has imported."""
        same = self.main_hash in _confirmed or self.main_hash == _main_hash(self.from_main)
        if not same or outdated(self.sources):
            raise ScriptError(
                f"a worker has another version of {' or '.join(self.from_main)}, which could not be sent by "
                f"value{self.why_by_name}: start new workers"
            )
        _confirmed.add(self.main_hash)


def parcel_of(what: object, copy: Literal["nothing", "scripts", "all"] = "scripts") -> Parcel:
    """`copy` says which of the user's modules are copied."""
    try:
        code, copied = pickled(what, ())[1], set[str]()
    except pickle.PicklingError, AttributeError, TypeError:  # something in it has no name
        if copy == "nothing":
            raise
        code, copied = pickled(what, {"__main__"})[1], {"__main__"}
    kinds = (one for one in code if isinstance(one, type) and issubclass(one, NodeBase))
    protocols = {one.__module__ for one in kinds if NodeBase not in (one, *one.__bases__)}  # not Node
    code = [one for one in code if module_of(one) in protocols or is_users(module_of(one))]
    shared = Shared(code)
    reached = [*code, *(holder for holder, _ in shared.holders.values())]
    named = {module_of(one) for one in reached if has_name(one)}  # local code needs no import of its module
    names = {name for name in named if name in protocols or is_users(name)}
    homes = {name: home for name in sorted(names) if (home := home_of(sys.modules.get(name)))}
    sources = {
        n: sources_of(h.root, h.file, sys.modules[n])
        for n, h in homes.items()
        if not n.startswith("quorate.")
    }
    if copy == "all" or any(map(is_unrecorded, shared.functions())):
        copied |= {*filter(is_users, [*sys.modules])}
    elif copy == "scripts":
        chosen: set[str] = getattr(sys.modules.get("cloudpickle"), "list_registry_pickle_by_value", set)()
        copied |= chosen | {name for name in names if not is_importable(sys.modules.get(name))}

    def is_imported(module: str) -> bool:
        return module in named and not f"{module}.".startswith(tuple(f"{name}." for name in copied))

    from_main = [] if copied else sorted({one.__qualname__ for one in code if module_of(one) == "__main__"})
    settings = {key: one for key, one in settings_of(shared, objects=True).items() if is_imported(key[0])}
    imported = [*filter(is_imported, sources)]
    return Parcel(
        pickled(what, copied)[0],
        pickled(settings, copied)[0],
        {key: one for key, one in functions_of(shared).items() if is_imported(key[0])},
        {name: source for one in imported for name, source in sources[one].items()},
        {name: homes[name] for name in imported},
        [name for name in imported if was_loaded(sys.modules[name])],
        [one.__qualname__ for one in reached if not isinstance(one, ModuleType) and has_name(one)],
        {name: one for name, one in dict(linecache.cache).items() if one[1:2] == (None,)},
        from_main,
        _main_hash(from_main),
    )


def _main_hash(names: list[str]) -> str:
    """For a notebook it depends on addresses. Only a forked worker has them, and the cells."""
    if not names:
        return ""
    shared = Shared([member(sys.modules["__main__"], name) for name in names])
    if home_of(sys.modules["__main__"]):
        return hash_of_functions(shared.functions())
    marks = [
        (hash(getattr(one, "__code__", 0)), [contents(value)[0] for value in variables.values()])
        for one, variables in shared.holders.values()
        if module_of(one) == "__main__"
    ]
    return hash_of_bytes(ascii(marks).encode())
