"""Results are good to read, and can be kept: displays, pickle, JSON."""

import dataclasses
import json
import pickle
import re

import pytest
import quorate as q


def run(**options):
    c = q.Cluster(**options)
    c.apply(q.Plan().during(0.3, 0.5, "crash", node=1))
    c.load(clients=2, operations=40, rate=50)
    return c


def paxos():
    c = q.Cluster("paxos")
    c.propose("x")
    return c


def ring():
    made = q.HashRing({"a": 1, "b": 2, "c": 1}, zones={"a": "east", "c": "east"}, vnodes=7)
    made.remove("b")
    return made


def mixture():
    made = q.GaussianMixture(1, 1)
    made.fit([1.0, 2.0, 4.0])
    return made


WAN = {"regions": {"east": [1, 2], "west": [3]}, "round_trips": {"east": {"west": 61.234}}, "unit": "ms"}
RESULTS = {
    "committed": lambda: q.Cluster().propose(b"\xff"),
    "transaction": lambda: q.Cluster("2pc").transaction([1, 2]),
    "check": lambda: run().check(),
    "status": lambda: run().status(),
    "load": lambda: run().load_report(),
    "balance": lambda: run(shards=2).balance(),
    "history": lambda: run().history(),
    "verdict": lambda: run().history().check(),
    "trace": lambda: run().trace,
    "ballot": lambda: paxos().trace.ballots()[0],
    "faults": lambda: run().faults(),
    "leaders": lambda: run().leaders(),
    "options": q.options,
    "campaign": lambda: q.campaign("raft", 4, bug="vote-before-sync", jobs=1),
    "sweep": lambda: q.sweep(over={"nodes": [1, 3]}, seeds=2, time=0.1, measure=["first_leader"], jobs=1),
    "comparison": lambda: q.compare(["raft"], operations=10),
    "exploration": lambda: q.explore("paxos", proposals=["a"], jobs=1),
    "topology": lambda: q.Topology(**WAN),
    "ring": ring,
    "ring balance": lambda: ring().balance(),
    "quorum": lambda: q.quorum("majority", 5),
    "quality": lambda: q.measure(q.TimeoutDetector(), [1, 2, 3], end=4),
    "opinions": lambda: q.PhiDetector().observe_many([1, 2, 3]),
    "mixture": mixture,
}


OTHERS = {
    "cluster": run,
    "client": lambda: run().client(),
    "lock": lambda: q.Cluster().client().lock("door"),
    "pending": lambda: q.Cluster().propose_later("x"),
    "key transaction": lambda: q.Cluster().client().transaction(),
    "node": lambda: run().node(1),
    "log": lambda: paxos().log(1),
    "measures": lambda: run().measures(),
    "diagnosis": lambda: run(detector="phi").diagnose(),
    "elected": lambda: q.Cluster("bully").elect(),
    "siblings": lambda: q.Cluster("versions").client().get("x"),
    "plan": lambda: q.Plan().crash(1, at=1),
    "workload": q.Workload,
    "detector": q.TimeoutDetector,
    "points": lambda: ring().points(),
}


@pytest.mark.parametrize("name", RESULTS | OTHERS)
def test_no_result_and_no_attribute_of_one_prints_an_address(name):
    result = (RESULTS | OTHERS)[name]()
    values = {one: getattr(result, one) for one in dir(result) if one[0] != "_" and one != "aio"}
    shown = {one: f"{value} {value!r}" for one, value in values.items() if not callable(value)}
    assert [one for one, text in (shown | {"": f"{result} {result!r}"}).items() if " at 0x" in text] == []


@pytest.mark.parametrize("name", RESULTS)
def test_a_result_can_be_pickled_and_written_as_json(name):
    result = RESULTS[name]()
    again = pickle.loads(pickle.dumps(pickle.loads(pickle.dumps(result))))
    assert isinstance(again, type(result)) and again.to_json() == result.to_json()
    assert json.loads(result.to_json(), parse_constant=pytest.fail)
    assert " at 0x" not in result.to_json()
    assert " at 0x" in repr(result) or (repr(again), str(again)) == (repr(result), str(result))


@pytest.mark.parametrize("name", RESULTS)
def test_a_pickle_of_an_earlier_release_gets_the_newer_fields(name):
    """Such a pickle lacks some of the fields that have a default."""
    result = pickle.loads(pickle.dumps(RESULTS[name]()))
    fields = dataclasses.fields(result) if dataclasses.is_dataclass(result) else ()
    defaults = {one.name: one.default_factory() for one in fields if callable(one.default_factory)}
    for field in defaults:
        del vars(result)[field]
    old = pickle.loads(pickle.dumps(result))
    assert {field: getattr(old, field) for field in defaults} == defaults


def test_every_public_dataclass_has_to_json():
    classes = [one for name in q.__all__ if dataclasses.is_dataclass(one := getattr(q, name))]
    assert len(classes) > 30 and [one for one in classes if not hasattr(one, "to_json")] in ([], [q.Play])


def test_what_was_pickled_still_works():
    pytest.importorskip("pandas")
    for name in ("campaign", "sweep", "trace", "history"):
        result = RESULTS[name]()
        assert pickle.loads(pickle.dumps(result)).to_pandas().equals(result.to_pandas())
    history, trace, sweep = (RESULTS[name]() for name in ("history", "trace", "sweep"))
    assert pickle.loads(pickle.dumps(history)).plot_svg() == history.plot_svg()
    assert pickle.loads(pickle.dumps(sweep)).to_csv() == sweep.to_csv()
    kept = pickle.loads(pickle.dumps(trace))
    assert list(kept.lines()) == list(trace.lines()) and kept.svg() == trace.svg()
    with pytest.raises(q.UnsupportedError, match="before you pickle"):
        kept.html()
    again = pickle.loads(pickle.dumps(ring()))
    assert (again.fingerprint, again.slots) == (ring().fingerprint, ring().slots)
    detector = q.PhiDetector(unit="ms")
    detector.observe_many([100, 200, 310])
    assert pickle.loads(pickle.dumps(detector)).suspicion(900) == detector.suspicion(900)


def test_tables_have_three_significant_digits_unless_an_interval_is_narrow():
    measures = ["leaderless", "messages", "bytes", "p99", "goodput"]
    sweep = q.sweep(over={"nodes": [3, 5]}, seeds=6, time=0.5, workload={}, measure=measures, jobs=1)
    rows = str(sweep).splitlines()[1:-1]
    numbers = re.findall(r"\d[\d.e+]*", " ".join(rows))
    cells = re.findall(r"([\d.]+)(?: \w+)? \(([\d.]+) to ([\d.]+)\)", " ".join(rows))
    narrow = {n for cell in cells if float(cell[2]) - float(cell[1]) <= float(cell[0]) / 20 for n in cell}
    digits = {n: len(n.replace(".", "").strip("0")) for n in numbers}
    assert len(numbers) > 20 and max(digits[n] for n in set(numbers) - narrow) == 3
    assert not any("e" in n for n in numbers)
    assert max(map(len, rows)) <= 100 and all(name in str(sweep) for name in measures)


def test_a_history_and_a_topology_have_a_display():
    history = run().history()
    assert str(history).startswith("a history of 40 operations by 2 clients in ")
    assert "<table>" in history._repr_html_() and "p99" in str(history)
    bursts = {"every": "10s", "lasts": 200, "link": ["east", 3]}
    network = q.Topology(**WAN, name="<b>", jitter=[1, 2, 6], clients="west", bursts=bursts)
    assert str(network).splitlines() == [
        "network <b>: round trips between 2 regions",
        "region  nodes     east     west",
        "east    n1 n2           61.2 ms",
        "west    n3     61.2 ms",
        "clients: west",
        "jitter: 3 measured times from 1 ms to 6 ms, mean 3 ms",
        "bursts between east and n3: 100 % lost for 200 ms, after 10 s without loss (means)",
    ]
    assert "<b>" not in network._repr_html_() and "<table>" in network._repr_html_()
    assert str(q.Topology(jitter={"lognormal": ["2ms", 0.05]})).endswith("lognormal (2 ms, 0.05)")
