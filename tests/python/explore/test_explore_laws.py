"""Laws between searches of small random protocols: to ask for more never hides a violation."""

import collections
import itertools
import random

import pytest
import quorate as q
from random_protocols import VALUES, Ruled, class_of, draw_case
from sizes import sized

MEMORY = 2 << 20  # a larger search is unknown, which no law speaks of
NEVER = {"never": (lambda nodes: False, lambda nodes: True)}
LARGER = [{"crashes": 1}, {"duplicates": 1}, {"timeouts": 2}, {"crashes": 1, "disk_loss": True}]
BOUNDS = {name for more in LARGER for name in more}
MORE = [{"leads_to": NEVER}, {"deadlock": True}, {"invariants": [lambda nodes: len(nodes) < 9]}]


def verdict_of(kind, **bounds):
    result = q.explore(kind, proposals=["a"], jobs=1, memory=MEMORY, **bounds)
    assert result.verdict != "violated" or result.confirmed, f"{kind.case}\n{bounds}\n{result}"
    return "complete" if result.ok and result.complete else result.verdict


def avoiding(r):
    """A goal that is false while some node has or recovers a certain value, or has heard a text twice."""
    value = r.randrange(VALUES)
    is_bad = r.choice(
        [lambda n: n.value == value, lambda n: n.disk == value, lambda n: 2 in n.heard.values()]
    )
    return {"goal": lambda nodes: not any(map(is_bad, nodes.values()))}


def check_more(seed):
    """Counts the violations that a search with more had to find too."""
    r, case = random.Random(seed), draw_case(seed, splits=seed % 2 == 0)._replace(recovers=True, budget=1)
    kind, kept = class_of(case._replace(duplicates=0)), collections.Counter()
    least = {"nodes": case.nodes, "anywhere": False, "timeouts": 1, "duplicates": 0}
    least["eventually"] = avoiding(r)
    bounds = [least, *({**least, **more} for more in LARGER)]
    verdicts = [verdict_of(kind, **one) for one in bounds]
    for (small, first), (large, second) in itertools.permutations(zip(bounds, verdicts, strict=True), 2):
        if first == "violated" and all(
            name in large and small[name] <= large[name] for name in BOUNDS & {*small}
        ):
            assert second != "complete", f"{case}\n{small}\n{large}"
            kept["bound"] += 1
    for one in (one for one, verdict in zip(bounds, verdicts, strict=True) if verdict == "violated"):
        for more in MORE:
            assert verdict_of(kind, **one, **more) != "complete", f"{case}\n{one}\n{more}"
            kept["property"] += 1
    for more, verdict in zip(LARGER, verdicts[1:], strict=True):
        kept[",".join(more)] += (verdicts[0], verdict) == ("complete", "violated")
    return kept


@pytest.mark.slow
def test_a_larger_bound_or_another_property_hides_no_violation():
    kept = sum(map(check_more, range(1, sized(20, 300))), collections.Counter())
    assert min(kept[one] for one in ("bound", "property", "crashes", "duplicates", "crashes,disk_loss")), kept


class Replica(Ruled):
    """Reports whether it has heard of anything, but may overlook one sender."""

    judged_by, symmetric = "convergence", True
    deaf, was_asked = None, False

    def follow(self, event, sender=0):
        super().follow(event, sender)
        self.was_asked = self.was_asked or event == "proposal"
        self.note_replica(self.was_asked or bool(self.senders - {self.deaf}))


def check_symmetry(seed):
    r, case = random.Random(seed), draw_case(seed)
    if not case.symmetric:
        return "not symmetric"
    named = {"case": case._replace(budget=1, duplicates=0), "deaf": r.choice([None, 1, case.nodes])}
    kind = type("Replica", (Replica,), {**named, "fault_model": {"links": case.links}})
    bounds = {"nodes": case.nodes, "crashes": r.choice([0, 0, 1]), "duplicates": 0, "timeouts": "any"}
    plain = verdict_of(kind, **bounds, symmetry=False)
    try:
        reduced = verdict_of(kind, **bounds)
    except q.UnsupportedError as error:
        assert kind.deaf and "symmetry" in str(error), f"{case}\n{error}"
        return "refused"
    assert plain in (reduced, "unknown"), case
    return plain


@pytest.mark.slow
def test_symmetry_changes_no_verdict():
    outcomes = collections.Counter(map(check_symmetry, range(1, sized(400, 4000))))
    assert min(outcomes[one] for one in ("complete", "violated", "refused")) >= 3, outcomes


class Owing(Ruled):
    """After a proposal, n1 differs from the others until it has heard from itself, and perhaps from n2."""

    judged_by, ticks, was_asked = "convergence", False, False

    def follow(self, event, sender=0):
        if event in ("format", "restart") and self.ticks:
            self.set_timer("tick", 1)
        if event == "proposal":
            self.send(1, "x")
            self.was_asked = True
        super().follow(event, sender)
        needed = {1} if self.case.seed % 2 else {1, *self.peers[: self.value]}
        self.note_replica(self.was_asked and not needed <= self.senders)

    def on_timer(self, name):
        self.set_timer("tick", 1) if name == "tick" else super().on_timer(name)


def check_rest(seed):
    case = draw_case(seed)._replace(budget=1)
    if "reliable" in case.links or case.nodes > 2:
        return "other links"
    kind = type("Owing", (Owing,), {"case": case, "fault_model": {"links": case.links}})
    bounds = {"nodes": 2, "anywhere": False, "crashes": case.crashes, "timeouts": "any"}
    bounds["duplicates"] = case.duplicates
    verdicts = {verdict_of(kind, **bounds, partial_order=reduced) for reduced in (True, False)}
    verdicts |= {verdict_of(type("Owing", (kind,), {"ticks": True}), **bounds)}
    assert not verdicts >= {"complete", "violated"}, case
    return min(verdicts)


@pytest.mark.slow
def test_states_at_rest_and_fair_runs_agree_on_messages_of_a_node_to_itself():
    """A timer that never stops leaves no state at rest, so only the search of fair runs judges."""
    outcomes = collections.Counter(map(check_rest, range(1, sized(80, 800))))
    assert min(outcomes["complete"], outcomes["violated"]) >= 5, outcomes
