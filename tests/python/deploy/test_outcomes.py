"""What a live client is told of a write holds, whatever else that client does meanwhile.

Clients append unique values while they keep locks, wait and cache, from threads and from tasks. Nodes are
killed, paused and cut off. The test keeps its own record, and asks no checker of Quorate.
QUORATE_OUTCOMES_SECONDS is the time of the faults for each case.
"""

import asyncio
import itertools
import os
import random
import signal
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, PatientCluster

SECONDS = float(os.environ.get("QUORATE_OUTCOMES_SECONDS", "8"))
PACE = 0.1  # seconds between two writes of a client
LIMIT = 1.0  # of one call; outages are longer
EXPECTED = (q.OperatingError, q.BusyError)


class Record:
    """What the clients were told, and what they have read."""

    def __init__(self):
        self.numbers, self.told, self.read, self.over = itertools.count(), {}, set(), threading.Event()

    @contextmanager
    def write(self):
        """Gives a key and a new value, and notes how their append ends."""
        number = next(self.numbers)
        try:
            yield f"k{number // 100}", f"{number} "
            self.told[number] = "ok"
        except q.UnknownOutcome:
            self.told[number] = "unknown"
        except (q.FailedError, q.FencedError, q.BusyError) as error:
            self.told[number] = type(error).__name__

    def see(self, text):
        self.read.update(map(int, (text or "").split()))

    def values(self, *outcomes):
        return {number for number, told in self.told.items() if told in outcomes}


def work(record, client, name, read):
    """Clients with the same name take turns."""
    while not record.over.wait(PACE):
        with suppress(*EXPECTED), client.lock(name, ttl=1, timeout=LIMIT) as lock:
            for token in [lock.token, None] * 10:
                with record.write() as (key, value):
                    client.append(key, value, LIMIT, token=token)
                record.see(client.get(key, LIMIT, read=read))
                record.over.wait(PACE)


async def work_later(record, client, name):
    while not record.over.is_set():
        with suppress(*EXPECTED):
            async with await client.aio.lock(name, ttl=1, timeout=LIMIT) as lock:
                for token in [lock.token, None] * 10:
                    with record.write() as (key, value):
                        await client.aio.append(key, value, LIMIT, token=token)
                    change = await client.aio.wait(key, timeout=LIMIT)
                    record.see((await client.aio.wait(key, change.index, LIMIT)).value)
                    await asyncio.sleep(PACE)
        await asyncio.sleep(PACE)


async def tasks(record, clients):
    await asyncio.gather(*(work_later(record, one, f"task {i % 2}") for i, one in enumerate(clients)))


def strike(c, hand, draw, fault):
    """The followers fail first, so that the leader stores writes that it cannot answer. It returns first."""
    leader = c.wait_leader(PATIENCE)
    followers = draw.sample([n for n in (1, 2, 3) if n != leader], 2)
    nodes = [*followers, leader] if fault == "outage" else draw.choice([[leader], followers, followers[:1]])
    harm, mend = {"pause": (c.pause, c.resume)}.get(fault, (c.crash, c.restart))
    if fault == "cut":
        harm, mend = c.isolate, lambda _: c.heal()
    elif hand and fault == "pause":
        harm, mend = hand.pause, lambda n: hand.running[n].send_signal(signal.SIGCONT)
    elif hand:
        harm, mend = hand.kill, hand.start
    for node in nodes:
        with suppress(q.NodeDownError):
            harm(node)
        time.sleep(2 * PACE)
    time.sleep(draw.uniform(1, 2) * LIMIT)
    for node in reversed(nodes):
        mend(node)
        time.sleep(5 * PACE)


@pytest.mark.slow
@pytest.mark.parametrize("nodes", ["by-hand", "with-caches"])  # nodes by hand grant no leases
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_no_value_that_has_failed_is_ever_read(tmp_path, protocol, nodes):
    record, draw, hand, read = Record(), random.Random(1), None, None
    with ExitStack() as stack:
        if nodes == "by-hand":
            hand = ByHand(tmp_path, more=(f'protocol = "{protocol}"',))
            stack.callback(hand.close)
            c = shared = stack.enter_context(hand.connect())
        else:
            live = {"runtime": "live", "cache_lease": "100ms", "record": "none", "timeout": LIMIT}
            c = stack.enter_context(PatientCluster(protocol, nodes=3, **live))
            shared, read = c.client(), "cached"
        reader = c.client()
        reader.lock("the first needs all nodes", timeout=PATIENCE)
        with ThreadPoolExecutor(6) as pool:
            clients = [shared, shared, c.client(), c.client(), c.client()]
            running = [pool.submit(work, record, one, f"t{i % 4}", read) for i, one in enumerate(clients)]
            awaiting = [c, c, c.client()] if hand else [c.client() for _ in range(3)]
            running.append(pool.submit(asyncio.run, tasks(record, awaiting)))
            try:
                end, faults = c.now + SECONDS, itertools.cycle(["outage", "pause", "cut", "kill"])
                while c.now < end:
                    time.sleep(2 * LIMIT)
                    strike(c, hand, draw, next(faults))
            finally:
                record.over.set()
        stored = [int(word) for _, text in reader.scan(timeout=PATIENCE) for word in text.split()]
    print(protocol, nodes, dict(Counter(record.told.values())), len(stored), "stored")
    assert record.values("FailedError", "FencedError", "BusyError") & {*stored, *record.read} == set()
    assert record.values("ok") | record.read <= set(stored)
    assert 0 < len(stored) == len(set(stored))
    for one in running:
        one.result()
