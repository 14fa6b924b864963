"""Records the last commit as a release: .venv/bin/python tests/released/record.py

Run it at the released commit, and commit what it writes. It needs Chromium. It stores data of this build,
writes the build's names to names.json, empties steps.toml, and adds its version to releases.txt.
"""

import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]


def output(*command: object) -> str:
    done = subprocess.run([str(word) for word in command], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}The release is not recorded: {' '.join(done.args)} has failed.")
    return done.stdout.strip()


def main() -> None:
    if output("git", "status", "--porcelain"):
        sys.exit("The checkout has changes, so its build is not that of a commit. Commit them first.")
    output("make", "python", "play")
    version = output(sys.executable, "-c", "import quorate; print(quorate.version())")
    archive = HERE / f"stored/{version}.tar.xz"
    if archive.exists():
        sys.exit(f"{version} is recorded already. Give the release a new version first.")
    output(sys.executable, HERE / "store.py", archive)
    output(sys.executable, HERE / "opens.py", archive)
    output(sys.executable, HERE / "api.py", "--record")
    steps = HERE / "steps.toml"
    steps.write_text(steps.read_text("utf-8").partition("\n")[0] + "\n", "utf-8")
    with (HERE / "releases.txt").open("a", encoding="utf-8") as releases:
        print(version, output("git", "rev-parse", "--short=8", "HEAD"), file=releases)
    print(f"{version} is recorded. Commit tests/released.")


if __name__ == "__main__":
    main()
