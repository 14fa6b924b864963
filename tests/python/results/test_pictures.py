"""Pictures of runs: texts that stay apart, slides, and the forms in which they are saved."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from abilities import SERVE_USERS
from browser import Browser
from checkout import ROOT

LESSONS = [path for path in (ROOT / "examples/course").glob("*.ipynb") if b'.trace"' in path.read_bytes()]

TEXTS = """(() => {
  const found = [];
  for (const svg of document.querySelectorAll('svg')) {
    const all = svg.getBoundingClientRect();
    const texts = [...svg.querySelectorAll('text')].map(e => [e.textContent, e.getBoundingClientRect()]);
    texts.forEach(([text, a], i) => {
      const inside = a.left >= all.left && a.right <= all.right && a.top >= all.top && a.bottom <= all.bottom;
      if (!inside) found.push(text);
      for (const [other, b] of texts.slice(i + 1)) {
        const width = Math.min(a.right, b.right) - Math.max(a.left, b.left);
        const height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
        if (text && other && width > 1 && height > 1) found.push(`${text} / ${other}`);
      }
    });
  }
  return found;
})()"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


def show(browser: Browser, folder: Path, *pictures: str) -> None:
    page = folder / "pictures.html"
    page.write_text(f"<!doctype html><meta charset=utf-8>{''.join(pictures)}<p id=run>it is all there</p>")
    browser.open(page)


def duel() -> q.Trace:
    """Two proposers of Paxos at the same time."""
    with q.Cluster("paxos", nodes=3, seed=3) as c:
        for node, value in enumerate(("green", "pay the rent"), 1):
            c.propose_later(value, node=node)
        c.run("40ms")
        return c.trace


def proposal(protocol: str) -> q.Trace:
    """A run of 50 ms after a proposal, with a crash."""
    with q.Cluster(protocol, nodes=4, seed=5) as c:
        c.run("300ms")
        if protocol in ("bully", "ring", "timestamp"):
            c.elect()
        else:
            c.propose_later("pay the rent", node=1)
        c.run("2ms")
        c.crash(2)
        c.run("50ms")
        return c.trace


@pytest.mark.slow
def test_texts_of_the_documentation_stay_apart(browser: Browser, tmp_path: Path) -> None:
    """No text of a diagram covers another one, or leaves the picture."""
    files = ROOT.glob("docs/diagrams/*.svg")
    pictures = [path.read_text("utf-8") for path in files]
    show(browser, tmp_path, *pictures)
    assert browser.run("document.querySelectorAll('text').length") > 300
    assert browser.run(TEXTS) == []


@pytest.mark.slow
@pytest.mark.parametrize("protocol", SERVE_USERS)
def test_texts_of_every_protocol_stay_apart(protocol: str, browser: Browser, tmp_path: Path) -> None:
    """In the picture, on a slide and in the page."""
    trace = proposal(protocol)
    show(browser, tmp_path, trace.svg(), trace.svg(wide=True))
    assert browser.run(TEXTS) == []
    trace.save(page := tmp_path / "page.html")
    browser.open(page)
    assert browser.run(TEXTS) == []


@pytest.mark.slow
@pytest.mark.parametrize("lesson", LESSONS, ids=lambda path: path.stem)
def test_texts_of_lessons_stay_apart(lesson: Path, browser: Browser, tmp_path: Path) -> None:
    """In every run that a lesson shows, as its page and as its picture."""
    names: dict[str, Any] = {"__name__": "__main__"}
    shown = 0
    for cell in json.loads(lesson.read_text("utf-8"))["cells"]:
        if cell["cell_type"] != "code" or cell["source"][0].startswith("q.play("):
            continue
        *before, last = cell["source"]
        exec("".join(before) + (f"run = {last}" if last.endswith(".trace") else last), names)
        if not last.endswith(".trace"):
            continue
        show(browser, tmp_path, names["run"].svg())
        assert browser.run(TEXTS) == []
        names["run"].save(page := tmp_path / "page.html")
        browser.open(page, width=900, height=700)
        assert browser.run(TEXTS) == []
        shown += 1
    assert shown


@pytest.mark.slow
def test_slide(browser: Browser, tmp_path: Path) -> None:
    """1280 by 720 pixels, with text of at least 14, and all messages of the duel."""
    trace = duel()
    slide = tmp_path / "duel.svg"
    trace.save(slide, between=("0ms", "40ms"), wide=True)
    show(browser, tmp_path, slide.read_text("utf-8"))
    size = browser.run("(r => [r.width, r.height])(document.querySelector('svg').getBoundingClientRect())")
    assert size == [1280, 720]
    scale = "document.querySelector('svg').getScreenCTM().a"
    sizes = browser.run(
        f"[...document.querySelectorAll('text')].map(e => parseFloat(getComputedStyle(e).fontSize) * {scale})"
    )
    assert min(sizes) >= 13.99
    arrived = sum(trace.kinds[kind] == "receive" for kind in trace.column("kind"))
    assert browser.run("document.querySelectorAll('.qrt-tip').length") == arrived


def test_part_of_a_run() -> None:
    """Only what happened between the two times; seconds, text with a unit, or numbers of events."""
    trace = duel()
    times = [time for time in trace["time"] if 500_000 <= time <= 1_500_000]
    part = trace.svg(between=("500us", 0.0015))
    clock = [float(text) / 1000 for text in re.findall(r">(\d+\.\d{3})<", part)]
    assert clock and min(times) / 1e9 - 1e-6 <= min(clock) and max(clock) <= max(times) / 1e9
    assert trace.svg(between=(0, len(trace) - 1)).count("<title>") > part.count("<title>")


def test_how_it_ends() -> None:
    """The caption of a picture says what is violated, or which nodes are blocked."""
    found = q.campaign("raft", seeds=4, bug="vote-before-sync", save=None).violations[0]
    with q.replay(found.run) as c:
        c.check()
        assert ">durability is violated in the marked step; " in c.trace.svg(wide=True)
    with q.Cluster("2pc", nodes=4, seed=1) as c:
        c.crash(1, effect=6)
        c.transaction({2: "debit 5", 3: "credit 5"}, coordinator=1, timeout=2)
        assert ">blocked: n2 and n3 for 1.7 s; " in c.trace.svg()


def test_what_has_no_room(tmp_path: Path) -> None:
    """If a picture has no room, the message says what to do, and that works."""
    with q.Cluster("raft", nodes=5, seed=7) as c:
        c.run(2)
        trace = c.trace
    for wide in (True, False):
        with pytest.raises(
            q.RangeError, match="no room for all that happened from 100ms to 2s: end it at"
        ) as caught:
            trace.svg(between=("100ms", 2.0), wide=wide)
        assert "<svg" in trace.svg(between=("100ms", str(caught.value).split()[-1]), wide=wide)
    for between, says in {
        ("40ms", "10ms"): "from 40ms to 10ms: the second time must be after the first",
        (5.0, 6.0): "nothing happened from 5s to 6s; the recorded run lasts from 0ms to",
    }.items():
        with pytest.raises(q.RangeError, match=says):
            trace.svg(between=between)
    for wrong in ("10ms", ("10ms",)):
        with pytest.raises(q.ArgumentError, match="`between` takes two times"):
            trace.svg(between=wrong)
    with pytest.raises(q.ArgumentError, match="a slide takes times"):
        trace.svg(between=(0, 1), wide=True)
    with pytest.raises(q.ArgumentError, match=r"are for pictures: name the file run\.svg"):
        trace.save(tmp_path / "run.html", wide=True)
    for protocol in ("raft", "paxos"):
        with q.Cluster(protocol, nodes=15, seed=7) as c:
            c.run(0.1)
            with pytest.raises(q.RangeError, match="no room for 15 nodes"):
                c.trace.svg(wide=True)


@pytest.mark.slow
def test_png_and_pdf(tmp_path: Path) -> None:
    """Through CairoSVG; without it, the message says how to install it."""
    trace = duel()
    try:
        import cairosvg  # noqa: F401
    except (ModuleNotFoundError, OSError) as error:
        missing = "apt install libcairo2" if isinstance(error, OSError) else r'install "quorate\[pictures\]"'
        with pytest.raises(ImportError, match=missing):
            trace.save(tmp_path / "duel.png")
        assert not list(tmp_path.iterdir())
        return
    trace.save(tmp_path / "duel.png", wide=True)
    png = (tmp_path / "duel.png").read_bytes()
    assert png[:8] == b"\x89PNG\r\n\x1a\n"
    assert [int.from_bytes(png[at : at + 4], "big") for at in (16, 20)] == [2560, 1440]
    trace.save(tmp_path / "duel.PDF", between=("0ms", "1ms"))
    assert (tmp_path / "duel.PDF").read_bytes().startswith(b"%PDF")


def test_numbers_of_events_that_could_be_seconds_warn():
    with q.Cluster("raft") as c:
        c.run(2)
        with pytest.warns(UserWarning, match='numbers of events; for times, write "2s"'):
            c.trace.svg(between=(1, 2))
        assert "<svg" in c.trace.svg(between=(1, 20))
