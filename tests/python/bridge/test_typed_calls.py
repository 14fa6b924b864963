"""What is printed can be typed, a wrong name leads to the right one, and likely mistakes give a warning."""

import inspect
import json
import re
import subprocess
import sys
import warnings
from datetime import timedelta

import pytest
import quorate as q
from checkout import ROOT
from lua_support import run_lua
from quorate._bridge.completion import completions
from quorate._bridge.ffi import hint, lib, text_at
from quorate.cli import main, parser
from schedules import own_fields

pytestmark = pytest.mark.filterwarnings("error::UserWarning")


def cluster(**options):
    c = q.Cluster(**{"nodes": 5, "seed": 7, **options})
    c.wait_leader()
    return c


# ---- names, lists and times ----

SAME = [  # n3 leads
    ('c.slow("leader", timedelta(milliseconds=5))', "c.slow(3, 0.005)"),
    ('c.lie("n2", 0.5, to="leader")', "c.lie(2, 0.5, to=3)"),
    ('c.loss(1, ("leader", "follower"))', "c.loss(1, (3, 1))"),
    ('c.partition(["leader"], {"n1", "n2"}, (4, 5))', "c.partition([[3], [1, 2], [4, 5]])"),
    ("c.cut(c.node(3))", 'c.cut((3, "any"))'),
    ('c.isolate("leader", at=1)', 'c.partition(shape="leader", at=1)'),
    ('c.transfer("n2")', "c.transfer(2)"),
    ('c.remove(["n4", 5])', "c.remove(4, 5)"),
    ('c.propose(1.5, node="leader")', 'c.propose("1.5")'),
    (
        'c.apply(q.Plan().at(1, "pause", ["n1", 3]).after(1, "resume", node=[1, 3]))',
        'c.apply(q.Plan().at(1, "pause", 1).at(1, "pause", 3).at(2, "resume", 1).at(2, "resume", 3))',
    ),
]


@pytest.mark.parametrize(("short", "long"), SAME)
def test_a_short_form_gives_the_same_run(short, long):
    hashes = []
    for call in (short, long, "None"):
        c = cluster(spares=1)
        eval(call, {"c": c, "q": q, "timedelta": timedelta})
        c.run(3)
        hashes.append(c.hash)
    assert hashes[0] == hashes[1] != hashes[2]


def test_a_list_with_one_wrong_node_changes_nothing():
    c = cluster()
    with pytest.raises(q.RangeError, match="n1 to n5, not n9"):
        c.crash([1, "n9"])
    assert c.node(1).up


def test_a_role_needs_a_leader():
    with pytest.raises(q.NoLeaderError):
        q.Cluster().slow("leader", "1ms")


@pytest.mark.parametrize("protocol", [row["name"] for row in q.protocols()])
def test_a_node_has_the_fields_of_its_protocol_with_types(protocol):
    with q.Cluster(protocol) as c:
        c.run(1)
        node, status = c.node("n2"), c.status().nodes[1]
        assert node == status
        for name, text in own_fields(c, 2).items():
            if name not in vars(status):
                assert node[name] == (
                    json.loads(text) if re.fullmatch(r"\d{1,18}|true|false", text) else text
                )
        c.crash(2)
        assert not c.node(2).up


@pytest.mark.parametrize(
    ("options", "fields"),
    [
        ({}, {}),
        ({}, {"think": "1h"}),
        ({}, {"rate": 0.1}),
        ({"protocol": "paxos"}, {"machine": "values"}),
        ({"protocol": "versions"}, {}),
        ({"shards": 2}, {"transactions": "bank"}),
    ],
    ids=str,
)
def test_a_load_ends_after_its_duration(options, fields):
    with q.Cluster(**options) as c:
        c.run(1)
        for end in (1.1, 1.2):  # the second load uses the clients again
            report = c.load(clients=2, duration="100ms", **fields)
            assert end <= c.now + 1e-9 < end + 0.1 and not report.pending
        assert report.ok or fields


def test_a_load_with_a_duration_ends_without_nodes_and_after_its_operations():
    c = cluster()
    assert c.load(q.Workload(duration=60), operations=10).ok == 10 and c.now < 1
    c.crash("all")
    report = c.load(duration=3)
    assert report.ok == 0 < report.operations and 3 < c.now < 5.5


def test_a_live_load_ends_after_its_duration():
    with q.Cluster(runtime="live", nodes=1) as c:
        assert not c.load(clients=2, duration="50ms").pending


def test_floodset_orders_numbers():
    def decided(values, **options):
        c = q.Cluster("floodset", nodes=len(values), **options)
        [answer] = {one.result().answer for one in [c.propose_later(v, n) for n, v in enumerate(values, 1)]}
        assert c.check().ok
        return answer

    assert decided([10, 9, 100, "!"]) == b"9"
    assert decided([-1, -2.5, 1e-3], order="numbers") == b"-2.5"
    assert decided([30, 20, 40]) == b"20"
    assert decided([9, 95, 10], order="bytes") == b"10"


def test_the_shell_takes_names_and_units(capsys):
    def parsed(line):
        return parser(line.split()[0]).parse_args(line.split())

    lines = ["campaign paxos", "campaign --protocol paxos", "campaign --seeds 3 paxos", "soak paxos"]
    assert {parsed(line).protocol for line in lines} == {"paxos"} and parsed("campaign").protocol == "raft"
    given = parsed("transfer --id n2 --timeout 500ms")
    assert (given.id, given.timeout) == (2, 0.5)
    for line, meant in {
        "campaign --seed 3": "--seeds is the number",
        "fuzz": "'campaign'",
        "kill": "'fault'",
        "campaign --runs 3": "'--seeds'",
        "campaign --election-timeout 1s": "--option election_timeout=",
        "campaign raft --protocol paxos": "not allowed",
    }.items():
        with pytest.raises(SystemExit):
            main(line.split())
        assert meant in capsys.readouterr().err


# ---- hints ----


def test_spelling_leads_only_to_what_is_close_and_harmless():
    c = cluster()
    for name in ("remov", "remote", "removes", "cloze", "rollbak", "rm", "fly", "pull", "spin"):
        with pytest.raises(AttributeError) as error:
            getattr(c, name)
        assert str(error.value) == f"a cluster has no {name!r}"
    assert not any(
        hint(word, ["format", "rebuild", "restore", "delete"]) for word in ("forma", "delet", "rstore")
    )


def test_every_name_in_the_table_of_synonyms_exists():
    """A row whose name was renamed would never apply."""
    table = (ROOT / "core/src/option/synonyms.c").read_text(encoding="utf-8")
    owners = (q, q.Cluster, q.Remote, q.Client, q.Node, q.NodeStatus, q.CheckResult, q.Committed, q.Workload)
    owners += (q.SweepResult,)
    known = {name for owner in owners for name in [*dir(owner), *getattr(owner, "__dataclass_fields__", ())]}
    known |= {*inspect.signature(q.Cluster).parameters, *inspect.signature(q.sweep).parameters}
    known |= {*inspect.signature(q.Cluster.run).parameters, *own_fields(cluster(), 1), *q.detector_kinds()}
    for verb in q.verbs():
        known |= {
            verb["verb"],
            *(word for f in verb["fields"] for word in [f["name"], *f["choices"].split("|")]),
        }
    loaded = cluster()
    loaded.load(operations=1)
    known |= {*loaded.measures(), *(option["name"] for option in q.ring_options())}
    known |= {"at", "every", "for", "format", "member", "health", "plot"}
    assert set(re.findall(r'^    \{"(\w+)", "', table, re.M)) - known == set()


def examples(lua):
    """Each example of the core, as a statement."""
    table = (ROOT / "core/src/cluster/advice/calls.c").read_text(encoding="utf-8")
    rows = re.findall(r'^    \{([A-Z]+), "(\w+)\(', table, re.M)
    assert len(rows) > 70
    for owner, name in rows:
        call = text_at(lib.qrt_example(owner.lower().encode(), name.encode(), lua)).partition("call: ")[2]
        receiver = {"CLUSTER": "c", "CLIENT": "c%sclient()", "PLAN": "plan"}.get(owner, "")
        yield (receiver + "%s" * bool(receiver)).replace("%s", ":" if lua else ".") + call


NEEDS = {  # an example that needs another cluster, or an earlier call
    "elect": {"protocol": "bully"},
    "transaction": {"protocol": "2pc"},
    "move": {"shards": 3},
    "get_many": {"shards": 2},
    "acquire": {"machine": "lock"},
    "release": {"machine": "lock"},
}


class Stateful(q.Node):
    state = 0


def options_for(call):
    return {
        "nodes": 5,
        **next((one for name, one in NEEDS.items() if re.search(rf"\b{name}\(", call)), {"spares": 1}),
    }


@pytest.mark.slow
def test_every_example_runs_in_python():
    for call in examples(False):
        c = q.Cluster(Stateful) if call == "c.state(1)" else q.Cluster(**options_for(call))
        c.run(1)
        if "restart" in call:
            c.crash(1)
        if "#" in call:  # the name of a message that is under way
            c.propose_later("x")
            c.run_until(lambda c: c.under_way(), every="10us")
            call = call.replace("#10000000005", c.under_way()[0]["message"])
        eval(call, {"c": c, "q": q, "plan": q.Plan()})


@pytest.mark.slow
def test_every_example_runs_in_lua():
    lines = [
        'local q, decode = require "quorate", require "quorate.core".json_decode',
        "local plan, c = q.plan()",
    ]
    for call in examples(True):
        lines.append(f"c = q.cluster(decode '{json.dumps(options_for(call))}') c:run(1)")
        if call == "c:state(1)":
            lines.append("c = q.cluster { protocol = { state = {}, on_propose = function() end } } c:run(1)")
        if "#" in call:
            lines.append("while not c:under_way()[1] do c:step() end")
            call = call.replace('"#10000000005"', "c:under_way()[1].message")
        lines.append(f"do local done, why, name = {call}")
        lines.append(f'assert(done ~= nil or not name or name == "not-found", [=[{call} ]=]) end')
    assert "too many" not in run_lua("\n".join(lines)).stderr


def test_an_error_about_arguments_shows_the_call_that_was_made():
    c = cluster()
    with pytest.raises(q.WrongTypeError, match=r'; a correct call: propose\("x = 1"\)$'):
        c.propose({})
    with pytest.raises(TypeError, match=r"it takes: tell\(first\)"):
        c.tell(1, 2)
    with pytest.raises(TypeError, match=r"did you mean q\.Cluster"):
        q.cluster("raft")


# ---- warnings ----


@pytest.mark.parametrize(
    ("call", "words"),
    [
        ("c.apply(q.Plan())", "plan is empty"),
        ("c.slow(1, 50)", "50 seconds"),
        ("c.skew(1, -200)", "200 seconds"),
        ('c.delay({"uniform": [10, 50]})', "10 seconds"),
        ('q.Plan().at(1, "reorder", probability=0.1, spread=20)', "20 seconds"),
        ("c.load(think=50, wait=False)", "50 seconds"),
        ("c.restart(1)", "has not crashed"),
        ("c.crash(1), c.resume(1)", "restart brings it back"),
        ('q.Cluster().crash("leader")', "no leader now"),
        ("c.partition([[1, 2]])", "each other node is alone"),
        ('q.sweep(delay=["1ms", "9ms"], seeds=1, time=0.1)', "over="),
    ],
)
def test_a_likely_mistake_gives_one_warning(call, words):
    with pytest.warns(Warning, match=words) as warned:
        eval(call, {"c": cluster(), "q": q})
    assert len(warned) == 1


def test_a_time_with_a_unit_gives_no_warning_later():
    """A stored plan has seconds without a unit."""
    plan = q.Plan().at(1, "delay", delay="50s")
    cluster().apply(q.Plan.from_json(plan.to_json()))
    cluster().delay(timedelta(seconds=50))


def test_a_pair_in_a_sweep_is_still_the_range():
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        pair = q.sweep(delay=("1ms", "9ms"), seeds=1, time=1)
    assert pair.hash == q.sweep(delay="1ms..9ms", seeds=1, time=1).hash


def test_a_lost_directive_is_reported_and_a_variant_is_not():
    plan = q.Plan().at(1, "crash", node=1)
    variant = plan.at(2, "restart", node=1)
    cluster().apply(plan)
    cluster().apply(variant)
    del variant
    cluster().apply(plan)
    plan.at(2, "restart", node=1)
    for use in (cluster().apply, lambda plan: q.campaign(plan=plan, seeds=1, events=100)):
        with pytest.raises(q.ArgumentError, match="was lost"):
            use(plan)


def test_a_lost_chain_is_reported_and_an_unused_variant_is_not():
    plan = q.Plan()
    for time in range(3):
        variant = plan.at(time, "crash", node=1)
    cluster().apply(variant)
    plan.at(1, "crash", node=1).after(1, "restart", node=1)
    with pytest.raises(q.ArgumentError, match="was lost"):
        cluster().apply(plan)


@pytest.mark.slow
def test_lua_takes_the_same_and_warns_of_the_same():
    said = run_lua("""
        local q = require "quorate"
        local c = q.cluster { nodes = 5, seed = 7, spares = 1 }
        c:propose(9, { node = "leader" })
        assert(c:node "leader".node == 3 and math.type(c:node "n1".vote) == "integer")
        assert(c:node "n3".role == "leader" and c:check { seconds = "5s" }.ok)
        assert(c:remove { "n5" } and c:transfer "n2" == 2)
        c:crash(c:node(1))
        assert(not c:node(1).up)
        local plan = q.plan():at(1, "crash", { node = { 1, "n2" }, for_ = 1 })
        local variant = plan:at(2, "heal")
        assert(#plan == 2 and #variant == 3)
        c:apply(plan)
        c:apply(variant)
        local paxos = q.sweep { "paxos", seeds = 1, time = 1 }
        assert(paxos.hash == q.sweep { protocol = "paxos", seeds = 1, time = 1 }.hash)
        pcall(function()
           local _ <close> = q.cluster()
           error "closes it"
        end)
        io.stderr:write "quiet\\n"
        plan:at(2, "heal")
        io.stderr:write(select(2, pcall(c.apply, c, plan)), "\\n")
        c:apply(q.plan())
        q.sweep { delay = { "1ms", "9ms" }, seeds = 1, time = 0.1 }
        io.stderr:write(select(2, pcall(q.sweep, { nodes = { 3, 5 } })), "\\n")
        io.stderr:write(select(2, pcall(q.sweep, { duration = 1 })), "\\n")
    """).stderr.splitlines()
    expected = ["quiet", "was lost", "is empty", "over=", "over=", "'time'"]
    for line, words in zip(said, expected, strict=True):
        assert words in line


OBJECTS = {  # by their class in the reference
    "quorate": "q",
    "quorate.plan": "q.plan",
    "quorate.history": "q.history",
    "quorate.Cluster": "q.cluster()",
    "quorate.Client": "q.cluster():client()",
    "quorate.Pending": 'q.cluster():propose_later "x"',
    "quorate.Plan": "q.plan()",
    "quorate.Trace": "q.cluster().trace",
    "quorate.History": "q.cluster():history()",
    "quorate.CheckResult": "q.cluster():check()",
    "quorate.SweepResult": "q.sweep { seeds = 1, time = 0.1 }",
    "quorate.Ring": 'q.hash_ring { "a" }',
    "quorate.Detector": 'q.detector "phi"',
    "quorate.Mixture": "q.mixture(1, 1)",
    "quorate.Quorum": 'q.quorum("majority", 3)',
    "quorate.ScriptNode": 'require "quorate.core".Node',
}


@pytest.mark.slow
def test_every_lua_function_warns_of_a_surplus_argument():
    """Each function of the reference gets nine values that nothing accepts, so none of them does any work."""
    meta = (ROOT / "lua/quorate/reference.meta.lua").read_text(encoding="utf-8")
    lines, calls = ['local q, x, object = require "quorate", coroutine.create(print)'], []
    for owner, body in re.findall(r"^---@class (\S+)\n(.*?)\n\n", meta, re.M | re.S):
        for name in re.findall(r"^---@field (?!on_)(\w+) fun\(", body, re.M) if owner in OBJECTS else ():
            calls.append(f"{owner}.{name}")
            given = ", ".join(["object"] + ["x"] * 9 if "fun(self" in body else ["x"] * 9)
            lines.append(f"object = {OBJECTS[owner]} pcall(object.{name}, {given}) io.stderr:write '=end'")
    said = run_lua("\n".join(lines)).stderr.split("=end")[:-1]
    assert len(calls) > 150
    assert [call for call, text in zip(calls, said, strict=True) if "too many arguments" not in text] == []


# ---- editors ----


@pytest.mark.parametrize(
    ("code", "found"),
    [
        ('q.Cluster("raft", election_t', ["election_timeout="]),
        ('q.Cluster("floodset", nodes=len([1]),\n    ord', ["order="]),
        ('q.sweep("raft", ord', []),
        ('q.campaign("multi-p', ["multi-paxos"]),
        ('q.Cluster(runtime="l', ["live"]),
        ('q.Plan().at(1, "cra', ["crash"]),
        ('q.Plan().at(1, "crash", disk="w', ["wiped"]),
        ("c.crash(1, a", ["at=", "after="]),
        ("c.load(dur", ["duration="]),
        ("q.Cluster(nodes=ele", []),
        ("print(ele", []),
    ],
)
def test_completions(code, found):
    assert completions(code, {"q": q, "c": q.Cluster()})[1] == found


@pytest.mark.slow
def test_ipython_completes_after_an_import(tmp_path, monkeypatch):
    pytest.importorskip("IPython")
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    program = """
from IPython.core.completer import provisionalcompleter
from IPython.core.interactiveshell import InteractiveShell
shell, code = InteractiveShell.instance(), 'q.Cluster("multi-p'
shell.run_cell("import quorate as q")
shell.Completer.use_jedi = False  # it takes seconds to start
with provisionalcompleter():
    print(*(code[:one.start] + one.text for one in shell.Completer.completions(code, len(code))))
"""
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert done.stdout == 'q.Cluster("multi-paxos\n'
