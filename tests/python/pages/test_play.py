"""The interactive page: it computes what the library computes."""

from __future__ import annotations

import contextlib
import io
import os
import random
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from browser import Browser
from firefox import Firefox
from playing import ANSWERED, LEADS, OVERLAPS, PROTOCOLS, needs_the_page, press, printed, settled, wait
from quorate.cli import main

RUNS = int(os.environ.get("QUORATE_PLAY_RUNS", 1))  # of each protocol
RELEASED = {
    "protocol=2pc&nodes=3&seed=1&touch=transact~1@5.000000,crash~1@10.000000&at=900.0"
    "00000": "2807afdbc1df2d39",
    "protocol=multi-paxos&nodes=3&seed=2&touch=write~1~~~~v@400.000000,pause~2@420.00"
    "0000,wipe~3@500.000000,resume~2@700.000000,restart~3@800.000000,read~2~~~~stale@"
    "900.000000&at=1500.000000": "45b076c49cdce7c6",
    "protocol=raft&nodes=5&seed=7&touch=propose~2~~~~a%2eb%20%C3%A4@400.000000,crash~"
    "1@450.000000,write~1~~~~v@500.000000,cut~2~3@550.000000,restart~1@900.000000,rea"
    "d~2@950.000000,reconnect~2~3@1000.000000,add~6@1100.000000,promote~6@1400.000000"
    ",remove~3@1700.000000&at=2200.000000": "dae644e604d79db2",
    "protocol=versions&nodes=5&seed=5&touch=write~1~~~~a@10.000000,write~2~~~~b@10.00"
    "0000,read~1@90.000000&at=300.000000": "41a689950e71c1a2",
}

needs_the_page()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


def touch_at_random(browser: Browser, draw: random.Random, count: int) -> None:
    """Crashes, lost messages, cut links, clients, members, proposals, and steps back, by keys alone."""
    more = "ccca" if browser.run("hasClients(state.run.setup)") else ""
    for _ in range(count):
        browser.run(f"go(state.s + {draw.uniform(0.1, 3)})")
        key = draw.choice("123451234512345mmmmmpp<" + more)
        if key == "<":
            browser.run(f"go(state.s - {draw.uniform(0, 3)})")
        elif key in "ap":
            press(browser, key)
        else:
            press(browser, key)
            items = browser.run("[...document.querySelectorAll('[role=menuitem]')].map(b => b.dataset.key)")
            if items:
                press(browser, draw.choice(items))
        browser.run("turn")


def reload(browser: Browser) -> None:
    """Opens the address again."""
    browser.page.reload()
    browser.wait("document.documentElement.dataset.ready")


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_one_hash_everywhere(browser: Browser, tmp_path: Path, protocol: str) -> None:
    """The page, the script that it exports, and its reopened address give the same hash."""
    q.play(protocol).save(page := tmp_path / "play.html")
    browser.open(page, 900, 600)
    for number in range(RUNS):
        draw = random.Random(f"{protocol} {number}")
        browser.run(f"play(false); startFrom('#protocol={protocol}&seed={draw.randrange(1000)}')")
        touch_at_random(browser, draw, 8)
        here, script = settled(browser), browser.run("pythonNow()")
        assert len(browser.run("state.run.touches")) > 2
        output = printed(script)
        assert output.startswith(here) and f"# {output.splitlines()[0]}\n" in script, script
        reload(browser)
        assert settled(browser) == here, script
    assert browser.errors == [] and {r for r in browser.requests if r[:5] != "blob:"} == {page.as_uri()}


def test_touches_of_one_instant(browser: Browser, tmp_path: Path) -> None:
    """The immediate effects of one action happen before the next action, in the script as well."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    for step in ("go(14)", "2s", "go(state.s + 6)", "2g1c"):
        if step.startswith("go"):
            browser.run(step)
            continue
        for key in step:
            press(browser, key)
    browser.run("turn")
    here = settled(browser)
    assert len({touch["t"] for touch in browser.run("state.run.touches")}) == 2
    assert printed(browser.run("pythonNow()")).startswith(here)


def test_long_run(browser: Browser, tmp_path: Path) -> None:
    """The page forgets old events. Going back to them shows the same as the first time."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    browser.run("go(20).then(() => touch({is: 'crash', node: 1})).then(() => go(25))")
    early = settled(browser), browser.run("[$('story').innerText, $('nodes').innerText]")
    for second in (300, 600):
        browser.run(f"go({second}).then(() => touch({{is: 'propose', node: 2, value: 'v'}}))")
        browser.run("go(state.s + 1)")
        assert browser.run("state.run.events.length") < 5000
    late, here = settled(browser), browser.run("state.s")
    assert browser.run("state.run.count") > 10_000 and printed(browser.run("pythonNow()")).startswith(late)
    browser.run("go(25)")
    assert (settled(browser), browser.run("[$('story').innerText, $('nodes').innerText]")) == early
    browser.run(f"go({here})")
    assert settled(browser) == late and browser.errors == []


@pytest.mark.parametrize("nodes", [9, 10, 17, 25])
def test_many_nodes(browser: Browser, tmp_path: Path, nodes: int) -> None:
    """No words cover others, and two digits name a node."""
    q.play(nodes=nodes).save(page := tmp_path / "play.html")
    browser.open(page, 1280, 720)
    for at in (10, 30, 60):
        browser.run(f"go({at})")
        assert browser.run(OVERLAPS) == []
    for key in "07c" if nodes > 9 else "7c":
        press(browser, key)
    browser.run("turn")
    assert not browser.run("state.run.standingAt(state.s).nodes[7].up")
    browser.run(f"touch({{is: 'cut', node: 2, to: {nodes}}})")
    assert browser.run("document.querySelectorAll('.wire .cross').length") == 1
    assert printed(browser.run("pythonNow()")).startswith(settled(browser))


def test_every_mistake_can_be_chosen(browser: Browser, tmp_path: Path) -> None:
    """The page adds the options that a mistake needs. Then a client reads through its cache."""
    q.play(nodes=3).save(page := tmp_path / "play.html")
    browser.open(page)
    for name in browser.run("huntsOf(state.run.setup).map(one => one.name)"):
        browser.run(f"$('bug').value = '{name}'; $('bug').dispatchEvent(new Event('change')); turn")
        assert browser.run("[state.run.setup.options.bug, state.word]") == [name, ""]
    wait(browser, LEADS, 0)
    for key in "ck":
        press(browser, key)
    wait(browser, ANSWERED, 0)
    here, script = settled(browser), browser.run("pythonNow()")
    assert 'read="cached"' in script and printed(script).startswith(here)


@pytest.mark.parametrize(
    ("address", "says"),
    [
        ("protocol=raft&touch=crash~3@5,explode~1@7&at=20", "goes on without them: explode~1@7"),
        ("protocol=raft&touch=plan~~~~~{}@5,load~~~~~7!@6&at=9", "them: plan~~~~~{}@5, load~~~~~7!@6"),
        ("protocol=raft&at=soon&seed=%E0%A4%A", "at=soon, seed=%E0%A4%A"),
        ("protocol=craft", "no protocol 'craft'"),
        ("protocol=raft&nodes=26", "1 to 25 nodes, not 26"),
        ("protocol=raft&delay=<b>slow</b>", "<b>slow</b>"),
        ("protocol=raft&touch=crash~9@5&at=20", "9"),
        ("protocol=raft&at=20&hash=00000000", "another version"),
        ("challenge=blokced", "challenge=blokced; there are new-leader, "),
    ],
)
def test_damaged_address(browser: Browser, tmp_path: Path, address: str, says: str) -> None:
    """A damaged address gives a message, and a cluster that runs."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    browser.run("play(false)")
    browser.run(f"startFrom({address!r})")
    assert says in browser.run("document.querySelector('.word').textContent")
    browser.run("go(5)")
    assert browser.run("state.run.events.length") > 20 and browser.errors == []


def test_firefox(browser: Browser, tmp_path: Path) -> None:
    """Keys do the same there, and the address of the run has the same hash in Chromium."""
    q.play(nodes=3).save(page := tmp_path / "play.html")
    other = Firefox()
    try:
        other.open(f"{page.as_uri()}#protocol=raft&nodes=3&at=300")
        for keys in ("cw", "1c"):
            other.press(keys)
            while not other.run(
                "return !document.querySelector('.menu') && document.getElementById('hash').textContent"
            ):
                time.sleep(0.01)
        there, address = other.run("return [document.getElementById('hash').textContent, location.hash]")
        assert other.run("return getComputedStyle(document.querySelector('main')).display") == "grid"
    finally:
        other.close()
    assert "write~1~~~~a@300.000000,crash~1@300.000000" in address
    browser.open(page)
    browser.run("play(false)")
    browser.run(f"startFrom({address!r})")
    assert settled(browser) == there.split()[1].rstrip(",")


def test_hostile_address(browser: Browser, tmp_path: Path) -> None:
    """Text in an address stays text in the script that a user copies and runs."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    browser.run("play(false)")
    proposal = "propose~1~~~~%0Aprint('evil')%0A@1"
    read = "read~1~~~~%22);print('evil')%23@2"
    browser.run(f"startFrom({f'protocol=raft&touch={proposal},{read}&at=9'!r})")
    assert "evil" not in printed(browser.run("pythonNow()"))


def test_command(tmp_path: Path) -> None:
    """The command writes the page as a file that is small enough to send. Invalid options get a message."""
    page = tmp_path / "play.html"
    assert main(["play", "raft", "--nodes", "3", "--bug", "vote-before-sync", "--html", str(page)]) == 0
    text = page.read_text("utf-8")
    assert 'data-start="protocol=raft&amp;nodes=3&amp;seed=7&amp;bug=vote-before-sync"' in text
    assert len(text) <= 750_000
    assert "&amp;touch=crash~1@5" in q.play(touches="crash~1@5").html
    with pytest.raises(q.RangeError, match="up to 25 nodes"):
        q.play(nodes=26)
    with pytest.raises(q.ArgumentError, match="simulated"):
        q.play(runtime="live")


def recorded(protocol: str) -> tuple[q.Trace, str]:
    """A run with proposals and faults, and its hash."""
    with q.Cluster(protocol, nodes=3, seed=5) as c:
        if protocol == "2pc":
            c.transaction({1: "debit", 2: "credit"}, refuse=[3])
            c.transaction_later([1, 2])
        elif protocol == "versions":
            client = c.client()
            client.put("k", "v2", context=client.put("k", "v1").context)
            client.delete("k", context=client.get("k").context)
        else:
            c.propose("pay the rent", node=c.wait_leader() if protocol == "raft" else 2)
        c.isolate(3)
        c.run("2ms")
        c.crash(2)
        c.run("50ms")
        c.restart(2)
        c.heal()
        c.run("100ms")
        return c.trace, c.hash


def test_take_over_a_failing_run(browser: Browser, tmp_path: Path) -> None:
    """A campaign's run, with its plan and its clients, comes to the same violation in the page."""
    run = q.campaign("raft", seeds=4, bug="vote-before-sync", save=None).violations[0].run
    with q.replay(run) as c:
        violated = c.check().violations[0].name
        c.trace.save(page := tmp_path / "run.html", play=True)
    browser.open(page)
    browser.key("v")
    press(browser, "t")
    browser.wait("document.getElementById('hash')?.textContent")
    assert not browser.run("state.word")
    assert violated in browser.run("document.getElementById('says').innerText")
    assert printed(browser.run("pythonNow()")).startswith(settled(browser))


@pytest.mark.parametrize("protocol", ["raft", "paxos", "2pc", "versions"])
def test_take_over(browser: Browser, tmp_path: Path, protocol: str) -> None:
    """The simulator can continue a recorded run from any step: to the same end, or with the user's
    actions.
    """
    trace, whole = recorded(protocol)
    trace.save(page := tmp_path / "run.html", play=True)
    assert page.stat().st_size < 800_000 and 'id="play"' not in trace.html()
    browser.open(page)
    for _ in range(5):
        browser.key("k")
    press(browser, "t")
    browser.wait("document.getElementById('hash')?.textContent")
    assert "&hash=" in browser.run("location.hash") and not browser.run("state.word")
    end = int(trace.column("time")[-1])
    browser.run("window.step = state.s")
    browser.run(f"reachTime(state.run, {end}).then(() => go(state.run.shownAt({end})))")
    assert settled(browser) == whole
    browser.run("go(step)")
    for key in "1c":
        press(browser, key)
    browser.run("turn.then(() => go(state.s + 5))")
    here = settled(browser)
    assert here != whole and printed(browser.run("pythonNow()")).startswith(here)
    reload(browser)
    assert settled(browser) == here
    browser.run("document.querySelector('#hash + a').click()")
    browser.wait("document.querySelector('.take') !== null")
    assert browser.errors == [] and {r for r in browser.requests if r[:5] != "blob:"} == {page.as_uri()}


def test_take_over_a_run_of_a_search(browser: Browser, tmp_path: Path) -> None:
    """Its steps lead to the same violation. After a touch in their middle, time runs normally."""
    [found] = q.explore("paxos", proposals=["a b", "c"], bug="one-ballot-variable").violations
    with q.replay(found.run) as c:
        c.check()
        c.trace.save(page := tmp_path / "run.html", play=True)
    browser.open(page)
    browser.key("v")
    press(browser, "t")
    browser.wait("document.getElementById('hash')?.textContent")
    assert not browser.run("state.word")
    assert "agreement" in browser.run("document.getElementById('says').innerText")
    assert printed(browser.run("pythonNow()")).startswith(settled(browser))
    browser.run("go(state.run.shownAt(25e6))")
    settled(browser)
    for key in "3c":
        press(browser, key)
    settled(browser)
    browser.run("reachTime(state.run, 5e8).then(() => go(state.run.shownAt(5e8)))")
    here, names = settled(browser), {}
    with contextlib.redirect_stdout(io.StringIO()) as out:
        exec(browser.run("pythonNow()"), names)
    assert out.getvalue().startswith(here) and "violated" not in out.getvalue() and browser.errors == []


def test_take_over_refused() -> None:
    """One sentence says why a page cannot repeat a run."""
    with q.Cluster("raft", record="last") as c, pytest.raises(q.UnsupportedError, match="needs record=all"):
        c.trace.html(play=True)
    with q.Cluster("raft", nodes=26) as c, pytest.raises(q.RangeError, match="up to 25 nodes"):
        c.trace.html(play=True)


def transactions(c: q.Cluster) -> None:
    client = c.client()
    with client.transaction() as t:
        t["anna"], t["ben"], t[b"\xff"] = "95", "105", b"\x00\xfe"
    client.transact(lambda t: t.__setitem__("anna", t["ben"]))
    assert client.get_many(["anna", "ben"]) == ["105", "105"]


def binary_values(c: q.Cluster) -> None:
    client = c.client()
    client.put(b"\xff", b"\x00\x80")
    client.get_bytes(b"\xff")


def binary_proposals(c: q.Cluster) -> None:
    for value in (b"\xff\x00", b"", "a\0b"):
        c.propose(value, node=1)


def refused_call(c: q.Cluster) -> None:
    c.wait_leader()
    c.run("50ms")
    with pytest.raises(q.QuorateError):
        c.apply(q.Plan().at(0, "promote", node=2))


@pytest.mark.parametrize(
    ("protocol", "options", "act"),
    [
        ("raft", {"shards": 1}, transactions),
        ("multi-paxos", {"shards": 3}, transactions),
        ("raft", {"shards": 2}, lambda c: c.load(clients=2, operations=6, transactions="bank")),
        ("raft", {}, binary_values),
        ("paxos", {}, binary_proposals),
        ("2pc", {}, lambda c: c.transaction({1: b"\xff", 2: "credit"})),
        ("raft", {"spares": 1}, refused_call),
        ("raft", {}, lambda c: (k := c.client(), k.put("x", "a"), c.cut(("c1", 2)), k.get("x"))),
    ],
)
def test_take_over_any_call(
    browser: Browser,
    tmp_path: Path,
    protocol: str,
    options: dict[str, Any],
    act: Callable[[q.Cluster], object],
) -> None:
    """Transactions, and bytes that are no text, come to the same hash in the page and in its script."""
    with q.Cluster(protocol, nodes=3, **options) as c:
        act(c)
        c.run("5ms")
        c.trace.save(page := tmp_path / "run.html", play=True)
        whole, end = c.hash, int(c.trace.column("time")[-1])
    browser.open(page)
    browser.key("t")
    browser.wait("document.getElementById('hash')?.textContent")
    browser.run(f"reachTime(state.run, {end}).then(() => go(state.run.shownAt({end})))")
    assert settled(browser) == whole and browser.errors == []
    assert printed(browser.run("pythonNow()")).startswith(whole)


def test_an_address_with_a_revision_opens(browser: Browser, tmp_path: Path) -> None:
    q.play().save(page := tmp_path / "play.html")
    browser.open(page, address="#protocol=raft&seed=5&revision=7&at=1")
    assert settled(browser) and not browser.run("state.word") and browser.errors == []
    address = browser.run("addressNow()")
    assert "seed=5" in address and "revision" not in address


@pytest.mark.parametrize(("address", "whole"), RELEASED.items())
def test_address_of_a_release(browser: Browser, tmp_path: Path, address: str, whole: str) -> None:
    """An address of 0.3.0 opens, and gives the recorded hash."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page, address=f"#{address}&hash={whole[:8]}")
    assert settled(browser) == whole and not browser.run("state.word")
    assert whole in browser.run("document.body.innerText")
