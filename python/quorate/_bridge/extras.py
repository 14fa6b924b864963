"""What an installation may lack: optional packages, and the live runtime."""

from __future__ import annotations

from importlib import import_module

from quorate._bridge.ffi import error_of, ffi, lib
from quorate.errors import UnsupportedError


def need(module: str, extra: str = "notebook") -> None:
    """Raises an error with install instructions if the package is missing. Import it after this call."""
    try:
        import_module(module)
    except ModuleNotFoundError as error:
        if error.name != module:
            raise
        message = f'this needs {module}, which is not installed: pip install "quorate[{extra}]"'
        raise ModuleNotFoundError(message, name=module) from None


def need_live() -> None:
    """Raises the core's UnsupportedError if it has no live runtime. Call it before preparations that need
    Linux.
    """
    if lib.qrt_node_program() == ffi.NULL:
        error = error_of(lib.qrt_last_status(ffi.NULL))
        if isinstance(error, UnsupportedError):
            raise error
