"""A sweep's verdicts, means and paired differences; the intervals against SciPy."""

from __future__ import annotations

import json
import pickle
import random
from concurrent.futures import ThreadPoolExecutor
from itertools import combinations
from math import isnan
from typing import Any

import pytest
import quorate as q
from lua_support import run_lua
from quorate.cli import main

BUG = "acknowledge-before-backup"
BUGGY: dict[str, Any] = {
    "over": {"bug": [None, BUG]},
    "seeds": 2,
    "time": 3,
    "plan": "drawn",
    "workload": {"clients": 2, "think": "20ms"},
}


def table(tmp_path, over, rows):
    """A result with one measure, whose values are given by point and seed."""
    head = {"format": 3, "quorate": q.__version__, "axes": list(over), "sweep": {"own": ["x"], "over": over}}
    lines = [f"{point} {seed} 1f {'-' if x is None else repr(x)} ok" for (point, seed), x in rows.items()]
    (tmp_path / "rows").write_text("\n".join([json.dumps(head), *lines, ""]), newline="\n")
    return q.SweepResult.load(tmp_path / "rows")


@pytest.mark.parametrize("count", [2, 3, 4, 5, 6, 7, 10, 31, 100, 1001, 1002, 5000])
def test_intervals_are_those_of_scipy(tmp_path, count):
    stats, draw = pytest.importorskip("scipy.stats"), random.Random(count)
    values = [draw.lognormvariate(0, 1) for _ in range(count)]
    result = table(tmp_path, {}, {(0, seed): x for seed, x in enumerate(values)})
    mean = stats.ttest_1samp(values, 0).confidence_interval()
    assert result.mean("x") == pytest.approx(sum(values) / count, rel=1e-12)
    assert result.interval("x", "mean") == pytest.approx(tuple(mean), rel=1e-8)
    if count <= 1000:
        median = stats.quantile_test(values).confidence_interval()
        assert result.interval("x") == pytest.approx(tuple(median), nan_ok=True)


@pytest.mark.parametrize("axis", [0, 1])
def test_a_difference_is_the_paired_t_test_on_the_common_seeds(tmp_path, axis):
    stats, draw = pytest.importorskip("scipy.stats"), random.Random(1)
    over = {"nodes": ["3", "5", "7"], "sessions": ["1", "2", "3"]}
    rows = {(p, seed): draw.gauss(seed, 1) for p in range(9) for seed in range(12) if draw.random() < 0.8}
    name, values = list(over.items())[axis]
    difference = table(tmp_path, over, rows).difference(name, int(values[0]), values[2])
    for other in range(3):
        a, b = (other * 3, other * 3 + 2) if axis else (other, other + 6)
        seeds = [seed for seed in range(12) if (a, seed) in rows and (b, seed) in rows]
        test = stats.ttest_rel([rows[a, seed] for seed in seeds], [rows[b, seed] for seed in seeds])
        assert [end[other] for end in difference.interval("x")] == pytest.approx(test.confidence_interval())


def test_a_lacking_measure_is_in_no_mean_and_no_difference(tmp_path):
    rows = {(point, seed): 1.0 + point for point in (0, 1) for seed in range(1, 8)} | {(0, 1): None}
    result = table(tmp_path, {"nodes": ["3", "5"]}, rows)
    result.statistic = "mean"
    assert isnan(result.mean("x")[0]) and result.mean("x")[1] == 2 and "never in 1 of 7" in str(result)
    assert isnan(result.difference("nodes").median("x")) and isnan(result.difference("nodes").mean("x"))


def test_a_wrong_difference_or_statistic_is_refused(tmp_path):
    result = table(tmp_path, {"nodes": ["3", "5", "7"]}, {(0, 1): 1.0})
    with pytest.raises(q.NotFoundError, match="no axis 'delay'; it has nodes"):
        result.difference("delay")
    with pytest.raises(q.NotFoundError, match="no value '4'; it has 3, 5, 7"):
        result.difference("nodes", 4, 3)
    with pytest.raises(q.ArgumentError, match="has 3 values"):
        result.difference("nodes")
    with pytest.raises(q.ArgumentError, match="median"):
        result.statistic = "mode"
    with pytest.raises(q.UsageError, match="median"):
        q.sweep(statistic="mode")


def violates(c: q.Cluster) -> bool:
    return c.check().verdict == "violated"


def test_each_row_has_the_verdict_of_its_check(tmp_path):
    plain = q.sweep("primary-backup", measure=["p50"], save=tmp_path / "rows", **BUGGY)
    with ThreadPoolExecutor(1) as pool:
        checked = q.sweep("primary-backup", measure=[violates], executor=pool, **BUGGY)
    assert list(checked["violates"]) == [0, 0, 1, 1]
    for result in (plain, checked, q.SweepResult.load(tmp_path / "rows"), pickle.loads(pickle.dumps(plain))):
        assert (
            result and result.verdicts == list(result.to_pandas()["verdict"]) == ["ok"] * 2 + ["violated"] * 2
        )
        assert "2 of 2" in str(result) and f"is violated, first with bug={BUG}, seed 1" in str(result)
    assert plain.difference("bug").verdicts == ["violated"] * 2
    figure = pytest.importorskip("matplotlib.figure").Figure()
    assert "a property is violated" in plain.plot(ax=figure.subplots()).get_legend_handles_labels()[1]


def test_a_violation_of_the_history_alone_is_found_and_changes_no_exit_code(tmp_path, capsys):
    class Forgets(q.Node):
        def on_read(self, request):
            self.reply(request, value=0)

        def on_add(self, request):
            self.reply(request)

    assert q.sweep(Forgets, workload="g-counter", seeds=1, measure=["ok"]).verdicts == ["violated"]
    lines = ['protocol = "primary-backup"', f'bug = "{BUG}"', "seeds = 1", "time = 3", 'plan = "drawn"']
    (tmp_path / "s.toml").write_text("\n".join([*lines, 'statistic = "mean"', 'workload = {think = "50ms"}']))
    assert main(["sweep", str(tmp_path / "s.toml")]) == 0
    said = capsys.readouterr().out
    assert "is violated" in said and "means" in said


def test_a_sweep_that_checks_nothing_is_unknown():
    assert q.sweep(seeds=1, time=0.5, check=False).verdicts == ["unknown"]
    assert q.sweep("heartbeat", seeds=1, time=0.1).verdicts == ["unknown"]


def test_two_sweeps_are_legible_in_one_column():
    figure = pytest.importorskip("matplotlib.figure").Figure(figsize=(3.3, 2.5), layout="constrained")
    ax = figure.subplots()
    common = {"nodes": 2, "seeds": 2, "time": 1.5, "statistic": "mean"}
    axes = {"timeout": {"detector_timeout": [0.05, 0.055, 0.1]}, "phi": {"detector_threshold": [1, 2, 8]}}
    for detector, over in axes.items():
        measure = ["detection_time", "false_suspicions"]
        plan = q.Plan().loss(0.5 if detector == "phi" else 0.2, at=0).crash(2, at=1)
        result = q.sweep("heartbeat", detector=detector, over=over, measure=measure, plan=plan, **common)
        result.plot("false_suspicions", ax=ax, against="detection_time", label=detector)
    figure.draw_without_rendering()
    # In one run of the lowest threshold, the node is already suspected when it crashes.
    assert ax.get_title() == "mean of 2 seeds, 95 % intervals\nmean of 1 to 2 seeds, 95 % intervals"
    assert ax.get_legend_handles_labels()[1] == ["timeout, by detector_timeout", "phi, by detector_threshold"]
    boxes = [text.get_window_extent() for text in (ax.title, *ax.texts)]
    assert all(figure.bbox.x0 <= box.x0 and box.x1 <= figure.bbox.x1 for box in boxes)
    assert not any(a.overlaps(b) for a, b in combinations(boxes, 2))


def test_lua_prints_the_same():
    fields = {"over": {"nodes": [3, 5]}, "seeds": 3, "time": 0.5, "statistic": "mean"}
    result = q.sweep(**fields)
    said = run_lua("""
        local q = require "quorate"
        local result = q.sweep { over = { nodes = { 3, 5 } }, seeds = 3, time = 0.5, statistic = "mean" }
        print(result)
        print(result:difference "nodes")
        print(result:difference("nodes", 3, 5))
        print(table.concat(result:verdicts(), " "))
    """).stdout
    differences = [result.difference("nodes"), result.difference("nodes", 3, 5)]
    assert (
        said.splitlines()
        == "\n".join(map(str, [result, *differences, " ".join(result.verdicts)])).splitlines()
    )


@pytest.mark.parametrize(
    ("values", "cell"),
    [
        ([36.64, 36.65, 36.69, 36.69, 36.7, 36.73], "36.69 (36.64 to 36.73)"),
        ([37781, 37800, 37935, 37935, 38000, 38089], "37935 (37781 to 38089)"),
        ([99, 99, 100, 100, 101, 102], "100 (99 to 102)"),
        ([1.2345, 2, 3.4567, 3.4567, 4, 5.6789], "3.46 (1.23 to 5.68)"),
        ([1.5, 1.5, 1.5, 1.5, 1.5, 1.5000001], "1.5"),
    ],
)
def test_a_narrow_interval_gets_more_digits(tmp_path, values, cell):
    result = table(tmp_path, {}, {(0, seed): x for seed, x in enumerate(values)})
    assert str(result).splitlines()[2].strip() == cell


def test_a_saved_sweep_keeps_its_statistic_and_the_names_of_its_values(tmp_path):
    over = {"nodes": {"big": 5, "small": 3}}
    result = q.sweep(over=over, seeds=2, time=0.5, statistic="mean", save=tmp_path / "rows")
    loaded = q.SweepResult.load(tmp_path / "rows")
    assert loaded.over == {"nodes": ["big", "small"]} and loaded.statistic == "mean"
    assert loaded.hash == q.sweep(over={"nodes": [5, 3]}, seeds=2, time=0.5).hash
    assert str(loaded.difference("nodes", "small", 5)) == str(result.difference("nodes"))
    said = run_lua("""
        local q = require "quorate"
        local nodes = { big = 5, small = 3 }
        print(q.sweep { over = { nodes = nodes }, seeds = 2, time = 0.5, statistic = "mean" })
    """).stdout
    assert said.splitlines() == str(result).splitlines()


def test_tuned_detectors_are_labelled_by_what_differs():
    phis = [q.PhiDetector(threshold=x, min_deviation="10ms", first_interval="20ms") for x in (4, 8)]
    detectors = [*phis, q.TimeoutDetector(timeout=0.1), "timeout", q.PollingDetector()]
    result = q.sweep("heartbeat", over={"detector": detectors}, seeds=1, time=0.1, measure=["messages"])
    assert result.over["detector"] == [
        "phi(threshold=4)",
        "phi(threshold=8)",
        "timeout(tuned)",
        "timeout",
        "polling",
    ]


def test_a_plot_of_availability_tells_nines_apart():
    figure = pytest.importorskip("matplotlib.figure").Figure()
    over = {"crash": {"none": None, "leader": {"node": "leader", "at": 2}}}
    result = q.sweep(
        over=over, seeds=1, time=10, warmup=1, workload={"think": "50ms"}, measure=["availability"]
    )
    bottom, top = result.plot(ax=figure.subplots()).get_ylim()
    assert 0.9 < bottom < min(result["availability"]) < 1 <= top < 1.01


def test_a_plot_has_the_percentages_of_its_table():
    figure = pytest.importorskip("matplotlib.figure").Figure()
    result = q.sweep(
        over={"nodes": [3, 5]}, seeds=1, time=1, workload={"think": "50ms"}, measure=["availability"]
    )
    ax = result.plot(ax=figure.subplots())
    figure.draw_without_rendering()
    labels = [float(label.get_text()) for label in ax.get_yticklabels() if label.get_text()]
    assert ax.get_ylabel() == "availability (%)" and max(labels) == 100 and ax.get_ylim()[1] < 1.001
