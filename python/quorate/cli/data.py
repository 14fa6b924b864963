"""The commands that read and write the keys of a running cluster: get, put, append, cas, delete, scan."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Sequence
from typing import Any

import quorate as q
from quorate.cli.client import Answer, client_command
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_timeout,
)
from quorate.cli.output import NOT_SO, text_of
from quorate.errors import (
    ArgumentError,
    QuorateError,
    TooLargeError,
)

VALUE_MAX = 256 * 1024  # bytes, as in the core


class InsteadOf(argparse.Action):
    """The action of a flag that replaces a positional argument, which is then no longer required."""

    def __init__(
        self, option_strings: Sequence[str], dest: str, other: argparse.Action, **named: Any
    ) -> None:
        super().__init__(option_strings, dest, **named)
        self._other = other

    def __call__(
        self, parser: argparse.ArgumentParser, namespace: argparse.Namespace, values: Any, *_: Any
    ) -> None:
        setattr(namespace, self.dest, True if self.nargs == 0 else values)
        self._other.required = False


class FromInput(InsteadOf):
    """The action of --stdin: the value comes from standard input."""

    def __init__(
        self, option_strings: Sequence[str], dest: str, value: argparse.Action, **named: Any
    ) -> None:
        super().__init__(option_strings, dest, value, nargs=0, default=False, **named)


def _add_key_name(sub: Parser) -> None:
    add_timeout(sub)
    sub.add_argument("key_name", metavar="KEY")


def _add_read_mode(sub: Parser) -> None:
    kinds = ("linearizable", "leased", "follower", "stale")
    text = "read mode (default: linearizable); stale needs no leader, and may return an old value"
    sub.add_argument("--read", choices=kinds, help=text)


def _add_value(sub: Parser, nargs: str | None = None) -> None:
    value = sub.add_argument("value", metavar="VALUE", nargs=nargs)
    text = "read the value from standard input, unchanged"
    sub.add_argument("--stdin", action=FromInput, value=value, help=text)


def _value(arguments: argparse.Namespace) -> str | bytes:
    """The value from VALUE or from standard input. Exactly one of them must be given."""
    if arguments.stdin == (arguments.value is not None):
        raise ArgumentError(f"{arguments.command} wants either a VALUE or --stdin")
    if not arguments.stdin:
        return str(arguments.value)
    value = sys.stdin.buffer.read(VALUE_MAX + 1)
    if len(value) > VALUE_MAX:
        raise TooLargeError(f"a value holds at most {VALUE_MAX} bytes, and standard input has more")
    return value


def get_arguments(sub: Parser) -> None:
    _add_key_name(sub)
    _add_read_mode(sub)
    sub.add_argument(
        "--fail", action="store_true", help="if there is no value, print nothing and exit with 1"
    )
    sub.add_argument("--raw", action="store_true", help="print the value unchanged, without a line end")


@client_command
def get(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Prints a value."""
    value = remote.get_bytes(arguments.key_name, arguments.timeout, read=arguments.read)
    if value is None:
        nothing = None if arguments.fail or arguments.raw else "(nothing)"
        return {"value": None}, nothing, NOT_SO if arguments.fail else 0
    text = text_of(value) if sys.stdout.isatty() else value + b"\n"  # a script gets the exact bytes
    return {"value": text_of(value)}, value if arguments.raw else text, 0


def put_arguments(sub: Parser) -> None:
    _add_key_name(sub)
    _add_value(sub)


@client_command
def put(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Sets a key."""
    remote.put(arguments.key_name, _value(arguments), arguments.timeout)
    return {"ok": True}, "ok", 0


def append_arguments(sub: Parser) -> None:
    put_arguments(sub)


@client_command
def append(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Appends to a value, and prints its new length."""
    size = remote.append(arguments.key_name, _value(arguments), arguments.timeout)
    return {"size": size}, f"{size} bytes", 0


def cas_arguments(sub: Parser) -> None:
    _add_key_name(sub)
    sub.add_argument("expected", metavar="EXPECTED", nargs="?", help="the expected current value")
    sub.add_argument("--absent", action="store_true", help="set the key only if it has no value")
    _add_value(sub, "?")  # a required VALUE would take the word of EXPECTED, if a flag follows that word


@client_command
def cas(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Compare and set. After a mismatch it reads the current value."""
    given = [text for text in (arguments.expected, arguments.value) if text is not None]
    if len(given) != 2 - arguments.absent - arguments.stdin:
        raise ArgumentError("cas wants KEY EXPECTED VALUE, or --absent KEY VALUE; --stdin stands for VALUE")
    arguments.value = None if arguments.stdin else given.pop()
    expected = given.pop() if given else None
    if remote.cas(arguments.key_name, expected, _value(arguments), arguments.timeout):
        return {"swapped": True}, "ok", 0
    try:  # this read is later than the comparison, so it may see another value
        value = remote.get(arguments.key_name, arguments.timeout)
    except QuorateError as error:
        text = f"not swapped: the value is another; what it is was not told: {error}"
        return {"swapped": False}, text, NOT_SO
    now = "there is no value" if value is None else f"the value is {value}"
    return {"swapped": False, "value": value}, f"not swapped: {now}", NOT_SO


def delete_arguments(sub: Parser) -> None:
    add_timeout(sub)
    key = sub.add_argument("key_name", metavar="KEY")
    text = "atomically remove the keys with this prefix, instead of KEY"
    sub.add_argument("--prefix", metavar="TEXT", action=InsteadOf, other=key, help=text)
    sub.add_argument("--fail", action="store_true", help="exit with 1 if there was no value")


@client_command
def delete(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Removes a key, or the keys with a prefix."""
    found: int
    if arguments.prefix is None:
        found = remote.delete(arguments.key_name, arguments.timeout)
        text = "ok" if found else "there was no value"
    elif arguments.key_name is None:
        found = remote.delete(prefix=arguments.prefix, timeout=arguments.timeout)
        text = f"deleted {found} {'key' if found == 1 else 'keys'}"
    else:
        raise ArgumentError("delete wants either a KEY or --prefix")
    return {"deleted": found}, text, NOT_SO if arguments.fail and not found else 0


def scan_arguments(sub: Parser) -> None:
    add_timeout(sub)
    _add_read_mode(sub)
    sub.add_argument(
        "start", metavar="START", nargs="?", default="", help="the first key (default: the smallest)"
    )
    sub.add_argument("end", metavar="END", nargs="?", default="", help="end before this key")
    sub.add_argument("--prefix", metavar="TEXT", help="list the keys with this prefix, instead of a range")
    sub.add_argument("--limit", metavar="K", type=int, help="largest number of keys")
    sub.add_argument("--keys", action="store_true", help="print only the keys")


@client_command
def scan(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Lists a range of keys."""
    start, end = arguments.start, arguments.end
    if arguments.prefix is not None and (start or end):
        raise ArgumentError("scan wants START and END, or --prefix")
    found = remote.scan(
        start, end, arguments.limit, arguments.timeout, read=arguments.read, prefix=arguments.prefix
    )
    ambiguous = (k for k, v in found if "\n" in k or (not arguments.keys and ("\t" in k or "\n" in v)))
    if not (arguments.json or sys.stdout.isatty()) and (first := next(ambiguous, None)) is not None:
        raise ArgumentError(f"a line break or tab would split the record of {first!r}; use --json")
    if arguments.keys:
        return {"keys": [key for key, _ in found]}, "\n".join(key for key, _ in found) or None, 0
    pairs = [{"key": key, "value": value} for key, value in found]
    return {"pairs": pairs}, "\n".join(f"{key}\t{value}" for key, value in found) or None, 0
