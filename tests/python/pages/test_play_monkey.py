"""A seeded monkey uses every visible control of the interactive page: by mouse, by touch and by keys.

QUORATE_MONKEY_RUNS says how many runs of 50 steps it makes, and QUORATE_MONKEY_FIRST the seed of the first.
The runs begin in each protocol in turn.
"""

from __future__ import annotations

import os
import random
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from browser import Browser
from playing import PHONE, PROTOCOLS, needs_the_page, printed, settled

RUNS = int(os.environ.get("QUORATE_MONKEY_RUNS", 1))
FIRST = int(os.environ.get("QUORATE_MONKEY_FIRST", 0))
STEPS = 50
KEYS = [*"123456789mmmccpppakrwsgoldx/hn", "Space", "Enter", "Escape", "Tab", "Home"]
KEYS += ["ArrowLeft", "ArrowRight", "ArrowUp", "ArrowDown"]
TYPED = {
    "count": ["1", "2", "3", "4", "5", "6", "7", "10", "26", ""],
    "shards": ["0", "1", "2", "3", "99", ""],
    "seed": ["0", "1", "007", "12345", "-1", ""],
    "value": ["x", "a b", "\"'\\", "~@,&#%", "<b>", "é😀"],
}
SETTINGS = {"protocol", "count", "shards", "seed", "challenge", "anew", "bug"}

# The page draws a frame only when the test says so, and copies into a variable.
HARNESS = """(() => {
  let now = 0, frames = [];
  performance.now = () => now;
  window.requestAnimationFrame = draw => frames.push(draw);
  window.pass = async count => {
    for (let i = 0; i < count; i++) {
      now += 100;
      for (const draw of frames.splice(0)) draw(now);
      await state.run.coming;
      await turn;
    }
  };
  const writeText = async text => { window.copied = text; };
  Object.defineProperty(navigator, 'clipboard', {value: {writeText}});
})()"""
# What the page shows and copies, the hash of its link's run, and its visible controls with a point on each.
LOOK = """(async () => {
  await turn;
  await pass(FRAMES);
  const copied = async id => ($(id).click(), await turn, await turn, await null, window.copied);
  const [link, script] = [await copied('link'), await copied('python')];
  const {setup, touches, at, hash, wrong} = readAddress(new URL(link).hash);
  const linked = await simulator('hash', {setup, touches, t: at});
  const all = 'button, select, input, canvas, .wire, .message';
  window.controls = [...document.querySelectorAll(all)].filter(one => one.checkVisibility() && !one.disabled);
  return {
    link, script, wrong, word: state.word, shown: hashNow(), linked, hash,
    protocols: [$('protocol').value, state.run.setup.protocol],
    controls: controls.map(one => one.id || one.getAttribute('role') || one.classList[0] || 'button'),
  };
})()"""
AIM = """(one => {
  one.scrollIntoView({block: 'nearest'});
  const {x, y, width, height} = (one.querySelector('.hit') || one).getBoundingClientRect();
  const choices = [...(one.options || [])].map(option => option.value);
  return {x, y, width, height, tag: one.tagName, choices};
})(controls[INDEX])"""

needs_the_page()
OPTIONS = {option["name"] for protocol in PROTOCOLS for option in q.options(protocol)}


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


class Monkey:
    """One visitor. `done` lists what it has done."""

    def __init__(self, browser: Browser, seed: int) -> None:
        self.browser, self.draw, self.done = browser, random.Random(seed), []
        self.phone = seed % 3 == 2
        self.seen: dict[str, Any] = {}

    def check(self) -> None:
        """Lets a few frames pass. Then the link and the script must give the run that is shown."""
        self.seen = seen = self.browser.run(LOOK.replace("FRAMES", str(self.draw.choice([1, 1, 2, 8]))))
        shown = seen["shown"]
        assert self.browser.errors == []
        named = set(re.findall(r"\b([a-z_]+)=", seen["word"])) | set(
            re.findall(r"\w+_\w+|spares", seen["word"])
        )
        assert not named & OPTIONS - {"nodes", "shards", "seed"}, seen["word"]
        assert len(set(seen["protocols"])) == 1
        assert seen["linked"] == shown and shown["hash"].startswith(seen["hash"]) and not seen["wrong"], seen[
            "link"
        ]
        assert printed(seen["script"]).splitlines()[0] == f"{shown['hash']} {shown['events']}", seen["script"]

    def step(self) -> None:
        """Presses a key, or uses a control. Settings end the run, so they are chosen less often."""
        if self.draw.random() < 0.25:
            self.done.append(key := self.draw.choice(KEYS))
            return self.browser.page.keyboard.press(key)
        names = self.seen["controls"]
        weights = {"menuitem": 12, "message": 2, "wire": 1, "propose": 4, "play": 2}
        share = [weights.get(name, 0.4 if name in SETTINGS else 1) / names.count(name) for name in names]
        [index] = self.draw.choices(range(len(names)), share)
        self.done.append(names[index])
        self.use(names[index], self.browser.run(AIM.replace("INDEX", str(index))))

    def use(self, name: str, box: dict[str, Any]) -> None:
        page, draw = self.browser.page, self.draw
        x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
        if box["tag"] == "CANVAS" or name == "speed":
            x, y = box["x"] + box["width"] * draw.random(), box["y"] + box["height"] * draw.random()
        if box["tag"] == "SELECT":
            self.choose(name, draw.choice(box["choices"]))
        elif name in TYPED:
            self.done.append(text := draw.choice(TYPED[name]))
            page.fill(f"#{name}", text, force=True)
            page.keyboard.press("Enter")
            page.keyboard.press("Escape")
        elif self.phone:
            page.touchscreen.tap(x, y)
        elif re.fullmatch(r"n\d+|runs", name) and draw.random() < 0.3:
            to = self.browser.run(AIM.replace("INDEX", str(draw.randrange(len(self.seen["controls"])))))
            page.mouse.move(x, y)
            page.mouse.down()
            page.mouse.move(to["x"] + to["width"] / 2, to["y"] + to["height"] / 2)
            page.mouse.up()
        else:
            page.mouse.click(x, y)

    def choose(self, name: str, value: str) -> None:
        self.done.append(value)
        self.browser.page.select_option(f"#{name}", value, force=True)
        if name == "protocol":
            assert self.browser.run("turn.then(() => state.run.setup.protocol)") == value


@pytest.mark.parametrize("seed", range(FIRST, FIRST + RUNS))
def test_monkey(browser: Browser, tmp_path: Path, seed: int) -> None:
    """No step gives an error or a message about an option that the user never set, or parts the run from its
    link or its script.
    """
    monkey = Monkey(browser, seed)
    q.play().save(page := tmp_path / "play.html")
    browser.visit(**PHONE if monkey.phone else {})
    browser.page.add_init_script(HARNESS)
    browser.open(page, *(390, 664) if monkey.phone else (1000, 640))
    try:
        browser.run("$('fold').click()")
        monkey.choose("protocol", PROTOCOLS[seed % len(PROTOCOLS)])
        monkey.check()
        for _ in range(STEPS):
            monkey.step()
            monkey.check()
    finally:
        print("the monkey's steps:", *monkey.done)
    browser.open(page, address="#" + monkey.seen["link"].split("#")[1])
    assert settled(browser) == monkey.seen["shown"]["hash"]


def test_the_menu_has_every_protocol(browser: Browser, tmp_path: Path) -> None:
    """The menu drops the options of the last protocol, and a cluster that is too small grows."""
    q.play(nodes=1, lease="150ms").save(page := tmp_path / "play.html")
    browser.visit()
    browser.page.add_init_script(HARNESS)
    browser.open(page)
    monkey = Monkey(browser, 0)
    for protocol in reversed(PROTOCOLS):
        monkey.choose("protocol", protocol)
        monkey.check()


def test_add_nodes_until_none_is_left(browser: Browser, tmp_path: Path) -> None:
    """The script follows each of them. Then the button is off, so no message names the option `spares`."""
    q.play(nodes=3).save(page := tmp_path / "play.html")
    browser.visit()
    browser.page.add_init_script(HARNESS)
    browser.open(page)
    monkey = Monkey(browser, 0)
    for t in range(400_000_000, 1_200_000_000, 200_000_000):
        browser.run(f"reachTime(state.run, {t}).then(() => go(state.run.shownAt({t})))")
        browser.run("$('add').click()")
        monkey.check()
    assert browser.run("present()") == 7 and browser.page.is_disabled("#add")
