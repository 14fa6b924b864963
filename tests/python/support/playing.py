"""What the tests of the page of `quorate play` share."""

from __future__ import annotations

import contextlib
import io

import pytest
import quorate as q
from browser import Browser

PROTOCOLS = [row["name"] for row in q.protocols() if row["name"] != "null"]
PHONE = {"has_touch": True, "is_mobile": True}
SETTLED = """turn.then(() => play(false)).then(() => new Promise(done => {
  const look = () => $('hash').textContent ? done($('hash').textContent) : setTimeout(look, 2);
  look();
}))"""

# Conditions for `wait`.
LEADS = "(node, i) => node.life === 'leads' && i !== LEADER"  # another than the one that led first
PREPARED = "(node, i) => i > 1 && node.fields.state?.includes('prepared')"
FORGETS = "(node, i) => i === 1 && node.fields.vote === 'n3' && node.writes.length"
ANSWERED = (
    "() => state.run.touches.filter(x => ['read', 'write'].includes(x.is)).length"
    " === Object.values(state.run.standingAt(state.s).clients).flat().filter(one => one.told).length"
)

# Words that cover other words, on the stage or in the diagram, and those beyond the page.
OVERLAPS = """(() => {
  for (const animation of document.getAnimations()) animation.finish();
  const onStage = [...document.querySelectorAll('.node, .client, .about > *, .message.says text')]
    .map(one => ({...one.getBoundingClientRect().toJSON(), text: one.textContent}));
  const pen = $('time').getContext('2d'), corner = $('time').getBoundingClientRect(), inDiagram = [];
  pen.strokeText = (text, x, y) => {
    const size = pen.measureText(text), [left, top] = [corner.left + x, corner.top + y];
    if (y < corner.height) inDiagram.push({
      text, width: size.width, left: left - size.actualBoundingBoxLeft, top: top - 11,
      right: left + size.actualBoundingBoxRight, bottom: top + 3});
  };
  drawDiagram();
  delete pen.strokeText;
  const all = [...onStage, ...inDiagram].filter(one => one.width);
  const covers = (a, b) =>
    a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
  return all.flatMap((a, i) => [
    ...all.slice(0, i).filter(b => covers(a, b)).map(b => `${a.text} | ${b.text}`),
    ...(a.left < 0 || a.right > innerWidth || a.bottom > document.body.scrollHeight
      ? [`${a.text} | the edge`] : [])]);
})()"""


def needs_the_page() -> None:
    """Skips the module in a build without the page."""
    try:
        q.play()
    except q.UnsupportedError as error:
        assert "make play" in str(error)
        pytest.skip("this build has no page to play with: make play", allow_module_level=True)


def settled(browser: Browser) -> str:
    """The hash that the page shows, once it has finished its work and is paused."""
    return browser.run(SETTLED).split()[1].rstrip(",")


def press(browser: Browser, key: str) -> None:
    """One key, wherever the focus is."""
    browser.page.keyboard.press(key)


def show(browser: Browser, address: str) -> None:
    """Shows another run in the open page."""
    browser.run(f"play(false); startFrom({address!r})")


def printed(script: str) -> str:
    """What a script prints."""
    with contextlib.redirect_stdout(io.StringIO()) as out:
        exec(script, {})
    return out.getvalue().strip()


def overlaps(browser: Browser) -> list[str]:
    """Words that stay over others. When a part of the page grows, the rest follows a frame later."""
    if not browser.run(OVERLAPS):
        return []
    for _ in range(3):
        browser.run("new Promise(requestAnimationFrame)")
    return browser.run(OVERLAPS)


def wait(browser: Browser, condition: str, leader: int) -> None:
    """Lets time pass until a node meets the condition."""
    now = "state.run.standingAt(state.s).nodes"
    condition = condition.replace("LEADER", str(leader))
    for _ in range(200):
        if browser.run(f"{now}.some((node, i) => i && node.up && ({condition})(node, i))"):
            return
        browser.run("go(state.s + 0.2)")
        assert overlaps(browser) == []
    raise AssertionError(f"{condition}: {browser.run('document.body.innerText')}")
