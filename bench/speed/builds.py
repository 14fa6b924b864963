"""One build of the library against another, in turn: what has a change cost?

    python bench/speed/builds.py build/new/libquorate.so build/old/libquorate.so sim
    python bench/speed/builds.py NEW OLD live/tcp-w1 live/tcp-w64 --rounds 10

Each measurement is a process of its own, so that no build always has the better place in memory. `value`
compares the speeds themselves, `ratio` what each came to beside its baseline, fairer where the machine
has other work or much of the time is the kernel's. Below 1 the new build is slower.
"""

from __future__ import annotations

import argparse
import ctypes
import json
import statistics
import subprocess
import sys
from collections import defaultdict

MORE = 1  # QRT_MORE


def measure(library: str, case: str) -> None:
    """Prints the report of one build."""
    try:
        core = ctypes.CDLL(library)
    except OSError as error:  # the error names the file
        sys.exit(str(error))
    core.qrt_last_error.restype = core.qrt_bench_report.restype = ctypes.c_char_p
    bench = ctypes.c_void_p()
    status = core.qrt_bench_new(ctypes.byref(bench), case.encode())
    while not status and (status := core.qrt_bench_run(bench)) == MORE:
        status = 0
    if status:
        sys.exit(core.qrt_last_error(None).decode())
    print(core.qrt_bench_report(bench).decode())


def results(library: str, case: str) -> list[dict[str, float]]:
    command = [sys.executable, __file__, "--measure", library, case]
    done = subprocess.run(command, stdout=subprocess.PIPE, check=False)
    if done.returncode:
        sys.exit(done.returncode)  # the child has printed the reason
    return json.loads(done.stdout)["results"]


def main() -> None:
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("new")
    p.add_argument("old")
    p.add_argument("cases", nargs="+", metavar="CASE", help="a case or a group of quorate bench, such as sim")
    p.add_argument("--rounds", type=int, default=10)
    a = p.parse_args()
    found: dict[str, list[tuple[float, float]]] = defaultdict(list)
    for i in range(a.rounds):
        for case in a.cases:
            order = [a.new, a.old] if i % 2 else [a.old, a.new]
            both = {library: results(library, case) for library in order}
            for new, old in zip(both[a.new], both[a.old], strict=True):
                found[str(new["name"])].append((new["value"] / old["value"], new["ratio"] / old["ratio"]))
    for name, pairs in found.items():
        value, ratio = (sorted(column) for column in zip(*pairs, strict=True))
        print(
            f"{name:20} value {statistics.median(value):.3f} ({value[0]:.2f} to {value[-1]:.2f})   "
            f"ratio {statistics.median(ratio):.3f} ({ratio[0]:.2f} to {ratio[-1]:.2f})"
        )


if __name__ == "__main__":
    if sys.argv[1:2] == ["--measure"]:
        measure(*sys.argv[2:])
    else:
        main()
