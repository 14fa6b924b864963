"""Work for the worker of an executor, which may hold an older version of the user's code.

Code of modules travels by name, with its hash. A worker with another hash loads the files again, or refuses.
Code of a script or a notebook travels by value. Without cloudpickle it travels by name too.
What travels by name takes its settings along: see settings.py.
"""

from __future__ import annotations

import io
import linecache
import pickle
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType
from typing import Any

from quorate._user.code_hash import hash_of_bytes, imported_for, kept_source, read_source
from quorate._user.contents import contents, is_installed
from quorate._user.live_node import pack_by_value
from quorate._user.node import Node
from quorate._user.project import Home, enter, forget, home_of, load, member
from quorate._user.settings import Variable, adopt, functions_of, has_name, module_of, replaced, settings_of
from quorate._user.shared_code import Shared
from quorate._user.state import HOLDERS
from quorate._user.unguarded import unguarded
from quorate.errors import ScriptError

_loading = threading.Lock()  # a worker of Dask has several threads
_confirmed: set[str] = set()  # hashes of a notebook's code; a run may change its variables afterwards


@dataclass
class Parcel:
    """A call, and the code that it needs."""

    call: bytes
    settings: bytes  # pickled too, because the member of an enum needs its module
    modules: dict[str, tuple[Home, str]]  # by name, each with its hash
    cells: dict[str, Any]  # the entries of linecache that are in no file
    from_main: list[str]  # what travels by name from a script or a notebook
    main_hash: str

    def __call__(self) -> Any:
        with _loading:
            linecache.cache.update(self.cells)
            if self.from_main:
                self._check_main()  # it would keep the old modules
            else:
                self._renew()
            self._check_modules()
            settings, functions = pickle.loads(self.settings)
            adopt(settings)
            call = pickle.loads(self.call)
            self._check_modules()  # on another machine, pickle has found them
            for name in replaced(functions):
                raise ScriptError(
                    f"{name} was replaced while Python was running, so a worker has another function there. "
                    "Make the change in a subclass or in the file, or in the pool's initializer"
                )
        try:
            return call()
        finally:
            self._differing()  # hashes what handlers have imported

    def _differing(self) -> list[str]:
        held = {name: home_of(sys.modules.get(name)) for name in self.modules}
        return [n for n, home in held.items() if home and home.hash(sys.modules[n]) != self.modules[n][1]]

    def _renew(self) -> None:
        """Loads the modules whose files are the right ones. A module that was never hashed may be old."""
        homes = {name: home_of(sys.modules.get(name)) or home for name, (home, _) in self.modules.items()}
        right = [home for n, home in homes.items() if (home.module, home.hash()) == (n, self.modules[n][1])]
        held = [one for home in right for one in imported_for(home.root, home.file)]
        if any(kept_source(one) != read_source(Path(str(one.__file__))) for one in held):
            hashed = [
                one for one in list(sys.modules.values()) if type(one) is ModuleType and kept_source(one)
            ]
            forget(held + hashed)  # the code of earlier work may use the old modules too
        missing = [home for home in right if home.module not in sys.modules]
        for home in missing:
            enter(home.root)  # they may import each other
        for home in missing:
            load(home, as_is=True)

    def _check_modules(self) -> None:
        for name in self._differing():
            raise ScriptError(
                f"a worker has another version of {name}, or of a module that it imports. If you have edited "
                "these files, reload them here; otherwise copy them to the workers, and restart the workers"
            )

    def _check_main(self) -> None:
        if self.main_hash not in _confirmed and self.main_hash != _notebook_hash(self.from_main):
            raise ScriptError(
                f"a worker has another version of {' or '.join(self.from_main)}, which could not be sent by "
                "value: start new workers, or pip install cloudpickle"
            )
        _confirmed.add(self.main_hash)


def parcel_of(call: Callable[[], Any], by_name: bool = False) -> Parcel:
    """Pickles a call, and notes the classes, functions and modules that are in it."""
    code: list[Any] = []

    def noting(pickler: type) -> Any:
        def persistent_id(_: object, one: object) -> None:
            if isinstance(one, HOLDERS):
                code.extend(one.__mro__ if isinstance(one, type) else [one])

        return type("Noting", (pickler,), {"persistent_id": persistent_id})

    data, settings, from_main = b"", b"", []
    with suppress(Exception):  # cloudpickle is missing, or the code uses a file or a lock
        import cloudpickle

        for script in [one for one in unguarded if sys.modules.get(one.__name__) is one]:
            cloudpickle.register_pickle_by_value(script)
        data = pack_by_value(noting(cloudpickle.CloudPickler), call)
        by_value = tuple(f"{name}." for name in cloudpickle.list_registry_pickle_by_value())
        found = ({}, {}) if by_name else _settings_of(code, ("__main__.", *by_value))
        settings = pack_by_value(cloudpickle.CloudPickler, found)
        code[:] = [one for one in code if has_name(one) and not f"{module_of(one)}.".startswith(by_value)]
    if not settings or (by_name and home_of(sys.modules["__main__"])):
        code.clear()
        noting(pickle.Pickler)(file := io.BytesIO()).dump(call)
        data, settings = file.getvalue(), pickle.dumps(({}, {}) if by_name else _settings_of(code, ()))
        from_main = sorted({one.__qualname__ for one in code if module_of(one) == "__main__"})
        code += _reached(from_main)
    cells = {name: one for name, one in dict(linecache.cache).items() if one[1:2] == (None,)}
    return Parcel(data, settings, _modules_of(code), cells, from_main, _notebook_hash(from_main))


def _settings_of(code: list[Any], copied: tuple[str, ...]) -> tuple[dict[Variable, Any], ...]:
    """The settings, and the functions. Modules that are `copied` take their variables along."""
    own = {"__main__", *_modules_of(code)}
    shared = Shared(one for one in code if module_of(one) in own)
    return tuple(
        {key: value for key, value in found.items() if not f"{key[0]}.".startswith(copied)}
        for found in (settings_of(shared, objects=True), functions_of(shared))
    )


def _modules_of(code: list[Any]) -> dict[str, tuple[Home, str]]:
    """An installed module is a library, unless it has a protocol."""
    protocols = {one.__module__ for one in code if isinstance(one, type) and issubclass(one, Node)}
    found = {}
    for name in sorted({*map(module_of, code)}):
        top, module = name.partition(".")[0], sys.modules.get(name)
        home = None if top in ("quorate", "__main__", *sys.stdlib_module_names) else home_of(module)
        if (
            home
            and home.file.suffix == ".py"
            and (name in protocols or not is_installed(str(home.root / top)))
        ):
            found[name] = home, home.hash(module)
    return found


def _reached(names: list[str]) -> dict[Any, dict[Any, Any]]:
    """The code that these members of ``__main__`` reach, with its variables."""
    return dict(Shared([member(sys.modules["__main__"], name) for name in names]).holders.values())


def _notebook_hash(names: list[str]) -> str:
    """It depends on addresses. They stay the same in a forked worker, and no other worker has the cells."""
    if not names or home_of(sys.modules["__main__"]):
        return ""
    marks = [
        (hash(getattr(one, "__code__", 0)), [contents(value)[0] for value in variables.values()])
        for one, variables in _reached(names).items()
        if module_of(one) == "__main__"
    ]
    return hash_of_bytes(ascii(marks).encode())
