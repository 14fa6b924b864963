"""Records the last commit as a release: .venv/bin/python tests/released/record.py

Run it at the released commit, and commit what it writes. It needs Chromium. It stores data of this build,
adds the build's names to names.json and its version to releases.txt, and empties expected.txt.
"""

import subprocess
import sys
from pathlib import Path

from suites import RELEASES, ROOT

HERE = Path(__file__).resolve().parent
ASK = "import quorate as q; print(q.version(), q.Cluster().status().options['revision'])"


def output(*command: object) -> str:
    done = subprocess.run([str(word) for word in command], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        sys.exit(f"{done.stdout}The release is not recorded: {' '.join(done.args)} has failed.")
    return done.stdout.strip()


def main() -> None:
    if output("git", "status", "--porcelain"):
        sys.exit("The checkout has changes, so its build is not that of a commit. Commit them first.")
    output("make", "python", "play")
    version, revision = output(sys.executable, "-c", ASK).split()
    if version in RELEASES:
        sys.exit(f"{version} is recorded already. Give the release a new version first.")
    archive = HERE / f"stored/{version}.tar.xz"
    output(sys.executable, HERE / "store.py", archive)
    output(sys.executable, HERE / "opens.py", archive)
    output(sys.executable, HERE / "api.py", "--record")
    with (HERE / "releases.txt").open("a", encoding="utf-8") as releases:
        print(version, output("git", "rev-parse", "--short=8", "HEAD"), revision, file=releases)
    heading = (HERE / "expected.txt").read_text("utf-8").partition("\n\n")[0]
    (HERE / "expected.txt").write_text(heading.rstrip() + "\n", "utf-8")
    print(f"{version} is recorded. Commit tests/released.")


if __name__ == "__main__":
    main()
