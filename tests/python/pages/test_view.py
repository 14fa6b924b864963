"""The view of a run: its page as data, in a browser, and the picture beside it."""

from __future__ import annotations

import pickle
import re
from collections.abc import Iterator
from functools import cache
from html import unescape
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from abilities import SERVE_USERS
from browser import Browser
from hasty import Hasty
from live_support import PatientCluster
from quorate._results.trace import COLUMNS
from quorate.cli import main
from viewing import model_of


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


def short_run(protocol: str) -> q.Trace:
    """A run whose messages fit into a picture, with a proposal where the protocol takes one."""
    with q.Cluster(protocol, nodes=3, seed=3) as c:
        c.run(0.001)
        first = 1 if protocol in ("2pc", "3pc", "paxos", "benor", "floodset") else None
        if protocol in ("bully", "ring", "timestamp"):
            c.elect()
        else:
            c.propose("1", **({"node": first} if first else {}))
        return c.trace


def numbers(data: object) -> Iterator[float]:
    if isinstance(data, dict | list):
        for one in data.values() if isinstance(data, dict) else data:
            yield from numbers(one)
    elif isinstance(data, int | float):
        yield data


@pytest.mark.parametrize("protocol", SERVE_USERS)
def test_picture_has_every_message_that_fits(protocol: str) -> None:
    """One line for each message that is not folded away: to its receipt, to its loss, or open-ended."""
    trace = short_run(protocol)
    picture, events = trace.svg(), [str(event).split()[2:4] for event in trace]
    skips = "after the first election" in picture
    later = range(events.index(["role", "leader"]) if skips else 0, len(events))
    sent = len({trace["link"][i] for i in later if events[i][0] in ("send", "receive", "drop")})
    folded = sum(map(int, re.findall(r"(\d+) routine messages? folded away", picture)))
    assert 0 < sent - folded == len(re.findall(r'class="qrt-(?:send|lost)', picture))
    assert ("messages are drawn" in picture) == skips


def test_picture_says_what_it_leaves_out() -> None:
    """A long run is drawn in part, and the picture counts the rest."""
    with q.Cluster("raft", seed=3) as c:
        c.run(5)
        sent = sum(kind == 1 for kind in c.trace.column("kind"))
        assert re.search(rf">\d+ of {sent} messages are drawn", c.trace.svg())


@pytest.mark.slow
def test_lost_messages_are_always_drawn(browser: Browser, tmp_path: Path) -> None:
    """A new leader is elected because no node heard the old one. Picture and page show the lost messages."""
    with q.Cluster("raft", nodes=3, seed=3) as c:
        old = c.wait_leader()
        c.run(0.2)
        c.isolate(old)
        c.wait_leader(other_than=old)
        c.run(10)
        trace = c.trace
    picture = trace.svg()
    assert "what led to the marked event" in picture
    assert picture.count('class="qrt-lost"') >= 2
    trace.save(page := tmp_path / "run.html")
    model = model_of(page.read_text())
    lost = model["topics"].index("lost messages")
    kinds = {model["kinds"][model["events"]["kind"][i]] for i in model["story"]}
    assert "drop" in kinds
    assert model["events"]["topic"].count(lost) == model["events"]["kind"].count(model["kinds"].index("drop"))
    browser.open(page)
    assert 2 <= browser.page.locator(".diagram .cross.lost").count() < 20  # only the first of each series


def test_the_first_decision_is_drawn() -> None:
    """A long run without a leader is cut after its beginning, but not before the messages that decided."""
    with q.Cluster("paxos", nodes=3, seed=1) as c:
        c.isolate(1)
        c.propose_later("late", node=1)
        c.run(2)
        c.heal()
        c.run(3)
        picture = c.trace.svg()
    assert "messages are drawn: how it begins" in picture
    assert "decides &quot;late&quot;" in picture and ">accept &quot;late&quot;" in picture


@pytest.mark.slow
def test_values_stand_where_they_are_decided(browser: Browser, tmp_path: Path) -> None:
    """Proposals, messages and decisions show the value itself, in picture and page. Votes show their
    outcome.
    """
    hostile = "<b>\x1b[31m\u202e"
    with q.Cluster("paxos", nodes=3, seed=2) as c:
        for node, value in enumerate(("green", "pay the rent"), 1):
            c.propose_later(value, node=node)
        c.run(0.5)
        c.propose(hostile, node=1)
        trace = c.trace
    trace.save(page := tmp_path / "run.html")
    texts = model_of(page.read_text())["texts"]
    picture = unescape(trace.svg())
    for says in ('receives a proposal: "green"', 'decides "pay the rent"', 'accept "pay the rent" '):
        assert says in picture and any(says in text for text in texts)
    assert "\x1b" not in picture and "\u202e" not in picture and "<b>" not in trace.svg()
    browser.open(page)
    assert browser.errors == []
    with q.Cluster("raft", nodes=3, seed=3) as c:
        c.wait_leader()
        assert ">vote granted t1<" in c.trace.svg()
    with q.Cluster("2pc", nodes=3, seed=1) as c:
        c.transaction([1, 2, 3], refuse=[3])
        c.run(0.01)
        picture = c.trace.svg()
        assert ">vote no n1:1<" in picture and ">decision abort n1:1<" in picture
        assert "proposal:" not in picture
    with q.Cluster("bully", nodes=3, seed=1) as c:
        c.elect()
        assert ">elects n3" in c.trace.svg()


@pytest.mark.slow
@pytest.mark.parametrize("protocol", SERVE_USERS)
def test_page_of_every_protocol(protocol: str, browser: Browser, tmp_path: Path) -> None:
    """It opens, draws every message and asks for nothing; no number in it is too large for a script."""
    trace = short_run(protocol)
    page = tmp_path / "run.html"
    trace.save(page)
    model = model_of(page.read_text())
    assert len(model["events"]["time"]) == len(trace) == sum(model["steps"]) == model["total"]
    assert max(numbers(model)) < 2**53
    browser.open(page)
    assert browser.errors == [] and browser.requests == [page.as_uri()]
    sent = sum(kind == 1 for kind in trace.column("kind"))
    assert browser.run("document.querySelectorAll('.arrow').length") == sent
    assert protocol in browser.run("document.querySelector('h1').textContent")


def test_picture_of_a_transaction_that_is_blocked() -> None:
    """Without a leader or a violation, the picture begins at the start of the run, where the transaction
    is.
    """
    with q.Cluster("2pc", seed=1) as c:
        c.apply(q.Plan().at("1ms", "crash", node=1))
        c.transaction({2: "debit 5", 3: "credit 5"}, coordinator=1, timeout=2)
        picture = c.trace.svg()
    assert picture.count(">votes yes<") == picture.count(">blocked<") == 2
    assert "messages are drawn: how it begins" in picture


def test_files_are_what_their_names_say(tmp_path: Path) -> None:
    """A slide must be a picture. A file name that is neither a picture nor a page is refused, in the shell
    too.
    """
    trace = short_run("raft")
    trace.save(tmp_path / "slide.SVG")
    assert (tmp_path / "slide.SVG").read_text().lstrip().startswith("<svg")
    with pytest.raises(q.ArgumentError, match=r"slide\.gif is neither"):
        trace.save(tmp_path / "slide.gif")
    with pytest.raises(SystemExit, match="2"):
        main(["demo", "--picture", "slide.png"])
    assert not (tmp_path / "slide.png").exists()


@cache
def forgetful() -> Any:
    """The run of a member that forgets its vote, found by a campaign."""
    return q.campaign("raft", seeds=4, bug="vote-before-sync", save=None).violations[0].run


def failing() -> q.Cluster:
    """That run at its end."""
    return q.replay(forgetful())


@pytest.mark.slow
def test_safe_but_blocked(browser: Browser, tmp_path: Path) -> None:
    """If nothing is violated but the run is blocked, the page does not say that all is well."""

    def verdict(c: q.Cluster) -> str:
        c.trace.save(page := tmp_path / "run.html")
        browser.open(page)
        assert browser.errors == []
        text: str = browser.run("document.querySelector('header .verdict').textContent")
        return text

    with q.Cluster("2pc", nodes=4, seed=1) as c:
        c.crash(1, effect=6)
        done = c.transaction({2: "debit 5", 3: "credit 5"}, coordinator=1, timeout=2)
        assert set(done.blocked) == {2, 3}
        assert re.match(r"unknown: .*; blocked: n2 and n3 for 1\.7 s", verdict(c))
        assert "propose a value" not in str(c.check())
        c.restart(1)
        c.run(1)
        assert "ok" in verdict(c)
    with q.Cluster("raft", nodes=3, seed=3) as c:
        c.wait_leader()
        assert "ok" in verdict(c)
        c.crash(1)
        c.crash(2)
        c.run(2)
        assert re.match(r"safe, but no leader for [12]\.\d s", verdict(c))
    with q.Cluster("paxos", nodes=3, seed=3) as c:
        c.crash(1)
        c.crash(2)
        c.propose_later("green", node=3)
        c.run(2)
        assert re.match(r"unknown: .*; no decision for [12]\.\d s", verdict(c))


@pytest.mark.slow
def test_a_projector_and_keys(browser: Browser, tmp_path: Path) -> None:
    """At 1280x720 and 150 %, eight rows are seen below a violation, too; keys work before any click."""
    with failing() as c:
        c.check()
        c.trace.save(page := tmp_path / "violation.html")
    browser.open(page, width=853, height=480)
    rows = """(() => {
      const frame = document.querySelector('.diagram').getBoundingClientRect();
      const end = Math.min(frame.bottom, innerHeight);
      const head = document.querySelector('.heads').getBoundingClientRect().bottom;
      return [...document.querySelectorAll('.band')].map(e => e.getBoundingClientRect())
        .filter(r => r.top >= head - 1 && r.bottom <= end + 1).length;
    })()"""
    assert browser.run(rows) >= 8
    count = "document.querySelector('.count').textContent"
    at = browser.run(count)
    browser.call("Input.dispatchKeyEvent", type="keyDown", key="k")
    assert browser.run(count) != at
    browser.open(page)
    legend = browser.run("document.querySelector('.legend').textContent")
    assert all(word in legend for word in ("vote request", "lost", "leads", "stands for election", "down"))


@pytest.mark.slow
def test_violation_first(browser: Browser, tmp_path: Path) -> None:
    """The verdict, the step that violates it, and only what led to it; keys, slider and switches move on."""
    with failing() as c:
        result, page = c.check(), tmp_path / "violation.html"
        c.trace.save(page)
    browser.open(page)
    assert browser.errors == []
    bad = next(p for p in result if p.verdict == "violated")
    assert bad.name in browser.run("document.querySelector('header').textContent")
    count = "document.querySelector('.count').textContent"
    drawn = "document.querySelectorAll('.band').length"
    assert 1 < browser.run(drawn) < 200
    at = browser.run(count)
    browser.key("k")
    assert browser.run(count) != at
    browser.key("v")
    assert browser.run(count) == at
    assert browser.run("document.querySelectorAll('.wrong').length") >= 1
    few = browser.run(drawn)
    switches = "[...document.querySelectorAll('.chips button')]"
    browser.run(f"{switches}.find(b => b.textContent.startsWith('log')).click()")
    assert browser.run(drawn) > few
    browser.run("const r = document.querySelector('input'); r.value = 0; r.dispatchEvent(new Event('input'))")
    assert browser.run(count).startswith("step 1 of")


@pytest.mark.slow
def test_where_it_parts(browser: Browser, tmp_path: Path) -> None:
    """The page compares a failing run with the same run without the decisive event, and can show either."""
    with failing() as c:
        act = c.check()["durability"].explain().act
        c.trace.save(page := tmp_path / "parts.html")
    model = model_of(page.read_text())
    other = model["other"]
    there, parting = other["model"], other["parting"]
    assert act and act.number <= parting < act.number + 10 and other["holds"] == "durability"
    for i in range(there["first"] + 1, parting):  # up to there it is one run
        for column in ("time", "node", "kind", "peer"):
            assert model["events"][column][i - model["first"]] == there["events"][column][i - there["first"]]
    browser.open(page)
    assert browser.errors == []
    first = "[...document.querySelectorAll('.parts tbody tr:first-child td')].map(e => e.textContent)"
    _, here, beside = browser.run(first)
    assert "votes for" in here and "votes for" not in beside
    title = "document.querySelector('h1 bdi').textContent"
    was = browser.run(title)
    browser.run("document.querySelector('.parts button').click()")
    assert browser.run(title) == "the same run without (*)"
    assert browser.run("document.querySelectorAll('.band').length") > 1
    browser.run("document.querySelector('h1 button').click()")
    assert browser.run(title) == was and browser.errors == []


def test_beside_another_run() -> None:
    """The page marks the first event that differs from a chosen run, or nothing if both are the same."""

    def run(**options: str) -> q.Trace:
        with q.Cluster("raft", nodes=3, seed=3, **options) as c:
            c.wait_leader()
            c.run(0.2)
            return c.trace

    one, same, slower = run(), run(), run(heartbeat_interval="40ms")
    rows = [list(zip(*(t.column(name) for name in COLUMNS), strict=True)) for t in (one, slower)]
    first = next(i for i, (a, b) in enumerate(zip(*rows, strict=False)) if a != b)
    assert model_of(one.html(beside=slower))["other"]["parting"] == first
    assert "parting" not in model_of(one.html(beside=same))["other"]
    assert "other" not in model_of(one.html())
    with pytest.raises(q.QuorateError, match="to compare with is this one"):
        one.html(beside=one)


@pytest.mark.slow
def test_no_arrow_looks_relayed(browser: Browser, tmp_path: Path) -> None:
    """No arrow passes through an event of a node between its ends, in the picture or in the page."""
    with q.Cluster("raft", nodes=5, seed=1) as c:
        c.wait_leader()
        trace = c.trace
    picture = tmp_path / "run.html"
    assert re.search(r'class="qrt-send" d="[^"]*Q', trace.svg())
    picture.write_text(f"<!doctype html><meta charset=utf-8>{trace.svg()}<p id=run>it is all there</p>")
    trace.save(page := tmp_path / "page.html")
    for path, arrows in ((picture, ".qrt-send:not(.qrt-open)"), (page, ".arrow:not(.far)")):
        browser.open(path)
        near = browser.run(f"""(() => {{
          const place = circle => [circle.cx.baseVal.value, circle.cy.baseVal.value];
          const dots = [...document.querySelectorAll('circle')].map(place);
          return [...document.querySelectorAll('{arrows}')].map(arrow => {{
            const size = arrow.getTotalLength(), ends = [0, size].map(at => arrow.getPointAtLength(at).x);
            const between = dots.filter(([x]) => x > Math.min(...ends) + 15 && x < Math.max(...ends) - 15);
            let least = 99;
            for (let at = 0; at <= size; at++) {{
              const p = arrow.getPointAtLength(at);
              for (const [x, y] of between) least = Math.min(least, Math.hypot(p.x - x, p.y - y));
            }}
            return least;
          }});
        }})()""")
        assert len(near) > 10 and min(near) >= 4


@pytest.mark.slow
def test_large_page(browser: Browser, tmp_path: Path) -> None:
    """100,000 events take at most 1.2 MB; the page says which events it lacks."""
    with q.Cluster("raft", nodes=5, seed=1) as c:
        c.load(clients=8, operations=12_000)
        trace = c.trace
    page = tmp_path / "large.html"
    assert len(trace) > 100_000
    page.write_text(trace.html(events=100_000))
    assert page.stat().st_size <= 1_200_000
    browser.open(page)
    assert browser.errors == [] and browser.run("document.querySelectorAll('.band').length") <= 400
    assert f"of {len(trace):,}; the others are not in it" in browser.run("document.body.innerText")


def test_what_nodes_hold_and_messages_say() -> None:
    """The run is repeated for its page, to show every field of a message, and of a node after each step."""
    with q.Cluster("raft", nodes=3, seed=3) as c:
        c.wait_leader()
        c.propose("x = 1")
        model = model_of(c.trace.html())
        texts, own = model["texts"], model["own"]
        now: dict[tuple[int, str], str] = {}
        for node, name, value in zip(own["node"], own["field"], own["value"], strict=True):
            now[node, texts[name]] = texts[value]
        assert {name: now[1, name] for name in ("role", "term", "commit")} == {
            name: str(c.node(1)[name]) for name in ("role", "term", "commit")
        }
    assert "vote granted t1" in texts
    assert any("previous_index 0" in text for text in texts)


@pytest.mark.slow
def test_members_that_change_have_words(browser: Browser, tmp_path: Path) -> None:
    """A run whose members come and go: its events have names, and say what changed."""
    with q.Cluster("raft", nodes=3, spares=1, seed=1) as c:
        c.wait_leader()
        c.promote(c.add())
        c.trace.save(page := tmp_path / "run.html")
    data = model_of(page.read_text())
    kinds = {data["kinds"][kind] for kind in data["events"]["kind"]}
    assert "members" in kinds
    said = [data["texts"][says] for says in data["events"]["says"]]
    assert any(text.startswith("has other voters from ") for text in said)
    browser.open(page)
    assert browser.errors == []
    assert "undefined" not in browser.run("document.body.innerText")


def test_captured_run(tmp_path: Path) -> None:
    """A capture, even a live one, is replayed to get the details that its events lack."""
    with PatientCluster("raft", nodes=3, runtime="live", capture=str(tmp_path / "run")) as c:
        c.wait_leader()
        c.propose("x = 1")
    model = model_of(q.replay(tmp_path / "run", record=100_000).trace.html())
    assert {"role", "term", "commit"} <= {model["texts"][field] for field in model["own"]["field"]}
    assert any("vote_reply" in text and "granted 1" in text for text in model["texts"])


@pytest.mark.slow
def test_a_step_that_drops_cut_in_two(browser: Browser, tmp_path: Path) -> None:
    """A dropped message is an event of its receiver in the middle of the sender's step. The page must still
    show the sender's new state.
    """
    with q.Cluster("raft", nodes=5, seed=1) as c:
        c.wait_leader()
        c.partition([[1, 2], [3, 4, 5]])
        c.crash(3)
        c.run(0.5)
        c.restart(3)
        c.run(1)
        page = tmp_path / "cut.html"
        c.trace.save(page)
    browser.open(page)
    assert "leader" in browser.run("[...document.querySelectorAll('dl .new')].map(e => e.textContent).join()")


class Echo(q.Node):
    """Says what it was given, and counts what it hears."""

    def on_start(self) -> None:
        self.state = {"heard": 0}

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        self.send_all({"says": value})

    def on_message(self, sender: int, message: dict[str, str]) -> None:
        print("heard", message["says"])
        self.state["heard"] += 1


@pytest.mark.slow
def test_own_protocol(capsys: pytest.CaptureFixture[str], browser: Browser, tmp_path: Path) -> None:
    """The page shows its messages as they were written, and its state after each step. Nothing is printed
    twice.
    """
    hostile = "</script><img src=x onerror=alert(1)>\u202e"
    with q.Cluster(Echo, nodes=3) as c:
        c.propose_later(hostile, node=1)
        c.run(0.1)
        said = capsys.readouterr().out
        page = tmp_path / "own.html"
        c.trace.save(page)
        assert "says" in c.trace.svg() and "onerror=alert(1)>" not in c.trace.svg()
        assert said.count("heard") == 2 and capsys.readouterr().out == ""
    texts = model_of(page.read_text())["texts"]
    assert {"state.heard", "1"} <= set(texts)
    browser.open(page)
    assert browser.errors == [] and browser.run("document.images.length") == 0
    assert "onerror" in browser.run("document.body.innerText")
    states = browser.run("[...document.querySelectorAll('dl div')].map(e => e.textContent)")
    assert [text[:8] for text in states] == ["n1 state", "n2 state", "n3 state"]
    assert "\u202e" not in browser.run("document.body.innerText")
    browser.open(page, width=640)
    assert max(browser.run("[...document.querySelectorAll('dt')].map(e => e.offsetHeight)")) < 25  # one line


@pytest.mark.slow
def test_history(browser: Browser, tmp_path: Path) -> None:
    """If a history is not linearizable, the page shows its operations, and marks the bad one."""
    found = q.campaign("raft", seeds=200, bug="read-before-confirm", save=None)
    run = next(v.run for v in found.violations if "linearizability" in v.properties)
    page = tmp_path / "history.html"
    with q.replay(run) as c:
        assert c.check()["linearizability"].verdict == "violated"
        c.trace.save(page)
    browser.open(page)
    assert browser.errors == []
    assert browser.run("document.querySelectorAll('.history .off').length") == 1
    assert browser.run("document.querySelectorAll('.history .box').length") > 1


def test_verdict_in_a_notebook() -> None:
    """The view of a violating run is shown below the table, as long as its cluster is open."""
    with failing() as c:
        result = c.check()
        assert "<iframe" in result._repr_html_()
        assert pickle.loads(pickle.dumps(result)) == result
    assert "<iframe" not in result._repr_html_()


@pytest.mark.slow
def test_notebook_cell(browser: Browser, tmp_path: Path) -> None:
    """A cell has the page in a frame that may do nothing but run its script, and the picture below it."""
    with q.Cluster("raft", nodes=3, seed=3) as c:
        c.wait_leader()
        cell = c.trace._repr_html_()
    assert "<img" in cell and 'sandbox="allow-scripts"' in cell
    page = tmp_path / "cell.html"
    page.write_text(f"<!doctype html><meta charset=utf-8><body><p id=run>cell</p>{cell}")
    browser.open(page)
    assert browser.errors == [] and {r for r in browser.requests if r.startswith("http")} == set()


@pytest.mark.slow
def test_a_short_failure_shows_all_its_messages(browser: Browser, tmp_path: Path) -> None:
    with q.Cluster(Hasty, nodes=3) as c:
        c.hold()
        c.propose_later("a", node=1), c.deliver(link=(1, 3)), c.propose_later("b", node=2)
        assert c.check().violations
        c.trace.save(tmp_path / "short.html")
    browser.open(tmp_path / "short.html")
    pressed = "[...document.querySelectorAll('.chips [aria-pressed=true]')].map(b => b.textContent).join()"
    assert browser.run(pressed).startswith("what led to it,protocol")


class Rash(q.Node):
    """It decides whatever it is given, and tells the others in vain."""

    def on_start(self) -> None:
        self.beats = 0
        self.set_timer("beat", 0.01)

    def on_timer(self, name: str) -> None:
        self.beats += 1
        self.send_all("beat")
        self.set_timer("beat", 0.01)

    def on_message(self, sender: int, message: str) -> None:
        pass

    def on_propose(self, value: str, ticket: int) -> None:
        self.decide(1, [value] if self.id == 2 else value)
        self.reply(ticket)


def rash_run() -> q.Trace:
    with q.Cluster(Rash, nodes=3) as c:
        c.propose("a", node=1)
        c.isolate(3)
        c.run(0.2)
        c.propose("b", node=2)
        c.check()
        return c.trace


IN_VIEW = """(() => {
  const [row, heads, frame] = ['.selected', '.heads', '.diagram']
    .map(one => document.querySelector(one).getBoundingClientRect());
  const x = row.left + +document.querySelector('.selected').dataset.x;
  return row.top >= heads.bottom && row.bottom <= frame.bottom + 1 && x > frame.left && x < frame.right;
})()"""


@pytest.mark.slow
@pytest.mark.parametrize("width", [390, 1280])
def test_the_selected_row_stays_in_view(browser: Browser, tmp_path: Path, width: int) -> None:
    """After a jump, a key, a filter, and a change of the address, which always names that row."""
    with q.Cluster("raft", nodes=5, seed=7) as c:
        c.run(0.3)
        c.crash("leader")
        c.run(0.5)
        c.trace.save(page := tmp_path / "run.html")
    step = "+document.querySelector('.selected').dataset.step"
    browser.open(page, width, 720)
    for key in "k" * 30 + "j" * 40:
        browser.key(key)
        assert browser.run(IN_VIEW)
    for _ in range(2):
        browser.page.locator(".chips button", has_text="log").click()
        assert browser.run(IN_VIEW)
        steps = model_of(page.read_text())["steps"]
        assert browser.run("location.hash") == f"#{sum(steps[: browser.run(step)])}"
    there, chosen = browser.run(f"[location.hash, {step}]")
    browser.key("k")
    browser.run(f"location.hash = '{there}'")
    browser.wait(f"{step} === {chosen}")
    assert browser.run(IN_VIEW) and browser.errors == []


@pytest.mark.slow
def test_a_frame_that_gets_its_size_later_shows_the_violation(browser: Browser) -> None:
    browser.page.set_content(f"<div hidden>{rash_run()._repr_html_()}</div>")
    frame = browser.page.frames[1]
    frame.locator("html[data-ready]").wait_for(state="attached")
    frame.evaluate("document.querySelectorAll('.chips [aria-pressed=false]').forEach(chip => chip.click())")
    browser.run("document.querySelector('div').hidden = false")
    frame.evaluate("""async () => {
      const diagram = document.querySelector('.diagram');
      for (let i = 0; i < 600 && !diagram.scrollTop; i++) await new Promise(requestAnimationFrame);
    }""")
    assert frame.evaluate(IN_VIEW) and frame.evaluate("document.querySelector('.diagram').scrollTop") > 0


@pytest.mark.slow
def test_the_view_of_a_class(browser: Browser, tmp_path: Path) -> None:
    """A filter draws what it names, a column has the decided values, and timers have their names."""
    (trace := rash_run()).save(page := tmp_path / "run.html")
    browser.open(page)
    decided = browser.page.locator(".side tbody td:last-child").all_inner_texts()
    assert [text.replace("'", '"') for text in decided] == ['"a"', '["b"]', ""]
    assert "state" not in browser.page.inner_text(".side dl")

    def only(*names: str) -> int:
        for chip in browser.page.locator(".chips button").all():
            if (chip.get_attribute("aria-pressed") == "true") != chip.inner_text().startswith(names):
                chip.click()
        return browser.page.locator(".diagram .cross.lost").count()

    lost = [trace.kinds[kind] for kind in trace.column("kind")].count("drop")
    assert lost > 20 and (only("protocol"), only("lost messages")) == (0, lost)
    only("disk and timers")
    browser.key("k")
    assert browser.page.locator(".side li").first.inner_text().startswith("timer beat")


@pytest.mark.parametrize(("protocol", "value"), [("paxos", '"1"'), ("bully", "n3"), ("2pc", "n1:1 commit")])
def test_the_column_of_decisions_has_their_values(protocol: str, value: str) -> None:
    model = model_of(short_run(protocol).html())
    changes = zip(model["states"]["field"], model["states"]["value"], strict=True)
    assert {model["texts"][text] for field, text in changes if model["fields"][field] == "decided"} == {value}
