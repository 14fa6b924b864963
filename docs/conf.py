"""The docs as a website: `make site`."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from docutils import nodes
from sphinx.application import Sphinx

DOCS = Path(__file__).parent

project = html_title = "Quorate"
extensions = ["myst_parser"]
root_doc = "README"
include_patterns = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "docs/*/*.md", "examples/*/README.md"]
include_patterns += ["examples/assignments/*/handout.md", "tests/data/README.md"]
include_patterns += ["docs/reference/python/*.md"]
exclude_patterns = ["build", ".*"]  # else Sphinx walks through them, and follows Wine's link to /
myst_heading_anchors = 4  # as many levels of headings can be linked to
myst_enable_extensions = ["html_image"]
html_theme = "furo"
html_copy_source = html_use_index = html_show_copyright = html_show_sphinx = False
html_show_search_summary = False  # needs a server
html_search_scorer = str(DOCS / "scorer.js")
smartquotes = False  # they would change "strings" and --flags in docstrings and help

ITEM = r"^(?:\d+\.|-) \[[^]]+\]\(([\w./-]+)\.md\)"  # a page in the list of an index page
# The heading of each group in the index pages, by the group's first page.
GROUPS = {
    f"docs/{index.parent.name}/{first[1]}": group.partition("\n")[0]
    for index in DOCS.glob("*/README.md")
    for group in index.read_text(encoding="utf-8").split("\n## ")[1:]
    if (first := re.search(ITEM, group, re.M))
}


def menu(pages: list[str]) -> str:
    """Makes these pages the entries below the current one."""
    return "\n".join(["\n```{toctree}", ":hidden:", "", *pages, "```\n"])


def prepare(app: Sphinx, page: str, source: list[str]) -> None:
    """The list of an index page becomes its menu. Images that are centred with HTML become ordinary ones."""
    text = re.sub(r'<p align="center">(<img [^>]*>)</p>', r"\1", source[0])
    text = re.sub(r"(?m)^## \[(.*)\](\(.*\))$", r"## \1\n\n[Source]\2", text)  # Sphinx fails on such a link
    if page == root_doc:
        folders = re.findall(r"\((docs/\w+/README)\.md\)", text)
        text += menu([*folders, "CHANGELOG", "CONTRIBUTING"])
    elif re.fullmatch(r"docs/\w+/README|docs/reference/python", page):
        text += menu(re.findall(ITEM, text, re.M))
    elif page == "CONTRIBUTING":
        text += menu(["tests/data/README"])
    elif page == "docs/protocols/classics":
        text += menu(["/examples/protocols/README"])
    elif page == "docs/guides/programs":
        text += menu(["/examples/programs/README"])
    elif page == "docs/guides/servers":
        text += menu(["/examples/servers/README"])
    elif page == "docs/guides/marking":
        text += menu(["/examples/assignments/README"])
    elif page == "examples/assignments/README":
        text += menu(re.findall(r"\]\(([\w-]+/handout)\.md\)", text))
    source[0] = text


# On a protocol's page, the link of `quorate play PROTOCOL` opens a run in which something happens.
PREPARED = {
    "raft": "touch=crash~3@200",
    "multi-paxos": "nodes=3&touch=cut~2@250",
    "paxos": "nodes=3&touch=propose~1~~~~a@10,propose~3~~~~b@10",
    "floodset": "nodes=4&touch=propose~1~~~~a@10,propose~2~~~~b@10,cut~1@10",
    "benor": "nodes=4&seed=9&touch=propose~1~~~~0@10,propose~2~~~~1@10",
    "bully": "touch=crash~5@10,elect~2@20",
    "primary-backup": "touch=crash~3@200",
    "chain-replication": "nodes=4&touch=crash~2@50,propose~1~~~~x@60",
    "2pc": "nodes=3&touch=transact~1@10,crash~1@15",
    "3pc": "nodes=3&touch=transact~1@10,crash~1@15",
}


def link_runs(app: Sphinx, tree: nodes.document, page: str) -> None:
    """A command `quorate play ..` in a sentence becomes a link: the page in the site opens the same run."""
    for file in app.config.html_extra_path:
        for code in list(tree.findall(nodes.literal)):
            command = code.astext()
            if command.startswith("quorate play"):
                run = command.removeprefix("quorate play").replace("--touches", "--touch")
                run = re.sub(r" --(\w+) ", r"&\1=", run).replace(" ", "protocol=")
                if "protocols/" in page and (prepared := PREPARED.get(run.removeprefix("protocol="))):
                    run += f"&{prepared}"
                address = f"{'../' * page.count('/')}{Path(file).name}#{run}"
                code.replace_self(nodes.reference("", "", code.deepcopy(), refuri=address))


def group_menu(app: Sphinx, page: str, template: str, context: dict[str, Any], tree: object) -> None:
    """Puts the headings of the groups into the sidebar. Sphinx shows captions only at the top level."""
    for first, heading in GROUPS.items():
        link = re.escape(context["pathto"](first))
        context["furo_navigation_tree"] = re.sub(
            rf'(?=<li class="toctree-l2[^>]*><a [^>]*href="{link}")',
            f'<li class="caption">{heading}</li>',
            context["furo_navigation_tree"],
        )


def setup(app: Sphinx) -> None:
    """Called by Sphinx."""
    app.connect("source-read", prepare)
    app.connect("doctree-resolved", link_runs)
    app.connect("html-page-context", group_menu, priority=600)  # after the theme has made the sidebar
