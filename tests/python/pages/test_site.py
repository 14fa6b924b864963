"""The website of `make site`: every link leads somewhere, and prepared runs show what their pages say."""

from __future__ import annotations

import re
from contextlib import closing
from html import unescape
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

import pytest
from browser import Browser
from checkout import ROOT
from quorate.cli.families import COMMANDS

SITE = ROOT / "build/site"
PLAY = SITE / "play.html"
if not (SITE / "index.html").exists():
    pytest.skip("there is no website in build/site: make site", allow_module_level=True)

# Standard terms of the field, each with the pages that explain it.
TERMS = {
    "model checking": "guides/explore reference/searches",
    "counterexample": "guides/explore reference/searches",
    "liveness": "guides/progress",
    "deterministic simulation": "guides/campaigns start/first-cluster",
    "fault injection": "guides/plans reference/faults",
    "network partition": "guides/plans reference/faults",
    "linearizability": "guides/histories reference/consistency",
    "snapshot isolation": "guides/histories reference/consistency",
    "invariant": "guides/specification reference/specification",
    "Byzantine fault": "guides/byzantine",
    "leader election": "protocols/elections",
    "split brain": "protocols/elections guides/plans",
    "two-phase commit": "protocols/two-phase-commit",
    "state machine replication": "guides/machines reference/state-machines",
    "failure detector": "guides/detectors",
    "consistent hashing": "guides/placement",
    "sharding": "guides/shards",
    "stale read": "guides/reads reference/keys",
    "fencing token": "guides/locks reference/keys",
    "membership change": "guides/operate protocols/raft",
    "rolling upgrade": "guides/operate",
}


class Page(HTMLParser):
    """What a page links to, what it loads, and its anchors."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.links: list[str] = []
        self.loads: list[str] = []
        self.anchors = {""}
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = dict(attrs)
        self.anchors.add(given.get("id") or "")
        named = self.links if tag == "a" else self.loads
        named += [given[name] or "" for name in ("href", "src") if name in given]


PAGES = {path: Page(path) for path in SITE.rglob("*.html")}


def test_links() -> None:
    """Within the site, each leads to a file, and to an anchor that the file has."""
    wrong = []
    for path, page in PAGES.items():
        for link in page.links + page.loads:
            to = urlsplit(link)
            target = (path.parent / unquote(to.path)).resolve() if to.path else path
            anchors = PAGES[target].anchors if target in PAGES and target != PLAY else {to.fragment}
            if not to.scheme and not (target.is_file() and unquote(to.fragment) in anchors):
                wrong.append(f"{path.relative_to(SITE)}: {link}")
    assert len(PAGES) > 40 and not wrong, "\n".join(wrong)


def test_menu() -> None:
    """The sidebar has the five folders in their order, and every page of the manual."""
    html = (SITE / "index.html").read_text(encoding="utf-8")
    menu = re.findall(r'class="toctree-l(\d)[^>]*><a [^>]*href="([^"]+)"', html)
    folders = ["start", "guides", "protocols", "reference", "internals"]
    assert [link for level, link in menu if level == "1"][:5] == [f"docs/{f}/README.html" for f in folders]
    assert set(SITE.glob("docs/**/*.html")) <= {SITE / link for _, link in menu}


def test_menu_has_the_groups_of_the_indexes() -> None:
    html = (SITE / "docs/guides/plans.html").read_text(encoding="utf-8")
    indexes = [ROOT / f"docs/{part}/README.md" for part in ("guides", "protocols", "reference")]
    groups = [group for index in indexes for group in re.findall("(?m)^## (.*)", index.read_text("utf-8"))]
    assert re.findall('<li class="caption">(.*?)</li>', html) == groups


def text_of(page: str) -> str:
    return unescape(re.sub("<[^>]*>", "", (SITE / f"docs/reference/{page}.html").read_text(encoding="utf-8")))


def test_entries_show_types_and_defaults() -> None:
    assert "seeds (int | range | None, default None)" in text_of("python/campaigns")
    assert "violations (tuple[Violation, ...])" in text_of("python/campaigns")
    assert "within (Seconds, default 10.0)" in text_of("python/faults")


def test_every_command_is_described() -> None:
    described = re.findall(r"quorate (\w+)¶", text_of("command-line"))
    assert sorted(described) == sorted(COMMANDS)


def test_search_finds_standard_terms() -> None:
    """One of a term's pages is among the first three hits."""
    missed = {}
    with closing(Browser()) as browser:
        for term, pages in TERMS.items():
            browser.page.goto(f"{(SITE / 'search.html').as_uri()}?q={quote(term)}")
            browser.page.get_by_role("heading", name="Search Results").wait_for()
            hits = [hit.get_attribute("href") for hit in browser.page.locator("ul.search > li > a").all()[:3]]
            if not any(f"docs/{page}.html" in hit for page in pages.split() for hit in hits):
                missed[term] = hits
    assert not missed


def test_no_other_host() -> None:
    """The pages are whole without a network."""
    loads = {load for page in PAGES.values() for load in page.loads}
    for style in SITE.rglob("*.css"):
        loads |= set(re.findall(r"""(?:url\(|@import )["']?([^"')]+)""", style.read_text(encoding="utf-8")))
    assert loads and not [load for load in loads if re.match(r"(https?:)?//", load)]


def test_prepared_runs() -> None:
    """Each protocol's page links to a run, in which this happens."""
    if not PLAY.exists():
        pytest.skip("the website was built without the page of `quorate play`")
    shows = {
        "raft": "n2 leads term 2",
        "multi-paxos": "n3 leads ballot 3",
        "paxos": 'n1 decides "b"',
        "floodset": 'n1 decides "a"',
        "benor": 'n1 decides "1"',
        "elections": "n4 leads epoch 8",
        "primary-backup": "n2 leads epoch 2",
        "chain-replication": "n4 removes n2",
        "two-phase-commit": "n3 blocked",
        "three-phase-commit": "n3 decides: abort",
    }
    with closing(Browser()) as browser:
        browser.open(PLAY)
        for name, event in shows.items():
            links = PAGES[SITE / f"docs/protocols/{name}.html"].links
            [run] = [link for link in links if link.startswith("../../play.html#protocol=")]
            browser.run(f"startFrom({urlsplit(run).fragment!r}).then(() => go(40))")
            assert event in browser.run("state.run.events.map(e => `n${e.node} ${e.says}`)"), name
            assert browser.run("state.word") == "", name
