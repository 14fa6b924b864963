"""The workload of many clients: seeded data, run by actors beside the nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from quorate._bridge.extent import check_extent
from quorate._bridge.ffi import Seconds, brief
from quorate._bridge.json import read, written
from quorate.errors import RangeError, WrongTypeError


class Standard(int):
    """A default that is not sent to the core, because it depends on where the workload runs."""


@dataclass(frozen=True)
class Workload:
    """The load that concurrent clients put on a cluster (docs/guides/workloads.md).

    Args:
        clients: The number of concurrent clients. The default of 8 does not apply with a `rate`: the load
            then takes as many as it needs, up to 1,000.
        operations: The total number of operations. 0 means that the clients run until ``stop_load()``. The
            default of 2,000 does not apply in a sweep, or with a `duration`.
        mix: The weight of each operation, such as ``{"get": 5, "put": 3, "cas": 2}``. None uses the state
            machine's default weights.
        keys: The number of different keys. None means 5.
        key_skew: The exponent of a Zipf-like distribution of the keys. None or 0 makes all keys equally
            likely.
        value_size: The size of each written value, in bytes. None means 8. All written values are different.
        timeout: The time after which a client gives up an unanswered operation, in seconds. None means 1.
            A write that times out has an unknown outcome.
        retry: Whether a client resends an unanswered request to the next node. None means True. A duration
            turns retries on, and is used as `retry_after`. With False, it resends only after a refusal.
        think: The mean pause between two operations of a client, in seconds. Pauses are exponentially
            distributed. None means no pause.
        machine: The name of the state machine whose operations the clients send. None means the cluster's
            machine. With "values", they send proposals.
        rate: The mean number of requests per second, which are due at random (Poisson) times. Latency and
            `timeout` count from those times. None lets each client send when it has its answer.
        read: The consistency of reads: "linearizable", "leased", "follower", "stale", "cached", or a dict
            with a weight for each mode. None means "linearizable".
        retry_after: The time without an answer after which a client asks the next node, in seconds. None uses
            the cluster's option `client_retry` if you set it, and otherwise 0.2 or a quarter of `timeout`,
            whichever is less. Before that limit, a simulated client resends after four of its round trips,
            but at least 12.5 ms, and then at random times. Its first wait is the whole limit if a second
            copy may take effect too, as that of a proposal may. A range, such as "100ms..10s", backs off:
            each wait is random, from the lower end up to a limit that doubles until the upper end.
        transactions: The transactions to run instead of `mix`, with or without shards. "bank" transfers
            amounts between accounts and reads all accounts. "list-append" reads lists and appends to them.
            `keys` is the number of accounts or lists. "prefixes" adds transactions, scans and prefix deletes
            to `mix`, and with `ttl` bound keys; it does not run with shards.
        commands: Templates of the commands for a custom state machine, such as ``["pay {key} {number}"]``.
            The clients fill in {key}, {value}, {number} and {client}.
        queries: Templates of the read-only queries for a custom state machine, in the same form as
            `commands`.
        duration: The time after which the clients start no more operations, in seconds.
        waiters: The number of clients that watch a key for changes instead of running `mix`
            (docs/guides/locks.md).
        ttl: The time to live of locks, in seconds. If you set it, the workload tests locks: clients take a
            lock, and write with its fencing token. Clients that watch a key (see `waiters`) take no locks.
        via: The region of the clients, or a node to which they are tied, as in :meth:`Cluster.client`.
        at_once: If True, a new cluster's first load does not wait for its leaders, as in a campaign.
    """

    clients: int = Standard(8)
    operations: int | None = Standard(2000)
    mix: Mapping[str, float] | None = None
    keys: int | None = None
    key_skew: float | None = None
    value_size: int | None = None
    timeout: Seconds | None = None
    retry: bool | Seconds | None = None
    think: Seconds | None = None
    machine: str | None = None
    rate: float | None = None
    read: str | Mapping[str, float] | None = None
    retry_after: Seconds | tuple[Seconds, Seconds] | None = None
    transactions: str | None = None
    commands: Sequence[str] | None = None
    queries: Sequence[str] | None = None
    duration: Seconds | None = None
    waiters: int | None = None
    ttl: Seconds | None = None
    via: int | str | None = None
    at_once: bool | None = None

    @classmethod
    def _with(cls, workload: Workload | None, fields: Mapping[str, Any]) -> Workload:
        """The workload, or the default one, with these fields."""
        if workload is not None and not isinstance(workload, Workload):
            given = brief(workload)
            raise WrongTypeError(f"a load takes a Workload, or its fields by name, not {given:.60}")
        return cls(**{**(vars(workload) if workload else {}), **fields})

    def to_json(self) -> str:
        """Returns the workload as JSON, without the fields that have their default."""
        check_extent("a workload", vars(self))
        values = asdict(self)
        if isinstance(self.mix, Iterable) and not isinstance(self.mix, str):
            values["mix"] = dict(self.mix)
        if isinstance(self.read, Iterable) and not isinstance(self.read, str):
            values["read"] = dict(self.read)
        said = {name: v for name, v in values.items() if v is not None and not isinstance(v, Standard)}
        return written(said)

    def must_end(self) -> None:
        """Raises RangeError if the workload never ends, so that no call waits for it forever."""
        if self.operations == 0 and self.duration is None:
            raise RangeError("this workload never ends: pass wait=False, and end it with stop_load()")

    @classmethod
    def from_json(cls, text: str) -> Workload:
        """Reads a workload from the JSON that :meth:`to_json` returns.

        An unknown field raises TypeError. The ranges of the values are checked when a cluster runs the
        workload.

        Args:
            text: The JSON string.
        """
        return cls(**read(text))
