"""An error or a status names the cause that applies, and no other."""

from __future__ import annotations

import pytest
import quorate as q

SHARDED = {"nodes": 6, "shards": 2}  # shard 1 on n1 to n3, shard 2 on n4 to n6


def error_of(call) -> str:
    with pytest.raises(q.QuorateError) as caught:
        call()
    return str(caught.value)


def replicas_of(key: str) -> list[int]:
    ring = q.HashRing([f"n{i}" for i in range(1, 6)], vnodes=16, dialect="xxh3")
    return [int(name[1:]) for name in ring.replicas(key, 3)]


LINK_FAULTS = {
    "loss": (lambda c: c.loss(1), "links lose or corrupt every message"),
    "corruption": (lambda c: c.corrupt(1), "links lose or corrupt every message"),
    "most lost": (lambda c: c.loss(0.99), "links lose or corrupt 99 % of the messages"),
    "delay": (lambda c: c.delay("10s"), "is longer than election_timeout (150 ms)"),
    "bandwidth": (lambda c: c.bandwidth(10), "is longer than election_timeout (150 ms)"),
    "slow nodes": (lambda c: c.slow("all", "1s"), "is longer than election_timeout (150 ms)"),
}


@pytest.mark.parametrize("options", [{"nodes": 5}, SHARDED], ids=["one log", "shards"])
@pytest.mark.parametrize("fault", LINK_FAULTS)
def test_links_that_fail_are_not_called_an_election(fault, options):
    apply, cause = LINK_FAULTS[fault]
    with q.Cluster("raft", **options) as c:
        c.wait_leader()
        apply(c)
        c.run(3)
        texts = [c.status().headline, error_of(lambda: c.wait_leader(1))]
        texts.append(error_of(lambda: c.client().put("a", "b", timeout=1)))
        for text in texts:
            assert cause in text and "reach each other" not in text and "under way" not in text


def test_a_slow_network_is_named_without_any_fault():
    with q.Cluster("raft", delay="1s", jitter="1us") as c:
        assert "a round trip takes 2000 ms" in error_of(lambda: c.wait_leader(1))


@pytest.mark.parametrize("protocol", ["paxos", "versions"])
def test_nodes_without_a_leader_do_not_reach_each_other_either(protocol):
    with q.Cluster(protocol) as c:
        c.loss(1)
        for text in (c.status().headline, error_of(lambda: c.propose("x", timeout=1))):
            assert "every message" in text and "reach each other" not in text


def test_a_leader_without_a_quorum():
    with q.Cluster("raft", check_quorum=False) as c:
        leader = c.wait_leader()
        c.isolate(leader)
        assert (
            f"n{leader} leads; 3 of 3 nodes are up, but it reaches only 1 of them through the partition"
            in (error_of(lambda: c.propose("x", timeout=0.05)))
        )
        for node in {1, 2, 3} - {leader}:
            c.crash(node)
        assert "1 of 3 nodes are up, 2 are needed" in error_of(lambda: c.client().put("a", "b"))


def test_a_client_whose_messages_are_lost():
    with q.Cluster("raft") as c:
        c.wait_leader()
        client = c.client()
        c.loss(1, from_=client)
        assert "between the client and the leader, links lose" in error_of(lambda: client.get("a"))


def test_a_wait_for_another_leader_does_not_say_that_there_is_no_leader():
    with q.Cluster("raft") as c:
        leader = c.wait_leader()
        assert f"n{leader} still leads; the wait" in error_of(lambda: c.wait_leader(1, other_than=leader))


def test_a_wait_for_all_nodes_names_the_one_that_lags():
    with q.Cluster("raft") as c:
        paused = c.wait_leader() % 3 + 1
        c.pause(paused)
        index = c.propose("x").index
        assert f"n{paused} is paused" in error_of(lambda: c.run_until(f"applied >= {index}", timeout=1))


def test_the_quorum_is_that_of_the_current_voters():
    with q.Cluster("raft", nodes=3, spares=2) as c:
        c.wait_leader()
        for _ in range(2):
            c.promote(c.add())
        for node in (1, 2, 3):
            c.crash(node)
        c.run(1)
        assert c.status().headline == "no leader: 2 of 5 nodes are up, 3 are needed"


def test_only_a_node_that_is_none_is_blamed_on_the_leader():
    with q.Cluster("raft") as c:
        assert error_of(c.restart).endswith("'restart' needs 'node'; a correct call: restart(1)")
        assert "while there is no leader" in error_of(lambda: c.restart(c.leader))


@pytest.mark.parametrize("options", [{}, {"replace_after": "1s"}])
def test_a_shard_whose_majority_lost_its_data(options):
    with q.Cluster("raft", **SHARDED, **options) as c:
        c.load(operations=20)
        for node in (4, 5):
            c.crash(node, disk="wiped")
        c.restart("all")
        c.run(3)
        assert "shard 2, on n4, n5 and n6: 3 of 3 nodes are up but 2 of them lost their data" in (
            c.status().headline
        )


def test_every_shard_without_a_leader_is_named():
    with q.Cluster("raft", nodes=9, shards=3) as c:
        c.wait_leader()
        for node in (4, 5, 7, 8):
            c.crash(node)
        c.run(1)
        for text in (c.status().headline, error_of(lambda: c.run_until("applied >= 100", timeout=1))):
            assert (
                "shard 2" in text and "shard 3" in text and "shard 1" not in text and "n1 leads" not in text
            )


@pytest.mark.parametrize(("full", "writable"), [((2,), True), ((2, 5), True), ((4,), False), ((5, 6), False)])
def test_each_shard_needs_room_on_its_leader_and_a_majority(full, writable):
    with q.Cluster("raft", **SHARDED) as c:
        c.wait_leader()
        c.run(0.1)
        for node in full:
            c.fill_disk(node)
        c.run(0.1)
        assert c.status().writable == writable


def test_a_versioned_store_names_the_replicas_that_are_down():
    with q.Cluster("versions", nodes=5) as c:
        client, (first, second, _) = c.client(), replicas_of("k")
        client.put("k", "v")
        context = client.delete("k").context
        c.run(3)
        c.crash(first)
        text = error_of(lambda: client.get("k", context=context))
        assert "a read with a context may need all replicas" in text and f"but n{first} is down" in text
        c.crash(second)
        for call in (lambda: client.get("k"), lambda: client.put("k", "w")):
            text = error_of(call)
            assert "needs 2 of the key's replicas" in text and f"n{first} and n{second} are down" in text


def test_a_versioned_store_names_a_peer_timeout_below_a_round_trip():
    with q.Cluster("versions", nodes=5, delay="400ms") as c:
        client = c.client()
        for call in (lambda: client.put("k", "v"), lambda: client.get("k")):
            assert "is longer than peer_timeout (50 ms)" in error_of(call)
        assert "peer_timeout" in c.status().headline
        assert "peer_timeout is too short" in str(c.check())


class Mute(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        pass


@pytest.mark.slow
def test_a_protocol_that_never_answers_is_not_excused_by_the_network():
    text = q.grade(Mute, seeds=1, events=200)["progress"].text
    assert "no node answered a proposal" in text and "reach each other" not in text
    assert "n2 was down; requests were waiting at n1 and n3" in text


class Slow(q.Node):
    """Answers one request a second, and takes each retry for a new request."""

    judged_by = ""
    fault_model = {"links": "reliable fifo", "crashes": "0", "time_scale": 0.15}  # noqa: RUF012

    def on_start(self):
        self.tickets = []

    def on_propose(self, value, ticket):
        self.tickets.append(ticket)
        if len(self.tickets) == 1:
            self.set_timer("served", 1)

    def on_timer(self, name):
        self.reply(self.tickets.pop(0))
        if self.tickets:
            self.set_timer("served", 1)


@pytest.mark.slow
def test_a_first_seed_without_answers_does_not_cost_the_point_for_determinism():
    assert q.grade(Slow, nodes=3, seeds=1, events=200)["determinism"].points == 0
    assert q.grade(Slow, nodes=3, seeds=8, events=200)["determinism"].points == 1


def test_a_replay_with_another_hash_raises_what_its_help_says():
    run = q.explore("paxos", proposals=["a", "b"], bug="one-ballot-variable", jobs=1).violations[0].run
    with pytest.raises(q.FailedError, match="hash"):
        q.replay({**run, "hash": "0000000000000001"})
    assert "FailedError if the trace hash differs" in q.replay.__doc__


# ---- deleted values that return ----


def returned(c) -> int:
    result = c.check()
    assert result.ok and ("a deleted value returned" in str(result)) == bool(result.writes["returned"])
    return result.writes["returned"]


@pytest.mark.parametrize(("begin", "end"), [("pause", "resume"), ("isolate", "heal")])
def test_a_write_that_was_stored_twice_outlives_its_deletion(begin, end):
    """The paused node acknowledges its late copy; the isolated one gives up, and keeps it."""
    with q.Cluster("versions", nodes=5, seed=1) as c:
        client = c.client()
        getattr(c, begin)(1)
        client.put("k", "secret")
        client.delete("k")
        c.run(3)
        c.resume(1) if end == "resume" else c.heal()
        c.run(2)
        assert client.get("k").values == ("secret",) and returned(c) == 1


def test_a_deletion_that_is_lost_with_its_disk():
    with q.Cluster("versions", nodes=3, read_quorum=1, write_quorum=1) as c:
        client = c.client()
        context = client.put("k", "secret").context
        c.run(1)
        c.crash(2)
        c.crash(3)
        client.delete("k", context=context)
        c.crash(1, disk="wiped")
        c.restart("all")
        c.run(3)
        assert client.get("k").values == ("secret",) and returned(c) == 1


def test_a_value_that_is_written_again_or_was_not_seen_has_not_returned():
    with q.Cluster("versions", nodes=5) as c:
        client = c.client()
        client.put("k", "v")
        client.delete("k")
        first = client.put("k", "v")
        client.put("k", "w")
        client.delete("k", context=first.context)
        c.load(operations=500)
        c.run(2)
        assert client.get("k").values == ("w",) and returned(c) == 0
