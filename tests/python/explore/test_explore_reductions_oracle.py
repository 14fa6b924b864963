"""The reductions of custom protocols change no answer. The oracle is the search without them."""

import functools
import itertools
import json
import random

import pytest
import quorate as q
from automata import class_of, generate, view_of
from checkout import ROOT
from lua_support import run_lua
from sizes import sized

pytestmark = pytest.mark.usefixtures("recording")

BATCH = 5  # protocols
BATCHES = [0, *(pytest.param(i, marks=pytest.mark.slow) for i in range(1, sized(12, 200)))]
VIEWS = range(8, 150)  # combinations of nodes; a protocol with fewer or more is skipped
LINKS = pytest.mark.parametrize("links", ["any", "fifo"])


def explore(case, forbidden="", **more):
    """The result, and the combinations of nodes that the invariant has seen, in that order."""
    seen, symmetric = {}, case["symmetric"]

    def avoids(nodes):
        seen[view := view_of(nodes, symmetric)] = True
        return view != forbidden

    return q.explore(class_of(case), invariants=[avoids], **case["bounds"] | more), list(seen)


def answer(case, result):
    assert result.complete or result.confirmed, f"seed {case['seed']}\n{result}"
    return f"{case['seed']} {result.verdict} {len(result.steps)}"


def without_losses(result):
    return sum("never receives" not in step["says"] for step in result.steps)


def assert_same_answer(case, reduced, plain):
    """On FIFO links, the reduced search may trade steps for losses."""
    assert answer(case, reduced).split()[:2] == answer(case, plain).split()[:2]
    assert without_losses(reduced) <= without_losses(plain), case["seed"]
    assert len(reduced.steps) >= len(plain.steps), case["seed"]
    assert "partial order: on" in reduced.text and "partial order: off" in plain.text


@functools.cache
def unreduced(batch, links):
    """Each protocol of the batch, and a mutant whose invariant forbids one of its later combinations."""
    found = []
    for seed in itertools.count(1000 * batch):
        case = generate(seed, links)
        result, views = explore(case, partial_order=False, memory=2 << 20)
        if result.verdict == "unknown" or len(views) not in VIEWS:
            continue
        forbidden = random.Random(seed).choice(views[-len(views) // 3 :])
        mutant, _ = explore(case, forbidden, partial_order=False)
        found += [(case, "", result, views), (case, forbidden, mutant, None)]
        if len(found) == 2 * BATCH:
            return found


@pytest.mark.slow
@LINKS
@pytest.mark.parametrize("batch", BATCHES)
def test_verdicts_lengths_and_combinations_are_equal_in_python(batch, links):
    for case, forbidden, plain, views in unreduced(batch, links):
        result, seen = explore(case, forbidden)
        assert_same_answer(case, result, plain)
        if not result.complete:
            assert explore(case, forbidden, shortest=False)[0].confirmed, case["seed"]
        elif not forbidden:  # else only a repeated or reordered message of a node to itself led there
            assert set(seen) == set(views), case["seed"]


def observed(case, feature, reduced):
    """The answer, and all that the specification has seen, with one more feature of the model checker."""
    pairs, symmetric = set(), case["symmetric"]

    def step(before, after):
        pairs.add((view_of(before, symmetric), view_of(after, symmetric)))
        return True

    more = {
        "steps": {"steps": [step]},
        "constraint": {"constraint": lambda nodes: sum(node.phase for node in nodes.values()) < 4},
        "register": {"proposals": [], "clients": [["write a", "read"]]},
        "grow": {"grow": True, "seconds": 1e5},
        "threads": {"jobs": 2},
    }[feature]
    fifo = "links" in case["bounds"]
    limit = {"memory": 4 << 20} if fifo and not reduced else {}  # more requests may fill a link without end
    result, seen = explore(case | {"bounds": case["bounds"] | more}, partial_order=reduced, **limit)
    if limit and not result.confirmed and "`memory`" in result.text:
        return None
    if result.ok:
        return set(seen), pairs, result.cut
    assert result.confirmed, f"seed {case['seed']}\n{result}"
    return ["violated", feature == "grow" or fifo or len(result.steps)]  # stages and losses change lengths


@pytest.mark.slow
@LINKS
@pytest.mark.parametrize("batch", range(sized(12, 60)))
def test_other_features_give_equal_answers(batch, links):
    features = ("steps", "constraint", "register", "grow", "threads")
    cases = zip((case for case, *_ in unreduced(batch, links)[::2]), features, strict=True)
    ended = [(case, feature, plain) for case, feature in cases if (plain := observed(case, feature, False))]
    assert len(ended) >= (3 if links == "fifo" else len(features))
    for case, feature, plain in ended:
        assert observed(case, feature, True) == plain, (case["seed"], feature)


def in_lua(value):
    if isinstance(value, dict):
        return "{" + ",".join(f"{name}={in_lua(one)}" for name, one in value.items()) + "}"
    return "{" + ",".join(map(in_lua, value)) + "}" if isinstance(value, list | tuple) else json.dumps(value)


@pytest.mark.slow
@LINKS
@pytest.mark.parametrize("batch", BATCHES)
def test_verdicts_and_lengths_are_equal_in_lua(batch, links):
    lines, answers = [f"local check = dofile [[{ROOT}/tests/python/support/automaton.lua]]"], []
    for case, forbidden, plain, _ in unreduced(batch, links):
        lines.append(f"check({in_lua(case)}, {in_lua(forbidden)})")
        answers += [answer(case, plain), answer(case, explore(case, forbidden)[0])]
    assert run_lua("\n".join(lines)).stdout.splitlines() == answers
