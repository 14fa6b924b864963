"""Every order of events of a user's class: what is found, and what is refused and why."""

import collections
import dataclasses
import functools
import random
import signal
import threading
from pathlib import Path
from typing import Any, ClassVar

import pytest
import quorate as q
from checkout import ROOT
from quorate._bridge import progress
from quorate._user.hosting.locate import class_of, loaded
from quorate._user.objects.canonical import Form
from quorate.cli import main
from quorate.museum.paxos import FirstValue, Synod

EXAMPLES = ROOT / "examples"
RIVALS = ["a", "b"]


@dataclasses.dataclass
class Tally:
    voters: set[int] = dataclasses.field(default_factory=set)


class Vote(q.Node):
    """Each node votes once, and a value with a majority is decided. Its state is no plain data."""

    def on_start(self):
        self.vote, self.done = self.stored, False
        self.tallies = collections.defaultdict(Tally)

    def on_propose(self, value, ticket):
        self.on_message(self.id, value, counts=False)

    def on_message(self, sender, value, counts=True):
        if self.vote is None:
            self.vote = value
            self.keep()
            self.send_all(value)
            self.tallies[value].voters.add(self.id)
        if counts:
            self.tallies[value].voters.add(sender)
        if not self.done and len(self.tallies[value].voters) >= 2:
            self.done = True
            self.decide(1, value)

    def keep(self):
        self.persist(self.vote)


class Forgetful(Vote):
    def keep(self):
        pass


class Hasty(Vote):
    def keep(self):
        self.persist(self.vote)
        self.send_all(self.vote, at_once=True)


def handlers(**named: Any) -> type[q.Node]:
    return type("Mine", (q.Node,), {"judged_by": "", "on_message": lambda *_: None, **named})


# --- what is found ---


@pytest.mark.slow
def test_a_correct_class_is_searched_completely():
    result = q.explore(Vote, nodes=3, proposals=RIVALS, crashes=1)
    assert result.ok and result.complete and result.distinct > 1000
    assert result.properties["agreement"] == result.properties["no-exception"] == "ok"
    assert q.explore(FirstValue, proposals=RIVALS, crashes=1).ok


@pytest.mark.slow
def test_what_is_not_persisted_is_lost_and_the_run_replays():
    assert q.explore(Forgetful, proposals=RIVALS).ok
    result = q.explore(Forgetful, proposals=RIVALS, crashes=1)
    assert result.properties["agreement"] == "violated" and result.confirmed
    assert any("crashes" in step["says"] for step in result.steps)
    with q.replay(result.violations[0].run) as c:
        assert c.check()["agreement"].verdict == "violated"


def test_a_message_may_leave_before_a_write_that_is_lost():
    result = q.explore(Hasty, proposals=RIVALS, crashes=1)
    assert result.confirmed and "it crashes before its write is durable" in str(result)


@pytest.mark.slow
def test_a_lost_disk_loses_the_vote():
    result = q.explore(Vote, proposals=RIVALS, crashes=1, disk_loss=True)
    assert result.properties["agreement"] == "violated" and result.confirmed


def test_a_class_that_tolerates_no_duplicates_gets_none():
    def counted_once(nodes):
        return all((node.state or 0) <= 2 for node in nodes.values())

    kind = handlers(on_start=greets, on_message=counts_messages, fault_model={"duplicates": False})
    assert q.explore(kind, invariants=[counted_once]).distinct == 4**3
    assert q.explore(kind, invariants=[counted_once], duplicates=1).verdict == "violated"


def test_an_exception_comes_with_its_steps_and_its_traceback():
    class Late(Synod):
        def on_promise(self, acceptor, ballot, accepted):
            assert self.decided is None, "a promise after the decision"
            super().on_promise(acceptor, ballot, accepted)

    result = q.explore(Late, proposals=["a"])
    assert result.properties["no-exception"] == "violated" and result.confirmed
    assert result.steps[-1]["says"] == 'n1 receives ["promise", [1, 1], []] from n2'
    assert "in on_promise" in result.traceback and "scripts.py" not in result.traceback
    assert str(result).rstrip().count("a promise after the decision") >= 2


@pytest.mark.parametrize("handler", ["__init__", "on_start"])
def test_an_exception_at_the_start(handler: str):
    result = q.explore(handlers(**{handler: lambda self: 1 / 0}), proposals=["a"])
    assert result.verdict == "violated" and not result.steps and "ZeroDivisionError" in result.traceback


def test_timers_have_names_and_invariants_see_all_nodes():
    def one_works(nodes):
        working = [node.id for node in nodes.values() if node.state["holds"]]
        assert len(working) <= 1, f"{working} work at once"

    ring = class_of(str(EXAMPLES / "token_ring.py"))
    assert q.explore(ring, timeouts=1, invariants=[one_works]).properties["one-works"] == "ok"
    result = q.explore(ring, timeouts=2, invariants=[one_works])
    assert [step["says"] for step in result.steps] == ['n1 times out: "lost"', 'n2 times out: "lost"']
    assert "one-works is violated: [1, 2] work at once" in str(result)
    assert "n2: state={'seen': [258, 0], 'holds': True, 'waiting': []}" in str(result)


@pytest.mark.slow
def test_the_simulator_fires_the_timer_of_that_name():
    def on_start(self):
        for name in ["x", "y"] if self.id == 1 else ["y", "x"]:
            self.set_timer(name, self.random.randint(1, 100))

    def on_timer(self, name):
        assert (self.id, name) != (2, "x")

    result = q.explore(handlers(on_start=on_start, on_timer=on_timer), timeouts=1)
    assert result.confirmed and result.steps[0]["says"] == 'n2 times out: "x"'


@pytest.mark.usefixtures("recording")
def test_every_outcome_of_finite_draws_is_tried():
    seen = set()

    def on_propose(self, value, ticket):
        self.state = [self.random.choice("xyz")]
        self.state += [self.random.randint(1, 4)] if self.state != ["y"] else []
        assert value == "a" or self.state != ["z", 3]

    kind = handlers(on_propose=on_propose)
    result = q.explore(kind, proposals=["a"], invariants=[lambda nodes: seen.add(str(nodes[1].state))])
    assert result.ok and len(seen) == 1 + 4 + 1 + 4 and result.distinct == 1 + 3 * (4 + 1 + 4)
    assert q.explore(kind, proposals=["b"]).confirmed


class Ordered(q.Node):
    """Which of two senders came first shows only in the order of a dict."""

    judged_by = ""

    def on_start(self):
        self.state = {}
        self.send_all("hello")

    def on_message(self, sender, message):
        self.state[sender] = True

    def on_propose(self, value, ticket):
        assert list(self.state) != [3, 2]


def test_the_order_of_a_dict_counts_only_where_it_matters():
    result = q.explore(Ordered, proposals=["a"])
    assert result.confirmed and [step["says"][-2:] for step in result.steps[:2]] == ["n3", "n2"]
    unordered = type("Unordered", (Ordered,), {"on_propose": lambda *_: None})
    assert q.explore(unordered, proposals=["a"]).distinct == 4**3 * (1 + 3)


@pytest.mark.slow
def test_byzantine_nodes():
    """Four nodes tolerate one Byzantine node, but not two."""
    bracha = loaded(str(EXAMPLES / "bracha.py"))

    class Broadcast(bracha.Bracha):
        judged_by = ""  # a Byzantine node broadcasts values that were not proposed

    def same(nodes):
        assert set(nodes) <= {2, 3, 4}
        return len({node.state["delivered"] for node in nodes.values()} - {None}) <= 1

    for liars, verdict in (([1], "ok"), ([1, 2], "violated")):
        byzantine = dict.fromkeys(liars, bracha.Liar)
        found = q.explore(
            Broadcast, nodes=4, proposals=RIVALS[: len(liars)], byzantine=byzantine, invariants=[same]
        )
        assert found.verdict == verdict


@pytest.mark.parametrize(
    ("judged_by", "term", "violated"),
    [
        ("election", 1, "one-leader-an-epoch"),
        ("election", None, ""),
        ("raft", 1, "election-safety"),
        ("leaders", None, "one-leader-at-a-time"),
    ],
)
def test_elections(judged_by: str, term: int | None, violated: str):
    kind = handlers(
        judged_by=judged_by,
        on_start=lambda self: self.set_timer("lead", 1),
        on_timer=lambda self, _: self.become("leader", term=term or self.id),
    )
    result = q.explore(kind, timeouts=2)
    assert [name for name, verdict in result.properties.items() if verdict == "violated"] == violated.split()


def test_atomic_commit():
    def on_propose(self, value, ticket):
        self.decide(1, "t", outcome=self.id)

    result = q.explore(handlers(judged_by="atomic-commit", on_propose=on_propose), proposals=RIVALS)
    assert result.verdict == "violated" and result.confirmed


def test_a_restart_that_changes_no_state_is_judged():
    def on_start(self):
        if self.how == "recovered":
            self.decide(1, "unproposed")
        self.how = ""

    kind = handlers(judged_by="consensus", on_start=on_start, on_propose=lambda *_: None)
    assert q.explore(kind, proposals=["a"], crashes=1).properties["validity"] == "violated"


def test_proposals_go_anywhere_if_no_node_takes_them_at_first():
    def on_propose(self, value, ticket):
        assert not self.state
        self.refuse(ticket)

    kind = handlers(
        on_start=lambda self: self.id == 3 and self.set_timer("lead", 1),
        on_timer=lambda self, _: setattr(self, "state", True),
        on_propose=on_propose,
    )
    assert q.explore(kind, proposals=["a"], timeouts=1).steps[1]["says"] == 'n3 receives the proposal "a"'


def test_eventually_each_proposal_is_answered():
    echo = class_of(str(EXAMPLES / "echo.py"))
    assert q.explore(echo, proposals=["a"], eventually="decided").ok
    blocked = q.explore(echo, proposals=["a"], crashes=2, eventually="decided")
    assert "n1 waits for ever, while" in str(blocked)
    fails = q.explore(handlers(on_propose=lambda *_: 1 / 0), proposals=["a"], eventually="decided")
    assert fails.properties["no-exception"] == "violated" and "ZeroDivisionError" in str(fails)


def test_a_search_that_judged_nothing_says_so():
    silent = handlers(judged_by="consensus", on_propose=lambda *_: None)
    result = q.explore(silent, proposals=["a"])
    assert result.verdict == "unknown" and result.judged["agreement"] == 0
    assert "agreement      nothing to judge" in str(result)
    assert "agreement      ok  3 different decisions" in str(q.explore(Vote, proposals=["a"]))


@pytest.mark.slow
def test_handlers_run_on_the_calling_thread():
    class Here(FirstValue):
        def on_message(self, sender, message):
            assert threading.current_thread() is threading.main_thread()
            super().on_message(sender, message)

    assert q.explore(Here, proposals=["a", "b", "c"], crashes=1, jobs=4, anywhere=False).ok


def test_ctrl_c(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(progress.Progress, "update", lambda *_: signal.raise_signal(signal.SIGINT))
    with pytest.raises(KeyboardInterrupt, match="not complete: interrupted") as stop:
        q.explore(Synod, proposals=RIVALS, timeouts=3)
    assert vars(stop.value)["result"].properties["no-exception"] == "unknown"


def test_a_second_ctrl_c_ends_a_handler_and_violates_nothing():
    kind = handlers(on_propose=lambda *_: [signal.raise_signal(signal.SIGINT) for _ in range(2)])
    with pytest.raises(KeyboardInterrupt) as stop:
        q.explore(kind, proposals=["a"])
    assert "violated" not in str(stop.value)


@pytest.mark.slow
def test_the_command(capsys: pytest.CaptureFixture[str], tmp_path: Path):
    assert main(["explore", f"{__file__}:Vote", "a", "b"]) == 0
    assert (
        main(["explore", f"{__file__}:Forgetful", "a", "b", "--crashes", "1", "--save", str(tmp_path)]) == 1
    )
    assert main(["replay", str(next(tmp_path.iterdir()))]) == 1
    checks = tmp_path / "checks.py"
    checks.write_text("def nobody_votes(nodes):\n    return not nodes[1].vote\n")
    capsys.readouterr()
    assert main(["explore", f"{__file__}:Vote", "a", "--invariant", f"{checks}:nobody_votes"]) == 1
    assert "nobody-votes is violated" in capsys.readouterr().out
    assert main(["explore", "paxos", "a", "--invariant", f"{checks}:nobody_votes"]) == 2


# --- what is refused ---

COUNT = 0


def counts_globally(self, value, ticket):
    global COUNT
    COUNT += 1


def counts_in_a_closure() -> Any:
    heard = []
    return lambda self, value, ticket: heard.append(value) if not heard else None


class Shares(q.Node):
    first: ClassVar = {}

    def on_propose(self, value, ticket):
        self.decide(1, self.first.setdefault("value", value))


def counts_messages(self, sender, message):
    self.state = (self.state or 0) + 1


def proposes(handler: Any) -> type[q.Node]:
    return handlers(on_propose=lambda self, value, ticket: setattr(self, "x", handler(self)))


def greets(self):
    self.send_all("hello")


@pytest.mark.parametrize(
    ("kind", "says"),
    [
        (handlers(on_propose=counts_globally), "a handler changes COUNT, which all nodes share"),
        (handlers(on_propose=counts_in_a_closure()), "a handler changes heard"),
        (Shares, "a handler changes Shares.first"),
        (proposes(lambda self: self.now), "when n1 receives a proposal, it reads the clock"),
        (proposes(lambda self: self.wall), "reads the clock"),
        (proposes(lambda _: random.random()), "acts differently when the same inputs come again"),
        (proposes(lambda self: self.random.random()), "too many outcomes"),
        (proposes(lambda self: self.random.randint(0, 256)), "too many outcomes"),
        (proposes(lambda self: self.set_timer("t", 1) or self.random.random() < 1e-9), "too many outcomes"),
        (proposes(lambda _: (i for i in "ab")), "self.x of n1 holds a generator"),
        (proposes(lambda self: [self.set_timer(f"t{i}", 1) for i in range(33)]), "32 names of timers"),
        (handlers(on_start=greets, on_message=counts_messages, on_propose=print), "would never end"),
        (handlers(on_opinion=print), "no failure detector"),
        (handlers(judged_by="consensus election"), "cannot check by 'consensus election'"),
        (handlers(judged_by="versioned"), "cannot check by 'versioned'"),
        (handlers(), "it has no on_propose"),
    ],
)
def test_what_a_search_cannot_see_is_refused(kind: type[q.Node], says: str):
    with pytest.raises(q.UnsupportedError, match=f"{kind.__name__} cannot be explored: .*{says}"):
        q.explore(kind, proposals=["a"], nodes=2 if "never" in says else 3)


@pytest.mark.parametrize(
    ("error", "says", "fields"),
    [
        (q.ArgumentError, "nothing happens in Vote", {"proposals": []}),
        (q.OptionError, "it is about live clusters", {"runtime": "live"}),
        (q.OptionError, "pass invariants", {"properties": [print]}),
        (q.WrongTypeError, "invariants are a list of functions", {"invariants": print}),
        (q.WrongTypeError, "a class derived from quorate.Node", {"protocol": dict}),
        (q.RangeError, "byzantine names n4", {"byzantine": {4: Vote}}),
        (q.OptionError, 'must be "decided"', {"invariants": [print], "eventually": "settled"}),
        (
            q.OptionError,
            "disk_loss changes nothing for Mine: .* stays down",
            {"protocol": handlers(fault_model={"crash_recovers": False}), "crashes": 1, "disk_loss": True},
        ),
        (q.OptionError, "checked by its checkers", {"protocol": "paxos", "invariants": [print]}),
        (
            q.UnsupportedError,
            "floodset cannot be explored: its safety rests on clocks",
            {"protocol": "floodset"},
        ),
        (q.OptionError, "a lease rests on clocks", {"protocol": "raft", "timeouts": 1, "lease": "50ms"}),
    ],
)
def test_bad_input(error: type[Exception], says: str, fields: dict[str, Any]):
    with pytest.raises(error, match=says):
        q.explore(**{"protocol": Vote, "proposals": RIVALS, **fields})


# --- forms ---


class Slotted:
    __slots__ = ("__hidden",)

    def __init__(self, value: int) -> None:
        self.__hidden = value


def cycle(value: int) -> list[Any]:
    made: list[Any] = [value]
    made.append({"back": made})
    return made


def test_the_order_of_dicts_and_sets_makes_no_difference():
    assert list({0, 8}) != list({8, 0})
    for make in (set, frozenset, dict.fromkeys, collections.Counter, lambda keys: Tally(set(keys))):
        assert Form().of(make([0, 8])) == Form().of(make([8, 0]))
    assert Form().of({(1, 2): [], "a": []}) == Form().of({"a": [], (1, 2): []})


@pytest.mark.parametrize(
    "make",
    [
        *(Slotted, cycle, random.Random, bytearray),
        lambda n: Tally({n}),
        lambda n: lambda: n,
        lambda n: functools.partial(print, n),
        lambda n: [[]] * 2 if n == 1 else [[], []],
        lambda n: collections.OrderedDict.fromkeys([n, 3 - n]),
        lambda n: collections.deque(maxlen=n),
        lambda n: [1, True, 1.0][n],
    ],
)
def test_everything_else_does(make: Any):
    one = make(1)
    assert Form().of(one) == Form().of(one) == Form().of(make(1)) != Form().of(make(2))
