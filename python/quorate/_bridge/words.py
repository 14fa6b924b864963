"""Words for the few texts that the core does not write."""

from __future__ import annotations


def counted(count: int, noun: str, plural: str = "") -> str:
    """The number with its noun: "1 node", "2 nodes"."""
    return f"{count} {noun if count == 1 else plural or noun + 's'}"
