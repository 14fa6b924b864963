"""Locks and waits over connections to nodes by hand."""

from __future__ import annotations

import asyncio
import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, by_hand, eventually


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path)


@pytest.mark.slow
def test_a_connection_renews_and_waits_through_a_fail_over(hand: ByHand) -> None:
    with hand.connect("bob") as bob, hand.connect("carol") as carol:
        with pytest.raises(q.DeniedError):
            carol.lock("door", timeout=0)
        change = carol.wait("x")
        waiting = carol.client().start_wait("x", change.index)
        with bob.lock("door", ttl=PATIENCE) as lock:
            hand.kill(bob.wait_leader(PATIENCE))
            bob.put("x", "1", token=lock.token)
        change = waiting.result(PATIENCE)
        while change.value is None:
            change = carol.wait("x", change.index, timeout=PATIENCE)
        with pytest.raises(q.FencedError):
            bob.put("x", "2", token=lock.token)
        with bob.lock("door", ttl=0.6, timeout=PATIENCE) as short:
            seen = [short.left]
            assert eventually(lambda: seen.append(short.left) or seen[-1] > seen[-2])


@pytest.mark.slow
def test_tokens_grow_each_time_that_a_backup_is_restored(hand: ByHand) -> None:
    backup, text = hand.folder / "orders.backup", hand.file.read_text(encoding="utf-8")
    with hand.connect() as r:
        saved = r.lock("door", ttl=3600, timeout=PATIENCE)
        r.backup(backup)
        tokens = [saved.token, r.lock("window").token]
    for name in ("second", "third"):
        hand.close()
        hand.file = hand.folder / f"{name}.toml"
        hand.file.write_text(text.replace('"orders"', f'"{name}"\ndata = "{name}"'), encoding="utf-8")
        q.restore(hand.file, backup)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            assert name == "second" or r.lock("door", timeout=0).release()  # a read comes first
            with pytest.raises(q.FencedError):
                r.put("x", "1", token=saved.token)
            lock = r.lock("door", ttl=3600, timeout=PATIENCE)
            hand.kill(r.wait_leader(PATIENCE))  # the next leader is of the same epoch
            r.put("x", "1", token=lock.token)
            tokens += [lock.token, r.lock("window").token]
    assert tokens == sorted(set(tokens)) and tokens[-1] < 2**63


@pytest.mark.slow
def test_the_first_lock_needs_only_a_majority(hand: ByHand) -> None:
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        for node in (3, 2, 1):
            hand.kill(node)
        for node in (1, 2):
            hand.start(node)
        with r.lock("door", ttl=PATIENCE, timeout=PATIENCE) as lock:
            r.put("x", "2", lock=lock)
        assert r.get("x") is None


def test_the_replay_of_nodes_knows_writes_with_a_token(tmp_path: Path) -> None:
    hand = ByHand(tmp_path, 1, (f'capture = "{tmp_path}/capture"',))
    try:
        with hand.connect() as r:
            r.put("k", "0")
            lock = r.lock("door", ttl=3600, timeout=PATIENCE)
            r.put("k", "1", token=lock.token)
            lock.release()
            with pytest.raises(q.FencedError):
                r.put("k", "2", token=lock.token)
            assert r.get("k") == "1"
            r.stop(1)
        hand.running[1].wait(PATIENCE)
    finally:
        hand.close()
    verdicts = {p.name: p.verdict for p in q.replay(str(tmp_path / "capture")).properties}
    assert verdicts["linearizability"] == "ok"


@pytest.mark.slow
def test_cancelled_waits_do_not_use_up_a_connection(tmp_path: Path) -> None:
    async def cancel_many(r: q.Remote) -> None:
        index, clients = r.wait("w").index, [r.client() for _ in range(100)]
        for _ in range(90):
            tasks = [asyncio.ensure_future(client.aio.wait("w", index)) for client in clients]
            await asyncio.sleep(0)
            for task in tasks:
                task.cancel()
            ends = await asyncio.gather(*tasks, return_exceptions=True)
            assert {type(end) for end in ends} == {asyncio.CancelledError}

    hand = ByHand(tmp_path, 1, ('memory = "1MiB"',))
    try:
        with hand.connect() as r:
            asyncio.run(cancel_many(r))
    finally:
        hand.close()


@pytest.fixture
def single(tmp_path: Path) -> Iterator[ByHand]:
    hand = ByHand(tmp_path, 1)
    yield hand
    hand.close()


def test_tasks_share_a_connection(single: ByHand) -> None:
    async def count(r: q.Remote) -> None:
        async with r.aio.lock("counter", ttl=PATIENCE) as lock:
            await r.aio.put("n", int(await r.aio.get("n") or 0) + 1, token=lock.token)

    async def main() -> None:
        async with single.connect() as r:
            await asyncio.gather(*(count(r) for _ in range(10)))
            assert (await r.aio.wait("n")).value == "10" and await r.aio.locks() == []

    asyncio.run(main())


@pytest.mark.slow
def test_a_reader_sees_the_holders_and_takes_no_place_in_a_queue(single: ByHand) -> None:
    status = [sys.executable, "-m", "quorate", "status", "--key", "keys/carol.key"]
    with single.connect("bob") as bob, single.connect("carol") as carol:
        token = bob.lock("door", ttl=3600).token
        with pytest.raises(q.DeniedError):
            carol.lock("door", timeout=PATIENCE)
        line = f"lock 'door': {bob.owner} holds token {token}, ttl 3600 s, 0 waiting"
        assert eventually(lambda: line.encode() in subprocess.check_output(status, cwd=single.folder))
        told = json.loads(subprocess.check_output([*status, "--json"], cwd=single.folder))
        assert told["locks"] == [lock._asdict() for lock in carol.locks()]


@pytest.mark.slow
def test_a_revoked_key_ends_its_waits(single: ByHand) -> None:
    with single.connect("bob") as bob:
        bob.lock("door", ttl=3600)
        waits = bob.start_wait("k", bob.wait("k").index), bob.start_lock("door")
        q.keygen(single.file, "bob")
        for waiting in waits:
            with pytest.raises(q.DeniedError, match="refuses this key"):
                waiting.result(PATIENCE)


@pytest.mark.slow
def test_a_revoked_key_wakes_sleeping_threads_and_tasks(single: ByHand) -> None:
    async def main(bob: q.Remote) -> list[object]:
        index = bob.wait("k").index
        waits = [bob.aio.wait("k", index) for _ in range(2)]
        waits += [asyncio.to_thread(bob.wait, "k", index, timeout=PATIENCE) for _ in range(2)]
        asyncio.get_running_loop().call_later(0.1, q.keygen, single.file, "bob")
        return await asyncio.wait_for(asyncio.gather(*waits, return_exceptions=True), PATIENCE / 4)

    with single.connect("bob") as bob:
        assert [type(error) for error in asyncio.run(main(bob))] == [q.DeniedError] * 4
