"""The interactive page at a student's pace: with pauses, reloads, keys alone, or a finger."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from browser import Browser
from firefox import Firefox
from playing import ANSWERED, FORGETS, LEADS, PHONE, needs_the_page, overlaps, press, settled, show

needs_the_page()
pytestmark = pytest.mark.slow

# The page gets its frames from the test, ten for each second of a student. It draws only the last one.
OWN_CLOCK = """window.requestAnimationFrame = () => 1;
window.pass = async (seconds, until = () => false) => {
  await turn;
  const drawing = {drawNodes, drawLinks, drawTable, drawRings, drawMessages, drawDiagram, drawBranches};
  for (const name in drawing) window[name] = () => {};
  for (let i = 0; i < seconds * 10 && state.playing && !until(); i++) {
    await reach(state.run, state.s + 1);
    frame(last + 100);
  }
  Object.assign(window, drawing);
  redraw();
  await new Promise(done => setTimeout(done));
  return until();
}"""
ALL_PREPARED = "() => standingShown().nodes.slice(2).every(node => node.fields.state?.includes('prepared'))"
SOLVED = "() => $('says').textContent.includes('✓ Solved')"

# What each hint says: keys, and what to wait for. L is the node that led first, and F follows it.
HINTS = {
    "new-leader": [LEADS, "L c"],
    "two-leaders": [LEADS, "L o"],
    "no-majority": ["1 c", "2 c", "3 c"],
    "lost-entry": [LEADS, "L o", "L p", LEADS, "L o"],
    "blocked": ["p", ALL_PREPARED, "1 c"],
    "not-blocked": ["p", ALL_PREPARED, "1 c"],
    "one-value": ["1 p", "2 p"],
    "two-in-a-term": ["Home", "2 3", FORGETS, "1 c", "1 r", LEADS, "3 o"],
    "alone": [LEADS, "L o", "L p"],
    "stale-read": [LEADS, "c w", ANSWERED, "L o", LEADS, "c c w", ANSWERED, "c r"],
    "forgotten": [LEADS, "F w", "F r", "L c"],
}


@pytest.fixture(scope="module")
def page(tmp_path_factory: pytest.TempPathFactory) -> Path:
    q.play().save(path := tmp_path_factory.mktemp("student") / "play.html")
    return path


@pytest.fixture(scope="module")
def chromium() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


@pytest.fixture
def browser(chromium: Browser, page: Path) -> Iterator[Browser]:
    chromium.visit()
    opened(chromium, page, 1280, 720)
    yield chromium
    assert chromium.errors == []


def opened(browser: Browser, page: Path, width: int, height: int) -> None:
    browser.open(page, width, height, address="#protocol=raft&at=0")
    browser.run(f"showTour(TOUR.length); $('fold').click(); redraw(); {OWN_CLOCK}")


def says(browser: Browser) -> str:
    return browser.run("turn.then(() => $('says').innerText)")


def keys(browser: Browser, names: str) -> None:
    for name in names.split():
        press(browser, name)
        browser.run("typeof turn === 'object' && turn")


def watch(browser: Browser, condition: str, leader: int = 0) -> None:
    """Lets the run play until a node meets the condition."""
    some = f"standingShown().nodes.some((node, i) => i && node.up && ({condition})(node, i))"
    until = f"() => {some.replace('LEADER', str(leader))}"
    for _ in range(5):
        if browser.run(f"pass(60, {until})"):
            return
        assert not browser.run("stopped()"), says(browser)  # no hint says "go on"
        if not browser.run("state.playing"):
            keys(browser, "k")
    raise AssertionError(f"{condition}: {says(browser)}")


def leader_of(browser: Browser) -> int:
    return browser.run("Math.max(0, standingShown().nodes.findIndex(node => node.life === 'leads'))")


def follow(browser: Browser, name: str, begins: float, pause: float) -> None:
    browser.run(f"chooseChallenge({name!r}).then(() => play(true)).then(() => pass({begins}))")
    leader = 0
    for step in HINTS[name]:
        if "=>" in step:
            watch(browser, step, leader)
            leader = leader or leader_of(browser)
        else:
            keys(browser, step.replace("L", str(leader)).replace("F", str(leader % 3 + 1)))
        browser.run(f"pass({pause})")
    watch(browser, SOLVED)


def reload(browser: Browser) -> None:
    browser.page.reload()
    browser.wait("document.documentElement.dataset.ready")
    browser.run(OWN_CLOCK)


@pytest.mark.parametrize("name", HINTS)
def test_a_hint_works_at_any_pace(browser: Browser, name: str) -> None:
    """And the link of the solved challenge opens it as solved, however late it is copied."""
    assert browser.run("CHALLENGES.map(one => one.name)") == list(HINTS)
    for begins, pause in (0, 0), (1.5, 1), (4, 2), (21, 5), (9, 10):
        follow(browser, name, begins, pause)
    keys(browser, "k" * (not browser.run("state.playing")))
    browser.run("pass(5)")
    reload(browser)
    assert "✓ Solved" in says(browser)


def test_a_challenge_stays_solved(browser: Browser) -> None:
    follow(browser, "two-leaders", 0, 1)
    keys(browser, "h")
    browser.run("pass(10)")
    keys(browser, "p")
    assert browser.run("leadersOf(standingShown()).length") == 1 and "✓ Solved" in says(browser)
    keys(browser, "Home")
    assert "✓ Solved" not in says(browser) and "This run solves it at" in says(browser)


@pytest.mark.parametrize("begins", [0, 3, 11])
def test_the_entry_of_a_leader_in_the_minority_is_replaced(browser: Browser, begins: float) -> None:
    browser.run("startFrom(builtIn()).then(() => play(true))")
    watch(browser, LEADS)
    old = leader_of(browser)
    browser.run(f"pass({begins})")
    keys(browser, "/")
    watch(browser, LEADS, old)
    for step in "p", f"{old} p", "h":
        browser.run("pass(10)")
        keys(browser, step)
    watch(browser, f"() => state.run.events.some(e => e.kind === 'truncate' && e.node === {old})")


def test_a_reload_while_the_run_plays(browser: Browser) -> None:
    browser.run("play(true)")
    watch(browser, LEADS)
    old = leader_of(browser)
    keys(browser, f"{old} c")
    assert f"crash~{old}" in browser.run("pass(0).then(() => location.hash)")
    watch(browser, LEADS, old)
    new = leader_of(browser)
    assert browser.run("pass(1).then(() => state.playing)")
    reload(browser)
    assert leader_of(browser) == new != old and not browser.run("state.word")


def test_it_says_when_it_drops_a_run(browser: Browser) -> None:
    for count in range(7):
        browser.run("go(3).then(() => go(1))")
        keys(browser, "p" if count else "1 c")
        assert ("dropped the oldest" in says(browser)) == (count >= 5)
    browser.page.select_option("#bug", "vote-before-sync")
    assert "dropped the earlier runs" in says(browser)


def test_a_reload_says_that_it_drops_the_earlier_runs(browser: Browser) -> None:
    browser.run("go(3).then(() => go(1))")
    keys(browser, "1 c")
    browser.run("pass(0)")
    for drops in True, False:
        reload(browser)
        assert ("dropped the earlier runs" in says(browser)) == drops
        browser.run("pass(0)")


def test_no_label_is_dropped_in_silence(browser: Browser, page: Path) -> None:
    opened(browser, page, 390, 844)
    touches = "write~1~~~~a@199.275054,cut~3@407.991432,write~2~~~~b@730.181521"
    show(browser, f"#challenge=stale-read&touch={touches}&at=2500")
    assert browser.page.inner_text("#about" + str(browser.run("CLIENTS[1]"))) == "put x = b: done"
    assert browser.run("[1, 2, 3].every(id => $(`about${id}`).innerText)") and overlaps(browser) == []
    keys(browser, "c c")
    assert "put x = b done" in " ".join(browser.page.inner_text(".menu").split())

    show(browser, "protocol=raft&nodes=25&at=900")
    browser.run("stage.font = 40; drawNodes()")  # most labels find no room
    dots = "getComputedStyle($(`n${id}`), '::after').content.includes('…')"
    marks = browser.run(f"state.run.members.map(id => [$(`about${{id}}`).innerText === '', {dots}])")
    assert [True, True] in marks and all(hidden == dotted for hidden, dotted in marks)


@pytest.mark.parametrize("run", ["bully&touch=crash~5@10,elect~2@20", "2pc&touch=transact~1@1"])
def test_the_diagram_of_an_idle_cluster_keeps_its_messages(browser: Browser, run: str) -> None:
    arrows = """(() => {
      const kinds = [], own = paint;
      window.paint = (pen, shape) => kinds.push(shape.kind);
      drawDiagram();
      window.paint = own;
      return kinds.filter(kind => kind.startsWith('arrow')).length;
    })()"""
    show(browser, f"protocol={run}&at=3000")
    drawn = browser.run(arrows)
    browser.run("go(state.s + 120)")
    assert browser.run(arrows) == drawn >= 4
    keys(browser, "p")
    touched = browser.run("go(state.s + 0.5).then(() => state.run.shownAt(state.run.touches.at(-1).t))")
    assert browser.run(f"state.run.above({touched} + 0.25, 0.25)") == pytest.approx(touched)


def test_the_list_for_screen_readers_follows_a_run_that_plays(browser: Browser) -> None:
    show(browser, "protocol=ring&touch=elect~1@1&at=0")
    browser.run("play(true); pass(20)")
    story = browser.run("state.playing && $('story').textContent")
    assert "is leader" in story and "steps down" not in story


def test_an_action_before_a_later_one_keeps_that_run(browser: Browser) -> None:
    show(browser, "protocol=raft&touch=crash~1@500&at=10")
    keys(browser, "2 c")
    assert browser.run("state.others.map(run => run.touches[0].node)") == [1]


def test_an_explanation_stays_while_its_events_are_visited(browser: Browser) -> None:
    follow(browser, "alone", 0, 0)
    end = browser.run("timeShown()")
    browser.page.focus("button.mark")
    keys(browser, "Enter")
    browser.wait(f"timeShown() < {end}")
    assert "The rule:" in says(browser) and browser.run("document.activeElement.textContent") == "1"
    keys(browser, "k")
    assert "The rule:" not in says(browser)


def test_two_marks_of_one_step_lie_side_by_side(browser: Browser) -> None:
    places = browser.run("""(drawing => {
      drawing.steps(stepsOf(['1', '2'].map(sign => ({step: 1, node: 1, y: 50, clock: '', part: '', sign}))));
      return drawing.points.filter(point => point.kind === 'wrong');
    })(new Drawing({x: () => 100, left: 0, right: 400, top: 0, size: 14, rows: 1}))""")
    assert places[1]["x"] - places[0]["x"] >= 2 * places[0]["r"] - 0.01


def test_a_refusal_ends_with_its_cause(browser: Browser) -> None:
    browser.run("play(true)")
    watch(browser, LEADS)
    old = leader_of(browser)
    browser.run("pass(2)")
    keys(browser, f"{old} c p")
    browser.run("pass(0.2)")
    assert "not the leader" in says(browser)
    watch(browser, LEADS, old)
    assert "not the leader" not in says(browser)


def test_words_of_small_refusals(browser: Browser) -> None:
    keys(browser, "c w c w")
    assert "c1 still waits" in says(browser) and "thread" not in says(browser)
    browser.page.fill("#seed", "")
    press(browser, "Tab")
    assert "the seed is empty" in says(browser) and browser.page.input_value("#seed") == "7"


def test_what_the_table_and_the_verdict_show(browser: Browser) -> None:
    """A crash takes the entry that was not synced, and leaves the one that was."""
    row = "[...$('table').querySelectorAll('tr')[3].cells].slice(1, 3).map(cell => cell.textContent)"
    for crash, cells in (300.5, ["1no-op", ""]), (310, ["1no-op", "1a"]):
        run = f"protocol=raft&touch=propose~3~~~~a@300,crash~3@{crash}"
        for more in "", ",restart~3@311":
            show(browser, f"{run}{more}&at=311")
            assert browser.run(row) == cells, (crash, more)
    show(browser, "protocol=heartbeat&at=10")
    assert "unknown" in says(browser) and "✓" not in says(browser)


def test_keys_reach_every_control(browser: Browser) -> None:
    controls = "[...document.querySelectorAll('button, select, input, #runs')]"
    shown = browser.run(
        f"{controls}.filter(one => one.checkVisibility() && !one.disabled).map(one => one.id)"
    )
    browser.page.focus("#protocol")
    reached = []
    for _ in shown:
        reached.append(browser.run("document.activeElement.id"))
        press(browser, "Tab")
    assert reached == shown

    browser.run("go(3).then(() => go(1))")
    browser.page.focus("#n2")
    keys(browser, "Enter Enter")
    assert browser.run("[document.activeElement.id, state.run.touches.length]") == ["n2", 1]
    browser.page.focus("#runs")
    keys(browser, "ArrowDown")
    assert browser.run("[state.run.touches.length, state.s]") == [0, 3]
    keys(browser, "ArrowUp")
    browser.page.focus("#speed")
    keys(browser, "ArrowRight ArrowRight")
    assert browser.run("[state.speed, state.s, state.run.touches.length]") == pytest.approx([2, 1, 1])

    browser.page.focus("#protocol")
    keys(browser, "ArrowDown ArrowDown Tab")
    assert browser.run("[$('protocol').value, state.run.touches.length]") == ["raft", 1]
    keys(browser, "Shift+Tab ArrowDown Enter")
    assert browser.run("[state.run.setup.protocol !== 'raft', document.activeElement.id]") == [
        True,
        "protocol",
    ]


def cancelled(browser: Browser, *names: str) -> list[str]:
    send = "key => !document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {key, ...given}))"
    return browser.run(f"(given => {list(names)}.filter({send}))({{bubbles: true, cancelable: true}})")


def test_the_page_cancels_only_its_keys(browser: Browser) -> None:
    assert cancelled(browser, "Tab", "F5", "Enter", "9", "PageDown", "Home") == ["Home"]


def test_keys_and_slider_of_a_saved_view(browser: Browser, tmp_path: Path) -> None:
    with q.Cluster("raft", nodes=3) as c:
        c.propose("a")
        c.trace.save(view := tmp_path / "run.html", play=True)
    browser.open(view)
    slider = browser.page.get_by_role("slider")
    browser.page.locator(".band").nth(3).click()
    assert cancelled(browser, "Tab", "F5", "Enter") == []
    keys(browser, "ArrowRight ArrowRight ArrowLeft")
    assert slider.input_value() == "4"
    box = slider.bounding_box()
    assert box
    browser.page.mouse.move(box["x"] + box["width"] / 2, box["y"] + 8)
    browser.page.mouse.down()
    browser.page.mouse.move(box["x"] + box["width"], box["y"] + 8, steps=4)
    browser.page.mouse.up()
    assert slider.input_value() == slider.get_attribute("max")

    browser.key("t")
    browser.page.get_by_text("back to the recorded run").click()
    browser.wait("document.querySelector('.take')")
    browser.page.go_back()
    browser.wait("document.getElementById('hash')?.textContent")

    browser.open(view, 390, 664)
    legend, side = (browser.page.locator(part).bounding_box() for part in (".legend", ".side"))
    assert legend and side and legend["y"] + legend["height"] <= side["y"] + 1


def swipe(browser: Browser, where: str, start: tuple[float, float], end: tuple[float, float]) -> None:
    """Moves a finger between two points, which are parts of an element's width and height."""
    box = browser.run(f"$('{where}').scrollIntoView(); $('{where}').getBoundingClientRect().toJSON()")
    for i in range(9):
        x, y = (a + (b - a) * i / 8 for a, b in zip(start, end, strict=True))
        point = {"x": box["x"] + x * box["width"], "y": box["y"] + y * box["height"]}
        browser.call("Input.dispatchTouchEvent", type="touchMove" if i else "touchStart", touchPoints=[point])
    browser.call("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])
    browser.run("turn")


def test_a_finger(browser: Browser, page: Path) -> None:
    browser.visit(**PHONE)
    opened(browser, page, 390, 664)
    browser.run("go(8)")
    swipe(browser, "stage", (0.65, 0.05), (0.65, 0.95))
    assert len(browser.run("stage.sides")) == 2
    swipe(browser, "runs", (0.9, 0.2), (0.5, 0.2))
    assert 3 < (here := browser.run("state.s")) < 5
    swipe(browser, "runs", (0.1, 0.2), (0.1, 1.9))
    assert browser.run("state.s") == here


def test_it_says_when_it_cannot_copy(browser: Browser) -> None:
    browser.run("navigator.clipboard.writeText = () => Promise.reject(); document.execCommand = () => false")
    browser.page.click("#python")
    assert "q.Cluster" in browser.page.input_value("#copying") and "copy it yourself" in says(browser)
    assert browser.page.inner_text("#python") == "copy as Python"


def test_copying_in_firefox(browser: Browser, page: Path) -> None:
    """The link and the script arrive in the clipboard, from which a field gets them."""
    control, enter = "\ue009", "\ue007"
    paste = [{"type": kind, "value": key} for kind in ("keyDown", "keyUp") for key in (control, "v")]
    other, copied = Firefox(), {}
    try:
        other.open(f"{page.as_uri()}#protocol=raft&touch=crash~1@5&at=300")
        other.run("document.getElementById('fold').click()")
        for name in "link", "python":
            other.run(f"""const button = document.getElementById('{name}');
              const note = () => (button.dataset.said ||= button.textContent);
              new MutationObserver(note).observe(button, {{childList: true}});
              button.focus()""")
            other.press(enter)
            while not other.run(f"return document.getElementById('{name}').dataset.said"):
                time.sleep(0.01)
            other.run("document.body.appendChild(document.createElement('textarea')).focus()")
            other.call("WebDriver:PerformActions", actions=[{"type": "key", "id": "keys", "actions": paste}])
            copied[name] = other.run("return document.activeElement.value")
    finally:
        other.close()
    show(browser, "#" + copied["link"].partition("#")[2])
    exec(copied["python"], names := {})
    assert names["c"].hash == settled(browser) and not names["c"].status().nodes[0].up
