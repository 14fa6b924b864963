"""The commands that judge and list: campaign, replay, shrink, compare, bench, protocols, options."""

from __future__ import annotations

import argparse
import json
import re
import sys
from importlib import import_module
from pathlib import Path
from typing import Any

from quorate._bench.benchmarks import bench as run_bench
from quorate._bridge.ffi import checked_path, file_text
from quorate._cluster.plan import Plan
from quorate._results import catalogue
from quorate._results.catalogue import Table
from quorate._results.trace import Trace
from quorate._runs import campaigns, shrinking
from quorate._runs.captures import is_capture, replay_capture
from quorate._runs.compare import compare as run_compare
from quorate._runs.replays import replay as run_again
from quorate._runs.sweeps import sweep as run_sweep
from quorate.cli.lua_runs import is_lua, repeated
from quorate.cli.output import EXIT, check_data, show, tell, typed, worst
from quorate.errors import (
    ArgumentError,
    NotFoundError,
    ParseError,
    QuorateError,
    RangeError,
    UnsupportedError,
)

LARGE = 1000  # seeds from which on a campaign must have exercised everything
LOOKED_AT = 1_000_000  # events of a capture, of which the last are shown: 48 MB


# --- campaigns and replays ---


def campaign(arguments: argparse.Namespace) -> int:
    """Runs the seeds, writes failing ones to files, and says how to replay each. After Ctrl-C it shows the
    results so far."""
    plan = Plan.load(arguments.plan) if arguments.plan else None
    fields = {name: getattr(arguments, name) for name in ("first", "nodes", "bug", "jobs", "events", "save")}
    fields.update(plan=plan, outside=arguments.outside or None, damage=arguments.damage or None)
    fields.update(changes=arguments.changes or None)
    fields["options"] = _option_values(arguments.option) or None
    fields["workload"] = arguments.transactions and {"transactions": arguments.transactions}
    own = None
    if arguments.property or ".py" in arguments.protocol:
        from quorate.cli.scripts import load_own

        own = load_own(arguments.protocol, arguments.property)
    name = "script" if own and own.kind else arguments.protocol
    whole = campaigns.Campaign(campaigns.campaign_spec(name, arguments.seeds, fields), own)
    try:
        result, interrupted = whole.run(), False
    except KeyboardInterrupt:
        result, interrupted = whole.stop(), True
    show(arguments, _campaign_data(result), result)
    for failure in [*result.report["violations"], *result.stuck]:
        if "file" in failure:
            tell(f"replay it: {_replay_line(failure['file'])}")
    if result.report["unsaved"]:
        tell(f"quorate: {result.report['unsaved']}")
    if interrupted:
        raise KeyboardInterrupt
    return _campaign_code(result)


def _option_values(pairs: list[str]) -> dict[str, list[str]]:
    """NAME=VALUE, with all values of a name that comes again."""
    options: dict[str, list[str]] = {}
    for pair in pairs:
        name, given, value = pair.partition("=")
        if not given:
            raise ArgumentError(f"--option takes NAME=VALUE of an option of the clusters, not {pair!r}")
        options.setdefault(name, []).append(value)
    return options


def _campaign_code(result: campaigns.CampaignResult) -> int:
    if not result.ok:
        return EXIT["violated"]
    missed = [name for name, seeds in result.sometimes.items() if not seeds]
    if missed:
        tell(f"never exercised: {', '.join(missed)}")
    return EXIT["unknown"] if result.unknown or (missed and result.seeds >= LARGE) else EXIT["ok"]


def _replay_line(path: object) -> str:
    """The command line as you type or paste it to see the run again."""
    return f"quorate replay {typed(path)}"


def _campaign_data(result: campaigns.CampaignResult) -> dict[str, Any]:
    """The report, each violation with the line that replays it in place of the whole run."""
    violations = []
    for violation in result.report["violations"]:
        entry = {name: value for name, value in violation.items() if name != "run"}
        if "file" in entry:
            entry["replay"] = _replay_line(entry["file"])
        violations.append(entry)
    return {**result.report, "violations": violations}


def replay(arguments: argparse.Namespace) -> int:
    """Runs the file's run again; the verdict, and whether the hash is the file's. A folder is a capture."""
    if is_capture(arguments.file):
        if arguments.last is not None and arguments.last < 1:
            raise RangeError(f"--last takes a number of events from 1 on, not {arguments.last}")
        replayed = replay_capture(arguments.file, arguments.bug, LOOKED_AT if arguments.last else None)
        if arguments.picture:
            Path(arguments.picture).write_text(replayed.trace.svg(), encoding="utf-8")
        if arguments.id is not None and arguments.id not in (n["node"] for n in replayed.nodes):
            raise NotFoundError(f"there is no node {arguments.id}; nodes are 1 to {len(replayed.nodes)}")
        lines = _last_events(replayed.trace, arguments.id, arguments.last or 0)
        data = {**replayed.report, "last": lines} if arguments.last else dict(replayed.report)
        show(arguments, data, "\n".join([*lines, str(replayed)]))
        return EXIT.get(replayed.verdict, 4)
    if is_lua(arguments.file):
        text, report = repeated(arguments, "replay", arguments.picture)
        show(arguments, report, text)
        return EXIT[worst(list(report["verdicts"].values()))]
    with run_again(Path(arguments.file)) as cluster:
        result = cluster.check()
        run = json.loads(file_text(arguments.file))
        expected = run.get("hash")
        if arguments.picture:
            Path(arguments.picture).write_text(cluster.trace.svg(), encoding="utf-8")
    same = expected is None or int(str(expected), 16) == int(result.hash, 16)
    why = result.explain()
    data = {**check_data(result), "same": same, "explained": [p.explained for p in result.violations]}
    show(arguments, data, f"{result}\n\n{why}" if why else result)
    own = (run.get("code") or {}).get("protocol")  # which may have changed, as was said
    if same or own:
        return EXIT[result.verdict]
    tell(f"the trace hash is {result.hash}, the file says {expected}: was it made by another version?")
    return 4


def view(arguments: argparse.Namespace) -> int:
    """Writes the run's page, and opens it unless a file is named."""
    page = _page_of(arguments)
    path = Path(arguments.html or _new_page())
    path.write_text(page, encoding="utf-8")
    show(arguments, {"file": str(path)}, f"the view of this run: {typed(path)}")
    if not arguments.html:
        import webbrowser

        webbrowser.open(path.as_uri())
    return EXIT["ok"]


def _page_of(arguments: argparse.Namespace) -> str:
    if is_capture(arguments.file):
        return replay_capture(arguments.file, None, LOOKED_AT).trace.html(play=arguments.play)
    if is_lua(arguments.file):
        if arguments.play:
            raise UnsupportedError("a page cannot take this run over: its nodes run code of your own")
        return repeated(arguments, "view")[0]
    with run_again(Path(arguments.file)) as cluster:
        cluster.check()
        return cluster.trace.html(play=arguments.play)


def _new_page() -> str:
    import tempfile

    with tempfile.NamedTemporaryFile(prefix="quorate-", suffix=".html", delete=False) as file:
        return file.name


def shrink(arguments: argparse.Namespace) -> int:
    """Writes the smaller run's file beside the first, and says what is left of its plan."""
    path = checked_path(arguments.file)
    name = f"{path.name.removesuffix('.json').removesuffix('.run').removesuffix('.small')}.small.run.json"
    out = Path(arguments.out) if arguments.out else path.with_name(name)
    if is_lua(path):
        run = json.loads(repeated(arguments, "shrink", arguments.keep)[0])
    else:
        run = shrinking.shrink(path, arguments.keep)
    out.write_text(json.dumps(run, indent=1) + "\n", encoding="utf-8")
    counts = run["shrunk"]
    lines = [f"{counts['from']} directives, now {counts['to']}, after {counts['tries']} runs"]
    lines += [f"  {json.dumps(directive)}" for directive in run["plan"]["directives"]]
    before, now = counts["events"]
    lines.append(f"{counts['kept']} is still violated: after {now} events, not {before}")
    lines.append(f"replay it: {_replay_line(out)}")
    show(arguments, {**run, "file": str(out)}, "\n".join(lines))
    return EXIT["ok"]


def _last_events(trace: Trace, node: int | None, count: int) -> list[str]:
    """The last `count` lines, of that node or of all."""
    numbers = [i for i, n in enumerate(trace.column("node")) if node in (None, n)] if count else []
    return [trace.line(i) for i in numbers[max(0, len(numbers) - count) :]]


# --- lists and measurements ---


def compare(arguments: argparse.Namespace) -> int:
    """Measures each protocol on the same seed, load and plan."""
    plan = Plan.load(arguments.plan) if arguments.plan else None
    fields = {name: getattr(arguments, name) for name in ("nodes", "seed", "clients", "operations")}
    options = {name: values[-1] for name, values in _option_values(arguments.option).items()}
    result = run_compare(arguments.protocols, **{"plan": plan, **fields, **options})
    show(arguments, {"protocols": result}, result)
    return EXIT[worst([report["verdict"] for report in result.values()])]


def sweep(arguments: argparse.Namespace) -> int:
    """Runs what the file says; there is no verdict in it. A plan is a file beside it, or "drawn"."""
    fields = _read_toml(arguments.file)
    if isinstance(fields.get("plan"), str) and fields["plan"] != "drawn":
        fields["plan"] = Plan.load(Path(arguments.file).parent / fields["plan"])
    given = {"jobs": arguments.jobs, "save": arguments.save}
    fields.update({name: value for name, value in given.items() if value is not None})
    try:
        result = run_sweep(**fields)
    except QuorateError as error:
        error.args = (_placed(arguments.file, str(error)),)
        raise
    show(arguments, result.report, result.to_csv().rstrip("\n") if arguments.csv else result)
    return 0


def _placed(path: str, error: str) -> str:
    """With the line of the file that sets what the error is about: the first of its keys that it names."""
    text = re.sub(r"^workload, line \d+, column \d+: ", "", error)
    about = text.partition(": ")[2] if "=" in text.partition(": ")[0] else text  # behind "delay=5ms: "
    for word in re.findall(r"\w+", f"{about} {text}"):
        for number, line in enumerate(file_text(path).splitlines(), 1):
            if re.search(rf"(^|[\s,{{.\"']){word}[\"']?\s*=", line.partition("#")[0]):
                return f"{path}, line {number}: {text}"
    return f"{path}: {text}"


def _read_toml(path: str) -> dict[str, Any]:
    text = file_text(path)
    try:
        toml = import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")
    except ModuleNotFoundError:
        raise UnsupportedError("Python 3.10 reads no TOML by itself: pip install tomli") from None
    try:
        return dict(toml.loads(text))
    except ValueError as error:
        raise ParseError(f"{path}: {error}") from None


def bench(arguments: argparse.Namespace) -> int:
    """Measures; there is no verdict in it."""
    table = run_bench(arguments.name)
    show(arguments, {"results": list(table)}, table)
    return 0


def _list(arguments: argparse.Namespace, name: str, table: Table) -> int:
    show(arguments, {name: list(table)}, table)
    return 0


def protocols(arguments: argparse.Namespace) -> int:
    """Lists the protocols."""
    return _list(arguments, "protocols", catalogue.protocols())


def options(arguments: argparse.Namespace) -> int:
    """Lists a protocol's options."""
    return _list(arguments, "options", catalogue.options(arguments.protocol))
