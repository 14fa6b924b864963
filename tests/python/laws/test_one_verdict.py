"""All tools give one run one verdict, and all tools that make runs agree about a bug that every run has."""

from __future__ import annotations

import json
import random
import runpy
from pathlib import Path

import pytest
import quorate as q
from quorate._bridge.ffi import ffi, lib
from quorate.cli import main
from viewing import model_of

pytest_plugins = ["pytester"]
pytestmark = pytest.mark.filterwarnings("ignore:.*all nodes share it")

SOURCE = """
import quorate as q

def true_or_nothing(nodes):
    assert nodes
    if not any(node.asked for node in nodes.values()):
        return True

class Own(q.Node):
    fault_model, asked, seen = {{"crashes": "0"}}, False, []
    invariants = [{invariants}]

    def on_propose(self, value, ticket):
        self.asked = True
        {decides}
        self.reply(ticket)
        {then}

    def on_message(self, sender, message):
        self.heard = len(self.seen)
"""
READS = "self.seen.append(1); self.send_all(len(self.seen))"
PARTS = {  # each choice with its verdict
    "invariants": {"": "ok", "lambda nodes: True": "ok", "true_or_nothing": "violated"},
    "decides": {"self.decide(ticket * 8 + self.id, value)": "ok", "pass": "ok"},
    "then": {"pass": "ok", "[][0]": "violated", "self.seen.append(1)": "ok", READS: "unknown"},
}
CASES = [
    {"invariants": invariants, "decides": decides, "then": then}
    for invariants in PARTS["invariants"]
    for decides in PARTS["decides"]
    for then in PARTS["then"]
]
SCRIPT = """
def run(cluster):
    c = cluster(Own, nodes=2)
    c.propose_later("a", node=1)
    c.run(1)
    return c
"""
CODES = {"ok": 0, "violated": 1, "unknown": 3}


@pytest.fixture(autouse=True)
def _in_a_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def is_empty(case):
    return not case["invariants"] and case["decides"] == "pass"


def verdict_of(case):
    found = [PARTS[name][choice] for name, choice in case.items()] + ["unknown"] * is_empty(case)
    return max(found, key=["ok", "unknown", "violated"].index)


def by_cluster(c):
    """The verdicts of Python, the page and the C API."""
    result, verdict = c.check(), ffi.new("qrt_verdict *")
    c._handle.call(lib.qrt_cluster_verdict, verdict)
    assert bool(result) == result.ok == (result.verdict == "ok") == model_of(c.trace.html(events=10))["ok"]
    return {result.verdict, ffi.string(lib.qrt_verdict_name(verdict[0])).decode()}


@pytest.mark.parametrize("case", CASES, ids=lambda case: "|".join(case.values()))
def test_tools_agree_about_a_bug_that_every_run_has(case):
    Path("own.py").write_text(SOURCE.format(**case) + SCRIPT)
    Path("script.py").write_text(SOURCE.format(**case) + SCRIPT + "run(q.Cluster).check()")
    made, want = runpy.run_path("own.py"), verdict_of(case)
    with made["run"](q.Cluster) as c:
        assert by_cluster(c) == {want}
    assert main(["run", "script.py"]) == CODES[want]
    campaign = q.campaign(made["Own"], 2, nodes=2, events=50, jobs=1)
    assert (campaign.verdict, bool(campaign)) == (want, want == "ok")
    assert main(["campaign", "own.py", "--seeds=2", "--nodes=2", "--events=50", "--jobs=1"]) == CODES[want]
    if "seen" not in case["then"]:  # the model checker refuses that
        searched = q.explore(made["Own"], nodes=2, proposals=["a"], jobs=1)
        assert (searched.verdict, bool(searched)) == (want, want == "ok")


def test_the_fixture_agrees_unless_nothing_was_checked(pytester, monkeypatch):
    test = "def test_it(cluster): run(cluster)"
    pytester.makepyfile(**{f"test_{i}": SOURCE.format(**one) + SCRIPT + test for i, one in enumerate(CASES)})
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    done = pytester.inline_run("-pquorate.pytest_plugin", "-Wignore", "--tb=no")
    passes = [
        verdict_of(one) == "ok" or (is_empty(one) and PARTS["then"][one["then"]] == "ok") for one in CASES
    ]
    failed = {one.nodeid.partition(".")[0] for one in done.getfailures()}
    assert failed == {f"test_{i}" for i, passed in enumerate(passes) if not passed}


@pytest.mark.parametrize("number", range(24))
def test_a_seed_of_a_campaign_has_one_verdict(number):
    choose = random.Random(number)
    protocol = choose.choice(["raft", "paxos", "2pc", "primary-backup", "floodset", "bully"])
    spec = {"protocol": protocol, "events": choose.choice([1, 300])}
    if number % 2 and (bugs := [bug["name"] for bug in q.bugs(protocol)]):
        spec["bug"] = choose.choice(bugs)
    campaign = q.campaign(**spec, seeds=range(number, number + 1), jobs=1)
    Path("run.json").write_bytes(ffi.string(lib.qrt_campaign_run_file(json.dumps(spec).encode(), number)))
    with q.replay("run.json") as c:
        found = by_cluster(c)
    assert found == ({"violated", "stuck"} if campaign.verdict == "stuck" else {campaign.verdict})
    assert main(["replay", "run.json"]) == campaign._outcome()["exit_code"]


def test_a_shared_variable_that_returns_to_its_first_value_is_noticed():
    class Lock(q.Node):
        judged_by = ""
        invariants = (lambda nodes: len(nodes) > 0,)
        busy = []  # noqa: RUF012 - the mistake under test

        def on_propose(self, value, ticket):
            self.busy.append(ticket)
            self.send_all("entered")
            self.set_timer("leave", 0.01)

        def on_message(self, sender, message):
            self.has_waited = bool(self.busy)

        def on_timer(self, name):
            self.reply(self.busy.pop())

    c = q.Cluster(Lock)
    with pytest.warns(UserWarning, match="Lock.busy"):
        c.propose("a", node=1)
        result = c.check()
    assert not Lock.busy and result.verdict == "unknown"
