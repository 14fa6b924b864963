"""Failure detectors from Python: the vectors, arrays at once, scikit-learn's numbers, errors in words."""

import math

import pytest
import quorate as q
from lua_support import run_lua

np = pytest.importorskip("numpy")


def test_phi_vectors():
    for t, want in [(0, 0), (500, 0.1), (1000, 0.3), (1200, 1.6), (1400, 4.7), (1600, 10.8), (1700, 15.3)]:
        assert q.phi(t, 1000, 100) == pytest.approx(want, abs=0.1)
    assert q.phi(10, 0, 1) == pytest.approx(38, abs=1)
    assert q.phi(-25, 0, 1) == 0


def test_one_at_a_time_is_all_at_once():
    times = np.cumsum(np.random.default_rng(1).uniform(0.8, 1.2, 500))
    many, one = q.PhiDetector(threshold=8), q.PhiDetector(threshold=8)
    opinions = many.observe_many(times)
    for t, suspicion in zip(times, opinions.suspicion, strict=True):
        assert one.suspicion(t) == suspicion
        one.observe(t)
    now = float(times[-1]) + 1
    assert one.fingerprint(now) == many.fingerprint(now) == q.Detector.load(one.save()).fingerprint(now)
    assert one.suspected(one.deadline + 1e-6) and not one.suspected(one.deadline - 1e-6)
    assert one.window.mean == pytest.approx(1.0, abs=0.05)
    later = one.copy().evaluate_many([now, now + 5])
    assert list(later.suspected) == [False, True]


def test_window_of_the_vector():
    d = q.PhiDetector(window=5, learn_late=True)
    t = 0.0
    d.observe(t)
    for interval in (0.100, 0.200, 0.125, 0.340, 0.130):
        t += interval
        d.observe(t)
    assert (d.window.count, round(d.window.mean * 1e3), round(d.window.variance * 1e6)) == (5, 179, 7584)


def test_other_kinds():
    assert q.TimeoutDetector(interval=0.1, nodes=5).deadline is None
    d = q.TimeoutDetector(interval=0.1, nodes=5)
    d.observe(1)
    assert d.deadline == 1.5
    polling = q.PollingDetector(timeout=0.3)
    polling.ping(0)
    assert polling.suspected(0.3) and not polling.suspected(0.2)
    metric = q.ThresholdDetector(alpha=2, parameter=10, beta=5, hysteresis=3)
    assert list(metric.observe_many(range(5), [24, 25, 23, 22, 24]).suspected) == [
        False,
        True,
        True,
        False,
        False,
    ]


def test_quality_is_the_closed_form():
    rng, sent = np.random.default_rng(5), 400_000
    numbers = np.arange(sent)[rng.random(sent) > 0.01].astype(float)
    times = numbers + rng.exponential(0.02, len(numbers))
    order = np.argsort(times)
    seen = q.measure(q.NfdSDetector(interval=1, shift=1), times[order], numbers[order], end=float(sent))
    theory = q.nfd_quality(1, 1.0, 0.01, 0.02)
    assert theory.recurrence == pytest.approx(101.01, abs=0.005) and theory.accuracy == pytest.approx(
        0.999702, abs=5e-7
    )
    assert seen.recurrence == pytest.approx(theory.recurrence, rel=0.06)
    assert seen.duration == pytest.approx(theory.duration, rel=0.1)
    crashed = q.measure(q.PhiDetector(), np.arange(100.0), end=200, crash=100)
    assert crashed.detected and crashed.mistakes == 0 and 0 < crashed.detection < 5
    assert math.isnan(crashed.recurrence)


def test_heartbeats_for_a_wanted_quality():
    rng, sent = np.random.default_rng(6), 5000
    numbers = np.arange(sent)[rng.random(sent) > 0.01]
    times = np.sort(numbers * 100 + rng.exponential(5, len(numbers)))
    network = q.measure_network(times, unit="ms")
    assert network.interval == pytest.approx(0.1, rel=1e-3) and network.loss == pytest.approx(0.01, abs=0.005)
    chosen = q.nfd_configure(network, detection=0.5, recurrence=3600, delay_mean=0.005)
    assert chosen == q.nfd_configure(network, detection="500ms", recurrence="1h", delay_mean="5ms")
    assert 0 < chosen.interval < 0.5 and chosen.interval + chosen.margin == pytest.approx(0.495)
    with q.Cluster(
        "raft", seed=1, detector="nfd-e", detector_interval=chosen.interval, detector_timeout=chosen.margin
    ) as c:
        old = c.wait_leader()
        c.crash(old)
        assert c.wait_leader() != old
    with pytest.raises(q.RangeError, match="cannot be detected"):
        q.nfd_configure(q.Network(loss=0, delay_variance=0, delay_mean=2), detection=1, recurrence=1)
    with pytest.raises(q.RangeError, match="there are 2"):
        q.measure_network([1, 2])


@pytest.mark.slow
@pytest.mark.parametrize("covariance", ["full", "diag"])
def test_mixture_is_scikit_learns(covariance):
    mixture = pytest.importorskip("sklearn.mixture")
    rng = np.random.default_rng(3)
    samples = np.concatenate([rng.normal(m, s, (400, 3)) for m, s in ((0, 1), (3, 0.5), (-4, 2))])
    weights, means = np.array([0.2, 0.3, 0.5]), np.array([[0.0, 0, 0], [2, 2, 2], [-2, -3, -4]])
    variances = np.array([[1.0, 1, 1], [2, 2, 2], [3, 3, 3]])
    full = covariance == "full"
    covariances = np.array([np.diag(v) for v in variances]) if full else variances
    precisions = np.linalg.inv(covariances) if full else 1 / covariances
    theirs = mixture.GaussianMixture(
        3, covariance_type=covariance, weights_init=weights, means_init=means, precisions_init=precisions
    ).fit(samples)
    ours = q.GaussianMixture(3, 3, covariance)
    ours.set(weights, means, covariances)
    ours.fit(samples)
    assert ours.iterations == theirs.n_iter_ and ours.converged == theirs.converged_
    assert np.abs(ours.score(samples) - theirs.score_samples(samples)).max() < 1e-9
    assert abs(ours.log_likelihood - theirs.lower_bound_) < 1e-9
    assert np.allclose(np.asarray(ours.means), theirs.means_, atol=1e-9, rtol=0)
    ours.label(1)
    failure = ours.failure_probability(samples)
    assert np.abs(failure - theirs.predict_proba(samples)[:, 1]).max() < 1e-9
    detector = q.MixtureDetector(ours)
    detector.observe_sample(0.0, [3.0, 3, 3])
    assert detector.suspected(0) and detector.suspicion(0) > 0.99


@pytest.mark.parametrize(
    ("call", "error", "words"),
    [
        (lambda: q.PhiDetector(treshold=8), q.OptionError, "threshold"),
        (lambda: q.PhiDetector(window=0), q.RangeError, "window"),
        (lambda: q.PhiDetector().observe(math.nan), q.ArgumentError, "NaN"),
        (lambda: q.PhiDetector().observe_many([1, 2, 1]), q.ArgumentError, "runs backwards"),
        (lambda: q.PhiDetector().window, q.ArgumentError, "empty"),
        (lambda: q.ThresholdDetector().observe(0, math.nan), q.ArgumentError, "finite"),
        (lambda: q.Detector("phy"), q.NotFoundError, "did you mean 'phi'"),
        (lambda: q.Detector.load(b"QDT1 nonsense"), q.CorruptError, "damaged|not a saved"),
        (lambda: q.GaussianMixture(0, 1), q.RangeError, "components"),
        (
            lambda: q.GaussianMixture(2, 1).fit([1.0, math.nan, 2]),
            q.ArgumentError,
            "sample 1, dimension 0 is NaN",
        ),
        (lambda: q.GaussianMixture(2, 2).fit(np.ones((9, 2)), regularisation=0), q.RangeError, "singular"),
        (lambda: q.GaussianMixture(1, 1).score([1.0]), q.ArgumentError, "no parameters"),
        (lambda: q.MixtureDetector(q.GaussianMixture(1, 1)), q.ArgumentError, "fitted"),
    ],
)
def test_bad_input_is_refused_in_words(call, error, words):
    with pytest.raises(error, match=words):
        call()


def test_the_quality_of_a_detector_of_ones_own():
    """Chen, Toueg and Aguilera's figures of a list of opinions, counted by hand."""
    times, suspected = [10, 12, 50, 51, 101.5], [True, False, True, False, True]
    seen = q.measure_opinions(times, suspected, begin=0, end=200, crash=100)
    assert (seen.detected, seen.mistakes, seen.detection, seen.recurrence) == (True, 2, 1.5, 40)
    assert seen.duration == pytest.approx(1.5) and seen.accuracy == pytest.approx(0.97)
    assert not q.measure_opinions([], [], begin=0, end=9).mistakes
    for wrong in (([1, 2], [True]), ([], [])):
        with pytest.raises(q.ArgumentError, match="opinions"):
            q.measure_opinions(*wrong, end=3)


# --- times as people have them ---


def of_a_second(count: int = 60) -> list[float]:
    return [1700000000.25 + i for i in range(count)]


def test_a_unit_is_said():
    """The same arrivals in any unit give the same opinions; times that come back are in that unit."""
    seconds = [float(i) for i in range(100)]
    for unit, scale in (
        ("ns", 10**9),
        ("us", 10**6),
        ("ms", 1000),
        ("s", 1),
        ("min", 1 / 60),
        ("h", 1 / 3600),
        ("d", 1 / 86400),
    ):
        d = q.PhiDetector(unit=unit)
        d.observe_many([t * scale for t in seconds])
        assert d.deadline == pytest.approx(99 * scale + 1.522598665 * scale)
        assert d.copy().deadline == q.Detector.load(d.save(), unit=unit).deadline == d.deadline
        assert d.suspected(101 * scale) and not d.suspected(100 * scale)
        times = {"end": 110 * scale, "crash": 99.5 * scale, "unit": unit}
        quality = q.measure(q.TimeoutDetector(), np.array(seconds) * scale, **times)
        assert quality.detection == pytest.approx(2.5)
    assert q.measure_opinions([1000, 3000], [True, False], end=4000, begin=0, unit="ms").duration == 2.0
    with pytest.raises(q.ArgumentError, match="a unit of time is ns, us, ms, s, min, h, d or y, not 'msec'"):
        q.PhiDetector(unit="msec")


def test_whole_nanoseconds_are_exact():
    d = q.TimeoutDetector(timeout="1ns", unit="ns")
    now = 1700000000123456789
    for given in ([now], np.array([now])):
        d.observe_many(given)
        assert d.suspected(now + 1) and not d.suspected(now)


def test_datetimes():
    """Datetimes of Python, NumPy and pandas, with and without a zone, single and in arrays, give equal
    instants.
    """
    pd = pytest.importorskip("pandas")
    index = pd.to_datetime(of_a_second(), unit="s", utc=True)
    plain = [t.to_pydatetime() for t in index]
    zoned = index.tz_convert("Asia/Kolkata")
    want = q.PhiDetector()
    want.observe_many(of_a_second())
    many = (index, zoned, pd.Series(zoned), index.tz_localize(None), index.to_numpy(), list(zoned), plain)
    for given in (
        *many,
        [t.replace(tzinfo=None) for t in plain],
        index.tz_localize(None).to_numpy("datetime64[ms]"),
    ):
        d = q.PhiDetector()
        d.observe_many(given)
        assert d.save() == want.save(), type(given)
    later = plain[-1] + (plain[1] - plain[0]) * 3
    for now in (later, pd.Timestamp(later), np.datetime64(later.replace(tzinfo=None)), later.timestamp()):
        assert want.suspicion(now) == pytest.approx(want.suspicion(later.timestamp()))
    quality = q.measure(q.TimeoutDetector(), index, end=later, crash=index[-1])
    assert quality.detected and quality.detection == pytest.approx(3.0, abs=1e-6)
    spans = q.TimeoutDetector()
    spans.observe_many(index - index[0])
    assert spans.deadline == 62.0


def test_times_with_a_zone_and_without_are_not_mixed():
    """Mixed, they would silently be hours apart."""
    pd = pytest.importorskip("pandas")
    index = pd.to_datetime(of_a_second(), unit="s", utc=True)
    last = index[-1].tz_convert("Europe/Berlin")
    column = pd.Series(index)
    for arrivals in (column, index, list(index), [t.to_pydatetime() for t in index]):
        assert q.measure(q.PhiDetector(), arrivals, end=last).accuracy == 1
        with pytest.raises(q.ArgumentError, match="have a time zone, and others do not"):
            q.measure(q.PhiDetector(), arrivals, end=last.tz_localize(None))


@pytest.mark.parametrize(
    "cells, cause",
    [
        (["0.1", "0.2", "Total"], "time 2, 'Total', .* leave such rows out"),
        (["0,1", "0,2"], "time 0, '0,1', .* decimal="),
        (["100 ms", "200 ms"], "time 0, '100 ms', .* unit="),
        (["0.1", "0.2"], r"not text such as '0\.1'; pandas.to_numeric"),
    ],
)
def test_a_column_that_was_read_as_text_names_the_cell(cells, cause):
    with pytest.raises(q.WrongTypeError, match=cause):
        q.PhiDetector().observe_many(cells)


def test_what_is_no_time():
    pd = pytest.importorskip("pandas")
    d = q.PhiDetector()
    for given in (["2024-01-01 12:00"], pd.Series(["2024-01-01 12:00"])):
        with pytest.raises(q.WrongTypeError, match=r"time 0, '2024.*pandas.to_datetime"):
            d.observe_many(given)
    with pytest.raises(q.ArgumentError, match=r"time 1 is missing \(NaT\)"):
        d.observe_many(pd.Series([pd.Timestamp("2024-01-01"), pd.NaT]))
    with pytest.raises(q.RangeError, match='if it has another unit, give the unit: unit="ms"'):
        d.observe(1700000000000)  # milliseconds since 1970


def test_figures_that_cannot_be_seconds():
    """One warning, at the user's line, if nearly every arrival is suspected or a timeout is implausibly
    long.
    """
    ms = [100.0 * i for i in range(5000)]
    for f in (lambda: q.measure(q.PhiDetector(), ms, end=ms[-1]), lambda: q.NfdEDetector().observe_many(ms)):
        with pytest.warns(
            UserWarning, match=r"of 5000 arrivals came when .* 100 s apart.*unit=\"ms\""
        ) as said:
            f()
        assert [w.filename for w in said] == [__file__]
    with pytest.warns(UserWarning, match="election_timeout=1000 is 1000 seconds.*write '1000ms'") as said:
        q.Cluster("raft", election_timeout=1000).close()
    assert [w.filename for w in said] == [__file__]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize(
    ("kind", "remedy", "phi"),
    [
        ("phi", {"first_interval": 10}, math.log10(2)),
        ("phi-exponential", {"interval": 10, "max_interval": 20}, math.log10(math.e)),
    ],
)
def test_a_detector_that_ignores_its_intervals_says_so(kind: str, remedy: dict[str, int], phi: float):
    times, advice = [0, 10, 22, 30, 43, 50], "raise " + " and ".join(remedy)
    for feed in (
        lambda d: [d.observe(t) for t in times],
        lambda d: d.observe_many(times),
        lambda d: q.compare_detectors(times, [d], crashes=[45]),
    ):
        with pytest.warns(UserWarning, match=advice) as said:
            feed(q.Detector(kind))
        assert len(said) == 1
    fitting = q.Detector(kind, **remedy)
    fitting.observe_many(times)
    assert fitting.suspicion(60) == pytest.approx(phi, rel=0.15)
    lua = run_lua(f'local d = require("quorate").detector "{kind}" for t = 0, 90, 10 do d:observe(t) end')
    assert lua.stderr.count(advice) == 1


def test_no_warning_without_a_reason(recwarn: pytest.WarningsRecorder):
    rare = [0.0, 1.0, 2.0, 50.0, 51.0, 99.0, *range(100, 200)]
    q.measure(q.PhiDetector(), rare, end=500)
    q.PhiDetector().observe_many([0, 100])
    for patient in ("1000s", "1000000ms", 5, 20.0):
        q.Cluster("raft", election_timeout=patient).close()
    q.Cluster("raft", timeout=600).close()
    assert not recwarn.list


def test_arrivals_as_dates_are_exact() -> None:
    """Nanoseconds since 1970 do not fit a double: rounded, the last arrival would come after its own time."""
    pandas = pytest.importorskip("pandas")
    times = pandas.Series(pandas.date_range("2026-01-01T00:00:00.123456789Z", periods=50, freq="1003ms"))
    for periods in range(20, 50):
        [row] = q.compare_detectors(times[:periods], ["phi"], crashes=[times[10]])
        assert row["mistakes"] == 0 and row["detection"] > 0


def test_labels_are_no_text():
    """Any non-empty text would count as True, so text is refused."""
    mixture = q.GaussianMixture(components=2, dimensions=1).fit([[0.1], [0.2], [0.9], [0.8]])
    with pytest.raises(q.WrongTypeError, match="not the text 'no'"):
        mixture.label_by([[0.1], [0.9]], ["no", "yes"])
    with pytest.raises(q.WrongTypeError, match="not the text 'no'"):
        mixture.label(0, "no")


def test_detectors_are_compared_in_a_unit():
    """Numbers are read in that unit, for kinds and for detectors alike."""
    seconds, millis = [i * 1.0 for i in range(100)], [i * 1000 for i in range(100)]
    assert str(q.compare_detectors(millis, ["phi"], unit="ms")) == str(q.compare_detectors(seconds, ["phi"]))


@pytest.mark.parametrize(
    ("kind", "times", "remedy"),
    [
        ("bertier", [i / 10 for i in range(100)], {"interval": 0.1}),
        ("timeout", [i / 10 for i in range(100)], {"interval": 0.1}),
        ("phi", [i for i in range(300) if i % 6 != 5], {"learn_late": True}),
    ],
)
def test_a_result_names_the_option_that_does_not_fit_the_arrivals(kind, times, remedy):
    advice = "set its option " + "".join(remedy)
    table = q.compare_detectors(times, {"unfit": kind, "fit": q.Detector(kind, **remedy)})
    assert str(table).count(advice) == 1 and "unfit: the detector" in str(table)
    assert advice in str(q.measure(q.Detector(kind), times, end=times[-1]))
    listed = ", ".join(map(str, times))
    rows = f'q.compare_detectors({{{listed}}}, {{d = q.detector "{kind}"}})'
    lua = run_lua(f'local q = require "quorate" print({rows}.d.advice)')
    assert advice in lua.stdout and not lua.stderr
