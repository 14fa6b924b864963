"""The verdict on a program says what happened: faults, errors, names, and runs that differ."""

from __future__ import annotations

import json
import re
import sys
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from program_support import PYTHON, command, program, run, virtual
from quorate.cli import main, programs
from viewing import model_of

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="programs run only on Linux")
SHORT: dict[str, Any] = {"workload": "unique-ids", "nodes": 1, "time_limit": 0.5, "recovery": 0}
COUNTER = """import json, sys
for line in sys.stdin:
    m = json.loads(line)
    body = {"type": m["body"]["type"] + "_ok", "in_reply_to": m["body"]["msg_id"]}
    if body["type"] == "read_ok":
        error = {"type": "error", "code": int(sys.argv[1]), "text": 'no "such" shelf'}
        body |= error if m["dest"] == "west" else {"value": 0}
    print(json.dumps({"src": m["dest"], "dest": m["src"], "body": body}), flush=True)
"""


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.slow(but=["20-key-does-not-exist"])
@virtual
@pytest.mark.parametrize(("code", "name"), [(20, "key-does-not-exist"), (1000, None)])
def test_errors_and_faults_are_told_with_the_programs_names(code: int, name: str | None) -> None:
    options = {
        "workload": "g-counter",
        "nodes": 2,
        "node_names": "east,west",
        "time_limit": 1,
        "recovery": 0.1,
    }
    with q.Cluster(q.Program(PYTHON, "-c", COUNTER, str(code)), rate=20, **options) as c:
        c.pause(1, at=0.25, for_=0.125)
        c.partition([1], [2], at=0.5, for_=0.25)
        c.load()
        result, history, trace, plot = c.check(), c.history(), c.trace, c.plot_svg()
        refused = [op["error_text"] for op in history.operations if "error_text" in op]
        for text in (history.edn(), history.to_json()):
            assert [
                op["error_text"] for op in q.History.parse(text).operations if "error_text" in op
            ] == refused
        model, svg = model_of(trace.html()), trace.svg()
    assert set(refused) == {f'{name or "error"} ({code}): no "such" shelf'}
    assert result.workload["errors"] == [
        {"code": code, "name": name, "count": len(refused), "text": 'no "such" shelf'}
    ]
    assert result["progress"].text.startswith("west ") and refused[0] in result["progress"].text
    faults = [(one["says"], one["start"], one["end"]) for one in result.workload["faults"]]
    assert faults == [("pause east", 0.25, 0.375), ("partition east | west", 0.5, 0.75)]
    assert model["names"] == ["east", "west"] and "gets no answer" not in model["texts"]
    for shown in (str(result), plot, svg, json.dumps(model)):
        assert "west" in shown and not re.findall(r"\bn\d\b", shown)


@virtual
def test_a_program_that_exits_has_met_no_fault() -> None:
    ends = q.Program("/bin/sh", "-c", "exit 3")
    assert run(ends)[0].workload["faults"] == []
    assert set(re.findall(r"\bn\d\b", str(q.campaign(ends, 1, **SHORT)))) == {"n0"}


@virtual
@pytest.mark.parametrize("word", ["several", "größer", '{"key":123456},'])
def test_a_long_text_is_cut_after_a_word(word: str) -> None:
    for shift in range(3):
        line = "a" * shift + " " + (word + " " * word.isalpha()) * 100
        text = run(q.Program("/bin/sh", "-c", 'printf "%s\\n" "$0"', line))[0]["no-exception"].text
        assert text.endswith("...") and re.findall(r"\w+", text)[-1] in re.findall(r"\w+", word), text


@pytest.mark.parametrize(
    "line",
    ["/no/such", "/usr/bin/env no-such", "/usr/bin/env -S no-such -u", "/usr/bin/env sh -u", "/bin/sh\r"],
)
def test_a_missing_interpreter_is_a_mistake_of_usage(line: str) -> None:
    Path("node").write_text(f"#!{line}\n")
    Path("node").chmod(0o755)
    with pytest.raises(q.NotFoundError, match="interpreter"):
        q.Program("./node")
    assert main(["test", "--bin", "./node"]) == 2
    for right in (" /bin/sh -u", "/usr/bin/env sh ", "/usr/bin/env -S sh -u"):
        Path("node").write_text(f"#!{right}\n")
        q.Program("./node")


def test_a_missing_loader_is_a_missing_interpreter() -> None:
    Path("node").write_bytes(Path("/bin/sh").read_bytes().replace(b"/ld-", b"/no-", 1))
    Path("node").chmod(0o755)
    with pytest.raises(q.NotFoundError, match="/no-"):
        q.Program("./node")


@pytest.mark.parametrize("word", ["\u2013-nemesis", "\u2014nemesis=kill", "--time\u2011limit", "\u2212w"])
def test_a_flag_with_a_typographic_dash_is_refused(word: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        sys.exit(main(["test", "--bin", "/bin/sh", word, "1"]))
    assert "dash" in capsys.readouterr().err


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(("more", "warns"), [({}, True), ({"determinism": "skip"}, False)])
def test_runs_that_differ_are_a_warning(
    more: dict[str, str], warns: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    differs = program("odd.py", "differs")
    result = q.campaign(differs, 1, rate=20, **SHORT | more)
    assert result.ok and ["/proc" in line for line in result.warnings] == [True] * warns
    flags = ["test", "-w", "unique-ids", "--node-count=1", "--time-limit=0.5", "--rate=20"]
    first, *rest = differs._given[0]
    assert (
        main([*flags, *(f"--{name}={value}" for name, value in more.items()), "--bin", first, "--", *rest])
        == 0
    )
    assert [line for line in capsys.readouterr().out.splitlines() if "warning" in line] == list(
        result.warnings
    )


@virtual
def test_a_violation_in_either_run_counts(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Only the second run exits. The command makes its two runs at once, and the second one has no log."""
    right = [*command("waits.c"), "none"]
    later = q.Program("/bin/sh", "-c", 'test -e ran && exit 1; : >ran; exec "$@"', "sh", *right)
    found = q.campaign(later, 1, rate=20, files="shared", **SHORT)
    assert not found.ok and found.violations[0].properties == ("no-exception",) and found.warnings

    begun = programs.replay_begun

    def marked(saved: q.Run) -> Any:
        given = saved["program"]
        mode = {} if "logs" in saved["options"] else {"OTHER": "1"}
        return begun({**saved, "program": {**given, "environment": given["environment"] | mode}})

    monkeypatch.setattr(programs, "replay_begun", marked)
    words = ["--bin", "/bin/sh", "--", "-c", 'test -z "$OTHER" && exec "$@"', "sh", *right]
    assert main(["test", "-w", "unique-ids", "--node-count=1", "--time-limit=1", "--json", *words]) == 1
    assert json.loads(capsys.readouterr().out)["verdicts"]["no-exception"] == "violated"


@virtual
def test_a_slow_start_costs_no_request() -> None:
    slow = q.Program(PYTHON, "-c", "import time; time.sleep(8)\n" + COUNTER, "0")
    result, _ = run(slow, workload="g-counter", time_limit=10, availability="total")
    assert result.verdicts["availability"] == "ok", result


@virtual
def test_the_topology_comes_before_gossip_after_a_restart() -> None:
    code = """import json, sys, time
time.sleep(0.2)
def send(dest, **body): print(json.dumps({"src": m["dest"], "dest": dest, "body": body}), flush=True)
for m in map(json.loads, sys.stdin):
    print(kind := m["body"]["type"], file=sys.stderr)
    if kind != "gossip": send(m["src"], type=kind + "_ok", in_reply_to=m["body"]["msg_id"])
    if kind == "topology" and m["dest"] == "n1": time.sleep(0.9), send("n0", type="gossip")
"""
    with q.Cluster(q.Program(PYTHON, "-c", code), workload="broadcast", nodes=2, rate=0, logs=".") as c:
        c.crash(1, at=0.5, for_=0.5)
        c.run(2)
    assert Path("n0.log").read_text().split()[-3:] == ["init", "topology", "gossip"]


@virtual
@pytest.mark.parametrize(
    ("use", "named"),
    [
        (": >>old", True),
        (": <old; : >old", True),
        (": <old; : >new; mv new old", True),
        (": >old", False),
        (": <old; : >new", False),
    ],
)
def test_a_file_of_an_earlier_run_is_named(use: str, named: bool) -> None:
    Path("old").write_text("state")
    result, _ = run(q.Program(["sh", "-c", use]), files="private")
    assert ("your file old: remove it" in str(result)) == named


@virtual
def test_clients_and_peers_wait_for_the_last_init() -> None:
    code = """import json, select, sys, time
m = json.loads(sys.stdin.buffer.raw.readline())
def send(dest, **body): print(json.dumps({"src": m["dest"], "dest": dest, "body": body}), flush=True)
if m["dest"] == "n1": assert not select.select([0], [], [], 0.5)[0]
send("c0", type="init_ok", in_reply_to=1), send("n1", type="hello"), time.sleep(9)
"""
    with q.Cluster(q.Program(PYTHON, "-c", code), workload="echo", nodes=2, rate=100) as c:
        c.run(0.5)
        assert not c.history().operations
        c.run(0.2)
        assert c.history().operations and c.check().verdicts["no-exception"] == "ok"
