"""The command soak, with its three forms: faults, operator mistakes, and growth of resources."""

from __future__ import annotations

import argparse
import contextlib
import os
from collections.abc import Iterator
from typing import Any

import quorate as q
from quorate._soak.growth import growth
from quorate._soak.operator import accidents
from quorate._soak.soak import FAULTS, choose_faults
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_option,
    add_protocol,
)
from quorate.cli.output import EXIT, check_data, exit_code, show
from quorate.errors import (
    ArgumentError,
)

# Cluster options that have their own flags.
NAMED = ("protocol", "transport", "nodes", "clients", "seed", "capture")


def soak_arguments(sub: Parser) -> None:
    sub.add_argument("--rounds", metavar="R", type=int, default=100, help="number of rounds (default: 100)")
    add_protocol(sub, "see `quorate protocols` (default: raft)")
    add_option(sub, "option of the cluster, see `quorate options P`; repeatable")
    sub.add_argument(
        "--transport",
        choices=("ipc", "tcp"),
        default="tcp",
        help="how the nodes are connected (default: tcp)",
    )
    sub.add_argument("--nodes", metavar="N", type=int, default=5, help="processes (default: 5)")
    sub.add_argument("--clients", metavar="C", type=int, default=8, help="number of clients (default: 8)")
    sub.add_argument(
        "--seed",
        metavar="S",
        type=int,
        default=1,
        help="seed that decides which nodes the faults hit (default: 1)",
    )
    sub.add_argument(
        "--capture",
        metavar="DIR",
        help="record the nodes' inputs in this directory, and replay them after the test",
    )
    sub.add_argument(
        "--faults",
        metavar="LIST",
        help=f"any of {','.join(FAULTS)}, separated by commas (default: all that the protocol "
        "tolerates); or mistakes, which simulates operator errors on standalone nodes",
    )
    sub.add_argument(
        "--growth",
        action="store_true",
        help="look for leaks instead: measure file descriptors, threads and memory over this many rounds",
    )


@contextlib.contextmanager
def quiet_nodes() -> Iterator[None]:
    """Lets nodes log only errors, unless QUORATE_LOG is set: in a soak, killed nodes are expected."""
    own = "QUORATE_LOG" not in os.environ
    if own:
        os.environ["QUORATE_LOG"] = "error"
    try:
        yield
    finally:
        if own:
            del os.environ["QUORATE_LOG"]


@quiet_nodes()
def soak(arguments: argparse.Namespace) -> int:
    """Kills processes under load. Exits with 1 if a write is lost, a property is violated, or a resource
    grows.
    """
    if arguments.faults == "mistakes":
        return _mistakes(arguments)
    if arguments.growth:
        grown = growth(arguments.rounds, nodes=arguments.nodes)
        show(arguments, {"rounds": grown.rounds, "grown": grown.grown, "parts": grown.to_data()}, grown)
        return 0 if grown.ok else EXIT["violated"]
    faults = choose_faults(arguments.faults, arguments.protocol)
    options: dict[str, Any] = dict(option_pair(text) for text in arguments.option)
    options.update({name: getattr(arguments, name) for name in NAMED})
    done = q.soak(arguments.rounds, faults=faults, **options)
    data = {**check_data(done.result), "rounds": done.rounds, "kills": done.kills, "lost": done.lost}
    data.update(seconds=done.seconds, outages=done.outages, operations=done.load.operations)
    data.update(
        protocol=done.protocol, faults=done.faults, memory=done.memory, memory_budget=done.memory_budget
    )
    data["outcome"] = done._outcome()
    if done.replay is not None:
        data["replay"] = dict(done.replay.report)
    show(arguments, data, done)
    return exit_code(arguments, done._outcome())


def _mistakes(arguments: argparse.Namespace) -> int:
    """Runs the soak of operator mistakes, which uses a deployed cluster."""
    if arguments.protocol != "raft" or arguments.option or arguments.capture:
        raise ArgumentError("a soak of mistakes takes --rounds, --nodes, --clients and --seed")
    fields = {name: getattr(arguments, name) for name in ("nodes", "clients", "seed")}
    done = accidents(arguments.rounds, **fields)
    show(arguments, {"ok": done.ok, **vars(done)}, done)
    return EXIT["ok" if done.ok else "violated"]


def option_pair(text: str) -> tuple[str, str]:
    """Splits NAME=VALUE. The core checks the name and the value."""
    name, equals, value = text.partition("=")
    if not equals or not name.isidentifier():
        raise ArgumentError(f"--option takes NAME=VALUE of an option of the cluster, not {text!r}")
    if name in (*NAMED, "rounds", "faults"):
        raise ArgumentError(f"--option takes other options of the cluster: say --{name} instead of {text!r}")
    return name, value
