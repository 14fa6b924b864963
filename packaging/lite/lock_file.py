"""Pyodide's lock file. It says which files an `import` in a cell loads, so no lesson installs anything."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable
from pathlib import Path
from typing import Any

Packages = dict[str, dict[str, Any]]
ADDED = {"quorate": ["cffi"], "comm": []}  # packages that Pyodide lacks, with their dependencies


def normalized(name: str) -> str:
    return name.lower().replace("_", "-")


def with_dependencies(packages: Packages, names: Iterable[str]) -> set[str]:
    found = set(map(normalized, names))
    return found.union(*(with_dependencies(packages, packages[name]["depends"]) for name in found))


def local(packages: Packages, wheels: Iterable[Path]) -> Packages:
    """The entries of wheels that are in the lock file's directory."""
    entries = {}
    for wheel in wheels:
        name, version = map(normalized, wheel.name.split("-")[:2])
        if name in ADDED:
            entry = packages["micropip"] | {"name": name, "imports": [name], "depends": ADDED[name]}
        else:
            entry = packages[name]
        digest = hashlib.sha256(wheel.read_bytes()).hexdigest()
        entries[name] = entry | {"version": version, "file_name": wheel.name, "sha256": digest}
    return entries


def remote(packages: Packages, distribution: str) -> Packages:
    """The entries of all packages of Pyodide's distribution at that URL. They keep their hashes."""
    return {name: one | {"file_name": distribution + one["file_name"]} for name, one in packages.items()}
