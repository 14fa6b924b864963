"""The page of `quorate play` in Chromium: size, start, touches, speed, and memory over time.

``python bench/speed/play.py [MINUTES]``. Other programs disturb wall-clock times, so start and touches are
reported as processor time: of the whole page until it is ready, and for a touch of the thread that draws it.
The simulator has a thread of its own; its share of a touch is the quickest answer of 40. Its speed is that of
the quickest of 20 runs, against the same in the library. Then the benchmark watches a cluster for MINUTES
(default: 10), and crashes and restarts a node every minute. The memory is that of the page's objects and of
the simulator.
"""

from __future__ import annotations

import sys
import tempfile
import time
from pathlib import Path
from typing import Any

import quorate as q

sys.path.insert(0, str(Path(__file__).parents[2] / "tests/python/support"))
from browser import Browser

TOUCHES = 40
TOUCH = "touch({is: state.run.standingAt(state.s).nodes[1].up ? 'crash' : 'restart', node: 1})"
ANSWER = f"""(async () => {{
  const {{setup, touches, number}} = state.run;
  const now = state.run.timeAt(state.s);
  const more = [...touches, {{is: 'pause', node: 2, t: now}}];
  const given = {{setup, touches: more, run: number, now, until: now + PORTION}};
  const times = [];
  for (let i = 0; i < {TOUCHES}; i++) {{
    const began = performance.now();
    const {{run}} = await simulator('begin', given);
    times.push(performance.now() - began);
    await simulator('free', {{run}});
  }}
  return Math.min(...times);
}})()"""
SECONDS = 60  # of a run whose speed is measured
SIMULATE = f"""(async () => {{
  const began = performance.now();
  const {{hash}} = await simulator('hash', {{setup: state.run.setup, touches: [], t: {SECONDS}e9}});
  return [(performance.now() - began) / 1000, hash];
}})()"""


def speed(browser: Browser) -> float:
    """Of the page's simulator, as a share of the library's."""
    options = {name: value for name, value in browser.run("state.run.setup.options").items() if value}
    there, here = [], []
    for _ in range(20):
        seconds, same = browser.run(SIMULATE)
        there.append(seconds)
        with q.Cluster("raft", **options) as c:
            began = time.perf_counter()
            c.run(SECONDS)
            here.append(time.perf_counter() - began)
            assert c.hash == same
    return float(min(here) / min(there))


def spent(browser: Browser) -> Any:
    """Seconds of processor time: of the page's process, and of the thread that draws."""
    metrics = {one["name"]: one["value"] for one in browser.call("Performance.getMetrics")["metrics"]}
    return metrics["ProcessTime"], metrics["ThreadTime"]


def measure(browser: Browser, page: Path, minutes: int) -> None:
    """Prints one line for each figure."""
    print(f"size: {page.stat().st_size / 1000:.0f} KB")
    browser.call("Performance.enable", timeDomain="threadTicks")
    before = spent(browser)[0]
    browser.open(page)
    print(f"ready after {spent(browser)[0] - before:.2f} s of processor time")
    browser.run("play(false)")
    browser.run("go(30)")
    before = spent(browser)[1]
    for _ in range(TOUCHES):
        browser.run(TOUCH)
    drawn = (spent(browser)[1] - before) / TOUCHES * 1000
    browser.run("go(state.s + 1)")
    print(f"a touch: {browser.run(ANSWER):.1f} ms in the simulator and {drawn:.1f} ms to draw it")
    browser.run("start(state.run.setup)")
    for second in range(30, 60 * minutes + 1, 30):
        browser.run(f"go({second})")
        browser.run(TOUCH)
        if second % 60:
            continue
        browser.call("HeapProfiler.collectGarbage")
        objects = browser.call("Runtime.getHeapUsage")["usedSize"]
        memory = browser.page.workers[0].evaluate("memory.buffer.byteLength")
        events = browser.run("state.run.count")
        print(f"minute {second // 60}: {objects / 1e6:.1f} + {memory / 1e6:.1f} MB, {events:,} events")
    browser.run("start(state.run.setup)")
    print(f"speed: {speed(browser):.0%} of the library's")


def main() -> None:
    """Opens the page, and measures."""
    browser = Browser()
    with tempfile.TemporaryDirectory() as folder:
        q.play().save(page := Path(folder) / "play.html")
        measure(browser, page, int(sys.argv[1]) if len(sys.argv) > 1 else 10)
    browser.close()


if __name__ == "__main__":
    main()
