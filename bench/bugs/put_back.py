"""Puts fixed bugs of the built-in protocols back, one at a time, and runs a plain campaign against each.

    .venv/bin/python bench/bugs/put_back.py [--seconds 60] [--directory build/put-back] [NAME ...]

It builds an optimised copy of the sources, and gives each campaign that much CPU time. The campaigns were
written with these bugs in mind, so the rates say nothing about unseen bugs.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))
from fixed_bugs import BUGS, Bug

ROOT = Path(__file__).parents[2]
CAMPAIGN = """
import sys, time, warnings, quorate as q
warnings.simplefilter("ignore")
protocol, seconds, first = sys.argv[1], float(sys.argv[2]), 1
while time.process_time() < seconds:
    found = q.campaign(protocol, range(first, first + 100), jobs=1, fail_fast=True)
    failed = [(v.seed, ", ".join(v.properties)) for v in found.violations]
    failed += [(s["seed"], "stuck") for s in found.stuck]
    if failed:
        sys.exit(print("seed {}: {}".format(*min(failed)), f"after {time.process_time():.0f} s"))
    first += 100
print(f"missed in {first - 1} seeds")
"""


class Copy:
    """The sources, and an optimised package that is built from them."""

    def __init__(self, directory: Path) -> None:
        self.source, self.tree = directory / "source", directory / "cmake"
        listed = set(subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).splitlines())
        for name in listed:
            self.write(name, (ROOT / name).read_bytes())
        for path in self.source.glob("core/**/*.[ch]"):
            if path.relative_to(self.source).as_posix() not in listed:
                path.unlink()
        options = ["LTO=OFF", "PYTHON=ON", "LUA=OFF", "PLAY=OFF"]
        self.cmake(
            *("-S", self.source, "-B", self.tree, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Release"),
            f"-DPython_EXECUTABLE={sys.executable}",
            *(f"-DQUORATE_{option}" for option in options),
        )

    def write(self, name: str, content: bytes) -> None:
        """Leaves an equal file alone, so that it is not compiled again."""
        path = self.source / name
        if not path.exists() or path.read_bytes() != content:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)

    def cmake(self, *words: str | Path) -> None:
        program = shutil.which("cmake", path=Path(sys.executable).parent) or "cmake"
        done = subprocess.run([program, *map(str, words)], capture_output=True, text=True, check=False)
        if done.returncode:
            sys.exit(done.stdout[-3000:] + done.stderr)

    def build(self) -> None:
        self.cmake("--build", self.tree, "--target", "_quorate", "quorate-node")
        self.cmake("--install", self.tree, "--component", "python", "--prefix", self.source / "python")

    def campaign(self, protocol: str, seconds: float) -> str:
        """-S hides the package of the checkout."""
        paths = os.pathsep.join([str(self.source / "python"), *(p for p in sys.path if "site-packages" in p)])
        command = [sys.executable, "-S", "-c", CAMPAIGN, protocol, str(seconds)]
        environment = os.environ | {"PYTHONPATH": paths}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        return done.stdout.strip() or f"failed: {done.stderr.strip()[-200:]}"

    def hunt(self, bug: Bug, seconds: float) -> str:
        name = f"core/src/{bug.file}"
        fixed = (ROOT / name).read_bytes()
        self.write(name, fixed.replace(bug.fix.encode(), bug.mistake.encode()))
        self.build()
        self.write(name, fixed)
        return self.campaign(bug.protocol, seconds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help="only the bugs whose names contain this")
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("--directory", type=Path, default=ROOT / "build" / "put-back")
    given = parser.parse_args()
    copy = Copy(given.directory.absolute())
    found: dict[bool, list[bool]] = {True: [], False: []}
    for bug in BUGS:
        if given.names and not any(name in bug.name for name in given.names):
            continue
        result = copy.hunt(bug, given.seconds)
        found[bug.safety].append(result.startswith("seed"))
        print(f"{bug.protocol:18} {bug.name:24} {'safety' * bug.safety:7} {result}", flush=True)
    for safety, kind in ((True, "safety"), (False, "other")):
        print(f"found {sum(found[safety])} of {len(found[safety])} {kind} bugs")


if __name__ == "__main__":
    main()
