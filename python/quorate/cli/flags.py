"""Flags that the commands of several families share."""

from __future__ import annotations

import argparse
import json
import os
from collections.abc import Callable
from typing import Any

from quorate._system import split_place
from quorate.cli.command import Parser
from quorate.errors import ArgumentError


def node(text: str) -> int:
    """The type of a flag that takes a node: 2, or n2."""
    return int(text.removeprefix("n"))


def seconds(text: str) -> float:
    """The type of a flag that takes a time: seconds, or a number with a unit."""
    from quorate._bridge.ffi import to_seconds

    try:
        return float(text)
    except ValueError:
        return to_seconds(text)  # its error is a TypeError, which argparse reports


def _flagged(section: str) -> list[dict[str, Any]]:
    """The rows of one of the core's tables of arguments that have a flag."""
    from quorate._bridge.ffi import lib, library_text

    rows = json.loads(library_text(lib.qrt_arguments()))
    return [row for row in rows if row["section"] == section and "flag" in row]


def add_fields(sub: Parser, section: str, *only: str, **defaults: int) -> None:
    """Adds the flags of a table of arguments, or `only` those. `defaults` replace the core's."""
    types: dict[str, Callable[[str], object]] = {"integer": int, "real": float, "duration": seconds}
    types["any"] = lambda text: int(text) if text.isdecimal() else text
    for row in _flagged(section):
        name, text = row["name"], row["help"]
        flag, shown = name.replace("_", "-"), defaults.get(name, row["default"])
        if only and name not in only:
            continue
        if row["type"] != "bool":
            text += f" (default: {shown})" if shown and "(default" not in text else ""
            kind = types.get(row["type"], str)
            sub.add_argument(
                f"--{flag}", metavar=row["flag"], type=kind, default=defaults.get(name), help=text
            )
        elif shown == "true":
            sub.add_argument(
                f"--no-{flag}", dest=name, action="store_false", default=None, help=f"do not {text}"
            )
        elif shown == "false":
            sub.add_argument(f"--{flag}", action="store_true", default=None, help=text)
        else:
            sub.add_argument(f"--{flag}", action=argparse.BooleanOptionalAction, help=text)


def fields(arguments: argparse.Namespace, section: str) -> dict[str, Any]:
    """The values of the flags of `add_fields`, without those that were not given."""
    given = {row["name"]: getattr(arguments, row["name"]) for row in _flagged(section)}
    return {name: value for name, value in given.items() if value is not None}


def names_code(protocol: str) -> bool:
    """Whether a protocol is the user's: FILE, FILE:CLASS or MODULE:CLASS."""
    file, name = split_place(protocol)
    return file.endswith((".py", ".lua")) or name.isidentifier()


def add_protocol(sub: Parser, text: str) -> None:
    """Adds a protocol, which may be given with or without --protocol."""
    either = sub.add_mutually_exclusive_group()
    either.add_argument("protocol", metavar="P", nargs="?", default=argparse.SUPPRESS, help=text)
    either.add_argument("--protocol", metavar="P", default="raft", help="the same as the positional argument")


def add_option(sub: Parser, text: str) -> None:
    """Adds --option NAME=VALUE, which may be repeated."""
    sub.add_argument("--option", metavar="NAME=VALUE", action="append", default=[], help=text)


def add_verbose(sub: Parser) -> None:
    """Adds --verbose, which `output.worded` reads."""
    sub.add_argument("--verbose", action="store_true", help="also print statistics and coverage counters")


def add_strict(sub: Parser) -> None:
    """Adds --strict, which `output.exit_code` reads."""
    sub.add_argument(
        "--strict", action="store_true", help="exit with 3 if the verdict is ok, but has a caveat"
    )


def add_picture(sub: Parser, text: str) -> None:
    """Adds --picture FILE; `text` says what the diagram shows."""
    sub.add_argument(
        "--picture", metavar="FILE", type=svg_name, help=f"write the space-time diagram of {text} as SVG"
    )


def svg_name(name: str) -> str:
    """Refuses a picture's name whose ending promises another format than SVG."""
    if os.path.splitext(name)[1].lower() in (".png", ".jpg", ".jpeg", ".gif", ".webp", ".pdf"):
        raise argparse.ArgumentTypeError(f"a picture is SVG, which {name} does not say: name it .svg")
    return name


def option_values(pairs: list[str]) -> dict[str, list[str]]:
    """Parses the flags --option NAME=VALUE. A repeated name keeps all its values."""
    options: dict[str, list[str]] = {}
    for pair in pairs:
        name, given, value = pair.partition("=")
        if not given:
            raise ArgumentError(f"--option takes NAME=VALUE of an option of the clusters, not {pair!r}")
        options.setdefault(name, []).append(value)
    return options


def add_config(sub: Parser) -> None:
    """Adds --config FILE."""
    sub.add_argument(
        "--config",
        metavar="FILE",
        default=os.environ.get("QUORATE_CONFIG", "cluster.toml"),
        help="the cluster file (default: $QUORATE_CONFIG, or cluster.toml)",
    )


def add_key(sub: Parser) -> None:
    """Adds --config and --key, with which a client connects."""
    add_config(sub)
    sub.add_argument(
        "--key",
        metavar="FILE",
        default=os.environ.get("QUORATE_KEY"),
        help="your secret key (default: $QUORATE_KEY, or the only client's key in keys/ beside the file)",
    )


def add_timeout(sub: Parser) -> None:
    """Adds --config, --key and --timeout."""
    add_key(sub)
    sub.add_argument(
        "--timeout", metavar="S", type=seconds, help="seconds to wait (default: the cluster file's `timeout`)"
    )


def add_node_id(sub: Parser) -> None:
    """Adds --id N, which is required."""
    sub.add_argument("--id", metavar="N", type=node, required=True, help="which node")


def add_env(sub: Parser, help: str) -> None:
    sub.add_argument("--env", metavar="NAME=VALUE", action="append", default=[], help=help)


def environment(arguments: argparse.Namespace) -> dict[str, str]:
    """The variables of --env."""
    if wrong := [pair for pair in arguments.env if "=" not in pair]:
        raise ArgumentError(f"--env takes NAME=VALUE, not {wrong[0]!r}")
    return dict(pair.split("=", 1) for pair in arguments.env)
