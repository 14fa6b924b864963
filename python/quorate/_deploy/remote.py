"""Connects to a deployed cluster, whose nodes an operator has started. Also makes keys, and runs a node."""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Literal

import quorate
from quorate._bridge.convert import NodeName, node_id, whole
from quorate._bridge.ffi import Handle, c_text, encode, error_of, ffi, lib, library_text
from quorate._bridge.json import written
from quorate._cluster.client import Client, Operations
from quorate._cluster.cluster import Cluster
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from quorate._cluster.awaitables import AwaitableRemote
    from quorate._deploy.backups import Backup
    from quorate._results.results import NewKey, NodeEvent
    from quorate._user.machine import MachineFactory

Path = str | os.PathLike[str]


class Remote(Operations, Cluster):
    """A client of a cluster whose nodes run elsewhere; :func:`quorate.connect` makes one.

    It has what a live cluster offers to clients: `leader`, `status`, `node`, `wait_leader`, `propose`,
    `client`, `load`, the verbs that inject faults. It also has the operations of a client: `put`, `get` and
    the like, but `add` and `transaction` are those of a cluster. Threads and tasks can share it.
    Raises DeniedError if the key does not permit the call, or if no node knows the key. Raises NodeDownError
    if a verb's node does not answer; the other nodes have received the verb.

    `crash` stops a node inside its process, which can restart it; use ``kill -9`` yourself to end a process.
    """

    def __enter__(self) -> Remote:
        return self

    async def __aenter__(self) -> Remote:
        return self

    def _as_client(self) -> Client:
        return Client(self, 0)

    @property
    def aio(self) -> AwaitableRemote:
        """Awaitable forms of its operations and of a cluster's calls: ``await r.aio.put("k", "v")``."""
        from quorate._cluster.awaitables import AwaitableRemote

        return AwaitableRemote(self)

    def fault(self, verb: str, /, **fields: Any) -> None:
        """Applies one directive of a plan now: ``r.fault("pause", node=2)``; see :class:`quorate.Plan`."""
        self._fault(verb, **fields)

    def last_events(self, node: NodeName, count: int = 50) -> list[NodeEvent]:
        """The last events of a node's own trace, at most 2,000."""
        last = whole("last_events takes a number of events", count)
        events = self._ask(node, ask="trace", last=last)["events"]
        return [quorate.NodeEvent.from_report({**e, "time": e["time"] / 1e9}) for e in events]

    def backup(self, file: Path) -> Backup:
        """Writes all data of the running cluster into one file, with everything that was acknowledged before
        the call. The file is complete or not written; an existing one is replaced. :func:`quorate.restore`
        makes a new cluster from it.

        Raises NoLeaderError or FailedError if no node can say what is committed; DeniedError for a key
        without the role admin; FullError, StorageError if the file cannot be written.
        """
        from quorate._deploy.backups import read_backup

        progress = ffi.new("uint64_t *")
        self._call_until_done(lib.qrt_backup, c_text(os.fspath(file)), progress)
        return read_backup(file)

    def stop(self, node: NodeName) -> None:
        """Stops a node after its pending writes are on disk. Returns when its process has ended."""
        self._ask(node, ask="stop")

    def _ask(self, node: NodeName, **question: Any) -> Any:
        """Sends a request to one node, and returns its JSON answer."""
        return self._handle.json(lib.qrt_node_ask, self._id(node), encode(written(question)))


def connect(file: Path, key: Path | None = None, *, history: Literal["last", "all"] = "last") -> Remote:
    """Connects to the cluster that the file describes. `key` is the file of your secret key (None if the
    cluster has no keys).

    >>> with q.connect("cluster.toml", key="keys/alice.key") as r:
    ...     r.put("x", "1")
    ...     print(r.status())

    The connection keeps only its latest operations, up to 8 MiB. With ``history="all"`` it keeps every one,
    so that ``r.history()`` can be judged.

    Waits at most 1.5 s for every node's first answer. Raises StorageError for a file that cannot be read,
    ParseError for a mistake in it, with the line, and DeniedError for a key that is not in it.
    """
    if not isinstance(history, str) or history not in ("last", "all"):
        raise ArgumentError(f'history is "last" or "all", not {history!r}')
    key_text = ffi.NULL if key is None else c_text(os.fspath(key))
    handle = Handle.make("cluster", lib.qrt_cluster_free, lib.qrt_connect, c_text(os.fspath(file)), key_text)
    if history == "all":
        handle.call(lib.qrt_cluster_keep_history)
    remote = Remote._from_handle(handle)
    assert isinstance(remote, Remote)
    return remote


def serve(
    file: Path,
    node: NodeName,
    *,
    machine: MachineFactory | None = None,
    key: Path | None = None,
    lost_data: bool = False,
) -> None:
    """Runs a node of a cluster file in this process, as ``quorate-node run`` does, with a state machine of
    your own.

    >>> q.serve("cluster.toml", 1, machine=Bank)

    Returns when Ctrl-C, SIGTERM or ``r.stop(1)`` has stopped the node. Anything else that ends it raises an
    error: ScriptError if the machine did, with its traceback in the error's ``__cause__``. The machine is
    called on a thread of the node. `machine` None: the machine that the file names.
    """
    from quorate._user.machine import Machines

    own = None if machine is None else Machines(machine)
    if own:
        own.watched(by_hand=True)
    code = (own.struct, own.upgrade) if own else (ffi.NULL, ffi.NULL)
    key_text = ffi.NULL if key is None else c_text(os.fspath(key))
    status = lib.qrt_serve_upgrade(c_text(os.fspath(file)), node_id(node), key_text, lost_data, *code)
    if status < 0:
        raise error_of(status) from (own.last_error if own else None)


def keygen(file: Path, name: str | None = None) -> list[NewKey]:
    """Makes the missing keys for the nodes and clients of a cluster file. Returns the new keys.

    With `name`, makes a new key for that node or client ("n2" is node 2). Secret keys go to ``keys/NAME.key``
    beside the file, with mode 0600. Public keys go into the file.
    """
    given = ffi.NULL if name is None else c_text(name)
    made = json.loads(library_text(lib.qrt_keygen(c_text(os.fspath(file)), given)))
    return [quorate.NewKey(**entry) for entry in made]


def node_command(verb: str, file: Path, node: int, *options: str) -> Sequence[str]:
    """The command line for ``quorate-node VERB FILE NODE``, with the full path of the program."""
    return [library_text(lib.qrt_node_program()), verb, os.fspath(file), str(node), *options]
