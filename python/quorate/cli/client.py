"""What the commands share that connect to a running cluster."""

from __future__ import annotations

import argparse
from collections.abc import Callable
from typing import Any

import quorate as q
from quorate.cli.output import NOT_SO, show, tell

Answer = tuple[Any, Any, int]  # data for --json, text for people, exit code


def client_command(
    ask: Callable[[q.Remote, argparse.Namespace], Answer],
) -> Callable[[argparse.Namespace], int]:
    """Makes a command that connects, calls `ask` and shows its answer.

    A failed comparison goes to standard error, because scripts read standard output.
    """

    def run(arguments: argparse.Namespace) -> int:
        with q.connect(arguments.config, arguments.key) as remote:
            data, text, code = ask(remote, arguments)
        if arguments.json or code != NOT_SO:
            show(arguments, data, text)
        elif text:
            tell(f"quorate: {text}")
        return code

    return run
