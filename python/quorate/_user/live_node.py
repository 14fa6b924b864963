"""Runs a user's protocol or machine in a live cluster of processes, where each node is its own interpreter.

The cluster's process packs the class once (`pack`). Each interpreter that it starts, at first and after every
crash, unpacks the class and becomes the node (`main`).

A class of an importable module is sent by name, and the module is imported again. A class of ``__main__`` or
of a notebook is sent by value, with the functions and globals that it uses. That needs cloudpickle:
``pip install cloudpickle``. Reading the source with `inspect` would lose the globals, and running
``__main__`` again would run the whole experiment again.
"""

from __future__ import annotations

import importlib
import io
import linecache
import os
import pickle
import sys
import traceback
from collections import ChainMap
from collections.abc import Callable
from types import CodeType, ModuleType
from typing import Any

from quorate._bridge.ffi import encode, ffi, lib
from quorate._system.interpreter import OPTIMIZED, interpreter
from quorate._user.callbacks import explain
from quorate._user.project import home_of, load, was_loaded
from quorate._user.saved_settings import own_values, to_send
from quorate._user.state import CACHE, parts_of
from quorate._user.unguarded import unguarded
from quorate.errors import UnsupportedError, UsageError

_CARGO = "/proc/self/fd/7"


class Launch:
    """What a cluster needs to start a node's interpreter: a command line, and the packed class."""

    def __init__(self, kind: Callable[..., Any]) -> None:
        if not sys.executable:
            raise UnsupportedError(
                "a live cluster of your own code starts Python for each node, but sys.executable is empty"
            )
        words = interpreter(__name__, "-u", *OPTIMIZED)
        self._words = [ffi.new("char[]", encode(word)) for word in words]
        self.argv = ffi.new("char *[]", [*self._words, ffi.NULL])
        module = sys.modules.get(getattr(kind, "__module__", ""))
        home = home_of(module) if was_loaded(module) and _importable(module) else None
        cargo = {"home": home, "class": pack(kind), "lines": _lines(kind), "settings": to_send([kind])}
        self.bytes = pickle.dumps(cargo)
        self.cargo = ffi.from_buffer("uint8_t[]", self.bytes)


def pack(kind: Callable[..., Any]) -> bytes:
    """Pickles a class, or a factory of machines, for another interpreter."""
    home, name = getattr(kind, "__module__", "__main__"), getattr(kind, "__qualname__", type(kind).__name__)
    module, short_name = sys.modules.get(home), name.rpartition(".")[2]
    importable = name.isidentifier() and getattr(module, name, None) is kind and _importable(module)
    if importable:
        return pickle.dumps(kind)
    try:
        import cloudpickle
    except ImportError:
        raise UnsupportedError(
            f"the class {short_name} of {home} cannot be imported by the interpreters of a "
            "live cluster's nodes: put it into a module, or install the package that sends it: "
            'pip install "quorate[live]"'
        ) from None
    by_value = module is not None and module.__name__ != "__main__" and not _importable(module)
    if by_value:
        cloudpickle.register_pickle_by_value(module)
    try:
        return pack_by_value(cloudpickle.CloudPickler, kind)
    except Exception as error:
        raise UsageError(
            f"the class {short_name} cannot be handed to the interpreters of a live cluster: {error}; "
            "put it into a module"
        ) from error
    finally:
        if by_value:
            cloudpickle.unregister_pickle_by_value(module)


def pack_by_value(pickler: Any, kind: object) -> bytes:
    """Pickles by value, and keeps the file names for tracebacks, which some versions of cloudpickle drop."""
    reduce = pickler.dispatch_table[CodeType]

    def with_file(code: CodeType) -> Any:
        make, args = reduce(code)
        return make, tuple(code.co_filename if arg == "<dynamic-code>" else arg for arg in args)

    def override(self: Any, one: object) -> Any:
        """cloudpickle refuses the module quorate, and sends only the name of a function with a cache."""
        if type(one) is CACHE and not _importable(sys.modules.get(one.__module__)):
            return parts_of(one)[:2]
        if isinstance(one, ModuleType) and type(one) is not ModuleType:
            return importlib.import_module, (one.__name__,)
        return pickler.reducer_override(self, one)

    file = io.BytesIO()
    table = ChainMap({CodeType: with_file}, pickler.dispatch_table)
    type("Packer", (pickler,), {"dispatch_table": table, "reducer_override": override})(file).dump(kind)
    return file.getvalue()


def _importable(module: ModuleType | None) -> bool:
    """Whether another interpreter with the same path finds the same file under its name."""
    if module is None or module.__name__ == "__main__" or module in unguarded:
        return False
    parent = module.__name__.rpartition(".")[0]
    if parent and not _importable(sys.modules.get(parent)):
        return False
    places = getattr(sys.modules[parent], "__path__", None) if parent else None
    for finder in sys.meta_path:
        spec = finder.find_spec(module.__name__, places)
        if spec is not None:
            return spec.origin == getattr(module, "__file__", None)
    return False


def _lines(kind: Callable[..., Any]) -> dict[str, list[str]]:
    """The source lines of its handlers that are in no file (a notebook's cells), for tracebacks."""
    found = {}
    for value in [kind, *getattr(kind, "__dict__", {}).values()]:
        code = getattr(value, "__code__", None)
        name = getattr(code, "co_filename", "")
        if name and not os.path.exists(name):
            found[name] = linecache.getlines(name)
    return found


def _unpack() -> Any:
    with open(_CARGO, "rb") as file:
        cargo = pickle.load(file)
    for name, lines in cargo["lines"].items():
        linecache.cache[name] = (sum(map(len, lines)), None, lines, name)
    if cargo["home"]:  # as the cluster's process has done it
        load(cargo["home"])
    kind = pickle.loads(cargo["class"])
    if names := own_values(cargo["settings"], [kind]):  # they stay: a node may have computed its own
        print(
            f"quorate: warning: a live node has imported your code again, and has other values of "
            f"{', '.join(names)}. To change them, edit the file or read an environment variable there",
            file=sys.stderr,
        )
    return kind


def main() -> None:
    """Runs this interpreter as a node, until the cluster's process ends it."""
    from quorate._user.machine import Machines
    from quorate._user.scripts import Scripts, is_script

    try:
        kind = _unpack()
        own = Scripts(kind) if is_script(kind) else Machines(kind)
        if isinstance(own, Machines):
            own.watched()
    except BaseException as error:
        lib.qrt_node_traceback(encode("".join(traceback.format_exception(error))))
        lib.qrt_node_fail(encode(explain("loading the class", error)))
        os._exit(1)
    own.apart = True
    os._exit((lib.qrt_node_main if isinstance(own, Scripts) else lib.qrt_node_machine)(own.struct))
