"""The parser of a command, with hints for misspelt flags."""

from __future__ import annotations

import argparse
from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple, NoReturn

CODES = "exit codes: 0 ok, 1 violated or no, 2 usage, 3 unknown, 4 could not be done, 130 interrupted"


class Parser(argparse.ArgumentParser):
    """An argument parser whose error messages are safe for a terminal, whatever the command line contains."""

    def error(self, message: str) -> NoReturn:
        from quorate._bridge.ffi import shown

        super().error(shown(message))

    def parse_known_args(  # type: ignore[override]
        self, args: Sequence[str] | None = None, namespace: argparse.Namespace | None = None
    ) -> tuple[argparse.Namespace, list[str]]:
        """Refuses unknown arguments here, in the command's own parser, so that the hint can name its nearest
        flag.
        """
        given, rest = super().parse_known_args(args, namespace)
        if rest:
            flags = [flag for action in self._actions for flag in action.option_strings]
            self.error(f"unrecognized arguments: {' '.join(rest)}{hint(rest[0].split('=')[0], flags)}")
        return given, rest


def hint(word: str, known: Iterable[str]) -> str:
    """Suggests the nearest known word, as the end of a message. Returns "" if no word is near."""
    from difflib import get_close_matches

    near = get_close_matches(word, known, 1)
    return f"; did you mean {near[0]!r}?" if near else ""


class Command(NamedTuple):
    """One command: the module that has its code, and its summary in the help."""

    family: str
    text: str


class Version(argparse.Action):
    """The action of --version. It asks the library only when the flag is given."""

    def __init__(self, option_strings: Sequence[str], dest: str, **_: Any) -> None:
        super().__init__(option_strings, argparse.SUPPRESS, nargs=0, help="show the version and exit")

    def __call__(self, parser: argparse.ArgumentParser, *_: Any) -> None:
        from quorate._results.catalogue import version

        print("quorate", version())
        parser.exit()
