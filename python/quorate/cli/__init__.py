"""The command line ``quorate``: its entry point. `families` lists the commands.

Exit codes, the same for every command:

====  =========================================================================================
0     everything is ok
1     a property is violated, a seed is stuck, the demo's text did not come back whole; a `cas` failed
2     the command line, an option or a file is wrong
3     the verdict is unknown, or a caveat fails the command; with --strict, every caveat does
4     the cluster or a script could not do it (no leader, an exception)
130   interrupted
====  =========================================================================================

With ``--json`` one object is written to standard output, and nothing else; everything for people goes to
standard error.
"""

from __future__ import annotations

import errno
import io
import os
import sys
import warnings
from collections.abc import Sequence

from quorate._bridge.extras import need_live
from quorate._system import system
from quorate.cli.command import hint
from quorate.cli.families import COMMANDS, NODE_COMMANDS, parser
from quorate.cli.output import save_error, tell
from quorate.errors import DataError, QuorateError, UsageError

__all__ = ["main", "parser"]

OK, VIOLATED, USAGE, UNKNOWN, FAILED, INTERRUPTED = 0, 1, 2, 3, 4, 130


def _needed(first_word: str) -> list[str] | None:
    """The commands whose arguments the parser must know; None: all of them."""
    if first_word in COMMANDS:
        return [first_word]
    return [] if first_word in ("-h", "--help", "--version") else None


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs one command line, and returns its exit code."""
    try:
        for stream in (sys.stdout, sys.stderr):  # bytes that are not UTF-8 are written back unchanged
            if isinstance(stream, io.TextIOWrapper):
                stream.reconfigure(errors="surrogateescape", **{} if stream.isatty() else system.PIPED_TEXT)
        words = list(sys.argv[1:] if arguments is None else arguments)
        if not words:
            parser(()).print_help(sys.stderr)
            return USAGE
        if words[0] not in COMMANDS and not words[0].startswith("-"):
            near = hint(words[0], COMMANDS) or ";"
            parser(()).error(f"there is no command {words[0]!r}{near} `quorate help` lists them all")
        if words[0] in NODE_COMMANDS and not {"-h", "--help", "--version"} & {*words}:
            need_live()
        given = parser(_needed(words[0])).parse_args(words)
        save_error.set(None)
        with warnings.catch_warnings():
            warnings.showwarning = lambda message, *_, **__: tell(f"quorate: warning: {message}")
            code: int = given.function(given)
        if sys.stdout is not None:  # None: the process started with it closed
            sys.stdout.flush()
        if unsaved := save_error.get():
            raise unsaved
        return code
    except KeyboardInterrupt:
        tell("quorate: interrupted")
        return INTERRUPTED
    except (UsageError, DataError, UnicodeDecodeError) as error:
        example = error._example if isinstance(error, UsageError) and error._example_is_python else ""
        tell(f"quorate: {str(error).removesuffix(example)}")
        return USAGE
    except QuorateError as error:
        tell(f"quorate: {error}")
        return FAILED
    except OSError as error:
        if system.is_broken_pipe(error):  # redirect the output, or the interpreter's last flush fails again
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            return FAILED
        name = f"{error.filename}: " if error.filename else ""
        tell(f"quorate: {name}{error.strerror or error}")
        return FAILED if error.errno in (errno.ENOSPC, errno.EDQUOT, errno.EIO) else USAGE


if __name__ == "__main__":
    sys.exit(main())
