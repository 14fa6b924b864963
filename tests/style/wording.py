"""Plain words: phrases that readers have to read twice, and what to write instead.

Users read the pages, the examples, help and error messages. Many of them have English as a second language,
and search for the terms that their books use. A phrase that confused a reader gets a row here.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

# A space matches any white space, so that a phrase is found across two lines.
PLAIN = {
    r"stands? (no )?(liars?|lies|a lost disk|lost disks|them|it)": "tolerates: Byzantine nodes, a lost disk",
    r"(nobody|no node|who|that) lies": "no node is Byzantine",
    r"liars?": "a Byzantine node",
    r"fails? by (itself|themselves)": "fail independently",
    r"(nobody|everybody|somebody|whoever|whomever)": "name the actor: no node, every client, an operator",
    r"(he|him|his|himself)": "it for a node or a client, you for the reader",
    r"(?:^|[.;:|,] |\*\*)[Ww]ho [^.?!;|]*(?=[.!;|])": "name the actor: a node that ...",
    r"(is|are|was|were) none": "say what it is instead, or: there is no ...",
    r"none (is|was)": "no node is, no entry is",
    r"(?<!lags\s)(?<!lag\s)(?<!falls\s)(?<!far\s)behind": "after, for time and order; lags behind is fine",
    r"by and by": "over time",
    r"but for": "except",
    r"for want of": "without",
    r"to be had": "available",
    r"(of|to) whom": "name the actor",
    r"whom": "name the actor",
    r"stands? (in|there|here|beside|below|above|among)": "is in, is there",
    r"(for|after|within|in) so (long|many|much)(?! (as|that))": "for this time, after this many",
    r"once to twice": "one to two times",
    r"there and back": "round trip",
    r"a hundredth": "one percent",
    r"(mends?|mended)": "fixes, repairs",
    r"all the same": "anyway",
    r"anew": "again",
    r"hands? on (to|first|before)": "transfers leadership",
    r"parts? from the other": "differs from the other run",
    r"past it": "beyond the limit",
    r"fortnight": "two weeks",
}
FOUND = [
    (re.compile(rf"(?<![\w`-])(?:{phrase.replace(' ', chr(92) + 's+')})(?![\w=-])", re.M), plain)
    for phrase, plain in PLAIN.items()
]
# Nearly every text has none of them, which one search shows sooner.
ANY = re.compile(rf"(?<![\w`-])(?:{'|'.join(PLAIN).replace(' ', chr(92) + 's+')})(?![\w=-])", re.M)


def page_text(page: str) -> str:
    """A page without what programs print into it; lines stay where they are."""
    printed = re.compile(r"^```(?:text|console)\n.*?^```$", re.M | re.S)
    return printed.sub(lambda block: "\n" * block[0].count("\n"), page)


def notebook_text(notebook: str) -> str:
    """A notebook's cells, each line where it is in the file. The letters of pictures are no words."""
    return re.sub(r'(?:\\n)?",\n\s*"', "\n", re.sub(r'"image/png": ".*"', '""', notebook))


def strings(path: str, code: str) -> Iterator[tuple[int, str]]:
    """Texts of three or more words in a program, each with its first line; also docstrings, annotations."""
    if path.endswith(".py"):
        for node in ast.walk(ast.parse(code)):
            if isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value.count(" ") > 1:
                yield node.lineno, re.sub(r"(?m)^ {8,}\w+:", "", node.value)  # an entry's name is code
        return
    if path.endswith(".lua"):
        for found in re.finditer(r"^[ \t]*---.*(?:\n[ \t]*---.*)*", code, re.M):
            said = re.sub(r"^[ \t]*---(?:@field (?:private )?\w+)?", "", found[0], flags=re.M)
            yield code.count("\n", 0, found.start()) + 1, said
    blank = re.compile(r"/\*.*?\*/" if path.endswith((".c", ".h")) else r"--\[\[.*?\]\]|--[^\n]*", re.S)
    code = blank.sub(lambda comment: "\n" * comment[0].count("\n"), code)
    for found in re.finditer(r'"((?:[^"\\\n]|\\.)*)"(?:(?:\s|\.\.)*"((?:[^"\\\n]|\\.)*)")*', code):
        text = re.sub(r'"(?:\s|\.\.)*"', "", found[0])[1:-1]
        if text.count(" ") > 1:
            yield code.count("\n", 0, found.start()) + 1, text


def comments(code: str) -> Iterator[tuple[int, str]]:
    """The comments of a C file, each with its first line."""
    for found in re.finditer(r"/\*(.*?)\*/|([\"'])(?:\\.|[^\\\n])*?\2", code, re.S):
        if found[1]:
            yield code.count("\n", 0, found.start()) + 1, re.sub(r"(?m)^ *\*", "", found[1])


def judge(path: str, text: str, first: int = 1) -> list[str]:
    """Every phrase of the table in a text, with its line and what to write."""
    faults = []
    for pattern, plain in FOUND if ANY.search(text) else ():
        for found in pattern.finditer(text):
            line, phrase = first + text.count("\n", 0, found.start()), " ".join(found[0].split())
            faults.append(f"{path}:{line}: '{phrase[:60]}': write {plain}")
    return faults
