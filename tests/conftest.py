"""Which Python tests each tier runs, and which need Linux.

`make test` sets QUORATE_QUICK, which deselects the tests that are marked ``slow``. With ``slow(but=[...])``,
the cases with these ids stay. Tests that are marked ``long`` are deselected unless QUORATE_LONG is set.

On other systems a test is skipped if it is marked ``linux(reason)``. It needs no mark if it runs until
Quorate refuses a live cluster or a program, or until its own code uses a part of POSIX that is missing.
"""

from __future__ import annotations

import gc
import os
import re
import sys
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest
import quorate as q

os.environ["QUORATE_NO_BUILD"] = "1"  # tests of the page are skipped until `make play` has built it
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # NumPy's idle threads would spin in each process
# "python3" is this Python. A version manager's wrapper would start a dozen processes for each node.
os.environ["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), os.environ["PATH"]])

# These files need a built page or website as soon as they are imported, so a marker would come too late.
if "QUORATE_QUICK" in os.environ:
    collect_ignore_glob = ["python/pages/test_play*.py", "python/pages/test_site.py"]
if "QUORATE_LITE" not in os.environ:  # `make test-lite` sets it
    collect_ignore = ["python/lite"]

LINUX = sys.platform == "linux" and "QUORATE_PORTABLE" not in os.environ  # see .ci/platforms
REFUSED = re.compile(
    r"(?:(?:UnsupportedError|quorate|(?:\.lua|stdin|\(command line\)):\d+): |Actual message: ')"
    r"(?:\S+: )?([^\n\\:]*need Linux or WSL)"
)
POSIX = re.compile(r"module '(os|signal|time)' has no attribute '(\w+)'|No module named '(resource|termios)'")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "linux(reason): skipped on other systems")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if not LINUX and (mark := item.get_closest_marker("linux")):
            item.add_marker(pytest.mark.skip(f"needs Linux: {mark.args[0]}"))
    config.hook.pytest_deselected(items=[item for item in items if not in_this_tier(item)])
    items[:] = filter(in_this_tier, items)


def in_this_tier(item: pytest.Item) -> bool:
    if item.get_closest_marker("long"):
        return "QUORATE_LONG" in os.environ
    if "QUORATE_QUICK" in os.environ and (slow := item.get_closest_marker("slow")):
        return hasattr(item, "callspec") and item.callspec.id in slow.kwargs.get("but", ())
    return True


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, Any, Any]:
    """The tests and their modules live to the end, so the collector need not walk them again and again."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
    report = yield
    # A child on Windows prints in its code page, and xdist cannot send the surrogates that this leaves.
    report.sections = [(title, text.encode(errors="replace").decode()) for title, text in report.sections]
    if not LINUX and report.failed and call.excinfo and (reason := needs_linux(call.excinfo)):
        report.outcome, report.longrepr = "skipped", (str(item.path), item.location[1], f"Skipped: {reason}")
    return report


def needs_linux(raised: pytest.ExceptionInfo[BaseException]) -> str:
    """Why the test that has raised this needs Linux, or "". What Quorate itself lacks is a failure."""
    text = raised.exconly()
    if refused := REFUSED.search(text):
        return refused[1]
    frames = [Path(entry.path) for entry in raised.traceback]
    if any(Path(q.__file__).parent in frame.parents for frame in frames):
        return ""
    if raised.errisinstance((AttributeError, ImportError)) and (lacked := POSIX.search(text)):
        return f"needs Linux: the test uses {'.'.join(filter(None, lacked.groups()))}"
    if re.match(r"FileNotFoundError.*'[/\\]+proc\b", text):
        return "needs Linux: the test reads /proc"
    return ""
