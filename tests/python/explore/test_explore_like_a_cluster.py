"""A search of your own class tries what a cluster can do, and says what it has not tried."""

import contextvars
import enum
import functools
import itertools
import os
import queue
import sys
import threading
import types
from typing import Any, ClassVar

import pytest
import quorate as q
from verdict_support import finds_nothing


def handlers(**named: Any) -> type[q.Node]:
    quiet = {"judged_by": "", "on_message": lambda *_: None, "on_propose": lambda *_: None}
    return type("Mine", (q.Node,), {**quiet, **named})


def reaches(kind: type[q.Node], state: object, node: int = 1, **bounds: Any) -> bool:
    """Whether the node can get that state. The simulator must then confirm the run."""

    def avoided(nodes):
        return node not in nodes or nodes[node].state != state

    result = q.explore(kind, **{"proposals": ["a"], "nodes": 2, **bounds}, invariants=[avoided])
    assert result.ok or result.confirmed, result
    return not result.ok


# --- proposals ---


class Promoted(q.Node):
    """n3 refuses until its timer has fired."""

    judged_by = ""

    def on_start(self):
        self.leads = self.id == 1
        if self.id == 3:
            self.set_timer("promote", 1)

    def on_timer(self, name):
        self.leads = True

    def on_propose(self, value, ticket):
        if not self.leads:
            return self.refuse(ticket, 1)
        self.state = value
        self.reply(ticket)


def test_a_node_gets_a_proposal_that_it_would_have_refused_earlier():
    assert reaches(Promoted, "a", node=3, nodes=3, timeouts=1)
    assert not reaches(Promoted, "a", node=3, nodes=3)
    assert not reaches(Promoted, "a", node=3, nodes=3, timeouts=1, anywhere=False)


def test_one_node_gets_all_proposals_in_any_order():
    kind = handlers(on_propose=lambda self, value, _: setattr(self, "state", (self.state or "") + value))
    assert reaches(kind, "cab", node=2, proposals=["a", "b", "c"])


def test_a_built_in_protocol_takes_proposals_anywhere_if_asked():
    apart, anywhere = (q.explore("2pc", proposals=["a"], nodes=2, anywhere=one) for one in (None, True))
    assert any("set `anywhere`" in text for text in apart.never) and "anywhere" not in str(anywhere)
    bounds: dict[str, Any] = {"proposals": ["a"], "symmetry": False, "partial_order": False}
    assert (
        q.explore("paxos", **bounds, anywhere=True).distinct
        == 3 * (q.explore("paxos", **bounds).distinct - 1) + 1
    )
    assert q.explore("paxos", proposals=["a", "b"], bug="one-ballot-variable", anywhere=True).confirmed
    with pytest.raises(q.OptionError, match="anywhere cannot be false for raft"):
        q.explore("raft", timeouts=1, anywhere=False)


class Numbers(q.Node):
    """Keeps the numbers of its last proposal. "hold" stays open until "free" comes."""

    judged_by = ""
    held = 0

    def on_propose(self, value, ticket):
        self.state = [value, ticket, self.session, self.sequence]
        if value == "hold":
            self.held = ticket
        elif value == "free":
            self.reply(ticket)
            self.reply(self.held)
        else:
            self.refuse(ticket)


@pytest.mark.slow
@pytest.mark.usefixtures("recording")
def test_tickets_sessions_and_sequence_numbers_are_those_of_a_cluster():
    values, searched, simulated = ["hold", "free", "no"], set(), set()
    q.explore(
        Numbers,
        nodes=2,
        proposals=values,
        crashes=1,
        invariants=[lambda nodes: searched.update(repr(node.state) for node in nodes.values())],
    )
    for order, at, crash in itertools.product(
        itertools.permutations(values), itertools.product((1, 2), repeat=3), range(3)
    ):
        plan = q.Plan().at(0.015 + crash / 100, "crash", node=1, for_=0.001)
        for i, (value, node) in enumerate(zip(order, at, strict=True), 1):
            plan = plan.at(i / 100, "propose", node=node, value=value)
        with q.Cluster(Numbers, nodes=2) as c:
            c.apply(plan)
            c.run(0.002)
            for _ in range(4):
                simulated.update(c.node(node)["state"] for node in (1, 2))
                c.run(0.01)
    assert searched == simulated and f"['no', {(1 << 32) + 1}, 0, 3]" in searched


# --- a refusal is not a decision ---


def later(answer: str) -> dict[str, Any]:
    """Handlers that ask the next node, with the ticket, and give that answer when it responds."""

    def on_propose(self, value, ticket):
        if self.id == self.leader:
            return self.reply(ticket)
        self.send(self.id % 2 + 1, ["ask", ticket, self.sequence])

    def on_message(self, sender, message):
        self.send(sender, ["no", *message[1:]]) if message[0] == "ask" else getattr(self, answer)(message[1])

    return {"on_propose": on_propose, "on_message": on_message}


@pytest.mark.parametrize("answer", ["refuse", "fail"])
@pytest.mark.parametrize("at_once", [True, False])
def test_a_proposal_waits_until_some_node_takes_it(answer: str, at_once: bool):
    def on_propose(self, value, ticket):
        self.reply(ticket) if self.id == self.leader else getattr(self, answer)(ticket)

    def search(leader: int, crashes: int = 0) -> q.Exploration:
        kind = handlers(leader=leader, **({"on_propose": on_propose} if at_once else later(answer)))
        return q.explore(kind, nodes=2, proposals=["a"], crashes=crashes, eventually="decided")

    assert search(leader=2).ok and search(leader=2, crashes=1).confirmed
    result = search(leader=0)
    assert result.confirmed and 'the proposal "a" is refused or fails whenever it is made' in str(result)
    assert list(result.violations[0].properties) == ["eventually-decided"]


def test_a_node_that_recognises_a_retry_by_its_ticket_is_refused():
    def on_propose(self, value, ticket):
        self.reply(ticket) if self.state == ticket else self.fail(ticket)
        self.state = ticket

    with pytest.raises(q.UnsupportedError, match="remembers the ticket or the sequence number"):
        q.explore(handlers(on_propose=on_propose), nodes=1, proposals=["a"], eventually="decided")


def test_a_byzantine_node_owes_no_answer():
    kind = handlers(on_propose=lambda self, value, ticket: self.reply(ticket))
    assert finds_nothing(q.explore(kind, proposals=["a"], byzantine={1: handlers()}, eventually="decided"))


# --- state ---


@pytest.mark.parametrize("name", ["stored", "how", "peers", "random"])
def test_the_library_s_attributes_are_state(name: str):
    kind = handlers(
        on_start=lambda self: self.send_all("x"), on_message=lambda self, *_: setattr(self, name, "mine")
    )
    result = q.explore(kind, invariants=[lambda nodes: getattr(nodes[1], name) != "mine"])
    assert result.confirmed


def hears(self, sender, message):
    self.state[sender] = True


def greets(self):
    self.state = {}
    self.send_all("hello")


@pytest.mark.parametrize(
    "orders", list(itertools.product([[2, 3], [3, 2]], [[1, 3], [3, 1]], [[1, 2], [2, 1]]))
)
def test_an_invariant_sees_each_combination_of_orders(orders: tuple[list[int], ...]):
    def avoided(nodes):
        return tuple(list(node.state) for node in nodes.values()) != orders

    result = q.explore(handlers(on_start=greets, on_message=hears), invariants=[avoided])
    assert result.confirmed and len(result.steps) == 6


def test_orders_count_only_if_an_invariant_tells_them_apart():
    kind = handlers(on_start=greets, on_message=hears)
    assert q.explore(kind, invariants=[lambda nodes: len(nodes[1].state) < 3]).distinct == 4**3
    assert q.explore(kind, ordered=True).distinct == 5**3


@pytest.mark.slow
def test_too_many_orders_are_named():
    def on_start(self):
        self.state = {}
        for key in range(5 if self.id == 2 else 0):
            self.send(1, key)

    kind = handlers(on_start=on_start, on_message=lambda self, _, key: self.state.update({key: 1}))
    result = q.explore(kind, nodes=2, invariants=[lambda nodes: True])
    assert result.ok and not result.complete and "`ordered`" in str(result).splitlines()[0]
    assert q.explore(kind, nodes=2, ordered=True).complete


# --- shared variables ---

helpers: Any = types.ModuleType("helpers_of_a_search")
exec("FIRST = {}\ndef first(value): return FIRST.setdefault(0, value)\nclass Box: kept = None", vars(helpers))
first, Box = helpers.first, helpers.Box
LOCAL, CONTEXT, QUEUE = threading.local(), contextvars.ContextVar[str]("mine"), queue.SimpleQueue[str]()
WAITING, NUMBERS, ADD = queue.Queue[str](), (n for n in itertools.count()), set[str]().add


class Colour(enum.Enum):
    RED = 1


class Remembers:
    def __call__(self, value):
        self.value = value


REMEMBERS = Remembers()


@functools.cache
def registry():
    return {}


def keyword(value, *, kept={}):  # noqa: B006
    kept[0] = value


def marked(value):
    vars(marked)["value"] = value


def imports(self, value):
    import helpers_of_a_search

    helpers_of_a_search.imported = value


SHARING = {
    "Mine.state": lambda self, value: type(self).state.update(first=value),
    "Mine.fault_model": lambda self, value: self.fault_model.update(loss=False),
    "Mine.made": lambda self, value: setattr(type(self), "made", value),
    "Mine.__mine__": lambda self, value: self.__mine__.add(value),
    "Node.shared": lambda self, value: setattr(q.Node, "shared", value),
    "FIRST": lambda self, value: first(value),
    "Box.kept": lambda self, value: setattr(Box, "kept", value),
    "helpers_of_a_search.named": lambda self, value: setattr(helpers, "named", value),
    "helpers_of_a_search.imported": imports,
    "made_by_a_handler": lambda self, value: globals().update({f"made_by_a_{'handler'}": value}),
    "os.environ": lambda self, value: os.environ.update(QUORATE_TEST_SHARED=value),
    "marked.value": lambda self, value: marked(value),
    "default of keyword": lambda self, value: keyword(value),
    "registry": lambda self, value: registry().update(first=value),
    "REMEMBERS": lambda self, value: REMEMBERS(value),
    "Colour.RED": lambda self, value: setattr(Colour.RED, "mark", value),
    "LOCAL": lambda self, value: setattr(LOCAL, "value", value),
    "CONTEXT": lambda self, value: CONTEXT.set(value),
    "QUEUE": lambda self, value: QUEUE.put(value),
    "WAITING": lambda self, value: WAITING.put(value),
    "NUMBERS": lambda self, value: next(NUMBERS),
    "ADD": lambda self, value: ADD(value),
}


@pytest.mark.parametrize("name", SHARING)
def test_a_shared_variable_is_refused_wherever_it_is(name: str, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setitem(sys.modules, helpers.__name__, helpers)
    monkeypatch.setenv("QUORATE_TEST_SHARED", "")
    monkeypatch.setattr(q.Node, "shared", None, raising=False)
    kind = handlers(
        share=SHARING[name],
        on_propose=lambda self, value, _: self.share(value),
        state={},
        fault_model={},
        __mine__=set(),
    )
    with pytest.raises(q.UnsupportedError, match=f"a handler changes [a-z' ]*{name}"):
        q.explore(kind, proposals=["a"])


@pytest.mark.slow
def test_a_late_change_that_is_undone_is_refused():
    class Late(q.Node):
        judged_by = ""
        flag: ClassVar[list[int]] = []

        def on_propose(self, value, ticket):
            self.state = (self.state or "") + value
            self.flag[:] = [1] if self.state == "dcba" and self.sequence == 5 else []

    with pytest.raises(q.UnsupportedError, match=r"a handler changes Late\.flag"):
        q.explore(Late, nodes=2, proposals=list("abcde"))


def test_shared_constants_and_a_library_s_caches_are_allowed():
    def on_propose(self, value, ticket):
        import re

        self.state = [bool(re.match(value + "+", "aa")), Colour(1), os.path.basename(__file__), len(SHARING)]

    assert finds_nothing(q.explore(handlers(on_propose=on_propose), proposals=["a", "b"]))


# --- faults ---


def test_synchrony_loses_messages_only_if_the_fault_model_has_loss():
    def on_start(self):
        self.send_all("alive") if self.id == 2 else self.set_timer("silence", 1)

    named = {"on_start": on_start, "on_message": lambda self, *_: self.clear_timer("silence")}
    named["on_timer"] = lambda self, _: setattr(self, "state", "alone")
    for model, lost in (({}, True), ({"loss": False}, True), ({"links": "reliable"}, False)):
        assert (
            reaches(handlers(**named, fault_model={"synchrony": True, **model}), "alone", timeouts=1) == lost
        )


def keeps_start(self):
    self.state = [self.how, self.stored, self.random.randrange(3) if self.how != "format" else 0]


def writes(self, value, ticket):
    self.persist(value + str(self.random.randrange(2)))


@pytest.mark.slow(but=["True"])
@pytest.mark.parametrize("synchrony", [False, True])
def test_each_start_with_each_draw(synchrony: bool):
    kind = handlers(
        on_start=keeps_start, on_propose=writes, fault_model={"synchrony": synchrony, "crash_wipes": True}
    )
    for start in (["recovered", "a1"], ["wiped", None], ["damaged", None], ["damaged", "a1"]):
        assert reaches(kind, [*start, 2], proposals=["a", "b"], crashes=1, disk_loss=True)


def test_a_damaged_disk_starts_only_where_it_is_repaired():
    kind = handlers(on_start=keeps_start, on_propose=writes)
    assert not reaches(kind, ["damaged", None, 0], crashes=1, disk_loss=True)
    assert "crash_wipes" in q.explore(kind, proposals=["a"], crashes=1, disk_loss=True).never[-2]


def test_a_wiped_disk_shows_until_the_next_write():
    def on_start(self):
        self.state = [self.how, self.stored]
        self.send_all(self.how)

    def on_message(self, sender, how):
        self.state = [self.state[-1], how]

    kind = handlers(on_start=on_start, on_message=on_message, fault_model={"links": "reliable fifo"})
    assert reaches(kind, ["wiped", "wiped"], crashes=2, disk_loss=True)
    assert not reaches(kind, ["wiped", "recovered"], crashes=2, disk_loss=True)


def test_the_writes_of_a_step_are_lost_together():
    kind = handlers(
        on_start=lambda self: setattr(self, "state", self.stored),
        on_propose=lambda self, *_: [self.persist(n) for n in range(256)],
    )
    assert reaches(kind, 255, crashes=1) and not reaches(kind, 0, crashes=1)


@pytest.mark.parametrize("synchrony", [False, True])
def test_a_node_that_crashes_for_good_does_not_restart(synchrony: bool):
    kind = handlers(on_start=keeps_start, fault_model={"synchrony": synchrony, "crash_recovers": False})
    assert not reaches(kind, ["recovered", None, 0], crashes=1)
    result = q.explore(kind, proposals=["a"], crashes=1, invariants=[lambda nodes: len(nodes) == 3])
    assert result.confirmed and [step["says"] for step in result.steps] == ["n1 crashes"]


class Flood(q.Node):
    def on_propose(self, value, ticket):
        self.send_all(value)

    def on_message(self, sender, value):
        self.state = value
        self.send_all(value)


def test_a_found_run_ends_with_its_last_step():
    """After the hold, each message would cause two more."""
    [violation] = q.explore(Flood, proposals=["a"], invariants=[lambda nodes: not nodes[1].state]).violations
    with q.replay(violation.run) as c:
        assert c.hash == violation.run["hash"] and len(c.trace) < 50
    with pytest.raises(q.WrongTypeError, match="'until'"):
        q.replay({**violation.run, "until": "soon"})


# --- evidence, and what never happened ---


def test_each_property_has_its_evidence():
    result = q.explore("paxos", proposals=["a"])
    assert result.judged["agreement"] == 3 and result.evidence["agreement"] == "3 different decisions"
    assert result.evidence.keys() == result.judged.keys() == result.properties.keys()
    result = q.explore(Promoted, proposals=["a"], invariants=[lambda _: True])
    assert sorted(result.judged.values()) == [2, 6]
    result = q.explore("2pc", proposals=["a"], nodes=2, eventually="decided")
    assert 0 < result.judged["eventually-decided"] < result.distinct


def test_what_never_happened_is_named():
    def never(protocol: Any, **bounds: Any) -> str:
        result = q.explore(protocol, **{"proposals": ["a"], **bounds})
        assert all(text in str(result) for text in result.never)
        return "\n".join(result.never)

    assert "no timer fired; set `timeouts`" in never(Promoted) and "timer" not in never(Promoted, timeouts=1)
    assert "no node crashed" in never(Promoted) and "no disk was wiped" in never(Promoted, crashes=1)
    assert "no node sent a message" in never(Promoted) and "message" not in never("paxos")
    assert "no message arrived twice" in never("paxos", duplicates=0)
    assert "nothing was proposed" in never("raft", proposals=[], timeouts=1)
    assert "no node accepted" in never(handlers(on_propose=lambda self, _, ticket: self.refuse(ticket)))
    chain = handlers(
        on_start=lambda self: self.set_timer("a", 1), on_timer=lambda self, _: self.set_timer("b", 1)
    )
    assert 'the timer "b" never fired' in never(chain, timeouts=1)


def test_a_search_names_its_bug():
    result = q.explore("raft", timeouts=1, bug="even-quorum")
    assert result.ok and result.bug == "even-quorum" and "; bug=even-quorum" in str(result)
    assert result.never[0].startswith("the bug never took effect")
    assert "never took effect" not in str(q.explore("raft", timeouts=1, bug="vote-before-sync"))


def test_a_bug_that_no_search_can_reach_is_refused():
    searched = []
    for bug in q.bugs("raft"):
        try:
            searched.append(q.explore("raft", timeouts=1, bug=bug["name"]).bug)
        except q.UnsupportedError as error:
            assert f"no search can reach the bug {bug['name']}: it needs" in str(error)
    assert len(searched) == 7 and {"amnesia-votes", "commit-older-term"} <= set(searched)
