"""Each rule in the tables of docs/guides/change.md is needed: its loss does the harm named there."""

import re

import pytest
import quorate as q
from checkout import ROOT
from dropped_rules import DROPPED, without
from quorate.textbook import Paxos, Raft, TwoPhaseCommit

GUIDE = (ROOT / "docs/guides/change.md").read_text("utf-8")
SECTIONS = dict(zip((Raft, Paxos, TwoPhaseCommit), GUIDE.split("\n### ")[1:], strict=True))
ROWS = [
    (paper, rule, harm, bool(by_hand))
    for paper, text in SECTIONS.items()
    for rule, harm, by_hand in re.findall(r"^\| (`.*?) \|.*\| `([\w-]+)`(, with .*)? \|$", text, re.M)
]


def test_the_tables_have_the_rules_that_are_dropped():
    assert [row[:2] for row in ROWS] == [(paper, rule) for paper, rules in DROPPED.items() for rule in rules]
    assert {row[:2] for row in ROWS if row[3]} == set(SCHEDULES)


@pytest.mark.slow(but=["Raft-is_up_to_date", "Paxos-choose", "TwoPhaseCommit-on_vote"])
@pytest.mark.parametrize(
    ("paper", "rule", "harm"),
    [pytest.param(*row[:3], id=f"{row[0].__name__}-{row[1].split('`')[1]}") for row in ROWS if not row[3]],
)
def test_a_campaign_shows_the_harm(paper, rule, harm):
    kind, first = without(paper, rule), 1
    while first <= 200:
        result = q.campaign(kind, seeds=range(first, 201), fail_fast=True, jobs=1)
        if result.ok or result.properties[harm]:
            break
        first += result.seeds
    assert result.properties[harm], result


def newest(c, kind, sender, receiver):
    alike = [m for m in c.under_way() if (m["says"], m["from"], m["to"]) == (kind, sender, receiver)]
    return max(alike, key=lambda m: m["message"])


def ask(c, kind, answer, sender, *receivers):
    """Delivers the newest request to each receiver, and its answer."""
    for receiver in receivers:
        c.deliver(newest(c, kind, sender, receiver))
        c.deliver(newest(c, answer, receiver, sender))


def elect(c, node, *voters):
    """The first try may be in a term in which they have voted."""
    for _ in range(2):
        if c.node(node).role != "leader":
            c.expire(node, "election")
            ask(c, "request_vote", "vote", node, *voters)


def an_answer_of_an_old_term(kind):
    """n2 has acknowledged index 2 in term 1. That answer reaches n1 when it leads again, with another log."""
    c = q.Cluster(kind, nodes=5)
    c.hold()
    elect(c, 1, 2, 3)
    c.propose_later("x", node=1)
    c.propose_later("y", node=1)
    c.run(0.01)
    ask(c, "append", "appended", 1, 2)
    c.deliver(newest(c, "append", 1, 2))
    late = newest(c, "appended", 2, 1)
    elect(c, 3, 4, 5)
    c.propose_later("z", node=3)
    c.run(0.01)
    c.deliver(newest(c, "append", 3, 1))
    elect(c, 1, 4, 5)
    c.propose_later("w", node=1)
    c.run(0.01)
    ask(c, "append", "appended", 1, 4, 4)
    c.deliver(late)
    c.deliver(newest(c, "request_vote", 1, 3))
    elect(c, 3, 2, 5)
    return c.check()


def an_old_ballot_after_a_newer_one(kind):
    """n3 accepts the ballot of n2 without having promised it, and then hears of the older one of n1."""
    c = q.Cluster(kind, nodes=3)
    c.hold()
    c.propose_later("a", node=1)
    c.run(0.01)
    c.deliver(newest(c, "prepare", 1, 2))
    late = newest(c, "promise", 2, 1)
    c.propose_later("b", node=2)
    c.run(0.01)
    ask(c, "prepare", "promise", 2, 1)
    ask(c, "accept", "accepted", 2, 3)
    c.deliver(late)
    c.deliver(newest(c, "accept", 1, 3))
    c.expire(1, "retry")
    ask(c, "prepare", "promise", 1, 3)
    ask(c, "accept", "accepted", 1, 3)
    return c.check()


@pytest.mark.slow
def test_the_search_in_the_table_shows_the_harm():
    (call,) = re.findall(r", with `(q\.explore.*)` \|$", GUIDE, re.M)
    result = eval(call, {"q": q, "Variant": without(Paxos, "`on_accept`")})
    assert result.properties["agreement"] == "violated" and result.confirmed


SCHEDULES = {
    (Raft, "`on_appended`"): an_answer_of_an_old_term,
    (Paxos, "`on_accept`"): an_old_ballot_after_a_newer_one,
}


@pytest.mark.parametrize(("paper", "rule", "harm"), [row[:3] for row in ROWS if row[3]])
def test_a_schedule_shows_the_harm(paper, rule, harm):
    SCHEDULES[paper, rule](paper).assert_ok()
    assert SCHEDULES[paper, rule](without(paper, rule))[harm].verdict == "violated"
