"""Ctrl-C ends a campaign with what it has found, which is never a pass."""

from __future__ import annotations

from typing import Any

import pytest
import quorate as q
from lua_support import run_lua
from quorate._bridge import progress


class Constant(q.Node):
    def on_propose(self, value: bytes, ticket: int) -> None:
        self.reply(ticket)


def interrupted(monkeypatch: pytest.MonkeyPatch, after: int, *given: Any, **more: Any) -> Any:
    def update(_: object, done: float) -> None:
        if done >= after:
            raise KeyboardInterrupt

    monkeypatch.setattr(progress.Progress, "update", update)
    with pytest.raises(KeyboardInterrupt) as stop:
        q.campaign(*given, jobs=1, **more)
    monkeypatch.undo()
    return stop.value


def test_it_has_the_violations_so_far(monkeypatch: pytest.MonkeyPatch) -> None:
    stop = interrupted(monkeypatch, 3, "raft", bug="vote-before-sync", seeds=10**6)
    whole = q.campaign("raft", bug="vote-before-sync", seeds=stop.result.seeds, jobs=1)
    assert stop.result.hash == whole.hash and stop.result.rows["seed"].tolist() == whole.rows["seed"].tolist()
    assert whole.violations[0].properties[0] in str(stop)
    assert stop._render_traceback_()[1:] == str(stop.result).splitlines()


@pytest.mark.parametrize("limit", [{"seeds": 10**6}, {"seconds": 3600}])
def test_it_is_not_ok_without_a_violation(monkeypatch: pytest.MonkeyPatch, limit: dict[str, int]) -> None:
    result = interrupted(monkeypatch, 1, "paxos", events=200, **limit).result
    assert (result.ok, result.verdict) == (False, "unknown") and "stopped before its end" in str(result)


def test_custom_code_is_interrupted_too(monkeypatch: pytest.MonkeyPatch) -> None:
    result = interrupted(monkeypatch, 1, Constant, seeds=10**6, events=200, invariants={"true": all}).result
    assert result.seeds == 1 and not result.ok


def test_a_stop_after_the_end_changes_nothing() -> None:
    campaign = q.Campaign({"protocol": "paxos", "seeds": 2, "events": 200})
    assert campaign.run().ok and campaign.stop().ok


def test_in_lua() -> None:
    done = run_lua("""local q = require "quorate"
        local function stop(done) if done > 0 then error("interrupted!") end end
        local spec = { protocol = "paxos", seeds = 1000000, events = 200, jobs = 1 }
        local _, raised = pcall(q.campaign, spec, stop)
        print(raised.result.ok, raised.result.seeds > 0, raised)""")
    assert done.stdout.startswith("false\ttrue") and "stopped before its end" in done.stdout
