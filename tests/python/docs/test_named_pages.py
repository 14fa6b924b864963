"""The pages and headings that messages, help and docstrings name exist."""

import re

import pytest
from checkout import ROOT

# The messages, help and public docstrings of release 0.6.0 name these pages, and no headings.
RELEASED = """
    guides/deploy guides/explore guides/locks guides/progress guides/reads guides/servers guides/shards
    protocols/versions reference/c-api reference/marking start/play
"""
SOURCES = ["core/**/*.[ch]", "python/**/*.py", "lua/**/*.lua"]


@pytest.mark.slow
def test_named_pages_and_headings_exist() -> None:
    code = "".join(file.read_text("utf-8") for pattern in SOURCES for file in ROOT.glob(pattern))
    named = set(re.findall(r"\bdocs/([\w/-]+)\.md(?:#([\w-]+))?", code))
    assert named
    for page, anchor in named | {(page, "") for page in RELEASED.split()}:
        headings = re.findall(r"^#+ (.*)", (ROOT / f"docs/{page}.md").read_text("utf-8"), re.M)
        anchors = [re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings]
        assert not anchor or anchor in anchors, f"docs/{page}.md#{anchor}"
