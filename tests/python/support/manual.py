"""The pages of the manual, and the code in them."""

import re
from pathlib import Path

from checkout import ROOT

README = ROOT / "README.md"
FIRST_CLUSTER = ROOT / "docs/start/first-cluster.md"
MANUAL = sorted((ROOT / "docs").glob("*/*.md"))
API = sorted((ROOT / "docs/reference/python").glob("*.md"))
DOCS = [README, *MANUAL]


def name_of(page: Path) -> str:
    """The id of a page in the names of tests: guides/plans.md."""
    return page.relative_to(ROOT).as_posix().removeprefix("docs/")


def blocks(path: Path, language: str) -> list[str]:
    """The fenced blocks of a page in one language."""
    return re.findall(rf"^```{language}\n(.*?)^```$", path.read_text(encoding="utf-8"), re.M | re.S)


def examples(path: Path) -> list[tuple[str, str | None]]:
    """The Python blocks of a page, each with the `text` block that follows it directly, if any."""
    lines = r"((?:(?!```).*\n)*)"
    pattern = rf"^```python\n{lines}```$(?:\n\n```text\n{lines}```$)?"
    return [(found[1], found[2]) for found in re.finditer(pattern, path.read_text(encoding="utf-8"), re.M)]
