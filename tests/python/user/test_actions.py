"""C executes the usual calls of a node's actions. They do what the methods in Python do."""

import inspect
import pydoc
import sys
from unittest import mock

import pytest
import quorate as q

pytestmark = pytest.mark.filterwarnings("ignore:.*all nodes share it")

VALUES = (1, {"b": [1.5], "a": None}, "\udcff", "\ud800", {1}, 2**70, float("nan"))
DELAYS = (0, 1, 0.1 + 0.2, 1e-10, 1.4e-9, 1.5e-9, -1.0, 1e30, 10**400, float("nan"), "2ms", "soon")
NUMBERS = (0, 2, -1, 65538, 2**64 - 1, 2**64, True, 2.0, None)
CALLS = [
    *(("send", to, "a") for to in (0, 2, 9, -1, 65538, 2**70, True, 2.0, None)),
    *((*start, value) for start in (("send", 2), ("send_all",), ("persist",)) for value in VALUES),
    *(("set_timer", "t", delay) for delay in DELAYS),
    *(("set_timer", name, 0.5) for name in ("", "a\0b", b"t", "\udcff", "t" * 99, 1)),
    *(("clear_timer", name) for name in ("t", "", "a\0b", 1)),
    *((name, 1, value) for name in ("reply", "decide") for value in (*VALUES, "", "é", b"\xff", None)),
    *(call for n in NUMBERS for call in (("refuse", n), ("refuse", 1, n), ("reply", n), ("decide", n, "a"))),
    *(("become", role) for role in ("leader", "coordinator", "", "a\0b", 1)),
    ("send", 2),
    ("persist", 1, 2),
]


def run(act):
    """The hash of a run in which n1 acts, and the action's result or error."""

    results = []

    class Acting(q.Node):
        def on_start(self):
            try:
                results.extend([act(self)] if self.id == 1 else [])
            except Exception as error:
                results.append(repr(error))

        def on_message(self, sender, message):
            pass

        def on_timer(self, name):
            pass

    try:
        with q.Cluster(Acting, nodes=2, seed=1) as c:
            c.run(2)
            return c.hash, results[0]
    except q.ScriptError as error:
        return None, str(error)


@pytest.mark.parametrize("call", CALLS, ids=lambda call: ascii(call)[:40])
def test_an_action_does_what_its_method_does(call):
    name, *args = call
    in_c = run(lambda node: vars(q.Node)[name](node, *args))
    assert in_c == run(lambda node: getattr(q.Node, name)(node, *args))


@pytest.mark.parametrize("call", [("become", "leader"), ("become", "x"), ("decide", 1, "a"), ("refuse", 1)])
@pytest.mark.parametrize("keyword", ["term", "leader", "ballot", "outcome"])
def test_so_it_does_with_a_keyword(call, keyword):
    name, *args = call
    for number in NUMBERS:
        in_c, in_python = (
            run(lambda node, f=f, n=number: f(node, *args, **{keyword: n}))
            for f in (vars(q.Node)[name], getattr(q.Node, name))
        )
        assert in_c == in_python


def test_random_draws_what_its_method_draws():
    assert run(lambda node: node.random.random()) == run(lambda node: type(node.random).random(node.random))


def test_become_calls_a_replaced_note():
    with mock.patch.object(q.Node, "note", autospec=True) as note:
        run(lambda node: node.become("leader", term=2))
    note.assert_called_with(mock.ANY, "role", detail="leader", term=2, peer=0)


def test_usual_calls_run_no_python_and_keep_no_reference():
    def act(node):
        events, message = [], ["a"]
        sys.setprofile(lambda _, event, __: events.append(event))
        locals()  # an older Python keeps this dict while it profiles
        before = sys.getrefcount(message), sys.getrefcount(node), sys.getrefcount(node._x)
        node.send(2, message)
        node.send_all(message)
        node.persist(message)
        node.set_timer("t", 0.5)
        node.clear_timer("t")
        node.reply(1, "a")
        node.refuse(2, None)
        node.decide(1, "a")
        node.become("candidate")
        node.decide(2, "a", ballot=2)
        node.become("leader", term=1, leader=1)
        node.random.random()
        sys.setprofile(None)
        after = sys.getrefcount(message), sys.getrefcount(node), sys.getrefcount(node._x)
        return [events.count("call"), before == after]

    assert run(act)[1] == [0, True]


def test_a_delivery_keeps_no_reference():
    class Keeping(q.Node):
        def on_start(self):
            self.send(1, ["a"])

        def on_message(self, sender, message):
            self.kept = [message, ["a"]]
            self.set_timer("count", 0.1)

        def on_timer(self, name):
            self.state = len({*map(sys.getrefcount, self.kept)})

    with q.Cluster(Keeping, nodes=1) as c:
        c.run(1)
        assert c.state(1) == 1


def test_send_all_calls_a_replaced_send():
    with mock.patch.object(q.Node, "send", autospec=True) as send:
        run(lambda node: node.send_all("a"))
    send.assert_called_with(mock.ANY, 0, "a", at_once=False)


def test_help_shows_the_methods():
    assert inspect.isfunction(q.Node.send)
    shown = pydoc.plain(pydoc.render_doc(q.Node)).replace("'", "")
    assert "set_timer(self, name: str, seconds: Seconds)" in shown
