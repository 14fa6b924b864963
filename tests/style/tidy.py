"""Runs clang-tidy on every C file that tidy_exempt.txt does not list. It needs no build, and no history."""

from __future__ import annotations

import os
import subprocess
import sys
import sysconfig
from concurrent.futures import ThreadPoolExecutor

from project import FILES, ROOT, read

FOR_WINDOWS = {"core/src/base/os/live/windows.c"}  # its headers are not here
FLAGS = [
    *("-std=gnu23", "-w", "-D_GNU_SOURCE", '-DQUORATE_SOURCE_DIR="."'),
    *("-DQRT_HAVE_LIVE=1", "-DQRT_HAVE_PROCESSES=1"),
    *("-Icore/src", "-Icore/include", "-Itests/core", "-Itests/core/support", "-Ibindings/lua"),
    *subprocess.run(["pkg-config", "--cflags", "lua5.4"], capture_output=True, text=True).stdout.split(),
    *("-isystem", sysconfig.get_path("include")),
    *("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=20000"),  # a tenth of the default, for speed
]


def exempt() -> set[str]:
    rows = [line.split() for line in read("tests/style/tidy_exempt.txt").splitlines() if line[:1] not in "#"]
    return {f"{directory}{name}.c" for directory, *names in rows for name in names}


def findings(path: str) -> str:
    command = ["clang-tidy-22", "--quiet", path, "--", *FLAGS]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    return f"{done.stdout or done.stderr}clang-tidy fails on {path}\n" if done.returncode else ""


if __name__ == "__main__":
    paths = sorted({path for path in FILES if path.endswith(".c")} - exempt() - FOR_WINDOWS)
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        sys.exit("".join(pool.map(findings, paths)) or 0)
