"""Lets the model judge a run of the simulator, and shrinks a case in which they disagree."""

import quorate as q

from .case import RANDOM, ROLES, DisagreementError, UndecidedError
from .rules.model import judge
from .simulator import message_size, play


def compare(case):
    """Raises DisagreementError, or UndecidedError."""
    events, rows = play(case)
    judge(case, message_size(), events, rows)
    steps = [given for _, _, steps in case.parts for _, given in steps]
    chooses = any("shape" in given or given.get("node") in RANDOM + ROLES for given in steps)
    if chooses and case.seed % 3 == 0:  # a second run doubles the cost
        other_events, other_rows = play(case, unrelated=True)
        if other_rows != rows or other_events != events:
            raise DisagreementError(0, f"an unrelated fault changes the run: {set(rows) ^ set(other_rows)}")


def disagreement(case):
    try:
        compare(case)
    except DisagreementError as error:
        return error
    except UndecidedError, q.QuorateError:  # a simpler step may be malformed
        pass
    return None


def simpler(case):
    for i, (time, is_call, steps) in enumerate(case.parts):
        for j, (verb, given) in enumerate(steps):
            plain = [
                [(verb, {k: v for k, v in given.items() if k != key})]
                for key in ("for_", "nth", "count")
                if key in given
            ]
            for instead in ([], *plain):
                less = [*steps[:j], *instead, *steps[j + 1 :]]
                yield case._replace(
                    parts=[*case.parts[:i], *[(time, is_call, less)] * bool(less), *case.parts[i + 1 :]]
                )


def shrink(case):
    while smaller := next(filter(disagreement, simpler(case)), None):
        case = smaller
    return case


def explained(case):
    case = shrink(case)
    return f"{case}\n# {disagreement(case)}"
