"""What an installation may lack: optional packages, processes, and the live runtime."""

from __future__ import annotations

from importlib import import_module

from quorate._bridge.ffi import error_of, ffi, lib
from quorate._system import BROWSER
from quorate.errors import UnsupportedError


def need(module: str, extra: str = "notebook") -> None:
    """Raises an error with install instructions if the package is missing. Import it after this call."""
    try:
        import_module(module)
    except ModuleNotFoundError as error:
        if error.name != module:
            raise
        raise ModuleNotFoundError(f"this needs {module}, {_advice(module, extra)}", name=module) from None


def _advice(module: str, extra: str) -> str:
    if not BROWSER:
        return f'which is not installed: pip install "quorate[{extra}]"'
    from quorate._system.browser import can_load

    if can_load(module):
        return f"which the browser has not loaded yet: add `import {module}` to this cell, and run it again"
    return "which this site does not have: install Quorate on your computer"


def need_processes(what: str, instead: str = "install Quorate on your computer") -> None:
    """Raises UnsupportedError in a browser."""
    if BROWSER:
        raise UnsupportedError(f"a browser has no threads or processes, so it cannot run {what}: {instead}")


def need_live() -> None:
    """Raises the core's UnsupportedError if it has no live runtime. Call it before preparations that need
    Linux.
    """
    if lib.qrt_node_program() == ffi.NULL:
        error = error_of(lib.qrt_last_status(ffi.NULL))
        if isinstance(error, UnsupportedError):
            raise error
