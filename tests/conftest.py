"""Which Python tests `make quick` runs.

With ``--quick``, a test is left out if it is marked ``slow``, opens a live cluster or starts a process.
The last two need no mark: the test is skipped when it tries. A test that is marked ``quick`` may do both.
"""

from __future__ import annotations

import functools
import multiprocessing.process
import os
import signal
import subprocess
from collections.abc import Generator
from typing import Any

import pytest
import quorate as q

os.environ["QUORATE_NO_BUILD"] = "1"  # tests of the page are skipped until `make play` has built it


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--quick", action="store_true", help="run only the short simulated tests")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if config.getoption("--quick"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("slow")])
        items[:] = [item for item in items if not item.get_closest_marker("slow")]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, Any, Any]:
    if not item.config.getoption("--quick") or item.get_closest_marker("quick"):
        return (yield)
    handler = signal.getsignal(signal.SIGINT)
    try:
        with pytest.MonkeyPatch.context() as patch:
            allow_only_simulation(patch)
            return (yield)
    finally:  # a library that is stopped half way, such as Jupyter's client, may leave Ctrl-C ignored
        signal.signal(signal.SIGINT, handler)


def allow_only_simulation(patch: pytest.MonkeyPatch) -> None:
    open_cluster = q.Cluster.__init__

    @functools.wraps(open_cluster)
    def open_simulated(*args: Any, **options: Any) -> None:
        if options.get("runtime") == "live":
            pytest.skip("not quick: it opens a live cluster")
        open_cluster(*args, **options)

    def start_no_process(*args: Any, **options: Any) -> None:
        pytest.skip("not quick: it starts a process")

    patch.setattr(q.Cluster, "__init__", open_simulated)
    patch.setattr(subprocess.Popen, "__init__", start_no_process)
    patch.setattr(multiprocessing.process.BaseProcess, "start", start_no_process)
