"""A client does not wait for a program that has crashed."""

from __future__ import annotations

from typing import Any

import quorate as q
from program_support import PYTHON, virtual

pytestmark = virtual
# A set that takes 50 ms for each request.
NODE = """
import json, sys, time
log = open("log", "a+b", buffering=0)
for line in sys.stdin:
    message = json.loads(line)
    request = message["body"]
    body = {"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}
    if request["type"] == "add":
        log.write(b"%d " % request["element"])
    if request["type"] == "read":
        body["value"] = [int(word) for word in open("log").read().split()]
    time.sleep(0.05)
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"""


def operations(plan: q.Plan, **options: Any) -> list[dict[str, Any]]:
    usual = {"nodes": 1, "workload": "g-set", "time_limit": 3, "rate": 20, "files": "private", "recovery": 0}
    with q.Cluster(q.Program([*PYTHON, "-c", NODE]), **usual | options) as c:
        c.apply(plan)
        c.load()
        c.check().assert_ok()
        return [dict(op) for op in c.history().operations]


def test_a_kill_ends_a_request_at_once_and_a_dead_node_refuses_the_next() -> None:
    found = operations(q.Plan().at(0.5, "crash", on="receive:add", for_=1))
    (broken,) = (op for op in found if op["outcome"] == "unknown")
    refused = [op for op in found if op["outcome"] == "failed"]
    assert broken["error_text"] == "connection broken: n0 crashed"
    assert len(refused) > 10 and {op["error_text"] for op in refused} == {"connection refused: n0 is down"}
    assert max(broken["waited_ns"], *(op["return_ns"] - op["invoke_ns"] for op in refused)) < 1e6
    assert sum(op["outcome"] == "ok" for op in found[found.index(refused[-1]) :]) > 10


def test_a_reply_that_was_sent_before_the_kill_arrives() -> None:
    found = operations(q.Plan().at(0.5, "crash", on="send:add_ok", for_=1))
    assert "unknown" not in {op["outcome"] for op in found}
