"""The commands that set up and change a cluster whose nodes an operator starts.

Several of them replace this process by the program quorate-node, which does the work.
"""

from __future__ import annotations

import argparse
import os
import threading
from typing import NoReturn

import quorate as q
from quorate._deploy.remote import node_command
from quorate.cli import flags
from quorate.cli.client import Answer, client_command
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_config,
    add_key,
    add_node_id,
    add_timeout,
)
from quorate.cli.output import show, tell


def keygen_arguments(sub: Parser) -> None:
    add_config(sub)
    sub.add_argument(
        "name", metavar="NAME", nargs="?", help='create a new key for this node or client ("n2" is node 2)'
    )


def keygen(arguments: argparse.Namespace) -> int:
    """Makes the missing keys, or a new one."""
    made = q.keygen(arguments.config, arguments.name)
    lines = [f"{key.name}: {key.public}, its secret in {key.file}" for key in made]
    text = "\n".join(lines) or "everyone in the file has a key"
    show(arguments, {"keys": [vars(key) for key in made]}, text)
    return 0


def format_arguments(sub: Parser) -> None:
    add_config(sub)
    add_node_id(sub)


def format(arguments: argparse.Namespace) -> int:
    """Formats a node's data folder."""
    import subprocess

    command = node_command("format", arguments.config, arguments.id)
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if not done.returncode:
        show(arguments, {"ok": True}, done.stdout.rstrip())
    return done.returncode


def node_arguments(sub: Parser) -> None:
    format_arguments(sub)
    sub.add_argument("--key", metavar="FILE", help="its secret key (default: keys/nN.key beside the file)")
    sub.add_argument(
        "--lost-data", action="store_true", help="the node's data is lost: it catches up before it votes"
    )


def node(arguments: argparse.Namespace) -> int:
    """Runs a node: replaces this process by quorate-node."""
    options = ["--lost-data"] if arguments.lost_data else []
    if arguments.key:
        options += ["--key", arguments.key]
    command = node_command("run", arguments.config, arguments.id, *options)
    os.execv(command[0], list(command))


def member_arguments(sub: Parser) -> None:
    add_timeout(sub)
    sub.add_argument(
        "what", choices=("list", "add", "remove"), help="list the members, add one, or remove one"
    )
    sub.add_argument(
        "whom",
        metavar="ENDPOINT|ID",
        nargs="?",
        help="for add: the address of the new node; for remove: the node's id",
    )
    sub.add_argument(
        "--id", metavar="N", type=flags.node, help="for add: the new node's number (default: the next)"
    )


def member(arguments: argparse.Namespace) -> int:
    """Replaces this process by quorate-node, which asks the cluster and updates the cluster file."""
    which = [] if arguments.whom is None else [arguments.whom]
    if arguments.what == "remove":
        which = [one.removeprefix("n") if one[1:].isdigit() else one for one in which]
    _exec_node_program("member", arguments, [arguments.what, *which], "id")


def wait_arguments(sub: Parser) -> None:
    add_key(sub)
    sub.add_argument(
        "--timeout",
        metavar="S",
        type=flags.seconds,
        help="seconds to wait before exiting with 4 (default: 60)",
    )


def wait(arguments: argparse.Namespace) -> int:
    """Replaces this process by quorate-node, which polls the members."""
    _exec_node_program("wait", arguments, [])


def _exec_node_program(verb: str, arguments: argparse.Namespace, words: list[str], *more: str) -> NoReturn:
    command = [*node_command(verb, arguments.config, 1)[:3], *words]
    for option in ("key", "timeout", *more):
        value = getattr(arguments, option)
        command += [f"--{option}", str(value)] * (value is not None)
    os.execv(command[0], command + ["--json"] * arguments.json)


def transfer_arguments(sub: Parser) -> None:
    add_timeout(sub)
    sub.add_argument(
        "--id",
        metavar="N",
        type=flags.node,
        help="the new leader (default: the node that can take over first)",
    )


@client_command
def transfer(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Transfers leadership."""
    leader = remote.transfer(arguments.id, arguments.timeout)
    return {"leader": leader}, f"n{leader} leads", 0


def stop_arguments(sub: Parser) -> None:
    add_key(sub)
    add_node_id(sub)


@client_command
def stop(remote: q.Remote, arguments: argparse.Namespace) -> Answer:
    """Stops one node."""
    remote.stop(arguments.id)
    return {"ok": True}, f"n{arguments.id} stops", 0


def backup_arguments(sub: Parser) -> None:
    add_key(sub)
    sub.add_argument("file", metavar="BACKUP", help="the file to write; replaces an existing one")
    sub.add_argument("--check", action="store_true", help="write nothing: check the backup, and describe it")


def backup(arguments: argparse.Namespace) -> int:
    """Writes a backup, or checks one."""
    if arguments.check:
        held = q.read_backup(arguments.file)
    else:
        note = threading.Timer(5, tell, ["quorate: waits: the leader saves a checkpoint, and then sends it"])
        note.start()
        try:
            with q.connect(arguments.config, arguments.key) as remote:
                held = remote.backup(arguments.file)
        finally:
            note.cancel()
    show(arguments, vars(held), held)
    return 0


def restore_arguments(sub: Parser) -> None:
    add_config(sub)
    sub.add_argument("file", metavar="BACKUP", help="what `quorate backup` has written")


def restore(arguments: argparse.Namespace) -> int:
    """Makes the data folders of a new cluster."""
    held = q.restore(arguments.config, arguments.file)
    made = "the new cluster's data directory has n1, n2, ...: copy each to its host, and start it there"
    show(arguments, vars(held), f"{held}\n{made}")
    return 0


def rebuild_arguments(sub: Parser) -> None:
    add_config(sub)
    sub.add_argument("folders", metavar="DIR", nargs="+", help="the data directory of an old node")
    sub.add_argument("--to", metavar="NEW", help="DIR is the `data` of a live cluster; create this new one")
    sub.add_argument("--yes", action="store_true", help="do not ask for confirmation")


def rebuild(arguments: argparse.Namespace) -> int:
    """Replaces this process by quorate-node, which says what may be lost and asks for confirmation."""
    program, verb, config, _ = node_command("rebuild", arguments.config, 1)
    if arguments.to is None:
        command = [program, verb, config, *arguments.folders]
    else:
        command = [program, verb, *arguments.folders, "--to", arguments.to]
    os.execv(command[0], command + ["--yes"] * arguments.yes)
