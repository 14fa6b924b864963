"""The commands that list what is built in: protocols, options, bugs."""

from __future__ import annotations

import argparse

import quorate as q
from quorate._results.catalogue import Table
from quorate.cli.command import Parser
from quorate.cli.output import EXIT, show, tell
from quorate.errors import (
    NotFoundError,
)


def _list(arguments: argparse.Namespace, name: str, table: Table) -> int:
    show(arguments, {name: list(table)}, table)
    return 0


def protocols(arguments: argparse.Namespace) -> int:
    """Lists the protocols."""
    return _list(arguments, "protocols", q.protocols())


def options_arguments(sub: Parser) -> None:
    sub.add_argument("protocol", metavar="P", nargs="?", default="raft", help="the protocol (default: raft)")


def options(arguments: argparse.Namespace) -> int:
    """Lists a protocol's options."""
    return _list(arguments, "options", q.options(arguments.protocol))


def bugs_arguments(sub: Parser) -> None:
    sub.add_argument(
        "protocol",
        metavar="P",
        nargs="?",
        help="list only this protocol's bugs; museum selects the bugs in the example protocols of "
        "quorate.museum (default: all bugs)",
    )
    sub.add_argument(
        "--prove",
        action="store_true",
        help="show that each bug is found: run seeds until the bug violates the expected property",
    )
    sub.add_argument(
        "--only", metavar="B", action="append", default=[], help="prove only this bug; repeatable"
    )
    sub.add_argument(
        "--seeds",
        metavar="K",
        type=int,
        default=1000,
        help="maximum number of seeds for each bug (default: 1000)",
    )
    sub.add_argument("--jobs", metavar="J", type=int, help="threads of a campaign (default: all cores)")


def bugs(arguments: argparse.Namespace) -> int:
    """Lists the bugs, or proves that each is caught. Exits with 1 if one is not."""
    from quorate.prove import HEADER, listed, prove

    table = listed(arguments.protocol)
    if not arguments.prove and not arguments.only:
        show(arguments, {"bugs": list(table)}, table)
        return EXIT["ok"]
    for name in arguments.only:
        if name not in [row["name"] for row in table]:
            raise NotFoundError(f"there is no mistake '{name}'; `quorate bugs` lists them all")
    proofs = []
    for proof in prove(
        arguments.only, protocol=arguments.protocol, seeds=arguments.seeds, jobs=arguments.jobs
    ):
        proofs.append(proof)
        where = f"seed {proof.first}, {proof.seconds:.1f} s"
        tell(f"{proof.row['verdict']}: {proof.name} by {proof.violates}, {where}")
    rows = [proof.row for proof in proofs]
    caught = all(proof.caught for proof in proofs)
    show(arguments, {"caught": caught, "proofs": rows}, Table(rows, HEADER))
    return EXIT["ok" if caught else "violated"]
