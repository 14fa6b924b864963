"""Answers are true: a proposed value is not executed, a batch is proposed whole or not at all, and an
unchecked run is not ok.
"""

from __future__ import annotations

from typing import Any

import pytest
import quorate as q
from live_support import PatientCluster
from quorate._cluster.pending import all_committed


@pytest.mark.slow
@pytest.mark.parametrize("machine", ["kv", "register", "counter", "lock"])
@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_a_proposed_value_is_no_command(machine: str, runtime: str) -> None:
    """A proposed value is agreed upon and never changes the clients' state, whatever its bytes are."""
    texts = [b"", b"\1\0\0\0k", b"\1\0\0\0k\1\0\0\0w", b"\1\0\0\0009", b"\1\0\0\0k\1\0\0\0w\1\0\0\0v"]
    with PatientCluster("raft", nodes=3, seed=1, machine=machine, runtime=runtime) as c:
        c.wait_leader()
        client = c.client()
        kind = "put" if machine == "kv" else "acquire" if machine == "lock" else ""
        if kind:
            client.start(kind, "k", "v").result()
        before = [c.propose("x").index, c.fingerprint if runtime == "sim" else 0]
        done = c.propose_many([bytes([first]) + text for first in range(14) for text in texts])
        assert len(done) == 70 and {d.answer for d in done} == {b""} and {d.status for d in done} == {"ok"}
        assert done[0].index > before[0]
        if machine == "kv":
            assert client.get("k") == "v" and client.scan() == [("k", "v")]
        elif machine == "lock":
            assert client.acquire("k") is None and client.acquire("w") == 2
        else:
            assert client.read() in (None, "0")
        assert c.check().ok


def test_commands_for_a_machine_of_your_own() -> None:
    """A user's machine gets exactly the bytes that were proposed."""

    class Last(q.StateMachine):
        state: Any = None

        def apply(self, index: int, command: bytes) -> bytes:
            self.state = command.hex()
            return command

    with q.Cluster("raft", machine=Last, seed=1) as c:
        command = b"\2\1\0\0\0k\1\0\0\0w"
        assert c.propose(command).answer == command


def test_all_values_or_none_are_proposed() -> None:
    """If one value is too long, no value is proposed. A later failure does not hide the outcomes of the
    others.
    """
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.wait_leader()
        last = c.status().nodes[0].last
        with pytest.raises(q.TooLargeError, match="value 3 of 3 has 1048576: nothing was proposed"):
            c.propose_many(["a", "b", "x" * (1 << 20)])
        with pytest.raises(q.WrongTypeError):
            c.propose_many(["a", None])  # type: ignore[list-item]
        c.run(1)
        assert c.status().nodes[0].last == last
        done, lost = c.propose("x"), q.UnknownOutcome("n1 did not live")
    with pytest.raises(
        q.UnknownOutcome, match="2 of 3 values were committed, the others were not: n1 did"
    ) as told:
        all_committed([done, lost, done])
    assert told.value.outcomes == (done, lost, done)
    with pytest.raises(q.UnknownOutcome, match="n1 did not live"):
        all_committed([lost])


def test_what_was_not_judged_is_not_ok() -> None:
    """With all checkers off, the verdict is unknown."""
    with q.Cluster("raft", seed=1, check=False) as c:
        c.run(1)
        result = c.check()
        assert result.verdict == "unknown" and not result.ok and "nothing was checked" in str(result)
        c.client().put("k", "v")
        assert c.check().verdicts == {"linearizability": "ok"}


ALONE = {
    "ring": lambda: q.HashRing("node1"),
    "add_many": lambda: q.HashRing().add_many("node1"),
    "maglev": lambda: q.maglev("node1", 7),
    "rendezvous": lambda: q.rendezvous_many("node1", [1]),
    "compare": lambda: q.compare("raft"),
    "soak": lambda: q.soak(1, faults="kill"),
    "propose_many": lambda: q.Cluster().propose_many("abc"),
    "bytes": lambda: q.Cluster().propose_many(b"abc"),
}


@pytest.mark.parametrize("name", ALONE)
def test_one_text_is_no_list_of_letters(name: str) -> None:
    """The message says how a list of one is written."""
    with pytest.raises(q.WrongTypeError, match=r"not one text: write \["):
        ALONE[name]()


SEEN: dict[str, Any] = {}


class Lazy(q.Node):
    """Cheats: decides the first value that any node was given, through a shared variable."""

    chosen: dict[str, Any] = {}  # noqa: RUF012 - that is the mistake

    def memory(self) -> dict[str, Any]:
        return self.chosen

    def on_start(self) -> None:
        if self.how == "format" and self.id == 1:
            self.memory().clear()
        self.state = {"decided": False}

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        self.memory().setdefault("value", value)
        if not self.state["decided"]:
            self.state["decided"] = True
            self.decide(1, self.memory()["value"])
        self.reply(ticket, self.memory()["value"])


class OfTheModule(Lazy):
    def memory(self) -> dict[str, Any]:
        return SEEN


class OfADefault(Lazy):
    def memory(self, kept: dict[str, Any] = {}) -> dict[str, Any]:  # noqa: B006
        return kept


class OfItsType(Lazy):
    def memory(self) -> dict[str, Any]:
        if not hasattr(type(self), "late"):
            type(self).late = {}  # type: ignore[attr-defined]
        return type(self).late  # type: ignore[attr-defined, no-any-return]


def around() -> type[Lazy]:
    """The same cheat through a closure variable."""
    kept: dict[str, Any] = {}

    class Closure(Lazy):
        def memory(self) -> dict[str, Any]:
            return kept

    return Closure


class Cached(q.Node):
    """Shares only a cache and constants, which cannot carry information between nodes."""

    squares: dict[int, int] = {}  # noqa: RUF012
    rounds = 3

    def on_propose(self, value: str | bytes, ticket: int) -> None:
        self.squares.setdefault(len(value), len(value) ** 2)
        self.reply(ticket, str(self.squares[len(value)] * self.rounds))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "name"),
    [
        (Lazy, "Lazy.chosen"),
        (OfTheModule, "SEEN"),
        (OfADefault, r"a default of memory\(\)"),
        (OfItsType, ""),
        (around(), "kept"),
    ],
)
def test_nodes_that_share_a_variable_lose_points(kind: type[q.Node], name: str) -> None:
    """Real machines cannot share a variable. The grade notices that the run differs when each node has its
    own.
    """
    grade = q.grade(kind, seeds=4, events=1000)
    judged = grade["no-sharing"]
    assert judged.verdict == "violated" and not grade.ok and grade.points < grade.of
    assert judged.text.startswith("nodes share ") and name.replace("\\", "") in judged.text


@pytest.mark.slow
def test_a_cache_costs_nothing() -> None:
    """A shared cache changes no run, so it costs no points. Grading leaves the class unchanged."""
    before = dict(vars(Cached))
    grade = q.grade(Cached, seeds=4, events=1000)
    assert "no-sharing" not in [p.name for p in grade.properties]
    assert dict(vars(Cached)) == before
    assert q.grade(Cached, seeds=2, events=1000, points={"no-sharing": 2})["no-sharing"].points == 2
