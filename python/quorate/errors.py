"""This module defines the library's exceptions, which all derive from :class:`QuorateError`.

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
        name: The error's short name, such as "no-leader". Lua calls return the same name.
        outcomes: The outcome of each proposal, if :meth:`quorate.Cluster.propose_many` raised the error.
    """

    status = -62
    name = "internal"
    outcomes: tuple[object, ...] = ()

    # Facts about the message, so that no code searches it. See qrt_last_error_field.
    _subject: str | None = None  # None: the error came without fields
    _option = _advice = ""
    _meant: str | None = None  # None: it suggests no name; "": it does, but only in words
    _example = ""  # the correct call at its end
    _example_is_python = False  # it calls a function of the package, which a command line cannot do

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
    """No option has the name that you gave. The error message suggests the most similar option name."""


class WrongTypeError(UsageError, TypeError, status=-3, name="type"):
    """An option or field has the wrong type."""


class RangeError(UsageError, ValueError, status=-4, name="range"):
    """A value is outside its allowed range. The error message states that range."""


class ClosedError(UsageError, status=-6, name="closed"):
    """You used a cluster, a client or another object after it was closed."""


class BusyError(UsageError, status=-7, name="busy"):
    """You called an object that another thread is using, or called it from one of its own callbacks."""


class ForkedError(UsageError, status=-8, name="forked"):
    """A child process used an object that its parent process had created before the fork."""


class UnsupportedError(UsageError, status=-9, name="unsupported"):
    """This build, runtime or protocol does not support the call."""


class NotFoundError(UsageError, LookupError, status=-10, name="not-found"):
    """The node, protocol, state machine or file that you named does not exist."""


class DeniedError(UsageError, PermissionError, status=-11, name="denied"):
    """Your client key does not permit the call. The error message says what the key permits."""


# --- the cluster could not do it ---


class OperatingError(QuorateError):
    """The call was valid, but the cluster could not carry it out."""


class NoLeaderError(OperatingError, status=-20, name="no-leader"):
    """The cluster has no leader. The error says why, such as "2 of 5 nodes are up, 3 are needed"."""


class NotLeaderError(OperatingError, status=-21, name="not-leader"):
    """The node that received the request is not the leader."""


class NodeDownError(OperatingError, status=-22, name="down"):
    """The node that the call needs is down."""


class FailedError(OperatingError, status=-23, name="failed"):
    """The operation was certainly not executed."""


class UnknownOutcome(OperatingError, status=-24, name="unknown"):  # noqa: N818 - the operation may have succeeded
    """The operation may or may not have been executed. It may also still be executed later.

    A read raises it too if your wait ends before the answer. The message then says that nothing changes.
    """


class TooLargeError(OperatingError, ValueError, status=-25, name="too-large"):
    """A value exceeds a size limit. The error message states that limit."""


class WaitTimeout(OperatingError, TimeoutError, status=-26, name="timeout"):  # noqa: N818 - TimeoutError is taken
    """The condition that you waited for did not become true in time. The error gives a likely reason."""


class FullError(OperatingError, status=-27, name="full"):
    """A bounded queue or disk is full."""


class CasError(OperatingError, status=-28, name="cas-mismatch"):
    """Compare-and-set found a value other than the expected one, and so changed nothing."""


class Conflict(OperatingError, status=-30, name="conflict"):  # noqa: N818 - expected under contention: retry
    """A key no longer has the value that the transaction has read; nothing was written."""


class FencedError(OperatingError, status=-31, name="fenced"):
    """The lock that issued the fencing token has expired or was released. Nothing was written."""


class SessionError(OperatingError, status=-29, name="session"):
    """The client's session has expired, or the cluster does not know that session."""


# --- bytes from a peer, a disk or a file ---


class DataError(QuorateError):
    """Data from a file, a disk or a peer is invalid."""


class ParseError(DataError, ValueError, status=-5, name="parse"):
    """The input is malformed. The message names the line and the column."""


class CorruptError(DataError, status=-40, name="corrupt"):
    """Stored or received data is damaged: its checksum does not match, or its structure is invalid."""


class ForeignError(DataError, status=-41, name="foreign"):
    """The data belongs to another cluster or node."""


class NewerError(DataError, status=-42, name="newer"):
    """The data was written by a newer version of Quorate."""


class StorageError(DataError, OSError, status=-43, name="io"):
    """File I/O failed, for example because a disk is full, a path is not a file, or access was denied."""


# --- errors in user code and in the library ---


class ScriptError(QuorateError, status=-60, name="script"):
    """A state machine or script raised an error; the message holds its traceback."""


class OutOfMemory(QuorateError, MemoryError, status=-61, name="no-memory"):  # noqa: N818
    """A cluster has reached its memory limit, or the process has too little memory left.

    The message says which data grew, and what to do. You can still inspect the cluster.
    """


class InternalError(QuorateError, status=-62, name="internal"):
    """Quorate has run into a bug of its own. Please report the bug, and include the error message."""


def error_from(status: int, message: str) -> QuorateError:
    """Makes the exception for a status of quorate.h, with that message."""
    error = _CLASSES.get(status, InternalError)(message)
    error.status = status
    return error
