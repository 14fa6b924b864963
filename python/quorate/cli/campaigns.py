"""The commands that find failing runs and study them: campaign, explore, replay, view, shrink."""

from __future__ import annotations

import argparse
import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import quorate as q
from quorate._bridge.ffi import checked_path, file_text
from quorate._bridge.files import save_file
from quorate._bridge.progress import redraws
from quorate._cluster.plan import Plan
from quorate._results.display import counted
from quorate._runs import campaigns
from quorate._runs.captures import is_capture, replay_capture
from quorate._runs.divergence import replay_anyway
from quorate._runs.replays import with_environment
from quorate._runs.shrinking import shrink_watched
from quorate._system import split_place
from quorate.cli import flags
from quorate.cli.command import Parser
from quorate.cli.flags import (
    add_option,
    add_picture,
    option_values,
)
from quorate.cli.lua_runs import is_lua, lua_campaign, lua_exploration, repeated
from quorate.cli.output import EXIT, check_data, exit_code, saving, show, tell, typed, worded
from quorate.cli.result_files import save_results, save_run, writing_results
from quorate.cli.run_commands import announce, commands_of, refuse_program
from quorate.errors import (
    ArgumentError,
    NotFoundError,
    RangeError,
    UnsupportedError,
)

LOOKED_AT = 1_000_000  # events that the replay of a capture records, to show the last ones: 48 MB


def campaign_arguments(sub: Parser) -> None:
    flags.add_protocol(
        sub,
        "the protocol to test: a name from `quorate protocols`, or your code as FILE.py[:CLASS], "
        "MODULE:CLASS or FILE.lua (default: raft)",
    )
    sub.add_argument(
        "--property",
        metavar="FUNCTION",
        action="append",
        default=[],
        help="a function of yours that checks each run; write FILE.py:FUNCTION if it is not in the "
        "protocol's file; repeatable",
    )
    flags.add_fields(sub, "campaign", seeds=1000)
    sub.set_defaults(seeds=None)  # --seconds may take their place
    sub.add_argument("--plan", metavar="FILE", help="a fault plan (JSON) to use instead of generated faults")
    sub.add_argument(
        "--transactions",
        metavar="KIND",
        help="the transactional workload: bank, list-append, prefixes or none",
    )
    sub.add_argument(
        "--save", metavar="DIR", default=".", help="directory for failing runs (default: the current one)"
    )
    flags.add_verbose(sub)
    flags.add_strict(sub)
    add_option(sub, "set a cluster option; if you give it several times, each seed picks one of the values")


def _names_lua(*places: str) -> bool:
    return any(split_place(one)[0].endswith(".lua") for one in places)


def _python_campaign(
    arguments: argparse.Namespace, fields: dict[str, Any]
) -> tuple[campaigns.CampaignResult, bool]:
    """Returns the result, and whether Ctrl-C has ended the campaign."""
    own = None
    if arguments.property or flags.names_code(arguments.protocol):
        from quorate.cli.user_code import load_own

        own = load_own(arguments.protocol, arguments.property)
    name = "script" if own and own.kind else arguments.protocol
    whole = campaigns.Campaign(campaigns.campaign_spec(name, arguments.seeds, fields), own)
    try:
        return whole.run(), False
    except KeyboardInterrupt:
        return whole.stop(), True


def campaign(arguments: argparse.Namespace) -> int:
    """Runs the seeds, writes failing ones to files, and says how to replay each. After Ctrl-C it shows the
    results so far."""
    plan = Plan.load(arguments.plan) if arguments.plan else None
    fields = {**flags.fields(arguments, "campaign"), "plan": plan, "save": arguments.save}
    fields["options"] = option_values(arguments.option) or None
    fields["workload"] = arguments.transactions and {"transactions": arguments.transactions}
    in_lua = _names_lua(arguments.protocol, *arguments.property)
    result, interrupted = (lua_campaign if in_lua else _python_campaign)(arguments, fields)
    files = [one["file"] for one in [*result.report["violations"], *result.stuck] if "file" in one]
    missed = [name for name, seeds in result.sometimes.items() if not seeds]
    text = worded(arguments, result, next=files and f"quorate shrink {typed(files[0])}")
    show(arguments, _campaign_data(result), text, result._outcome())
    for file in files:
        tell(f"replay it: {_replay_line(file)}")
    if arguments.json and result.report["unsaved"]:
        tell(f"quorate: {result.report['unsaved']}")
    if interrupted:
        raise KeyboardInterrupt
    if missed and not (result.violations or result.stuck):
        tell(f"never exercised: {', '.join(missed)}")
    return exit_code(arguments, result._outcome())


def _replay_line(path: object) -> str:
    """The command line that replays a run file."""
    return f"quorate replay {typed(path)}"


def _campaign_data(result: campaigns.CampaignResult) -> dict[str, Any]:
    """The report for --json. Each violation has the command that replays it instead of the whole run."""
    violations = []
    for violation in result.report["violations"]:
        entry = {name: value for name, value in violation.items() if name != "run"}
        if "file" in entry:
            entry["replay"] = _replay_line(entry["file"])
        violations.append(entry)
    return {**result.report, "violations": violations}


def explore_arguments(sub: Parser) -> None:
    sub.add_argument(
        "protocol",
        metavar="P",
        help="the protocol to check: a built-in one that docs/guides/explore.md lists, or your class as "
        "FILE.py[:CLASS], MODULE:CLASS or FILE.lua",
    )
    sub.add_argument("proposals", metavar="VALUE", nargs="*", help="the values to propose; optional for raft")
    flags.add_fields(sub, "exploration")
    sub.add_argument(
        "--constraint",
        metavar="F",
        help="state constraint: do not explore beyond states in which [FILE.py:]FUNCTION is false",
    )
    sub.add_argument(
        "--client",
        metavar="OPS",
        action="append",
        help="if your protocol implements a read/write register, add a client that sends these operations; "
        "'write a,read' writes the value a and then reads; repeat the flag for more clients",
    )
    sub.add_argument(
        "--invariant",
        metavar="F",
        action="append",
        default=[],
        help="an invariant of a custom protocol, as [FILE.py:]FUNCTION; repeatable",
    )
    sub.add_argument(
        "--save",
        metavar="DIR",
        nargs="?",
        const=".",
        help="save the counterexample as a run file in this directory",
    )
    flags.add_strict(sub)


def _python_exploration(arguments: argparse.Namespace, options: dict[str, Any]) -> q.Exploration:
    protocol = arguments.protocol
    if arguments.invariant or flags.names_code(protocol):
        from quorate.cli.user_code import load_invariants

        protocol, options["invariants"] = load_invariants(protocol, arguments.invariant)
    if arguments.constraint:
        from quorate.cli.user_code import load_function

        file = "" if isinstance(protocol, str) else split_place(arguments.protocol)[0]
        options["constraint"] = load_function(arguments.constraint, file, "--constraint")
    return q.explore(protocol, **options)


def explore(arguments: argparse.Namespace) -> int:
    """Tries every order within the bounds."""
    options = {
        **flags.fields(arguments, "exploration"),
        "proposals": arguments.proposals,
        "save": arguments.save,
    }
    if arguments.client:
        options["clients"] = [operations.split(",") for operations in arguments.client]
    in_lua = _names_lua(arguments.protocol, *arguments.invariant, arguments.constraint or "")
    try:
        result = (lua_exploration if in_lua else _python_exploration)(arguments, options)
    except KeyboardInterrupt as stop:
        if (so_far := getattr(stop, "result", None)) is not None:
            show(arguments, vars(so_far), so_far)
        raise
    data = {**vars(result), "violations": [vars(v) for v in result.violations]}
    show(arguments, data, result, result._outcome())
    for violation in result.violations:
        if violation.file:
            tell(f"replay it: quorate replay {typed(violation.file)}")
        elif not arguments.save:
            tell("with --save, this run is written to a file for `quorate replay` and `quorate view`")
    return exit_code(arguments, result._outcome())


def _add_program_flags(sub: Parser, what: str) -> None:
    sub.add_argument(
        "--save", metavar="DIR", help=f"for a program or server: write the logs and files of {what} there"
    )
    flags.add_env(sub, "for a program or server: a variable whose value the run file hides")


def _check_program_flags(arguments: argparse.Namespace) -> None:
    file = arguments.file
    if arguments.save and (is_lua(file) or not commands_of(file)):
        raise ArgumentError(
            f"--save is for the logs of a program or a server, and {file} has neither: leave it out"
        )
    if arguments.env and (is_lua(file) or not commands_of(file)):
        raise ArgumentError(f"--env is for a program or a server, and {file} has neither: leave it out")


@contextmanager
def _replayed(file: Path, save: str | None, env: dict[str, str]) -> Iterator[q.Cluster]:
    """The nodes' files are written when the cluster is closed."""
    if not save:
        with replay_anyway(file, env=env) as cluster:
            yield cluster
        return
    run = json.loads(with_environment(file_text(file), env))
    if isinstance(run.get("options"), dict):  # else the core says what is wrong
        run["options"]["logs"] = save
    with writing_results(Path(save), run), replay_anyway(file, run) as cluster:
        cluster.check()
        with saving():
            save_results(cluster, Path(save))
            tell(f"logs, history, plot and view are in {typed(save)}")
        yield cluster


def replay_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="a saved run file, or a capture's directory")
    sub.add_argument(
        "--bug",
        metavar="B",
        help="inject this bug while replaying a capture (a recorded live run), and show the first step "
        "that differs from the recording",
    )
    sub.add_argument(
        "--last",
        metavar="K",
        type=int,
        help="for a capture (a recorded live run): print its last K events before the verdict",
    )
    sub.add_argument(
        "--id", metavar="N", type=flags.node, help="with --last: print only the events of node N"
    )
    _add_program_flags(sub, "the run")
    add_picture(sub, "the violation or difference")
    flags.add_verbose(sub)
    flags.add_strict(sub)


def replay(arguments: argparse.Namespace) -> int:
    """Repeats a run, shows its verdict, and compares its hash with the file's. A folder is a capture."""
    _check_program_flags(arguments)
    if is_capture(arguments.file):
        if arguments.last is not None and arguments.last < 1:
            raise RangeError(f"--last takes a number of events from 1 on, not {arguments.last}")
        replayed = replay_capture(arguments.file, arguments.bug, LOOKED_AT if arguments.last else None)
        if arguments.picture:
            with saving():
                save_file(arguments.picture, replayed.trace.svg())
        if arguments.id is not None and arguments.id not in (n["node"] for n in replayed.nodes):
            raise NotFoundError(f"there is no node {arguments.id}; nodes are 1 to {len(replayed.nodes)}")
        lines = _last_events(replayed.trace, arguments.id, arguments.last or 0)
        data = {**replayed.report, "last": lines} if arguments.last else dict(replayed.report)
        show(arguments, data, "\n".join([*lines, str(replayed)]), None if lines else replayed._outcome())
        return exit_code(arguments, replayed._outcome())
    for name in ("bug", "last", "id"):
        if getattr(arguments, name) is not None:
            raise ArgumentError(f"--{name} is for captures; {arguments.file} is not a capture's directory")
    announce(arguments.file)
    then = f"quorate view {typed(arguments.file)}"
    if commands_of(arguments.file):
        page = arguments.save and Path(arguments.save, "view.html")
        then = f"open {typed(page)}" if page else f"quorate replay {typed(arguments.file)} --save DIR"
    if is_lua(arguments.file):
        text, _, picture = repeated(arguments, "replay", arguments.picture)[0].partition("\0")
        if arguments.picture:
            with saving():
                save_file(arguments.picture, picture)
        result = q.CheckResult.from_report(json.loads(text))
        text, why = worded(arguments, result, next=then), result.explain()
        data = {**check_data(result), "explained": [p.explained for p in result.violations]}
        show(arguments, data, f"{text}\n\n{why}" if why else text, result._outcome())
        return exit_code(arguments, result._outcome())
    saved = file_text(arguments.file)
    with _replayed(Path(arguments.file), arguments.save, flags.environment(arguments)) as cluster:
        result = cluster.check()
        faults = cluster.faults() if result.violations else None
        expected = json.loads(saved).get("hash")
        if arguments.picture:
            with saving():
                save_file(arguments.picture, cluster.trace.svg())
    same = int(str(expected or 0), 16) in (0, int(result.hash, 16))  # 0: the file has no hash
    text, why = worded(arguments, result, next=then, faults=faults), result.explain()
    data = {**check_data(result), "same": same, "explained": [p.explained for p in result.violations]}
    show(arguments, data, f"{text}\n\n{why}" if why else text, result._outcome())
    return exit_code(arguments, result._outcome())


def _last_events(trace: q.Trace, node: int | None, count: int) -> list[str]:
    """The last `count` lines, of that node or of all."""
    numbers = [i for i, n in enumerate(trace.column("node")) if node in (None, n)] if count else []
    return [trace.line(i) for i in numbers[max(0, len(numbers) - count) :]]


def view_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="RUN", help="a saved run file, or a capture's directory")
    sub.add_argument("--html", metavar="FILE", help="write the page to this file, and do not open it")
    sub.add_argument(
        "--play",
        action="store_true",
        help="embed the simulator, so that you can take over the run at any step",
    )


def view(arguments: argparse.Namespace) -> int:
    """Writes the run's page, and opens it unless --html names a file."""
    refuse_program(arguments.file)
    page = _page_of(arguments)
    path = Path(arguments.html or _new_page())
    save_file(path, page)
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
    with q.replay(Path(arguments.file)) as cluster:
        cluster.check()
        return cluster.trace.html(play=arguments.play)


def _new_page() -> str:
    import tempfile

    with tempfile.NamedTemporaryFile(prefix="quorate-", suffix=".html", delete=False) as file:
        return file.name


def shrink_arguments(sub: Parser) -> None:
    sub.add_argument("file", metavar="FILE", help="a run file that a campaign has saved")
    sub.add_argument("--out", metavar="FILE", help="file for the smaller run (default: beside the run)")
    sub.add_argument(
        "--keep",
        metavar="PROPERTY",
        help="the property that the smaller run must still violate (default: the one that the injected bug "
        "is known to violate, or else the first violated one)",
    )
    sub.add_argument(
        "--seconds", metavar="S", type=flags.seconds, help="time budget (default: no limit; for a program 60)"
    )
    _add_program_flags(sub, "the smaller run")


def _shrunk(path: Path, arguments: argparse.Namespace) -> q.Run:
    told = -1

    def log(runs: int, line: str) -> None:
        """The runs of a program are slow, so a log gets a few lines too."""
        nonlocal told
        if not redraws() and (runs > 2 * told or runs >= told + 20):
            told = runs
            tell(line)

    if not is_lua(path):
        watch, env = log if commands_of(path) else None, flags.environment(arguments)
        return shrink_watched(path, arguments.keep, watch, seconds=arguments.seconds, env=env)
    if arguments.seconds is not None:
        raise UnsupportedError("--seconds cannot limit a run of Lua code: call q.shrink in a Lua script")
    small: q.Run = json.loads(repeated(arguments, "shrink", arguments.keep)[0])
    return small


def _explained(arguments: argparse.Namespace, file: Path, name: str) -> str:
    if is_lua(file):
        report, _ = repeated(argparse.Namespace(file=file, json=arguments.json), "replay")
        return q.CheckResult.from_report(json.loads(report)).explain(name).text
    with _replayed(file, None, flags.environment(arguments)) as cluster:
        return cluster.check().explain(name).text


def shrink(arguments: argparse.Namespace) -> int:
    """Writes the smaller run's file beside the original, and prints what is left of its plan."""
    path = checked_path(arguments.file)
    _check_program_flags(arguments)
    announce(path)
    name = f"{path.name.removesuffix('.json').removesuffix('.run').removesuffix('.small')}.small.run.json"
    out = Path(arguments.out) if arguments.out else path.with_name(name)
    try:
        run = _shrunk(path, arguments)
    except KeyboardInterrupt as stop:
        if so_far := getattr(stop, "result", None):
            save_run(so_far, out, keep=not arguments.out)
            show(
                arguments,
                {**so_far, "file": str(out)},
                f"saved the smallest run so far; to go on: quorate shrink {typed(out)}",
            )
        raise
    file = None
    with saving():
        save_run(run, out, keep=not arguments.out)
        file = str(out)
        if arguments.save:
            with _replayed(out, arguments.save, flags.environment(arguments)):
                pass
    counts = run["shrunk"]
    runs = counted(counts["tries"], "run")
    left = f"a schedule of {counted(counts['steps'], 'step')}" if "steps" in counts else counts["to"]
    lines = [f"{counted(counts['from'], 'directive')}, now {left}, after {runs}"]
    if "steps" in counts and file:
        lines.append(_explained(arguments, out, counts["kept"]))
    else:
        lines += [f"  {json.dumps(directive)}" for directive in run["plan"]["directives"]]
    before, now = counts["events"]
    fails = "still hangs" if counts.get("hung") else "is still violated"
    lines.append(f"{counts['kept']} {fails}: after {now} events, not {before}")
    if "program" in run and run["options"].get("workload") != "test":
        nodes, limit, rate = (run["options"].get(name) for name in ("nodes", "time_limit", "rate"))
        lines.append(f"{nodes} nodes, requests for {flags.seconds(limit or '0'):g} s, {rate} a second")
    lines += [counts[name] for name in ("note", "advice") if name in counts]
    if counts.get("spent"):
        lines.append("the time budget is spent: shrink the smaller run again, or raise --seconds")
    if file:
        lines.append(f"replay it: {_replay_line(out)}")
    show(arguments, {**run, "file": file}, "\n".join(lines))
    return EXIT["ok"]
