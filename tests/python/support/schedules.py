"""Steers a simulated cluster into a rare state, event by event."""

import pytest
from quorate._bridge.ffi import lib

SEEDS = range(1, 9)
seeds = pytest.mark.parametrize("seed", [1, *(pytest.param(s, marks=pytest.mark.slow) for s in SEEDS[1:])])


def step_until(c, condition):
    """Runs event by event, and returns the condition's first true value."""
    deadline = c.now + 10
    while not (value := condition()):
        assert c.now < deadline, "the schedule did not reach its state"
        c.step()
    return value


def own_fields(c, node):
    """A node's fields as its protocol words them. In `c.node`, a standard field hides one of its name."""
    return c._handle.json(lib.qrt_cluster_inspect, node)


def in_flight(c, sender, receiver, text=""):
    return [m for m in c.under_way() if (m["from"], m["to"]) == (sender, receiver) and text in m["all"]]


def hold_back(c, sender, receiver, text):
    """Waits for a new message with that text, and keeps it in the network."""
    known = {m["message"] for m in in_flight(c, sender, receiver)}

    def new():
        return [m for m in in_flight(c, sender, receiver, text) if m["message"] not in known]

    message = step_until(c, new)[0]
    c.postpone(message, "100s")
    return message


def let_through(c, message):
    """Delivers one message over a link that is cut."""
    link = (message["from"], message["to"])
    c.reconnect(link)
    c.deliver(message)
    c.cut(link)


def written(c):
    """Writes a = old, and returns the client, the leader and the other nodes."""
    client = c.client()
    client.put("a", "old")
    c.run(0.1)
    return client, c.leader, [n for n in c.nodes if n != c.leader]
