"""Each class of the textbook works at real settings, and a dropped rule gives a verdict."""

import subprocess

import pytest
import quorate as q
from dropped_rules import DROPPED
from lua_support import lua_environment
from quorate import textbook
from quorate.textbook import Paxos, Pbft, Raft, Swim, TwoPhaseCommit
from sizes import sized

CLASSES = [Raft, Paxos, TwoPhaseCommit, *textbook.MISTAKES]
LOSSY = [kind for kind in CLASSES if "reliable" not in kind.fault_model.get("links", "")]
USUAL = 3  # seconds of load
SEEDS = sized(4, 100)


def sends(c):
    return sum(one.sent for one in c.status().nodes)


def period(c, kind):
    """Runs for the usual time. Returns how many operations have succeeded, and the messages of the nodes."""
    before = sends(c)
    if kind in (Swim, Pbft):  # they take no proposals
        c.run(USUAL)
        done = c.node(1).periods if kind is Swim else max(c.node(n).executed for n in c.nodes)
        return done, sends(c) - before
    return c.load(duration=USUAL, clients=4, rate=20, value_size=4000).ok, sends(c) - before


@pytest.mark.slow(but=["Raft-True"])
@pytest.mark.parametrize(
    ("kind", "lossy"),
    [
        pytest.param(kind, lossy, id=f"{kind.__name__}-{lossy}")
        for lossy, kinds in ((False, CLASSES), (True, LOSSY))
        for kind in kinds
    ],
)
def test_it_passes_and_makes_progress_on_a_wan_for_a_long_time(kind, lossy):
    options = {"nodes": 4, "time_limit": 10 * USUAL} if kind is Pbft else {"nodes": 3}
    with q.Cluster(kind, seed=1, profile="wan", **options) as c:
        if lossy and kind is not textbook.AlternatingBit:  # a late copy would break the order of its links
            c.duplicate(0.05)
        if lossy:
            c.loss(0.05)
        done, sent = zip(*(period(c, kind) for _ in range(10)), strict=True)
        if kind in (Swim, Pbft):  # their counts are totals
            done = [now - before for before, now in zip((0, *done), done, strict=False)]
        assert min(done) >= 5, done
        assert max(sent[5:]) < 2 * max(sent[:5]), sent
        c.heal()
        c.run(25)
        c.check().assert_ok()


@pytest.mark.parametrize("kind", [kind for kind in CLASSES if kind not in (Swim, Pbft)])
def test_it_takes_the_largest_values(kind):
    size = 256 * 1024 - (100 if kind is TwoPhaseCommit else 0)
    with q.Cluster(kind, nodes=3, seed=1, profile="wan") as c:
        if kind is Raft:
            c.crash(c.wait_leader() % 3 + 1, for_=1)
        for letter in "abcd":
            c.propose(letter * size)
        c.run(5)
        c.check().assert_ok()
        assert kind is not Raft or [len(c.log(node)) for node in c.nodes] == [4, 4, 4]


def test_raft_catches_up_on_a_slow_link():
    with q.Cluster(Raft, seed=1) as c:
        behind = c.wait_leader() % 3 + 1
        c.crash(behind)
        c.propose_many(["x" * 1000] * 100)
        c.bandwidth(250_000)
        c.restart(behind)
        c.run(3)
        assert len(c.log(behind)) == 100


def test_paxos_backs_off_until_slow_links_answer():
    with q.Cluster(Paxos, seed=1, delay="400ms") as c:
        assert c.propose("a", timeout=120).answer == b"a"


RULES = [
    pytest.param(paper, rule.strip("`"), id=f"{paper.__name__}-{rule.strip('`')}")
    for paper, rules in DROPPED.items()
    for rule in rules
    if "durable" not in rule
]


@pytest.mark.slow(but=["Raft-has_entry", "Paxos-is_current"])
@pytest.mark.parametrize(("paper", "rule"), RULES)
def test_a_rule_that_returns_true_gives_a_verdict_and_no_exception(paper, rule):
    found = q.campaign(type("Variant", (paper,), {rule: lambda *_: True}), seeds=SEEDS, jobs=1)
    assert not found.properties["no-exception"], found
    source = f"""
    local q, paper = require "quorate", require("quorate.textbook").{paper.__name__}
    local Variant = setmetatable({{ {rule} = function() return true end }}, {{ __index = paper }})
    local found = q.campaign {{ protocol = Variant, seeds = {SEEDS}, jobs = 1 }}
    print(found.properties["no-exception"] == 0 and found.verdict or found)
    """
    said = subprocess.run(
        ["lua5.4", "-e", source], env=lua_environment(), capture_output=True, text=True, check=True
    )
    assert said.stdout.strip() == found.verdict


@pytest.mark.parametrize(
    ("paper", "old", "new"),
    [
        (Raft, "heartbeat", "heartbeat_interval"),
        (TwoPhaseCommit, "timeout", "vote_timeout"),
        (Pbft, "timeout", "election_timeout"),
    ],
)
def test_the_earlier_name_of_a_setting_is_an_error(paper, old, new):
    assert hasattr(paper, new)
    with pytest.raises(q.WrongTypeError, match=f"sets {old}, which the textbook's class calls {new}"):
        q.Cluster(type("Variant", (paper,), {old: 0.2}), nodes=4)
