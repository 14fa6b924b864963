"""A write of the versioned store fails as too large only if no other copy of it may be stored."""

import pytest
import quorate as q
from schedules import hold_back, in_flight, step_until

KEY = "k"
RING = q.HashRing(["n1", "n2", "n3"], vnodes=16, dialect="xxh3")
FIRST, SECOND, OUTSIDER = (int(name[1:]) for name in RING.replicas(KEY, 3))
NEW = "N" * 30000
DOUBT = "may or may not be stored.*128 KiB"


def store(**options):
    quiet = {"anti_entropy": 0, "read_repair": False}
    return q.Cluster("versions", nodes=3, copies=2, read_quorum=1, write_quorum=1, **quiet, **options)


def reach_only(c, client, node):
    for other in c.nodes:
        (c.reconnect if other == node else c.cut)((client, other))
    return client


def fill(c, node):
    """Fills the key at this node alone."""
    client = reach_only(c, c.client(), node)
    c.isolate(node)
    for number in range(4):
        client.put(KEY, str(number) * 30000)
    c.run(0.01)
    c.heal()
    c.run(0.3)


def holds_new(c, node):
    return c.value(node, KEY) == NEW


@pytest.mark.parametrize("node", [FIRST, OUTSIDER])
def test_the_refusal_of_the_only_copy_is_certain(node):
    with store() as c:
        fill(c, FIRST)
        client = reach_only(c, c.client(), node)
        client.get(KEY)  # a client keeps to the node that has answered it
        with pytest.raises(q.TooLargeError, match="128 KiB; nothing was written"):
            client.put(KEY, NEW)


def test_a_client_has_sent_the_write_to_another_node_before():
    with store() as c:
        fill(c, SECOND)
        client = reach_only(c, c.client(), FIRST)
        c.loss(1, from_=FIRST, to=client)
        write = client.start("put", KEY, NEW)
        step_until(c, lambda: holds_new(c, FIRST))
        reach_only(c, client, SECOND)
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            write.result()


def test_the_network_has_duplicated_the_request():
    with store() as c:
        fill(c, FIRST)
        client = reach_only(c, c.client(), FIRST)
        client.get(KEY)
        c.duplicate(1, link=(client, FIRST))
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            client.put(KEY, NEW)


def through_outsider(c):
    client = reach_only(c, c.client(), OUTSIDER)
    client.get(KEY)
    return client.start("put", KEY, NEW)


def test_a_node_has_forwarded_the_write_to_another_replica_before():
    with store(client_retry=0.5) as c:
        fill(c, SECOND)
        c.loss(1, from_=FIRST, to=OUTSIDER)
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            through_outsider(c).result()
        assert holds_new(c, FIRST)


def test_a_substitute_refuses_the_write_that_it_has_forwarded():
    with store(client_retry=0.5, sloppy=True, upkeep="100s") as c:
        fill(c, OUTSIDER)
        c.client().get(KEY)
        c.loss(1, from_=FIRST, to=OUTSIDER)
        c.isolate(SECOND)
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            through_outsider(c).result()
        assert holds_new(c, FIRST)


def test_a_late_refusal_arrives_after_the_write_was_forwarded_again():
    with store(client_retry=0.5) as c:
        fill(c, FIRST)
        write = through_outsider(c)
        refusal = hold_back(c, FIRST, OUTSIDER, "answer")
        c.loss(1, from_=SECOND, to=OUTSIDER)
        step_until(c, lambda: holds_new(c, SECOND))
        c.deliver(refusal)
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            write.result()


def test_the_network_has_duplicated_the_forwarded_write():
    with store() as c:
        fill(c, FIRST)
        write = through_outsider(c)
        (forward,) = step_until(c, lambda: in_flight(c, OUTSIDER, FIRST, "forward"))
        c.deliver(forward, copy=True)
        c.postpone(forward, "100s")
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            write.result()
        client = reach_only(c, c.client(), FIRST)
        found = client.get(KEY)
        with pytest.raises(q.TooLargeError):  # the duplicate is older than this write
            client.put(KEY, NEW)
        client.put(KEY, "small", context=found.context)
        c.deliver(forward)
        c.run(0.1)
        assert client.get(KEY).values == (NEW, "small")


@pytest.mark.slow
@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_a_refusal_is_uncertain_while_a_fault_duplicates_messages(runtime):
    patient = {"timeout": "60s", "peer_timeout": "20s", "client_retry": "20s"}
    try:
        c = q.Cluster("versions", nodes=3, write_quorum=3, runtime=runtime, **patient)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        client = c.client()
        for number in range(4):
            client.put(KEY, str(number) * 30000)
        with pytest.raises(q.TooLargeError):
            client.put(KEY, NEW)
        c.duplicate(1)
        with pytest.raises(q.UnknownOutcome, match=DOUBT):
            client.put(KEY, NEW)
        c.heal()
        c.run(0.2)
        with pytest.raises(q.TooLargeError):
            client.put(KEY, NEW)
