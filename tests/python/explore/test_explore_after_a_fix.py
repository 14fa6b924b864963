"""The replay of a liveness counterexample with edited code."""

import pytest
import quorate as q

pytestmark = pytest.mark.filterwarnings("ignore:.*since this run was saved")


class Asks(q.Node):
    """A node waits for an answer that its peer never sends."""

    judged_by, fault_model = "", {"links": "reliable", "crashes": "0"}

    def on_start(self):
        self.ticket = None

    def on_propose(self, value, ticket):
        self.ticket = ticket
        if "broadcast" in self.judged_by:
            self.note_broadcast(value), self.note_delivery(value)
            self.set_timer("beat", 1)
        self.send_all(value)

    def on_timer(self, name):
        self.set_timer(name, 1)

    def on_message(self, sender, message):
        pass


def answers(self, sender, message):
    self.send(sender, "answer")


def answered(nodes):
    return all(node.ticket is None for node in nodes.values())


STALLS = {
    "no-deadlock": {"deadlock": True},
    "answered": {"deadlock": False, "eventually": [answered]},
    "broadcast-agreement": {"deadlock": False, "judged_by": "reliable-broadcast"},
}


@pytest.mark.slow(but=["answered"])
@pytest.mark.parametrize("name", STALLS)
def test_held_messages_prove_no_stall(name):
    kind = type("Stalls", (Asks,), STALLS[name])
    run = q.explore(kind, nodes=2, proposals=["a"]).violations[0].run
    assert run["decided_by"]

    def replayed(handler):
        with q.replay(run, protocol=type("Edited", (kind,), {"on_message": handler})) as c:
            return c.check()

    assert replayed(lambda *_: None)[name].verdict == "violated"
    result = replayed(answers)
    assert result.verdict == result[name].verdict == "unknown"
    assert "run explore again" in result[name].text or name == "broadcast-agreement"
