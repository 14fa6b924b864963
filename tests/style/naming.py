"""A protocol may be named only in its own folder, a checker's file of the same name, and the list of all. All
other files ask its table.

A benchmark names what it measures, and the front ends name the protocol that is meant by default.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

LIST = "core/src/protocol/list.h"
OWN = "core/src/protocol/"  # and a protocol's folder
CORE = ("core/src/", "core/program/", "bindings/")
CHECKERS = "core/src/check/"
MEASURES = "core/src/tools/bench/"
FRONT_ENDS = ("python/quorate/", "lua/quorate/")
GENERATED = ("python/quorate/types.py",)  # from the table of protocols

EVERYDAY = frozenset({"heartbeat", "null", "ring", "timestamp", "versions"})  # they mean other things too
RELATED = re.compile(r"(?<=^    \.store = )\"[^\"]+\"", re.MULTILINE)  # a field that names another protocol
LUA_TEXT = re.compile(r"--[^\n]*|\"((?:[^\"\\\n]|\\.)*)\"|'((?:[^'\\\n]|\\.)*)'")


def protocols(listed: str, sources: dict[str, str]) -> dict[str, set[str]]:
    """The names of each protocol by its folder, in the order of the list; sources: by path below core/src."""
    found: dict[str, set[str]] = {}
    for folder in re.findall(r"\bP\(X, (\w+), \w+\)", listed.partition("#define PROTOCOLS")[2]):
        tables = (text for path, text in sources.items() if path.startswith(f"protocol/{folder}/"))
        said = {
            name for text in tables for name in re.findall(r'^    \.name = "([^"]+)"', text, re.MULTILINE)
        }
        found[folder] = {folder, *said} - EVERYDAY
    return found


def _texts(path: str, text: str) -> Iterator[tuple[int, str]]:
    """The string literals of a front end's file, with their lines, without comments."""
    if path.endswith(".py"):
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                yield node.lineno, node.value
        return
    for match in LUA_TEXT.finditer(text):
        yield text.count("\n", 0, match.start()) + 1, match[1] or match[2] or ""


def judge(path: str, text: str, known: dict[str, set[str]]) -> list[str]:
    """Every place of one file that names a protocol which it should not know, as 'path:line: message'."""
    if path in GENERATED:
        return []
    if path.startswith(FRONT_ENDS):
        others = set().union(*list(known.values())[1:])
        named = [(line, word) for line, word in _texts(path, text) if word in others]
    elif path.startswith(CORE) and path != LIST and not path.startswith(MEASURES):
        folder = path.removeprefix(OWN).partition("/")[0] if path.startswith(OWN) else ""
        if path.startswith(CHECKERS):
            folder = path.removeprefix(CHECKERS).partition(".")[0]
        others = {name for other, names in known.items() if other != folder for name in names}
        others -= set(folder.split("_"))  # a name made of other protocols' names may mention them
        text = RELATED.sub("", text)
        lowered = text.lower()
        if not any(name.lower() in lowered for name in others):  # far quicker than the pattern
            return []
        # Ignores names within the address of another project, which a mistake may cite.
        words = re.compile(rf"(?<![\w/-])(?:{'|'.join(sorted(others))})(?![\w-])", re.IGNORECASE)
        named = [(text.count("\n", 0, match.start()) + 1, match[0]) for match in words.finditer(text)]
    else:
        return []
    why = "let its table say what is to be known of it"
    return [f"{path}:{line}: names {word}: {why}" for line, word in named]
