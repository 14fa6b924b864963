"""The interactive page in a lecture: few controls, partitions, and runs that cannot progress."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
import quorate as q
from browser import Browser
from playing import OVERLAPS, needs_the_page, press, printed, settled, show

needs_the_page()


@pytest.fixture(scope="module")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    one = Browser()
    q.play().save(page := tmp_path_factory.mktemp("lecture") / "play.html")
    one.open(page, 1280, 720, address="#protocol=raft&at=1")
    one.page.click("#tour-skip")
    yield one
    one.close()
    assert one.errors == []


def stroke(browser: Browser, *way: tuple[int, int, float]) -> list[list[int]]:
    """Draws a line, and returns the sides. A point is the middle of two nodes, scaled from the centre."""
    box, places = browser.run("[$('stage').getBoundingClientRect().toJSON(), stage.places]")
    for i, (a, b, scale) in enumerate(way):
        x, y = (
            box[z] + (1 - scale) * box[size] / 2 + scale * (places[str(a)][z] + places[str(b)][z]) / 2
            for z, size in (("x", "width"), ("y", "height"))
        )
        browser.page.mouse.move(x, y)
        if not i:
            browser.page.mouse.down()
    browser.page.mouse.up()
    return browser.run("turn.then(() => stage.sides)")


def test_few_controls_at_first(browser: Browser) -> None:
    show(browser, "protocol=raft&at=1")
    controls = "[...document.querySelectorAll('button:not(.node, .client), select, input')]"
    shown = browser.run(f"{controls}.filter(one => one.checkVisibility()).map(one => one.id)")
    assert shown == ["protocol", "fold", "back", "play", "propose", "link"]


def test_one_stroke_partitions(browser: Browser) -> None:
    """The sides move apart and no cross is drawn. The script and the address repeat it."""
    show(browser, "protocol=raft&nodes=9&at=300")
    sides = stroke(browser, (9, 1, 1.2), (2, 2, 0.1), (3, 4, 1.2), (5, 5, 0.1), (6, 7, 1.2))
    assert sides == [[1, 2, 3], [4, 5, 6], [7, 8, 9]]
    within, across = browser.run("[2, 4].map(id => distance(stage.places[3], stage.places[id]))")
    assert across > 2 * within and not browser.page.locator(".wire .cross").count()
    assert "no majority" in browser.page.inner_text("#says") and browser.run(OVERLAPS) == []
    browser.run("go(state.s + 1)")
    browser.page.click("#heal")
    here = settled(browser)
    assert "✓ ok" in browser.page.inner_text("#says") and printed(browser.run("pythonNow()")).startswith(here)
    show(browser, browser.run("addressNow()"))
    assert settled(browser) == here


def test_a_short_stroke_and_a_key_partition_too(browser: Browser) -> None:
    show(browser, "protocol=raft&nodes=4&at=1")
    assert stroke(browser, (4, 1, 0.7), (2, 3, 0.7)) == [[1, 2], [3, 4]]
    press(browser, "/")
    assert browser.run("turn.then(() => stage.sides)") == [[1], [2], [3, 4]]


@pytest.mark.parametrize(
    ("run", "says"),
    [
        ("raft&touch=crash~1@1,crash~2@1&at=2", "✓ ok"),
        ("raft&touch=crash~1@1,pause~2@1,cut~3@1&at=2", "no majority"),
        ("raft&nodes=3&touch=cut~1~2@1&at=2", "✓ ok"),
        ("raft&nodes=3&touch=remove~1@300,crash~2@700&at=701", "no majority"),
        ("raft&nodes=6&shards=2&touch=crash~4@1,crash~5@1&at=2", "no majority in shard 2"),
        ("paxos&quorum=all&touch=crash~1@1&at=2", "no quorum"),
        ("benor&nodes=4&touch=partition~~~~~1-2_3-4@1&at=2", "no majority"),
        ("bully&nodes=3&touch=crash~1@1,crash~2@1&at=2", "✓ ok"),
        ("2pc&nodes=3&touch=transact~1@1,crash~1@6&at=900", "safe, but blocked"),
    ],
)
def test_safe_without_progress(browser: Browser, run: str, says: str) -> None:
    show(browser, f"protocol={run}")
    assert says in browser.page.inner_text("#says")


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
@pytest.mark.parametrize("keys", ["2n", "2cp"], ids=["votes no", "is down"])
def test_one_participant_aborts_a_transaction(browser: Browser, protocol: str, keys: str) -> None:
    show(browser, f"protocol={protocol}&nodes=3&at=1")
    for key in keys:
        press(browser, key)
        browser.run("turn")
    browser.run("reachTime(state.run, 6e8).then(() => go(state.run.shownAt(6e8)))")
    assert "aborted" in browser.page.inner_text("#about3")
    assert printed(browser.run("pythonNow()")).startswith(settled(browser))


def test_space_after_a_click_plays(browser: Browser) -> None:
    show(browser, "protocol=2pc&nodes=3&at=1")
    browser.page.click("#propose")
    settled(browser)
    press(browser, " ")
    assert browser.run("turn.then(() => [state.playing, state.run.touches.length])") == [True, 1]


def test_the_diagram_follows_its_size_and_the_scheme(browser: Browser) -> None:
    for protocol in ("floodset", "bully", "2pc"):
        show(browser, f"protocol={protocol}&at=1")
        assert browser.run("Math.abs($('time').height - $('time').clientHeight)") <= 1
    browser.page.emulate_media(color_scheme="dark")
    browser.wait("$('time').getContext('2d').getImageData(4, 4, 1, 1).data[0] < 50")
