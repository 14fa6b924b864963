"""The pytest plugin. Every suite loads it at its start, so it imports nothing heavy until a test needs it.

See docs/guides/testing.md. `quorate.testing` does the work.
"""

from __future__ import annotations

import json
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from quorate._pytest_marked import MarkedTest
    from quorate.testing import Clusters

_made: pytest.StashKey[Clusters] = pytest.StashKey()  # of a test without the marker
_seeds: pytest.StashKey[MarkedTest] = pytest.StashKey()
_replayed: pytest.StashKey[dict[str, Any]] = pytest.StashKey()
_UNSERVED = (
    "the marker seeds cannot repeat this test, because another plugin runs it in its own way; "
    'use @pytest.mark.parametrize("seed", range(1, 11)) instead'
)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Adds the flags --quorate-seeds, --quorate-replay and --quorate-strict."""
    group = parser.getgroup("quorate", "seeds of clusters (quorate)")
    help_count = "run every test that is marked with seeds for N seeds"
    group.addoption("--quorate-seeds", type=int, metavar="N", help=help_count)
    help_file = "run one test alone, as it failed when it wrote this file"
    group.addoption("--quorate-replay", metavar="FILE", help=help_file)
    help_strict = "fail a test that passes with a caveat, such as a fault that never happened"
    group.addoption("--quorate-strict", action="store_true", help=help_strict)


def pytest_configure(config: pytest.Config) -> None:
    """Registers the marker `seeds`."""
    marker = "seeds(count): run the test for that many seeds, or for a range; see `seed` and `cluster`"
    config.addinivalue_line("markers", marker)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """With --quorate-replay, selects only the test that wrote the file."""
    name = config.getoption("--quorate-replay")
    if not name:
        return
    try:
        replayed = json.loads(Path(name).read_text(encoding="utf-8"))
        wanted, _ = replayed["test"], replayed["seed"]
    except (OSError, ValueError, LookupError, TypeError, RecursionError) as error:
        raise pytest.UsageError(f"--quorate-replay takes what a failing seed has written: {error}") from None
    chosen = [item for item in items if item.nodeid == wanted]
    if not chosen:
        raise pytest.UsageError(f"{name} is of {wanted}, which is not among these tests")
    config.stash[_replayed] = replayed
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


@pytest.fixture
def seed(request: pytest.FixtureRequest) -> int:
    """The seed that the test runs for; 1 without the marker `seeds`."""
    return request.node.stash[_seeds].clusters.seed if _seeds in request.node.stash else 1


@pytest.fixture
def cluster(request: pytest.FixtureRequest, seed: int) -> Iterator[Clusters]:
    """Makes clusters: ``cluster("raft", nodes=5)`` is a `quorate.Cluster` of the test's seed. At the end
    of the test each is checked, and closed.
    """
    from quorate.testing import Clusters

    if _seeds in request.node.stash:
        made = request.node.stash[_seeds].clusters
        yield made
        made.close()
    else:
        made = request.node.stash[_made] = Clusters(seed)
        yield made
        made.judge()


@pytest.hookimpl(hookwrapper=True, trylast=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, Any]:
    """Makes a marked test run for its seeds. pytest sets up the fixtures for the first seed."""
    marker = item.get_closest_marker("seeds")
    if marker is None or not isinstance(item, pytest.Function):
        yield
        return
    from quorate._pytest_marked import MarkedTest

    seeds = item.stash[_seeds] = MarkedTest(item, marker, item.config.stash.get(_replayed, None))
    vars(item)["runtest"] = seeds.runtest
    outcome = yield
    if outcome.excinfo and outcome.excinfo[1] is seeds.setup_error:  # it ends only the first seed
        outcome.force_result(None)
    else:
        seeds.setup_error = None


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(fixturedef: Any, request: pytest.FixtureRequest) -> Generator[None, Any]:
    """Finds the fixtures of a marked test that depend on the seed."""
    if (seeds := request.node.stash.get(_seeds, None)) is None:
        yield
        return
    fixture = seeds.repeated.watch(fixturedef, request)
    outcome = yield
    if seeds.repeated.add(fixture):
        seeds.used = True
        if outcome.excinfo and not seeds.begun:
            seeds.setup_error = outcome.excinfo[1]


def _is_unserved(item: pytest.Item) -> bool:
    return bool(item.get_closest_marker("seeds")) and not (_seeds in item.stash and item.stash[_seeds].begun)


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> None:
    """Refuses to call a marked test outside the loop over its seeds."""
    if _is_unserved(pyfuncitem):
        pytest.fail(_UNSERVED, pytrace=False)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any]:
    """Shows a failure with its seed, and without the frames of this package."""
    seeds = item.stash.get(_seeds, None)
    traced = call.excinfo and getattr(call.excinfo.value, "pytrace", True)
    if traced and (seeds or _made in item.stash):
        from quorate.testing import hidden

        with hidden():
            outcome = yield
    else:
        outcome = yield
    if outcome.excinfo or call.when != "call":
        return
    report = outcome.get_result()
    if report.passed and _is_unserved(item):
        report.outcome, report.longrepr = "failed", _UNSERVED
    elif report.failed and seeds and seeds.note:
        if hasattr(report.longrepr, "addsection"):  # a JUnit report has only this part
            report.longrepr.addsection("quorate", seeds.note)
        else:
            report.sections.append(("quorate", seeds.note))


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Checks the clusters of a test without the marker that has passed."""
    if made := item.stash.get(_made, None):
        made.check()
        made.count_run()
        made.conclude(item)
