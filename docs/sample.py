"""Counts the manual's words, and prints a sample of its sentences, for a new reader to find unclear ones.

    python docs/sample.py [SALT]

Generated text is left out, unless you pass --generated. The sample also leaves out tables, code blocks and
fragments of fewer than three words. It has the sentences whose SHA-256 with the salt is lowest.
"""

from __future__ import annotations

import argparse
import hashlib
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

GENERATED = re.compile(r"<!-- Written by docs/.*", re.S)
NOT_PROSE = re.compile(r"^ *```.*?^ *```$|^(?: *\||\[\S+\]: )[^\n]*|^<!--.*?-->|^<p .*?</p>", re.M | re.S)
PARAGRAPH_BREAK = re.compile(r"\n\s*(?:-|\d+\.) |\n\n+")
SENTENCE = re.compile(r"""(?=\S)(?:`[^`]*`|.)+?(?:(?<!\.)[.?!]["”)]?(?= )|$)""")  # never ends within code


class Sentence(NamedTuple):
    """A sentence, with its headings and the two sentences before it."""

    place: str
    before: str
    text: str


def sentences(name: str, page: str) -> Iterator[Sentence]:
    prose = re.sub(r"\[([^]]*)\]\([^)]*\)|\*\*", r"\1", NOT_PROSE.sub("", page))
    headings: list[str] = []
    before: list[str] = []
    for paragraph in PARAGRAPH_BREAK.split(prose):
        if heading := re.match(r"(#+) (.*)", paragraph):
            headings, before = [*headings[: len(heading[1]) - 1], heading[2]], []
            continue
        for text in SENTENCE.findall(" ".join(paragraph.split())):
            if len(text.split()) >= 3:
                yield Sentence(f"{name}: {' > '.join(headings)}", " ".join(before[-2:]), text)
            before.append(text)


def main() -> None:
    parser = argparse.ArgumentParser(description="Counts the manual's words, and samples its sentences.")
    parser.add_argument("salt", nargs="?", help="any text; without it, only the counts are printed")
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--generated", action="store_true", help="include generated text")
    parser.add_argument("--docs", type=Path, default=Path(__file__).parent)
    given = parser.parse_args()
    words, found = 0, {}
    for path in sorted(given.docs.rglob("*.md")):
        page = path.read_text(encoding="utf-8")
        page = page if given.generated else GENERATED.sub("", page)
        words += len(page.split())
        found |= {one.text: one for one in sentences(path.relative_to(given.docs).as_posix(), page)}
    print(f"{words} words, {len(found)} sentences")
    if given.salt:
        order = sorted(found, key=lambda text: hashlib.sha256((given.salt + text).encode()).digest())
        for number, text in enumerate(order[: given.count], 1):
            print(f"\n{number}. {found[text].place}\n   before:   {found[text].before}\n   sentence: {text}")


if __name__ == "__main__":
    main()
