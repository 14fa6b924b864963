"""Where the sources, the build and the test data are."""

import os
from pathlib import Path

import pytest

SUPPORT = Path(__file__).resolve().parent
ROOT = SUPPORT.parents[2]
OWN_DATA = ROOT / "tests/data"
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()


def data(relative: str) -> Path:
    """A file or folder of the public test data, or a skip that says so."""
    folder = os.environ.get("QUORATE_DATA")
    if not folder:
        pytest.skip("needs public test data in QUORATE_DATA; see CONTRIBUTING.md")
    if not Path(folder, relative).exists():
        pytest.skip(f"QUORATE_DATA has no {relative}; see CONTRIBUTING.md")
    return Path(folder, relative)
