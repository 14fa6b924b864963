"""A program around us may have set its user's locale: what is computed, printed and read stays as it was."""

from __future__ import annotations

import os
import shutil
import struct
import subprocess
import sys
from pathlib import Path

import pytest
from checkout import BUILD, ROOT

POINTS = {"comma": ",", "momayyez": "\u066b"}  # as in German, and of two bytes, as in Persian

PYTHON = """
import locale, sys, tempfile, urllib.request
import quorate as q

def results():
    detector = q.PhiDetector(threshold=8.5)
    for second in range(1, 51):
        detector.observe(float(second))
    with q.Cluster("raft", nodes=3, seed=1, election_timeout=0.3) as c:
        c.wait_leader()
        c.load(q.Workload(clients=2, operations=20, think=0.0015))
        cluster = c.hash, str(c.check())
    campaign = q.campaign("raft", seeds=3, bug="vote-before-sync")
    plan = q.Plan.draw("raft", 3, seed=3, duration=1.5).to_json()
    ring = q.HashRing({"a": 1.5, "b": 2.25}).svg()
    mixture = q.GaussianMixture(components=2, dimensions=1)
    refused = []
    wishes = {"weights": [0.5, 0.25], "means": [0, 1], "covariances": [1, 1]}
    for wrong, given in (q.PhiDetector, {"threshold": -0.5}), (mixture.set, wishes):
        try:
            wrong(**given)
        except q.QuorateError as error:
            refused.append(str(error))
    return (detector.suspected(51.5), detector.suspicion(51.5), cluster, campaign.hash, plan, ring, refused,
            q.options("raft"))

def metrics():
    with q.Cluster("raft", nodes=1, runtime="live", metrics=0) as c:
        c.wait_leader()
        page = urllib.request.urlopen(f"http://127.0.0.1:{c.status().nodes[0].metrics_port}/metrics").read()
    return [float(line.rpartition(b" ")[2]) for line in page.splitlines() if not line.startswith(b"#")]

before = results()
assert locale.setlocale(locale.LC_NUMERIC, sys.argv[1])
assert locale.localeconv()["decimal_point"] == sys.argv[2]
for one, other in zip(before, results(), strict=True):
    assert one == other, (one, other)
try:
    assert metrics()
except q.UnsupportedError:
    pass  # a build without the live runtime
"""

LUA = """
local q = require "quorate"
local function results()
   local detector = q.detector("phi", { threshold = 8.5 })
   for second = 1, 50 do
      detector:observe(second)
   end
   local c <close> = q.cluster { protocol = "raft", nodes = 3, seed = 1, election_timeout = 0.3 }
   c:wait_leader()
   local text = tostring(c:load { clients = 2, operations = 20, think = 0.0015 })
   c:client():put("half", 1 / 2)
   return table.concat({ tostring(detector:suspected(51.5)), c:client():get "half", c.hash, tostring(c),
      tostring(c:check()), text, tostring(q.compare { "raft", nodes = 3, election_timeout = 0.3 }) }, "|")
end
local before = results()
assert(os.setlocale(arg[1], "numeric"))
assert(tostring(0.5) == "0,5")
local after = results()
os.setlocale("C", "numeric")
assert(after == before, before .. "\\n\\n" .. after)
"""


@pytest.fixture(scope="module")
def locales(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """An environment with locales of other decimal points: glibc's file LC_NUMERIC, made by hand."""
    folder = tmp_path_factory.mktemp("locales")
    for name, point in POINTS.items():
        texts = [point.encode() + b"\0", b"\0", b"\xff\0"]  # decimal point, separator of thousands, grouping
        body, offsets = b"", []
        for text in texts:
            offsets.append(32 + len(body))
            body += text
        body += bytes(-len(body) % 4)
        for field in (struct.pack("<I", ord(point)), bytes(4), b"UTF-8\0"):
            offsets.append(32 + len(body))
            body += field
        (folder / name).mkdir()
        (folder / name / "LC_NUMERIC").write_bytes(struct.pack("<8I", 0x20031115 ^ 1, 6, *offsets) + body)
    return {"LOCPATH": str(folder), "LC_ALL": "C.UTF-8"}


def run(command: list[str], environment: dict[str, str]) -> None:
    done = subprocess.run(
        command, capture_output=True, text=True, env={**os.environ, **environment}, timeout=600
    )
    assert done.returncode == 0, done.stderr[-3000:]


def can_set(name: str, environment: dict[str, str]) -> None:
    code = f"import locale; locale.setlocale(locale.LC_NUMERIC, {name!r})"
    command = [sys.executable, "-c", code]
    if subprocess.run(command, env={**os.environ, **environment}, capture_output=True).returncode:
        pytest.skip("this C library takes no locale made for a test: other decimal points are not tested")


@pytest.mark.slow
@pytest.mark.parametrize("name", POINTS)
def test_python_in_its_users_locale(name: str, locales: dict[str, str]) -> None:
    """Hashes, opinions, reports, plans and pages are the same bytes."""
    can_set(name, locales)
    run([sys.executable, "-c", PYTHON, name, POINTS[name]], locales)


def test_lua_in_its_users_locale(locales: dict[str, str], tmp_path: Path) -> None:
    """Lua prints its own numbers by the locale; options, values and reports are ours."""
    can_set("comma", locales)
    if not shutil.which("lua5.4") or not (BUILD / "lua/quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    script = tmp_path / "locale.lua"
    script.write_text(LUA)
    path = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}
    run(["lua5.4", str(script), "comma"], {**locales, **path})
