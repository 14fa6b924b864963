"""Compares the model's predictions with the recorded run."""

from collections import Counter
from itertools import pairwise
from math import inf

from ..case import DisagreementError, Outcome, Row


def lasting(rows):
    """The manual does not say whether a skew or a slowness that has applied for no time has a row."""
    return Counter(row for row in rows if row.start < row.end or row.fault not in ("skew", "slow"))


class Record:
    def disagree(self, text):
        raise DisagreementError(self.now, text)

    def expect(self, expected):
        seen = self.events[self.handled] if self.handled < len(self.events) else None
        for pair in expected:
            if seen and seen.agrees(pair[0]):
                self.handled += 1
                return pair
        self.disagree(f"expected {' or '.join(str(event) for event, _ in expected)}, but next is {seen}")

    def open_row(self, fault, hit):
        if not self.unmatched[fault, hit, self.now]:
            self.disagree(f"faults() lacks {fault} {hit}")
        self.unmatched[fault, hit, self.now] -= 1
        self.rows.append([fault, hit, self.now, inf])
        return self.rows[-1]

    def close_row(self, fault):
        if fault.row:
            fault.row[3], fault.row = self.now, None

    def compare_rows(self):
        rows, observed = lasting(map(Row._make, self.rows)), lasting(self.recorded.rows)
        if rows != observed:
            self.disagree(f"faults() lacks {[*(rows - observed)]}, and has {[*(observed - rows)]}")
        if any(one.start > other.start for one, other in pairwise(self.recorded.rows)):
            self.disagree("faults() is not in the order of their beginnings")

    def compare_outcomes(self):
        for step, outcome in zip(self.steps, self.recorded.outcomes, strict=True):
            decided = step.is_fault or step.verb in (
                "restart",
                "resume",
            )  # the manual is silent on the others
            happened = step.happened if decided else {False, True}
            expected = [Outcome(step.is_fault, one, step.firings) for one in happened]
            if outcome not in expected:
                self.disagree(
                    f"expected {' or '.join(map(str, expected))} of {step.verb} {step.given}, not {outcome}"
                )
