"""What every command takes.

Nothing of the library is loaded here, so that a command starts at once: each names the function that carries
it out, as "module.function" below this package.
"""

from __future__ import annotations

import argparse
import os
from typing import Any

from quorate.cli import by_hand, explore, play
from quorate.cli.command import CODES, Command, Parser, Version


def parser(only: str | None = None) -> Parser:
    """The parser of the whole command line, or, which is quicker, of that command alone."""
    top = Parser(
        prog="quorate",
        description="Build clusters of fault-tolerance protocols, inject failures, and check the result.",
        epilog=CODES,
    )
    top.add_argument("--version", action=Version)
    known = top.add_subparsers(dest="command", required=True, metavar="COMMAND")
    for name, command in COMMANDS.items():
        if only in (None, name):
            described = command.text[0].upper() + command.text[1:] + "."
            sub = known.add_parser(name, help=command.text, description=described, epilog=CODES)
            sub.add_argument("--version", action=Version)
            sub.add_argument(
                "--json", action="store_true", help="one JSON object on standard output, nothing else"
            )
            sub.set_defaults(where=command.where)
            command.arguments(sub)
    return top


def _picture(sub: Parser, text: str) -> None:
    sub.add_argument(
        "--picture", metavar="FILE", type=_svg, help=f"write the space-time diagram of {text} as SVG"
    )


def _svg(name: str) -> str:
    if os.path.splitext(name)[1].lower() in (".png", ".jpg", ".jpeg", ".gif", ".webp", ".pdf"):
        raise argparse.ArgumentTypeError(f"a picture is SVG, which {name} does not say: name it .svg")
    return name


# --- what runs something ---


def _demo(sub: Parser) -> None:
    sub.add_argument("--nodes", type=int, default=5, help="members of the cluster (default: 5)")
    sub.add_argument("--clients", type=int, default=6, help="concurrent clients (default: 6)")
    sub.add_argument("--seed", type=int, default=7, help="of everything random (default: 7)")
    sub.add_argument(
        "--transport",
        choices=("inproc", "ipc", "tcp"),
        help="live, in real time: nodes are threads or processes (default: simulated)",
    )
    sub.add_argument("--text", metavar="FILE", help="the text to load (default: the project's own licence)")
    _picture(sub, "an election")


def _protocol(sub: Parser) -> None:
    sub.add_argument(
        "--protocol", metavar="P", default="raft", help="see `quorate protocols` (default: raft)"
    )


def _option(sub: Parser, text: str) -> None:
    sub.add_argument("--option", metavar="NAME=VALUE", action="append", default=[], help=text)


def _soak(sub: Parser) -> None:
    from quorate._soak.soak import FAULTS

    sub.add_argument("--rounds", metavar="R", type=int, default=100, help="how many (default: 100)")
    _protocol(sub)
    _option(sub, "option of the cluster, see `quorate options P`; repeatable")
    sub.add_argument("--transport", choices=("ipc", "tcp"), default="tcp", help="default: tcp")
    sub.add_argument("--nodes", metavar="N", type=int, default=5, help="processes (default: 5)")
    sub.add_argument("--clients", metavar="C", type=int, default=8, help="number of clients (default: 8)")
    sub.add_argument(
        "--seed", metavar="S", type=int, default=1, help="seed that selects the victims (default: 1)"
    )
    sub.add_argument(
        "--capture", metavar="DIR", help="folder for a capture of the run, which is then replayed"
    )
    sub.add_argument(
        "--faults",
        metavar="LIST",
        help=f"of {','.join(FAULTS)}, with commas between them (default: all that the protocol "
        "tolerates); or mistakes: operator mistakes with nodes by hand",
    )
    sub.add_argument(
        "--growth",
        action="store_true",
        help="instead: measure file descriptors, threads and memory over this many rounds",
    )


def _run(sub: Parser) -> None:
    sub.add_argument("script", metavar="SCRIPT", help="a file that ends in .py or .lua")
    sub.add_argument(
        "arguments", metavar="ARGUMENT", nargs=argparse.REMAINDER, help="arguments for the script"
    )


# --- what judges ---


def _campaign(sub: Parser) -> None:
    sub.add_argument(
        "--protocol",
        metavar="P",
        default="raft",
        help="see `quorate protocols`, or FILE.py[:CLASS], one of your own (default: raft)",
    )
    sub.add_argument(
        "--property",
        metavar="FUNCTION",
        action="append",
        default=[],
        help="of that file (or FILE.py:FUNCTION): judges each run too; repeatable",
    )
    sub.add_argument("--nodes", metavar="N", type=int, help="members (default: drawn from 3 to 7)")
    sub.add_argument("--seeds", metavar="K", type=int, default=1000, help="how many seeds (default: 1000)")
    sub.add_argument("--first", metavar="S", type=int, default=1, help="the first seed (default: 1)")
    sub.add_argument("--bug", metavar="B", help="switch on a published bug; see `quorate bugs`")
    sub.add_argument("--plan", metavar="FILE", help="a plan of faults (JSON) instead of drawn ones")
    sub.add_argument("--jobs", metavar="J", type=int, help="threads (default: all cores)")
    sub.add_argument(
        "--events", metavar="E", type=int, help="least number of events for each seed (default: 10000)"
    )
    sub.add_argument("--outside", action="store_true", help="draw faults beyond the protocol's fault model")
    sub.add_argument(
        "--changes", action="store_true", help="also draw membership changes, leases and all read modes"
    )
    sub.add_argument(
        "--damage", action="store_true", help="also draw damaged disks, if the protocol tolerates a lost disk"
    )
    sub.add_argument("--transactions", metavar="KIND", help="with shards: bank, list-append or none")
    sub.add_argument("--save", metavar="DIR", default=".", help="folder for failing runs (default: here)")
    _option(
        sub, "option of the clusters, instead of a drawn one; if repeated, each seed draws one of the values"
    )


def _replay(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="written by a campaign; or a capture's folder")
    sub.add_argument(
        "--bug", metavar="B", help="of a capture: switch on a bug, and show the first step that differs"
    )
    sub.add_argument("--last", metavar="K", type=int, help="of a capture: print its last K events first")
    sub.add_argument("--id", metavar="N", type=int, help="with --last: those of node N only")
    _picture(sub, "what is violated or differs")


def _view(sub: Parser) -> None:
    sub.add_argument("file", metavar="RUN", help="written by a campaign; or a capture's folder")
    sub.add_argument("--html", metavar="FILE", help="write the page to this file, and do not open it")
    sub.add_argument("--play", action="store_true", help="let people take the run over at any step")


def _shrink(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="written by a campaign")
    sub.add_argument("--out", metavar="FILE", help="file for the smaller run (default: beside the run)")
    sub.add_argument(
        "--keep",
        metavar="PROPERTY",
        help="property to keep violated (default: the one that the bug is known for)",
    )


def _check(sub: Parser) -> None:
    sub.add_argument("histories", metavar="HISTORY", nargs="+", help="etcd's Jepsen log, EDN or JSON")
    sub.add_argument("--model", metavar="M", default="cas-register", help="cas-register, append-kv, kv, ...")
    level = "of transactions, for --model list-append or rw-register (default: strict-serializable)"
    sub.add_argument("--isolation", metavar="LEVEL", help=level)
    _picture(sub, "the transactions that violate it")
    first = "the first value (default: nil); any: unknown"
    sub.add_argument("--initial", metavar="V", default="nil", help=first)
    sub.add_argument(
        "--seconds", type=float, default=60.0, help="processor time for each history (default: 60)"
    )
    sub.add_argument("--memory", type=int, default=0, help="budget in bytes (default: 256 MiB)")


def _compare(sub: Parser) -> None:
    sub.add_argument("protocols", metavar="P", nargs="+", help="see `quorate protocols`")
    sub.add_argument("--nodes", metavar="N", type=int, default=5, help="members (default: 5)")
    sub.add_argument("--seed", metavar="S", type=int, default=1, help="of everything random (default: 1)")
    sub.add_argument("--clients", metavar="C", type=int, default=4, help="default: 4")
    sub.add_argument("--operations", metavar="K", type=int, default=400, help="altogether (default: 400)")
    sub.add_argument("--plan", metavar="FILE", help="a plan of faults (JSON; default: none)")
    _option(sub, "option of every cluster; repeatable")


def _sweep(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="the arguments of q.sweep as TOML")
    sub.add_argument(
        "--csv", action="store_true", help="one line for each run, instead of the table of medians"
    )
    sub.add_argument("--jobs", metavar="J", type=int, help="threads (default: all cores)")
    sub.add_argument("--save", metavar="ROWS", help="save finished runs to this file, and continue from it")


def _bench(sub: Parser) -> None:
    names = "sim, costs, paxos, store, checkpoint, live, large, failover, place, detect, check, explore"
    sub.add_argument("name", metavar="NAME", nargs="?", default="sim", help=f"{names} or a result")


def _options(sub: Parser) -> None:
    sub.add_argument("protocol", metavar="P", nargs="?", default="raft", help="default: raft")


def _bugs(sub: Parser) -> None:
    sub.add_argument("protocol", metavar="P", nargs="?", help="of one protocol, or museum (default: of all)")
    sub.add_argument("--prove", action="store_true", help="run each until its property is violated")
    sub.add_argument("--only", metavar="B", action="append", default=[], help="prove that one; repeatable")
    sub.add_argument("--seeds", metavar="K", type=int, default=1000, help="at most (default: 1000)")
    sub.add_argument("--jobs", metavar="J", type=int, help="threads of a campaign (default: all cores)")


def _grade(sub: Parser) -> None:
    several: Any = {"action": "append", "default": []}
    sub.add_argument("file", metavar="FILE", nargs="+", help="Python files, or FILE:CLASS")
    sub.add_argument("--property", metavar="FILE.py:FUNCTION", help="checks each run; repeatable", **several)
    sub.add_argument("--points", metavar="PROPERTY=K", help="its value (default: 1); repeatable", **several)
    sub.add_argument("--seeds", metavar="K", type=int, default=400, help="how many seeds (default: 400)")
    sub.add_argument("--secret", metavar="TEXT", help="derive the seeds from this text, and do not show them")
    sub.add_argument("--nodes", metavar="N", type=int, help="members (default: drawn from 3 to 7)")
    sub.add_argument(
        "--events",
        metavar="E",
        type=int,
        default=10000,
        help="least number of events for each seed (default: 10000)",
    )


def _twice(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="the Python file; FILE:CLASS if it has several classes")
    sub.add_argument("--seed", metavar="S", type=int, default=1, help="default: 1")


# --- the command line itself ---


def _help(sub: Parser) -> None:
    sub.add_argument("name", metavar="COMMAND", nargs="?", choices=list(COMMANDS), help="of one command")


def _completion(sub: Parser) -> None:
    sub.add_argument("shell", metavar="SHELL", choices=("bash", "zsh"), help="bash or zsh")


COMMANDS = {
    "demo": Command(
        "run.demo", "load a text into a replicated store while leaders crash and links fail", _demo
    ),
    "play": play.COMMAND,
    "soak": Command("run.soak", "soak test: kill live processes and inject other faults under load", _soak),
    "run": Command("run.run", "run a Python or Lua script", _run),
    "campaign": Command(
        "commands.campaign", "run many seeds with random faults, and check every run", _campaign
    ),
    "replay": Command("commands.replay", "repeat a failing run or a captured run", _replay),
    "view": Command("commands.view", "show a failing or captured run as a page in the browser", _view),
    "shrink": Command(
        "commands.shrink", "reduce a failing run to the few faults that cause the failure", _shrink
    ),
    "check": Command("check.check", "check whether histories are linearizable, or isolated", _check),
    "compare": Command("commands.compare", "compare the cost of protocols", _compare),
    "explore": explore.COMMAND,
    "sweep": Command("commands.sweep", "measure runs over a grid of options, on the same seeds", _sweep),
    "bench": Command("commands.bench", "measure speed, compared with a built-in baseline", _bench),
    "protocols": Command("commands.protocols", "list the protocols"),
    "options": Command("commands.options", "list the options of a protocol's clusters", _options),
    "bugs": Command("scripts.bugs", "list the published bugs that can be switched on, or prove them", _bugs),
    "grade": Command(
        "scripts.grade", "grade a protocol written as a Python class, with points for each property", _grade
    ),
    "twice": Command(
        "scripts.twice",
        "check that a Python class is deterministic: run a seed twice in fresh processes",
        _twice,
    ),
    **by_hand.COMMANDS,
    "completion": Command("shell.completion", "print completion code for a shell", _completion),
    "help": Command("shell.show_help", "describe the commands, or one of them", _help),
    "version": Command("shell.version", "say the version"),
}
