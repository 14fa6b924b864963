"""A store whose scan takes several pages. Writers change its first and its last key."""

from __future__ import annotations

import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from live_support import PATIENCE

MIDDLE = [(f"m{n:02}", f"{n:02}" * 100_000) for n in range(12)]  # two of them are a page
_values = itertools.count()


def write_both(client: Any) -> None:
    """No state has a last key that is ahead of the first."""
    value = next(_values)
    client.put("a", value, timeout=PATIENCE)
    client.put("z", value, timeout=PATIENCE)


def fill(client: Any) -> None:
    write_both(client)
    for key, value in MIDDLE:
        client.put(key, value, timeout=PATIENCE)


def is_whole(pairs: list[tuple[str, str]]) -> bool:
    return pairs[1:-1] == MIDDLE and int(pairs[0][1]) >= int(pairs[-1][1])


@contextmanager
def busy(client: Any) -> Iterator[None]:
    """A thread writes without a pause."""
    done = threading.Event()

    def write() -> None:
        while not done.is_set():
            write_both(client)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        done.set()
        writer.join()
