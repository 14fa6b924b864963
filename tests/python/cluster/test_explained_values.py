"""An explanation shows the values that were decided."""

import re

import quorate as q


class Eager(q.Node):
    def on_propose(self, value, ticket):
        self.decide(1, value)
        self.reply(ticket)


def values_in(cluster):
    with cluster:
        return set(re.findall(r"decides .*: value (.*)", str(cluster.check().explain("agreement"))))


def split(*values):
    c = q.Cluster("floodset", nodes=4, seed=1)
    c.partition([1, 2], [3, 4])
    for node, value in zip((1, 4), values, strict=True):
        c.propose_later(value, node=node)
    c.run(1)
    return c


def test_of_proposals():
    assert values_in(split("apple", "a term b")) == {'"apple"', '"a term b"'}


def test_long_or_binary_values_stay_apart():
    assert len(values_in(split("ü" * 300 + "a", "ü" * 300 + "b"))) == 2
    assert len(values_in(split(b"\xff", b"\xfe"))) == 2


def test_of_a_counterexample():
    run = q.explore(Eager, nodes=2, proposals=["apple", "pear"]).violations[0].run
    assert values_in(q.replay(run)) == {'"apple"', '"pear"'}


def test_of_a_campaign():
    values = values_in(q.replay(q.campaign(Eager, 1, events=100).violations[0].run))
    assert [value[0] for value in values] == ['"', '"']
