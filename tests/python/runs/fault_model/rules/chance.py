"""Steps whose times are random.

A step's random choices do not depend on other faults. So a run of its plan alone tells its times, which must
fit their distribution. The model then expects these times amid the other faults.
"""

from itertools import combinations, pairwise
from math import inf, sqrt

from ..case import DisagreementError, has_random_times, ns

UNSEEN_END = ns(1000)  # after the run, but an end
ROUNDS = 10  # of a step in a campaign
# At most the standard deviation over the mean. The manual's shapes give those of weibull and lognormal.
VARIATION = {"fixed": 0, "uniform": 0.58, "exponential": 1, "lognormal": 1.32, "weibull": 1.47}


def steps_of(verb, given, nodes, rows):
    """The verb, arguments and random times of each step that a step of a case stands for.

    `rows` are those of the run alone. The times are pairs of a beginning and an end, or None.
    """
    if verb != "random":
        return [(verb, given, times_of(given, rows) if has_random_times(verb, given) else None)]
    if given["of"] == "links":
        loss = {"probability": 1, "both": True}
        steps = [("loss", loss | {"link": link}, link) for link in combinations(nodes, 2)]
    else:
        disk = {"disk": "wiped"} if given["of"] == "disks" else {}
        steps = [("crash", disk | {"node": node}, (node,)) for node in nodes]
    return [(*step, times_of(given, [row for row in rows if row.hit == hit])) for *step, hit in steps]


def distribution(given):
    return given["distribution"] if "mttf" in given else next(iter(given["every"]))


def times_of(given, rows):
    times = [(row.start, row.end) for row in rows]
    gaps = [begin - end for (_, end), (begin, _) in pairwise([(0, 0), *times])]
    lengths = {end - begin for begin, end in times if end != inf}
    match distribution(given):
        case "uniform":
            low, high = map(ns, given["every"]["uniform"])
            fits = all(low <= gap <= high for gap in gaps)
        case "fixed":  # the manual does not say when the first failure comes
            fits = set(gaps[1:]) <= {ns(given["mttf"])} and lengths <= {ns(given["mttr"])}
        case _:
            fits = all(gap > 0 for gap in gaps)
    if not fits or ("for_" in given and lengths - {ns(given["for_"])}):
        raise DisagreementError(0, f"the times {times} do not fit {given}")
    return [(begin, min(end, UNSEEN_END)) for begin, end in times]


def judge_campaign(given, firings, runs):
    """In a campaign, a step with random times stops after about ten occurrences.

    By the renewal theorem, their number has a variance of about ROUNDS times the squared variation. Its mean
    is off by at most one plus that square (Lorden 1970). Five standard errors come on top.
    """
    variation = VARIATION[distribution(given)]
    if abs(firings / runs - ROUNDS) > 1 + variation**2 + 5 * variation * sqrt(ROUNDS / runs):
        raise DisagreementError(0, f"in a campaign, a step of {given} occurs {firings / runs:g} times")
