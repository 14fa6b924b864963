"""Installs the tools that build for Pyodide. Each is installed once, and again when its version changes."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import versions

PIP = (sys.executable, "-m", "pip")


class Toolbox:
    """The tools, each in a directory below `work`."""

    def __init__(self, work: Path) -> None:
        self.work = work
        self.compiler = work / "emscripten"
        self.once("emscripten", self._from_conda, f"emscripten={versions.EMSCRIPTEN}")
        modules = self.once("pyodide", self._from_npm, f"pyodide@{versions.PYODIDE}") / "node_modules"
        self.pyodide = modules / "pyodide"
        self.lock: dict[str, Any] = json.loads((self.pyodide / "pyodide-lock.json").read_bytes())
        self.python_version: str = self.lock["info"]["python"].rpartition(".")[0]
        self.python_tag = "cp" + self.python_version.replace(".", "")
        self.platform = f"pyemscripten_{self.lock['info']['abi_version']}_wasm32"
        python = f"python={self.python_version}=*_{self.python_tag}"
        self.headers = self.once("headers", self._headers, python, f"libffi={versions.LIBFFI}") / "include"
        self.python = self.once("venv", self._from_pypi, "wheel", *versions.JUPYTERLITE) / "bin/python"

    def run(self, *command: object, cwd: Path | None = None) -> None:
        """Runs a command that may use the compiler and Node. Shows its output only if it fails."""
        words = [str(word) for word in command]
        path = f"{Path(sys.executable).parent}:{self.compiler}/bin:{os.environ['PATH']}"
        environment = os.environ | {"PATH": path, "CONDA_PREFIX": str(self.compiler)}
        done = subprocess.run(words, cwd=cwd, env=environment, capture_output=True, text=True)
        if done.returncode:
            sys.exit(f"{' '.join(words)}:\n{done.stdout}{done.stderr}")

    def once(self, name: str, make: Callable[..., None], *pins: str) -> Path:
        """Returns a directory that ``make(directory, *pins)`` has created, now or in an earlier build."""
        directory = self.work / name
        stamp = directory / "made-from"
        if not stamp.exists() or stamp.read_text().split() != list(pins):
            print(f"== {directory}", flush=True)
            shutil.rmtree(directory, ignore_errors=True)
            make(directory, *pins)
            stamp.write_text("\n".join(pins))
        return directory

    def _from_conda(self, directory: Path, *arguments: str) -> None:
        if not shutil.which("micromamba"):
            sys.exit("The wheel for Pyodide needs Emscripten from conda-forge: install micromamba.")
        self.run("micromamba", "create", "-y", "-p", directory, "-c", "conda-forge", *arguments)

    def _from_npm(self, directory: Path, pin: str) -> None:
        self.run("npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--prefix", directory, pin)

    def _from_pypi(self, directory: Path, *pins: str) -> None:
        self.run(sys.executable, "-m", "venv", directory)
        self.run(directory / "bin/python", "-m", "pip", "install", "--no-compile", *pins)

    def _headers(self, directory: Path, *pins: str) -> None:
        """Pyodide's npm package has no headers. These are Linux's, with the sizes of a 32-bit system."""
        linux, include = directory / "linux", directory / "include"
        self._from_conda(linux, "--no-deps", *pins)
        shutil.copytree(linux / f"include/python{self.python_version}", include)
        shutil.copy(linux / "include/ffi.h", include)
        config = (include / "pyconfig.h").read_text()
        config = re.sub(r"((SIZEOF|ALIGNOF)_(LONG|SIZE_T|VOID_P|UINTPTR_T|PTHREAD_T)) 8", r"\1 4", config)
        config = re.sub(r"(ALIGNOF_MAX_ALIGN_T) \d+", r"\1 8", config)
        config = re.sub(r"#define HAVE_(GCC_ASM_FOR_|GCC_UINT128_T|__UINT128_T).*", "", config)
        (include / "pyconfig.h").write_text(config)
