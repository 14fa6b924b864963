"""A node's attribute that has one of the library's names works, or is refused by that name."""

from __future__ import annotations

import contextlib

import pytest
import quorate as q

# Handlers are the node's own anyway. A class that sets one of Node's settings means that setting.
NAMES = sorted({*dir(q.Node), "state"} - {n for n in dir(q.Node) if n.startswith(("__", "on_"))})
SETTINGS = {name for name, kind in q.Node.__annotations__.items() if "ClassVar" in kind}


def keeper(name, where):
    def assign(self, *_):
        setattr(self, name, 77)

    def on_propose(self, value, ticket):
        if where == "on_propose" and value == "first":
            assign(self)
        q.Node.send_all(self, "hello")
        q.Node.set_timer(self, "t", 0.001)
        q.Node.become(self, "leader")
        q.Node.persist(self, 1)
        q.Node.reply(self, ticket, str(getattr(self, name)))

    fields = {"judged_by": "", "on_message": lambda *_: None, "on_timer": lambda *_: None}
    fields |= {name: 77} if where == "class" else {where: assign}
    if where == "on_message":
        fields["on_start"] = lambda self: q.Node.send(self, self.id, "hello")
    return type("Keeper", (q.Node,), {**fields, "on_propose": on_propose})


def refusal(name, where):
    """The error, or "" if the value stays: in later steps, and in a fork."""
    try:
        cluster = q.Cluster(keeper(name, where), nodes=2)
    except (q.WrongTypeError, q.ScriptError) as error:
        return str(error)
    with cluster as c:
        c.run(0.1)
        with contextlib.suppress(q.QuorateError):
            c.propose("first", node=1)
        if c.tracebacks:
            return c.tracebacks[0].splitlines()[-1]
        with c.fork() as f:
            assert [one.propose("second", node=1).answer for one in (c, f)] == [b"77", b"77"], name
    return ""


@pytest.mark.slow(but=["__init__"])
@pytest.mark.parametrize("where", ["class", "__init__", "on_start", "on_message", "on_propose"])
def test_every_name_works_or_is_refused(where):
    names = [name for name in NAMES if where != "class" or name not in SETTINGS]
    refused = {name: why for name in names if (why := refusal(name, where))}
    assert all(name in why for name, why in refused.items()), refused
    assert set(refused) == (q.Node.__slots__.keys() & NAMES if where == "class" else {"_scripts", "_x"})


class Keeps(q.Node):
    judged_by = ""

    def on_start(self):
        self.stored = self.stored or []

    def on_propose(self, value, ticket):
        self.stored.append(value)
        self.persist(self.stored)
        self.reply(ticket, "".join(self.stored))


class Announces(Keeps):
    id, peers, stored = 0, (), None


class Hides(Keeps):
    def __init__(self):
        self.stored = []


@pytest.mark.parametrize("kind", [Keeps, Announces, Hides])
def test_stored_after_a_restart(kind):
    with q.Cluster(kind, nodes=1) as c:
        c.propose("a")
        c.crash(1)
        c.restart(1)
        assert c.propose("b").answer == b"ab"
