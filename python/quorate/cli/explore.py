"""The command `explore`: every order of events in a small cluster."""

from __future__ import annotations

import argparse

from quorate.cli.command import Command, Parser


def explore(arguments: argparse.Namespace) -> int:
    """Tries every order within the bounds."""
    from quorate._runs.exploration import explore as run_explore
    from quorate.cli.output import EXIT, show, tell, typed

    names = (
        "proposals",
        "nodes",
        "crashes",
        "timeouts",
        "duplicates",
        "disk_loss",
        "early_timeouts",
        "symmetry",
        "partial_order",
        "rounds",
        "eventually",
        "fixed_coins",
        "bug",
        "seconds",
        "memory",
        "jobs",
        "save",
    )
    options = {name: getattr(arguments, name) for name in names}
    protocol = arguments.protocol
    if arguments.invariant or protocol.partition(":")[0].endswith((".py", ".lua")):
        from quorate.cli.scripts import load_invariants

        protocol, options["invariants"] = load_invariants(protocol, arguments.invariant)
    try:
        result = run_explore(protocol, **options)
    except KeyboardInterrupt as stop:
        if so_far := getattr(stop, "result", None):
            show(arguments, vars(so_far), so_far)
        raise
    show(arguments, {**vars(result), "violations": [vars(v) for v in result.violations]}, result)
    for violation in result.violations:
        if violation.file:
            tell(f"replay it: quorate replay {typed(violation.file)}")
        elif not arguments.save:
            tell("with --save, this run is written to a file for `quorate replay` and `quorate view`")
    return 4 if result.confirmed is False else EXIT[result.verdict]


def _arguments(sub: Parser) -> None:
    sub.add_argument("protocol", metavar="P", help="one from docs/guides/explore.md, or FILE.py[:CLASS]")
    sub.add_argument("proposals", metavar="VALUE", nargs="*", help="what is proposed; raft needs none")
    sub.add_argument("--nodes", metavar="N", type=int, default=3, help="members (default: 3)")
    sub.add_argument("--crashes", metavar="K", type=int, default=0, help="at most (default: 0)")
    sub.add_argument("--timeouts", metavar="K", type=int, default=0, help="at most (default: 0)")
    sub.add_argument("--duplicates", metavar="K", type=int, help="at most (default: no limit)")
    sub.add_argument("--disk-loss", action="store_true", help="one crash may wipe or damage a disk")
    sub.add_argument("--early-timeouts", action="store_true", help="3pc: timers do not wait for messages")
    for name in ("symmetry", "partial-order"):
        sub.add_argument(
            f"--no-{name}",
            dest=name.replace("-", "_"),
            action="store_false",
            default=None,
            help="without this reduction",
        )
    sub.add_argument("--rounds", metavar="K", type=int, help="benor: at most (default: 2)")
    sub.add_argument("--eventually", metavar="GOAL", help="check progress instead of safety: decided")
    sub.add_argument("--fixed-coins", action="store_true", help="with --eventually: no coin changes")
    sub.add_argument(
        "--invariant", metavar="F", action="append", default=[], help="of your class: [FILE.py:]FUNCTION"
    )
    sub.add_argument("--bug", metavar="B", help="switch on a published bug; see `quorate bugs`")
    sub.add_argument("--jobs", metavar="J", type=int, help="threads (default: all cores)")
    sub.add_argument("--save", metavar="DIR", nargs="?", const=".", help="write a violating run's file there")
    sub.add_argument("--seconds", metavar="S", type=float, default=0, help="time budget (default: no limit)")
    sub.add_argument(
        "--memory", metavar="BYTES", type=int, default=1 << 30, help="memory budget (default: 1 GiB)"
    )


COMMAND = Command("explore.explore", "try every order of events in a small cluster", _arguments)
