"""Times an installation from the sources: ``python bench/speed/install.py [FOLDER]``.

pip installs the last commit of this checkout from its git URL into a new environment, with empty caches for
the compilers. Prints the real time, the processor time, and when each part of the build ran. A new FOLDER
keeps the environment and the build.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
import venv
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Each part of the build, by the files that it writes. The first match counts.
PARTS = {
    "the page": r"play\.html|/play$|play_page|quorate_page",
    "hot code: each file": r"quorate_hot_objects",
    "hot code: across files": r"quorate.hot\.[oa]$",
    "cold code": r"quorate_objects",
    "libraries": r"library_|sources/",
    "bindings and links": r"(bindings/.*\.s?o|quorate-(node|lua))$",
}


def spans(log: Path) -> dict[str, list[float]]:
    """The seconds at which the steps of each part began and ended, from ninja's log."""
    found = defaultdict(list)
    for line in log.read_text().splitlines()[1:]:
        start, end, _, output, _ = line.split("\t")
        if part := next((part for part, files in PARTS.items() if re.search(files, output)), None):
            found[part] += [int(start) / 1000, int(end) / 1000]
    return found


def main(folder: Path) -> None:
    venv.create(folder / "venv", with_pip=True)
    commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=ROOT, text=True).strip()
    caches = {f"ZIG_{kind}_CACHE_DIR": str(folder / "zig") for kind in ("GLOBAL", "LOCAL")}
    pip = [folder / "venv/bin/pip", "install", "-q", "--no-cache-dir"]
    pip += [f"--config-settings=build-dir={folder / 'build'}", f"git+{ROOT.as_uri()}@{commit}"]
    begun = os.times()
    subprocess.run(pip, env={**os.environ, **caches, "CCACHE_DISABLE": "1"}, check=True)
    real, work = os.times().elapsed - begun.elapsed, sum(os.times()[:4]) - sum(begun[:4])
    print(f"{real:.0f} s of real time, {work:.0f} s of processor time, on {os.cpu_count()} cores")
    parts = spans(folder / "build/.ninja_log")
    print(f"{'pip and CMake, on one core':28} {real - max(map(max, parts.values())):.0f} s")
    for part, times in parts.items():
        print(f"{part:28} from {min(times):.0f} to {max(times):.0f} s of the build")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(sys.argv[1] if sys.argv[1:] else temporary).resolve())
