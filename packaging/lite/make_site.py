"""Builds notebooks into a JupyterLite site: ``make_site.py WORK PAGE FILE...``, which `make lite` runs.

PAGE is the page of ``quorate play``. WORK keeps the tools, and gets three results:

    wheel/      the wheel for Pyodide
    offline/    a site that loads nothing from other hosts, and so lacks NumPy, matplotlib and pandas
    course/     the same files, but the lock file also lists the packages of Pyodide's distribution
"""

from __future__ import annotations

import json
import shutil
import sys
import tempfile
from pathlib import Path

import lock_file
import versions
import wheels
from toolbox import Toolbox

RUNTIME = ("pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "python_stdlib.zip")
KERNEL = {"pyodideUrl": "./pyodide/pyodide.mjs", "disablePyPIFallback": True}  # both default to other hosts
SETTINGS = {
    "appName": "Quorate",
    "exposeAppInBrowser": True,  # for tests
    "litePluginSettings": {"@jupyterlite/pyodide-kernel-extension:kernel": KERNEL},
}


def build_jupyterlite(tools: Toolbox, files: list[Path], site: Path) -> None:
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "jupyter-lite.json").write_text(json.dumps({"jupyter-config-data": SETTINGS}))
        build = [tools.python, "-m", "jupyterlite_core", "build", "--no-sourcemaps", "--output-dir", site]
        tools.run(*build, *(f"--contents={file}" for file in files), cwd=Path(directory))


def write_lock(tools: Toolbox, packages: lock_file.Packages, site: Path) -> None:
    (site / "pyodide/pyodide-lock.json").write_text(json.dumps(tools.lock | {"packages": packages}))


def main(work: Path, page: Path, *files: Path) -> None:
    if missing := [str(file) for file in files if not file.exists()]:
        sys.exit(f"NOTEBOOKS names files that do not exist: {', '.join(missing)}")
    tools = Toolbox(work)
    carried = [*wheels.dependencies(tools), wheels.quorate(tools, page)]
    offline, course = work / "offline", work / "course"
    for site in (offline, course):
        shutil.rmtree(site, ignore_errors=True)
    build_jupyterlite(tools, list(files), offline)
    (offline / "pyodide").mkdir()
    for file in [*carried, *(tools.pyodide / name for name in RUNTIME)]:
        shutil.copy(file, offline / "pyodide")
    shutil.copytree(offline, course)
    local = lock_file.local(tools.lock["packages"], carried)
    write_lock(tools, local, offline)
    write_lock(tools, lock_file.remote(tools.lock["packages"], versions.DISTRIBUTION) | local, course)
    print(f"== the course as a website: {course}")


if __name__ == "__main__":
    main(*(Path(word).resolve() for word in sys.argv[1:]))
