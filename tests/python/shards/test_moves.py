"""A slot moves with its client sessions, locks and prepared transactions."""

import contextlib
import re

import pytest
import quorate as q
from sharded import keys_of, place, unfinished


def cluster(**options):
    """Shard i is on node i alone. "a" is in shard 1, and "b" in shard 2."""
    c = q.Cluster("raft", nodes=4, shards=4, replicas=1, seed=3, timeout=10, **options)
    c.wait_leader()
    client = c.client()
    for key, shard in (("a", 1), ("b", 2)):
        place(c, key, shard)
        c.run_until("idle")
        client.get(key)  # it learns where the key is
        client.put(key, "100")
    return c, client


def move_away(c):
    """Both slots go to other shards, and their old shards are lost for good."""
    c.move("a", to=3), c.move("b", to=4)
    c.run(0.1)
    assert [shard["keys"] for shard in c.balance().shards] == [0, 0, 1, 1]
    c.crash(1, disk="gone"), c.crash(2, disk="gone")


def start_transfer(client):
    t = client.transaction()
    t["a"], t["b"] = str(int(t["a"]) - 5), str(int(t["b"]) + 5)
    return t._commit()


def await_answers(c, client, count):
    """Runs until the shards have sent that many answers to the client. The last one is still in flight."""
    seen, sends = len(c.trace), {name: kind for kind, name in c.trace.kinds.items()}["send"]
    while count:
        c.step()
        kinds, peers = c.trace.column("kind"), c.trace.column("peer")
        count -= sum(kinds[i] == sends and peers[i] == client.id for i in range(seen, len(kinds)))
        seen = len(kinds)


@pytest.mark.parametrize(("bug", "value"), [("", "100!"), ("move-forgets-sessions", "100!!")])
def test_the_new_shard_answers_a_retry(bug, value):
    c, client = cluster(bug=bug)
    c.loss(1, from_=1, to=client)
    appending = client.start("append", "a", "!")
    c.run(0.1)
    assert c.client().get("a") == "100!" and not appending.done
    move_away(c)
    assert appending.result() == len(value) and client.get("a") == value
    assert c.check().ok == (not bug)


def others_write(c, key, count):
    for _ in range(count):
        c.client().put(key, "other")


@pytest.mark.parametrize("moves", ["never", "before the expiry", "after the expiry"])
def test_the_open_write_of_an_expired_session_is_unknown(moves):
    """Shard 2 knows the session from an earlier write, which must not vouch for the later one."""
    c, client = cluster(sessions=8, snapshot_threshold=10)
    c.loss(1, to=client)
    appending = client.start("append", "a", "!")
    c.run(0.01)
    c.loss(1, from_=client)
    if moves == "before the expiry":
        c.move("a", to=2), c.run(0.1)
    others_write(c, keys_of(1 if moves == "before the expiry" else 0, 1)[0], 20)
    if moves == "after the expiry":
        c.move("a", to=2), c.run(0.1)
    c.crash(1), c.restart(1), c.crash(2), c.restart(2), c.heal()
    with pytest.raises(q.UnknownOutcome, match="session of client 1 has expired"):
        appending.result()
    assert client.append("a", "?") == 5 and client.get("a") == "100!?" and c.check().ok


def test_an_idle_client_outlives_its_session():
    c, client = cluster(sessions=1)
    others_write(c, "a", 5)
    assert client.append("a", "!") == len("other!")


@pytest.mark.parametrize("answers", range(1, 6))  # prepare, prepare, commit, finish, forget
def test_a_session_expires_amid_a_transaction(answers):
    c, client = cluster(sessions=2)
    transfer = start_transfer(client)
    await_answers(c, client, answers - 1)
    c.run(0.0001)
    c.loss(1, from_=client) if answers == 4 else c.loss(1, to=client)  # the finish never arrives
    c.run(0.01)
    for slot in (0, 1):
        others_write(c, keys_of(slot, 1)[0], 4)
    c.heal()
    with pytest.raises(q.UnknownOutcome) if answers == 3 else contextlib.nullcontext():
        transfer.result()
    c.run(5)
    assert not unfinished(c) and client.get_many(["a", "b"]) == ["95", "105"] and c.check().ok


def test_a_move_carries_no_more_sessions_than_the_limit():
    def bytes_sent(c):  # measures() leaves out what goes to clients, and a client moves the slot
        return sum(node.bytes_sent for node in c.status().nodes)

    def bytes_of_a_move(clients):
        c, _ = cluster(sessions=16)
        others_write(c, "a", clients)
        before = bytes_sent(c)
        c.move("a", to=3)
        c.run_until("idle")
        return bytes_sent(c) - before

    assert bytes_of_a_move(200) < 1.2 * bytes_of_a_move(20)


def test_a_retry_gets_its_first_answer_after_several_moves_and_a_snapshot():
    c, client = cluster(snapshot_threshold=20)
    c.loss(1, to=client)
    swapping = client.start("cas", "a", "1", expected="100")
    other = c.client()
    for shard in (2, 1, 3):
        c.run(0.3)
        c.move("a", to=shard)
    c.run(0.1)
    for _ in range(60):
        other.put("a", "100")
    c.crash(3), c.restart(3), c.crash(1, disk="gone"), c.heal()
    assert c.status().nodes[2].first > 1
    assert swapping.result() and other.get("a") == "100"


@pytest.mark.parametrize("answers", range(1, 6))  # prepare, prepare, commit, finish, forget
def test_a_transaction_goes_on_in_the_new_shards(answers):
    """The answer to one step is lost, and its client sends that step again."""
    c, client = cluster()
    transfer = start_transfer(client)
    await_answers(c, client, answers - 1)
    c.run(0.0001)
    c.loss(1, to=client)
    c.run(0.01)
    move_away(c)
    assert not transfer.done
    c.heal()
    transfer.result()
    assert not unfinished(c) and client.get_many(["a", "b"]) == ["95", "105"] and c.check().ok


@pytest.mark.parametrize("by", ["waiting client", "sweeper"])
@pytest.mark.parametrize(("answers", "left"), [(1, 2), (2, 3), (3, 2), (4, 1)])
def test_what_a_crashed_client_has_prepared_moves_and_ends(answers, left, by):
    c, client = cluster()
    start_transfer(client)
    await_answers(c, client, answers)
    c.loss(1, from_=client)
    move_away(c)
    assert unfinished(c) == left  # the moves have not waited
    if by == "sweeper":
        c.run(30)
        assert not unfinished(c)
    other, begun = c.client(), c.now
    assert [other.get("b"), other.get("a")] == (["105", "95"] if answers >= 3 else ["100", "100"])
    assert c.now - begun < 8 and c.check().ok


@pytest.mark.parametrize(("bug", "value"), [("", "105"), ("move-ignores-locks", "100")])
def test_a_decision_stays_until_the_moved_part_has_finished(bug, value):
    c, client = cluster(bug=bug)
    start_transfer(client)
    await_answers(c, client, 3)
    c.loss(1, from_=client)
    c.crash(1)  # a move does not need the coordinator
    c.move("b", to=4)
    c.run(0.1)
    assert [shard["locked"] for shard in c.balance().shards[1:]] == [0, 0, 0 if bug else 1]
    c.crash(4), c.restart(1)
    c.run(15)
    assert c.balance().shards[0]["open"] == 1
    c.restart(4)
    c.run(15)
    assert not unfinished(c) and c.client().get("b") == value


def test_large_values_locks_and_answers_move():
    c, client = cluster()
    large = "x" * 250_000
    client.put("a", large)
    reading = q.keytransactions.start_reads(client, ["a", "a", "b"])
    c.loss(1, to=client)
    c.run(0.05)
    move_away(c)
    c.heal()
    assert reading.result() == [large, large, "100"]


def test_all_tries_have_one_id():
    c, client = cluster()
    other, begun, first = c.client(), c.now, len(c.trace)
    values = ["1", "2"]

    def work(t):
        t["a"] = t["b"]
        client.get_many(["a"])  # a transaction of its own
        if values:
            other.put("b", values.pop())

    client.transact(work)
    client.transact(work)
    events = list(c.trace)[first:]
    ids = [(e.index, e.term) for e in events if e.kind == "invoke" and e.index]
    assert ids == [(1, 1), (2, 1), (3, 1), (2, 2), (4, 1), (2, 3), (5, 1), (6, 1)]
    picture = c.trace.svg(between=(begun, c.now))
    said = " ".join(re.findall(r">([^<]*)</text>", picture))  # a label may have several lines
    assert all(f"{step}, shard 1" in said for step in ("abort c1.2 try 2", "commit c1.2 try 3"))


def test_a_try_that_others_abort_is_followed_by_the_next():
    c, client = cluster()
    transfer = start_transfer(client)
    await_answers(c, client, 2)
    c.delay(0.15, from_=client)  # so its commit comes late
    assert c.client().get("b") == "100"
    c.heal()
    transfer.result()
    assert [(e.index, e.term) for e in c.trace if e.kind == "return" and e.index] == [(1, 2)]
    assert client.get_many(["a", "b"]) == ["95", "105"] and not unfinished(c)


@pytest.mark.parametrize("size", [262_000, 262_120])
def test_a_slot_moves_after_a_read_of_nearly_the_largest_allowed_size(size):
    """The session keeps that answer, and sessions move with the slot."""
    with q.Cluster("raft", nodes=6, shards=2, seed=1) as c:
        client, keys = c.client(), keys_of(0, 2)
        for key in keys:
            client.put(key, "v" * size)
        client.get_many(keys)
        c.move(keys[0], to=2)
        c.run(10)
        assert c.balance().cancelled == []
        assert c.balance().shards[1]["keys"] == 2
        assert len(client.get(keys[1])) == size
