"""Finds C and Lua code that prints or reads numbers by the locale.

In a program that called ``setlocale``, the C library writes a half as "0,5" and reads "0.5" as 0, and
``isalnum`` takes other letters. ``base/text.h`` has what to use instead; in Lua it is ``core.format``.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

OWN = ("core/src/base/text.c", "core/src/base/os/")

_LITERAL = re.compile(r'"((?:[^"\\\n]|\\.)*)"', re.DOTALL)
_REAL = re.compile(r"(?<!%)(?:%%)*%[-+ #0']*(?:\*|\d+)?(?:\.(?:\*|\d+)?)?(?:l|L)?[aAeEfFgG]")
_COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.DOTALL)

# Functions that ask the locale whatever they are given.
_ASKS = re.compile(
    r"\b(?<![.>])(?=\w+\s*\()("
    r"strto(?:d|f|ld)|atof|wcsto(?:d|f|ld)|strfmon|localeconv|(?:set|new|use|dup)locale"
    r"|is(?:alnum|alpha|blank|cntrl|digit|graph|lower|print|punct|space|upper|xdigit)|to(?:lower|upper)"
    r"|str(?:n)?casecmp|strcoll|strxfrm|v(?:s|sn|f|as|d)?printf"
    r"|json_(?:load|dump)\w*|json_v?sprintf|lua_pushv?fstring_l"
    r")\s*\("
)
# Those that do so for real numbers.
_PRINTS = re.compile(r"(?<![\w.>])((?:s|sn|f|as|d)?printf|(?:s|f)?scanf|luaL_error|lua_pushfstring)\s*\(")
_LUA_PRINTS = re.compile(r"\bstring\.format\s*\(|:format\s*\(")


def _arguments(text: str, start: int) -> str:
    """The text between the bracket before ``start`` and the one that closes it."""
    depth, at = 1, start
    while depth and at < len(text):
        if text[at] == '"':
            found = _LITERAL.match(text, at)
            at = found.end() if found else at + 1
            continue
        depth += {"(": 1, ")": -1}.get(text[at], 0)
        at += 1
    return text[start:at]


def _faults(path: str, text: str) -> Iterator[tuple[int, str]]:
    if path.endswith(".lua"):
        for call in _LUA_PRINTS.finditer(text):
            if any(map(_REAL.search, _LITERAL.findall(_arguments(text, call.end())))):
                yield call.start(), "string.format prints a real number by the locale; use core.format"
        return
    text = _COMMENT.sub(lambda match: "\n".join(" " * len(line) for line in match[0].split("\n")), text)
    for call in _ASKS.finditer(text):
        yield call.start(), f"{call[1]} asks the locale; base/text.h has what does not"
    for call in _PRINTS.finditer(text):
        if any(map(_REAL.search, _LITERAL.findall(_arguments(text, call.end())))):
            yield call.start(), f"{call[1]} and real numbers ask the locale; base/text.h has what does not"


def judge(path: str, text: str) -> list[str]:
    """Every such place of one file, as 'path:line: message'."""
    if path.startswith(OWN):
        return []
    return [f"{path}:{text.count(chr(10), 0, at) + 1}: {what}" for at, what in _faults(path, text)]
