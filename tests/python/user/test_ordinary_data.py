"""Subclasses of plain types in messages, and any value in `state`."""

from __future__ import annotations

import abc
import enum
import json
from collections import Counter, defaultdict, namedtuple

import pytest
import quorate as q
from quorate import plain

Ballot = namedtuple("Ballot", "number node")
Kind = enum.Enum("Kind", {"PREPARE": "prepare"}, type=str)
Share = enum.Enum("Share", {"HALF": 0.5}, type=float)
Level = enum.IntEnum("Level", "LOW")
Role = enum.Enum("Role", "FOLLOWER")


@pytest.mark.parametrize(
    "value",
    [Ballot(Level.LOW, True), {Kind.PREPARE: Share.HALF}, Counter("aba"), defaultdict(list, a=[None])],
)
def test_a_subclass_has_the_bytes_of_what_json_makes_of_it(value):
    assert plain.encode(value) == plain.encode(json.loads(json.dumps(value)))


def test_other_values_are_refused_with_their_place():
    with pytest.raises(TypeError, match=r"message\[1\] is of type Role"):
        plain.encode(Ballot(1, Role.FOLLOWER))
    endless = defaultdict(list)
    endless["a"] = endless["b"] = endless
    with pytest.raises(TypeError):
        plain.encode(endless)


def test_each_node_has_its_own_copy_of_any_default():
    class Peer(q.Node):
        state = {"role": Role.FOLLOWER, "seen": Counter()}  # noqa: RUF012

        def on_start(self):
            self.state["seen"][self.id] += 1

    with q.Cluster(Peer) as c:
        assert c.state(2) == {"role": Role.FOLLOWER, "seen": {2: 1}} and not Peer.state["seen"]


def test_state_may_be_a_property():
    class Peer(q.Node):
        state = property(lambda self: Ballot(self.term, self.id))

        def on_start(self):
            self.term = 7

    with q.Cluster(Peer) as c, c.fork() as other:
        assert other.state(2).node == 2 and other.fingerprint == c.fingerprint


def test_an_error_stays_with_its_class():
    class Abstract(q.Node, abc.ABC):
        @abc.abstractmethod
        def on_start(self): ...

    with pytest.raises(TypeError, match="abstract"):
        q.explore(Abstract, jobs=1)
    with q.Cluster(type("Right", (q.Node,), {})) as c:
        assert not c.tracebacks


def test_a_check_names_dead_nodes_first():
    class Peer(q.Node):
        def on_start(self):
            self.set_timer("send", 0.1)

        def on_timer(self, name):
            self.send_all({1})

    with q.Cluster(Peer) as c:
        c.run(1)
        first, *rest = str(c.check()).splitlines()
        assert first.startswith("violated: no-exception") and rest[2].startswith("n1, n2, n3 died")


@pytest.mark.parametrize("library", ["loguru", "structlog"])
def test_a_logger_is_no_shared_state(library):
    module = pytest.importorskip(library)
    logger = module.logger if library == "loguru" else module.get_logger()

    class Peer(q.Node):
        def on_propose(self, value, ticket):
            logger.debug("asked")
            self.reply(ticket)

    assert q.explore(Peer, proposals=["a"], jobs=1).ok
