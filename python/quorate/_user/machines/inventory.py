"""What a standalone node tells the core about a machine's fields (docs/reference/c-api.md)."""

from __future__ import annotations

UNKNOWN = "any data"  # the name of what cannot be examined


class Kind:
    """As in core/src/machine/inventory.h."""

    PLAIN, WRITTEN, VARIABLE, INITIAL, MEMO, CUSTOM, LOOSE = "p", "w", "v", "i", "q", "c", "b"
    OMITTED, UNSURE, RESET, STALE = "o", "u", "r", "d"
    LASTING, LASTING_INITIAL, LOADED, OPENED = "k", "n", "l", "f"


def line(kind: str, name: str, hashed: int = 0) -> str:
    return f"{kind}{hashed:08x}{name}\n"


def inventory(lines: list[str]) -> bytes:
    data = "".join(lines).encode("utf-8", "replace")
    return data + b"#fields %08x" % len(data)
