"""Connects to a deployed cluster, whose nodes an operator has started. Also makes keys, and runs a node.

Closing a shared connection ends the calls of other threads; an unanswered write raises UnknownOutcome. So may
the first write after the cluster was restored or formatted under the same name. Threads that share one client
wait for each other, but get BusyError while it waits for a key or a lock; tasks get BusyError at once.

``history().dropped`` counts the operations beyond the latest 8 MiB. The history's verdict is then unknown,
and a load's latencies cover only the operations that are left.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Literal, overload

import quorate
from quorate._bridge.convert import NodeName, node_id, whole
from quorate._bridge.ffi import (
    Handle,
    Seconds,
    before_run,
    c_text,
    encode,
    error_of,
    ffi,
    lib,
    library_text,
    note_made,
)
from quorate._bridge.json import written
from quorate._cluster.client import Client, Operations
from quorate._cluster.cluster import Cluster
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from quorate._cluster.awaitables import AwaitableRemote
    from quorate._cluster.cluster import Nodes, Work
    from quorate._cluster.key_transactions import KeyTransaction
    from quorate._deploy.backups import Backup
    from quorate._results.results import NewKey, NodeEvent, Transaction
    from quorate._user.machines.machine import MachineFactory

Path = str | os.PathLike[str]


class Remote(Operations, Cluster):
    """A connection to a deployment of standalone nodes. :func:`~quorate.connect` creates one.

    A connection has the operations of a :class:`~quorate.Client`, such as `put` and `get`. It also has these
    members of a live :class:`~quorate.Cluster`: `leader`, `status`, `node`, `wait_leader`, `propose`,
    `client`, `load` and the fault methods. `add` has the meaning of Cluster here: it concerns members
    rather than counters. Threads and asyncio tasks can share a connection.

    A call raises DeniedError if your key does not permit the call, or if no node knows the key. A fault
    method raises NodeDownError if a target node does not answer. The other target nodes still receive the
    fault.

    `crash` stops a node but leaves its process running, so that `restart` can start the node again. To end
    the process, use ``kill -9``.
    """

    def __enter__(self) -> Remote:
        return self

    async def __aenter__(self) -> Remote:
        return self

    def _node_ids(self) -> list[int]:
        return [n["node"] for n in self._handle.json(lib.qrt_cluster_status)["nodes"]]

    def _as_client(self) -> Client:
        return Client(self, 0)

    @property
    def aio(self) -> AwaitableRemote:
        """The awaitable forms of the connection's methods, as in ``await r.aio.put("k", "v")``."""
        from quorate._cluster.awaitables import AwaitableRemote

        return AwaitableRemote(self)

    @overload
    def transaction(self, *, timeout: Seconds | None = None) -> KeyTransaction: ...
    @overload
    def transaction(
        self,
        work: Work,
        *,
        refuse: Nodes = (),
        read_only: Nodes = (),
        coordinator: NodeName | None = None,
        timeout: Seconds | None = None,
    ) -> Transaction: ...
    def transaction(
        self,
        work: Work | None = None,
        *,
        refuse: Nodes = (),
        read_only: Nodes = (),
        coordinator: NodeName | None = None,
        timeout: Seconds | None = None,
    ) -> KeyTransaction | Transaction:
        """Begins a transaction on keys, like :meth:`quorate.Client.transaction`.

        Args:
            work (Nodes | Mapping): Leave it out. With participants, the call is
                :meth:`quorate.Cluster.transaction`, which standalone nodes refuse.
            refuse: Only with `work`: the participants that vote no.
            read_only: Only with `work`: the participants that only read.
            coordinator: Only with `work`: the node that coordinates.
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`.
        """
        if work is None and not (refuse or read_only or coordinator):
            return self._as_client().transaction(timeout)
        return super().transaction(
            work or (), refuse=refuse, read_only=read_only, coordinator=coordinator, timeout=timeout
        )

    def fault(self, verb: str, /, **fields: Any) -> None:
        """Injects one fault now, as in ``r.fault("pause", node=2)``.

        Args:
            verb: The kind of fault. :func:`~quorate.verbs` lists all kinds.
            **fields: The keyword arguments of the fault.
        """
        self._fault(verb, **fields)

    def last_events(self, node: NodeName, count: int = 50) -> list[NodeEvent]:
        """Returns the most recent events of one node's trace.

        Args:
            node: The node's id, name or role, such as 2, "n2" or "leader".
            count: The number of events to return, at most 2,000.
        """
        last = whole("last_events takes a number of events", count)
        events = self._ask(node, ask="trace", last=last)["events"]
        return [quorate.NodeEvent.from_report({**e, "time": e["time"] / 1e9}) for e in events]

    def backup(self, file: Path) -> Backup:
        """Writes all data of the running cluster into one file, for :func:`~quorate.restore`.

        The backup has every write that was acknowledged before the call. The file is written completely or
        not at all.

        Args:
            file: The file to write. An existing file is replaced.

        Raises:
            NoLeaderError: The cluster has no leader.
            FailedError: No node can confirm which entries are committed.
            DeniedError: Your key does not have the role "admin".
            FullError: The disk has no room for the file.
            StorageError: The file cannot be written.
        """
        from quorate._deploy.backups import read_backup

        progress = ffi.new("uint64_t *")
        self._call_until_done(lib.qrt_backup, c_text(os.fspath(file)), progress)
        return read_backup(file)

    def stop(self, node: NodeName) -> None:
        """Stops a node after its pending writes are on disk, and waits until its process has ended.

        Args:
            node: The node's id, name or role, such as 2, "n2" or "leader".
        """
        self._ask(node, ask="stop")

    def _ask(self, node: NodeName, **question: Any) -> Any:
        """Sends a request to one node, and returns its JSON answer."""
        return self._handle.json(lib.qrt_node_ask, self._id(node), encode(written(question)))


def connect(file: Path, key: Path | None = None, *, history: Literal["last", "all"] = "last") -> Remote:
    """Connects to a deployment of standalone nodes (docs/guides/deploy.md).

    The call waits at most 1.5 seconds for the first answer of every node.

    Args:
        file: The path of the cluster file.
        key: The path of your secret key. None works if the cluster uses no keys, or if only one client has a
            key in ``keys/`` beside the cluster file.
        history: The operations that the connection records. "last" keeps the latest operations, up to 8 MiB.
            "all" keeps every operation, so that you can check ``r.history()``.

    Raises:
        StorageError: A file cannot be read.
        ParseError: The cluster file is malformed. The message names the line.
        DeniedError: The cluster file does not list your key.

    Example:
        >>> with q.connect("cluster.toml", key="keys/alice.key") as r:
        ...     r.put("x", "1")
        ...     print(r.status())
    """
    if not isinstance(history, str) or history not in ("last", "all"):
        raise ArgumentError(f'history is "last" or "all", not {history!r}')
    key_text = ffi.NULL if key is None else c_text(os.fspath(key))
    note_made("cluster")
    handle = Handle("cluster", lib.qrt_cluster_free)
    try:
        handle.construct(lib.qrt_connect, c_text(os.fspath(file)), key_text)
        if history == "all":
            handle.call(lib.qrt_cluster_keep_history)
        remote = Remote._from_handle(handle)
    except BaseException:
        handle.abandon()
        raise
    assert isinstance(remote, Remote)
    return remote


def serve(
    file: Path,
    node: NodeName,
    *,
    machine: MachineFactory | None = None,
    key: Path | None = None,
    lost_data: bool = False,
    signals: bool = True,
) -> None:
    """Runs a standalone node in this process, optionally with a custom state machine.

    The call works like ``quorate-node run``. It returns when Ctrl-C, SIGTERM or :meth:`quorate.Remote.stop`
    has stopped the node. If the node ends for any other reason, the call raises an error. SIGTERM also
    reaches a handler that you installed before the call.

    Args:
        file: The path of the cluster file.
        node: The node's id in the cluster file.
        machine: A subclass of :class:`~quorate.StateMachine`, whose methods run on a thread of the node. None
            uses the machine that the cluster file names.
        key: The path of the node's secret key, if the key is not in its default location.
        lost_data: Whether the node has lost its data. Such a node catches up with the cluster before it
            votes.
        signals: Whether the node handles SIGTERM, SIGINT, SIGHUP and SIGPIPE. Pass False on a thread of your
            own service, so that SIGTERM still ends the process.

    Raises:
        ScriptError: The state machine raised an exception, which is in the error's `__cause__`.

    Example:
        >>> q.serve("cluster.toml", 1, machine=Bank)
    """
    from quorate._user.machines.machine import Machines

    before_run.get()()
    own = None if machine is None else Machines(machine)
    if own:
        own.watched(by_hand=True)
    code = (own.struct, own.upgrade) if own else (ffi.NULL, ffi.NULL)
    key_text = ffi.NULL if key is None else c_text(os.fspath(key))
    path = c_text(os.fspath(file))
    status = lib.qrt_serve_signals(path, node_id(node), key_text, lost_data, signals, *code)
    if status < 0:
        raise error_of(status) from (own.last_error if own else None)


def keygen(file: Path, name: str | None = None) -> list[NewKey]:
    """Creates the missing keys for the nodes and clients of a cluster file, and returns the new keys.

    Each secret key is written to ``keys/NAME.key`` next to the cluster file, with mode 0600. The public keys
    are written into the cluster file. Only a rotation replaces a key file, and a failed call changes nothing.

    Args:
        file: The path of the cluster file.
        name: One node or client that gets a new key, such as "n2" for node 2. None creates all missing keys.
    """
    given = ffi.NULL if name is None else c_text(name)
    made = json.loads(library_text(lib.qrt_keygen(c_text(os.fspath(file)), given)))
    return [quorate.NewKey(**entry) for entry in made]


def node_command(verb: str, file: Path, node: int, *options: str) -> Sequence[str]:
    """The command line for ``quorate-node VERB FILE NODE``, with the full path of the program."""
    return [library_text(lib.qrt_node_program()), verb, os.fspath(file), str(node), *options]
