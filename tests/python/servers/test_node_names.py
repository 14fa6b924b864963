"""A name in a plan or a call means the node that verdicts print with that name."""

import pytest
import quorate as q
from program_support import virtual

pytestmark = virtual


def server():
    return q.Server(command="sleep 99", ready="true", test="sleep 1")


@pytest.mark.parametrize(
    ("options", "name", "number"),
    [({}, "n0", 1), ({}, "n1", 2), ({"node_names": "n7,n5"}, "n5", 2), ({"revision": 2}, "n1", 1)],
)
def test_calls_and_plans_agree(options, name, number):
    with q.Cluster(server(), nodes=2, **options) as c:
        c.crash(name)
        assert not c.node(number).up and not c.node(name).up
        c.apply(q.Plan.from_json(q.Plan().restart(name).to_json()))
        assert c.node(number).up


def test_a_name_that_is_never_printed_is_refused():
    with q.Cluster(server(), nodes=2) as c, pytest.raises(q.QuorateError, match="name as in its log"):
        c.crash("n2")
    with q.Cluster("raft") as c, pytest.raises(q.QuorateError, match="not n0"):
        c.apply(q.Plan().crash("n0"))


def test_a_campaign_reads_names_in_every_field():
    def found(a, b):
        plan = q.Plan().cut(a, b).partition([a], [b]).pause([a, b]).isolate(b).crash(on="send", by=a)
        return q.campaign(server(), seeds=1, nodes=2, recovery=0, plan=plan)

    named, numbered = found("n0", "n1"), found(1, 2)
    assert (named.hash, named.directives) == (numbered.hash, numbered.directives)
