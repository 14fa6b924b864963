"""Runs one pytest item many times. This is the only module that uses pytest's private API.

It is tested with pytest 8.0 and 9.2.
"""

from __future__ import annotations

import unittest
from contextlib import ExitStack
from typing import Any, NamedTuple

import pytest


class _Fixture(NamedTuple):
    definition: Any
    request: Any
    needs: set[str]  # the names of the fixtures that it has requested


class RepeatedItem:
    """A test function. Fixtures that depend on `seed` last for one run, and the others for all runs."""

    def __init__(self, item: Any) -> None:
        self._item = item
        self._fixtures: list[_Fixture] = []  # in the order in which their setup ended
        self._stale: set[str] = set()  # torn down, but still among the test's arguments
        self._attributes: dict[str, Any] | None = None  # of a unittest.TestCase, before its first run

    def watch(self, definition: Any, request: Any) -> _Fixture:
        """Records what a fixture requests, also through `getfixturevalue`. Call it before the setup."""
        fixture = _Fixture(definition, request, set(definition.argnames))
        get = request.getfixturevalue

        def recording(argname: str) -> Any:
            fixture.needs.add(argname)
            return get(argname)

        request.getfixturevalue = recording
        return fixture

    def add(self, fixture: _Fixture) -> bool:
        """Takes a fixture after its setup. Returns whether it depends on the seed."""
        self._fixtures.append(fixture)
        return fixture in self._seeded()

    def _seeded(self) -> list[_Fixture]:
        names = {"seed"}
        while True:
            found = [f for f in self._fixtures if f.definition.argname == "seed" or f.needs & names]
            if not (more := {f.definition.argname for f in found} - names):
                return found
            names |= more

    def set_up(self) -> None:
        """Sets up the fixtures that are missing."""
        item = self._item
        if self._attributes is not None:  # an IsolatedAsyncioTestCase refuses a second run
            if postponed := vars(item).get("_explicit_tearDown"):  # by --pdb
                item._explicit_tearDown = None
                postponed()
            vars(item.instance).clear()
            vars(item.instance).update(self._attributes)
        while self._stale:
            item.funcargs.pop(self._stale.pop(), None)
        item._request._fillfixtures()
        if isinstance(item.instance, unittest.TestCase):
            self._attributes = dict(vars(item.instance))

    def call(self) -> None:
        """Has pytest, or the plugin that owns the test, call it. Raises the test's exception."""
        type(self._item).runtest(self._item)
        if stored := vars(self._item).pop("_excinfo", None):  # by unittest, which raises nothing
            errors = [one for one in stored if one.type is not pytest.skip.Exception]  # of a cleanup
            raise (errors or stored)[0].value

    def tear_down(self) -> None:
        """Tears down the fixtures that depend on the seed, the newest first."""
        request = self._item._request
        with ExitStack() as stack:
            for fixture in self._seeded():
                self._fixtures.remove(fixture)
                self._stale.add(fixture.definition.argname)
                stack.callback(request._fixture_defs.pop, fixture.definition.argname, None)
                stack.callback(fixture.definition.finish, fixture.request)
            stack.callback(getattr(request, "_arg2index", {}).clear)  # pytest 8.0 counts requests by name
