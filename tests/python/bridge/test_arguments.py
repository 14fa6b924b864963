"""Every row of every table of JSON arguments obeys one rule: null means absent, an unknown name is refused
with a hint, and a wrong type or a value out of range is refused by name. The cases come from the tables."""

import inspect
import json
import sys

import pytest
import quorate as q
from lua_support import run_lua
from program_support import lacks_virtual_time
from quorate._bridge.ffi import c_text, check, ffi, lib, library_text
from quorate._runs.campaigns import run_file
from quorate._runs.user_runs import OwnRuns
from quorate.cli import main

ROWS = json.loads(library_text(lib.qrt_arguments()))
SECTIONS = {row["section"]: [one for one in ROWS if one["section"] == row["section"]] for row in ROWS}
BURST = {"every": 10, "lasts": 1}
WRONG = {
    "bool": [2, 0.5, "maybe", [True], {"a": 1}],
    "integer": [1.5, "1", True, [1], {"a": 1}],
    "real": ["1", True, [1], {"a": 1}],
    "duration": ["soon", True, [1], {"a": 1}],
    "choice": [1, True, ["a"], {"a": 1}],
    "text": [1, True, ["a"], {"a": 1}],
    "list": [1, True, "a", {"a": 1}],
    "object": [1, True, "a", ["a"]],
}
# A row of several forms has a reader of its own. This value is none of its forms.
NO_FORM = {("workload", "retry"): [1], ("workload", "retry_after"): [1], ("network", "jitter"): True}


class Mute(q.Node):
    def on_propose(self, value, ticket):
        pass


@pytest.fixture(autouse=True)
def no_warning_is_left():
    """A call of the library itself leaves its warning for the next call."""
    yield
    lib.qrt_last_warning()


def text(given):
    return c_text(json.dumps(given))


def made(kind, new, *arguments, read=lambda handle: None):
    """Makes a handle, reads it, and frees it."""
    out = ffi.new(f"qrt_{kind} **")
    check(new(out, *arguments))
    try:
        return read(out[0])
    finally:
        getattr(lib, f"qrt_{kind}_free")(out)


def campaign_of_a_class(fields):
    runs = OwnRuns(Mute, [])
    spec = text({"protocol": "Mute", "seeds": 1, **fields})
    return made("campaign", lib.qrt_campaign_new_script, runs.callbacks.struct, spec)


def with_fault_model(given):
    return campaign_with(type("Model", (Mute,), {"fault_model": given}))


def campaign_with(kind, specification=None):
    runs, kept = OwnRuns(kind, []), ffi.new("char[]", text(specification or {}))
    runs.callbacks._extension.specification = kept
    return made("cluster", lib.qrt_cluster_new_script, runs.callbacks.struct, ffi.NULL, 0)


def swept(handle):
    while lib.qrt_sweep_run(handle, ffi.NULL, ffi.NULL) == lib.QRT_MORE:
        pass
    return library_text(lib.qrt_sweep_csv(handle))


def replayed(handle):
    while lib.qrt_cluster_replay_run(handle) == lib.QRT_MORE:
        pass
    return json.loads(library_text(lib.qrt_cluster_seed_report(handle)))["hash"]


def network(given):
    with q.Cluster(network=json.dumps(given)) as c:
        c.run(0.2)
        return c.check().hash


# For each table: the least that it needs, and a call that gives what depends on its fields.
CALLS = {
    "campaign": ({}, lambda given: run_file(given, 1)),
    "grade": ({}, lambda given: campaign_of_a_class({"grade": given})),
    "reach": ({}, lambda given: campaign_of_a_class({"reach": given})),
    "run file": (
        {"format": 1, "protocol": "raft", "options": {}, "events_min": 1, "plan": {"directives": []}}
        | {"workload": {"operations": 8}},
        lambda given: made("cluster", lib.qrt_cluster_replay, text(given), read=replayed),
    ),
    "sweep": (
        {"measure": ["leaderless"], "seeds": 2, "time": 0.2},
        lambda given: made("sweep", lib.qrt_sweep_new, text(given), read=swept),
    ),
    "availability": (
        {"node_failure": "30d,4h"},
        lambda given: made("availability", lib.qrt_availability_new, text(given)),
    ),
    "comparison": (
        {"protocol": "null", "operations": 4},
        lambda given: library_text(lib.qrt_compare(text(given))),
    ),
    "exploration": (
        {"protocol": "paxos", "proposals": ["a"], "nodes": 2},
        lambda given: json.loads(library_text(lib.qrt_explore(text(given))))["distinct"],
    ),
    "workload": ({}, lambda given: run_file({"workload": given}, 1)),
    "network": ({}, network),
    "burst": (BURST, lambda given: network({"bursts": [given]})),
    "plan": ({"directives": []}, lambda given: library_text(lib.qrt_plan_canonical(text(given), 3))),
    "random plan": ({"mttf": 10, "mttr": 1}, lambda given: library_text(lib.qrt_plan_random(text(given)))),
    "specification": ({}, lambda given: campaign_with(Mute, given)),
    "fault model": ({}, with_fault_model),
    "program": ({"command": [sys.executable]}, lambda given: library_text(lib.qrt_program(text(given)))),
    "server": ({"command": "true"}, lambda given: library_text(lib.qrt_server(text(given)))),
}
OF_A_CLASS = {"ordered", "clients", "invariants", "constraint", "symmetric", "lines", "code"}
OF_A_CLASS |= {"inputs", "repeats", "plans", "inherited"}


def call(row, value, name=None):
    least, function = CALLS[row["section"]]
    given = {**least, name or row["name"]: value}
    if row["section"] == "exploration" and row["name"] in OF_A_CLASS and value is not None:
        runs = OwnRuns(Mute, [])
        return library_text(lib.qrt_explore_script(runs.callbacks.struct, text(given), ffi.NULL))
    return function(given)


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except q.QuorateError as error:
        return type(error)


def wrong_values(row):
    return WRONG.get(row["type"]) or [NO_FORM.get((row["section"], row["name"]), 1.5)]


def beyond(row):
    """The values just outside a row's range that JSON can hold."""
    if "low" not in row:
        return []
    number = int if row["type"] == "integer" else float
    return [one for one in (number(row["low"]) - 1, number(row["high"]) * 2 + 1) if abs(one) < 2**63]


def misspelt(name):
    return name + name[-1]


def rows(wanted=lambda row: True):
    absent = {"program", "server"} if sys.platform == "win32" else {"server"} if lacks_virtual_time() else ()
    chosen = [row for row in ROWS if wanted(row) and row["section"] not in absent]
    return pytest.mark.parametrize("row", chosen, ids=lambda row: f"{row['section']}.{row['name']}")


def test_every_table_has_a_call():
    assert SECTIONS.keys() == CALLS.keys()


@pytest.mark.slow
@rows(lambda row: (row["section"], row["name"]) != ("run file", "seed"))  # it is only for people
def test_a_wrong_type_is_refused_by_name(row):
    damaged = row["section"] == "run file" and row.get("required") and row["name"] != "events_min"
    refusals = (q.ParseError, q.WrongTypeError) if damaged else q.WrongTypeError
    for value in wrong_values(row):
        with pytest.raises(refusals, match=row["name"]):
            call(row, value)


@rows(lambda row: beyond(row) or row["choices"])
def test_a_value_out_of_range_is_refused_by_name(row):
    for value in beyond(row) or ["unheard-of"]:
        with pytest.raises((q.RangeError, q.NotFoundError, q.NewerError), match=row["name"]):
            call(row, value)


@pytest.mark.slow
@rows(lambda row: not row.get("internal") and row["name"] != "format")  # no hint leads to that word
def test_a_misspelt_name_is_refused_with_a_hint(row):
    with pytest.raises(q.OptionError, match=f"'{misspelt(row['name'])}'.*'{row['name']}'"):
        call(row, 1, misspelt(row["name"]))


def test_a_run_file_with_a_note_replays_with_a_warning():
    run = q.campaign("raft", seeds=4, events=1000, bug="vote-before-sync").violations[0].run
    with pytest.warns(UserWarning, match="'comment'"), q.replay({**run, "comment": "found on Monday"}) as c:
        assert c.hash == run["hash"]


@pytest.mark.slow
@rows()
def test_null_means_absent(row):
    least, function = CALLS[row["section"]]
    absent = outcome(function, {name: value for name, value in least.items() if name != row["name"]})
    if isinstance(absent, type):
        assert row["name"] in least
        assert issubclass(outcome(call, row, None), q.QuorateError)
    else:
        assert call(row, None) == absent


@rows(lambda row: row["type"] == "bool" and row["name"] not in OF_A_CLASS)
def test_one_and_zero_are_true_and_false(row):
    assert [outcome(call, row, value) for value in (1, 0)] == [
        outcome(call, row, one) for one in (True, False)
    ]


@pytest.mark.parametrize("section", ["campaign", "sweep", "comparison"])
def test_the_options_of_clusters_may_be_numbers_or_null(section):
    least, function = CALLS[section]
    plain = function({**least, "options": {"delay": "0.5", "sessions": "7", "curve": "true"}})
    assert function({**least, "options": {"delay": 0.5, "sessions": 7, "curve": True, "sync": None}}) == plain
    with pytest.raises(q.WrongTypeError, match="delay"):
        function({**least, "options": {"delay": {"a": 1}}})


# ---- the front ends ----

FUNCTIONS = {
    "campaign": (q.campaign, {"seeds": 1, "events": 100}),
    "sweep": (q.sweep, {"seeds": 1, "time": 0.2}),
    "comparison": (q.compare, {"protocols": ["null"], "operations": 4}),
    "exploration": (q.explore, {"protocol": "paxos", "proposals": ["a"], "nodes": 2}),
    "workload": (q.Workload, {}),
    "network": (q.Topology, {}),
    "random plan": (q.Plan.random, {"mttf": 10, "mttr": 1}),
}
# Python has other forms of these: a range of seeds, keywords for options, a list of protocols.
OTHER_FORMS = {"campaign.first", "sweep.first", "comparison.protocol"}


def in_python(row):
    public = row["section"] in FUNCTIONS and not row.get("internal")
    return public and f"{row['section']}.{row['name']}" not in OTHER_FORMS


@rows(in_python)
def test_python_has_a_keyword_with_the_same_default(row):
    default = inspect.signature(FUNCTIONS[row["section"]][0]).parameters[row["name"]].default
    if row["default"] and default is not None and (row["section"], row["name"]) != ("campaign", "seeds"):
        assert default == (row["default"] if isinstance(default, str) else json.loads(row["default"]))


@pytest.mark.slow
@rows(lambda row: in_python(row) and row["type"] in ("bool", "integer", "real", "duration"))
def test_python_passes_a_wrong_value_on(row):
    function, least = FUNCTIONS[row["section"]]
    if row["name"] in OF_A_CLASS and function is q.explore:
        least = {**least, "protocol": Mute}
    for value in ["maybe", [1], *beyond(row)]:
        given = {**least, row["name"]: value}
        with pytest.raises(q.UsageError, match=row["name"]):
            q.campaign(workload=function(**given)) if function is q.Workload else function(**given)


COMMANDS = {
    "campaign": ["campaign"],
    "comparison": ["compare", "null"],
    "exploration": ["explore", "paxos", "a"],
}


@pytest.mark.slow
@rows(lambda row: row["section"] in COMMANDS and "flag" in row and beyond(row))
def test_a_flag_out_of_range_is_refused_by_name(row, capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert main([*COMMANDS[row["section"]], f"--{row['name']}={beyond(row)[0]}"]) == 2
    assert row["name"] in capsys.readouterr().err


@pytest.mark.slow
def test_switches_reach_the_core(capsys, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for switch, field in [
        ("--outside", {"outside": True}),
        ("--no-aim", {"aim": False}),
        ("--aim", {"aim": 1}),
    ]:
        main(["campaign", "--seeds=4", "--events=100", "--json", switch])
        assert json.loads(capsys.readouterr().out)["hash"] == q.campaign(seeds=4, events=100, **field).hash
    main(["explore", "paxos", "a", "--no-symmetry", "--no-partial-order", "--json"])
    whole = q.explore("paxos", proposals=["a"], symmetry=False, partial_order=False).distinct
    assert (
        json.loads(capsys.readouterr().out)["distinct"]
        == whole
        > q.explore("paxos", proposals=["a"]).distinct
    )


@pytest.mark.slow
def test_lua_obeys_or_refuses():
    said = run_lua("""
        local q = require "quorate"
        local core = require "quorate.core"
        local calls = {
           campaign = function(given) return q.campaign(given) end,
           sweep = function(given) return q.sweep(given) end,
           comparison = function(given) given[1] = "null" return q.compare(given) end,
           exploration = function(given)
              given[1], given.proposals = "paxos", { "a" }
              return q.explore(given)
           end,
        }
        local function refusal(call, given)
           local ended, result, message = pcall(call, given)
           return tostring(ended and not result and message or not ended and result)
        end
        local tried = 0
        for _, row in ipairs(core.arguments()) do
           local call, name = calls[row.section], row.name
           if call and not row.internal and name ~= "constraint" and (row.low or row.type == "bool") then
              assert(refusal(call, { [name] = "maybe" }):find(name, 1, true), name)
              assert(refusal(call, { [name] = -1 }):find(name, 1, true), name)
              assert(refusal(call, { [name .. name:sub(-1)] = 1 }):find(name .. name:sub(-1), 1, true), name)
              tried = tried + 1
           end
        end
        print(tried, q.campaign { seeds = 4, events = 100, outside = 1 }.hash)
    """).stdout.split()
    assert int(said[0]) > 30
    assert said[1] == q.campaign(seeds=4, events=100, outside=True).hash
