"""The CPU time that a user waits for: python bench/speed/waits.py

It measures the longest turn of the event loop beside awaited calls, a command's end after Ctrl-C, and each
lesson of the course. Run it on a quiet machine. The exit code is 1 if a figure is above its limit.
"""

import asyncio
import gc
import os
import runpy
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import matplotlib
import quorate as q

COURSE = Path(__file__).resolve().parents[2] / "examples" / "course"
COMMANDS = ["bench sim", "bench store", "bench live", "soak --rounds 1000", "campaign --seeds 100000000"]


async def awaited_calls() -> None:
    """A simulated cluster under load, a campaign, a live cluster and a check."""
    async with q.aio.cluster("raft", nodes=5, record="none") as c:
        c.load(clients=8, operations=0, wait=False)
        await c.aio.run(20)
        for i in range(500):
            await c.aio.propose(str(i))
    await q.aio.campaign("raft", seeds=10)
    async with q.aio.cluster("raft", runtime="live") as c:
        await asyncio.gather(*(c.client().aio.put(f"k{i}", "v") for i in range(20)))
        await c.aio.check()


async def longest_turn() -> float:
    """The most work of this thread between two turns of another task."""
    task, longest = asyncio.create_task(awaited_calls()), 0.0
    while not task.done():
        before = time.thread_time()
        await asyncio.sleep(0)
        longest = max(longest, time.thread_time() - before)
    await task
    return longest


def interrupted(command: str) -> float:
    """All the work of a command that gets Ctrl-C after two seconds."""
    before, words = os.times(), [sys.executable, "-m", "quorate", *command.split()]
    with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        time.sleep(2)
        process.send_signal(signal.SIGINT)
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


def rows() -> Iterator[tuple[str, float, float]]:
    """The name, the seconds and the limit of each measurement."""
    gc.freeze()
    yield "the longest turn of the event loop", asyncio.run(longest_turn()), 0.05
    for command in COMMANDS:
        yield f"{command}, interrupted", interrupted(command), 10
    matplotlib.use("Agg")
    lesson = runpy.run_path(str(COURSE / "store_outputs.py"))["Lesson"]
    for path in sorted(COURSE.glob("*.ipynb")):
        before = time.process_time()
        lesson(path).run(draw=False)
        yield path.stem, time.process_time() - before, 10


if __name__ == "__main__":
    os.environ["QUORATE_NO_BUILD"] = "1"  # lessons need no page
    signal.signal(signal.SIGINT, signal.default_int_handler)  # children would inherit an ignored signal
    missed = False
    for name, seconds, limit in rows():
        print(f"{name:44}{seconds:8.3f} s   limit {limit:g} s", flush=True)
        missed |= seconds > limit
    sys.exit(missed)
