"""Each parameter of smaller calls has an effect: another value gives another answer, or a refusal."""

import random
import re

import pytest
import quorate as q

r = random.Random(1)
BEATS = [i + r.uniform(0, 0.4) + (9 if i > 60 else 0) for i in range(80)]
ARRIVALS = [i * 0.1 + i % 5 * 0.001 for i in range(1, 1001)]
SAMPLES = [(r.gauss(mean, 1), r.gauss(mean, 1)) for mean in (0, 2) for _ in range(100)]
HISTORY = """
{"process": "a", "type": "invoke", "f": "read"}
{"process": "a", "type": "ok", "value": 2}
"""


def fitted(components=2, dimensions=2, covariance="full", **options):
    return q.GaussianMixture(components, dimensions, covariance).fit(SAMPLES, **options).to_json()


def placed(**options):
    with q.HashRing(["a", "b"]) as ring:
        ring.add("c", **options)
        ring.add("d", zone="z")
        return [ring.replicas(f"k{i}", 3) for i in range(500)]


def checked(**options):
    with q.History.parse(HISTORY) as history:
        return re.sub(r"checked in [^)]*", "", str(history.check(**options)))


def of(method, *given, protocol="raft", client=False):
    """Calls that method of a new cluster, or of its client."""

    def called(**options):
        with q.Cluster(protocol, nodes=4, seed=1) as c:
            if protocol == "raft":
                c.client().put("a", "1")
                c.client().put("b", "1")
            answer = getattr(c.client() if client else c, method)(*given, **options)
            return str(answer), c.hash, c.now

    return called


def drawn(method):
    def called(**options):
        with q.Cluster(seed=1) as c, q.Cluster(seed=2) as other:
            c.propose("x")
            other.propose("x")
            if options.get("beside"):
                options["beside"] = other.trace
            return getattr(c.trace, method)(**options)

    return called


LATE = {"timeout": "1us"}
CALLS = {  # the function, what it usually gets, and another value of each parameter
    "measure": (
        lambda **options: q.measure(q.PhiDetector(), BEATS, **options),
        {"end": 100},
        {"end": 120, "begin": -20, "crash": 89, "unit": "ms"},
    ),
    "measure_opinions": (
        lambda **options: q.measure_opinions([1, 2, 3, 4], [0, 1, 0, 1], **options),
        {"end": 10},
        {"end": 12, "begin": 0, "crash": 3.5, "unit": "ms"},
    ),
    "compare_detectors": (
        lambda **options: q.compare_detectors(BEATS, ["phi", "nfd-e"], **options),
        {"numbers": range(80)},
        {"crashes": [30], "end": 100, "unit": "ms", "numbers": range(0, 160, 2)},
    ),
    "measure_network": (
        lambda **options: q.measure_network(ARRIVALS, **options),
        {},
        {"numbers": range(2, 2002, 2), "unit": "ms"},
    ),
    "nfd_configure": (
        lambda **options: q.nfd_configure(q.measure_network(ARRIVALS, range(1, 1001)), **options),
        {"detection": 1, "recurrence": 3600, "delay_mean": 0.01},
        {"detection": 2, "recurrence": 1e7, "duration": 0.0001, "delay_mean": 0.5},
    ),
    "mixture": (
        fitted,
        {},
        {"components": 3, "covariance": "diagonal", "regularisation": 0.5, "iterations": 2, "seed": 5},
    ),
    "maglev": (
        lambda **options: list(q.maglev(**options)),
        {"names": ["a", "b", "c"]},
        {"names": {"a": 1, "b": 2, "c": 1}, "size": 101},
    ),
    "rendezvous": (
        lambda nodes: list(q.rendezvous_many(nodes, range(100))),
        {"nodes": ["a", "b", "c"]},
        {"nodes": {"a": 1, "b": 3, "c": 1}},
    ),
    "ring": (placed, {}, {"weight": 3, "zone": "z"}),
    "check": (checked, {"model": "cas-register"}, {"model": "kv", "initial": "2"}),
    "plan": (q.Plan.draw, {}, {"protocol": "floodset", "nodes": 3, "seed": 2, "duration": 20}),
    "html": (drawn("html"), {}, {"around": 40, "events": 50, "beside": True}),
    "svg": (drawn("svg"), {}, {"around": 40, "between": (10, 30)}),
    "propose": (of("propose", "x"), {}, {"node": 2, **LATE}),
    "transfer": (of("transfer"), {}, {"to": 2, **LATE}),
    "elect": (of("elect", protocol="bully"), {}, {"node": 3, **LATE}),
    "transaction": (
        of("transaction", {2: "a", 3: "b"}, protocol="2pc"),
        {},
        {"refuse": [2], "read_only": [3], "coordinator": 3, **LATE},
    ),
    "get": (of("get", "a", client=True), {}, {"read": "stale", **LATE}),
    "scan": (of("scan", client=True), {}, {"start": "b", "end": "b", "limit": 1, "read": "stale", **LATE}),
    "put": (of("put", "a", "2", client=True), {}, LATE),
}


@pytest.mark.parametrize("name", CALLS)
def test_parameters(name):
    function, usual, others = CALLS[name]

    def seen(**options):
        try:
            return str(function(**options))
        except q.QuorateError as error:
            return str(error)

    before = seen(**usual)
    assert seen(**usual) == before
    assert not [option for option, value in others.items() if seen(**{**usual, option: value}) == before]
