"""Draws the pictures of the README and the manual, each from a run.

    python docs/diagrams.py [FOLDER]

Runs repeat bit for bit, and so do the SVG diagrams: a test draws them again and compares. The two PNG files
depend on fonts. They come last, and need Chromium and `make browser-tools`.
"""

from __future__ import annotations

import runpy
import shutil
import sys
import tempfile
from collections.abc import Callable
from contextlib import redirect_stdout
from pathlib import Path

import quorate as q

FOLDER = Path(__file__).parent / "diagrams"
QUIET = {"disk_jitter": 0}  # every write takes as long as every other


def _drawn(c: q.Cluster, act: Callable[[], object], rest: float = 0.01) -> str:
    """What `act` brings about, and the `rest` seconds behind it."""
    first = c.trace.first + len(c.trace)
    act()
    c.run(rest)
    return c.trace.svg(between=(first, c.trace.first + len(c.trace) - 1))


def raft() -> str:
    with q.Cluster("raft", nodes=3, seed=4, **QUIET) as c:
        c.wait_leader()
        c.run(0.2)
        return _drawn(c, lambda: c.propose("x = 1"), 0.05)


def raft_election() -> str:
    with q.Cluster("raft", nodes=3, seed=4, **QUIET) as c:
        return _drawn(c, c.wait_leader, 0.001)


def paxos() -> str:
    with q.Cluster("paxos", nodes=3, seed=1, thrifty=False, **QUIET) as c:
        return _drawn(c, lambda: c.propose("blue", node=1), 0.002)


def multi_paxos() -> str:
    with q.Cluster("multi-paxos", nodes=3, seed=5, **QUIET) as c:
        leader = c.wait_leader()
        c.run(0.2)
        return _drawn(c, lambda: c.propose("x = 1", node=leader), 0.001)


def _values(protocol: str, *values: str, rest: float = 0.002, **options: object) -> str:
    with q.Cluster(protocol, nodes=3, seed=1, **QUIET, **options) as c:

        def act() -> None:
            for pending in [c.propose_later(value, node=i) for i, value in enumerate(values, 1)]:
                pending.result()

        return _drawn(c, act, rest)


def floodset() -> str:
    return _values("floodset", "c", "a", "b", bound="1ms", rest=0.01)


def benor() -> str:
    return _values("benor", "0", "1", "1")


def bully() -> str:
    with q.Cluster("bully", nodes=4, seed=1, **QUIET) as c:
        c.run(0.1)
        c.crash(4)
        return _drawn(c, lambda: c.elect(node=2), 0.01)


def primary_backup() -> str:
    with q.Cluster("primary-backup", nodes=3, seed=2, **QUIET) as c:
        c.wait_leader()
        c.run(0.2)
        return _drawn(c, lambda: c.propose("x = 1"), 0.05)


def _transaction(protocol: str) -> str:
    with q.Cluster(protocol, nodes=3, seed=1, **QUIET) as c:
        return _drawn(c, lambda: c.transaction({2: "debit 5", 3: "credit 5"}, coordinator=1))


def two_phase_commit() -> str:
    return _transaction("2pc")


def three_phase_commit() -> str:
    return _transaction("3pc")


def blocked() -> str:
    with q.Cluster("2pc", nodes=3, seed=1, **QUIET) as c:
        c.crash(1, effect=6)
        return _drawn(c, lambda: c.transaction({2: "debit 5", 3: "credit 5"}, coordinator=1, timeout=0.4), 0)


def detector() -> str:
    with q.Cluster("raft", nodes=3, seed=4, detector="timeout", **QUIET) as c:
        leader = c.wait_leader()
        c.run(0.2)
        return _drawn(c, lambda: (c.crash(leader), c.wait_leader(other_than=leader)), 0.001)


def plot() -> str:
    with q.Cluster("raft", nodes=5, seed=7) as c:
        c.apply(q.Plan().during(1, 2, "crash", node="leader").during(3, 4, "partition", shape="leader"))
        c.load(clients=8, operations=0, think="5ms", timeout="100ms", wait=False)
        c.run(5)
        return c.plot_svg()


def lanes() -> str:
    with q.Cluster("raft", nodes=5, seed=7) as c:
        c.isolate("leader", at=0.5, for_=0.8)
        c.run(1.6)
        return c.plot_svg()


def readme() -> str:
    """The plot of the README's first script."""
    with redirect_stdout(None), runpy.run_path(str(FOLDER.parents[1] / "examples/readme.py"))["c"] as c:
        return str(c.plot_svg())


DIAGRAMS = {
    "readme": readme,
    "raft": raft,
    "raft-election": raft_election,
    "paxos": paxos,
    "multi-paxos": multi_paxos,
    "floodset": floodset,
    "benor": benor,
    "bully": bully,
    "primary-backup": primary_backup,
    "two-phase-commit": two_phase_commit,
    "two-phase-commit-blocked": blocked,
    "three-phase-commit": three_phase_commit,
    "detector": detector,
    "plot": plot,
    "lanes": lanes,
}


def gallery(folder: Path) -> None:
    """The scenes of examples/gallery.py."""
    folder.mkdir(exist_ok=True)
    for name, picture in runpy.run_path(str(FOLDER.parents[1] / "examples/gallery.py"))["pictures"]():
        (folder / name).write_text(picture, encoding="utf-8")


def play_page(path: Path) -> None:
    """The page of `quorate play`: the first leader has crashed, and the next one replicates a value."""
    from playwright.sync_api import sync_playwright

    touches = "propose~3~~~~a@200,propose~3~~~~b@220,crash~3@250,propose~2~~~~c@600"
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        q.play().save(file := Path(folder, "play.html"))
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(viewport={"width": 1280, "height": 720})
        page.goto(f"{file.as_uri()}#protocol=raft&touch={touches}&at=604")
        page.wait_for_selector("html[data-ready]")
        page.click("#tour-skip")
        page.screenshot(path=path)


def notebook_page(path: Path) -> None:
    """`c.play()` in JupyterLab, after the clicks of the tutorial."""
    from playwright.sync_api import sync_playwright

    steering = runpy.run_path(str(FOLDER.parents[1] / "tests/python/support/steering.py"))
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        page = browser.new_page(viewport={"width": 1300, "height": 1200})
        with steering["jupyterlab"](page, folder, steering["tutorial_cells"]()) as run:
            run(0)
            steering["tutorial_clicks"](steering["frame_in"](run(1)))
            page.locator(".jp-Cell").last.screenshot(path=path)


def main(folder: Path = FOLDER) -> None:
    """Draws them all."""
    folder.mkdir(parents=True, exist_ok=True)
    for name, draw in DIAGRAMS.items():
        (folder / f"{name}.svg").write_text(draw(), encoding="utf-8")
    gallery(folder / "gallery")
    play_page(folder / "play.png")
    notebook_page(folder / "notebook.png")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
