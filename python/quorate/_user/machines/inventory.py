"""What the core learns about a machine's fields, after the bytes of a snapshot."""

from __future__ import annotations


class Kind:
    """As in core/src/machine/inventory.h."""

    PLAIN, WRITTEN, INITIAL, TRANSIENT = "p", "w", "i", "t"
    OMITTED, LOADED, RENAMED = "o", "l", "r"


def line(kind: str, name: str, hashed: int = 0) -> str:
    return f"{kind}{hashed:08x}{' '.join(name.splitlines())}\n"


def inventory(lines: list[str]) -> bytes:
    data = "".join(lines).encode("utf-8", "replace")
    return data + b"#fields %08x" % len(data)
