"""Faults that aim at messages, and a restart between two messages."""

import pytest
import quorate as q


class Asker(q.Node):
    """A proposal asks n2, or changes the role. The state lists what the node has heard."""

    def on_start(self):
        self.state = []

    def on_propose(self, value, ticket):
        if value == "lead":
            self.become("leader")
        else:
            self.send(2, ["ask", value])
        self.reply(ticket)

    def on_message(self, sender, message):
        self.state.append(message[1])
        if message[0] == "ask":
            self.send(sender, ["answer", message[1]])


@pytest.fixture
def c():
    with q.Cluster(Asker, nodes=3, seed=1) as cluster:
        yield cluster


def answers(c, *values):
    for value in values:
        c.propose(value, 1)
        c.run(0.1)
    c.run(0.1)
    return "".join(c.state(1))


@pytest.mark.parametrize(
    "verb, fields, heard",
    [
        ("lose", {}, "bc"),
        ("lose", {"count": 2}, "c"),
        ("lose", {"on": "send:ask"}, "bc"),
        ("lose", {"on": ["send:other", "send:answer"]}, "bc"),
        ("lose", {"on": "send:other"}, "abc"),
        ("lose", {"at": 0.05, "until": 0.15, "count": 9}, "ac"),
        ("lose", {"to": 3}, "abc"),
        ("lose", {"from_": 3}, "abc"),
        ("lose", {"link": (1, 2)}, "abc"),
        ("lose", {"link": (1, 2), "both": True}, "bc"),
        ("lose", {"probability": 1e-9}, "abc"),
        ("postpone", {"delay": 0.15}, "bac"),
        ("postpone", {"release": "role"}, "bc"),
        ("postpone", {"release": "again", "count": 3}, "ab"),
        ("postpone", {"release": "again", "delay": 0.15}, "bca"),
        ("duplicate", {}, "aabc"),
        ("duplicate", {"release": "receive:answer", "spread": {"constant": 0.15}}, "abac"),
    ],
)
def test_which_messages_are_hit(c, verb, fields, heard):
    fields = {"on": "send:answer", "at": 0, **fields}
    plan = q.Plan().at(fields.pop("at"), verb, **fields)
    c.apply(q.Plan.from_json(plan.to_json()))
    assert answers(c, *"abc") == heard


@pytest.mark.parametrize(
    "moment, cause",
    [
        ("role", lambda c: c.propose("lead", 1)),
        ("start", lambda c: c.crash(1, for_=0.01)),
        ("timer", lambda c: c.heal()),
    ],
)
def test_a_message_waits_for_its_moment_also_in_a_fork(c, moment, cause):
    c.postpone(on="send:answer", release=moment)
    assert answers(c, "a") == "" and len(c.under_way()) == 1
    assert f"postpone answer from n2 to n1, released on {moment}" in str(c.faults())
    for one in (c.fork(), c):
        cause(one)
        assert answers(one) == "a"


def test_a_node_restarts_between_two_messages(c):
    c.crash(on="send:answer", for_=0, count=2)
    for value in "abc":
        c.propose_later(value, 1)
    assert answers(c) == "abc" and c.state(2) == ["c"]


@pytest.mark.parametrize(
    "verb, fields, says",
    [
        ("lose", {"on": "leader"}, "send:KIND"),
        ("lose", {"on": "send", "message": 5}, "both 'message' and 'on'"),
        ("lose", {"message": 5, "to": 1}, "only with 'on'"),
        ("lose", {"on": "send", "probability": 0}, "above 0"),
        ("postpone", {"on": "send"}, "needs 'delay'"),
        ("postpone", {"on": "send", "release": "rol"}, "role"),
        ("postpone", {"on": "send", "release": "rare"}, "cannot be 'rare'"),
        ("duplicate", {"probability": 1, "release": "role"}, "only with 'on'"),
        ("crash", {"on": "send", "count": 2}, "needs 'for'"),
    ],
)
def test_refusals(c, verb, fields, says):
    with pytest.raises(q.UsageError, match=says):
        getattr(c, verb)(**fields)


def test_an_old_answer_waits_for_a_request_that_is_not_cut_off(c):
    c.postpone(on="send:answer", release="again")
    assert answers(c, "a") == ""
    c.isolate(1, for_=0.1)
    assert answers(c, "b") == ""
    assert answers(c, "c") == "ac"


def test_a_postponed_message_is_never_early():
    with q.Cluster(Asker, delay=1) as c:
        c.postpone(on="send:ask", release="leader")
        c.propose("a", 1)
        c.propose("lead", 2)
        c.run(0.9)
        assert c.state(2) == []
        c.run(0.5)
        assert c.state(2) == ["a"]


@pytest.mark.slow
@pytest.mark.parametrize("jobs", [1, 2])
@pytest.mark.parametrize(("protocol", "kind"), [(Asker, "ask"), ("raft", "vote_request")])
@pytest.mark.filterwarnings("ignore:.*raft has no such message")
def test_a_campaign_names_a_plan_that_misses_in_every_seed(protocol, kind, jobs):
    def warns(plan):
        return "did nothing" in str(q.campaign(protocol, seeds=4, nodes=3, jobs=jobs, events=300, plan=plan))

    assert warns(q.Plan().at(0, "lose", on="send:misspelt"))
    assert warns(q.Plan().at(0, "crash", node="leader"))
    assert not warns(q.Plan().at(0, "lose", on=f"send:{kind}"))
    assert not warns(q.Plan().at(0.1, "crash", node=2))
    assert not warns(None)
