"""A test with the marker `seeds`: pytest itself calls it, and each seed gets fresh fixtures."""

from __future__ import annotations

import signal
from collections.abc import Callable, Collection, Mapping
from typing import Any

import pytest

from quorate._pytest_item import RepeatedItem
from quorate.testing import Clusters, Seeds


def _alarm_is_set() -> bool:
    return hasattr(signal, "getitimer") and signal.getitimer(signal.ITIMER_REAL)[0] > 0


class MarkedTest(Seeds):
    """A test that runs for the seeds of its marker, or as in the file of a failure that is `replayed`."""

    def __init__(self, item: pytest.Function, marker: pytest.Mark, replayed: Mapping[str, Any] | None):
        self._marker, self._replayed = marker, replayed
        self._instead = item.config.getoption("--quorate-seeds")
        given = [*marker.args, *marker.kwargs.values()]
        count = given[0] if len(given) == 1 and set(marker.kwargs) <= {"count"} else ()
        self._numbers = self._numbers_of(count if self._instead is None else self._instead)
        super().__init__(item, Clusters(self._numbers[0] if self._numbers else 1))
        if replayed:
            self.clusters.begin(replayed["seed"], replayed.get("without", ()))
        self.repeated = RepeatedItem(item)
        self.setup_error: BaseException | None = None  # of a fixture of the first seed
        self.begun = False
        self.used = False  # the test or a fixture has requested the seed
        self._shadowed = False  # the suite has its own fixture or parameter `seed`
        self._timed = _alarm_is_set()

    def runtest(self) -> None:
        """Replaces the item's method of this name."""
        self._timed |= _alarm_is_set()
        if self._replayed:
            self.replay(self._replayed)
        elif self._numbers:
            self._run_each(self._numbers)
        else:
            named = (f"{name}={value!r}" for name, value in self._marker.kwargs.items())
            self._refuse(self._instead, ", ".join([*map(repr, self._marker.args), *named]) or "()")
        if self._shadowed:
            self._item.warn(UserWarning("your own `seed` hides the marker's seeds from fixtures: rename it"))
        elif not self.used:
            self._item.warn(UserWarning("no seed reaches this test: use the fixture cluster or seed"))
        self.clusters.conclude(self._item)

    def _timed_out(self) -> bool:
        """Whether an alarm, as of pytest-timeout, has fired. Nothing would then end a run that hangs."""
        return self._timed and not _alarm_is_set()

    def _call(self) -> None:
        error, self.setup_error = self.setup_error, None
        if error:
            raise error
        self.repeated.set_up()
        if self._item.funcargs.get("seed", self.clusters.seed) is not self.clusters.seed:
            self._shadowed = True
            self._item.funcargs["seed"] = self.clusters.seed
        self.repeated.call()

    def _prepare(self, number: int, without: Collection[int], draw: bool) -> list[Callable[[], object]]:
        if self.begun:  # the first run began with pytest's setup
            self.clusters.begin(number, without, draw)
        self.begun = True
        return [self._call, self.repeated.tear_down]
