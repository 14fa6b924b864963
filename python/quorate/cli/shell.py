"""The commands about the command line itself: completion, help, version."""

from __future__ import annotations

import argparse

from quorate.cli.arguments import parser
from quorate.cli.output import show

FILES = {"FILE", "SCRIPT", "HISTORY", "PLAN"}


def completion(arguments: argparse.Namespace) -> int:
    """Prints a script for the shell, made from the parser."""
    import shtab

    from quorate._results import catalogue

    top = parser()
    [commands] = [a for a in top._actions if isinstance(a, argparse._SubParsersAction)]
    protocols = [row["name"] for row in catalogue.protocols()]
    choices = {"P": protocols, "B": [row["name"] for row in catalogue.bugs()]}
    for action in (a for sub in commands.choices.values() for a in sub._actions):
        if action.metavar in FILES:
            vars(action)["complete"] = shtab.FILE
        elif action.metavar == "DIR":
            vars(action)["complete"] = shtab.DIRECTORY
        elif action.metavar in choices:
            action.choices = choices[str(action.metavar)]
    script = shtab.complete(top, arguments.shell)
    show(arguments, {"script": script}, script)
    return 0


def show_help(arguments: argparse.Namespace) -> int:
    """What `--help` prints, of all commands or of one."""
    text = parser().format_help()
    if arguments.name:
        [commands] = [a for a in parser(arguments.name)._actions if isinstance(a, argparse._SubParsersAction)]
        text = commands.choices[arguments.name].format_help()
    show(arguments, {"help": text}, text.rstrip())
    return 0


def version(arguments: argparse.Namespace) -> int:
    """The library's version."""
    from quorate._results import catalogue

    show(arguments, {"version": catalogue.version()}, f"quorate {catalogue.version()}")
    return 0
