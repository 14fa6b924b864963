"""A small real ext4 in an image, as the oracle of the simulated disk."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest


@contextmanager
def mounted(image: Path, *options: str) -> Iterator[Path]:
    """A folder in the image. No timer commits its journal meanwhile."""
    point, listed = image.with_suffix(".mounted"), ",".join(["loop", "commit=600", *options])
    point.mkdir(exist_ok=True)
    subprocess.run(["mount", "-t", "ext4", "-o", listed, image, point], check=True)
    try:
        (point / "home").mkdir(exist_ok=True)
        yield point / "home"
    finally:
        subprocess.run(["umount", point], check=True)


def new_image(folder: Path, *flags: str) -> Path:
    """Skips the test if this host cannot make an image, or cannot mount it."""
    file, usual = folder / "disk.image", ["-q", "-b4096", "-I256", "-O^fast_commit"]
    try:
        subprocess.run(["mkfs.ext4", *usual, *flags, file, "8M"], check=True)
        with mounted(file):
            return file
    except (OSError, subprocess.CalledProcessError):
        pytest.skip("needs mkfs.ext4, and the right to mount an image")
