"""A short failure lists its steps, alike in model checking, in a replay and in a schedule by hand."""

import collections
import copy
import dataclasses
import json
import logging
import pickle
import random
import re

import pytest
import quorate as q

LOG = logging.getLogger(__name__)


class Hasty(q.Node):
    """It logs, so that no second run can explain it."""

    def on_start(self):
        self.choice = None

    def on_propose(self, value, ticket):
        self.send_all({"type": "choose", "a": list(range(99)), "value": value})

    def on_message(self, sender, message):
        LOG.debug("chooses")
        if self.choice is None:
            self.choice = message["value"]
            self.persist(1)
            self.decide(1, self.choice)


def steps_of(text):
    lines = re.findall(r"(?m)^(?: +\d+\. | {7}\S).*", str(text))
    return [re.sub(r"\d\.\d{6} s  |\"a\": \[.*\.\.\., ", "", line).strip() for line in lines]


def test_a_counterexample_and_its_replay_have_the_same_steps():
    found = q.explore(Hasty, nodes=2, proposals=["a", "b"], jobs=1)
    with q.replay(found.violations[0].run, protocol=Hasty) as c:
        replayed = steps_of(c.check().explain())
    assert [line for line in replayed if "persists" not in line] == steps_of(found)
    assert "choice = 'a'" in replayed


def test_a_schedule_by_hand_is_listed_across_a_restart_and_a_rollback():
    with q.Cluster(Hasty, nodes=3) as c:
        c.hold()
        c.propose_later("a", node=1), c.deliver(link=(1, 2))
        saved = c.fork()
        c.deliver(link=(1, 3)), c.rollback(saved), saved.close()
        c.crash(2), c.restart(2), c.propose_later("b", node=3), c.deliver(link=(3, 2))
        c.deliver(link=(3, 1))
        assert steps_of(c.check().explain()) == [
            '1. n1 receives the proposal "a"',
            'n1 sends {"type": "choose", "value": "a"} to n2, n3',
            '2. n2 receives {"type": "choose", "value": "a"} from n1',
            *["choice = 'a'", "n2 persists 1", 'n2 decides "a" in instance 1'],
            *["3. n2 crashes", "4. n2 restarts with its disk", "choice = None"],
            '5. n3 receives the proposal "b"',
            'n3 sends {"type": "choose", "value": "b"} to n1, n2',
            '6. n2 receives {"type": "choose", "value": "b"} from n3',
            *["choice = 'b'", "n2 persists 1", 'n2 decides "b" in instance 1'],
        ]


def test_a_crash_names_the_write_that_it_has_met():
    class Writer(q.Node):
        def on_propose(self, value, ticket):
            self.persist(value)

    with q.Cluster(Writer, nodes=2, invariants=[lambda nodes: 1 in nodes]) as c:
        c.propose_later("a", node=1), c.run(1), c.propose_later("b", node=1), c.crash(1)
        assert "3. n1 crashes; the write of step 2 is not synced" in steps_of(c.check().explain())[-1]


def changed(before, after):
    class Changes(q.Node):
        def on_start(self):
            self.x, self.done = before, False

        def on_propose(self, value, ticket):
            self.x, self.done = copy.deepcopy(after), True

    c = q.Cluster(Changes, nodes=1, invariants=[lambda nodes: not nodes[1].done])
    c.hold(), c.propose_later("a", node=1)
    return c


def changes(before, after):
    return ", ".join(steps_of(changed(before, after).check().explain())[1:]).removesuffix(", done = True")


@dataclasses.dataclass
class Entry:
    value: object


class Ballot:
    def __init__(self, number):
        self.number = number

    def __repr__(self):
        self.number += 1
        return f"ballot {self.number}"


Pair = collections.namedtuple("Pair", "a b")


@pytest.mark.parametrize(
    ("before", "after", "said"),
    [
        ([Entry(1)] * 999, [Entry(1)] * 998 + [Entry(2)], "x[998] = Entry(value=2)"),
        (Pair("a" * 40, 1), Pair("a" * 40, 2), "x.b = 2"),
        (list(range(30)), list(range(29)), "x[29] is removed"),
        (set(range(30)), set(range(1, 31)), "x -= 0, x += 30"),
        (None, collections.defaultdict(set, a=[Ballot(1)]), "x = {'a': [Ballot(number=1)]}"),
        (None, collections.deque([object(), "\x1b, ]"]), r"x = [object(), '\x1b, ]']"),
    ],
)
def test_a_change_names_its_place(before, after, said):
    assert changes(before, after) == said


@pytest.mark.parametrize("seed", range(10))
def test_python_can_execute_the_changes(seed):
    draw = random.Random(seed)
    texts = ["a, b", "it's", "]", ": {", "\\"]
    before = {key: [[draw.choice(texts), key] for _ in range(6)] for key in [*texts, 1, "1", ""]}
    after = copy.deepcopy(before)
    for key in draw.sample(list(before), 3):
        draw.choice(after[key])[0] += draw.choice(texts)
    exec(changes(before, after).replace(", x[", "; x["), {"x": before})
    assert before == after


def test_only_a_printed_node_calls_a_repr_of_the_user():
    with changed(None, [Ballot(1)]) as c:
        c.check()
        assert "x=[ballot 2]" in str(c.node(1))


class Counts(q.Node):
    def on_start(self):
        self.count = 0
        self.set_timer("tick", 0.01)

    def on_timer(self, name):
        self.count += 1
        self.set_timer("tick", 0.01)

    def on_propose(self, value, ticket):
        pass


@pytest.mark.slow
def test_a_long_failure_has_its_last_step_and_the_call_that_shrinks_it():
    given = {"invariants": {"small": lambda nodes: all(node.count < 300 for node in nodes.values())}}
    run = q.campaign(Counts, 1, nodes=1, events=2000, plan=q.Plan(), **given).violations[0].run
    text = q.replay(run, protocol=Counts, **given).check().explain("small").text
    assert "then count = 300" in text and "q.shrink(run)" in text and not steps_of(text)


@pytest.mark.slow
def test_a_stuck_seed_shows_its_nodes():
    stuck = q.campaign(Counts, 1, nodes=3, events=200).stuck[0]
    assert json.loads(json.dumps(stuck)) == stuck and pickle.loads(pickle.dumps(stuck)).seed == 1
    text = q.replay(stuck.run, protocol=Counts).check().explain().text
    assert re.search(r'n\d: count=\d+\n +\d+ requests? .*waiting.*its timers: "tick"', text), text


def test_a_client_keeps_its_number_after_a_timeout():
    class Wrong(q.Node):
        def on_write(self, value, ticket):
            pass

        def on_read(self, ticket):
            self.reply(ticket, "z")

    with q.Cluster(Wrong, nodes=1) as c:
        with pytest.raises(q.QuorateError):
            (client := c.client()).write("a")
        client.read()
        text = c.check().explain().text
    assert "by client 1 " in text and 'n1 answers c1\'s read with "z"' in text


def test_a_bare_assertion_names_its_line():
    exec(compile("def few(nodes):\n assert nodes\n assert not nodes", "rules.py", "exec"), rules := {})
    assert "rules.py, line 3" in q.Cluster(Counts, invariants=[rules["few"]]).check()["few"].text


@pytest.mark.slow
def test_campaigns_and_plain_runs_read_no_fields(monkeypatch):
    reads = []
    monkeypatch.setattr(
        "quorate._user.hosting.scripts.described", lambda node, compares: reads.append(compares)
    )
    run = q.campaign(Hasty, 2, nodes=3, events=200).violations[0].run
    q.Cluster(Counts).run(1)
    assert not any(reads)
    q.replay(run, protocol=Hasty)
    assert 0 < sum(reads) <= 250 + 3


def test_a_role_of_its_own_does_not_follow():
    class Replica(q.Node):
        def on_propose(self, value, ticket):
            self.become("recovering"), self.become("replica")
            self.state = value

    with q.Cluster(Replica, nodes=1, invariants=[lambda nodes: not nodes[1].state]) as c:
        c.propose_later("a", node=1)
        steps = steps_of(c.check().explain())
    assert steps[-1] == "n1 becomes replica" and "follows" not in steps[-2]
