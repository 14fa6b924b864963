"""Measuring a network against the delays that were drawn, and the bound of the heartbeats chosen for it."""

from __future__ import annotations

import numpy as np
import pytest
import quorate as q

SENT, INTERVAL = 3000, 0.1
DELAYS = {
    "short": lambda rng, n: rng.exponential(0.002, n),
    "exponential": lambda rng, n: rng.exponential(0.015, n),
    "normal": lambda rng, n: rng.normal(1, 0.013, n),
    "lognormal": lambda rng, n: rng.lognormal(np.log(0.01), 0.7, n),
    "overtaken": lambda rng, n: rng.exponential(0.002, n) + 0.37 * (np.arange(n) % 100 == 50),
}


def arrivals(delays="short", loss=0.0, interval=INTERVAL):
    """Times and numbers in the order of their arrival, and the true variance of their delays."""
    rng = np.random.default_rng(1)
    numbers = np.arange(SENT)[rng.random(SENT) >= loss]
    drawn = DELAYS.get(delays, delays)(rng, len(numbers))
    times = numbers * interval + drawn
    return np.sort(times), numbers[np.argsort(times)], drawn.var()


@pytest.mark.parametrize(
    ("delays", "loss"), [*((name, 0.02) for name in DELAYS), ("short", 0.6), ("exponential", 0.3)]
)
@pytest.mark.parametrize(("interval", "offset"), [(INTERVAL, 0), (0.1003, 1.7e9)])
def test_a_network_is_measured_as_it_was_drawn(delays, loss, interval, offset):
    times, numbers, variance = arrivals(delays, loss, interval)
    for given, error in ((numbers, 0.01), (None, 0.15)):
        network = q.measure_network(times + offset, given)
        assert network.delay_variance == pytest.approx(variance, rel=error)
        assert network.loss == pytest.approx(1 - len(times) / SENT, abs=0.002)
        assert network.interval == pytest.approx(interval, rel=1e-4)


def test_an_outage_is_loss_and_a_stall_is_delay():
    times, _, variance = arrivals()
    network = q.measure_network(np.r_[times[:1000], times[2000:]])
    assert (network.loss, network.delay_variance) == pytest.approx((1 / 3, variance), rel=0.05)
    times[1000:1020] = times[1020]
    network = q.measure_network(times)
    assert network.loss == 0
    assert network.delay_variance == pytest.approx(np.var(times - np.arange(SENT) * INTERVAL), rel=0.01)


def test_duplicates_hide_no_loss():
    times, numbers, variance = arrivals(loss=0.02)
    both = np.r_[times, times[::20] + 0.01]
    network = q.measure_network(both, np.r_[numbers, numbers[::20]])
    assert network.loss == pytest.approx(1 - len(times) / (numbers[-1] - numbers[0] + 1))
    assert network.delay_variance == pytest.approx(variance, rel=0.01)
    with pytest.raises(q.RangeError, match="sequence numbers"):
        q.measure_network(both)


def test_delays_as_long_as_the_interval_need_numbers():
    times, numbers, variance = arrivals(lambda rng, n: rng.exponential(INTERVAL, n))
    assert q.measure_network(times, numbers).delay_variance == pytest.approx(variance, rel=0.01)
    with pytest.raises(q.RangeError, match="sequence numbers"):
        q.measure_network(times)


def test_a_sender_without_a_schedule_is_not_taken_for_a_slow_network():
    times, numbers, _ = arrivals()
    overslept = np.cumsum(np.random.default_rng(2).exponential(0.002, SENT))
    for shift in (overslept, 0.043 * (numbers > SENT / 2)):
        for given in (numbers, None):
            with pytest.raises(q.RangeError, match="schedule"):
                q.measure_network(times + shift, given)


def test_the_bound_on_detection_includes_the_mean_delay():
    def delays(rng, n):
        return 0.2 + rng.exponential(0.005, n)

    network = q.measure_network(arrivals(delays, 0.01)[0])
    for unknown in (network, q.Network(loss=0.01, delay_variance=1e-4)):
        with pytest.raises(q.UsageError, match="give delay_mean"):
            q.nfd_configure(unknown, detection=0.5, recurrence=3600)
    chosen = q.nfd_configure(network, detection=0.5, recurrence=3600, delay_mean=0.205)
    times, numbers, _ = arrivals(delays, 0.01, chosen.interval)
    detector = q.NfdEDetector(interval=chosen.interval, shift=chosen.margin)
    for time, number in zip(times, numbers, strict=True):
        detector.observe(time, number)
    crash = numbers[-1] * chosen.interval  # the worst moment: just after it has sent a heartbeat
    assert not detector.suspected(crash + 0.499) and detector.suspected(crash + 0.501)
