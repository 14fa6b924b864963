"""The pytest plugin. Every suite loads it at its start, so it imports nothing heavy until a test needs it.

See docs/guides/testing.md. `quorate.testing` does the work.
"""

from __future__ import annotations

import inspect
import json
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from quorate.testing import Clusters

_made: pytest.StashKey[Clusters] = pytest.StashKey()
_replayed: pytest.StashKey[dict[str, Any]] = pytest.StashKey()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Adds the flags --quorate-seeds and --quorate-replay."""
    group = parser.getgroup("quorate", "seeds of clusters (quorate)")
    help_count = "run every test that is marked with seeds for N seeds"
    group.addoption("--quorate-seeds", type=int, metavar="N", help=help_count)
    help_file = "run one test alone, as it failed when it wrote this file"
    group.addoption("--quorate-replay", metavar="FILE", help=help_file)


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
    except (OSError, ValueError, LookupError, TypeError) as error:
        raise pytest.UsageError(f"--quorate-replay takes what a failing seed has written: {error}") from None
    chosen = [item for item in items if item.nodeid == wanted]
    if not chosen:
        raise pytest.UsageError(f"{name} is of {wanted}, which is not among these tests")
    config.stash[_replayed] = replayed
    config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
    items[:] = chosen


@pytest.fixture
def seed() -> int:
    """The seed that the test runs for; 1 without the marker `seeds`."""
    return 1


@pytest.fixture
def cluster(request: pytest.FixtureRequest, seed: int) -> Iterator[Clusters]:
    """Makes clusters: ``cluster("raft", nodes=5)`` is a `quorate.Cluster` of the test's seed. At the end
    of the test each is judged, and closed.
    """
    from quorate.testing import Clusters

    made = request.node.stash[_made] = Clusters(seed)
    yield made
    made.judge()
    made.warn_of_unreached()


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> bool | None:
    """Runs a marked test for its seeds."""
    marker = pyfuncitem.get_closest_marker("seeds")
    if marker is None or inspect.iscoroutinefunction(pyfuncitem.obj):
        return None
    from quorate.testing import Seeds

    config = pyfuncitem.config
    seeds = Seeds(pyfuncitem, pyfuncitem.stash.get(_made, None))
    if _replayed in config.stash:
        return seeds.replay(config.stash[_replayed])
    return seeds.run(config.getoption("--quorate-seeds"), *marker.args, **marker.kwargs)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Iterator[None]:
    """Shows failures without the frames of this package."""
    if call.excinfo is None or _made not in item.stash:
        yield
        return
    from quorate.testing import hidden

    with hidden():
        yield


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Judges the clusters of a test that has passed."""
    if _made in item.stash:
        item.stash[_made].judge()
