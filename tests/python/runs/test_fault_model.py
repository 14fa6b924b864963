"""The simulator does what the manual says about faults, under generated plans and changes of members."""

import random
from itertools import pairwise

import pytest
import quorate as q
from sizes import sized

from .fault_model.case import EPOCH, MICROSECOND, Case, DisagreementError, UndecidedError, link_delay, ns
from .fault_model.compare import compare, explained
from .fault_model.generator import generate
from .fault_model.rules.model import judge
from .fault_model.simulator import message_size, play

BATCH = 25


@pytest.mark.parametrize("first", range(0, sized(200, 2500), BATCH))
def test_the_simulator_agrees_with_the_model(first):
    undecided = 0
    for case in map(generate, range(first, first + BATCH)):
        try:
            compare(case)
        except UndecidedError:
            undecided += 1
        except DisagreementError:
            pytest.fail(explained(case))
    assert undecided < BATCH / 3


@pytest.mark.parametrize(
    ("verb", "said", "done"),
    [
        ("delay", {"delay": 0.01}, {"delay": 0.010002}),
        ("slow", {"node": 2, "delay": 0.01}, {"node": 2, "delay": 0.02}),
        ("skew", {"node": 2, "offset": 1, "drift": 0}, {"node": 2, "offset": 1, "drift": 20}),
        ("crash", {"node": "minority"}, {"node": "majority"}),
        ("partition", {"shape": "halves"}, {"shape": "one"}),
        ("partition", {"shape": "ring"}, {"shape": "ring", "for_": 0.2}),
        ("cut", {"link": (1, 2)}, {"link": (1, 2), "one_way": True}),
        ("crash", {"node": 2, "at": 0.1, "for_": 0.1}, {"node": 2, "at": 0.1, "for_": 0.1, "disk": "wiped"}),
        ("pause", {"on": "timer"}, {"on": "timer", "nth": 2}),
    ],
)
def test_the_model_notices_a_slightly_different_fault(verb, said, done):
    said, done = (Case(1, 4, [(0, True, [(verb, given)])], 0.3) for given in (said, done))
    with pytest.raises(DisagreementError):
        judge(said, message_size(), play(done))


def test_they_agree_on_a_restart_in_the_instant_of_a_skew():
    """Generated plans seldom have one."""
    skew = ("skew", {"node": 2, "offset": 3, "drift": 0, "at": 0.2})
    steps = [("crash", {"node": 2, "at": 0.1}), skew, ("restart", {"node": 2, "at": 0.2})]
    compare(Case(1, 3, [(0, False, steps)], 0.4))


def test_they_agree_on_a_fault_that_lasts_no_time_and_then_finds_no_node():
    compare(generate(3000541))


def test_they_agree_that_a_link_from_any_node_ends_an_isolation():
    compare(generate(4016735))


def test_they_agree_on_a_cancel_between_two_triggers_of_one_handler():
    compare(generate(5006806))


def test_they_agree_that_a_relief_in_a_hogs_last_instant_resumes_the_node():
    compare(generate(5007029))


def test_a_hog_makes_a_node_later_and_later_until_it_is_relieved():
    """The manual does not say how it grows, so the model leaves this out."""
    steps = [("hog", {"node": 2, "within": 2}), ("relieve", {"node": 2, "at": 3})]
    events = play(Case(1, 2, [(0, False, steps)], 4)).events
    pings = [one for one in events if one.peer == 1]
    assert [one.wall for one in pings] == [one.wall for one in events if one[1:3] == (1, "tick")]
    assert not [one for one in events if one.node == 2 and ns(2) < one.time < ns(3)]
    late = {one.time: one.time - (one.wall - EPOCH) - link_delay(1, 2) for one in pings}
    growing = [by for time, by in late.items() if time < ns(2)]
    assert all(later > earlier - MICROSECOND for earlier, later in pairwise([0, *growing]))
    assert growing[-1] > growing[0] + MICROSECOND
    assert all(abs(by) < MICROSECOND for time, by in late.items() if time > ns(3.01))


# --- Changes of members, which a custom class does not have


def changed_cluster(draw, seed):
    """Raft after some changes of members, with a spare left."""
    c = q.Cluster("raft", nodes=draw.choice((3, 4, 5)), spares=3, seed=seed)
    c.wait_leader()
    for _ in range(draw.randrange(3)):
        c.promote(c.add())
    for _ in range(min(draw.randrange(3), len(c.members) - 3)):
        c.remove(draw.choice(list(c.members)))
    c.run(0.5)
    c.wait_leader()
    return c


def add(c):
    """The id of a new node, without waiting for a quorum."""
    new = max(c.nodes) + 1
    c.apply(q.Plan().at(0, "add"))
    return new


def traffic(c, seconds):
    """Runs, and returns each directed link that was used, with whether its messages arrived."""
    first = c.events
    c.run(seconds)
    trace, last = c.trace, (c.now - 0.05) * 1e9  # later ones may be under way
    columns = (trace.column(name)[first - trace.first :] for name in ("time", "kind", "node", "peer", "link"))
    events = [(time, trace.kinds[kind], *rest) for time, kind, *rest in zip(*columns, strict=True)]
    arrived = {message for _, kind, _, _, message in events if kind == "receive"}
    sent = [event[2:] for event in events if event[1] == "send" and event[0] < last]
    return {(sender, receiver, message in arrived) for sender, receiver, message in sent}


@pytest.mark.slow(but=["0", "11"])
@pytest.mark.parametrize("seed", range(sized(12, 120)))
def test_a_selector_chooses_among_the_members_and_stays_with_them(seed):
    draw = random.Random(seed)
    with changed_cluster(draw, seed) as c:
        members = set(c.members)
        sizes = {"random": 1, "minority": (len(members) - 1) // 2, "majority": len(members) // 2 + 1}
        verb, selector = draw.choice(("crash", "pause", "slow")), draw.choice([*sizes, "all"])
        getattr(c, verb)(selector, *[1] * (verb == "slow"))
        hit = {node for row in c.faults() for node in row["nodes"]}
        assert hit >= members if selector == "all" else (hit <= members and len(hit) == sizes[selector])
        add(c)
        for _, receiver, arrived in traffic(c, 0.8):
            assert arrived == (receiver not in hit), f"{verb} {selector} hit {hit}"
        assert {node for row in c.faults() if row["ongoing"] for node in row["nodes"]} == hit


@pytest.mark.slow(but=["0", "1", "2", "3"])
@pytest.mark.parametrize("seed", range(sized(16, 160)))
def test_a_partition_stays_with_its_nodes_when_a_node_is_added(seed):
    draw = random.Random(seed)
    with changed_cluster(draw, seed) as c:
        members, shape = set(c.members), ("one", "halves", "groups", "any")[seed % 4]
        alone = draw.choice(sorted(members))
        if shape == "any":
            c.cut((alone, "any"))
        elif shape == "groups":
            c.partition([alone], sorted(members - {alone}))
        else:
            c.partition(shape=shape)
        side = {alone}
        if shape in ("one", "halves"):
            side = members.intersection(c.faults()[0]["nodes"])
            assert min(len(side), len(members - side)) == (1 if shape == "one" else len(members) // 2)
        new = add(c)
        seen = {one for one in traffic(c, 1.5) if {*one[:2]} <= members | {new}}

        def explains(side):
            def works(a, b):
                return (a in side) == (b in side) and not (shape == "groups" and new in (a, b))

            return all(arrived == works(a, b) for a, b, arrived in seen)

        assert explains(side) or (shape == "halves" and explains(side | {new})), f"{side}: {sorted(seen)}"


@pytest.mark.parametrize("of", ["nodes", "links", "disks"])
def test_a_random_plan_fails_an_added_node(of):
    with q.Cluster("raft", nodes=3, spares=2, seed=1) as c:
        c.wait_leader()
        c.apply(q.Plan.random(mttf=2, mttr=0.05, of=of, distribution="fixed"))
        new = c.add()
        c.run(5)
        assert {node for row in c.faults() for node in row["nodes"]} == {1, 2, 3, new}
