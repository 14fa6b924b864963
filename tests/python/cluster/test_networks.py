"""Networks as people have them: regions, measured jitter, bursts of loss."""

import json
import pickle

import numpy as np
import pytest
import quorate as q
from timings import NORMAL, flights

REGIONS = {"virginia": [1], "oregon": [2], "ireland": [3], "tokyo": [4], "sao-paulo": [5]}
MATRIX = [
    [0, 60, 70, 160, 115],
    [60, 0, 125, 95, 175],
    [70, 125, 0, 215, 180],
    [160, 95, 215, 0, 260],
    [115, 175, 180, 260, 0],
]
WORLD = q.Topology(REGIONS, MATRIX, unit="ms", name="world")
FAST = {"delay": "1us", "delay_kind": "constant", "disk": "memory", "election_timeout": "2s"}


def write_time(leader, network):
    """Of a client, in ms."""
    with q.Cluster("raft", nodes=5, network=network, client_retry="2s", **FAST) as c:
        if c.wait_leader(20) != leader:
            c.transfer(leader)
        kv = c.client()
        kv.put("k", "opens the session")
        begun = c.now
        kv.put("k", "v")
        return (c.now - begun) * 1e3


@pytest.mark.parametrize("leader, ms", [(1, 70), (2, 95), (3, 125), (4, 160), (5, 175)])
def test_a_write_takes_the_round_trip_to_the_second_nearest_region(leader, ms):
    assert write_time(leader, WORLD) == pytest.approx(ms, abs=0.01)


def test_clients_may_be_elsewhere():
    assert write_time(1, q.Topology(REGIONS, MATRIX, unit="ms", clients="tokyo")) == pytest.approx(
        230, abs=0.01
    )


def test_a_matrix_has_several_forms():
    half = [[time if k > i else None for k, time in enumerate(row)] for i, row in enumerate(MATRIX)]
    frame = pytest.importorskip("pandas").DataFrame(MATRIX, index=list(REGIONS), columns=list(REGIONS))
    for matrix, unit in ((half, "ms"), (np.array(MATRIX) / 1e3, None), (frame, "ms")):
        assert write_time(4, q.Topology(REGIONS, matrix, unit=unit)) == pytest.approx(160, abs=0.01)
    assert pickle.loads(pickle.dumps(WORLD)) == WORLD


@pytest.mark.slow
def test_jitter_is_drawn_from_a_sample(tmp_path):
    (tmp_path / "ping.csv").write_text(
        '\ufeffhost,"late, ms"\r\n"a,b",0.5\r\nc,0.5\r\nlost,\r\nd, 0.5 \r\ne,4000us\r\n', "utf-8", newline=""
    )
    read = q.Topology(jitter={"csv": tmp_path / "ping.csv", "column": "late, ms"}, unit="ms")
    (tmp_path / "ping.csv").unlink()
    found, _ = flights(network=read, delay="1ms")
    assert set(found) == {1.5, 5} and np.mean(found == 5) == pytest.approx(0.25, abs=0.02)
    assert np.array_equal(flights(network={"jitter": np.array([5, 5, 5, 40]) / 1e4}, delay="1ms")[0], found)


def test_a_deviation_may_be_small():
    found, _ = flights(network={"jitter": {"lognormal": ["2ms", 0.01]}}, delay="1ns")
    assert np.quantile(np.log(found / 2), 0.9) == pytest.approx(0.01 * NORMAL.inv_cdf(0.9), rel=0.05)


class Stream(q.Node):
    """Node 1 sends a number every millisecond."""

    judged_by = ""

    def on_start(self):
        self.state = 0
        if self.id == 1:
            self.on_timer("next")

    def on_timer(self, name):
        self.send_all(0)
        self.set_timer("next", "1ms")

    def on_message(self, sender, message):
        pass


def lost(network, seconds):
    """For nodes 2 and 3, whether the message of each millisecond was lost."""
    with q.Cluster(Stream, network=network, check=False) as c:
        c.run(seconds)
        t = c.trace
        drop = t["kind"] == next(number for number, name in t.kinds.items() if name == "drop")
        return [
            np.isin(np.arange(seconds * 1000), t["time"][drop & (t["node"] == n)] // 10**6) for n in (2, 3)
        ]


@pytest.mark.slow
def test_bursts_have_their_mean_length_and_share():
    two, three = lost({"bursts": {"every": "40ms", "lasts": "10ms"}}, 40)
    assert np.mean([two, three]) == pytest.approx(0.2, abs=0.02)
    still = 0.2 + 0.8 * np.exp(-(1 / 40 + 1 / 10))  # that a burst goes on a millisecond later
    assert two[1:][two[:-1]].mean() == pytest.approx(still, abs=0.015)
    assert np.mean(two & three) == pytest.approx(0.04, abs=0.015)  # links are independent


def test_a_burst_between_regions_hits_all_their_links():
    burst = {"link": ["b", "a"], "every": 40, "lasts": 10}
    two, three = lost(q.Topology({"a": [1], "b": [2, 3]}, {"a": {"b": 5}}, bursts=burst, unit="ms"), 2)
    assert two.any() and np.array_equal(two, three)
    two, three = lost({"bursts": [{"link": [1, 3], "every": "1us", "lasts": "1h", "probability": 0.5}]}, 2)
    assert not two.any() and three.mean() == pytest.approx(0.5, abs=0.05)


def test_a_plan_cuts_regions_off_and_forks_and_pages_keep_the_network():
    with q.Cluster("raft", nodes=5, network=WORLD, **FAST) as c:
        region = list(REGIONS)[c.wait_leader(20) - 1]
        c.apply(q.Plan().at(0, "partition", groups=WORLD.apart(region)))
        fork = c.fork()
        c.run(10)
        assert c.leader and c.leader not in REGIONS[region]
        seen = c.hash
    fork.run(10)
    trace = fork.trace
    assert fork.hash == seen
    fork.close()
    assert "<script" in trace.html()  # which runs it again


def test_networks_are_an_axis():
    near = q.Topology(REGIONS, np.array(MATRIX) / 10, unit="ms")
    load = {"clients": 1, "mix": {"put": 1}, "retry": False}
    swept = q.sweep(over={"network": [WORLD, near]}, nodes=5, seeds=2, measure=["p50"], workload=load, **FAST)
    assert swept.over == {"network": ["world", "network 2"]} and "\nworld,1," in swept.to_csv()
    far, close = swept.median("p50")
    assert 0.0069 < close < 0.0176 and 0.069 < far < 0.176


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "paxos", "chain-replication"])
def test_campaigns_take_nodes_and_timeouts_from_the_network(protocol):
    result = q.campaign(protocol, 10, network=WORLD, events=2000, jobs=1)
    assert result.ok and set(result.rows["nodes"]) == {5}


def test_spares_need_no_region():
    assert q.campaign("raft", 5, network=WORLD, changes=True, events=1000).ok


def test_a_comparison_has_the_network_for_its_load_alone():
    far, near = (
        q.compare(["raft"], operations=20, election_timeout="1s", **o)["raft"]
        for o in ({"network": WORLD}, {})
    )
    assert far["p50"] > 0.07 > near["p50"] and far["proposal"] == near["proposal"]


@pytest.mark.slow
def test_a_failing_run_carries_its_network():
    network = q.Topology(REGIONS, MATRIX, jitter=range(50), unit="ms")
    found = q.campaign("raft", 30, bug="vote-before-sync", network=network, events=1000).violations[0]
    assert found.run["options"]["network"] == network.to_json()
    with q.replay(json.loads(json.dumps(found.run))) as again:
        assert not again.check().ok and again.status().options["network"] == network.to_json()


TWO = {"regions": {"a": [1, 2], "b": [3]}, "round_trips": {"a": {"b": 0.1}}}


@pytest.mark.parametrize(
    "fields, says",
    [
        ({**TWO, "round_trips": {"a": {"b": "-1ms"}}}, "'round trip from a to b' must be between 0 and"),
        ({**TWO, "regions": {"a": [1], "b": [2], "c": [3]}}, "lacks the pair a and c"),
        ({**TWO, "round_trips": [[0, 1]]}, "2 rows of 2 times"),
        ({**TWO, "round_trips": {"a": {"bb": 1}}}, "did you mean 'b'"),
        ({**TWO, "regions": {"a": [1, 2], "b": [2, 3]}}, "n2 is in 'a' and in 'b'"),
        ({**TWO, "regions": {"a": [1], "b": [3]}}, "n2 is in no region"),
        ({**TWO, "clients": "moon"}, "the region 'moon' is not known"),
        ({"jitter": []}, "the sample of 'jitter' is empty"),
        ({"jitter": [1, -1]}, "'value 2 of the sample' must be between 0"),
        ({"jitter": [float("nan")]}, "cannot hold nan"),
        ({"jitter": np.zeros(100_001)}, "has 100001 values"),
        ({"bursts": {"every": 1}}, "'lasts' is missing"),
        ({"bursts": {"every": 1, "lasts": 1, "probability": 2}}, "'probability' must be a number between"),
        ({"unit": "days"}, "'unit' must be ns, us"),
        ({"region": {}}, "did you mean 'regions'"),
    ],
)
def test_a_wrong_network_is_refused(fields, says):
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster("raft", network=fields)


@pytest.mark.parametrize(
    "text, says",
    [
        ("a,b\n1,2\n", "has no column 'ms'"),
        ("ms\n", "is empty"),
        ("ms\n1\nslow\n", "line 3: 'slow' is not a time"),
    ],
)
def test_a_wrong_file_is_refused(text, says, tmp_path):
    (tmp_path / "ping.csv").write_text(text)
    with pytest.raises(q.QuorateError, match=says):
        q.Topology(jitter={"csv": tmp_path / "ping.csv", "column": "ms"})


def test_a_live_cluster_has_the_real_network():
    with pytest.raises(q.UnsupportedError, match="only in simulated clusters"):
        q.Cluster("raft", runtime="live", network=TWO)


@pytest.mark.slow
def test_a_run_with_a_network_can_be_shrunk():
    network = q.Topology({"east": [1, 2], "west": [3]}, {"east": {"west": "4ms"}})
    found = q.campaign("raft", 20, jobs=1, bug="vote-before-sync", network=network, events=1000).violations[0]
    with q.replay(q.shrink(found.run)) as again:
        assert again.check().verdict == "violated"


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
def test_advice_on_the_election_timeout_agrees_with_a_sweep(protocol):
    """A timeout is too short if runs with it lack a leader for long. The advised one is not."""
    trips = {"virginia": {"ireland": 70, "tokyo": 160}, "ireland": {"tokyo": 215}}
    world = q.Topology({"virginia": [1], "ireland": [2], "tokyo": [3]}, trips, unit="ms")
    advised = set()

    def advice(c):
        notes = [note for note in c.check().notes if "election timeout is too short" in note]
        advised.update(note.split("use at least ")[1] for note in notes)
        return len(notes)

    def swept(timeouts):
        over, measure = {"election_timeout": timeouts}, ["leaderless", advice]
        return q.sweep(protocol, over=over, network=world, seeds=3, time=10, measure=measure, jobs=1)

    result = swept(["40ms", "70ms", "150ms", "300ms", "600ms"])
    assert list(result.median("advice")) == list(result.median("leaderless") > 2) and advised
    assert not result["advice"][-6:].any() and result["advice"][result["leaderless"] > 3].all()
    result = swept([time.replace(" ", "") for time in advised])
    assert not result["advice"].any() and result["leaderless"].max() < 2


@pytest.mark.parametrize(("protocol", "option"), [("paxos", "retry"), ("2pc", "retry_interval")])
def test_a_retry_before_the_answer_can_arrive_is_named(protocol, option):
    def checked(**options):
        with q.Cluster(protocol, nodes=3, **options) as c:
            c.propose("v", node=1) if protocol == "paxos" else c.transaction([2, 3], coordinator=1)
            c.run(1)
            return c.check()

    result = checked(delay="50ms")
    assert f"{option} is " in str(result) and "use at least 301 ms" in str(result) and not result.caveats
    assert not checked(delay="50ms", **{option: "301ms"}).notes and not checked().notes
