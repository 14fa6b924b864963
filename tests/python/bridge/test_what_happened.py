"""Errors follow what happened, and not only their status."""

import asyncio

import pytest
import quorate as q

READS = {
    "get": lambda k: k.get("a", timeout=0.01),
    "get_many": lambda k: k.get_many(["a", "b"], timeout=0.01),
    "scan": lambda k: k.scan(timeout=0.01),
    "locks": lambda k: k.locks(timeout=0.01),
    "wait": lambda k: k.start_wait("a").result(0.01),
    "transact": lambda k: k.transact(lambda t: t.__setitem__("b", t["a"]), timeout=0.01),
}


def unanswered(call, protocol="raft", **options):
    with q.Cluster(protocol, nodes=3, seed=1, **options) as c:
        client = c.client()
        client.put("a", "1")
        c.pause("all")
        with pytest.raises(q.UnknownOutcome) as raised:
            call(client)
    return str(raised.value)


@pytest.mark.parametrize(
    ("name", "options"),
    [*((name, {}) for name in READS), ("get_many", {"shards": 2}), ("get", {"protocol": "versions"})],
)
def test_a_read_that_times_out_has_changed_nothing(name, options):
    said = unanswered(READS[name], **options)
    assert "changes nothing" in said and "executed" not in said


@pytest.mark.parametrize("options", [{}, {"shards": 2}, {"protocol": "versions"}])
def test_a_write_that_times_out_may_still_be_executed(options):
    assert "may still be executed" in unanswered(lambda k: k.put("a", "2", timeout=0.01), **options)


@pytest.mark.parametrize("shards", [0, 2])
def test_so_may_a_commit(shards):
    said = unanswered(lambda k: k.transact(lambda t: t.__delitem__("a"), timeout=0.01), shards=shards)
    assert "may still be executed" in said


@pytest.mark.parametrize(
    ("protocol", "option"),
    [
        ("2pc", "max_transactions"),
        ("3pc", "max_transactions"),
        ("paxos", "max_waiting"),
        ("raft", "max_pending"),
    ],
)
def test_a_full_queue_names_its_option(protocol, option):
    with q.Cluster(protocol, nodes=3, seed=1, **{option: 1}) as c:
        c.run(1)
        last = [c.propose_later(value, node=c.leader or 1) for value in "abc"][-1]
        with pytest.raises(q.FullError, match=f"raise the option {option}"):
            last.result()


def test_a_transaction_beyond_the_limit_names_it():
    with q.Cluster("2pc", nodes=3, seed=1, max_transactions=1) as c:
        c.transaction_later([1, 2])
        with pytest.raises(q.FullError, match="max_transactions"):
            c.transaction([1, 2])


def test_a_transaction_that_has_refused_a_write_commits_no_other():
    with q.Cluster("raft", seed=1) as c:
        client = c.client()
        with pytest.raises(q.TooLargeError), client.transaction() as t:
            t["a"] = "1"
            with pytest.raises(q.TooLargeError):
                t["b"] = bytes(32 << 20)
        assert client.scan() == []


def test_no_keys_have_no_values():
    with q.Cluster("raft", seed=1) as c:
        assert c.client().get_many(iter(())) == asyncio.run(c.client().aio.get_many([])) == []
        assert c.now == 0


@pytest.mark.filterwarnings("error")
def test_a_mixture_without_labels_says_why_nothing_fails():
    mixture = q.GaussianMixture(1, 1).fit([19.0, 20.0, 21.0])
    assert "without a label" in repr(mixture)
    assert mixture.failure_probability([100.0])[0] == 0
    with pytest.warns(UserWarning, match="label one first"):
        mixture.failure_probability([100.0])
