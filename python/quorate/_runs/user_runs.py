"""Runs your own protocol or properties: in this process, one run after another."""

from __future__ import annotations

from collections.abc import Generator, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from quorate._bridge.ffi import Handle, c_text, encode, ffi, lib
from quorate._runs.seed_run import PropertyFunction, SeedRun, hash_of, judge_one, names_of
from quorate._runs.twice import importable, twice
from quorate._user.locate import code_of
from quorate._user.node import Node
from quorate._user.scripts import Scripts
from quorate._user.shared_state import Sharing

_DRAWN = ("events", "outside", "nodes", "plan")  # of a campaign's spec: what a seed's run depends on


class OwnRuns:
    """The runs of one campaign, replay or shrinking, each judged by `properties` too."""

    def __init__(self, kind: type[Node] | None, properties: Iterable[PropertyFunction] = ()) -> None:
        self.kind, self.properties = kind, tuple(properties)
        names_of(self.properties)
        self.scripts = Scripts(kind) if kind is not None else None
        self.struct = self.scripts.struct if self.scripts else ffi.NULL

    def fields(self) -> dict[str, Any]:
        """The campaign's spec of them."""
        code = {"code": code_of(self.kind, self.properties)}
        return {"protocol": self.kind.__name__, **code} if self.kind else code

    def repeats(self, spec: Mapping[str, Any]) -> None:
        """A grade also asks about runs of the same seeds, as this spec draws them."""
        assert self.kind is not None and self.scripts is not None
        self.scripts.quiet = True
        self._spec = {name: value for name, value in spec.items() if name in _DRAWN}
        self._sharing = Sharing(self.kind)

    def called(self) -> AbstractContextManager[None]:
        """While C may call back."""
        return self.scripts.called() if self.scripts else nullcontext()

    def make(self, function: Any, *args: Any) -> Handle:
        """The cluster of a run from ``function(place, *args)``."""
        with self.called():
            return Handle.make("cluster", lib.qrt_cluster_free, function, *args, keep=self)

    def next(self, owner: Handle, function: Any) -> Handle | None:
        """The next run that ``function(owner, place)`` has to be made; None: there are no more runs."""
        place = ffi.new("qrt_cluster **")
        if self.scripts:
            self.scripts.forget()
        with self.called():
            owner.call(function, place)
        return Handle(place, lib.qrt_cluster_free, self) if place[0] != ffi.NULL else None

    def steps(self, handle: Handle) -> Generator[None, None, SeedRun]:
        """Takes a run to its end, in slices, and judges it."""
        more = True
        while more:
            with self.called():
                more = handle.more(lib.qrt_cluster_replay_run)
            yield
        run = SeedRun.ended(handle, self.scripts)
        for name, text in self._verdicts(run):
            handle.call(lib.qrt_cluster_judge, c_text(name), encode(text) if text else ffi.NULL)
        return run

    def _verdicts(self, run: SeedRun) -> Iterator[tuple[str, str]]:
        """What the core asks about this run."""
        asks = run.report["asks"]
        if "properties" in asks:
            for function in self.properties:
                yield run.own_name(function), judge_one(function, run)
        if "determinism" in asks and self.kind is not None and importable(self.kind):
            yield "determinism", twice(self.kind, run.seed, spec=self._spec).text
        if "no-sharing" in asks and self.kind is not None:
            yield "no-sharing", self._sharing.explain(partial(hash_of, self.kind, self._spec, run.seed))
