"""Optional packages that are not installed with Quorate."""

from __future__ import annotations

from importlib import import_module


def need(module: str, extra: str = "notebook") -> None:
    """Raises an error with install instructions if the package is missing. Import it after this call."""
    try:
        import_module(module)
    except ModuleNotFoundError as error:
        if error.name != module:
            raise
        message = f'this needs {module}, which is not installed: pip install "quorate[{extra}]"'
        raise ModuleNotFoundError(message, name=module) from None
