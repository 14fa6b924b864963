"""For tests whose subject is not the verdict, and whose runs give the checkers nothing."""

_EMPTY = {"nothing-checked", "no-property"}
_UNDECIDED = {"property-unknown", "history-unknown", "incomplete", "shared-variable", "fault-impossible"}


def finds_nothing(result):
    """Whether it is ok, or is unknown only because nothing was checked."""
    kinds = {caveat.kind for caveat in result.caveats}
    is_empty = kinds & _EMPTY and not kinds & {*_UNDECIDED, "never-reached", "not-reproduced"}
    return result.ok or (result.verdict == "unknown" and bool(is_empty))
