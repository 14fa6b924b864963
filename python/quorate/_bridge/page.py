"""In a checkout, builds the page of ``quorate play`` when it is first needed. An installed package has it."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from pathlib import Path

from quorate.errors import UnsupportedError

CHECKOUT = Path(__file__).parents[3]


def with_page(call: Callable[[], str]) -> str:
    """The result of a call of the library that needs the page."""
    try:
        return call()
    except UnsupportedError as error:
        in_checkout = (CHECKOUT / "bindings/play").is_dir() and (CHECKOUT / "Makefile").is_file()
        lacks_page = error._subject in ("page", None)  # the answer of a session has no fields
        if not lacks_page or not in_checkout or os.environ.get("QUORATE_NO_BUILD"):
            raise
    _build()
    return call()


def _build() -> None:
    """Runs `make play`. Its output goes through sys.stderr, so that a notebook shows it too."""
    import subprocess  # every result imports this module, and hardly any process builds the page

    print("quorate: building the page with `make play`, once; it takes a minute or two", file=sys.stderr)
    command = ["make", "-s", "-C", str(CHECKOUT), "play"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as make:
        while make.stdout and (character := make.stdout.read(1)):  # a stage shows progress within its line
            print(character, end="", file=sys.stderr, flush=True)
    if make.returncode:
        raise UnsupportedError(f"there is no page to play with: `make play` has failed in {CHECKOUT}")
