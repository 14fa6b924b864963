"""Each verdict and caveat, by each kind of run, by each front end."""

from __future__ import annotations

import copy
import functools
import json
import logging
import re
import runpy
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest
import quorate as q
from captures import live
from checkout import ROOT
from live_support import PatientCluster
from lua_support import lua_environment, run_lua
from program_support import PYTHON, virtual
from quorate._bridge.ffi import ffi, lib
from quorate._results.outcome import joined
from quorate.cli import main
from quorate.demo import Story
from viewing import model_of

pytest_plugins = ["pytester"]

COLOURS = {0: ("ok", "#2e8b57", 32), 3: ("unknown", "#b7791f", 33)}  # of a page, a notebook and a terminal
RED = ("violated", "#dc4437", 31)


@dataclass
class Want:
    verdict: str
    caveats: str = ""
    code: int = 0

    def __post_init__(self):
        self.ok, self.kinds = self.verdict == "ok", set(self.caveats.split())
        self.strict = self.code or (3 if self.caveats else 0)
        self.page, self.html, self.terminal = COLOURS.get(self.strict, RED)


OK, VIOLATED = Want("ok"), Want("violated", code=1)


def table(*rows):
    ids = ["+".join([want.verdict, *want.caveats.split()]) for want, _ in rows]
    return pytest.mark.parametrize(("want", "given"), rows, ids=ids)


# --- the front ends ---


def in_json(want, outcome):
    assert (outcome["verdict"], {one["kind"] for one in outcome["caveats"]}) == (want.verdict, want.kinds)
    assert (outcome["ok"], outcome["exit_code"], outcome["strict_exit_code"]) == (
        want.ok,
        want.code,
        want.strict,
    )
    clauses = [one["text"].partition("\n")[0] for one in outcome["caveats"]]
    assert len(set(clauses)) == len(clauses)
    assert bool(outcome["failure"]) == bool(want.strict)


def in_text(want, text):
    first = text.partition("\n")[0]
    plain = re.match(r"ok$|ok: |complete: (?!ok, but)|(\S+: )+ok \(", first)
    assert bool(plain) == (not want.strict), first
    assert want.ok or re.search(f"{want.verdict}|not complete", first), first


def in_asserts(want, result):
    assert {one.kind for one in result.caveats} == want.kinds
    if want.strict:
        with pytest.raises(AssertionError, match=f"^the verdict is {want.verdict}") as raised:
            result.assert_ok()
        assert str(result) in str(raised.value)
    else:
        result.assert_ok()
    assert bool(result) == want.ok


def in_python(want, result):
    in_json(want, json.loads(result.to_json())["outcome"])
    assert (result.verdict, result.ok) == (want.verdict, want.ok)
    in_asserts(want, result)
    in_text(want, str(result))
    if want.kinds <= {"fault-never-happened"}:  # as an earlier release has pickled it
        old = copy.copy(result)
        vars(old).update(
            outcome=None, report={k: v for k, v in vars(old).get("report", {}).items() if k != "outcome"}
        )
        assert (old.ok, old.caveats) == (result.ok, result.caveats)
    assert re.search("color:(#.{6})", result._repr_html_())[1] == want.html


def in_page(want, trace):
    model = model_of(trace.html(events=10))
    assert (model["colour"], model["ok"]) == (want.page, want.ok)
    in_text(want, model["headline"])


def in_lua(want, given, source):
    """`source` makes `result` from the data `given`."""
    done = run_lua(f"""
        local q = require "quorate"
        local given = require "quorate.core".json_decode [==[{json.dumps(given)}]==]
        {source}
        print(result.verdict, result.ok, (pcall(result.assert_ok, result)))
        for _, one in ipairs(result.caveats) do io.write(one.kind, " ") end
        print("\\n" .. tostring(result))""")
    fields, kinds, text = done.stdout.split("\n", 2)
    assert fields.split() == [want.verdict, json.dumps(want.ok), json.dumps(not want.strict)]
    assert set(kinds.split()) == want.kinds
    in_text(want, text)


@pytest.fixture
def in_shell(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.delenv("NO_COLOR", raising=False)

    def check(want, command, *words):
        code = main([command, "--json", *words])
        data = json.loads(capsys.readouterr().out)
        in_json(want, data["outcome"])
        assert (code, data.get("verdict", want.verdict)) == (want.code, want.verdict)
        monkeypatch.setattr("sys.stdout.isatty", lambda: True)
        assert main([command, "--strict", *words]) == want.strict
        text, told = capsys.readouterr()
        assert ("--strict" in told) == (want.strict != want.code)
        if command != "run":  # that prints only what its script prints
            assert text.startswith(f"\x1b[1;{want.terminal}m")
            in_text(want, re.sub("\x1b.*?m", "", text))

    return check


# --- the kinds of run ---

CLASSES = """
import quorate as q

class Silent(q.Node):
    def on_propose(self, value, ticket):
        self.reply(ticket)

class Agrees(q.Node):
    def on_propose(self, value, ticket):
        self.decide(ticket * 8 + self.id, value)
        self.reply(ticket)

class Dies(Agrees):
    def on_start(self):
        self.set_timer("t", 0.5)

    def on_timer(self, timer):
        assert self.id != 2

class Misses(Agrees):
    must_reach = {"far": lambda nodes: False}

class Shares(Agrees):
    seen = []

    def on_start(self):
        self.seen.append(self.id)
        self.place = len(self.seen)

class Waits(q.Node):
    def on_propose(self, value, ticket):
        pass

class Unsure(q.Node):
    judged_by = "atomic-commit"

    def on_propose(self, value, ticket):
        self.decide(ticket, value)  # without an outcome
        self.reply(ticket)
"""
EARLY = [{"do": "crash", "node": "leader", "at": 0}]
SPLIT = [{"do": "partition", "groups": [[1], [2, 3]], "at": 0}]
LOSSY = [{"do": "loss", "probability": 1e-9, "at": 0}]
pytestmark = pytest.mark.filterwarnings("ignore:.*(has no|never|leader|share it):UserWarning")


def protocol_of(name):
    """The protocol for a call, and for a command."""
    Path("classes.py").write_text(CLASSES)
    return (runpy.run_path("classes.py")[name], f"classes.py:{name}") if name.istitle() else (name, name)


SCRIPT = """
def run(cluster, protocol, plan=None, proposals=(1,), memory=0, **options):
    c = cluster(globals().get(protocol, protocol), nodes=3, **options)
    if plan:
        c.apply(q.Plan(plan))
    for node in proposals:
        c.propose_later(f"v{node}", node=node)
    if memory:
        c.load(clients=4, operations=100, keys=1)
    c.run(1)
    return c, c.check(memory=memory)
"""
LUA_SCRIPT = """
local c = q.cluster { protocol = given.protocol, nodes = 3, check = given.check, delay = given.delay,
   mode = given.mode }
if given.plan then c:apply(require "quorate.core".json_encode(given.plan)) end
for _, node in ipairs(given.proposals or { 1 }) do c:propose_later("v" .. node, { node = node }) end
if given.memory then c:load { clients = 4, operations = 100, keys = 1 } end
c:run(1)
local result = c:check { memory = given.memory }
"""
CHECKS = table(
    (OK, {"protocol": "raft", "plan": [{"do": "skew", "node": 1, "drift": 50000, "at": 0}]}),
    (OK, {"protocol": "floodset", "plan": [{**LOSSY[0], "probability": 0}]}),
    (Want("violated", "assumption-broken", 1), {"protocol": "floodset", "plan": SPLIT, "proposals": [1, 2]}),
    (Want("unknown", "history-unknown", 3), {"protocol": "raft", "memory": 1000}),
    (Want("unknown", "property-unknown", 3), {"protocol": "Unsure"}),
    (Want("unknown", "no-property", 3), {"protocol": "paxos", "check": False}),
    (Want("ok", "fault-never-happened"), {"protocol": "raft", "plan": EARLY}),
    (Want("ok", "fault-never-happened"), {"protocol": "floodset", "plan": [{**SPLIT[0], "at": 9}]}),
    (Want("unknown", "fault-impossible", 3), {"protocol": "2pc", "plan": EARLY}),
    (Want("unknown", "nothing-checked", 3), {"protocol": "paxos", "proposals": []}),
    (Want("ok", "assumption-broken"), {"protocol": "floodset", "plan": LOSSY}),
    (Want("ok", "assumption-broken"), {"protocol": "floodset", "delay": "200ms"}),
    (
        Want("unknown", "blocked nothing-checked", 3),
        {"protocol": "2pc", "plan": [{"do": "crash", "node": 1, "on": "receive:vote"}]},
    ),
    (
        Want("ok", "writes-lost"),
        {"protocol": "primary-backup", "mode": "async", "plan": [{**SPLIT[0], "on": "append"}]},
    ),
    (VIOLATED, {"protocol": "Dies"}),
    (OK, {"protocol": "Misses"}),
    (Want("unknown", "shared-variable", 3), {"protocol": "Shares"}),
)


@CHECKS
def test_a_check(want, given, in_shell, monkeypatch):
    Path("script.py").write_text(f"{CLASSES}{SCRIPT}\nc, result = run(q.Cluster, **{given})")
    made, verdict = runpy.run_path("script.py"), ffi.new("qrt_verdict *")
    with made["c"] as c:
        in_python(want, made["result"])
        in_page(want, c.trace)
        c._handle.call(lib.qrt_cluster_verdict, verdict)
        assert ffi.string(lib.qrt_verdict_name(verdict[0])).decode() == want.verdict
    for one in made["result"]:
        assert (f" {one.name} " in repr(made["result"])) == (one.verdict != "ok")
        in_asserts({"ok": OK, "violated": VIOLATED, "unknown": Want("unknown", code=3)}[one.verdict], one)
    in_shell(want, "run", "script.py")
    monkeypatch.setattr("quorate.demo.play", lambda *_: Story(made["result"], True, "", ""))
    assert main(["demo"]) == want.code  # it has no --strict
    if not given["protocol"].istitle():
        in_lua(want, given, LUA_SCRIPT)


@pytest.mark.slow(but=["True"])
@pytest.mark.parametrize("strict", [False, True])
def test_the_checks_in_pytest(strict, pytester, monkeypatch):
    rows = [row for row in CHECKS.args[1] if "memory" not in row[1]]  # the fixture has its own budget
    tests = [f"def test_{i}(cluster): run(cluster, **{given})" for i, (_, given) in enumerate(rows)]
    pytester.makepyfile("\n".join([CLASSES, SCRIPT, *tests]))
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    done = pytester.inline_run(
        "-pquorate.pytest_plugin", "-Walways", "--tb=no", *["--quorate-strict"] * strict
    )
    failed = {one.head_line for one in done.getfailures()}
    warned = {one.nodeid.rpartition(":")[2] for one in done.getcalls("pytest_warning_recorded")}
    for i, (want, given) in enumerate(rows):
        is_missed, is_empty = given["protocol"] == "Misses", want.kinds & {"nothing-checked", "no-property"}
        always = is_missed or not (want.ok or is_empty)
        assert (f"test_{i}" in failed) == bool(always or (strict and want.strict)), given
        assert (f"test_{i}" in failed | warned) == bool(want.strict or is_missed), given


def test_a_node_that_dies_under_a_named_workload():
    class Raises(q.Node):
        def on_request(self, request):
            raise ValueError

    with q.Cluster(Raises, nodes=1, workload="echo", time_limit=1) as c:
        c.load()
        assert c.check()["no-exception"].verdict == "violated"


@pytest.fixture
def script(tmp_path, monkeypatch, capsys):
    """Runs Python statements, or the same in Lua. Returns the exit code and the JSON."""

    def run(language, source, *flags):
        if language == "lua":
            for name, value in lua_environment().items():
                monkeypatch.setenv(name, value)
            source = re.sub(r"q:Cluster\((.*?)\)", r"q.cluster { protocol = \1 }", source.replace(".", ":"))
            source = re.sub(r"node=\d", r"{ \g<0> }", source)
            source = re.sub(r"q:(campaign|explore)\((.*)\)", r"q.\1 { \2 }", source)
            source = source.replace('["a"]', '{ "a" }').replace("q:History:", "q.history.")
        head = 'q = require "quorate"' if language == "lua" else "import quorate as q"
        (path := tmp_path / f"script.{language}").write_text(f"{head}\n{source}")
        with monkeypatch.context() as patch:
            patch.setattr("sys.stderr", sys.__stderr__)  # Lua needs a real file
            return main(["run", "--json", *flags, str(path)]), json.loads(capsys.readouterr().out)

    return run


DISAGREES = """
a = q.Cluster("floodset"); a.isolate(1); a.propose("x", node=1); a.propose("y", node=2)
a.check(); a.close()
"""


@pytest.mark.slow(but=["py"])
@pytest.mark.parametrize("language", ["py", "lua"])
def test_a_script_reports_its_last_check_or_else_its_hash(language, script):
    code, data = script(language, DISAGREES)
    assert (code, data["verdicts"]["agreement"]) == (1, "violated")
    code, unchecked = script(language, DISAGREES.replace("a.check(); ", ""))
    assert (code, unchecked["verdicts"], unchecked["hash"]) == (0, {}, data["hash"])


@pytest.mark.slow(but=["py"])
@pytest.mark.parametrize("language", ["py", "lua"])
def test_strict_reads_the_last_check_of_every_cluster(language, script):
    agrees = 'a = q.Cluster("paxos"); a.check(); a.propose("x"); a.check()'  # the first check has a caveat
    assert script(language, agrees, "--strict")[0] == script(language, DISAGREES + agrees)[0] == 0
    assert script(language, DISAGREES + agrees, "--strict")[0] == 1
    assert script(language, "", "--strict")[0] == 3


@pytest.mark.parametrize("language", ["py", "lua"])
@table(
    (OK, 'q.campaign(protocol="2pc", seeds=1, events=100)'),
    (VIOLATED, 'q.campaign(protocol="2pc", seeds=1, events=100, bug="refuse-after-yes")'),
    (VIOLATED, 'q.explore(protocol="2pc", nodes=2, proposals=["a"], crashes=1, eventually="decided")'),
    (VIOLATED, 'q.History.parse("[0 :invoke :read nil] [0 :ok :read 1]").check("cas-register")'),
)
def test_strict_reads_the_other_results_of_a_script(want, given, language, script):
    code, data = script(language, given, "--strict")
    in_json(want, data["outcome"])
    assert code == want.strict


@pytest.mark.parametrize("language", ["py", "lua"])
def test_a_script_fails_by_its_last_check_or_its_last_result(language, script):
    passes = 'q.campaign(protocol="2pc", seeds=1, events=100)\n'
    fails = passes.replace(")", ', bug="refuse-after-yes")')
    agrees = 'b = q.Cluster("paxos"); b.propose("x"); b.check()\n'
    codes = {"": 0, fails: 1, fails + passes: 0, agrees + fails: 1, DISAGREES + passes: 1}
    codes[agrees + fails + "b.check()"] = 0
    assert {source: script(language, source)[0] for source in codes} == codes


def flags(given):
    if "plan" in given:
        Path("plan.json").write_text(json.dumps(given["plan"]))
    named = {name: "plan.json" if name == "plan" else value for name, value in given.items()}
    return [f"--{name}={value}" for name, value in named.items() if name not in ("protocol", "proposals")]


BUGGY = {"protocol": "raft", "bug": "follower-commit-uncapped", "seeds": 1, "events": 100}
BRIEF = {"seeds": 2, "events": 100}


@table(
    (OK, {"protocol": "raft", **BRIEF}),
    (VIOLATED, BUGGY),
    (Want("stuck", code=1), {"protocol": "Waits", **BRIEF}),
    (Want("unknown", "property-unknown", 3), {"protocol": "Unsure", **BRIEF}),
    (Want("unknown", "never-reached", 3), {"protocol": "Misses", **BRIEF}),
    (Want("ok", "fault-never-happened"), {"protocol": "raft", "plan": EARLY, **BRIEF}),
    (Want("unknown", "fault-impossible", 3), {"protocol": "2pc", "plan": EARLY, **BRIEF}),
    (Want("unknown", "nothing-checked", 3), {"protocol": "Silent", **BRIEF}),
    (Want("ok", "assumption-broken"), {"protocol": "floodset", "plan": LOSSY, **BRIEF}),
    (Want("unknown", "shared-variable", 3), {"protocol": "Shares", **BRIEF}),
)
def test_a_campaign(want, given, in_shell):
    protocol, word = protocol_of(given["protocol"])
    plan = q.Plan(given["plan"]) if "plan" in given else None
    in_python(want, q.campaign(**{**given, "protocol": protocol, "plan": plan, "jobs": 1}))
    in_shell(want, "campaign", word, "--jobs=1", *flags(given))
    if protocol == word:
        in_lua(want, given, "local result = assert(q.campaign(given))")


@table(
    (OK, {"protocol": "2pc", "proposals": ["a"]}),
    (VIOLATED, {"protocol": "2pc", "nodes": 2, "proposals": ["a"], "crashes": 1, "eventually": "decided"}),
    (
        Want("unknown", "incomplete", 3),
        {"protocol": "paxos", "proposals": ["a", "b"], "timeouts": 2, "memory": 1 << 20},
    ),
    (Want("unknown", "property-unknown", 3), {"protocol": "Unsure", "proposals": ["a"]}),
    (Want("unknown", "never-reached", 3), {"protocol": "Misses", "proposals": ["a"]}),
    (Want("ok", "partly-checked"), {"protocol": "2pc", "proposals": ["a"], "depth": 7}),
    (Want("unknown", "nothing-checked", 3), {"protocol": "Silent", "proposals": ["a"]}),
)
def test_model_checking(want, given, in_shell):
    protocol, word = protocol_of(given["protocol"])
    in_python(want, q.explore(**{**given, "protocol": protocol}))
    in_shell(want, "explore", word, *given["proposals"], *flags(given))
    if protocol == word:
        in_lua(want, given, "local result = assert(q.explore(given))")


def test_a_violation_of_a_later_pass_is_that_of_the_whole_search(in_shell):
    result = q.explore(protocol_of("Agrees")[0], proposals=["a"], eventually={"never": lambda nodes: False})
    in_python(VIOLATED, result)
    assert not result.complete


def history(*operations):
    """Each operation is its function, its value and its end."""
    line = "{{:process 0 :type :{} :f :{} :value {}}}\n".format
    return "".join(line("invoke", f, value) + line(end, f, value) for f, value, end in operations)


WRITE = ("write", 1, "ok")


@table(
    (OK, (history(WRITE, ("read", 1, "ok")), 0)),
    (VIOLATED, (history(WRITE, ("read", 2, "ok")), 0)),
    (Want("unknown", "history-unknown", 3), (history(*[WRITE, ("read", 1, "ok")] * 50), 1)),
    (
        Want("unknown", "nothing-checked", 3),
        (history(("read", "nil", "ok")).replace("}", " :stale true}"), 0),
    ),
)
def test_a_history(want, given, in_shell):
    text, memory = given
    Path("h.edn").write_text(text)
    Path("fine.edn").write_text(history(WRITE, ("read", 1, "ok")))
    in_python(want, q.History.parse(text).check("cas-register", memory=memory))
    in_shell(want, "check", f"--memory={memory}", "h.edn")
    in_shell(want, "check", f"--memory={memory}", "h.edn", "fine.edn")
    in_lua(
        want, given, 'local result = q.history.parse(given[1]):check("cas-register", { memory = given[2] })'
    )


@table(
    (OK, ({"protocol": "raft", "events": 100}, [])),
    (VIOLATED, (BUGGY, [])),
    (Want("unknown", "property-unknown", 3), ({"protocol": "raft", "events": 100}, ["mine"])),
    (Want("ok", "fault-never-happened"), ({"protocol": "raft", "events": 100, "plan": EARLY}, [])),
    (Want("ok", "assumption-broken"), ({"protocol": "floodset", "events": 100, "plan": LOSSY}, [])),
)
def test_a_replay(want, given, in_shell):
    spec, violated = given
    run = json.loads(ffi.string(lib.qrt_campaign_run_file(json.dumps(spec).encode(), 1)))
    Path("run.json").write_text(json.dumps({**run, "violated": violated}))
    with q.replay("run.json") as c:
        c._handle.call(lib.qrt_cluster_verdict, ffi.new("qrt_verdict *"))
        in_json(want, c._handle.json(lib.qrt_cluster_report)["outcome"])
        in_python(want, c.check())
        in_page(want, c.trace)
    in_shell(want, "replay", "run.json")
    in_lua(want, [], 'local result = assert(q.replay "run.json"):check()')


@pytest.fixture(scope="module")
def capture(tmp_path_factory):
    folder = tmp_path_factory.mktemp("outcomes") / "capture"
    with live(folder, "inproc") as c:
        c.client().put("k", "v")
    return folder


@table(
    (OK, {}),
    (Want("differs", code=4), {"bug": "vote-before-sync"}),
    (Want("unknown", "incomplete", 3), {}),
)
def test_a_capture(want, given, capture, in_shell):
    shutil.copytree(capture, "capture")
    if "incomplete" in want.kinds:
        for file in Path("capture").glob("n1*"):
            shutil.rmtree(file) if file.is_dir() else file.unlink()
    result = q.replay("capture", **given)
    in_python(want, result)
    in_page(want, result.trace)
    in_shell(want, "replay", "capture", *flags(given))
    in_lua(want, given, 'local result = assert(q.replay("capture", given.bug))')


def test_a_capture_with_a_violation(in_shell):
    with PatientCluster("floodset", nodes=2, runtime="live", transport="inproc", capture="capture") as c:
        c.isolate(1)
        c.propose("a", node=1)
        c.propose("b", node=2)
    result = q.replay("capture")
    want = Want("violated", "assumption-broken" if "assumption" in result.report else "", 1)  # on a busy host
    in_python(want, result)
    in_shell(want, "replay", "capture")
    assert "agreement is violated" in str(result)


NODE = r"""
import os, sys
if sys.argv[1] == "removes":  # so much that the disk saves the names by itself
    os.posix_fallocate(os.open("data", os.O_RDWR | os.O_CREAT), 0, 2 << 30)
    os.unlink("data")
    os.open("next", os.O_CREAT)
for line in sys.stdin:
    message = eval(line)
    body = message["body"]
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    if "echo" in body and sys.argv[1] == "lies":
        body["echo"] = "no"
    if "echo" not in body or sys.argv[1] != "sleeps":
        answer = {"src": message["dest"], "dest": message["src"], "body": body}
        print(str(answer).replace("'", '"'), flush=True)
"""


@virtual
@pytest.mark.parametrize("seeds", [1, 2])
@table(
    (OK, ("echoes", {})),
    (VIOLATED, ("lies", {})),
    (Want("unknown", "history-unknown", 3), ("sleeps", {})),
    (Want("unknown", "fault-impossible", 3), ("echoes", {"plan": EARLY})),
    (Want("ok", "fault-never-happened"), ("echoes", {"plan": [{"do": "lose", "on": "send:gossip"}]})),
    (
        Want("ok", "not-modelled"),
        ("removes", {"plan": [{"do": "crash", "node": 1, "disk": "lost", "at": 0.5, "for": 0.1}]}),
    ),
)
def test_a_program(want, given, seeds, in_shell):
    Path("node.py").write_text(NODE)
    words = f"-w echo --node-count 1 --time-limit 1 --determinism skip --jobs 1 --seeds {seeds}".split()
    in_shell(
        want, "test", *words, *flags(given[1]), "--bin", PYTHON[0], "--", *PYTHON[1:], "node.py", given[0]
    )


@pytest.mark.usefixtures("recording")
def test_a_counterexample_that_the_simulator_does_not_repeat(in_shell):
    objections = [False]

    def fickle(nodes):
        return objections.pop() if objections else True

    result = q.explore(protocol_of("Agrees")[0], proposals=["a"], invariants=[fickle])
    in_python(Want("violated", "not-confirmed", 4), result)


def test_reads_that_succeed_count_as_exercised():
    calm = q.Plan().loss(0)
    assert q.campaign("raft", 1, events=100, plan=calm).sometimes["read-served"] == 1


@pytest.mark.slow
def test_a_grade_repeats_only_some_seeds(in_shell):
    assert q.grade(protocol_of("Agrees")[0], 3, events=100)["determinism"].seeds == 1


@pytest.mark.slow
def test_a_large_campaign():
    want = Want("ok", "never-exercised")
    in_python(want, q.campaign("bully", 1000, nodes=2, events=1, plan=q.Plan().crash(1, at=0), jobs=1))


@table((OK, "Agrees"), (VIOLATED, "Waits"), (Want("unknown", code=3), "Unsure"))
def test_a_grade(want, given, in_shell):
    in_asserts(want, q.grade(protocol_of(given)[0], 1, events=100))


@table((OK, ()), (VIOLATED, ("k",)))
def test_a_soak(want, given):
    with q.Cluster() as c:
        load = c.load(operations=2)
        result = q.Soak(c.check(), load, 1, (), 0, 1.0, (), lost=given)
    assert result.ok == want.ok
    in_asserts(want, result)


# --- the manual's tables ---


def test_each_caveat_has_the_effect_that_the_manual_says():
    page = (ROOT / "docs/guides/verdicts.md").read_text()
    failing = page.partition("\n## Caveats of an `ok`")[0]
    kinds = re.findall(r'X\(\w+, +"(.+?)"', (ROOT / "core/src/check/outcome.h").read_text())
    assert len(kinds) > 15
    for kind in kinds:
        row = re.search(f"\\n\\| `{kind}` \\| .*", page)[0]
        code = 4 if "exit code is 4" in row else 3 if row in failing else 0
        part = {"outcome": {"verdict": "ok", "caveats": [{"kind": kind, "text": "this\n  why"}]}}
        got, failed = joined([part]), joined([part, {"verdict": "violated"}])
        assert (got["ok"], got["exit_code"], got["strict_exit_code"]) == (not code, code, code or 3), kind
        assert got["headline"] == ("unknown: this" if code else "ok, but this")
        assert (failed["headline"], failed["ok"], failed["exit_code"]) == (
            "violated",
            False,
            4 if code == 4 else 1,
        )


# --- what makes a check fail ---


class Typo(q.StateMachine):
    def apply(self, index, command):
        return str(1 // len(command.strip()))

    def query(self, command):
        return self.stat


@pytest.mark.parametrize("read", [False, True])
def test_an_exception_of_a_machine_is_a_violation(read):
    with q.Cluster("raft", machine=Typo) as c:
        c.client().call("fine")
        assert c.check().ok
        with pytest.raises(q.QuorateError):
            c.client().call(" ", read=read, timeout=1)
        assert [one.name for one in c.check().violations] == ["no-exception"]


def test_a_logger_a_cache_and_data_of_the_script_are_not_shared_variables():
    logger, doubled, limits = logging.getLogger("outcomes"), functools.cache(lambda n: 2 * n), [1]

    class Reads(q.Node):
        def on_propose(self, value, ticket):
            logger.debug("%s of %s", doubled(ticket), limits[-1])
            self.decide(ticket * 8 + self.id, value)
            self.reply(ticket)

    with q.Cluster(Reads) as c:
        for limit in range(3):
            c.propose("a")
            limits.append(limit)
        c.check().assert_ok()


PENDING = """
import quorate as q

class Late(q.Node):
    judged_by = "reliable-broadcast"

    def on_propose(self, value, ticket):
        self.note_broadcast(value)
        self.note_delivery(value)
        self.value, self.ticks = value, 0
        self.set_timer("tick", 0.5)
        self.reply(ticket)

    def on_timer(self, name):
        self.ticks += 1
        self.set_timer("tick", 0.5)
        if self.ticks == 2 * int(self.value):
            self.send_all(self.value)

    def on_message(self, sender, message):
        self.note_delivery(message)

def test_in_time(cluster): cluster(Late).propose("9")
def test_too_late(cluster): cluster(Late).propose("30")
def test_settle(cluster): cluster(Late, settle=31).propose("30")
"""


def test_the_fixture_waits_for_pending_work_and_then_fails(pytester, monkeypatch):
    pytester.makepyfile(PENDING)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    done = pytester.inline_run("-pquorate.pytest_plugin", "--tb=no")
    assert [one.head_line for one in done.getfailures()] == ["test_too_late"]
