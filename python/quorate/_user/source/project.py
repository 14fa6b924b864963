"""Where a user's code is, and how it is loaded: by an import root and a module's name, as pytest does it.

The root of an imported class is the entry of sys.path from which its module came. That of `pkg.module:Class`
is the current directory, or else where the package is installed. That of a file is the first directory
upwards without __init__.py, unless the file's imports need another.
"""

from __future__ import annotations

import functools
import importlib
import importlib.util
import os
import sys
from collections.abc import Iterable
from contextlib import nullcontext, redirect_stdout
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from quorate._bridge.ffi import checked_path
from quorate._user.objects.contents import is_installed
from quorate._user.source.code_hash import (
    code_hash,
    imported_for,
    imported_names,
    is_from,
    keep_source,
    kept_source,
    read_source,
    received,
)
from quorate._user.source.imports import files_of, module_name
from quorate._user.source.unguarded import aside, error_in, stopped_too_early
from quorate.errors import ArgumentError

_LOADED_HERE = "__quorate_loaded__"  # an attribute of such modules: the home from which it was loaded
_STAY = ("quorate", "__main__", "__mp_main__")  # never forgotten
_TEACHING = ("quorate.textbook.", "quorate.museum.")  # users change the settings of these too
_STANDARD = os.path.dirname(os.__file__) + os.sep
_roots: set[str] = set()  # that were put into sys.path here


class Home(NamedTuple):
    """Where a module is. Its name does not always give the file, which may be called RAFT.PY."""

    root: Path
    module: str
    file: Path

    def hash(self, module: ModuleType | None = None) -> str:
        return code_hash(self.root, self.file, module)


def home_of_file(path: str | Path, module: str = "") -> Home:
    """If the file was imported as `module`, its root is the entry of ``sys.path`` from which it came."""
    file = Path(os.path.abspath(path))
    root = next((one for one in file.parents if module_name(file, one) == module), None) or _root_of(file)
    return Home(root, module_name(file, root), file)


def home_of(module: object) -> Home | None:
    """None for a module without a file of source, such as a notebook."""
    file = getattr(module, "__file__", None)
    if not isinstance(file, str) or not isinstance(module, ModuleType):
        return None
    if "marimo" in sys.modules and "__builtin__" in vars(module):  # an import of its file would run no cell
        return None
    name, source = getattr(getattr(module, "__spec__", None), "name", ""), kept_source(module)
    if source is not None:
        return _recorded_home(os.path.abspath(file), name, source)
    return home_of_file(file, name) if os.path.isfile(file) else None


def home_in_runs(module: object) -> Home | None:
    """The home that run files name. A module keeps its name there, even if it had to be loaded under another
    one, because a second version of its package was imported.
    """
    return getattr(module, "__dict__", {}).get(_LOADED_HERE) or home_of(module)


@functools.cache
def _recorded_home(file: str, module: str, source: bytes) -> Home:
    """The root of a script depends on the files around it, which may change after it was loaded."""
    return home_of_file(file, module)


def home_of_name(module: str, roots: Iterable[str | Path]) -> Home | None:
    """Looks for a module below each root."""
    for root in (Path(os.path.abspath(one)) for one in roots):
        for file in files_of(module, root, root):
            if module_name(file, root) == module:
                return Home(root, module, file)
    return None


def other_version(home: Home) -> Home | None:
    """The same module with other code, in the current folder or in the user's part of ``sys.path``."""
    if home.module.partition(".")[0] in sys.stdlib_module_names:
        return None
    found = (home_of_name(home.module, [root]) for root in ["", *sys.path] if root not in _roots)
    return next((one for one in found if one and one.file != home.file and one.hash() != home.hash()), None)


def copy_near(home: Home, folder: Path) -> Path | None:
    """The same file with other code, in a copy of its project that has this folder."""
    for top in (folder, *folder.parents):
        for depth in range(1, len(home.file.parts)):
            file = top.joinpath(*home.file.parts[depth:])
            if os.path.isfile(file) and (other := home_of_file(file, home.module)).module == home.module:
                return file if other.hash() != home.hash() else None
        if home.file.is_relative_to(top):
            break
    return None


def _root_of(file: Path) -> Path:
    """The first folder upwards without __init__.py, unless the file's imports need another root: that of
    src/raft.py is src if it imports `util`, and above src if it imports `src.util` or `.util`.
    """
    names = imported_names(read_source(file))
    packages = [
        folder
        for folder in file.parents[:-1]
        if any(one.startswith(f"{folder.name}.") and home_of_name(one, [folder.parent]) for one in names)
    ]
    others = {"", *sys.stdlib_module_names, *(folder.name for folder in packages)}
    bare = [one for one in names if one.partition(".")[0] not in others]
    if "." in file.stem or any({*files_of(one, file.parent, file)} - {file} for one in bare):
        return file.parent
    if packages:
        return packages[0].parent
    root = file.parent.parent if any(one.startswith(".") for one in names) else file.parent
    while root.name.isidentifier() and os.path.isfile(root / "__init__.py"):
        root = root.parent
    return root


def is_users(name: str) -> bool:
    """Whether the module of that name is the user's, and no library."""
    top, module = name.partition(".")[0], sys.modules.get(name)
    if top in ("quorate", "__main__"):
        return top == "__main__" or name.startswith(_TEACHING)
    file = vars(module).get("__file__") if type(module) is ModuleType and module.__name__ == name else None
    if not isinstance(file, str) or not file.lower().endswith(".py") or file.startswith(_STANDARD):
        return False
    return "-packages" not in file and not is_installed(
        getattr(sys.modules.get(top), "__file__", None) or file
    )


def note_import(name: str) -> None:
    """Records the home and the sources of a module that is being imported."""
    module = sys.modules.get(name)
    is_new = module and not name.startswith("quorate.") and kept_source(module) is None
    if is_new and (home := home_of(module)):
        home.hash(module)
        home_of(module)


def held_at(file: Path, name: str) -> ModuleType | None:
    """The module of this process that came from that file; preferably the one of that name."""
    return next((one for one in (sys.modules.get(name), *sys.modules.values()) if is_from(one, file)), None)


def member(module: ModuleType | None, qualified_name: str) -> Any:
    """A module's class or function, or None."""
    found: Any = module
    for part in qualified_name.split("."):
        found = getattr(found, part, None)
    return found


def load(home: Home) -> ModuleType:
    """The module at that home. If this process has it, it is loaded again only if its code has changed, and
    never if the user has imported it. See `execute`.
    """
    if held := held_at(home.file, home.module):
        if not was_loaded(held) or (home.hash(held) == home.hash() and not stopped_too_early(held)):
            return held
        homes = [home_of(one) for one in [*sys.modules.values()] if was_loaded(one)]  # they may share modules
        forget(one for h in homes if h and h.root == home.root for one in imported_for(h.root, h.file))
    enter(home.root)
    return execute(home, as_is=False)


def was_loaded(module: object) -> bool:
    """Whether Quorate has loaded a module, and not the user."""
    return _LOADED_HERE in getattr(module, "__dict__", ())


def execute(home: Home, *, as_is: bool) -> ModuleType:
    """Runs a file whose root is in ``sys.path``. Unless it runs `as_is`, it prints to standard error, and
    may be a script (unguarded.py). Raises ArgumentError with the line that has failed.
    """
    path = str(home.file)
    if home.file not in received:
        checked_path(path)
    if home.file.suffix.lower() != ".py":
        raise ArgumentError(f"{path} is not a Python file")
    try:
        with nullcontext() if as_is else redirect_stdout(sys.stderr):
            module = _import(home, as_is)
    except (Exception, SystemExit) as error:
        if is_from(sys.modules.get(home.module), home.file):
            del sys.modules[home.module]
        raise ArgumentError(f"{path} cannot be loaded: {error_in(path, error)}") from error
    setattr(module, _LOADED_HERE, home)
    home.hash(module)
    return module


def _import(home: Home, as_is: bool) -> ModuleType:
    name, path, package = home.module, str(home.file), None
    if "." in name and _has_package(home):
        package = importlib.import_module(name.rpartition(".")[0])
        if name in sys.modules:  # its package has imported it
            return sys.modules[name]
    elif "." in name:
        name = home.file.stem
    loader = SourceFileLoader(name, path)
    spec = importlib.util.spec_from_file_location(name, path, loader=loader)
    assert spec is not None
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    with nullcontext() if as_is else aside(module):
        exec(compile(keep_source(home.file, module), path, "exec", dont_inherit=True), vars(module))
    if package:
        setattr(package, name.rpartition(".")[2], module)
    return module


def _has_package(home: Home) -> bool:
    """Whether Python finds the module's package. Another one may have taken its name, such as `code`."""
    top = home.module.partition(".")[0]
    spec = importlib.util.find_spec(top) if top and (received or (home.root / top).is_dir()) else None
    folders = (spec and spec.submodule_search_locations) or ()
    return os.path.realpath(home.root / top) in map(os.path.realpath, folders)


def forget(modules: Iterable[ModuleType]) -> None:
    """Makes the next import of these modules, and of those in these packages, read their files again."""
    names = tuple(f"{one.__name__}." for one in modules)
    for name in list(sys.modules):
        if f"{name}.".startswith(names) and name.partition(".")[0] not in _STAY:
            _drop(name)


def _drop(name: str) -> None:
    module, (package, _, last) = sys.modules.pop(name, None), name.rpartition(".")
    members = getattr(sys.modules.get(package), "__dict__", {})
    if module and members.get(last) is module:  # `from . import rules` would find it
        del members[last]


def enter(root: Path) -> None:
    """Lets imports begin at a root, also if an earlier root had modules of the same names."""
    importlib.invalidate_caches()
    if is_installed(str(root / "any.py")):  # it must hide none of this interpreter's libraries
        sys.path += {str(root)} - {*sys.path}
        return
    others = _roots - {str(root)}
    tops = {one.stem for one in root.glob("*") if one.suffix == ".py" or os.path.isdir(one)}
    for name in [name for name in sys.modules if name.partition(".")[0] in tops]:
        if any(is_beside(sys.modules[name], other) for other in others):
            _drop(name)
    _roots.add(str(root))
    sys.path[:] = dict.fromkeys([str(root), *sys.path])


def is_beside(module: object, folder: str) -> bool:
    """Whether a module was imported from that folder of `sys.path`."""
    name, file = getattr(module, "__name__", ""), getattr(module, "__file__", None)
    if not isinstance(file, str) or name.partition(".")[0] in _STAY:
        return False
    top = os.path.join(folder, name.partition(".")[0])
    return os.path.abspath(file).startswith((top + os.sep, top + "."))
