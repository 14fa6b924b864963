"""The code in the guides on servers works as they say."""

import re
import runpy
import shutil
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from program_support import virtual

pytestmark = virtual
RECIPES = ROOT / "examples/servers"
# It has the interface that the guide supposes. The second node always leads, and keeps its data in memory.
RAFT_KV = """#!/usr/bin/env python3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

values = {"/status": b"Leader"}

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(503 if sys.argv[2] != "2" else 200 if self.path in values else 404)
        self.end_headers()
        self.wfile.write(values.get(self.path, b"") if sys.argv[2] == "2" else b"")

    def do_PUT(self):
        values[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
        self.do_GET()

ThreadingHTTPServer(("localhost", int(sys.argv[4])), Handler).serve_forever()
"""


def blocks(guide, language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "docs/guides" / guide).read_text(), re.DOTALL)


def checked(server, **options):
    with q.Cluster(server, seed=1, time_limit=10, **options) as c:
        c.load()
        return c.check()


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
@pytest.mark.parametrize(("nemesis", "verdict"), [("kill-follower", "ok"), ("kill-leader", "violated")])
def test_the_client_and_the_nemesis_find_the_leader(nemesis, verdict, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("my.toml").write_text("".join(blocks("servers.md", "toml")))
    Path("my_client.py").write_text(*blocks("servers.md", "py"))
    Path("raft-kv").write_text(RAFT_KV)
    Path("raft-kv").chmod(0o700)
    result = checked(q.Server("my.toml"), nodes=3, workload="lin-kv", nemesis=nemesis, nemesis_interval=2)
    assert result.verdict == result.verdicts["linearizability"] == verdict and not result.idle, result


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "check", "disk", "bad"),
    [
        ("echo new > t; mv t f", "[ ! -e f ] || grep new f", "lost", ["rename to f", "open(O_TRUNC) of end"]),
        ("echo new > t; sync t; mv t f", "[ ! -e f ] || grep new f", "lost", []),
        ("echo new > t; mv t f", "[ ! -e f ] || grep new f", "kept", []),
        ("mkdir d", "false; true", "kept", ["mkdir of d", "open(O_TRUNC) of end"]),
    ],
    ids=["rename", "synced", "kill", "sh-e"],
)
def test_every_point_finds_a_rename_without_a_sync(command, check, disk, bad):
    names = runpy.run_path(str(RECIPES / "crash_points.py"))
    inside = "cd /var/lib/quorate; "
    found = names["bad_calls"](inside + command, inside + check, disk, seconds=5)
    assert [call.removeprefix("right after ") for _, call in found] == bad


@pytest.mark.slow
def test_every_point_prints_what_the_guide_shows(monkeypatch, capsys):
    monkeypatch.syspath_prepend(RECIPES)
    exec(*blocks("power.md", "py"), {})
    assert capsys.readouterr().out == blocks("power.md", "text")[-1]


def test_the_guide_shows_the_files_of_the_job_queue():
    (_, definition), (_, test) = blocks("services.md", "toml"), blocks("services.md", "py")
    assert definition in (RECIPES / "jobs.toml").read_text()
    assert test == (RECIPES / "jobs_test.py").read_text() and (definition + test).count("\n") <= 50


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("redis-server"), reason="needs redis-server")
@pytest.mark.parametrize(("reliable", "verdict"), [("1", "ok"), ("", "violated")])
def test_only_the_unreliable_worker_loses_a_job(reliable, verdict):
    pytest.importorskip("flask")
    pytest.importorskip("redis")
    result = checked(q.Server(RECIPES / "jobs.toml", env={"RELIABLE": reliable}))
    assert result.verdict == result.verdicts["test"] == verdict and not result.caveats, result


def test_the_guide_shows_the_files_of_the_counter():
    assert blocks("services.md", "toml")[0] in (RECIPES / "counter.toml").read_text()
    assert blocks("services.md", "py")[0] in (RECIPES / "counter_test.py").read_text()


@pytest.mark.slow
@pytest.mark.parametrize(("setting", "verdict"), [("EXTRA", "ok"), ("OFF", "violated")])
def test_the_counter_loses_updates_only_without_syncs(setting, verdict):
    pytest.importorskip("flask")
    server = q.Server(RECIPES / "counter.toml", env={"SYNCHRONOUS": setting})
    result = checked(server, nodes=1, nemesis="power")
    assert result.verdict == result.verdicts["check"] == verdict, result
