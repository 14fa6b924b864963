"""Compares the model's predictions with the recorded run."""

from math import inf

from ..case import DisagreementError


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
