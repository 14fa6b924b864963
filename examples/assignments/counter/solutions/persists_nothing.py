"""Wrong: a node relies on the others to remember its count."""

from model import Counter


class PersistsNothing(Counter):
    def keep(self):
        pass
