"""What a program needs that runs for ever: a bounded history, clients that go, and timeouts of its own."""

import asyncio
import pickle
import subprocess
import sys
import time
import weakref

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, PatientCluster
from lua_support import run_lua

KEPT = 1024  # closed clients, before a place is used again
VALUE = "v" * 4000


@pytest.fixture(scope="module")
def hand(tmp_path_factory):
    node = ByHand(tmp_path_factory.mktemp("hand"), 1, ('memory = "1MiB"', 'log = "off"'))
    yield node
    node.close()


# --- the history ---


def test_a_connection_drops_its_oldest_operations_and_says_so(hand, tmp_path):
    with hand.connect() as r:
        r.put("a", VALUE)
        assert r.history().check() and r.history().dropped == 0
        for _ in range(400):  # more than the whole budget of memory
            assert r.get("a") == VALUE
        history, checked = r.history(), r.check()
        assert history.dropped > 0 and history.dropped + len(history) == 401
        assert all(operation["result"] == VALUE for operation in history.operations)
        assert checked.verdict == "unknown" and checked.history["dropped"] == history.dropped
        assert any("dropped" in note for note in checked.notes) and "dropped" in str(history)
        assert r.load_report().ok == 401
    for name in ("h.json", "h.edn"):
        history.save(tmp_path / name)
    copies = [q.History.load(tmp_path / "h.json"), q.History.load(tmp_path / "h.edn")]
    for one in (history, *copies, pickle.loads(pickle.dumps(history))):
        assert one.dropped == history.dropped
        for model in ("kv", "append-kv", "lin-kv", "sequential", "rw-register"):  # the reads lack their write
            verdict = one.check(model)
            assert verdict.verdict == "unknown" and "dropped" in str(verdict)


def test_operations_that_are_dropped_while_they_wait_still_count(hand):
    with hand.connect() as r:
        report = r.load(clients=100, operations=600, value_size=4000, timeout=PATIENCE)
        assert r.history().dropped and (report.operations, report.ok, report.pending) == (600, 600, 0)


def test_a_connection_can_keep_all_operations(hand):
    with q.connect(hand.file, key=hand.folder / "keys" / "alice.key", history="all") as r:
        for _ in range(100):
            r.put("b", VALUE)
        assert len(r.history()) == 100 and r.history().check()
    with pytest.raises(q.ArgumentError, match="history"):
        q.connect(hand.file, history=True)


# --- clients ---


def test_a_closed_client_ends_its_operation_and_takes_no_more():
    with q.Cluster("raft") as c:
        with c.client() as client:
            pending = client.start("put", "a", "1")
        client.close()
        for call in (lambda: client.get("a"), lambda: client.call("x"), lambda: client.get_many(["a"])):
            with pytest.raises(q.ClosedError):
                call()
        pending.result()
        later = c.client()
        assert (later.name, later.get("a")) == ("c2", "1")
    later.close()


@pytest.mark.parametrize("runtime", ["sim", "live"])
def test_the_next_client_in_a_place_is_another_one(runtime):
    """It has neither the locks nor the expired session of its predecessor, and is a new process."""
    with PatientCluster("raft", nodes=1, machine="lock", sessions=1, runtime=runtime) as c:
        with c.client() as first:
            assert first.acquire("door")
        keeper = c.client()
        assert keeper.acquire("gate")
        for _ in range(KEPT - 1):
            c.client().close()
        second = c.client()
        assert second.id == first.id and not second.release("door")
        assert len({operation["process"] for operation in c.history().operations}) == 3
        assert c.check().verdict == "ok"


def test_late_answers_do_not_reach_the_next_client():
    with q.Cluster("raft", seed=3) as c:
        c.client().put("a", "1")
        c.duplicate(1.0)
        c.reorder(0.5, "40ms")
        for _ in range(KEPT - 1):
            c.client().close()
        for i in range(KEPT + 100):
            with c.client() as client:
                if i % KEPT < 100:
                    assert client.append("b", "x") == len(client.get("b"))
        with c.fork() as fork:
            assert fork.client().owner == c.client().owner
        assert c.check().verdict == "ok"
        assert c.trace.svg()  # a picture runs it again


def id_of_a_dropped_client(c):
    """The watchdog of an earlier test's handlers reads our frames, and so can keep a client for a moment."""
    client = c.client()
    number, alive = client.id, weakref.ref(client)
    del client
    while alive():
        time.sleep(0.001)
    return number


@pytest.mark.slow
def test_dropped_clients_free_their_places():
    with PatientCluster("raft", nodes=1, runtime="live") as c:
        held = c.client()
        assert len({id_of_a_dropped_client(c) for _ in range(2 * KEPT)} - {held.id}) == KEPT


def test_a_wait_keeps_its_client():
    with PatientCluster("raft", nodes=1, runtime="live") as c:
        waiting = c.client().start_wait("k", c.client().wait("k").index)
        c.client().put("k", "v")
        assert waiting.result().value == "v"


@pytest.mark.slow
def test_dropped_requests_do_not_use_up_a_connection(hand):
    with hand.connect() as r:
        for _ in range(90):
            for _ in range(100):
                r._as_client().start("get", "absent")
            assert r.get("absent") is None


@pytest.mark.slow
def test_a_simulation_frees_dropped_clients_only_when_it_is_full():
    with q.Cluster("raft", nodes=1, record="none") as c:
        held = c.client()
        assert len({c.client().id for _ in range(32_800)} - {held.id}) == 32_766
        assert c.load(clients=2, operations=2).ok == 2


# --- timeouts ---


@pytest.mark.slow
def test_a_call_outlasts_the_timeout_of_its_cluster():
    with q.Cluster("raft") as c:
        client = c.client()
        for call in (
            lambda: client.put("a", "1", timeout=30),
            lambda: client.scan(timeout=30),
            lambda: client.start("put", "a", "2").result(30),
            lambda: asyncio.run(client.aio.get("a", timeout=30)),
        ):
            c.crash("all", for_=7)
            call()
        c.crash("all")
        began = c.now
        with pytest.raises(q.UnknownOutcome):
            client.put("a", "3", timeout=8)
        with pytest.raises(q.FailedError):
            client.get("a")  # the client is free, and its next call has the usual time
        assert c.now - began == pytest.approx(13)


def test_a_longer_timeout_changes_no_run_that_does_not_need_it():
    def run(timeout):
        with q.Cluster("raft") as c:
            c.client().put("a", "1", timeout=timeout)
            c.run(6)
            return c.hash

    assert run(None) == run(30) == run(float("inf"))


def test_a_live_call_outlasts_the_timeout_of_its_cluster():
    with q.Cluster("raft", nodes=1, runtime="live", timeout="50ms") as c:
        c.crash(1, for_="200ms")
        c.client().put("a", "1", timeout=PATIENCE)


@pytest.mark.slow
def test_the_same_in_lua(hand):
    run_lua(f"""
        local q = require "quorate"
        local c <close> = q.cluster {{ protocol = "raft" }}
        local kept
        do
           local client <close> = c:client()
           kept = client
           c:crash("all", {{ for_ = 7 }})
           assert(client:put("a", "1", {{ timeout = 30 }}))
        end
        assert(select(2, pcall(kept.get, kept, "a")):find "closed")
        kept:close()

        local r <close> = assert(q.connect("{hand.file}", {{ key = "{hand.folder}/keys/alice.key" }}))
        local all <close> = assert(q.connect("{hand.file}", {{ key = "{hand.folder}/keys/bob.key",
           history = "all" }}))
        for _ = 1, 100 do
           assert(r:put("c", ("v"):rep(4000)) and all:put("d", ("v"):rep(4000)))
        end
        assert(r:history().dropped > 0 and r:history():check().verdict == "unknown")
        assert(all:history().dropped == 0 and all:history():check().ok)
        for _ = 1, {KEPT} do
           r:client()
        end
        collectgarbage()
        assert(r:client().owner:find "%.2$")
    """)


# --- memory ---

OUTGROWS = """
import resource, sys
resource.setrlimit(resource.RLIMIT_AS, (int(sys.argv[2]) << 20,) * 2)
import quorate as q

options = dict(runtime="live", disk="folder", data=sys.argv[1], election_timeout="2s", timeout=60)
with q.Cluster(sys.argv[3], log="off", **options) as c:
    client = c.client()
    try:
        for i in range(9000):
            client.put(f"k{i}", b"x" * 250_000)
    except q.OutOfMemory:
        print(i)
"""


@pytest.mark.long  # it writes hundreds of megabytes
@pytest.mark.parametrize(("limit", "protocol"), [(700, "raft"), (1500, "raft"), (1000, "multi-paxos")])
def test_a_store_that_outgrows_the_memory_raises_and_closes(tmp_path, limit, protocol):
    command = [sys.executable, "-c", OUTGROWS, tmp_path, str(limit), protocol]
    done = subprocess.run(command, capture_output=True, text=True, timeout=5 * PATIENCE)
    assert done.returncode == 0 and done.stdout, done.stderr
