"""Where the sources, the build and the shared test data are."""

import os
from pathlib import Path

import pytest

SUPPORT = Path(__file__).resolve().parent
ROOT = SUPPORT.parents[2]
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()


def data(relative: str) -> Path:
    """A file or folder of the shared test data, or a skip that says so."""
    roots = [os.environ.get("QUORATE_DATA"), *(p / "shared/data" for p in Path(__file__).resolve().parents)]
    for root in filter(None, roots):
        path = Path(root) / relative
        if path.exists():
            return path
    pytest.skip(f"{relative} is not here; set QUORATE_DATA")
