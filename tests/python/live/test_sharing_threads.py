"""Threads that share one connection, or one live cluster, as they share a client of a database."""

from __future__ import annotations

import os
import signal
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, STEADY, ByHand, PatientCluster, by_hand, eventually
from sizes import sized

THREADS = 8
WRITES = sized(15, 50)


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path)


def together(work: Callable[[int], None], count: int = THREADS) -> list[threading.Thread]:
    """Starts the threads, and returns them. An exception in one fails the test (pytest's threadexception)."""
    threads = [threading.Thread(target=work, args=(i,)) for i in range(count)]
    for thread in threads:
        thread.start()
    return threads


@pytest.mark.slow
def test_threads_write_once_through_one_connection(hand: ByHand) -> None:
    """Also while the leader is killed, and comes back; other calls of the connection go on meanwhile."""
    answers: list[tuple[str, int]] = []

    with hand.connect() as r:
        leader = r.wait_leader(PATIENCE)

        def write(thread: int) -> None:
            for i in range(WRITES):
                answers.append((f"{thread}.{i}", r.append("list", f"{thread}.{i},", timeout=PATIENCE)))
                assert r.get(f"own/{thread}", timeout=PATIENCE) == (str(i - 1) if i else None)
                r.put(f"own/{thread}", str(i), timeout=PATIENCE)

        threads = together(write)
        assert eventually(lambda: len(answers) > WRITES)
        assert r.last_events(leader % 3 + 1, 5)
        assert eventually(lambda: r.node(r.wait_leader())["role"] == "leader")
        leader = r.wait_leader()
        hand.kill(leader)
        assert r.wait_leader(PATIENCE, other_than=leader) != leader
        hand.start(leader)
        for thread in threads:
            thread.join()
        written = (r.get("list") or "").split(",")[:-1]
        assert Counter(written) == Counter(f"{t}.{i}" for t in range(THREADS) for i in range(WRITES))
        lengths = dict(answers)
        for i, text in enumerate(written):  # each thread was given its own answer
            assert lengths[text] == sum(len(one) + 1 for one in written[: i + 1])


@pytest.mark.slow
def test_threads_take_turns_at_one_client(hand: ByHand) -> None:
    """A thread that has not waited for its own last operation is still refused."""
    with hand.connect() as r:
        client = r.client()
        client.put("x", "1", timeout=PATIENCE)
        threads = together(
            lambda i: [client.append("list", f"{i},", timeout=PATIENCE) for _ in range(WRITES)]
        )
        for thread in threads:
            thread.join()
        written = (client.get("list") or "").split(",")[:-1]
        assert Counter(written) == {str(i): WRITES for i in range(THREADS)}
        hand.pause()
        client.start("put", "x", "2")
        with pytest.raises(q.BusyError, match="one at a time"):
            client.start("put", "x", "3")


@pytest.mark.slow
def test_closing_a_connection_that_threads_wait_for(hand: ByHand) -> None:
    """Each is told that it was closed, and how its write ended."""
    told: list[q.QuorateError] = []
    begun = threading.Semaphore(0)
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        hand.pause()

        def wait(thread: int) -> None:
            begun.release()
            try:
                if thread % 2:
                    r.put("x", "2", timeout=1000)
                else:
                    r.run_until("commit >= 1000000", timeout=1000)
            except q.QuorateError as error:
                told.append(error)

        threads = together(wait)
        for _ in threads:
            begun.acquire()
        r.run(0.05)
    for thread in threads:
        thread.join()
    assert len(told) == THREADS
    assert all(isinstance(error, q.ClosedError | q.UnknownOutcome | q.FailedError) for error in told), told
    assert any("may still be executed" in str(error) for error in told)
    with pytest.raises(q.ClosedError):
        r.get("x")


@pytest.mark.slow
def test_an_interrupt_ends_the_wait_of_one_thread(hand: ByHand) -> None:
    """The others wait on, and the connection serves the interrupted one again."""
    inside = threading.Event()
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        hand.pause()

        def interrupt(_: int) -> None:
            inside.wait()
            os.kill(os.getpid(), signal.SIGINT)

        threads = together(lambda i: r.put(f"y{i}", "1", timeout=PATIENCE), 3) + together(interrupt, 1)
        with pytest.raises(KeyboardInterrupt):
            inside.set()
            r.put("x", "2", timeout=1000)
        for process in hand.running.values():
            process.send_signal(signal.SIGCONT)
        r.put("z", "1", timeout=PATIENCE)
        for thread in threads:
            thread.join()
        assert [r.get(f"y{i}") for i in range(3)] == ["1"] * 3


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "tcp"])
def test_threads_share_a_live_cluster(transport: str) -> None:
    """Each gets the results of its own proposals; a function that one of them runs may wait for another."""
    found: list[int] = []
    with PatientCluster("raft", nodes=3, runtime="live", transport=transport, **STEADY) as c:
        c.wait_leader(PATIENCE)

        def propose(thread: int) -> None:
            for i in range(WRITES):
                done = c.propose(f"{thread}.{i}", timeout=PATIENCE)
                found.append(done.index)
                assert f"{thread}.{i}" in c.log(done.node, done.index, done.index)[0]["says"]

        threads = together(propose)
        c.run_until(lambda c: not any(thread.is_alive() for thread in threads), timeout=PATIENCE)
        assert len(set(found)) == THREADS * WRITES
        assert c.check().ok


def test_no_thread_queues_up_behind_a_wait() -> None:
    with PatientCluster("raft", nodes=1, runtime="live") as c:
        client = c.client()
        lock = client.lock("door", ttl=PATIENCE)
        waiter = threading.Thread(target=client.start_wait, args=("k", client.wait("k").index))
        waiter.start()
        waiter.join()
        with pytest.raises(q.BusyError):
            client.get("k")
        assert lock.release()


@pytest.mark.filterwarnings("ignore::DeprecationWarning")  # of fork() beside threads
def test_a_child_leaves_the_lock_to_its_parent() -> None:
    with PatientCluster("raft", nodes=1, runtime="live") as c:
        lock = c.client().lock("door", ttl=PATIENCE)
        if not (child := os.fork()):
            try:
                lock.__exit__()
                os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0 and lock.release()
