"""Runs the calls of a script, and compares runs."""

import copy
import functools
from typing import NamedTuple

import quorate as q

from . import own_code

LOGS = ["raft", "multi-paxos"]
STORES = [*LOGS, "primary-backup", "chain-replication", "versions"]
CLIENTS = ["k1", "k2", "k3"]


class BrokenLawError(AssertionError):
    """Has a kind, which shrinking keeps, and details."""


def need(condition, kind, details=""):
    if not condition:
        raise BrokenLawError(kind, str(details)[:900])


def same(a, b, path=""):
    """Names the place of the first difference."""
    if a == b:
        return
    if isinstance(a, dict) and isinstance(b, dict):
        for key in a | b:
            same(a.get(key), b.get(key), f"{path}.{key}")
    if isinstance(a, list) and isinstance(b, list):
        for x, y in zip(a, b, strict=False):
            same(x, y, f"{path}[]")
    first = next((i for i, (x, y) in enumerate(zip(str(a), str(b), strict=False)) if x != y), 0)
    start = max(first - 100, 0)
    need(False, f"{path} differs", f"{str(a)[start:][:400]}\n{str(b)[start:][:400]}")


class Row(NamedTuple):
    """How one call has ended."""

    name: str
    status: str  # "ok", or the name of the error
    result: object
    now: float
    hash: str


def comparable(value):
    if isinstance(value, q.Pending):
        return "pending"  # a rollback skips tickets
    if isinstance(value, list | tuple):
        return [comparable(item) for item in value]
    if isinstance(value, bytes):
        return value.decode()
    return value if isinstance(value, str | int | float | None) else str(value)


@functools.lru_cache(1000)
def compiled(source):
    return compile(source, "<script>", "eval")


class World:
    """A cluster with its clients, and the results and errors of the calls so far, by their names."""

    def __init__(self, cluster, protocol=None, **names):
        self.names, self.log, self.errors = vars(own_code) | names, [], {}
        self.c = self.names["c"] = self.value(cluster.source)
        if (protocol or self.value(cluster.args[0])) in STORES:
            self.names |= {name: self.c.client() for name in CLIENTS}

    def value(self, source):
        return eval(compiled(source), self.names)

    def execute(self, call):
        return self.value(call.source)

    def do(self, call):
        """Returns the call's row, or None if it needs the result of a call that has failed."""
        try:
            self.names[call.name] = result = self.execute(call)
            status = "ok"
        except NameError as error:
            need(error.name in compiled(call.source).co_names, "raises NameError", error)
            return None
        except q.QuorateError as error:
            need(not isinstance(error, q.InternalError | q.ScriptError), f"{call.method} fails", error)
            self.errors[call.name], result, status = error, str(error), error.name
            if isinstance(error, q.WrongTypeError):
                result = result.split("; ")[0]  # awaited calls show no example
        self.log.append(Row(call.name, status, comparable(result), self.c.now, self.c.hash))
        return self.log[-1]

    def run(self, calls):
        for call in calls:
            self.do(call)
        return self

    def branch(self):
        """The same objects, with its own names and log."""
        other = copy.copy(self)
        other.names, other.log, other.errors = dict(self.names), list(self.log), dict(self.errors)
        return other

    def on(self, cluster):
        """A branch on that cluster. Only clients have a public constructor, so it lacks other objects."""
        other = self.branch()
        other.c, other.names = cluster, vars(own_code) | {"c": cluster}
        other.names |= {name: type(k)(cluster, k.id) for name, k in self.all(q.Client).items()}
        return other

    def all(self, kind):
        return {name: value for name, value in self.names.items() if isinstance(value, kind)}

    @functools.cached_property
    def report(self):
        """All that a user can see in the end."""
        c = self.c
        check = dict(vars(c.check()), _view=None)
        check.get("history", {}).pop("seconds", None)  # real time
        return {
            "results": self.log,
            "hash": c.hash,
            "nodes": c.nodes,
            "history": c.history().to_json(),
            "status": vars(c.status()),
            "check": check,
            "faults": list(c.faults()),
            "load": vars(c.load_report()),
            "measures": dict(c.measures()),
            "fingerprint": c.fingerprint,
        }
