"""What a search takes from the textbook: links, bounds that cut runs off, clients of a register, symmetry."""

import inspect
import json
import os
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from quorate._user.hosting.locate import loaded
from quorate.cli import main

pytestmark = pytest.mark.usefixtures("recording")

abd = loaded(str(ROOT / "examples" / "register.py"))


class Counting(q.Node):
    """n1 sends 1, 2 and 3, and n2 lists what arrives."""

    judged_by = ""

    def on_start(self):
        self.state = []
        for number in (1, 2, 3) if self.id == 1 else ():
            self.send(2, number)

    def on_message(self, sender, number):
        self.state = [*self.state, number][:4]


def with_model(kind, **model):
    return type(kind.__name__, (kind,), {"fault_model": model})


def arrivals(kind=Counting, **bounds):
    seen = set()
    result = q.explore(kind, nodes=2, invariants=[lambda nodes: seen.add(tuple(nodes[2].state))], **bounds)
    assert result.ok
    return {"".join(map(str, one)) for one in seen}, result


def in_order(nodes):
    return nodes[2].state == [1, 2, 3][: len(nodes[2].state)]


# ---- links ----


def test_each_kind_of_links_allows_its_own_orders():
    assert arrivals(links="reliable fifo")[0] == {"", "1", "12", "123"}
    assert arrivals(links="fifo", duplicates=0)[0] == {"", "1", "2", "3", "12", "13", "23", "123"}
    assert len(arrivals(links="reliable")[0]) == 1 + 3 + 6 + 6
    repeated = arrivals(links="fifo")[0]
    assert {"1123", "3333"} <= repeated and all(list(one) == sorted(one) for one in repeated)


@pytest.mark.slow
def test_a_class_declares_its_links_and_an_argument_overrides_them():
    kind = with_model(Counting, links="FIFO, reliable")
    orders, result = arrivals(kind)
    assert len(orders) == 4 and "; reliable FIFO links" in str(result) and result.complete
    assert "no message overtook another on its link" in "".join(result.never)
    faults = ("reorder", "loss", "partition", "corruption", "duplicates")
    assert arrivals(with_model(Counting, **dict.fromkeys(faults, False)))[0] == orders
    assert "21" in arrivals(kind, links="any")[0]
    assert "11" in arrivals(with_model(Counting, duplicates=True, links="reliable fifo"))[0]


@pytest.mark.parametrize("links", ["fifo", "reliable"])
def test_a_violation_on_such_links_replays(links):
    result = q.explore(Counting, nodes=2, links=links, invariants=[in_order])
    assert result.properties["in-order"] == "violated" and result.confirmed
    with q.replay(result.violations[0].run) as c:
        assert c.state(2) != [1, 2, 3][: len(c.state(2))]


def test_a_built_in_protocol_takes_links_too():
    assert q.explore("paxos", proposals=["a", "b"], links="reliable fifo").complete
    assert q.explore("2pc", proposals=["a"], links="reliable fifo", bug="refuse-after-yes").confirmed


@pytest.mark.parametrize("links", ["", "fast", "fifo any", "fifos", 1, ["fifo"]])
def test_unknown_links_are_refused(links):
    with pytest.raises(q.UsageError, match="links"):
        q.explore(Counting, nodes=2, links=links)
    with pytest.raises(q.UsageError, match="links"):
        q.Cluster(with_model(Counting, links=links))


class Streaming(q.Node):
    """n1 sends a rising number every 5 ms. n2 notes the steps between the numbers that arrive."""

    judged_by = ""

    def on_start(self):
        self.state = {"last": 0, "steps": []}
        if self.id == 1:
            self.on_timer("tick")

    def on_timer(self, name):
        self.state["last"] += 1
        self.send(2, self.state["last"])
        self.set_timer("tick", "5ms")

    def on_message(self, sender, number):
        step = max(-1, min(2, number - self.state["last"]))
        self.state = {"last": number, "steps": sorted({*self.state["steps"], step})}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("links", "steps"), [("reliable fifo", {1}), ("fifo", {0, 1, 2}), ("any", {-1, 0, 1, 2})]
)
def test_a_campaign_keeps_to_the_declared_links(links, steps):
    seen = set()

    def collect(run):
        seen.update(run.states[2]["steps"])
        return True

    assert q.campaign(
        with_model(Streaming, links=links, crashes="0"), seeds=20, events=1, properties=[collect]
    ).ok
    assert seen == steps


def test_a_cluster_says_when_a_fault_breaks_the_declared_links():
    with q.Cluster(with_model(Streaming, links="reliable fifo"), nodes=2) as c:
        c.delay("1ms")
        c.run(0.1)
        assert c.state(2)["steps"] == [1] and "assumption" not in str(c.check())
        c.reorder(0.5, "20ms")
        assert "reorder at 0.1 s; Streaming assumes that links are first-in first-out" in str(c.check())


# ---- bounds that cut runs off ----


def test_a_bound_on_depth_is_in_the_verdict():
    orders, result = arrivals(links="reliable fifo", depth=2)
    assert orders == {"", "1", "12"} and not result.complete and result.cut == ["depth 2"]
    assert "ok only within depth 2" in str(result) and "complete:" not in str(result)
    assert arrivals(links="reliable fifo", depth=4)[1].complete


def test_a_bug_is_found_at_its_depth_and_not_before():
    bounds = {"proposals": ["a", "b"], "bug": "one-ballot-variable"}
    steps = len(q.explore("paxos", **bounds).steps)
    assert q.explore("paxos", depth=steps, **bounds).confirmed
    assert q.explore("paxos", depth=steps - 1, **bounds).cut == [f"depth {steps - 1}"]


def test_a_constraint_ends_an_endless_search():
    result = q.explore(
        with_model(Streaming, links="reliable fifo"),
        nodes=2,
        timeouts=9,
        constraint=lambda n: n[1].state["last"] < 4,
        invariants=[lambda n: n[1].state["last"] >= 0],
    )
    assert result.ok and result.cut == ["the constraint"] and "ok only within the constraint" in str(result)
    assert arrivals(links="reliable", constraint=lambda nodes: True)[1].complete
    result = q.explore(with_model(Streaming, links="reliable fifo"), nodes=2, timeouts=9, capacity=2)
    assert result.cut == ["capacity 2"]


def test_a_state_beyond_the_constraint_is_still_judged():
    assert q.explore(Counting, nodes=2, invariants=[in_order], constraint=lambda n: not n[2].state).confirmed


def test_a_run_is_found_past_states_that_are_cut_off():
    def not_reversed(nodes):
        return nodes[2].state != [3, 2, 1]

    result = q.explore(Counting, nodes=2, invariants=[not_reversed], constraint=lambda n: 1 not in n[2].state)
    assert result.confirmed and len(result.steps) == 3


def test_progress_is_searched_within_the_same_bounds():
    class Slow(Counting):
        def on_propose(self, value, ticket):
            pass

    bounds = {"nodes": 2, "proposals": ["a"], "eventually": "decided", "links": "reliable fifo"}
    assert len(q.explore(Slow, depth=5, **bounds).steps) == 4
    assert q.explore(Slow, depth=3, **bounds).cut == ["depth 3"]
    assert q.explore(Slow, constraint=lambda n: len(n[2].state) < 2, **bounds).cut == ["the constraint"]


def test_a_wrong_constraint_is_named():
    def raises(nodes):
        return nodes[2].state[0] < 3

    def changes(nodes):
        nodes[2].state.append(1)
        return True

    here = Path(__file__).name
    with pytest.raises(
        q.ArgumentError, match=f"IndexError.*{here}, line {raises.__code__.co_firstlineno + 1}"
    ):
        q.explore(Counting, nodes=2, constraint=raises)
    with pytest.raises(
        q.ArgumentError, match=f"{here}, line {changes.__code__.co_firstlineno}. changes a node"
    ):
        q.explore(Counting, nodes=2, constraint=changes)
    with pytest.raises(q.UsageError, match="first state of Counting does not meet the constraint"):
        q.explore(Counting, nodes=2, constraint=lambda nodes: None)
    with pytest.raises(q.WrongTypeError, match="constraint is a function"):
        q.explore(Counting, nodes=2, constraint=3)
    with pytest.raises(q.OptionError, match="protocol of your own"):
        q.explore("paxos", proposals=["a"], constraint=raises)
    with pytest.raises(q.OptionError, match="keep no order"):
        q.explore(Counting, nodes=2, capacity=1)
    with pytest.raises(q.RangeError, match="depth"):
        q.explore(Counting, nodes=2, depth=0)


# ---- clients of a register ----


class Forgetful(abd.Register):
    writes_back = False


class Central(q.Node):
    """n1 has the register, and does not persist it."""

    def on_read(self, ticket):
        self.reply(ticket, self.state) if self.id == 1 else self.refuse(ticket, leader=1)

    def on_write(self, value, ticket):
        self.state = value
        self.reply(ticket) if self.id == 1 else self.refuse(ticket, leader=1)


@pytest.mark.slow
def test_abd_is_linearizable_in_every_order():
    result = q.explore(abd.Register, clients=None if os.environ.get("QUORATE_LONG") else ["write a", "read"])
    assert result.complete and result.ok and result.judged["linearizability"] > 10


def test_abd_without_writing_back_has_a_stale_read_that_replays(tmp_path):
    result = q.explore(Forgetful, save=tmp_path)
    assert result.properties["linearizability"] == "violated" and len(result.steps) == 9
    assert result.steps[-1]["then"] == ["n2 answers c2's read with nothing"]
    with q.replay(result.violations[0].file) as c:
        assert c.check()["linearizability"].verdict == "violated" and len(c.history()) == 3
        c.trace.save(tmp_path / "run.html")


def test_a_register_that_forgets_in_a_crash_is_found():
    result = q.explore(Central, proposals=["a", "b"])
    assert (
        result.complete
        and "4 operations" in str(result)
        and "sent an operation again" in "".join(result.never)
    )
    assert q.explore(Central, crashes=1).confirmed


def test_a_register_that_answers_nothing_has_nothing_judged():
    class Mute(q.Node):
        def on_read(self, ticket):
            pass

    assert q.explore(Mute).evidence["linearizability"] == "nothing to judge"


@pytest.mark.parametrize("answer", ["invented", ""])
def test_a_read_of_a_value_that_nobody_wrote_is_found(answer):
    kind = type("Inventive", (Central,), {"on_read": lambda self, ticket: self.reply(ticket, answer)})
    assert q.explore(kind, clients=["read"]).confirmed


@pytest.mark.parametrize(
    ("bounds", "words"),
    [
        ({"clients": ["cas a b"]}, "Central has no on_cas"),
        ({"clients": ["write"]}, "'write' is not an operation"),
        ({"clients": ["read a"]}, "is not an operation"),
        ({"clients": [[]]}, "clients is a list"),
        ({"clients": []}, "clients is a list"),
        ({"clients": 2}, "'clients'"),
        ({"clients": ["read"] * 9}, "at most 8 operations"),
        ({"clients": ["read"], "proposals": ["a"]}, "leave one of them out"),
        ({"eventually": "decided"}, "is a register"),
    ],
)
def test_wrong_clients_are_refused(bounds, words):
    with pytest.raises(q.QuorateError, match=words):
        q.explore(Central, **bounds)


def test_only_a_register_has_clients():
    with pytest.raises(q.OptionError, match="Counting is not one"):
        q.explore(Counting, clients=["read"])
    with q.Cluster(Counting) as c, pytest.raises(q.UnsupportedError, match="has no on_read"):
        c.apply(q.Plan().at(0, "propose", node=1, value="read", client="c1"))


def test_the_command_takes_the_same_arguments(capsys):
    flags = [
        "--client",
        "write a",
        "--client",
        "read,read",
        "--links",
        "reliable,fifo",
        "--depth",
        "2",
        "--json",
    ]
    assert main(["explore", f"{__file__}:Central", *flags]) == 0
    assert json.loads(capsys.readouterr().out)["cut"] == ["depth 2"]
    assert main(["explore", f"{__file__}:Counting", "--constraint", "in_order"]) == 3  # it has no property
    assert "runs beyond the constraint were left out" in capsys.readouterr().out


# ---- symmetry ----


class Vote(q.Node):
    symmetric = True

    def on_start(self):
        self.votes, self.decided = {}, False

    def on_propose(self, value, ticket):
        self.on_message(self.id, self.votes.get(self.id, value))

    def on_message(self, sender, value):
        if self.id not in self.votes:
            self.votes[self.id] = value
            self.send_all(value)
        self.votes[sender] = value
        if list(self.votes.values()).count(value) >= 2 and not self.decided:
            self.decided = True
            self.decide(1, self.chosen(value))

    def chosen(self, value):
        return value


class Biased(Vote):
    symmetric = True

    def on_message(self, sender, value):
        if sender != 3 or self.id == 3:
            super().on_message(sender, value)


@pytest.mark.slow
def test_a_declared_symmetry_leaves_fewer_states_and_the_same_answer():
    whole, reduced = (q.explore(Vote, proposals=["a", "b"], symmetry=on) for on in (False, None))
    assert whole.complete and reduced.complete and "symmetry: on, of nodes" in str(reduced)
    assert whole.distinct / 6 <= reduced.distinct < whole.distinct / 4
    whole, reduced = (q.explore(Vote, proposals=["a", "b"], crashes=1, symmetry=on) for on in (False, None))
    assert reduced.confirmed and len(reduced.steps) == len(whole.steps)


def test_a_symmetry_that_does_not_hold_is_named_with_its_lines():
    here, declared = Path(__file__).name, inspect.getsourcelines(Biased)[1] + 1
    with pytest.raises(q.UnsupportedError) as error:
        q.explore(Biased, proposals=["a"])
    assert f"the symmetry that Biased declares ({here}, line {declared}) does not hold" in str(error.value)
    assert f"on_message ({here}, line {Biased.on_message.__code__.co_firstlineno})" in str(error.value)
    assert str(error.value).endswith("or remove it")
    partly = q.explore(type("Partly", (Biased,), {"symmetric": [1, 2]}), proposals=["a"])
    assert partly.complete and "symmetry: on" in str(partly)
    assert q.explore(Vote, proposals=["a"], byzantine={3: Vote}).complete


def test_whatever_tells_nodes_apart_breaks_the_symmetry():
    class Starts(Vote):
        def on_start(self):
            super().on_start()
            if self.id == 2:
                self.send_all("a")

    class Decides(Vote):
        def chosen(self, value):
            return "b" if self.id == 3 and len(self.votes) == 2 and self.votes[3] == "a" else value

    def n3_never_decides(nodes):
        return not nodes[3].decided

    for kind, bounds, words in [
        (Starts, {}, "on_start .* acts differently"),
        (Decides, {}, "on_message .* acts differently"),
        (Vote, {"invariants": [n3_never_decides]}, r"n3-never-decides \(.*, line \d+\) is violated"),
        (Vote, {"constraint": n3_never_decides}, r"the constraint \(.*, line \d+\) gives another answer"),
    ]:
        with pytest.raises(q.UnsupportedError, match=words):
            q.explore(type("Own", (kind,), {"symmetric": True}), proposals=["a", "b"], **bounds)


@pytest.mark.parametrize("declared", ["all", [0], [[1, 2]], 3])
def test_a_declaration_of_another_form_is_refused(declared):
    with pytest.raises(q.WrongTypeError, match="symmetric of Odd"):
        q.explore(type("Odd", (Vote,), {"symmetric": declared}), proposals=["a"])
