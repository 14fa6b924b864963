"""Finds the Lua interpreter that has the module quorate: the package's own, or in a checkout the system's."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from quorate.errors import NotFoundError

VERSIONS = ("5.4", "5.5")  # the versions of Lua that the module supports
_PACKAGE = Path(__file__).parents[1]


def interpreter() -> tuple[str, dict[str, str]]:
    """The program, and the environment in which it finds the module."""
    environment = os.environ | search_paths()
    own = (path for path in (_PACKAGE / "quorate-lua", _PACKAGE / "quorate-lua.exe") if path.exists())
    return str(next(own, None) or _of_the_system(environment)), environment


def search_paths() -> dict[str, str]:
    """The environment variables with which Lua finds the module first, and then all that it finds now."""
    if (_PACKAGE / "lua").exists():
        places = {"5.4": (_PACKAGE / "lua", _PACKAGE / "lua")}
    else:  # where `make build` and `cmake --install` put the files
        places = {v: (Path(sys.prefix, "share/lua", v), Path(sys.prefix, "lib/lua", v)) for v in VERSIONS}
    found = {}
    for version, (files, modules) in places.items():
        ours = {"LUA_PATH": f"{files}/?.lua;{files}/?/init.lua", "LUA_CPATH": f"{modules}/?.so"}
        for name, patterns in ours.items():
            only = f"{name}_{version.replace('.', '_')}"  # Lua reads the variable with its version first
            others = os.environ.get(only, os.environ.get(name, ";")).removeprefix(f"{patterns};")
            found[only] = f"{patterns};{others}"
    return found


def _of_the_system(environment: dict[str, str]) -> str:
    """Finds an interpreter that can load the module. Only the version that it was built for can."""
    names = [name for version in VERSIONS for name in (f"lua{version}", f"lua{version.replace('.', '')}")]
    found = [path for name in [*names, "lua"] if (path := shutil.which(name))]
    for path in found:
        loads = [path, "-e", "require 'quorate.core'"]
        if not subprocess.run(loads, env=environment, capture_output=True, check=False).returncode:
            return path
    if found:
        why = "it is not built, or for another version of Lua; `make build` builds it"
        raise NotFoundError(f"{' and '.join(found)} cannot load the Lua module: {why}")
    versions = " or ".join(VERSIONS)
    raise NotFoundError(f"there is no interpreter of Lua {versions}; on Debian: apt install lua5.4")
