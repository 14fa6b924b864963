"""The command `play`: a cluster to click, in the browser."""

from __future__ import annotations

import argparse
from pathlib import Path

from quorate.cli.command import Command, Parser


def play(arguments: argparse.Namespace) -> int:
    """Opens the page, or writes it to the file that is named."""
    from quorate.cli.output import EXIT, show, typed
    from quorate.errors import ArgumentError
    from quorate.playing import play as make_page

    options = {}
    for pair in arguments.option:
        name, given, options[name] = pair.partition("=")
        if not given:
            raise ArgumentError(f"--option takes NAME=VALUE of an option of the cluster, not {pair!r}")
    for name in ("bug", "challenge"):
        if getattr(arguments, name):
            options[name] = getattr(arguments, name)
    given = {"nodes": arguments.nodes, "seed": arguments.seed, "touches": arguments.touches}
    page = make_page(arguments.protocol, **{**options, **given})
    if arguments.html:
        page.save(path := Path(arguments.html))
    else:
        path = page.open()
    show(arguments, {"file": str(path)}, f"the page to play with: {typed(path)}")
    return EXIT["ok"]


def _play(sub: Parser) -> None:
    protocol = "see `quorate protocols` (default: raft)"
    sub.add_argument("protocol", metavar="P", nargs="?", default="raft", help=protocol)
    sub.add_argument("--nodes", metavar="N", type=int, default=5, help="1 to 25 (default: 5)")
    sub.add_argument("--seed", metavar="S", type=int, default=7, help="of everything random (default: 7)")
    sub.add_argument("--bug", metavar="B", help="switch on a published bug; see `quorate bugs`")
    challenge = "open a challenge with its own cluster: two-leaders, blocked, ... (see docs/start/play.md)"
    sub.add_argument("--challenge", metavar="C", help=challenge)
    option = "option of the cluster, see `quorate options P`; repeatable"
    sub.add_argument("--option", metavar="NAME=VALUE", action="append", default=[], help=option)
    touches = "what is done to the cluster, as `touch=` of the page's address has it"
    sub.add_argument("--touches", metavar="LIST", default="", help=touches)
    sub.add_argument("--html", metavar="FILE", help="write the page to this file, and do not open it")


COMMAND = Command("play.play", "click a cluster in the browser: crash nodes, lose messages, go back", _play)
