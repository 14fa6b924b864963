"""Wrong: a node tells the others only when it counts a request, so a lost message stays lost."""

from model import Counter


class SendsOnce(Counter):
    def on_timer(self, name):
        pass
