"""What programs that were written for Maelstrom rely on. The expected values are those of its source."""

from __future__ import annotations

import json
import re
import sys
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from program_support import answers, command, program, run, virtual
from quorate.cli import main

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="programs run only on Linux")
SHORT: dict[str, Any] = {"workload": "unique-ids", "nodes": 3, "time_limit": 1, "recovery": 0}


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def replies(*requests: tuple[str, dict[str, Any]]) -> list[dict[str, Any]]:
    """Sends requests to services, one after the other. The shell copies what it receives to its log."""
    lines = [json.dumps({"src": "n0", "dest": to, "body": body}) for to, body in requests]
    shell = 'read -r l; for line; do printf "%s\\n" "$line"; read -r l; printf "%s\\n" "$l" >&2; done; read l'
    with q.Cluster(q.Program("/bin/sh", "-c", shell, "sh", *lines), logs="logs", **SHORT | {"nodes": 1}) as c:
        c.run(1)
    return [json.loads(line)["body"] for line in Path("logs/n0.log").read_text().splitlines()]


@virtual
def test_services_ignore_in_reply_to_but_answer_no_reply() -> None:
    asked = [("lin-tso", {"type": "ts", "msg_id": 7, "in_reply_to": unset}) for unset in (None, 0, 3)]
    found = replies(*asked, ("lin-kv", {"type": "read"}), ("lin-kv", {"type": "error", "in_reply_to": 1}))
    assert [(one["type"], one["in_reply_to"]) for one in found] == [("ts_ok", 7)] * 3 + [("error", None)]


@virtual
@pytest.mark.parametrize(
    ("service", "value", "expected", "text"),
    [
        ("lin-kv", 5, 3, "5 is not 3"),
        ("seq-kv", 'a,"n:', None, '"a,\\"n:" is not nil'),
        ("lin-kv", {"a": [1, None, {}], "b": True}, [[], 1.5], '{"a" [1 nil {}], "b" true} is not [[] 1.5]'),
        ("lww-kv", "a", "b", '"a" is not b'),
    ],
)
def test_a_failed_cas_tells_both_values(service: str, value: Any, expected: Any, text: str) -> None:
    write = (service, {"type": "write", "key": 1, "value": value})
    cas = (service, {"type": "cas", "key": 1, "from": expected, "to": 0})
    assert replies(*[write] * 8, cas)[-1]["text"] == f"current value {text}"  # lww-kv has two replicas


@pytest.mark.slow
@virtual
def test_nodes_start_at_different_times_also_after_a_crash() -> None:
    def starts(**options: Any) -> list[str]:
        clock = q.Program("/bin/sh", "-c", "date +%s%N >&2; while read l; do :; done")
        with q.Cluster(clock, logs="logs", **SHORT | options) as c:
            for node in (1, 2, 3):
                c.crash(node, at=0.2, for_=0.1)
            c.run(0.5)
        return [time for log in sorted(Path("logs").iterdir()) for time in log.read_text().split()]

    first = starts()
    assert len(set(first)) == 6 and starts() == first and not set(starts(seed=2)) & set(first)


@virtual
def test_messages_to_the_node_itself_are_counted() -> None:
    assert run(program("odd.py", "itself"))[0].workload["messages_per_operation"]["servers"] == 1


@virtual
def test_nodes_have_the_given_names(capsys: pytest.CaptureFixture[str]) -> None:
    flags = ["test", "-w", "broadcast", "--time-limit", "1", "--option", "recovery=2", "--log-net-recv"]
    first, *rest = command("gossip_threads.py")
    assert main([*flags, "--nodes", "left,n7", "-n", "b-2", "--save", ".", "--bin", first, "--", *rest]) == 0
    log = Path("b-2.log").read_text()
    assert '"node_id":"b-2","node_ids":["left","n7","b-2"]' in log and '"left":["n7","b-2"]' in log
    assert set(re.findall(r':node "(.*?)"', Path("history.edn").read_text())) == {"left", "n7", "b-2"}
    assert main([*flags, "--nodes", "3", "--bin", first]) == 2 and "--node-count" in capsys.readouterr().err


@pytest.mark.parametrize(
    "names", ["a,b", "a,b,a", "a,b,c1", "a,b,lin-kv", "a,b,../c", 'a,b,c"', "a,b," + "c" * 40]
)
def test_wrong_names_are_refused(names: str) -> None:
    with pytest.raises(q.ArgumentError, match="node_names"):
        q.Cluster(q.Program("/bin/sh"), node_names=names, **SHORT)


@virtual
def test_a_script_without_a_first_line_is_for_the_shell() -> None:
    Path("start").write_text(f'exec "{command("waits.c")[0]}" "$1"\n')
    Path("start").chmod(0o755)
    with q.Cluster(q.Program("./start", "sleep"), **SHORT) as c:
        c.load()
        assert c.check().ok and {one[0] for one in answers(c)} == {250}


LOG = """
import json, sys
logs, committed = {}, {}
for message in map(json.loads, sys.stdin):
    body, more = message["body"], {}
    if body["type"] == "send":
        logs.setdefault(body["key"], []).append(body["msg"])
        more["offset"] = len(logs[body["key"]]) - 1
    elif body["type"] == "poll":
        more["msgs"] = {key: [*enumerate(logs.get(key, []))][at:] for key, at in body["offsets"].items()}
    elif body["type"] == "commit_offsets" and sys.argv[1] == "keeps":
        committed |= body["offsets"]
    elif body["type"] == "list_committed_offsets":
        more["offsets"] = {key: committed[key] for key in body["keys"] if key in committed}
    more |= {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": "n0", "dest": message["src"], "body": more}), flush=True)
"""


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(("habit", "verdict"), [("keeps", "ok"), ("forgets", "unknown")])
def test_a_log_must_list_a_commit(habit: str, verdict: str) -> None:
    result, _ = run(q.Program(sys.executable, "-S", "-c", LOG, habit), workload="kafka", rate=200)
    assert result.verdict == verdict
    assert ("nothing shows that commits are kept" in result["availability"].text) == (habit == "forgets")
