"""Lets the model judge a run of the simulator, and shrinks a case in which they disagree."""

import quorate as q

from .case import RANDOM, ROLES, DisagreementError, UndecidedError, has_random_times
from .rules.chance import judge_campaign
from .rules.model import judge
from .simulator import message_size, play, play_campaign


def compare(case):
    """Raises DisagreementError, or UndecidedError."""
    run = play(case)
    judge(case, message_size(), run)
    steps = [given for _, _, steps in case.parts for _, given in steps]
    chooses = any("shape" in given or given.get("node") in RANDOM + ROLES for given in steps)
    # A further run doubles the cost, and a campaign of Plan.random triples it. So only some cases have them.
    if chooses and case.seed % 3 == 0 and (other := play(case, unrelated=True)) != run:
        raise DisagreementError(0, f"an unrelated fault changes the run: {set(run.rows) ^ set(other.rows)}")
    if (step := case.random_step) and ("every" in step[1] or case.seed % 6 == 1):
        judge_campaign(step[1], *play_campaign(case))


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
                if key in given and not has_random_times(verb, given)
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
