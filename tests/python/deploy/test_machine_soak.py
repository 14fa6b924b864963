"""Three standalone nodes with a machine of dataclasses, under writes, kills, reloads and backups.

QUORATE_SOAK_MINUTES=20 is the long form.
"""

import os
import random
import shutil
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from coded_nodes import Coded

LONG = int(os.environ.get("QUORATE_SOAK_MINUTES", "0"))
SHOP = """
from dataclasses import dataclass, field

@dataclass(frozen=True, slots=True)
class Order:
    number: int
    text: bytes

@dataclass
class Account:
    orders: list = field(default_factory=list)

class M(q.StateMachine):
    def __init__(self):
        self.accounts, self.numbers = {}, []

    def apply(self, index, command):
        self.accounts.setdefault(int(command) % 7, Account()).orders.append(Order(int(command), command))
        self.numbers.append(int(command))

    def query(self, command):
        found = {one.number: one.text for account in self.accounts.values() for one in account.orders}
        return b" ".join(found[number] for number in self.numbers)
"""


def write(nodes, acknowledged, ends):
    with nodes.connect() as r:
        client = r.client()
        while not ends.wait(1.5 if LONG else 0.02):
            client.call(number := str(len(acknowledged)))
            acknowledged.append(number)


@pytest.mark.slow
def test_every_backup_has_the_writes_that_were_acknowledged_before_it(tmp_path):
    choose, acknowledged, ends = random.Random(1), [], threading.Event()
    options = ("snapshot_threshold = 40", "snapshot_keep = 5", 'election_timeout = "2s"')
    with Coded(tmp_path, SHOP, nodes=3, options=options) as nodes, ThreadPoolExecutor() as pool:
        nodes.tool("wait")
        writer = pool.submit(write, nodes, acknowledged, ends)
        period, number = pool.submit(ends.wait, 60 * LONG), 0
        try:
            while number < 2 or not period.done():
                number += 1
                nodes.running[choose.randint(1, 3)].send_signal(signal.SIGHUP)
                ends.wait(10 if LONG else 0.2)
                victims = choose.sample([1, 2, 3], choose.choice([1, 1, 1, 1, 2, 3]))
                nodes.restart(*victims, how=choose.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGTERM]))
                before = list(acknowledged)
                nodes.backup()
                (folder := tmp_path / f"restored{number}").mkdir()
                with Coded(folder, SHOP) as restored:
                    restored.restore(tmp_path / "backup")
                    assert restored.ask().split()[: len(before)] == before
                shutil.rmtree(folder)
                nodes.tool("wait")
        finally:
            ends.set()
        writer.result()
        assert nodes.ask().split() == acknowledged
        for word in ("differs", "other values", "has changed", "snapshots omit", "undone"):
            assert not any(word in nodes.said(node) for node in (1, 2, 3)), word
    print(f"{number} backups restored, {len(acknowledged)} writes")
