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

BATCH = 5  # protocols
BATCHES = [0, *(pytest.param(i, marks=pytest.mark.slow) for i in range(1, sized(12, 200)))]
VIEWS = range(8, 150)  # combinations of nodes; a protocol with fewer or more is skipped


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


@functools.cache
def unreduced(batch):
    """Each protocol of the batch, and a mutant whose invariant forbids one of its later combinations."""
    found = []
    for seed in itertools.count(1000 * batch):
        case = generate(seed)
        result, views = explore(case, partial_order=False, memory=2 << 20)
        if result.verdict == "unknown" or len(views) not in VIEWS:
            continue
        forbidden = random.Random(seed).choice(views[-len(views) // 3 :])
        mutant, _ = explore(case, forbidden, partial_order=False)
        found += [(case, "", answer(case, result), views), (case, forbidden, answer(case, mutant), None)]
        if len(found) == 2 * BATCH:
            return found


@pytest.mark.slow
@pytest.mark.parametrize("batch", BATCHES)
def test_verdicts_lengths_and_combinations_are_equal_in_python(batch):
    for case, forbidden, expected, views in unreduced(batch):
        result, seen = explore(case, forbidden)
        assert answer(case, result) == expected and "partial order: on" in result.text
        if result.complete:
            assert set(seen) == set(views), case["seed"]
        else:
            assert explore(case, forbidden, shortest=False)[0].confirmed, case["seed"]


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
    result, seen = explore(case | {"bounds": case["bounds"] | more}, partial_order=reduced)
    if result.ok:
        return set(seen), pairs, result.cut
    assert result.confirmed, f"seed {case['seed']}\n{result}"
    return feature == "grow" or len(result.steps)  # the length depends on the stage that finds it


@pytest.mark.slow
@pytest.mark.parametrize("batch", range(sized(12, 60)))
def test_other_features_give_equal_answers(batch):
    features = ("steps", "constraint", "register", "grow", "threads")
    for (case, *_), feature in zip(unreduced(batch)[::2], features, strict=True):
        assert observed(case, feature, True) == observed(case, feature, False), (case["seed"], feature)


def in_lua(value):
    if isinstance(value, dict):
        return "{" + ",".join(f"{name}={in_lua(one)}" for name, one in value.items()) + "}"
    return "{" + ",".join(map(in_lua, value)) + "}" if isinstance(value, list | tuple) else json.dumps(value)


@pytest.mark.slow
@pytest.mark.parametrize("batch", BATCHES)
def test_verdicts_and_lengths_are_equal_in_lua(batch):
    lines, answers = [f"local check = dofile [[{ROOT}/tests/python/support/automaton.lua]]"], []
    for case, forbidden, expected, _ in unreduced(batch):
        lines.append(f"check({in_lua(case)}, {in_lua(forbidden)})")
        answers += [expected, expected]
    assert run_lua("\n".join(lines)).stdout.splitlines() == answers
