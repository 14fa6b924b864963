"""Reports are worded once: the same scripts print the same in Python and in Lua (tests/scenarios/reports)."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from checkout import BUILD, ROOT
from quorate._results.display import report_html, report_text

SCRIPTS = sorted((ROOT / "tests/scenarios/reports").glob("*.py"))


def printed(*command: str, **environment: str) -> str:
    environment = {**os.environ, **environment}
    done = subprocess.run(command, capture_output=True, text=True, env=environment, timeout=600)
    assert done.returncode == 0, done.stderr
    return done.stdout


@pytest.mark.slow
@pytest.mark.parametrize("script", SCRIPTS, ids=lambda path: path.stem)
def test_both_languages_print_the_same(script: Path):
    lua = shutil.which("lua5.4")
    if lua is None or not (BUILD / "lua/quorate/core.so").exists():
        pytest.skip("lua5.4 is missing, or the Lua module was not built")
    path = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}
    ours = printed(sys.executable, str(script))
    assert ours.count("\n") > 3
    assert ours == printed(lua, str(script.with_suffix(".lua")), **path)


def test_a_field_that_the_core_adds_is_there():
    """The front end needs no change to offer or to print the new field."""
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.wait_leader()
        data = json.loads(json.dumps(c.status(), default=vars))
    data["colour"] = data["nodes"][0]["colour"] = "blue"
    status = q.Status.from_report(data)
    assert status.colour == status.nodes[0].colour == "blue"
    assert str(status).startswith("raft, 3 nodes, sim, at ")


def test_results_made_by_hand_print():
    assert str(q.Committed(2, 1, 0.001743, 3)) == "committed at index 2 in term 1 by n3 after 1.743 ms"
    latency = {"p50": 0.5, "p99": None, "p999": None, "max": None}
    report = q.LoadReport(1, 3, 2, 1, 0, latency, {"put": 1, "get": 2})
    assert str(report) == (
        "3 operations by 1 client (2 get, 1 put): 2 ok, 1 failed, 0 unknown\nlatency: p50 500 ms"
    )

    class Mine(q.Elected):
        """A class of the user's own."""

    assert str(Mine(2, 3, 0.5, 1)) == "n2 was elected for epoch 3; n1 learned it after 500 ms"


def test_notebooks_show_text_of_users_as_text():
    table = {"title": "<b>", "header": ["a", "b"], "rows": [["<script>", "violated"], ["x\ny", "2"]]}
    html = report_html("table", table)
    assert "<p" in html and "&lt;b&gt;" in html and "&lt;script&gt;" in html and "color:" in html
    lines = ["<b>", "a         b", "<script>  violated", "x\\ny      2"]
    assert report_text("table", table).splitlines() == lines


def test_what_is_no_report_is_refused():
    with pytest.raises(q.NotFoundError, match="no report 'statsu'"):
        report_text("statsu", {})
    assert report_text("load", {}) == report_text("load", [])  # data of another form reads as nothing
