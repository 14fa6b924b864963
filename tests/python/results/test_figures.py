"""Figures that textbooks have a closed form for, measured in runs."""

import math
import random

import numpy as np
import pytest
import quorate as q
from checkout import OWN_DATA
from sizes import sized
from timings import NORMAL, flights, silences


@pytest.mark.slow
@pytest.mark.parametrize(
    "protocol, options",
    [("raft", {"pre_vote": False, "check_quorum": False}), ("primary-backup", {})],
    ids=["raft", "primary-backup"],
)
def test_the_first_of_four_stands_after_the_least_of_four_timeouts(protocol, options):
    """Timeouts are drawn from [t, 2t) again at each heartbeat, so the least has the mean t + t / 5, however
    long the run is.
    """
    found = silences(protocol, range(1, 6), **options)
    assert len(found) > 150
    error = np.std(found) / len(found) ** 0.5
    assert abs(np.mean(found) - 180) < 4 * error + 1, (np.mean(found), error)


def outage(timeout: float, seed: int) -> float:
    """The ms from a leader's crash to the next leader, in the setting of Ongaro 2014, section 9.3.

    Five servers; a crash at any moment between two heartbeats; two survivors whose logs are too short to win.
    """
    raft = {"pre_vote": False, "check_quorum": False, "heartbeat_interval": timeout / 2}
    network = {"delay": "3ms", "delay_kind": "constant", "write": 0, "sync": "1.5ms", "disk_jitter": 0}
    with q.Cluster(nodes=5, seed=seed, check=False, election_timeout=timeout, **raft, **network) as c:
        old = None
        while c.leader != old or not old:
            old = c.wait_leader()
            c.run(3 * timeout)
        t = c.trace
        timer = next(number for number, name in t.kinds.items() if name == "timer")
        beat = t["time"][(t["kind"] == timer) & (t["node"] == old)][-1] / 1e9
        c.run(max(0, beat + timeout / 2 + 1e-6 - c.now))
        crash = c.now + random.Random(seed).uniform(0, timeout / 2)
        rest = [node for node in c.nodes if node != old]
        c.partition([[old, *rest[:2]], rest[2:]])
        c.propose_later("an entry that two nodes miss", old)
        c.run(crash - c.now)
        c.heal()
        c.crash(old)
        c.wait_leader(other_than=old)
        return (c.now - crash) * 1e3


@pytest.mark.slow
@pytest.mark.parametrize("timeouts", ["12-24", "150-300", "25-50", "50-100", "100-200"][: sized(2, 5)])
def test_elections_take_as_long_as_published(timeouts):
    """The paper's network is not described exactly: one latency fits all rows."""
    rows = [line.split(",") for line in (OWN_DATA / "raft-election.csv").read_text().splitlines()]
    published = dict(zip(rows[0], next(row for row in rows if row[0] == timeouts), strict=True))
    found = [outage(float(timeouts.partition("-")[0]) / 1e3, seed) for seed in range(1, 301)]
    assert abs(np.median(found) / float(published["p50"]) - 1) < 0.12
    assert abs(np.mean(found) / float(published["mean"]) - 1) < 0.12


@pytest.mark.slow
@pytest.mark.parametrize("skew", [0.5, 1.0, 0.99, 2.5][: sized(2, 4)])
def test_keys_follow_zipf(skew):
    """Key k of n is asked for with a probability in proportion to k ** -skew."""
    with q.Cluster("raft", nodes=3, record="none", check=False) as c:
        c.load(clients=50, operations=20000, keys=20, key_skew=skew, mix={"put": 1}, value_size=8)
        keys = [operation["key"] for operation in c.history().operations]
    _, counts = np.unique(keys, return_counts=True)
    law = np.arange(1, 21.0) ** -skew
    expected = len(keys) * law / law.sum()
    found = np.sort(np.pad(counts, (0, 20 - len(counts))))[::-1]
    assert ((found - expected) ** 2 / expected).sum() < 50  # chi-square of 19 degrees: one in 10,000


SPREADS = {  # of a link, in ms: its options or a plan's delay, and the time for a share of messages
    "uniform": ({"delay": "1ms", "jitter": "0.5ms"}, lambda share: 1 + 0.5 * share),
    "normal": ({"delay": "1ms", "jitter": "0.2ms"}, lambda share: 1 + 0.2 * NORMAL.inv_cdf(share)),
    "exponential": ({"delay": "1ms"}, lambda share: -math.log(1 - share)),
    "pareto": ({"delay": "1ms"}, lambda share: (1 - share) ** (-1 / 2.5)),
    "a plan's uniform": (["1ms", "3ms"], lambda share: 1 + 2 * share),
    "a plan's normal": (["3ms", "0.5ms"], lambda share: 3 + 0.5 * NORMAL.inv_cdf(share)),
    "a plan's exponential": ("2ms", lambda share: -2 * math.log(1 - share)),
    "a plan's pareto": (["2ms", 3], lambda share: 2 * (1 - share) ** (-1 / 3)),
    "a plan's weibull": (["2ms", 0.7], lambda share: 2 * (-math.log(1 - share)) ** (1 / 0.7)),
    "a plan's lognormal": (["2ms", 1], lambda share: 2 * math.exp(NORMAL.inv_cdf(share))),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", SPREADS)
def test_messages_take_the_time_of_their_distribution(name):
    given, quantile = SPREADS[name]
    kind = name.rpartition(" ")[2]
    if isinstance(given, dict):
        found, _ = flights(delay_kind=kind, **given)
    else:
        plan = q.Plan().at(0, "delay", delay={kind: given})
        found, _ = flights(plan, delay="1ns", delay_kind="constant")
    for share in (0.05, 0.25, 0.5, 0.75, 0.95):
        error = (share * (1 - share) / len(found)) ** 0.5
        assert abs(np.mean(found <= quantile(share)) - share) < 5 * error, (share, error)


@pytest.mark.slow
@pytest.mark.parametrize("verb, arrive", [("loss", 0.8), ("duplicate", 1.2), ("corrupt", 0.8)])
def test_a_probability_is_the_share_of_messages(verb, arrive):
    found, sent = flights(q.Plan().at(0, verb, probability=0.2))
    assert abs(len(found) / sent - arrive) < 5 * (0.2 * 0.8 / sent) ** 0.5


@pytest.mark.slow
@pytest.mark.parametrize("latency", [0.1, 0.2][: sized(1, 2)])
def test_votes_split_as_often_as_three_candidates_stand_at_once(latency):
    """Of four survivors whose timeouts are uniform: Ongaro 2014, section 9.3."""
    raft = {"pre_vote": False, "check_quorum": False, "election_timeout": "1s", "heartbeat_interval": "250ms"}
    with q.Cluster(nodes=5, check=False, disk="memory", delay=latency, delay_kind="constant", **raft) as c:
        c.apply(q.Plan().every(8.013, "crash", node="leader", for_=4))
        c.run("8000s")
        t = c.trace
        role = next(number for number, name in t.kinds.items() if name == "role")
        terms = t["term"][(t["kind"] == role) & (t["detail"] == 4)]  # of leaders
    split = np.diff(terms.astype(int)) > 1
    law = sum(math.comb(4, k) * latency**k * (1 - latency) ** (4 - k) for k in (2, 3, 4))
    assert len(split) > 900 and abs(split.mean() - law) < 4 * (law * (1 - law) / len(split)) ** 0.5


@pytest.mark.slow
def test_clients_pause_exponentially_and_keep_their_rate():
    with q.Cluster(check=False) as c:
        c.load(clients=20, operations=8000, think="20ms", mix={"put": 1})
        last, pauses = {}, []
        for o in c.history().operations:
            if o["process"] in last:
                pauses.append((o["invoke_ns"] - last[o["process"]]) / 2e7)
            last[o["process"]] = o["return_ns"]
    for share in (0.1, 0.5, 0.9):
        assert abs(np.mean(pauses <= -np.log(1 - share)) - share) < 0.02
    with q.Cluster(check=False) as c:
        begun = c.wait_leader() and c.now
        c.load(clients=20, operations=4000, rate=500, mix={"put": 1})
        assert abs((c.now - begun) * 500 - 4000) < 3 * 4000**0.5  # a Poisson process


def test_clocks_drift_and_links_carry_as_much_as_a_plan_says():
    beats = []
    for drift in (0, 200_000, -200_000):  # parts per million
        with q.Cluster(seed=1) as c:
            leader, begun = c.wait_leader(), len(c.trace)
            c.skew(leader, drift=drift)
            c.run(30)
            timer = next(number for number, name in c.trace.kinds.items() if name == "timer")
            beats.append(np.sum((c.trace["kind"] == timer)[begun:] & (c.trace["node"] == leader)[begun:]))
    assert abs(beats[1] / beats[0] - 1.2) < 0.01 and abs(beats[2] / beats[0] - 0.8) < 0.01

    class Sends(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.state = ticket
            self.send(2, b"x" * 100_000)

        def on_message(self, sender, message):
            if self.id == 2:
                self.send(1, "came")
            else:
                self.reply(self.state)

    with q.Cluster(Sends, nodes=2, delay="1ms", delay_kind="constant") as c:
        c.apply(q.Plan().at(0, "bandwidth", rate=1_000_000))  # bytes a second
        assert 0.1 < c.propose("go", node=1).latency < 0.105


def test_intervals_of_medians_have_the_ranks_of_the_binomial():
    """Of 20 values, the median of all lies between the 6th and the 15th in 95.9 % of samples."""
    found = q.sweep(seeds=20, time=1, measure=["first_leader"])
    values = np.sort(found["first_leader"])
    assert [float(end) for end in found.interval("first_leader")] == [values[5], values[14]]
    assert found.median("first_leader") == (values[9] + values[10]) / 2


@pytest.mark.parametrize("clients, delays", [(1, [4, 2, 6, 2]), (8, [6, 2, 8, 2])])
def test_reads_take_so_many_delays(clients, delays):
    """A read takes a round trip to the node, one to the leader if it is forwarded, and the leader's quorum
    round, after waiting for one in progress.
    """
    found = []
    for read in ("linearizable", "leased", "follower", "stale"):
        network = {"delay": "1ms", "delay_kind": "constant", "write": 0, "sync": 0, "disk_jitter": 0}
        with q.Cluster(nodes=3, lease="100ms", **network) as c:
            c.client().put("k0", "1")
            load = c.load(clients=clients, operations=1000, mix={"get": 1}, read=read)
            found.append(round(load.latency["p50"] * 1e3, 2))
    assert found == delays
