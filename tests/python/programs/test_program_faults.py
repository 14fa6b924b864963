"""Plans of faults hit programs where they aim, and accuse only wrong ones."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import quorate as q
from program_support import PYTHON, virtual

pytestmark = virtual
PRELUDE = """
import json, sys, time
extra, ignored = 0, None
def send(to, /, **body): print(json.dumps({"src": m["dest"], "dest": to, "body": body}), flush=True)
def reply(m, **body):
    send(m["src"], **{"type": m["body"]["type"] + "_ok", **body, "in_reply_to": m["body"]["msg_id"]})
"""
# It tells each new value once to all other nodes, which is right only while no message is lost.
FLOOD = """
seen = []
for m in map(json.loads, sys.stdin):
    kind, value = m["body"]["type"], m["body"].get("message")
    if kind == "init": others = [n for n in m["body"]["node_ids"] if n != m["dest"]]
    if value is not None and value not in seen:
        seen.append(value)
        for n in others: send(n, type="gossip", message=value, extra=extra)
    if kind == "gossip": print("heard", value, file=sys.stderr)
    elif kind == "read": reply(m, messages=seen)
    elif kind != ignored: reply(m)
"""
PROXY = """
asked = []
for m in map(json.loads, sys.stdin):
    if m["src"] == "lin-kv": reply(asked[m["body"]["in_reply_to"]], **m["body"])
    elif m["src"] == "c0": reply(m)
    else: send("lin-kv", **m["body"] | {"msg_id": len(asked)}); asked.append(m)
"""


def checked(source: str, plan: q.Plan | None = None, **options: Any) -> q.CheckResult:
    usual = {"workload": "broadcast", "nodes": 2, "time_limit": 1, "rate": 20}
    with q.Cluster(q.Program([*PYTHON, "-c", PRELUDE + source]), plan=plan, **usual | options) as c:
        c.load()
        return c.check()


def faults(result: q.CheckResult) -> list[str]:
    return [one["fault"] for one in result.workload["faults"]]


@pytest.mark.slow
def test_a_program_has_the_moment_broadcast() -> None:
    assert faults(checked(FLOOD, q.Plan().at(0, "isolate", on="broadcast", for_=0.1), nodes=3)) == [
        "partition"
    ]


@pytest.mark.slow
def test_a_crash_at_a_receipt_comes_after_the_program_has_read(tmp_path: Path) -> None:
    result = checked(FLOOD, q.Plan().at(0, "crash", on="receive:gossip", for_=0.1), logs=str(tmp_path))
    assert faults(result) == ["crash"] and any(
        "heard 0\n" in log.read_text() for log in tmp_path.glob("*.log")
    )


@pytest.mark.slow
def test_any_json_has_a_kind_and_may_be_a_reply() -> None:
    assert faults(checked(f"extra = [2**63, chr(0)]{FLOOD}", q.Plan().at(0, "lose", on="send:gossip"))) == [
        "lose"
    ]
    ids, plan = (
        "for m in map(json.loads, sys.stdin): reply(m, id=2**127)",
        q.Plan().at(0, "crash", on="reply"),
    )
    assert faults(checked(ids, plan, workload="unique-ids", nodes=1)) == ["crash"]


@pytest.mark.parametrize("verb", ["lose", "crash"])
def test_an_aim_that_never_hits_is_reported(verb: str) -> None:
    assert "did nothing" in str(checked(FLOOD, q.Plan().at(0, verb, on="send:rumour"), nodes=1))


def test_no_fault_touches_a_call_of_a_service() -> None:
    result = checked(PROXY, q.Plan().at(0, "duplicate", on="send:write"), workload="lin-kv", nodes=1)
    assert (result.verdict, faults(result)) == ("ok", [])


def test_the_final_reads_wait_for_delayed_messages() -> None:
    assert checked(FLOOD, q.Plan().at(0.2, "delay", delay="30s")).verdict == "ok"


def test_the_healing_ends_slow() -> None:
    plan = q.Plan().at(0.2, "slow", node="all", delay="6s")
    result = checked(FLOOD, plan)
    ends = [one["end"] for one in result.workload["faults"]]
    assert result.verdict == "ok" and ends == pytest.approx([1, 1], abs=0.02)  # the start takes some ms


def test_a_node_that_is_gone_owes_no_final_read() -> None:
    assert checked(FLOOD, q.Plan().at(0.5, "crash", node=2, disk="gone")).verdict == "ok"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "plan", "verdict"),
    [
        ("time.sleep(9)", None, "ok"),
        ("time.sleep(9); ignored = 'topology'", None, "violated"),
        ("ignored = 'topology'", q.Plan().at(0, "duplicate", probability=0.5), "violated"),
        ("", q.Plan().at(0, "pause", node=1, for_=7), "ok"),
        ("", q.Plan().at(0, "crash", node=1, for_=7), "ok"),
        ("", q.Plan().at(0, "lose", on="send:topology_ok"), "ok"),
    ],
)
def test_a_node_owes_topology_ok_once_it_can_answer(first: str, plan: q.Plan | None, verdict: str) -> None:
    assert checked(first + FLOOD, plan, nodes=1, time_limit=10, rate=2)["valid-replies"].verdict == verdict


def test_the_nemesis_and_the_time_limit_begin_with_the_load() -> None:
    result = checked("time.sleep(4)" + FLOOD, nemesis="partition")
    (fault,) = result.workload["faults"]
    assert 4 < fault["start"] < 5 < fault["end"] < 5.02 and result.verdicts["broadcast"] == "violated"


@pytest.mark.slow
@pytest.mark.parametrize("start", [0, 1.5])
def test_no_request_comes_before_topology_ok_after_a_restart(start: float) -> None:
    source = f"""import select; time.sleep({start})
for m in map(json.loads, sys.stdin.buffer.raw):
    if m["body"]["type"] == "topology": assert not select.select([0], [], [], 0.3)[0]
    reply(m, **({{"messages": []}} if m["body"]["type"] == "read" else {{}}))
"""
    result = checked(source, q.Plan().at(start + 0.5, "crash", node=1, for_=0.001), nodes=1)
    assert [result.verdicts[name] for name in ("no-exception", "progress")] == ["ok", "ok"], result


def test_a_final_poll_has_time_for_each_key() -> None:
    source = """
for m in map(json.loads, sys.stdin):
    time.sleep(len(m["body"].get("offsets", ())))
    reply(m, **{"poll": {"msgs": {}}, "list_committed_offsets": {"offsets": {}}}.get(m["body"]["type"], {}))
"""
    assert checked(source, workload="kafka", nodes=1, rate=0).verdicts["progress"] == "ok"
