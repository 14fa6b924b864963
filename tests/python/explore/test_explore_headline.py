"""The first line of a complete search names what it has assumed of a custom protocol."""

from typing import ClassVar

import quorate as q


class Order(q.Node):
    """n1 sends its order once, and n2 gives up at once."""

    judged_by = ""

    def on_start(self):
        self.knows, self.gave_up = self.id == 1, False
        if self.knows:
            self.send(2, "attack")
        else:
            self.set_timer("wait", 0)

    def on_message(self, sender, message):
        self.knows = True

    def on_timer(self, name):
        self.gave_up = not self.knows


class Synchronous(Order):
    fault_model: ClassVar = {"synchrony": True, "links": "reliable"}
    invariants: ClassVar = {"patient": lambda nodes: not nodes[2].gave_up}


def headline(protocol, **bounds):
    return str(q.explore(protocol, nodes=2, **bounds)).splitlines()[0]


def test_liveness_on_lossy_links_says_that_nothing_was_lost():
    goal = {"told": lambda nodes: nodes[2].knows}
    assert headline(Order, eventually=goal).endswith("checked without duplicates or message loss")
    assert "loss" not in headline(Order, eventually=goal, links="reliable")
    assert "loss" not in headline(Order)


def test_synchrony_says_that_short_timers_waited_too():
    assert "`early_timeouts`" in headline(Synchronous, timeouts=1)
    assert headline(Synchronous, timeouts=1, early_timeouts=True).startswith("patient is violated")
    assert "`early_timeouts`" not in headline(Synchronous) + headline(Order, timeouts=1)
