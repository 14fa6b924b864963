"""What a command says, as one JSON object for programs or as text for people, and how it exits."""

from __future__ import annotations

import argparse
import json
import os
import shlex
import sys
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import shown

if TYPE_CHECKING:
    from quorate._results.results import CheckResult

EXIT = {"ok": 0, "violated": 1, "unknown": 3}
NOT_SO, NOT_DONE = 1, 4  # a comparison that failed, a key that is missing; what the cluster could not do


def show(arguments: argparse.Namespace, data: object, text: object) -> None:
    """The JSON object or, for people, the text; bytes go out as they are, and None is nothing. What users
    have named or written stays text, whatever a terminal would make of it.
    """
    if arguments.json:
        print(json.dumps(data))
    elif isinstance(text, bytes):
        sys.stdout.buffer.write(text)
    elif text is not None:
        print(shown(text))


def tell(*lines: str) -> None:
    """For people, whatever goes to standard output."""
    print(*map(shown, lines), sep="\n", file=sys.stderr)


def typed(path: object) -> str:
    """A file's name as one types it into a shell, whatever is in it."""
    text = str(path)
    text = f"./{text}" if text.startswith("-") else text
    if text.isprintable() and shown(text) == text:
        return shlex.quote(text)
    plain = (chr(b) if 32 <= b < 127 and chr(b) not in "'\\" else f"\\x{b:02x}" for b in os.fsencode(text))
    return f"$'{''.join(plain)}'"


def text_of(value: bytes) -> str:
    """A value as text; what is no UTF-8 in it is kept as surrogates."""
    return value.decode("utf-8", "surrogateescape")


def worst(verdicts: list[str]) -> str:
    """One violation makes the whole violated; one unknown makes it unknown."""
    return next((v for v in ("violated", "unknown") if v in verdicts), "ok")


def check_data(result: CheckResult) -> dict[str, Any]:
    """What `run`, `demo` and `replay` say of a check."""
    return {"hash": result.hash, "verdicts": result.verdicts}
