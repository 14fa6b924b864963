"""Correct state machines with their own snapshot() and restore().

Each takes the commands "add KEY NUMBER" and "drop KEY NUMBER", and the query "KEY".
"""

import heapq
import json
from collections import Counter
from dataclasses import asdict, dataclass

import quorate as q


class PlainJson(q.StateMachine):
    """Strings and numbers only."""

    def __init__(self):
        self.stock, self.moves = {}, 0

    def apply(self, index, command):
        verb, key, number = command.decode().split()
        self.stock[key] = self.stock.get(key, 0) + (int(number) if verb == "add" else -int(number))
        self.moves += 1
        return f"{self.moves}: {self.stock[key]}"

    def query(self, command):
        return str(self.stock.get(command.decode(), 0))

    def snapshot(self):
        return json.dumps([self.stock, self.moves], sort_keys=True).encode()

    def restore(self, data):
        self.stock, self.moves = json.loads(data)


class CacheLeftOut(q.StateMachine):
    """The prices that commands have computed are computed again."""

    def __init__(self):
        self.bills, self.prices = {}, {}

    def price(self, count):
        if count not in self.prices:
            self.prices[count] = sum(100 // step for step in range(1, count + 1))
        return self.prices[count]

    def apply(self, index, command):
        verb, key, number = command.decode().split()
        self.bills[key] = self.bills.get(key, 0) + self.price(int(number)) * (1 if verb == "add" else -1)
        return str(self.bills[key])

    def query(self, command):
        return str(self.bills.get(command.decode(), 0))

    def snapshot(self):
        return json.dumps(self.bills, sort_keys=True).encode()

    def restore(self, data):
        self.bills, self.prices = json.loads(data), {}


class IndexRebuilt(q.StateMachine):
    """The count for each owner is rebuilt from the seats."""

    def __init__(self):
        self.owners, self.held = {}, Counter()

    def apply(self, index, command):
        verb, key, seat = command.decode().split()
        if seat in self.owners:
            self.held -= Counter([self.owners.pop(seat)])
        if verb == "add":
            self.owners[seat] = key
            self.held[key] += 1
        return str(self.held[key])

    def query(self, command):
        return str(self.held[command.decode()])

    def snapshot(self):
        return json.dumps(self.owners, sort_keys=True).encode()

    def restore(self, data):
        self.owners = json.loads(data)
        self.held = Counter(self.owners.values())


class KeysConverted(q.StateMachine):
    """The seats' numbers become integers again."""

    def __init__(self):
        self.seats = {}

    def apply(self, index, command):
        verb, key, number = command.decode().split()
        if verb == "drop":
            return str(self.seats.pop(int(number), None))
        return self.seats.setdefault(int(number), key)

    def query(self, command):
        return str([seat for seat in range(1, 10) if self.seats.get(seat) == command.decode()])

    def snapshot(self):
        return json.dumps(self.seats, sort_keys=True).encode()

    def restore(self, data):
        self.seats = {int(seat): key for seat, key in json.loads(data).items()}


class AllFieldsByName(q.StateMachine):
    """A loop saves and sets each field."""

    FIELDS = ("tickets", "issued")

    def __init__(self):
        self.tickets, self.issued = {}, 0

    def apply(self, index, command):
        verb, key, _ = command.decode().split()
        if verb == "drop":
            return str(self.tickets.pop(key, None))
        self.issued += 1
        self.tickets[key] = self.issued
        return str(self.issued)

    def query(self, command):
        return str(self.tickets.get(command.decode()))

    def snapshot(self):
        return json.dumps({name: getattr(self, name) for name in self.FIELDS}, sort_keys=True).encode()

    def restore(self, data):
        for name, value in json.loads(data).items():
            setattr(self, name, value)


class HeapSorted(q.StateMachine):
    """A heap is saved in sorted order, which is another heap of the same jobs."""

    def __init__(self):
        self.jobs = []

    def apply(self, index, command):
        verb, key, priority = command.decode().split()
        if verb == "add":
            heapq.heappush(self.jobs, (int(priority), key))
            return str(len(self.jobs))
        return heapq.heappop(self.jobs)[1] if self.jobs else ""

    def query(self, command):
        return self.jobs[0][1] if self.jobs else ""

    def snapshot(self):
        return json.dumps(sorted(self.jobs)).encode()

    def restore(self, data):
        self.jobs = [tuple(job) for job in json.loads(data)]


class TotalMarkedStale(q.StateMachine):
    """The total is computed when a command needs it, and restore() forgets it."""

    def __init__(self):
        self.stock, self.total = {}, None

    def apply(self, index, command):
        verb, key, number = command.decode().split()
        if self.total is None:
            self.total = sum(self.stock.values())
        change = int(number) if verb == "add" else -int(number)
        self.stock[key] = self.stock.get(key, 0) + change
        self.total += change
        return str(self.total)

    def query(self, command):
        return str(self.stock.get(command.decode(), 0))

    def snapshot(self):
        return json.dumps(self.stock, sort_keys=True).encode()

    def restore(self, data):
        self.stock, self.total = json.loads(data), None


class Records(q.StateMachine):
    """Dataclasses are saved as dicts, and made again."""

    @dataclass
    class Account:
        balance: int = 0
        moves: int = 0

    def __init__(self):
        self.accounts = {}

    def apply(self, index, command):
        verb, key, number = command.decode().split()
        account = self.accounts.setdefault(key, self.Account())
        account.balance += int(number) if verb == "add" else -int(number)
        account.moves += 1
        return f"{account.moves}: {account.balance}"

    def query(self, command):
        return str(self.accounts.get(command.decode(), self.Account()).balance)

    def snapshot(self):
        return json.dumps({key: asdict(one) for key, one in self.accounts.items()}, sort_keys=True).encode()

    def restore(self, data):
        self.accounts = {key: self.Account(**fields) for key, fields in json.loads(data).items()}


MACHINES = [PlainJson, CacheLeftOut, IndexRebuilt, KeysConverted, AllFieldsByName, HeapSorted]
MACHINES += [TotalMarkedStale, Records]
