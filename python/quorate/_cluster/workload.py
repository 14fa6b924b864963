"""The workload of many clients: seeded data, run by actors beside the nodes."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from quorate._bridge.ffi import Seconds
from quorate._bridge.json import read, written
from quorate.errors import RangeError, WrongTypeError


class Standard(int):
    """A default that is not sent to the core, because it depends on where the workload runs."""


@dataclass(frozen=True)
class Workload:
    """A load for a cluster: `clients` clients (default: 8) run `operations` operations in all (0: until
    ``stop_load``; default: 2,000, in a sweep until the run's end), overlapping in time. With a `duration`,
    they begin operations until that time has passed; `operations` then limits them only if you give it.

    `mix` gives each operation's weight, such as ``{"get": .5, "put": .3, "cas": .2}``; None: the machine's
    own mix. Keys are drawn from `keys` names, uniformly or with the Zipf-like exponent `key_skew`; values
    have `value_size` bytes and are all different. An operation without an answer within `timeout` seconds
    ends unknown. `retry`: True, False, or the seconds after which the client asks the next node, which
    `retry_after` sets as well (None: the cluster's `client_retry`, if given). `think` is the mean pause
    between two operations, in seconds.

    `read`: "linearizable", "leased", "follower", "stale", "cached", or weights of these.

    `transactions`, in a cluster with shards, instead of the mix: "bank" (transfers between `keys` accounts,
    and reads of all) or "list-append" (reads of and appends to `keys` lists).

    `waiters`: this many of the clients wait for changes of a key instead (docs/guides/locks.md). With a
    `ttl`, the others take locks that expire, and their writes carry the tokens.

    `commands` and `queries` are the texts that clients send to a state machine of your own, such as
    ``["pay {key} {number}"]``; they fill in {key}, {value}, {number} and {client}.

    `rate` is the number of operations that all clients together start in a second. If a client is still busy,
    its operation starts late, but its latency counts from the planned start, so that an outage shows in full.
    None: the core's default.
    """

    clients: int = 8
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
    retry_after: Seconds | None = None
    transactions: str | None = None
    commands: Sequence[str] | None = None
    queries: Sequence[str] | None = None
    duration: Seconds | None = None
    waiters: int | None = None
    ttl: Seconds | None = None

    @classmethod
    def _with(cls, workload: Workload | None, fields: Mapping[str, Any]) -> Workload:
        """The workload, or the default one, with these fields."""
        if workload is not None and not isinstance(workload, Workload):
            raise WrongTypeError(f"a load takes a Workload, or its fields by name, not {workload!r:.60}")
        return cls(**{**(vars(workload) if workload else {}), **fields})

    def to_json(self) -> str:
        """The workload as JSON, without the fields that have their default."""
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
        """Reads the JSON of :meth:`to_json`. An unknown field raises TypeError. Ranges are checked when a
        cluster runs the workload.
        """
        return cls(**read(text))
