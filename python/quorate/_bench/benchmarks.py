"""Measurements of the library, each compared with a simple loop."""

from __future__ import annotations

from quorate._bench.failover import failover
from quorate._bridge.ffi import Handle, c_text, lib
from quorate._bridge.progress import Progress
from quorate._results.catalogue import Table

COLUMNS = ("name", "value", "unit", "baseline", "ratio", "note")


def bench(name: str = "sim") -> Table:
    """Runs built-in benchmarks, and compares their results with a baseline.

    Args:
        name: One benchmark, such as "schedule/64", or a group of benchmarks. The groups are "sim", "paxos",
            "store", "checkpoint", "live", "large", "failover", "place", "detect", "check" and "explore".

    Returns:
        One row for each benchmark, with its name, value, unit, baseline, ratio to the baseline, and a note.

    Raises:
        NotFoundError: No benchmark has that name.
    """
    if name == "failover":
        return Table([failover()], COLUMNS)
    handle = Handle.make("bench", lib.qrt_bench_free, lib.qrt_bench_new, c_text(name))
    try:
        made = 0
        with Progress(f"bench {name}", unit="measurements") as progress:
            while handle.more(lib.qrt_bench_run):
                made += 1
                progress.update(made)
        return table(handle)
    finally:
        handle.close()


def table(handle: Handle) -> Table:
    """The results of a finished benchmark."""
    results = handle.json(lib.qrt_bench_report)["results"]
    return Table(results, COLUMNS)
