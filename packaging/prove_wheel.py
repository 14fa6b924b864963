"""Checks a wheel on its own system: ``prove_wheel.py WHEEL [FOLDER]``.

Installs the wheel into a clean environment, in a folder whose name has a space and a letter beyond ASCII, and
uses it there as a student would. Every system must print the hashes of Linux. With FOLDER, the environment
stays, in FOLDER/Müller Dokumente/venv.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[1]
HASHES = {  # as Linux prints them; a test compares them with the development build
    "readme": "88c699a5fd0efca0",
    "demo": "ead61a87dac13bc0",
    "campaign": "9653383f835e7994",
    "own": "b563f0d087da42df",
}
STATIC = ("libzmq", "libsodium", "libjansson", "liblua")
LINUX_ONLY = (
    ["demo", "--transport", "tcp"],
    ["soak"],
    ["bench", "live"],
    ["node", "--id", "1"],
    ["keygen"],
    ["test", "--bin", sys.executable],
)
LIVE_PYTHON = """import quorate as q
with q.Cluster(nodes=5, runtime="live", timeout=120) as c:
    old = c.wait_leader()
    c.crash(old)
    assert c.wait_leader() != old
    c.restart(old)
    c.load(clients=4, operations=200, timeout=120)
    print(c.check().verdict)
"""
LIVE_LUA = """local c = assert(require("quorate").cluster { runtime = "live", timeout = 120 })
c:crash((assert(c:wait_leader())))
assert(c:propose "x = 1")
print("live: " .. c:check().verdict)
"""
ECHO = """import quorate as q
class Echo(q.Node):
    judged_by = ""
    def on_propose(self, value, ticket):
        self.reply(ticket, value)
"""
LOOPS = ECHO.replace("self.reply(ticket, value)", "while True: pass")
OWN = f"""{ECHO}
one, two = (q.campaign(Echo, seeds=4, events=300, jobs=jobs).hash for jobs in (1, 2))
assert one == two
{LOOPS}    time_limit = 0.1
with q.Cluster(Echo) as c:
    c.propose_later("x", node=1)
    c.run(0.01)
    assert "EndlessLoop" in c.status().nodes[0].why_down
print(two)
"""


def require(holds: object, otherwise: object) -> None:
    """Ends the check with a message unless something holds."""
    if not holds:
        sys.exit(f"FAILED: {otherwise!a}")


def same_hash(name: str, printed: str) -> None:
    """Compares a hash with that of Linux."""
    require(printed == HASHES[name], f"the hash of {name} is {printed}; Linux has {HASHES[name]}")


class Installation:
    """An installed Quorate, and the folder in which its commands run."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.programs = Path(sys.executable).parent

    def install(self, wheel: Path) -> None:
        """From now on, commands are those of the wheel, in a new environment."""
        self.run(sys.executable, "-m", "venv", "venv")
        self.programs = self.folder / "venv" / ("Scripts" if sys.platform == "win32" else "bin")
        self.python("-m", "pip", "install", "-q", "--disable-pip-version-check", wheel)

    def run(self, program: object, *words: object, code: int = 0) -> tuple[str, str]:
        """Runs a command that must end with that code. Returns its output and its errors, as written."""
        print("$", Path(str(program)).stem, *(ascii(str(word))[1:-1] for word in words), flush=True)
        own = ("PYTHON", "QUORATE", "LUA", "LD_", "DYLD_")
        done = subprocess.run(
            [str(word) for word in (program, *words)],
            cwd=self.folder,
            env={name: value for name, value in os.environ.items() if not name.startswith(own)},
            input=b"",
            capture_output=True,
            timeout=600,
        )
        out, errors = (said.decode("utf-8", "replace") for said in (done.stdout, done.stderr))
        require(done.returncode == code, f"it ends with {done.returncode}, not {code}: {out}{errors}")
        return out, errors

    def python(self, *words: object) -> str:
        """What Python prints."""
        return self.run(self.programs / "python", *words)[0].replace("\r\n", "\n")

    def quorate(self, *words: object, code: int = 0) -> tuple[str, str]:
        """Runs the installed command."""
        return self.run(self.programs / "quorate", *words, code=code)

    def data(self, command: str, *words: object, code: int = 0) -> Any:
        """What a command prints with --json."""
        return json.loads(self.quorate(command, "--json", *words, code=code)[0])

    def write(self, name: str, text: str) -> str:
        """Writes a file, and returns its name."""
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_bytes(text.encode())
        return name

    def has(self, name: str, part: bytes) -> None:
        """A command must have written this file, with the line ends of Linux."""
        data = (self.folder / name).read_bytes()
        require(part in data and b"\r\n" not in data, f"{name} lacks {part!r}, or has other line ends")


def first_steps(here: Installation) -> None:
    """The README's example in both languages, and the demo."""
    readme = (ROOT / "README.md").read_text(encoding="utf-8")
    program, shown = (re.findall(rf"(?ms)^```{kind}\n(.*?)^```$", readme)[0] for kind in ("python", "text"))
    printed = here.python(here.write("readme.py", program + "print(c.check().hash)\n"))
    require(printed.startswith(shown), f"the README's example prints {printed}")
    same_hash("readme", printed.split()[-1])
    shutil.copyfile(ROOT / "examples/readme.lua", here.folder / "x.lua")
    same_hash("readme", here.data("run", here.folder / "x.lua")["hash"])
    order = here.write("order.lua", "for name in pairs(math) do print(name) end")
    require(len({here.quorate("run", order)[0] for _ in range(3)}) == 1, "pairs has no fixed order")
    printed = here.quorate("demo")[0]
    require("\r" not in printed, "the demo prints other line ends")
    same_hash("demo", re.findall(r"trace hash (\w+)", printed)[-1])


def page(here: Installation) -> None:
    """The wheel has the page of `quorate play`."""
    here.quorate("play", "--html", "play.html")
    here.has("play.html", b'data-start="protocol=raft')


def tutorial(here: Installation) -> None:
    """The wheel has the tour, the tutorial and the lessons."""
    here.quorate("tutorial")
    here.has("first-hour.ipynb", b"course/13-paxos.ipynb")
    here.has("course/13-paxos.ipynb", b"Paxos")
    here.has("tutorial.ipynb", b"class Register")
    here.has("gallery.py", b"def lost_write")


def failing_run(here: Installation) -> None:
    """A campaign saves a run, and the other commands read it."""
    saved = here.folder / "Läufe"
    found = here.data("campaign", "--bug", "vote-before-sync", "--seeds", 20, "--save", saved, code=1)
    same_hash("campaign", found["hash"])
    run = found["violations"][0]["file"]
    small = here.data("shrink", run)["file"]
    require(here.data("replay", small, code=1)["same"], "the smaller run has another hash")
    here.quorate("view", run, "--html", "view.html")
    for name, part in ((run, b"vote-before-sync"), (small, b"shrunk"), ("view.html", b"<script")):
        here.has(name, part)


def own_code(here: Installation) -> None:
    """A protocol of a script runs in workers, a loop is cut, and a class is marked."""
    same_hash("own", here.python("-W", "error", here.write("own.py", OWN)).strip())
    for name, text in (("jürgen", ECHO), ("loops", LOOPS)):
        here.write(f"class/{name}.py", text)
    limits = ("--seeds", 2, "--events", 200, "--timeout", 4)
    right, loops = here.data("grade", "class", "--marks", "marks.csv", *limits, code=1)["grades"]
    require(right["points"] == right["of"] > 0, right)
    require(not loops["points"] and "processor time (loops.py, line 5" in loops["hints"][0], loops)
    here.has("marks.csv", "jürgen".encode())


def live_threads(here: Installation) -> None:
    """A live cluster of threads replaces its leader, in both languages."""
    printed = here.python(here.write("live.py", LIVE_PYTHON))
    require(printed == "ok\n", printed)
    printed = here.quorate("run", here.write("live.lua", LIVE_LUA))[0]
    require("live: ok" in printed, printed)


def live_runs(here: Installation) -> None:
    """Live clusters need no library that a user would have to install."""
    here.quorate("demo", "--transport", "tcp")
    (package,) = here.folder.glob("venv/lib/python3*/site-packages/quorate")
    files = [file for file in package.rglob("*") if file.is_file() and file.read_bytes()[:4] == b"\x7fELF"]
    cores = [file.name for file in files if b"vote-before-sync" in file.read_bytes()]
    require(len(files) == 5 and cores == ["libquorate.so"], f"the core is in {cores}, of {files}")
    for file in files:
        needed = subprocess.run(["ldd", file], capture_output=True, text=True).stdout
        require(not any(name in needed for name in (*STATIC, "not found")), f"{file.name} needs {needed}")


def other_languages(here: Installation) -> None:
    """A C program and the system's Lua use the wheel's library, and the node program in bin needs none."""
    paths = here.data("paths")
    example = ROOT / "examples/first_cluster.c"
    here.run("cc", example, f"-I{paths['QUORATE_INCLUDE']}", paths["QUORATE_LIBRARY"], "-o", "first")
    here.run(here.folder / "first")
    if shutil.which("lua5.4"):
        script = here.write("processes.lua", LIVE_LUA.replace("timeout", 'transport = "ipc", timeout'))
        printed = here.run("env", *(f"{name}={path}" for name, path in paths.items()), "lua5.4", script)[0]
        require("live: ok" in printed, printed)
    here.run(shutil.copy(here.programs / "quorate-node", here.folder), "--version")


def live_refuses(here: Installation) -> None:
    """Each way to nodes as processes or to a program ends in one sentence."""
    for words in LINUX_ONLY:
        errors = here.quorate(*words, code=2)[1]
        require("Linux" in errors and "WSL" in errors and errors.count("\n") == 1, errors)


def main(wheel: str, keep: str | None = None) -> None:
    """Installs the wheel, and uses it."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as temporary:
        folder = Path(keep or temporary).resolve() / "Müller Dokumente"
        folder.mkdir(parents=True)
        here = Installation(folder)
        here.install(Path(wheel).resolve())
        for check in (first_steps, page, tutorial, failing_run, own_code, live_threads):
            check(here)
        for check in (live_runs, other_languages) if sys.platform == "linux" else (live_refuses,):
            check(here)
    print(f"{Path(wheel).name} installs, and prints the hashes of Linux")


if __name__ == "__main__":
    main(*sys.argv[1:])
