"""Prints the core's notices of exceptions that have crashed nodes.

An exception that a live node raises between two calls is printed by a later call. A cluster and its forks
print at most 100. Lua also prints one that the call returns, because a script may ignore that result.
"""

from __future__ import annotations

import sys
from contextlib import suppress
from typing import Any

from quorate._bridge.ffi import ffi, lib


def print_raised(cluster: Any, said: BaseException | None) -> None:
    """Prints the new notices of a cluster's pointer. Skips an exception that the error `said` quotes."""
    text = str(said or "").encode("utf-8", "replace")
    while notice := lib.qrt_cluster_raised(cluster, text):
        with suppress(AttributeError, OSError, ValueError):  # standard error is missing or closed
            sys.stderr.write(ffi.string(notice).decode("utf-8", "replace"))
