"""The exceptions of the library, as a small tree.

Every message is a sentence from the core that says what happened, why, and what to do, the same in C, Python
and Lua. ``error.name`` is the short name of the status ("no-leader"), ``error.status`` its number in
quorate.h.

An operation whose outcome is unknown (it may or may not have been executed) raises :class:`UnknownOutcome`,
which is neither a :class:`FailedError` (certainly not executed) nor related to it.
"""

from __future__ import annotations


class QuorateError(Exception):
    """The base class of all errors of the library.

    Attributes:
        status: The error's numeric code in quorate.h.
        name: The error's short name, such as "no-leader", which Lua also returns.
        outcomes: The outcome of each value, if :meth:`quorate.Cluster.propose_many` raised the error.
    """

    status = -62
    name = "internal"
    outcomes: tuple[object, ...] = ()

    def __init_subclass__(cls, status: int | None = None, name: str = "") -> None:
        super().__init_subclass__()
        if status is not None:
            cls.status, cls.name = status, name
            _CLASSES[status] = cls


_CLASSES: dict[int, type[QuorateError]] = {}


# --- the call itself is wrong ---


class UsageError(QuorateError):
    """The call itself is wrong, whatever the state of the cluster."""


class ArgumentError(UsageError, ValueError, status=-1, name="invalid"):
    """An argument is invalid."""


class OptionError(UsageError, ValueError, status=-2, name="no-option"):
    """An option is unknown. The message suggests the most similar name."""


class WrongTypeError(UsageError, TypeError, status=-3, name="type"):
    """An option or field has the wrong type."""


class RangeError(UsageError, ValueError, status=-4, name="range"):
    """A value is outside its range; the message says the range."""


class ClosedError(UsageError, status=-6, name="closed"):
    """The object was closed."""


class BusyError(UsageError, status=-7, name="busy"):
    """The object is in use: on another thread, or by the call that is running this callback."""


class ForkedError(UsageError, status=-8, name="forked"):
    """The object was created by the parent process before a fork, and the child cannot use it."""


class UnsupportedError(UsageError, status=-9, name="unsupported"):
    """This build, runtime or protocol does not support the call."""


class NotFoundError(UsageError, LookupError, status=-10, name="not-found"):
    """There is no node, protocol, machine or file of that name."""


class DeniedError(UsageError, PermissionError, status=-11, name="denied"):
    """Your key does not permit the call. The message says what the key permits."""


# --- the cluster could not do it ---


class OperatingError(QuorateError):
    """The call was valid, but the cluster could not carry it out."""


class NoLeaderError(OperatingError, status=-20, name="no-leader"):
    """There is no leader; the message says why ("2 of 5 nodes are up, 3 are needed")."""


class NotLeaderError(OperatingError, status=-21, name="not-leader"):
    """The node that received the request is not the leader."""


class NodeDownError(OperatingError, status=-22, name="down"):
    """The node is down."""


class FailedError(OperatingError, status=-23, name="failed"):
    """The operation was certainly not executed."""


class UnknownOutcome(OperatingError, status=-24, name="unknown"):  # noqa: N818 - the operation may have succeeded
    """The operation may or may not have been executed, now or later."""


class TooLargeError(OperatingError, ValueError, status=-25, name="too-large"):
    """The value is larger than the stated limit."""


class WaitTimeout(OperatingError, TimeoutError, status=-26, name="timeout"):  # noqa: N818 - TimeoutError is taken
    """The condition did not become true in time; the message gives a likely reason."""


class FullError(OperatingError, status=-27, name="full"):
    """A bounded queue or disk is full."""


class CasError(OperatingError, status=-28, name="cas-mismatch"):
    """Compare-and-set found a different value; nothing was changed."""


class Conflict(OperatingError, status=-30, name="conflict"):  # noqa: N818 - expected under contention: retry
    """A key no longer has the value that the transaction has read; nothing was written."""


class FencedError(OperatingError, status=-31, name="fenced"):
    """The lock that issued the fencing token has expired or was released. Nothing was written."""


class SessionError(OperatingError, status=-29, name="session"):
    """The client's session has expired or is unknown."""


# --- bytes from a peer, a disk or a file ---


class DataError(QuorateError):
    """Data from a file, a disk or a peer is invalid."""


class ParseError(DataError, ValueError, status=-5, name="parse"):
    """The input is malformed. The message names the line and the column."""


class CorruptError(DataError, status=-40, name="corrupt"):
    """A checksum or a structure is wrong."""


class ForeignError(DataError, status=-41, name="foreign"):
    """The data belongs to another cluster or node."""


class NewerError(DataError, status=-42, name="newer"):
    """The data was written by a newer version."""


class StorageError(DataError, OSError, status=-43, name="io"):
    """Reading, writing or syncing failed: a full disk, a path that is not a file, or missing permissions."""


# --- errors in user code and in the library ---


class ScriptError(QuorateError, status=-60, name="script"):
    """A state machine or script raised an error; the message holds its traceback."""


class OutOfMemory(QuorateError, MemoryError, status=-61, name="no-memory"):  # noqa: N818
    """A cluster has reached its memory limit, or the process has too little memory left.

    The message says which data grew, and what to do. You can still inspect the cluster.
    """


class InternalError(QuorateError, status=-62, name="internal"):
    """A bug in Quorate: please report it with the message."""


def error_from(status: int, message: str) -> QuorateError:
    """Makes the exception for a status of quorate.h, with that message."""
    error = _CLASSES.get(status, InternalError)(message)
    error.status = status
    return error
