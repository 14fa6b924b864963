"""Saved runs of a program and of a server. An archive has placeholders for the paths in their files."""

import json
import shutil
import sys
from pathlib import Path

import quorate as q

ROOT = Path(__file__).resolve().parents[2]
PROGRAMS = Path(sys.executable).parent  # the server's client needs the package
SOURCES = [f"examples/programs/python/{name}.py" for name in ("wrong_broadcast", "broadcast", "node")]


def places(at):
    return {"{archive}": str(at), "{programs}": str(PROGRAMS)}


def store(at):
    folder, environment = at / "guests", {"PATH": f"{PROGRAMS}:/usr/bin:/bin", "HOME": "/tmp"}
    folder.mkdir()
    for source in (*SOURCES, "tests/programs/tcp_store.py"):
        shutil.copy(ROOT / source, folder)
    program = q.Program([PROGRAMS / "python3", "wrong_broadcast.py"], env=environment, cwd=folder)
    server = q.Server(
        command="python3 -S tcp_store.py {folder} no-sync",
        client="python3 tcp_store.py client",
        folder=str(folder),
        environment=environment,
    )
    short = {"seeds": 20, "time_limit": 3, "nemesis_interval": 0.5, "jobs": 1, "fail_fast": True}
    found = {
        "program": q.campaign(program, workload="broadcast", nodes=3, nemesis="loss", **short),
        "server": q.campaign(server, workload="lin-kv", nodes=1, rate=20, nemesis="power", **short),
    }
    for name, result in found.items():
        assert "no-exception" not in result.violations[0].properties, result
        text = json.dumps(dict(result.violations[0].run), indent=1)
        for placeholder, path in places(at).items():
            text = text.replace(path, placeholder)
        (folder / f"{name}.json").write_text(text)


def unpack(at):
    """Writes their run files into the directory of an unpacked archive."""
    for stored in at.glob("guests/*.json"):
        text = stored.read_text()
        for placeholder, path in places(at).items():
            text = text.replace(placeholder, path)
        (at / f"{stored.stem}.run.json").write_text(text)
