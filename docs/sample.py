"""Prints random sentences of the reference, so that a new reader can count the unclear ones.

    make site && python docs/sample.py SEED

It reads the built site, so docstrings and help texts count. Tables, code blocks and fragments of fewer than
three words are left out. The same site and seed give the same sample.
"""

from __future__ import annotations

import argparse
import random
import re
from html.parser import HTMLParser
from pathlib import Path
from typing import NamedTuple

SITE = Path(__file__).parents[1] / "build/site"
HEADINGS = {"h1", "h2", "h3", "h4", "h5", "h6"}
SENTENCE = re.compile(r"""(?=\S)(?:`[^`]*`|.)+?(?:(?<!\.)[.?!]["”)]?(?= )|$)""")  # never ends within code


class Sentence(NamedTuple):
    """A sentence, with the context that its reader has."""

    page: str
    heading: str
    before: str
    text: str


class Page(HTMLParser):
    """Collects the sentences of a page's article. A signature or a parameter's name extends the heading."""

    def __init__(self, name: str, html: str) -> None:
        super().__init__()
        self.name = name
        self.sentences: list[Sentence] = []
        self.headings = [""]  # the section's, and then the term of each open definition list
        self.before = self.text = ""
        article = "".join(re.findall(r"(?s)<article\b.*</article>", html))
        article = re.sub(r'(?s)<(table|pre)\b.*?</\1>|<a class="headerlink".*?</a>', "", article)
        self.feed(re.sub(r"</?code\b[^>]*>", "`", article))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """A paragraph or heading begins."""
        if tag == "dl":
            self.headings.append("")
        elif tag in {"p", "dt", *HEADINGS}:
            self.text = ""

    def handle_data(self, data: str) -> None:
        """Its text goes on."""
        self.text += data

    def handle_endtag(self, tag: str) -> None:
        """It is complete."""
        text = " ".join(self.text.split())
        if tag == "dl":
            self.headings.pop()
        elif tag == "dt" or tag in HEADINGS:
            self.headings[-1], self.before = re.sub(r"(?<=\w)\(.{80,}", "(...)", text), ""
        elif tag == "p":
            for sentence in SENTENCE.findall(text):
                if len(sentence.split()) >= 3:
                    heading = " > ".join(self.headings)
                    self.sentences.append(Sentence(self.name, heading, self.before, sentence))
                self.before = sentence
            self.text = ""  # the description of a command is in two nested paragraphs


def sentences(site: Path) -> list[Sentence]:
    """The sentences of the reference. A repeated one, such as the help of a common flag, counts once."""
    reference = site / "docs/reference"
    found = []
    for path in sorted(reference.rglob("*.html")):
        found += Page(path.relative_to(reference).as_posix(), path.read_text(encoding="utf-8")).sentences
    return list({one.text: one for one in found}.values())


def main() -> None:
    """Prints the sample."""
    parser = argparse.ArgumentParser(description="Prints random sentences of the reference.")
    parser.add_argument("seed", type=int)
    parser.add_argument("--count", type=int, default=100)
    parser.add_argument("--site", type=Path, default=SITE)
    given = parser.parse_args()
    found = sentences(given.site)
    if not found:
        parser.error(f"{given.site} has no reference: run `make site`")
    if not 0 < given.count <= len(found):
        parser.error(f"--count must be from 1 to {len(found)}, the number of sentences")
    print(f"{given.count} of {len(found)} sentences, seed {given.seed}")
    for number, one in enumerate(random.Random(given.seed).sample(found, given.count), 1):
        print(f"\n{number}. {one.page}: {one.heading}\n   before:   {one.before}\n   sentence: {one.text}")


if __name__ == "__main__":
    main()
