"""The command test: runs a program or a server as a cluster, with the flags of ``maelstrom test``."""

from __future__ import annotations

import argparse
import json
import warnings
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from threading import Event
from typing import Any

import quorate as q
from quorate._bridge.ffi import Handle, encode, lib
from quorate._bridge.files import save_file
from quorate._cluster.plan import Plan
from quorate._results.display import counted, report_details, report_text
from quorate._results.outcome import joined
from quorate._runs import campaigns
from quorate._runs.replays import replay_begun
from quorate.cli import flags
from quorate.cli.command import Parser
from quorate.cli.output import check_data, exit_code, saving, show, tell, typed
from quorate.cli.pace import Pace, position
from quorate.cli.result_files import nodes_of, save_results, writing_results
from quorate.errors import ArgumentError, RangeError

# The flags that set the option of the same name: metavar and help.
OPTIONS = {
    "time-limit": ("S", "seconds in which clients send requests (default: 60)"),
    "rate": ("R", "requests a second, of all clients together (default: 5)"),
    "concurrency": ("N", "number of clients; 2n means two at each node (default: 1n, for lin-kv 2n)"),
    "latency": ("MS", "mean delay between nodes, in milliseconds (default: 0.25)"),
    "latency-dist": ("D", "distribution of the delays: constant, uniform or exponential (default: constant)"),
    "nemesis": (
        "FAULTS",
        "faults, separated by commas: partition, kill, power, pause, loss, duplicate, reorder, skew, jump, "
        "stop, eio, kill-all; append a role or a service to choose the target, as in kill-leader or "
        "kill-SERVICE",
    ),
    "nemesis-interval": ("S", "mean duration of a fault, and of the gap after it, in seconds (default: 10)"),
    "files": (
        "F",
        "private: each node has its own disk (default); shared: all nodes write real files in your "
        "working directory",
    ),
    "disk-model": (
        "M",
        "which unsynced writes a power cut may lose: as on ext4, or posix, which may lose more "
        "(default: ext4)",
    ),
    "topology": (
        "T",
        "which nodes are neighbors in the workload broadcast: grid, line, total, tree, tree2, tree3 "
        "or tree4 (default: grid)",
    ),
    "availability": ("A", "the share of operations that must succeed: 0 to 1, or total for all of them"),
    "consistency-models": (
        "M",
        "the isolation levels that transactions must satisfy, separated by commas (default: "
        "strict-serializable)",
    ),
    "key-count": ("N", "how many keys the clients use at one time (default: 10)"),
    "max-txn-length": ("N", "most reads and writes in a transaction (default: 4)"),
    "max-writes-per-key": (
        "N",
        "after this many writes to a key, the clients move on to a new key (default: 16)",
    ),
    "determinism": (
        "D",
        "what happens if two runs of the same seed differ: require fails the test, warn (default) "
        "prints a warning; skip runs no seed twice",
    ),
    "batch": (
        "MS",
        "collect the messages for a node, and deliver them together every MS milliseconds; a value "
        "such as 10 speeds the test up, but hides some timings (default: 0.001)",
    ),
    "watchdog": (
        "S",
        "end a program that computes for this many CPU seconds without ever blocking, as in an "
        "endless loop (default: 3)",
    ),
}


def test_arguments(sub: Parser) -> None:
    tested = sub.add_mutually_exclusive_group(required=True)
    tested.add_argument("--bin", metavar="FILE", help="the program that each node runs")
    tested.add_argument("--server", metavar="FILE", help="a server definition (TOML), instead of --bin")
    sub.add_argument(
        "arguments", metavar="ARGUMENT", nargs="*", help="arguments for the program; put -- before them"
    )
    offered = q.options("script")["workload"]["choices"].split("|")
    workloads = [name for name in offered if name not in ("none", "model")]  # only a class has a model
    listed = f"{', '.join(workloads)} (default: a server's own test, or else lin-kv)"
    sub.add_argument("-w", "--workload", metavar="W", choices=workloads, help=listed)
    sub.add_argument(
        "--node-count", metavar="N", type=int, help="number of nodes, named from n0 (default: 5; servers: 3)"
    )
    sub.add_argument(
        "--nodes", "--node", "-n", metavar="NAMES", action="append", help="the nodes' names, with commas"
    )
    for name, (metavar, text) in OPTIONS.items():
        sub.add_argument(f"--{name}", metavar=metavar, action="append", help=text)
    sub.add_argument("--log-stderr", action="store_true", help="also print the nodes' logs, after the run")
    sub.add_argument("--log-net-send", action="store_true", help="put what a node sends into its log")
    sub.add_argument("--log-net-recv", action="store_true", help="put what a node receives into its log")
    sub.add_argument("--seed", metavar="S", type=int, default=1, help="the first seed (default: 1)")
    sub.add_argument(
        "--seeds", "--test-count", metavar="K", type=int, default=1, help="how many seeds (default: 1)"
    )
    sub.add_argument(
        "--jobs", metavar="J", type=int, help="how many seeds run in parallel (default: all cores)"
    )
    sub.add_argument(
        "--real-time",
        action="store_true",
        help="run in real time with threads in parallel, which can expose data races; such a run cannot be "
        "repeated",
    )
    sub.add_argument("--plan", metavar="FILE", help="a fault plan (JSON) instead of --nemesis")
    flags.add_env(sub, "an environment variable for the program")
    sub.add_argument("--save", metavar="DIR", help="directory for logs and results (default: store/WORKLOAD)")
    flags.add_verbose(sub)
    flags.add_strict(sub)
    flags.add_option(sub, "any other option of the cluster")


def _names(arguments: argparse.Namespace) -> list[str]:
    """The names of --nodes. As in Maelstrom, --node-count replaces them."""
    if not arguments.nodes or arguments.node_count is not None:
        return []
    names = ",".join(arguments.nodes).replace(",", " ").split()
    if not names or (len(names) == 1 and names[0].isdigit()):
        raise ArgumentError("--nodes takes names, such as n1,n2,n3; for a number of nodes, use --node-count")
    return names


def _options(arguments: argparse.Namespace) -> dict[str, str]:
    options = {"workload": arguments.workload}
    for name in (flag.replace("-", "_") for flag in OPTIONS):
        if given := getattr(arguments, name):
            options[name] = ",".join(given) if name in ("nemesis", "consistency_models") else given[-1]
    for name in ("latency", "batch"):
        if not options.get(name, "s")[-1:].isalpha():
            options[name] += "ms"
    if names := _names(arguments):
        options["node_names"] = ",".join(names)
    if arguments.real_time:
        options["real_time"] = "true"
    if arguments.plan and "nemesis" in options:
        raise ArgumentError("--plan and --nemesis both say which faults happen: leave out one of them")
    return options | {name: values[-1] for name, values in flags.option_values(arguments.option).items()}


def _program(arguments: argparse.Namespace) -> q.Program:
    environment = flags.environment(arguments)
    if arguments.server:
        return q.Server(arguments.server, *arguments.arguments, env=environment)
    with warnings.catch_warnings(record=True) as caught:  # that this host has no virtual time
        warnings.simplefilter("always")
        program = q.Program(arguments.bin, *arguments.arguments, env=environment)
    for warning in [] if arguments.real_time else caught:
        tell(f"quorate: {warning.message}")
    return program


def test(arguments: argparse.Namespace) -> int:
    """Runs the seeds. Then shows and saves the first one that fails, or else the first."""
    program = _program(arguments)
    services = q.options(program)["node_names"]["default"]
    usual = len(services.split(",")) if services else 3 if arguments.server else 5
    nodes = len(_names(arguments)) or usual if arguments.node_count is None else arguments.node_count
    if nodes < 1:
        raise RangeError(f"--node-count takes a number from 1 on, not {nodes}")
    own = q.options(program)["workload"]["default"]
    arguments.workload = arguments.workload or ("lin-kv" if own == "none" else own)
    folder = Path(arguments.save or f"store/{arguments.workload}")
    fields = {"nodes": nodes, "first": arguments.seed, "jobs": arguments.jobs}
    fields |= {"options": _options(arguments), "plan": arguments.plan and Plan.load(arguments.plan)}
    spec = campaigns.campaign_spec(program, arguments.seeds, fields)
    run = campaigns.run_file(spec, arguments.seed)  # refuses wrong flags before anything is written
    campaigns.Campaign({**spec, "save": str(folder)}).close()  # it hides the directory from servers
    folder.mkdir(parents=True, exist_ok=True)
    with writing_results(folder, run, arguments.seeds):
        many = _campaign({**spec, "save": str(folder)}) if arguments.seeds > 1 else None
        failures = [] if many is None else [*many.report["violations"], *many.stuck]
        failures.sort(key=lambda f: f["seed"])
        if failures:
            run = {**failures[0]["run"], "hash": run["hash"], "violated": []}  # it is judged afresh
        data, report, lines = _one_seed(arguments, run, folder, twice=many is None)
    parts = [report]
    worded = report_details if arguments.verbose else report_text
    if many is not None:
        # The campaign includes the seed that is shown. But in real time, its second run may be the worse one.
        parts = [many.report] if data["outcome"]["ok"] else [many.report, report]
        differed = many.report.get("differed") or any("determinism" in f["properties"] for f in failures)
        data["deterministic"] = data["deterministic"] and not differed
        data["campaign_hash"], data["unknown"] = many.hash, many.unknown
        data["directives"], data["idle"] = many.directives, many.idle
        data["limits"] = data["limits"] or many.limits
        if many.crash_points:
            data["crash_points"] = many.crash_points
            report = {**report, "workload": {**report["workload"], "crash_points": many.crash_points}}
        data["causes"] = [{k: v for k, v in cause.items() if k != "run"} for cause in many.causes]
        lines += _campaign_lines(many, len(failures), data["seed"], worded("causes", data))
    outcome = data["outcome"] = joined(parts)
    data["verdict"] = outcome["verdict"]
    data["seeds"] = arguments.seeds
    data["violations"] = [{k: v for k, v in f.items() if k != "run"} for f in failures] or data["violations"]
    summary = _summary(data)
    if many is not None or data["verdict"] != report["verdict"]:
        report = {**report, "headline": summary, "limits": data["limits"]}
    text = worded("check", report)
    show(arguments, data, "\n".join([text, *lines, summary]), outcome)
    return exit_code(arguments, outcome)


def _campaign(spec: dict[str, Any]) -> campaigns.CampaignResult:
    whole = campaigns.Campaign(spec)
    done = 0
    try:
        with Pace() as pace:
            for done in whole.steps():
                if pace.is_due():
                    pace.show(_running(whole), f"; {done} of {spec['seeds']} seeds are done")
        return whole._result()
    except BaseException:
        with closing(whole):
            running = _running(whole)
        if done:
            tell(f"quorate: {counted(done, 'seed')} had ended; any failing runs are in {typed(spec['save'])}")
        for run in running:
            log = Path(spec["save"], f"seed-{run['seed']}.log")
            alone = f"for its logs, run it alone with --seed {run['seed']} --seeds 1"
            tell(
                f"quorate: stopped {position(run)}; "
                + (f"its logs are in {typed(log)}" if log.exists() else alone)
            )
        raise


def _running(campaign: campaigns.Campaign) -> list[dict[str, Any]]:
    return list(campaign._handle.json(lib.qrt_campaign_generation).get("running", {}).values())


def _status(handle: Handle) -> dict[str, Any]:
    status = handle.json(lib.qrt_cluster_status)
    return {**status, "seed": status["options"]["seed"]}


def _campaign_lines(many: campaigns.CampaignResult, failed: int, shown: int, causes: str) -> list[str]:
    lines = [f"{many.seeds} seeds: {failed} violated, {many.unknown} unknown; seed {shown} is shown above"]
    lines += filter(None, [causes, many.report["error"], many.report.get("unsaved")])
    return [*lines, *many.warnings, *many.report.get("saved", ())]


def _summary(data: dict[str, Any]) -> str:
    if data["verdict"] == "violated":
        names = dict.fromkeys(name for one in data["violations"] for name in one["properties"])
        return f"violated: {', '.join(names)}"
    if data["outcome"]["caveats"]:
        return str(data["outcome"]["headline"])
    return "ok: every property holds" + (f" in {data['seeds']} seeds" if data["seeds"] > 1 else "")


# --- the seed that is shown ---


def _one_seed(
    arguments: argparse.Namespace, run: q.Run, folder: Path, twice: bool
) -> tuple[dict[str, Any], Mapping[str, Any], list[str]]:
    """Runs a seed with its logs, and saves its files. Returns the data for --json, the report to print, and
    the lines that follow it.
    """
    directions = {"log_sent": arguments.log_net_send, "log_received": arguments.log_net_recv}
    logged = {"logs": str(folder), **{name: "true" for name, wanted in directions.items() if wanted}}
    handle, _ = replay_begun({**run, "options": {**run["options"], **logged}})
    options = handle.json(lib.qrt_cluster_status)["options"]
    real_time = options["real_time"] == "true"
    twice = twice and not real_time and options["determinism"] != "skip"
    with closing(handle):
        cluster, other = _run_beside(handle, run if twice else None)
        result = cluster.check()
        # When the watchdog ends a program, the last lines of that program depend on real time.
        differs = other is not None and other.hash != result.hash and result.verdicts["no-exception"] == "ok"
        if other is not None and differs:  # the core words it, and decides whether it is a violation
            handle.call(lib.qrt_cluster_judge, b"determinism", b"two runs differ")
            for one in other.violations if not result.violations else ():
                handle.call(lib.qrt_cluster_judge, encode(one.name), encode(one.text))
            result = cluster.check()
        broken = [p.name for p in result.violations]
        hashed = "0" if real_time or differs else result.hash
        files: dict[str, str] = {}
        with saving():
            files = _save(cluster, {**run, "hash": hashed, "violated": broken}, folder)
    if arguments.log_stderr:
        _print_logs(folder, nodes_of(options))
    seed, kind = int(run["seed"]), "real" if real_time else "virtual"
    nodes = counted(int(options["nodes"]), "node")
    title = f"{run['protocol']}: {arguments.workload} on {nodes}, seed {seed}, in {kind} time"
    found = {"seed": seed, "properties": broken, "file": files.get("run")}
    data = {
        "verdict": result.verdict,
        "seed": seed,
        **check_data(result),
        "texts": {p.name: p.text for p in result if p.verdict != "ok"},
        "workload": result.workload,
        "directives": result.directives,
        "idle": result.idle,
        "limits": result.limits,
        "time": result.time,
        "real_time": real_time,
        "deterministic": not (real_time or differs),
        "files": files,
        "violations": [{**found, "text": result.violations[0].text}] if broken else [],
    }
    if not files:
        return data, {**result._data(), "title": title, "next": "run it again with another --save"}, []
    then = f"open {typed(files['view'])}" if real_time else f"quorate shrink {typed(files['run'])}"
    lines = [f"logs, history, plot and view are in {typed(folder)}"]
    if arguments.server:
        lines.append(f"all hosts' logs and the faults are merged in {typed(folder / 'merged.log')}")
    if arguments.workload == "test":
        lines.append(f"the test's whole output is in {typed(folder / 'test.log')}")
    else:
        history = typed(files["history"])
        lines.append(f"check the history: quorate check --model {arguments.workload} {history}")
    overdue = (result.workload or {}).get("overdue")
    if (broken or overdue) and not real_time:
        words = ("replay", "shrink") if broken or overdue == "hung" else ("replay",)
        lines += [f"{word} it: quorate {word} {typed(files['run'])}" for word in words]
    return data, {**result._data(), "title": title, "next": then}, lines


def _run_beside(handle: Handle, again: q.Run | None) -> tuple[q.Cluster, q.CheckResult | None]:
    """Runs a replay to its end. Meanwhile another thread runs `again`, and gives its verdicts."""
    abandoned = Event()
    with ThreadPoolExecutor(1) as thread:
        try:
            other = thread.submit(_result_of, again, abandoned) if again else None
            with handle.held(), Pace() as pace:
                while handle.more(lib.qrt_cluster_replay_run):
                    if pace.is_due():
                        pace.show([_status(handle)])
            return q.Cluster._from_handle(handle), other.result() if other else None
        except KeyboardInterrupt:
            run = _status(handle)
            tell(f"quorate: stopped {position(run)}; its logs are in {typed(run['options']['logs'])}")
            raise
        finally:
            abandoned.set()


def _result_of(run: q.Run, abandoned: Event) -> q.CheckResult | None:
    handle, _ = replay_begun({**run, "options": {**run["options"], "record": "none"}})
    with closing(handle):
        while not abandoned.is_set() and handle.more(lib.qrt_cluster_replay_run):
            pass
        return None if abandoned.is_set() else q.Cluster._from_handle(handle).check()


def _save(cluster: q.Cluster, run: q.Run, folder: Path) -> dict[str, str]:
    save_file(folder / "run.json", json.dumps(run, indent=1) + "\n")  # first: a replay can make the others
    files = save_results(cluster, folder)
    return {"logs": str(folder), "run": str(folder / "run.json"), **files}


def _print_logs(folder: Path, names: list[str]) -> None:
    for log in (folder / f"{name}.log" for name in names):
        if log.is_file():
            with log.open(encoding="utf-8", errors="replace") as lines:
                for line in lines:
                    tell(f"{log.stem}: {line.rstrip()}")
