"""The parser of a command, with hints for misspelt flags."""

from __future__ import annotations

import argparse
import itertools
import re
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any, NamedTuple, NoReturn

CODES = "exit codes: 0 ok, 1 violated or no, 2 usage, 3 unknown, 4 could not be done, 130 interrupted"


class Parser(argparse.ArgumentParser):
    """An argument parser whose error messages are safe for a terminal, whatever the command line contains."""

    advice = ""  # what to do about unknown arguments that are like none of the flags

    def add_argument(self, *names: Any, **details: Any) -> argparse.Action:
        """argparse checks it with a formatter, which would import shutil for the terminal's width."""
        usual, self.formatter_class = self.formatter_class, partial(argparse.HelpFormatter, width=80)
        try:
            return super().add_argument(*names, **details)
        finally:
            self.formatter_class = usual

    def error(self, message: str) -> NoReturn:
        from quorate._bridge.ffi import shown

        super().error(shown(message))

    def parse_known_args(  # type: ignore[override]
        self, args: Sequence[str] | None = None, namespace: argparse.Namespace | None = None
    ) -> tuple[argparse.Namespace, list[str]]:
        """Refuses unknown arguments here, in the command's own parser, so that the hint can name its nearest
        flag.
        """
        flags = [flag for action in self._actions for flag in action.option_strings]
        if (
            "--seeds" in flags
            and "--seed" not in flags
            and any(w.split("=")[0] == "--seed" for w in args or ())
        ):
            self.error("this command has no --seed; --seeds is the number of seeds")
        for word in itertools.takewhile(lambda word: word != "--", args or ()):
            if meant := _pasted_flag(word, flags):
                self.error(f"{word} has a typographic dash, as text that is pasted may have: type {meant}")
            if re.fullmatch("-[A-Za-z]", word) and word not in flags and "--protocol" in flags:
                self._refuse([word], flags)  # or its value would be taken for the protocol
        given, rest = super().parse_known_args(args, namespace)
        if rest:
            self._refuse(rest, flags)
        return given, rest

    def _match_arguments_partial(
        self, actions: Sequence[argparse.Action], arg_strings_pattern: str
    ) -> list[int]:
        """Lets an optional word come after a flag. Older Pythons treat it as absent at the first flag.

        The pattern has a letter for each remaining word: "O" for a flag.
        """
        counts = super()._match_arguments_partial(actions, arg_strings_pattern)
        while counts[-1:] == [0] and arg_strings_pattern.startswith("O", sum(counts)):
            counts.pop()
        return counts

    def _refuse(self, unknown: list[str], flags: list[str]) -> NoReturn:
        word = next((one for one in unknown if one.startswith("--")), unknown[0]).split("=")[0]
        ending = _flag_hint(word, flags) or (self.advice and f"; {self.advice}")
        self.error(f"unrecognized arguments: {' '.join(unknown)}{ending}")


def _pasted_flag(word: str, flags: list[str]) -> str | None:
    """The flag that a word would be with plain hyphens, if it has other dashes."""
    name = word.partition("=")[0]
    plain = re.sub("[\u2010-\u2015\u2212\ufe58\ufe63\uff0d]", "-", name)
    if plain == name or not plain.startswith("-"):
        return None
    return next((flag for flag in flags if flag.lstrip("-") == plain.lstrip("-")), None)


def _flag_hint(word: str, flags: list[str]) -> str:
    """Suggests a flag, or --option for an option of clusters."""
    from quorate._results.catalogue import options, protocols

    name = word.lstrip("-").replace("-", "_")
    if "--option" in flags and any(name == o["name"] for p in protocols() for o in options(p["name"])):
        return f"; an option of the clusters is given as --option {name}=VALUE"
    return hint(word, [flag for flag in flags if flag.startswith("--")])


def hint(word: str, known: Iterable[str]) -> str:
    """Suggests the known word that was probably meant, as the end of a message, or returns ""."""
    from quorate._bridge import ffi

    return ffi.hint(word, known)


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
