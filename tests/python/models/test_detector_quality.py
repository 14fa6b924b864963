"""`measure` and `compare_detectors`: answers that are known beforehand, and the same in Python and Lua."""

import json
import random
from collections.abc import Iterable
from typing import Any

import pytest
import quorate as q
from lua_support import run_lua

BEATS = [i + 0.01 for i in range(1000)]
FIELDS = ["mistakes", "rate", "duration", "accuracy", "detection", "slowest"]


def heartbeats(delay: float, count: int = 1500) -> tuple[list[float], list[int]]:
    """Arrivals and numbers of heartbeats that are sent each second. 5 % are lost."""
    r = random.Random(4)
    beats = sorted((i + r.expovariate(1 / delay), i) for i in range(1, count) if r.random() > 0.05)
    return [time for time, _ in beats], [number for _, number in beats]


def listed(values: Iterable[float]) -> str:
    return "{" + ", ".join(map(repr, values)) + "}"


@pytest.mark.parametrize(
    ("crashes", "median"), [([200.9, 100.1], 1.51), ([100.1, 200.9, 300.5], 1.51), ([999.5], 1.51)]
)
def test_the_detection_time_is_the_median(crashes, median):
    """A timeout of 2 s detects a crash 2 s after the last arrival."""
    [row] = q.compare_detectors(BEATS, [q.TimeoutDetector(timeout=2)], crashes=crashes)
    assert row["detection"] == pytest.approx(median)
    assert row["slowest"] == pytest.approx(max(2.01 - crash % 1 for crash in crashes))


def test_a_silence_is_one_mistake():
    [row] = q.compare_detectors(BEATS[:100] + BEATS[200:], [q.TimeoutDetector(timeout=2)])
    assert [row[field] for field in FIELDS[:4]] == pytest.approx([1, 1 / 999, 99, 900 / 999])


@pytest.mark.parametrize(("crash", "detection"), [(500.005, 2.005), (499.5, 2.51), (501.5, 0.51)])
def test_the_last_heartbeat_may_be_in_flight_or_lost(crash, detection):
    quality = q.measure(q.TimeoutDetector(timeout=2), BEATS[:501], end=600, crash=crash)
    assert quality.detection == pytest.approx(detection) and not quality.mistakes


def test_samples_go_on_after_the_failure():
    samples = [0.1] * 12 + [0.95] * 8
    quality = q.measure(q.ThresholdDetector(alpha=0, beta=0.9), range(20), samples, end=20, crash=10)
    assert (quality.detection, quality.mistakes) == (2, 0)


@pytest.mark.parametrize("kind", ["timeout", "phi", "phi-exponential", "nfd-s", "nfd-e", "bertier"])
def test_both_calls_and_both_languages_agree(kind):
    times, numbers = heartbeats(delay=0.5, count=300)
    [row] = q.compare_detectors(times, [kind], crashes=[200.5], numbers=numbers)
    whole = q.measure(q.Detector(kind), times, numbers, end=times[-1])
    cut = sum(time <= 200.5 for time in times)
    crashed = q.measure(q.Detector(kind), times[:cut], numbers[:cut], end=300, crash=200.5)
    assert (row["mistakes"], row["accuracy"]) == (whole.mistakes, whole.accuracy)
    assert row["detection"] == pytest.approx(crashed.detection, abs=1e-9)
    lua = run_lua(f"""
        local q, times, numbers = require "quorate", {listed(times)}, {listed(numbers)}
        local d = q.detector "{kind}"
        local row = q.compare_detectors(times, {{ d }}, {{ 200.5 }}, {{ numbers = numbers }})[1]
        for field in ("{" ".join(FIELDS)}"):gmatch "%a+" do
           print(row[field] and ("%.17g"):format(row[field]) or "null")
        end
        print(d:measure(times, {{ values = numbers }}).mistakes)""")
    assert list(map(json.loads, lua.stdout.split())) == [*(row[field] for field in FIELDS), whole.mistakes]


@pytest.mark.parametrize("kind", ["nfd-s", "nfd-e", "bertier"])
@pytest.mark.parametrize("count", [1500, 10000])
def test_numbers_are_inferred_from_the_whole_schedule(kind, count):
    """One heartbeat is so late that its arrival alone would give it the next number."""
    times, numbers = heartbeats(0.03, count)
    late = next(i for i in range(600, 700) if numbers[i + 1] == numbers[i] + 1)
    times[late] = numbers[late] + 0.9
    [inferred] = q.compare_detectors(times, [kind], crashes=[700.5])
    assert [inferred] == list(q.compare_detectors(times, [kind], crashes=[700.5], numbers=numbers))


def test_a_second_measurement_continues_the_numbers():
    detector = q.NfdEDetector(shift=0.5)
    q.measure(detector, BEATS[:100], end=100)
    quality = q.measure(detector, BEATS[110:200], end=210, crash=200)
    assert quality.detection == pytest.approx(0.51)


@pytest.mark.parametrize(
    ("kind", "times", "given", "words"),
    [
        ("polling", BEATS, {"crashes": []}, "do not show the pings"),
        ("polling", BEATS, {}, "do not show the pings"),
        ("threshold", BEATS, {"crashes": [], "numbers": range(1000)}, "it observes samples"),
        ("timeout", BEATS, {"crash": 500}, "arrives 499.01 s after the crash"),
        ("timeout", BEATS, {"crash": 1050}, "too long after the last arrival"),
        ("timeout", BEATS, {"crash": 1200}, "outside the measurement"),
        ("timeout", BEATS, {"crashes": [500, 1001]}, "at 1001 s, comes too long after the last arrival"),
        ("timeout", BEATS, {"crashes": [0]}, "before the first arrival"),
        ("timeout", BEATS, {"begin": 5}, "leave out the arrivals outside it"),
        ("timeout", [1, 3, 2], {}, "sort the arrivals"),
        ("timeout", [], {"crashes": []}, "no arrivals"),
        ("bertier", heartbeats(0.5)[0], {"crashes": []}, "bertier needs the heartbeats' sequence numbers"),
        ("nfd-e", heartbeats(0.12)[0], {"end": 1600}, "nfd-e needs the heartbeats' sequence numbers"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_input_that_cannot_show_a_quality_is_refused(kind, times, given: dict[str, Any], words):
    detector = q.Detector(kind)
    with pytest.raises(q.UsageError, match=words) as refusal:
        if "crashes" in given:
            numbers = f"numbers = {listed(given['numbers'])}" if "numbers" in given else ""
            call = f"q.compare_detectors, times, {{ d }}, {listed(given['crashes'])}, {{ {numbers} }}"
            q.compare_detectors(times, [detector], **given)
        else:
            given = {"end": 1100, **given}
            named = ", ".join(f"{name.replace('end', 'stop')} = {time}" for name, time in given.items())
            call = f"d.measure, d, times, {{ {named} }}"
            q.measure(detector, times, **given)
    assert detector.save() == q.Detector(kind).save()
    start = f'local q = require "quorate" local d, times = q.detector "{kind}", {listed(times)}'
    assert str(refusal.value) in run_lua(f"{start} print(pcall({call}))").stdout


@pytest.mark.parametrize("numbers", [[1, 2, float("nan")], [1, 2, 2.5]])
def test_a_wrong_number_leaves_the_detector_as_it_was(numbers):
    detector = q.BertierDetector()
    with pytest.raises(q.UsageError, match="number"):
        q.measure(detector, [1, 2, 3], numbers, end=4)
    assert detector.deadline is None
