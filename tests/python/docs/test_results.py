"""The figures of docs/reference/results.md that take seconds to measure are those of this build.

If a change moves a figure on purpose, copy the new one into the page.
"""

from __future__ import annotations

import json
import re
import runpy
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from checkout import ROOT
from program_support import virtual
from quorate.cli import main

PAGE = (ROOT / "docs/reference/results.md").read_text("utf-8")
QUICK_STATES = 100_000  # the larger model checks take up to minutes


def table(heading: str) -> list[list[str]]:
    """The cells below the heading that begins so, without the marks of code."""
    [found] = re.findall(rf"^\| {re.escape(heading)}.*\n.*\n((?:\|.*\n)+)", PAGE, re.M)
    return [[cell.strip(" `") for cell in line.split("|")[1:-1]] for line in found.splitlines()]


def number(cell: str) -> int:
    return int(cell.replace(",", ""))


def assert_says(text: str) -> None:
    assert re.search(r"\s+".join(map(re.escape, text.split())), PAGE), f"results.md must say: {text}"


@pytest.fixture
def quorate(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Any:
    """Runs a command, and returns its JSON."""
    monkeypatch.chdir(tmp_path)

    def run(line: str) -> Any:
        main([*shlex.split(line), "--json"])
        return json.loads(capsys.readouterr().out)

    return run


@pytest.mark.long
@pytest.mark.parametrize(
    "flags",
    [
        *(f"--protocol {one['name']} --seeds 300" for one in q.protocols() if one["name"] != "null"),
        *(f"--protocol {name} --option cache_lease=200ms --seeds 300" for name in ("raft", "multi-paxos")),
    ],
)
def test_campaigns_within_the_fault_model(flags: str, quorate: Any) -> None:
    found = quorate(f"campaign {flags}")
    assert (found["violations"], found["stuck"], found["unknown"]) == ([], [], 0)


@pytest.mark.slow
@pytest.mark.parametrize("row", table("`quorate campaign --outside"), ids=lambda row: row[0])
def test_campaigns_beyond_the_fault_model(row: list[str], quorate: Any) -> None:
    found = quorate(f"campaign --outside {row[0]}")
    assert [len(found["violations"]), len(found["stuck"])] == [number(row[1]), number(row[2])]


@pytest.mark.slow
@pytest.mark.parametrize(
    "row", [row for row in table("`quorate explore") if number(row[1]) < QUICK_STATES], ids=lambda row: row[0]
)
def test_states(row: list[str], quorate: Any) -> None:
    found = quorate(f"explore {row[0]}")
    assert (found["complete"], found["violations"], found["distinct"]) == (True, [], number(row[1]))


@pytest.mark.long
@pytest.mark.parametrize("row", table("states with"), ids=lambda row: row[0])
def test_reductions(row: list[str], quorate: Any) -> None:
    flags = ["--no-symmetry --no-partial-order", "--no-partial-order", "--no-symmetry", ""]
    assert [quorate(f"explore {row[0]} {off}")["distinct"] for off in flags] == list(map(number, row[1:]))


@pytest.mark.slow
@pytest.mark.parametrize("flags", ["", "--no-symmetry --no-partial-order"])
def test_states_by_nodes(flags: str, quorate: Any) -> None:
    counts = [quorate(f"explore paxos a --nodes {nodes} {flags}")["distinct"] for nodes in range(2, 7)]
    assert_says("has {:,}, {:,}, {:,}, {:,} and {:,}".format(*counts))


@pytest.mark.slow
def test_conflicts() -> None:
    def conflicts(kind: Any) -> int:
        with q.Cluster("raft", nodes=9, shards=4, seed=1) as c:
            return c.load(transactions=kind, clients=8, operations=2000, keys=5).transactions["conflicts"]

    assert_says(f"{conflicts('bank')} have a conflict")
    assert conflicts("list-append") == 0


@virtual
@pytest.mark.long
@pytest.mark.parametrize("index", range(len(table("program |"))))
def test_power_cuts(index: int, tmp_path: Path) -> None:
    """Which programs lose writes. The exact counts depend on the host's Python and SQLite."""
    bench = runpy.run_path(str(ROOT / "bench/experiments/disks.py"))
    (command, options, _), (_, violated, first) = bench["CASES"][index], table("program |")[index]
    seeds = number(violated.split()[-1])
    found = q.campaign(bench["program"](command, str(tmp_path)), seeds=seeds, **bench["USUAL"] | options)
    lost = any("linearizability" in one.properties for one in found.violations)
    assert (bool(found.violations), lost, found.unknown) == (not violated.startswith("0 "), bool(first), 0)


def detectors(printed: str) -> Iterator[str]:
    yield "| ms | " + " | ".join(re.findall(r"(\d+) ms", printed)) + " |"


def caches(printed: str) -> Iterator[str]:
    measured = [[cell.split()[0] for cell in line.split("|")[1:-1]] for line in printed.splitlines()[2:]]
    for setting, *_ in table("N=S, R, W, t"):
        [row] = (row for row in measured if ", ".join(row[:4]) == setting)
        yield " | ".join([setting, *row[4:]])


def takeover(printed: str) -> Iterator[str]:
    shards = [[f"{float(ms):.1f}" for ms in line.split()[-6:]] for line in printed.splitlines()[3:]]
    for row, (_, before, _, _, after, most) in zip(table("latency in ms"), shards, strict=True):
        yield f"| {row[0]} | {before} | {after} | {most} |"
    yield f"all replicas after {float(printed.split()[6]):.1f} s"


def takeover_of_multi_paxos(printed: str) -> Iterator[str]:
    for row, line in zip(table("latency in ms"), printed.splitlines()[3:], strict=True):
        yield " | ".join([*row[:-1], f"{float(line.split()[-1]):.1f} |"])
    yield f"that takes {float(printed.split()[6]):.1f} s"


def repair(printed: str) -> Iterator[str]:
    [ok] = re.findall(r"client operations: (\d+) ok", printed)
    [(p99, most)] = re.findall(r"p99 ([\d.]+) ms.*max ([\d.]+) ms", printed)
    yield f"{int(ok):,} succeed"
    yield f"a p99 of {float(p99):.0f} ms and a maximum of {float(most):.0f} ms"


def modes(printed: str) -> Iterator[str]:
    for mode, latency, without, lost, most, _ in map(str.split, printed.splitlines()[1:]):
        yield f"| `{mode}` | {latency} ms | {without} ms | {lost} ({most}) |"
    yield f"acknowledged within {printed.split()[-1]} ms"


def decline(printed: str) -> Iterator[str]:
    for detector in ("threshold", "mixture"):
        times = re.findall(rf"{detector} +\w+ +30 of 30 (\S+ s) before; 0 of", printed)
        yield "| `{}` | {} | {} | {} |".format(detector, *times)


def staleness(printed: str) -> Iterator[str]:
    stale = [round(float(line.split()[4]), 3) for line in printed.splitlines()[1:-2]]
    yield "| measured | " + " | ".join(f"{share:g}" for share in stale) + " |"
    ssds, disks = re.findall(r"([\d.]+)% \(", printed)
    yield f"{ssds} % of trials on SSDs"
    yield f"{disks} % on disks"


def availability(printed: str) -> Iterator[str]:
    measured = {f"{row[0]}, {row[1]} s": row[2:6] for row in map(str.split, printed.splitlines()[1:9])}
    for setting, *_ in table("nodes, mean time to failure"):
        yield " | ".join([setting, *(f"{100 * float(share):.3f}" for share in measured[setting])])


def swim(printed: str) -> Iterator[str]:
    yield f"after {float(printed.split()[3]):.2f} periods"
    sizes = [int(size) for size in re.findall(r"(\d+) bytes", printed)]
    yield f"{min(sizes)} to {max(sizes)} bytes"


def time_scales(printed: str) -> Iterator[str]:
    original, longer = ([int(n) for n in re.findall(rf"(\d+) at x{by}\b", printed)] for by in ("1", "10+"))
    yield f"{min(original)} to {max(original)} seeds find each bug"
    yield f"with the longer ones, {min(longer)} to {max(longer)}."


def shortest(printed: str) -> Iterator[str]:
    for line in printed.splitlines()[2:]:
        bug, _, *counts = line.split("|")[1:]
        yield "|".join([bug, *counts])


def classics(printed: str) -> Iterator[str]:
    states = re.findall(r"^(\w+) .* searched to the end: (\d+) states", printed, re.M)
    for (name, count), steps in zip(states, re.findall(r"in (\d+) steps", printed), strict=True):
        yield f"| `{name}` | {int(count):,} | {steps} |"


def push_gossip(printed: str) -> Iterator[str]:
    yield "a mean of {}, {} and {} rounds".format(*re.findall(r"([\d.]+) rounds", printed))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "figures"),
    [
        ("detectors.py", detectors),
        ("takeover.py", takeover),
        ("takeover.py multi-paxos", takeover_of_multi_paxos),
        *(
            pytest.param(*case, marks=pytest.mark.long)
            for case in [
                ("caches.py", caches),
                ("repair.py", repair),
                ("modes.py 20", modes),
                ("decline.py 30", decline),
                ("staleness.py 5000", staleness),
                ("availability.py 2", availability),
                ("swim.py 100", swim),
                ("time_scales.py --seeds 60", time_scales),
                ("shortest.py", shortest),
                (" ".join(["textbook.py 20", *(row[0] for row in table("class |"))]), classics),
                ("../../examples/push_gossip.py 20", push_gossip),
            ]
        ),
    ],
)
def test_experiment(command: str, figures: Callable[[str], Iterator[str]], tmp_path: Path) -> None:
    """`figures` turns what the script prints into the texts that the page must have."""
    script, *arguments = command.split()
    line = [sys.executable, str(ROOT / "bench/experiments" / script), *arguments]
    done = subprocess.run(line, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    texts = list(figures(done.stdout))
    assert texts
    for text in texts:
        assert_says(text)
