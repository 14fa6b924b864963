"""The command plot: throughput, latency, faults and leaders of a saved run or a history, as SVG."""

from __future__ import annotations

import argparse
import json
import os
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.ffi import c_text, lib, library_text, of_file
from quorate._bridge.files import begins_like, keep_file, save_file
from quorate._results.catalogue import Intervals
from quorate._runs.captures import replay_capture
from quorate.cli.checks import load_history
from quorate.cli.command import Parser
from quorate.cli.flags import svg_name
from quorate.cli.lua_runs import is_lua, repeated
from quorate.cli.output import EXIT, show, tell, typed
from quorate.cli.run_commands import refuse_program
from quorate.errors import ArgumentError


def plot_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="a run file, a capture's directory, or a history")
    where = "the SVG file to write (default: FILE's name with .svg, in the current directory)"
    sub.add_argument("-o", "--output", "--picture", metavar="SVG", type=svg_name, help=where)
    sub.add_argument("--between", metavar="TIME", nargs=2, help="show only this part of the run")


def plot(arguments: argparse.Namespace) -> int:
    """Writes the plot, and prints its faults."""
    name = "history" if arguments.file == "-" else Path(os.path.abspath(arguments.file)).stem
    path = Path(arguments.output or f"{name.removesuffix('.run')}.svg")
    text = _plot_json(arguments)
    svg = library_text(lib.qrt_plot_svg(c_text(text)))
    if not arguments.output and path.is_file() and not begins_like(path, svg, 1):
        tell(f"{typed(path)} is not such a plot, so it is kept as {keep_file(path)}")
    save_file(path, svg)
    data = json.loads(text)
    _sum_failures(data)
    faults = Intervals(data["faults"], "faults", data["missing"])
    show(arguments, {"file": str(path), **data}, f"{data['title']}\n{faults}\nthe plot is in {typed(path)}")
    return EXIT["ok"]


def _sum_failures(plot: dict[str, Any]) -> None:
    """Lets `failed` stand for all failures, as in the measures. The picture has them by their reasons."""
    if any(plot["all_failed"]):
        plot["throughput"]["failed"] = plot["all_failed"]
    if dots := [one for name, one in plot["latency"].items() if name not in ("ok", "unknown")]:
        plot["latency"]["failed"] = {axis: [x for one in dots for x in one[axis]] for axis in dots[0]}


def _plot_json(arguments: argparse.Namespace) -> str:
    file, between = arguments.file, arguments.between
    if os.path.isfile(os.path.join(file, "capture.json")):
        return replay_capture(file)._plot_json(between)
    if not _is_run(file):
        with of_file(file), load_history(file) as history:
            return history._plot_json(between)
    refuse_program(file)
    if is_lua(file):
        if between:
            raise ArgumentError("--between cannot narrow a run of Lua code: call plot in a Lua script")
        return repeated(arguments, "plot")[0]
    with q.replay(Path(file)) as cluster:
        return cluster._plot_json(between)


def _is_run(file: str) -> bool:
    """Whether the file is a run file, which is one JSON object with a protocol and a seed."""
    if not os.path.isfile(file):
        return False
    with open(file, "rb") as opened:
        if b"{" not in opened.read(64):
            return False
    try:
        data = json.loads(Path(file).read_bytes())
    except (ValueError, RecursionError):
        return False
    return isinstance(data, dict) and {"protocol", "seed"} <= data.keys() and "history" not in data
