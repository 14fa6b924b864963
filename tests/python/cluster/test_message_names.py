"""Steps that name a message by its content, and the ends of a hold."""

import pytest
import quorate as q

LONG = "é" * 20


class Teller(q.Node):
    def on_start(self):
        self.heard = []
        for number in (1, 2, 3) if self.id == 1 else ():
            self.send(2, ["short", number, "x"])
            self.send(2, ["long", *[LONG] * 9, number, *[LONG] * 9])

    @property
    def state(self):
        return self.heard

    def on_message(self, sender, message):
        self.heard.append(message[1 if message[0] == "short" else 10])


@pytest.fixture
def c():
    with q.Cluster(Teller, nodes=2) as cluster:
        cluster.hold()
        yield cluster


def test_the_nearest_content_wins_and_then_the_oldest(c):
    for like in ("[short, 3]", "nothing like it", '["short", 1, "x"]'):
        c.deliver(link=(1, 2), kind="short", like=like)
    assert c.state(2) == [3, 1, 2]
    with pytest.raises(q.NotFoundError, match="no message of the kind 'short'"):
        c.deliver(kind="short", like="[short, 3]")


def test_a_field_may_have_moved(c):
    c.deliver(link=(1, 2), kind="short", like="[2, short, x]")
    assert c.state(2) == [2]


def test_a_script_tells_long_messages_apart(c):
    *_, first, _, second = c.under_way()
    c.deliver(second), c.lose(first), c.postpone(c.under_way()[2], 0.1)
    script = q.PlaySession(c).script()
    assert script.count("like=") == 3 and '"#' not in script
    exec(script, {"Teller": Teller})


def test_a_message_has_only_one_name(c):
    with pytest.raises(q.ArgumentError, match="leave out the link and 'like'"):
        c.deliver(c.under_way()[0], like="x")
    with pytest.raises(q.ArgumentError, match="leave out 'on'"):
        c.lose(on="send:short", like="x")


def test_the_end_of_a_hold_leaves_other_faults(c):
    c.cut((2, 1), one_way=True)
    c.hold(over=True)
    c.run(0.1)
    assert len(c.state(2)) == 6 and any(fault["ongoing"] for fault in c.faults())
