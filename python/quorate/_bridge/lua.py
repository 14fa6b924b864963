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
    for own in (_PACKAGE / "quorate-lua", _PACKAGE / "quorate-lua.exe"):
        if own.exists():
            environment = dict(os.environ)
            _search_first(environment, "LUA_PATH", "5.4", _patterns(_PACKAGE / "lua"))
            return str(own), environment
    environment = dict(os.environ)
    for version in VERSIONS:  # where `make build` and `cmake --install` put the files
        share, lib = (Path(sys.prefix, place, "lua", version) for place in ("share", "lib"))
        _search_first(environment, "LUA_PATH", version, _patterns(share))
        _search_first(environment, "LUA_CPATH", version, f"{lib}/?.so")
    return _of_the_system(environment), environment


def _patterns(folder: Path) -> str:
    return f"{folder}/?.lua;{folder}/?/init.lua"


def _search_first(environment: dict[str, str], name: str, version: str, patterns: str) -> None:
    only = f"{name}_{version.replace('.', '_')}"  # Lua reads the variable with its version first
    environment[only] = f"{patterns};{environment.get(only, environment.get(name, ';'))};"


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
