"""The commands that measure: compare, sweep, availability, bench."""

from __future__ import annotations

import argparse
import json
import re
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.extent import check_extent
from quorate._bridge.ffi import file_text
from quorate._results.outcome import joined
from quorate.cli import flags
from quorate.cli.command import Parser
from quorate.cli.output import exit_code, show, tell
from quorate.cli.user_code import load_invariants
from quorate.errors import (
    ParseError,
    QuorateError,
)


def compare_arguments(sub: Parser) -> None:
    sub.add_argument("protocols", metavar="P", nargs="+", help="see `quorate protocols`")
    flags.add_fields(sub, "comparison")
    sub.add_argument("--plan", metavar="FILE", help="a fault plan (JSON; default: none)")
    flags.add_option(sub, "option of every cluster; repeatable")


def compare(arguments: argparse.Namespace) -> int:
    """Measures each protocol on the same seed, load and plan."""
    plan = q.Plan.load(arguments.plan) if arguments.plan else None
    fields = flags.fields(arguments, "comparison")
    options = {name: values[-1] for name, values in flags.option_values(arguments.option).items()}
    names = [name for word in arguments.protocols for name in word.split(",") if name]
    result = q.compare(names, **{"plan": plan, **fields, **options})
    show(arguments, {"protocols": result}, result)
    # A protocol that runs without clients has no verdict.
    loaded = [report for report in result.values() if report["unavailable"] is not None]
    return exit_code(arguments, joined(loaded)) if loaded else 0


def sweep_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="the arguments of q.sweep as TOML")
    sub.add_argument("--csv", action="store_true", help="one line for each run, instead of the table")
    flags.add_fields(sub, "sweep")


def sweep(arguments: argparse.Namespace) -> int:
    """Runs the sweep that a TOML file describes. Its plan is a file beside it, or "drawn"."""
    fields = _read_toml(arguments.file)
    folder, over = Path(arguments.file).parent, fields.get("over")
    fields["plan"] = _plan_in(folder, fields.get("plan"))
    if isinstance(over, dict) and isinstance(over.get("plan"), list):
        over["plan"] = {str(name).removesuffix(".json"): _plan_in(folder, name) for name in over["plan"]}
    for table in ("workload", "protocol", "fault"):  # without quotes, workload.rate is a key of a table
        if isinstance(over, dict) and isinstance(over.get(table), dict):
            over.update({f"{table}.{name}": values for name, values in over.pop(table).items()})
    fields.update(flags.fields(arguments, "sweep"))
    try:
        result = q.sweep(**fields)
    except QuorateError as error:
        error.args = (_with_line_number(arguments.file, str(error)),)
        raise
    show(arguments, result.report, result.to_csv().rstrip("\n") if arguments.csv else result)
    if arguments.csv and result.report["unsaved"]:
        tell(f"quorate: {result.report['unsaved']}")
    return 0


def _plan_in(folder: Path, plan: Any) -> Any:
    """Reads a plan that is given as the name of a file."""
    if plan == "none":
        return None
    return q.Plan.load(folder / plan) if isinstance(plan, str) and plan != "drawn" else plan


def _with_line_number(path: str, text: str) -> str:
    """Adds a line of the file to an error message: the line of the first key that the message names."""
    words = re.findall(r"(\w+)([:=]?)", text)
    for word, _ in sorted(words, key=lambda found: bool(found[1])):  # a prefix such as "delay=5ms: " is last
        for number, line in enumerate(file_text(path).splitlines(), 1):
            if re.search(rf"(^|[\s,{{.\"']){word}[\"']?\s*=", line.partition("#")[0]):
                return f"{path}, line {number}: {text}"
    return f"{path}: {text}"


def _read_toml(path: str) -> dict[str, Any]:
    import tomllib

    text = file_text(path)
    try:
        fields = tomllib.loads(text)
    except ValueError as error:
        raise ParseError(f"{path}: {error}") from None
    except RecursionError:
        raise ParseError(f"{path}: its lists or tables are nested too deeply for a sweep") from None
    check_extent(f"{path}: a value", fields)
    return fields


def availability_arguments(sub: Parser) -> None:
    flags.add_protocol(sub, "a built-in protocol, or FILE.py:CLASS (default: raft)")
    sub.add_argument("--nodes", metavar="N", help="the number of nodes, or several to compare: 3,5,7")
    flags.add_fields(sub, "availability")
    sub.add_argument("--network", metavar="FILE", help="a topology with regions (JSON)")
    flags.add_option(sub, "option of every cluster; repeat a name to compare its values")


def availability(arguments: argparse.Namespace) -> int:
    """Prints the downtime of each combination of the options."""
    values = flags.option_values(arguments.option)
    if arguments.nodes:
        values["nodes"] = arguments.nodes.split(",")
    if arguments.network:
        values["network"] = [file_text(arguments.network)]
    over = {name: given for name, given in values.items() if len(given) > 1 or "." in name}
    fixed: dict[str, Any] = {name: given[0] for name, given in values.items() if name not in over}
    protocol, _ = load_invariants(arguments.protocol, [])
    result = q.availability(protocol, over=over, **fixed | flags.fields(arguments, "availability"))
    show(arguments, json.loads(result.to_json()), result)
    return 0


def bench_arguments(sub: Parser) -> None:
    names = "sim, costs, paxos, store, checkpoint, live, large, failover, place, detect, check, explore"
    what = f"a group of benchmarks ({names}), or one benchmark, such as schedule/64"
    sub.add_argument("name", metavar="NAME", nargs="?", default="sim", help=what)
    sub.advice = "a benchmark has a fixed size; to measure a protocol, use `quorate compare raft`"


def bench(arguments: argparse.Namespace) -> int:
    """Runs a benchmark, and prints its table."""
    table = q.bench(arguments.name)
    show(arguments, {"results": list(table)}, table)
    return 0
