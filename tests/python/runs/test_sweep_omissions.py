"""A run with nothing to measure, such as no leader's crash, differs from one whose wait never ended."""

from __future__ import annotations

import json
from math import inf, isnan, nan
from statistics import mean, median

import pytest
import quorate as q
from lua_support import run_lua

CRASH = q.Plan().crash(2, at=1)


def waited(seed):
    """From the crash of n2 to the next leader; NaN if n2 did not lead."""
    with q.Cluster(seed=seed) as c:
        c.apply(CRASH)
        c.run(0.999)
        if c.leader != 2:
            return nan
        c.wait_leader(other_than=2)
        return c.now - 1


def test_runs_without_a_failover_are_in_no_statistic(tmp_path):
    expected = [waited(seed) for seed in range(1, 13)]
    waits = [wait for wait in expected if not isnan(wait)]
    assert 2 <= len(waits) < 6
    common = {"over": {"nodes": [3]}, "seeds": 12, "time": 2, "plan": CRASH}
    plain = q.sweep(measure=["failover_time"], save=tmp_path / "rows", **common)
    own = q.sweep(measure=["failover_time", lambda c: c.now], **common)
    for result in (plain, own, q.SweepResult.load(tmp_path / "rows")):
        assert list(result["failover_time"]) == pytest.approx(expected, nan_ok=True)
        assert result.median("failover_time") == pytest.approx([median(waits)])
        assert result.mean("failover_time") == pytest.approx([mean(waits)])
        assert f"n={len(waits)}" in str(result) and "never" not in str(result)
        assert f"omits {12 - len(waits)} runs without a fail-over" in str(result)
    said = run_lua("""
        local q = require "quorate"
        print(q.sweep { over = { nodes = { 3 } }, seeds = 12, time = 2, measure = { "failover_time" },
           plan = q.plan():at(1, "crash", { node = 2 }) })
    """).stdout
    assert said.splitlines() == str(plain).splitlines()
    figure = pytest.importorskip("matplotlib.figure").Figure()
    assert plain.plot(ax=figure.subplots()).get_title() == f"median of {len(waits)} seeds"


def test_a_failover_that_never_ends_is_the_longest(tmp_path):
    once = q.Plan().crash("leader", at=1)
    plans = {"quiet": q.Plan(), "once": once, "twice": once.crash("leader", at=2)}
    q.sweep(over={"plan": plans}, seeds=2, time=4, measure=["failover_time"], save=tmp_path / "rows")
    result = q.SweepResult.load(tmp_path / "rows")
    quiet, ended, endless = result["failover_time"].reshape(3, 2)
    assert all(map(isnan, quiet)) and all(0.1 < wait < 1 for wait in ended) and list(endless) == [inf, inf]
    cells = [line.split(maxsplit=1) for line in str(result).splitlines()]
    assert ["quiet", "n/a"] in cells and ["twice", "never"] in cells
    assert "never" in str(result.difference("plan", "twice", "once"))
    assert "never" in str(result.difference("plan", "twice", "twice"))
    assert "n/a" in str(result.difference("plan", "once", "quiet"))
    figure = pytest.importorskip("matplotlib.figure").Figure()
    assert [text.get_text() for text in result.plot(ax=figure.subplots()).texts] == ["n/a", "never"]


@pytest.mark.parametrize(
    ("plan", "expected"),
    [
        (q.Plan(), nan),
        (q.Plan().crash("all", at=1), nan),
        (q.Plan().isolate(2, at=0.1).crash(2, at=1), nan),
        (q.Plan().crash(2, at=1), 0.5),
        (q.Plan().crash(2, at=1).crash(3, at=1.9), 0.5),
        (q.Plan().crash(2, at=1.9), inf),
        (q.Plan().crash(2, at=1).restart(2, at=1.1), inf),
    ],
)
def test_a_detection_needs_a_crash_to_detect(plan, expected):
    result = q.sweep(
        "heartbeat", detector_timeout=0.5, plan=plan, seeds=1, time=2, measure=["detection_time"]
    )
    assert list(result["detection_time"]) == pytest.approx([expected], abs=0.021, nan_ok=True)


def saved(tmp_path, values, format_=3):
    """A result from a file with these fail-over times, by point and seed."""
    over = {"nodes": ["3", "5"][: len(values)]}
    sweep = {"measure": ["failover_time"], "over": over}
    lines = [json.dumps({"format": format_, "quorate": "0.11.0", "axes": ["nodes"], "sweep": sweep})]
    for point, row in enumerate(values):
        lines += [f"{point} {seed} 1f {x}{' ok' * (format_ == 3)}" for seed, x in enumerate(row.split())]
    (tmp_path / "rows").write_text("\n".join([*lines, ""]), newline="\n")
    return q.SweepResult.load(tmp_path / "rows")


def test_a_difference_uses_the_pairs_with_two_failovers(tmp_path):
    difference = saved(tmp_path, ["1 - 3 4 -", "2 9 6 - -"]).difference("nodes")
    assert difference.mean("failover_time") == 2 and "omits 3 pairs" in str(difference)


def test_an_endless_wait_counts_as_the_longest(tmp_path):
    result = saved(tmp_path, ["1 - 3 inf -"])
    result.statistic = "mean"
    assert result.median("failover_time") == [3] and isnan(result.mean("failover_time")[0])
    assert "never in 1 of 3" in str(result)


def test_an_older_file_keeps_its_numbers(tmp_path):
    result = saved(tmp_path, ["1 - 3"], format_=2)
    assert result.median("failover_time") == [3] and "even if no node crashed" in str(result)
