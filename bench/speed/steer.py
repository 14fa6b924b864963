"""``c.play()`` in JupyterLab and Chromium: the cost of a click, frames per second, and the notebook's size.

``python bench/speed/steer.py`` needs the packages jupyterlab and anywidget. A click costs the CPU time of the
whole kernel process, with its messaging and the static picture. Frames are those of Raft with five nodes.
"""

from __future__ import annotations

import statistics
import sys
import tempfile
from pathlib import Path
from typing import Any

import psutil
import quorate as q

sys.path.insert(0, str(Path(__file__).parents[2] / "tests/python/support"))
from browser import Browser
from steering import frame_in, jupyterlab, ready, rested

CLICKS = 20
CELLS = [
    "import os, quorate as q; from vote import Vote; print(os.getpid())",
    "q.Cluster(Vote, nodes=5).play()",
    "q.Cluster(nodes=5, seed=7, delay='2ms', jitter='2ms', sync='1ms', pre_vote=False).play()",
]
# Only a frame in which the run has moved on counts.
FRAMES = """go(0).then(() => new Promise(done => {
  let [frames, shown] = [0, 0];
  const end = performance.now() + 8000;
  const count = now => {
    frames += state.s > shown;
    shown = state.s;
    if (now < end) return requestAnimationFrame(count);
    play(false);
    done(frames / 8);
  };
  play(true);
  requestAnimationFrame(count);
}))"""


def click_ms(frame: Any, kernel: psutil.Process, pause: int) -> float:
    """Delivers messages. Without any, it proposes."""
    rested(frame)
    before = sum(kernel.cpu_times()[:2])
    for _ in range(CLICKS):
        steps = frame.locator("#pending .flying button")
        (steps.first if steps.count() else frame.locator("#propose")).click()
        rested(frame)
        frame.wait_for_timeout(pause)
    return float(sum(kernel.cpu_times()[:2]) - before) / CLICKS * 1000


def measure(page: Any, folder: Path) -> None:
    """Prints one line for each figure."""
    with jupyterlab(page, folder, CELLS) as run:
        kernel = psutil.Process(int(run(0).locator("pre").inner_text()))
        for cell, name in ((1, "a class"), (2, "Raft")):
            frame = frame_in(run(cell))
            for pause in (0, 1500):
                frame.evaluate("go(0)" if cell == 1 else "go(15)")
                print(
                    f"{name}, {pause} ms between clicks: {click_ms(frame, kernel, pause):.1f} ms of CPU time"
                )
        page.evaluate("jupyterapp.commands.execute('docmanager:save')")
        print(f"the notebook with both widgets: {(folder / 'steer.ipynb').stat().st_size / 1000:.0f} kB")
        frame = frame_in(run(2))
        size = frame.evaluate("({width: innerWidth, height: innerHeight})")
        steered = statistics.median(frame.evaluate(FRAMES) for _ in range(3))
    q.play().save(file := folder / "play.html")
    page.set_viewport_size(size)
    page.goto(file.as_uri())
    alone = statistics.median(ready(page).evaluate(FRAMES) for _ in range(3))
    print(f"frames per second: {steered:.0f}, and {alone:.0f} in the standalone page: {steered / alone:.2f}")


def main() -> None:
    """Opens the browser, and measures."""
    browser = Browser()
    browser.visit(viewport={"width": 1200, "height": 1000})
    with tempfile.TemporaryDirectory() as folder:
        measure(browser.page, Path(folder))
    browser.close()


if __name__ == "__main__":
    main()
