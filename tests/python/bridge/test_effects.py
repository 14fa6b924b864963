"""Every accepted input has an effect; otherwise it is refused, or a warning says that it has no effect.

The published tables list the inputs, so a new option or plan field is tried without a change here: two of its
values must give two different runs. Inputs that cannot show in a short simulated run are listed below, with
the reason.
"""

import dataclasses
import functools
import inspect
import os
import random
import re
import subprocess
import sys
import warnings

import pytest
import quorate as q
from abilities import TAKE_REQUESTS
from lua_support import lua_environment
from sizes import LONG_FORM, sized

STORES = {
    "raft",
    "multi-paxos",
    "primary-backup",
    "chain-replication",
    "versions",
    "null",
}  # others take values
ELECTIONS = {"timestamp", "bully", "ring"}

TROUBLE = [
    q.Plan()
    .at("200ms", "loss", probability=0.05, for_="50ms")
    .at("250ms", "crash", node="leader", for_="200ms")
    .at("600ms", "partition", shape="halves", for_="50ms")
    .at("700ms", "crash", node="follower", for_="150ms"),
    q.Plan()
    .at("300ms", "crash", node=2, for_="300ms")
    .at("350ms", "crash", node=1, disk="wiped", for_="300ms")
    .at("700ms", "partition", shape="leader", for_="250ms"),
]
LOAD = {"clients": 8, "operations": 0, "value_size": 300, "think": "4ms"}
USUAL = {"nodes": 5, "seed": 3, "snapshot_threshold": 100}


def run(protocol="raft", plans=TROUBLE, load=None, **options):
    """All that a user sees of short runs, or the text of the error or warning."""
    known = {option["name"] for option in q.options(protocol)}
    options = {**{name: value for name, value in USUAL.items() if name in known}, **options}
    load = {**LOAD, **({} if protocol in STORES else {"machine": "values"}), **(load or {})}
    seen = []
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        warnings.filterwarnings("ignore", ".*give a node's number")  # not all protocols have these roles
        try:
            for plan in plans:
                with q.Cluster(protocol, **options) as c:
                    c.apply(plan)
                    c.load(**load, wait=False)
                    c.run(1)
                    seen += [c.hash, len(c.trace), str(c.load_report()), str(c.check())]
                    c.crash("all")
                    before = c.now
                    with pytest.raises(q.QuorateError):
                        c.elect() if protocol in ELECTIONS else c.propose("waits as long as timeout says")
                    seen.append(c.now - before)
                if "capture" in options:  # a folder takes one run
                    return [*seen, os.listdir(options["capture"])]
        except (q.QuorateError, UserWarning) as error:
            return str(error)
    return seen


# ---- options of clusters -----------------------------------------------------------------------------------

TEXTS = {
    "machine": "register",
    "quorum": "all",
    "detector": "phi",
    "detector_limits": "processor=0.5",
    "bug": "vote-before-sync",
    "data": "folder",
    "log": "info",
    "network": '{"jitter": "1ms"}',
}
# The other options that an option needs to have an effect.
BESIDE = {
    "chunk_size": {"snapshot_keep": 0},  # else followers catch up from the log
    "detector_hysteresis": {"detector_limits": "disk=300us"},  # about what a sync takes
    "repair_half_life": {"plans": [q.Plan().every("80ms", "crash", node=3)], "detector_interval": "5ms"},
}
NO_DISK = "it writes nothing, so neither the time of a write matters nor a limit on it"
EXEMPT = {
    ("floodset", "order"): "a workload proposes no numbers; test_typed_calls.py does",
    ("any", "runtime"): "the choice itself: live clusters have tests of their own, test_live.py and others",
    **{
        (p, option): NO_DISK
        for p in ("floodset", "null")
        for option in ("write", "sync", "disk_jitter", "detector_hysteresis")
    },
    **{
        ("null", option): "it measures a runtime, and takes no commands" for option in ("machine", "sessions")
    },
}
UNITS = {"us": 1e-6, "ms": 1e-3, "s": 1, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30, "B": 1, "": 1}


def number_of(text):
    number, unit = re.fullmatch(r"(-?[\d.]+)(\D*)", text).groups()
    return float(number) * UNITS[unit]


def values_of(option, folder):
    """The values that an option may have other than its default; for numbers, a sample."""
    if option["name"] == "capture":
        return [str(folder / f"capture{len(os.listdir(folder))}")]
    if option["name"] in TEXTS:
        return [TEXTS[option["name"]]]
    if option["type"] == "bool":
        return ["false" if option["default"] == "true" else "true"]
    if option["choices"]:
        return [choice for choice in option["choices"].split("|") if choice != option["default"]]
    default = option["default"].replace("profile", "0")
    usual, low, high = number_of(default), option["low"], option["high"]
    some = [usual * 2, usual / 2, max(low * 100, 0.01 if option["unit"] == "s" else 1), low, high]
    if option["type"] in ("integer", "size"):
        some = [int(value) for value in some]
    return [f"{value}{option['unit']}" for value in some if value != usual and low <= value <= high]


def needs_of(option, table, folder):
    """Other options with which this one has an effect, and others with which it has no effect."""
    met, unmet = {}, {}
    for need in option["needs"].split():
        name, _, those = need.partition("=")
        other = table[name]
        met[name] = those.split("|")[0] if those else values_of(other, folder)[0]
        rest = [choice for choice in other["choices"].split("|") if choice and choice not in those.split("|")]
        if name != "runtime":
            unmet[name] = rest[0] if those and rest else other["default"]
    return met, unmet


# Most options show their effect in a run that costs far less.
LIGHT = {"plans": TROUBLE[:1], "load": {"clients": 2, "think": "20ms"}}


def tried_earlier(protocol):
    """Names and descriptions of the options that a protocol before this one has. The short form tries an
    option only with the first protocol that has it.
    """
    earlier = [] if LONG_FORM else TAKE_REQUESTS[: TAKE_REQUESTS.index(protocol)]
    return {(o["name"], o["help"]) for p in earlier for o in q.options(p) if (p, o["name"]) not in EXEMPT}


@pytest.mark.slow
@pytest.mark.parametrize("protocol", TAKE_REQUESTS)
def test_options(protocol, tmp_path):
    table = {option["name"]: option for option in q.options(protocol)}
    usual, light, silent = run(protocol), run(protocol, **LIGHT), []
    assert not isinstance(light, str), light
    assert not isinstance(usual, str), usual
    tried = tried_earlier(protocol)
    for name, option in table.items():
        if {(protocol, name), ("any", name)} & set(EXEMPT) or (name, option["help"]) in tried:
            continue
        met, unmet = needs_of(option, table, tmp_path)
        if unmet:
            silent += [
                f"{name}={value} with {unmet}"
                for value in values_of(option, tmp_path)
                if not isinstance(run(protocol, **{**unmet, name: value}), str)
            ]
        if met.get("runtime") == "live":
            continue
        beside = {**met, **BESIDE.get(name, {})} if met or name in BESIDE else {}
        lightly = (run(protocol, **LIGHT, **{name: value}) for value in values_of(option, tmp_path))
        if not beside and any(seen != light for seen in lightly):
            continue
        before = run(protocol, **beside) if beside else usual
        if "capture" in beside:
            beside["capture"] = values_of(table["capture"], tmp_path)[0]
        if not isinstance(before, str) and all(
            run(protocol, **{**beside, name: value}) == before for value in values_of(option, tmp_path)
        ):
            silent.append(name)
    assert not silent


@pytest.mark.parametrize(
    "options, says",
    [
        ({"curve": False}, "'curve' has no effect here: it needs runtime=live"),
        ({"record_last": 100}, "'record_last' has no effect here: it needs record=last"),
        ({"detector_threshold": 2}, "it needs detector=phi or phi-exponential or mixture"),
        ({"capture_size": "8MiB"}, "it needs the option capture"),
    ],
)
def test_what_has_no_effect_warns_and_runs(options, says):
    with pytest.warns(UserWarning, match=re.escape(says)), q.Cluster(**options) as c:
        assert c.propose("x")


# ---- fields of plans ---------------------------------------------------------------------------------------

FIELDS = {  # by type, and numbers by name
    "node": [1, 2],
    "nodes": [2, [3, 4]],
    "end": [1, 2, "c3"],
    "link": [(1, 2), (2, 1)],
    "groups": [[[1, 2], [3, 4, 5]], "leader"],
    "bool": [False, True],
    "duration": ["50ms", "100ms"],
    "delay": ["5ms", {"uniform": ["1ms", "20ms"]}],
    "probability": [0.1, 0.9],
    "drift": [0, 400000],
    "effect": [0, 3],
    "rate": [2000, 100000],
    "message": ["#1000000044a", "#1"],  # one that is under way (c.under_way()), and none
    "slot": ["x", 3],
    "to": [1, 2],
    "timer": [0, 1, 2],
    "text": ["a", "b"],
}
BEFORE = {  # the earlier fault that a verb ends or needs
    "restart": ("crash", {"node": "all"}),
    "resume": ("pause", {"node": "all"}),
    "heal": ("partition", {"groups": "halves"}),
    "reconnect": ("isolate", {"node": 1}),
    "free": ("fill", {"node": "all"}),
    "relieve": ("hog", {"node": "all", "within": "1s"}),
    "promote": ("add", {}),
}
BESIDE_FIELDS = {  # the other fields that a field needs, beyond those that its verb always needs
    ("partition", "shape"): {},
    **{("cut", end): {"one_way": False} for end in ("from", "to")},
    **{("reconnect", end): {} for end in ("from", "to")},
    ("partition", "node"): {"shape": "one"},
    ("crash", "guarded"): {"node": "all", "disk": "wiped"},
    ("skew", "node"): {"drift": 400000},  # an offset is for protocols that read the wall clock: below
    ("lie", "from"): {"probability": 0.5},
}


RUNS_UNDER = {}


def run_under(plan, protocol="raft", **options):
    """A run under one plan. Many fields and verbs compare with the same run, which runs once."""
    key = plan.to_json(), protocol, *options.items()
    if key not in RUNS_UNDER:
        RUNS_UNDER[key] = run(protocol, [plan], **options)
    return RUNS_UNDER[key]


def directed(verb, fields):
    """A run in which node 1 leads when the fault comes. With fields None there is no fault."""
    calm = q.Plan().at(0, "heal")  # an empty plan would give a warning
    if verb == "move":
        return run_under(calm if fields is None else calm.at("450ms", verb, **fields), shards=2)
    before, those = BEFORE.get(verb, ("heal", {}))
    plan = q.Plan().at("300ms", "transfer", node=1).at("400ms", before, **those)
    try:
        if verb == "propose":  # where nodes vote on it
            return run_under(calm if fields is None else calm.at("450ms", verb, **fields), "2pc")
        return run_under(plan if fields is None else plan.at("450ms", verb, **fields), spares=1)
    except q.QuorateError as error:
        return str(error)


@pytest.mark.slow
@pytest.mark.parametrize("verb", [verb["verb"] for verb in q.verbs() if verb["verb"] != "scene"])
def test_fields_of_plans(verb):
    """A scene needs a custom protocol: see test_scenes.py."""
    fields = {field["name"]: field for field in q.verbs()[verb]["fields"]}
    values = {name: FIELDS.get(field["type"]) or FIELDS.get(name) for name, field in fields.items()}
    values |= {name: f["choices"].split("|") for name, f in fields.items() if f["type"] == "choice"}
    least = {name: values[name][0] for name, field in fields.items() if field["required"]}
    silent = [] if directed(verb, least) != directed(verb, None) else [verb]
    # Below; with Ben-Or's coins in test_explore_runs.py; with a register in test_explore_assumptions.py.
    elsewhere = {"offset", "draw", "client"}
    elsewhere |= {"release", *["link", "from", "to", "both"] * ("message" in fields)}  # in test_traps.py
    elsewhere |= {"grace", "eio"}  # only for servers and programs: test_stops.py
    elsewhere |= {"like", *["kind"] * (verb != "deliver")}  # in test_message_names.py
    for name in fields.keys() - elsewhere:
        beside = BESIDE_FIELDS.get((verb, name), {**least, **({"link": (1, 2)} if name == "both" else {})})
        runs = [directed(verb, {**beside, name: value}) for value in values[name]]
        assert not all(isinstance(seen, str) for seen in runs), runs
        if all(seen == runs[0] for seen in runs):
            silent.append(name)
    assert not silent


def test_a_wrong_wall_clock():
    """Chain replication reads the wall clock when a node starts."""
    plans = [
        [q.Plan().at("300ms", "skew", node=1, offset=by).at("400ms", "crash", node=1, for_="50ms")]
        for by in (1, 2)
    ]
    assert run("chain-replication", plans[0]) != run("chain-replication", plans[1])


# ---- fields of workloads -----------------------------------------------------------------------------------

WORKLOAD = {
    "clients": 3,
    "operations": 5,
    "duration": "300ms",
    "keys": 9,
    "key_skew": 2,
    "value_size": 9,
    "timeout": "1ms",
    "retry": "3ms",
    "retry_after": "3ms",
    "think": "1ms",
    "rate": 100,
    "read": "stale",
    "transactions": "bank",
    "via": 2,
    "at_once": True,
    "waiters": 2,
    "ttl": "50ms",
    "commands": ["x"],
    "queries": ["x"],
}
OPERATIONS = {"kv": "get", "register": "read", "counter": "read", "lock": "acquire", "values": "propose"}


@pytest.mark.slow
@pytest.mark.parametrize("machine", OPERATIONS)
def test_fields_of_workloads(machine):
    """Each changes the run, or warns that it means nothing to the machine."""
    protocol, options = ("paxos", {}) if machine == "values" else ("raft", {"machine": machine})
    options["plans"] = TROUBLE[: sized(1, 2)]
    usually, silent = functools.cache(lambda **load: run(protocol, load=load, **options)), []
    for field in dataclasses.fields(q.Workload):
        name = field.name
        value = {**WORKLOAD, "mix": {OPERATIONS[machine]: 1}, "machine": "values"}[name]
        load = {"value_size": q.Workload.value_size, "think": 0 if name == "rate" else "4ms"}
        usual = usually(**load)
        assert not isinstance(usual, str), usual
        if run(protocol, load={**load, name: value}, **options) == usual:
            silent.append(name)
    assert silent == (["mix", "machine", "at_once"] if machine == "values" else [])  # one kind, no leader


RANDOM = {
    "mttf": 30,
    "mttr": 3,
    "of": "links",
    "nodes": 4,
    "distribution": "weibull",
    "repair": "fixed",
    "start": 5,
    "until": 50,
}


def test_options_of_random_failures():
    usual = {"mttf": 20, "mttr": 2}
    assert inspect.signature(q.Plan.random).parameters.keys() == RANDOM.keys()
    silent = [
        name for name in RANDOM if q.Plan.random(**{**usual, name: RANDOM[name]}) == q.Plan.random(**usual)
    ]
    assert not silent


# ---- rings and detectors -----------------------------------------------------------------------------------


def outcome(function, *args, **named):
    """The result of the call, or the text of its refusal or warning."""
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        try:
            return function(*args, **named)
        except (q.QuorateError, UserWarning) as error:
            return str(error)


def placed(dialect, **options):
    weights = {"a": 1, "b": 1, "c": 1} if dialect == "libmemcached-ketama" else {"a": 1, "b": 2, "c": 1}
    with q.HashRing(weights, dialect=dialect, **options) as ring:
        return [str(node) for node in ring.lookup_many([f"key{i}" for i in range(1000)])]


@pytest.mark.parametrize("dialect", q.ring_options()["dialect"]["choices"].split("|"))
def test_options_of_rings(dialect, tmp_path):
    usual = placed(dialect)
    silent = [
        option["name"]
        for option in q.ring_options()
        if option["name"] != "dialect"
        and all(outcome(placed, dialect, **{option["name"]: v}) == usual for v in values_of(option, tmp_path))
    ]
    assert not silent


def opinions(kind, **options):
    """The detector's verdicts on a peer that is silent for a while, and then for good."""
    draw = random.Random(1)
    beats = [i + draw.uniform(0, 0.4) + (9 if i > 60 else 0) for i in range(80)]
    detector = q.PollingDetector(**options) if kind == "polling" else q.Detector(kind, **options)
    if kind == "polling":
        detector.ping(0)
    heard = detector.observe_many(beats, [draw.uniform(0, 2) for _ in beats] if kind == "threshold" else None)
    later = detector.evaluate_many([beats[-1] + i / 10 for i in range(100)])
    polls = [detector.poll(beats[-1] + after) for after in (1, 2, 30, 31)]
    columns = [heard.suspicion, heard.suspected, later.suspicion, later.suspected]
    return str([list(column) for column in columns]), polls, detector.deadline


@pytest.mark.parametrize("kind", q.detector_kinds())
def test_options_of_detectors(kind, tmp_path):
    table = {option["name"]: option for option in q.detector_options(kind)}
    silent = []
    if kind == "mixture":
        assert "needs a fitted mixture" in outcome(opinions, kind)  # GaussianMixture makes it: test_detect.py
        return
    for name, option in table.items():
        met, _ = needs_of(option, table, tmp_path)
        usual = outcome(opinions, kind, **met)
        values = values_of(option, tmp_path)
        if all(outcome(opinions, kind, **{**met, name: value}) == usual for value in values):
            silent.append(name)
        if met and not all(isinstance(outcome(opinions, kind, **{name: value}), str) for value in values):
            silent.append(f"{name} without {met}")
    assert not silent


# ---- parameters of larger calls ----------------------------------------------------------------------------


def local_classes():
    """No other process finds these, so a grade starts none to judge their determinism."""

    class Answers(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.reply(ticket, value)

    class Waits(q.Node):
        judged_by = ""

    return Answers, Waits


Answers, Waits = local_classes()
SPECIFICATION = {
    "invariants": [lambda nodes: False],
    "eventually": lambda nodes: False,
    "sometimes": lambda nodes: False,
    "must_reach": lambda nodes: False,
    "steps": [lambda before, after: False],
    "leads_to": [(lambda nodes: True, lambda nodes: False)],
    "settle": 1,
}
LARGER = {
    q.campaign: {
        **SPECIFICATION,
        "aim": True,
        "protocol": "paxos",
        "seeds": 4,
        "nodes": 7,
        "bug": "commit-older-term",
        "plan": q.Plan().at(0.1, "crash", node="leader"),
        "outside": True,
        "damage": True,
        "changes": True,
        "events": 30000,
        "workload": {"clients": 2},
        "properties": [lambda run: "never"],
        "byzantine": {3: Waits},
        "options": {"election_timeout": "50ms"},
    },
    q.sweep: {
        "protocol": "multi-paxos",
        "over": {"nodes": [3, 5]},
        "seeds": 4,
        "measure": ["elections"],
        "time": 2,
        "warmup": 0.5,
        "statistic": "mean",
        "plan": q.Plan().at(0.4, "crash", node="leader"),
        "workload": {"clients": 2},
        "byzantine": {3: Waits},
        "options": {"election_timeout": "50ms"},
    },
    q.compare: {
        "protocols": ["paxos"],
        "nodes": 3,
        "seed": 2,
        "clients": 2,
        "operations": 30,
        "ratios": True,
        "plan": q.Plan().at(0.001, "loss", probability=0.5),
        "workload": {"value_size": 500},
        "options": {"delay": "2ms"},
    },
    q.grade: {
        **SPECIFICATION,
        "workload": "echo",
        "implementation": Waits,
        "seeds": 3,
        "properties": [lambda run: "never"],
        "points": {"progress": 2},
        "evidence": {"progress": 99},
        "secret": "autumn",
        "nodes": 7,
        "events": 9000,
        "plan": q.Plan().at(0.1, "crash", node=1),
        "outside": True,
    },
}
USUALLY = {
    q.campaign: {"seeds": 3, "events": 500},
    q.sweep: {"seeds": 2, "time": 1},
    q.compare: {"protocols": ["raft"], "operations": 40},
    q.grade: {"implementation": Answers, "seeds": 2, "events": 300},
}
SAME = {"jobs", "executor", "save"}  # these must not change the result
SAME |= {"seconds", "fail_fast"}  # nor these, in a few right seeds: see test_storms.py


@pytest.mark.parametrize(
    "call, options, says",
    [
        (q.campaign, {"curve": False}, "'curve' has no effect here: it needs runtime=live"),
        (q.campaign, {"timeout": 1}, "'timeout' has no effect in a campaign"),
        (q.campaign, {"client_retry": 1}, "'client_retry' has no effect in a campaign"),
        (q.campaign, {"profile": "wan"}, "delay and jitter are set, and replace it"),
        (q.campaign, {"repair_half_life": 1, "seeds": 5}, "it needs the option repair"),
        (q.campaign, {"check": False}, "a campaign checks every run"),
        (q.campaign, {"outside": True, "plan": q.Plan()}, "'outside' has no effect beside a plan"),
        (q.campaign, {"damage": True, "plan": q.Plan()}, "'damage' has no effect beside a plan"),
        (q.campaign, {"protocol": "paxos", "changes": True}, "paxos cannot change its members"),
        (q.sweep, {"timeout": 1}, "'timeout' has no effect in a sweep"),
        (q.sweep, {"client_retry": 1}, "'client_retry' has no effect in a sweep without a workload"),
        (q.sweep, {"record_last": 100}, "it needs record=last"),
        (q.sweep, {"over": {"detector_threshold": [2, 8]}}, "it needs detector=phi or"),
        (q.compare, {"detector_threshold": 2}, "it needs detector=phi or"),
        (q.compare, {"timeout": 1}, "'timeout' has no effect in a comparison"),
    ],
)
def test_options_without_effect_in_larger_calls(call, options, says):
    assert says in outcome(call, **{**USUALLY[call], **options})


@pytest.mark.slow
def test_an_option_may_have_an_effect_in_some_runs_only():
    seen = [
        outcome(q.sweep, seeds=1, time=1, over={"detector": ["none", "phi"]}, detector_threshold=2),
        outcome(q.campaign, seeds=sized(30, 100), events=100, detector_threshold=2),  # detectors are drawn
    ]
    assert not any(isinstance(result, str) for result in seen), seen


@pytest.mark.slow
def test_other_languages_warn_too(tmp_path):
    (tmp_path / "sweep.toml").write_text("seeds = 1\ntime = 1\ntimeout = 1\n")
    told = subprocess.run(
        [sys.executable, "-m", "quorate", "sweep", tmp_path / "sweep.toml"], capture_output=True, text=True
    )
    assert "'timeout' has no effect in a sweep" in told.stderr and told.returncode == 0
    lua = """local q = require "quorate"
    q.campaign { seeds = 1, options = { curve = false } }
    q.sweep { seeds = 1, time = 1, timeout = 1 }
    q.compare { "raft", operations = 40, record_last = 100 }"""
    told = subprocess.run(["lua5.4", "-e", lua], env=lua_environment(), capture_output=True, text=True)
    for says in ("it needs runtime=live", "'timeout' has no effect in a sweep", "it needs record=last"):
        assert says in told.stderr
    assert told.returncode == 0


@pytest.mark.slow
@pytest.mark.parametrize("call", [q.campaign, q.sweep])
def test_workloads_of_larger_calls_warn_too(call):
    load = {"machine": "counter", "keys": 9}
    with pytest.warns(UserWarning, match="'keys' has no effect"):
        call("raft", seeds=1, workload=load, **({"machine": "counter"} if call is q.sweep else {}))


@pytest.mark.slow
@pytest.mark.parametrize("call", LARGER, ids=lambda call: call.__name__)
def test_parameters_of_larger_calls(call):
    def shown(**named):
        text = str(outcome(call, **{**USUALLY[call], **named}))
        return re.sub(r"[\d.]+ m?s( \(.*events a second\)|$)", "", text)

    usual = shown()
    assert shown() == usual
    silent = []
    for name in inspect.signature(call).parameters.keys() - SAME:
        value, beside = LARGER[call][name], {}
        if name in SPECIFICATION:  # only classes have one, and `settle` is about `eventually`
            beside = {"protocol": Answers} if call is q.campaign else {}
            beside |= {"eventually": SPECIFICATION["eventually"]} if name == "settle" else {}
        before = shown(**beside) if beside else usual
        if shown(**beside, **(value if name == "options" else {name: value})) == before:
            silent.append(name)
    assert not silent
