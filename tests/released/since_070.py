"""Stored since 0.7.0: bound keys, prefix deletes, transactions, and files of a protocol with settings."""

import json
import subprocess
import sys

import quorate as q

LIVE = {"nodes": 3, "seed": 5, "runtime": "live", "transport": "tcp", "disk": "folder", "timeout": 60}
PROTOCOL = """import quorate as q

SETTINGS = {"forgets": False}


class Chief(q.Node):
    def on_start(self):
        self.chosen = None if SETTINGS["forgets"] else self.stored

    def on_propose(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, leader=1)
        self.on_message(self.id, value)
        self.send_all(self.chosen)
        self.reply(ticket, self.chosen)

    def on_message(self, sender, value):
        if self.chosen is None:
            self.chosen = value
            self.persist(value)
            self.decide(1, value)
"""
SWEEP = """q.sweep(chief.Chief, over={"nodes": [3, 5]}, seeds=3, measure=["messages"], time=1,
    workload={"operations": 3}, jobs=1, save="sweep.jsonl")"""
SAVE = f"""chief.SETTINGS["forgets"] = True
q.campaign(chief.Chief, 200, jobs=1, fail_fast=True).violations[0].save("chief.run.json")
chief.SETTINGS["forgets"] = False
{SWEEP}"""
OPEN = f"""rows = {SWEEP}["messages"].tolist()
with q.replay("chief.run.json") as c:
    print(json.dumps({{"rows": rows, "verdict": c.check().verdict}}))"""


def python(folder, code):
    command = [sys.executable, "-B", "-c", "import json, chief, quorate as q\n" + code]
    return subprocess.run(command, cwd=folder, check=True, stdout=subprocess.PIPE, text=True).stdout


def coordinate(kv, part):
    lock = kv.lock(part, ttl=1_000_000)
    kv.put(f"{part}/bound", "here", lock=lock)
    for key in ("old/a", "old/b", "job"):
        kv.put(f"{part}/{key}", key)
    kv.delete(prefix=f"{part}/old/")

    def move(t):
        t[f"{part}/done"] = t[f"{part}/job"]
        del t[f"{part}/job"]

    kv.transact(move)


def keys(folder, protocol):
    with q.Cluster(protocol, **LIVE, data=str(folder)) as c:
        kv = c.client()
        return {
            f"{part}/{key}": kv.get(f"{part}/{key}")
            for part in ("checkpoint", "log")
            for key in ("bound", "old/a", "job", "done")
        }


def found(at):
    """What this build finds in the archive's folder."""
    stores = {protocol: keys(at / f"bound-{protocol}", protocol) for protocol in ("raft", "multi-paxos")}
    return stores | {"custom": json.loads(python(at / "custom", OPEN))}


def store(at):
    for protocol in ("raft", "multi-paxos"):
        with q.Cluster(protocol, **LIVE, data=str(at / f"bound-{protocol}")) as c:
            coordinate(kv := c.client(), "checkpoint")
            c.run(0.5)
            c.checkpoint()
            coordinate(kv, "log")
    (at / "custom").mkdir()
    (at / "custom" / "chief.py").write_text(PROTOCOL)
    python(at / "custom", SAVE)
    stored = found(at)
    assert (
        stored["custom"]["verdict"] == "violated"
        and list(stored["raft"].values()) == ["here", None, None, "job"] * 2
    )
    return stored
