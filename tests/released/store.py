"""Stores data with this build, for opens.py in later ones: python store.py ARCHIVE.tar.xz

The archive's expected.json has what this build wrote or found in each part. The addresses of the play page
need Chromium and `make play`. Add each new stored format here and to opens.py.
"""

import json
import pickle
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
from pathlib import Path

import guests
import quorate as q
import since_070
from machines import Ledger, Shop
from opens import (
    HERE,
    LIVE,
    WITNESS,
    by_hand_running,
    lua_machine,
    new_file,
    owners,
    played,
    refused,
    rows_of,
    shards_of,
    suspicions,
    until,
)
from quorate.remote import node_command

LOGS = ("raft", "multi-paxos", "primary-backup", "chain-replication")
SEARCHES = {
    "paxos": {"proposals": ["a", "b"], "bug": "one-ballot-variable"},
    "2pc": {"proposals": ["t"], "crashes": 1, "eventually": "decided"},
}
ADDRESSES = (
    "protocol=raft&nodes=5&seed=7&touch=propose~2~~~~a%2eb%20%C3%A4@400.000000,"
    "crash~1@450.000000,write~1~~~~v@500.000000,"
    "cut~2~3@550.000000,restart~1@900.000000,read~2@950.000000,reconnect~2~3@1000.000000,add~6@1100.000000,"
    "promote~6@1400.000000,remove~3@1700.000000&at=2200.000000",
    "protocol=multi-paxos&nodes=3&seed=2&touch=write~1~~~~v@400.000000,pause~2@420.000000,wipe~3@500.000000,"
    "resume~2@700.000000,restart~3@800.000000,read~2~~~~stale@900.000000&at=1500.000000",
    "protocol=2pc&nodes=3&seed=1&touch=transact~1@5.000000,crash~1@10.000000&at=900.000000",
    "protocol=paxos&nodes=3&seed=3&bug=one-ballot-variable"
    "&touch=propose~1~~~~a@1.000000,propose~2~~~~b@2.000000&at=500.000000",
    "protocol=bully&nodes=4&seed=4&touch=crash~4@100.000000,elect~1@120.000000&at=900.000000",
    "protocol=versions&nodes=5&seed=5"
    "&touch=write~1~~~~a@10.000000,write~2~~~~b@10.000000,read~1@90.000000&at=300.000000",
)


def live(at, protocol):
    """Three nodes with a log and checkpoints, after 200 puts, an append and a crash."""
    with q.Cluster(
        protocol,
        nodes=3,
        seed=5,
        runtime="live",
        transport="tcp",
        disk="folder",
        data=str(at / f"data-{protocol}"),
    ) as c:
        kv = c.client()
        for i in range(200):
            kv.put(f"k{i % 20}", f"v{i}")
        kv.append("log", "a")
        kv.append("log", "b")
        c.crash(1)
        c.run(0.2)
        c.restart(1)
        kv.put("late", "yes", timeout=20)


def sharded(at, protocol):
    """Three shards on five nodes: slots have moved, a bank has made transfers, other nodes have taken over
    from n2, and n2 has returned. Some of it is in checkpoints, the rest in logs. The cluster ends amid
    transactions, which keep keys locked.
    """
    options = {"nodes": 5, "shards": 3, "replace_after": "1s", "snapshot_threshold": 40}
    keys = {"anna": "100", "ben": "100", "clara": "100"}
    with q.Cluster(protocol, **LIVE, **options, data=str(at / f"shards-{protocol}")) as c:
        c.wait_leader()
        kv = c.client()

        def place(key, shard):
            c.apply(q.Plan().at(0, "move", slot=key, to=shard))
            c.run(0.1)
            c.run_until("idle")

        def transfer(t):
            t["anna"], t["ben"], t["clara"] = (
                str(int(t["anna"]) - 5),
                str(int(t["ben"]) + 2),
                str(int(t["clara"]) + 3),
            )

        def work(turn):
            for i in range(60 * turn, 60 * turn + 60):
                keys[f"k{i % 20}"] = f"v{i}"
                kv.put(f"k{i % 20}", f"v{i}")
            for i, key in enumerate(("anna", "ben", "clara", f"k{turn}")):
                place(key, 1 + (i + turn) % 3)
            for _ in range(3):
                kv.transact(transfer)

        for key, value in keys.items():
            kv.put(key, value)
        work(0)
        first = [shard["nodes"] for shard in shards_of(c)]
        c.crash(2)
        c.run_until("replicated")
        work(1)
        c.restart(2)
        c.run_until("replicated on 2")
        work(2)
        with kv.transaction() as t:
            del t["k19"]
            t["born"] = "in a transaction"
        keys |= {"anna": "55", "ben": "118", "clara": "127", "k19": None, "born": "in a transaction"}
        assert dict(zip(keys, kv.get_many(list(keys)))) == keys and c.check().ok
        c.load(transactions="bank", keys=6, operations=100000, wait=False)
        c.run(1)
    with tempfile.TemporaryDirectory() as folder:  # a copy says what was durable
        copy = shutil.copytree(at / f"shards-{protocol}", Path(folder) / "copy")
        with q.Cluster(protocol, **LIVE, **options | {"replace_after": "1h"}, data=str(copy)) as c:
            c.wait_leader()
            c.run(2)
            shards = shards_of(c)
    assert [shard["nodes"] for shard in shards] != first, shards
    return {"protocol": protocol, "options": options, "keys": keys, "shards": shards}


def versioned(at):
    """Five nodes of the versioned store, with siblings, a key whose siblings were merged, and tombstones
    that have stayed.
    """
    options = {"nodes": 5, "peer_timeout": 5, "client_retry": 10, "collect": False}
    with q.Cluster("versions", **LIVE, **options, data=str(at / "versions")) as c:
        kv = c.client()
        for i in range(200):
            kv.put(f"k{i % 20}", f"v{i}", context=kv.get(f"k{i % 20}").context)
        for key in ("siblings", "merged", "half"):
            first = kv.put(key, "one")
            kv.put(key, "two")
        kv.put("siblings", "three")
        kv.put("merged", "both", context=kv.get("merged").context)
        kv.delete("half", context=first.context)
        for key in ("k0", "k1"):
            kv.delete(key)
        until(lambda: c.check().writes["differing"] == 0)
        found = {key: kv.get(key) for key in [*(f"k{i}" for i in range(20)), "siblings", "merged", "half"]}
        told = {
            "k0": (),
            "k2": ("v182",),
            "siblings": ("three", "two", "one"),
            "merged": ("both",),
            "half": ("two",),
        }
        assert {key: found[key].values for key in told} == told
        return {
            "options": options,
            "keys": {key: [list(one.values), one.context] for key, one in found.items()},
            "tombstones": c.check().writes["tombstones"],
            "held": [c.node(n)["keys"] for n in c.nodes],
        }


def grown(at, protocol):
    """n4 votes, n5 learns and n1 was removed; the first change is in a checkpoint, the others are in the
    log.
    """
    options = {"nodes": 3, "spares": 2, "snapshot_threshold": 50}
    keys = {}
    with q.Cluster(protocol, **LIVE, **options, data=str(at / f"grown-{protocol}")) as c:
        c.wait_leader()
        kv = c.client()
        c.promote(c.add())
        for i in range(130):
            if i == 120:
                c.remove(1)
                c.add()
            keys[f"k{i % 20}"] = f"v{i}"
            kv.put(f"k{i % 20}", f"v{i}")
        c.run(0.5)
        assert c.members == {2: "voter", 3: "voter", 4: "voter", 5: "learner"}
        return {"protocol": protocol, "options": options, "keys": keys, "members": c.members}


def own_machine(at):
    """A user's machine: thirty commands in a snapshot, and ten after it."""
    with q.Cluster("raft", nodes=3, **LIVE, machine=Ledger, data=str(at / "own-machine")) as c:
        client = c.client()
        for i in range(40):
            client.call(f"{'zyxwv'[i % 5]} {i}")
            if i == 29:
                c.run(0.5)
                c.checkpoint()
        return client.call("", read=True).decode()


def witnessed(at):
    """Two nodes of primary-backup and a witness, after a fail-over."""
    with q.Cluster("primary-backup", **WITNESS, **LIVE, data=str(at / "witness")) as c:
        kv = c.client()
        kv.put("a", "before")
        c.crash(old := c.wait_leader())
        kv.put("b", "after")
        c.restart(old)
        c.run(2)
    return {"a": "before", "b": "after"}


def apart(at):
    """The standalone nodes and a copy of them go on separately. Only its `lineage` tells the copy's n3 from
    the real one.
    """
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copytree(at / "hand", Path(folder) / "copy")
        for where, writes in ((copy, 30), (at / "hand", 10)):
            with by_hand_running(where / "cluster.toml") as r:
                for i in range(writes):
                    r.put("apart", f"{where.name} {i}")
                until(lambda: len({n.applied for n in r.status().nodes}) == 1)
        shutil.copytree(copy / "data" / "n3", at / "hand-copy-n3")
    assert len(list(at.glob("hand*/**/lineage"))) == 4


def explored(at):
    """Runs that a search has written: one that violates safety, one that never decides."""
    for protocol, search in SEARCHES.items():
        found = q.explore(protocol, jobs=1, **search)
        assert found.confirmed
        found.violations[0].save(at / f"explored-{protocol}.run.json")


def by_hand(at):
    """Three standalone nodes, and a backup of them."""
    folder = at / "hand"
    folder.mkdir()
    file = folder / "cluster.toml"
    free = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
    ports = [s.getsockname()[1] for s in free]
    for s in free:
        s.close()
    file.write_text(
        '[cluster]\nname = "stored"\ninsecure = true\n[options]\nsnapshot_threshold = 50\n'
        + "".join(f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{p}"\n' for i, p in enumerate(ports[:3], 1))
    )
    quorate = [sys.executable, "-m", "quorate"]
    running = []
    for i in (1, 2, 3):
        subprocess.run(node_command("format", file, i), check=True, capture_output=True)
        running.append(subprocess.Popen(node_command("run", file, i)))
    try:
        with q.connect(file) as r:
            r.wait_leader(20)
            for i in range(150):
                r.put(f"k{i % 20}", f"v{i}")
            r.append("log", "ab")
        subprocess.run(
            [*quorate, "backup", "--config", str(file), str(at / "hand.backup")],
            check=True,
            capture_output=True,
        )
    finally:
        for p in running:
            p.send_signal(signal.SIGTERM)
            p.wait(20)


def take_locks(kv, checkpoint):
    """Locks that are held, released and expired, with writes that were executed and fenced: before a
    checkpoint and after it.
    """
    held, ended, keys = {}, {}, {}
    for part in ("checkpoint", "log"):
        kept, released = (kv.lock(f"{name} in {part}", ttl=1_000_000) for name in ("held", "released"))
        expired = kv.lock(f"expired in {part}", ttl=0.05)
        kept.renew()
        assert released.release() and kv.lock(expired.name, ttl=1000).release()
        kv.put(part, "a", token=kept.token)
        kv.append(part, "b", token=kept.token)
        assert kv.cas(part, "ab", "abc", token=kept.token)
        refused(q.FencedError, lambda: kv.put(part, "fenced", token=expired.token), part)
        refused(q.FencedError, lambda: kv.delete(part, token=released.token), part)
        held[kept.name], keys[part] = kept.token, "abc"
        ended |= {lock.name: lock.token for lock in (released, expired)}
        if part == "checkpoint":
            short = kv.lock("short", ttl=3).keep()
            checkpoint()
    short.renew()
    return {"held": held, "ended": ended, "short": {"short": short.token}, "keys": keys}


def locked(at, protocol):
    with q.Cluster(protocol, nodes=3, **LIVE, data=str(at / f"locks-{protocol}")) as c:
        return {"protocol": protocol, "locks": take_locks(c.client(), lambda: (c.run(0.5), c.checkpoint()))}


def formatted(folder):
    file = new_file(folder)
    for i in (1, 2, 3):
        subprocess.run(node_command("format", file, i), check=True, capture_output=True)
    return file


def locked_by_hand(at):
    """Standalone nodes with locks, their backup, and a cluster that was restored from it, whose tokens have
    high bits.
    """
    with by_hand_running(formatted(at / "locks-hand")) as r:
        first = take_locks(r, lambda: None)
        r.backup(at / "locks.backup")
    q.restore(file := new_file(at / "locks-restored"), at / "locks.backup")
    with by_hand_running(file) as r:
        second = take_locks(r, lambda: None)
    assert min(second["held"].values()) > 1 << 32
    return {"first": first, "second": second}


def shop(client, model, numbers):
    """Sends orders, and returns the answer of a machine that was never saved."""
    for i in numbers:
        client.call(command := f"{'zyxwv'[i % 5]}{i} {i}")
        model.apply(0, command.encode())
    assert client.call("", read=True).decode() == model.query(b"")
    return model.query(b"")


def exact_machine(at):
    """Thirty commands in a snapshot of format 2, and ten after it."""
    with q.Cluster("raft", nodes=3, **LIVE, machine=Shop, data=str(at / "exact-machine")) as c:
        shop(c.client(), model := Shop(), range(30))
        c.run(0.5)
        c.checkpoint()
        return shop(c.client(), model, range(30, 40))


def served(at):
    """The same by hand: a backup of version 1, a migration to version 2, and a skipped command in the log."""
    with by_hand_running(file := formatted(at / "served"), "Shop") as r:
        backup = shop(r.client(), model := Shop(), range(30))
        r.backup(at / "served.backup")
    with by_hand_running(file, "SecondShop") as r:
        client, model.migrated = r.client(), [(1, 30)]
        until(lambda: client.call("", read=True).decode() == model.query(b""))
        shop(client, model, range(30, 35))
        refused(q.ScriptError, lambda: client.call("skipped nonsense"), "a command that fails")
        return {"backup": backup, "answer": shop(client, model, range(35, 40))}


def adopted(at):
    """A folder of 0.4.0 that this build has opened and written to: its records were completed, its
    snapshots have format 1.
    """
    with tempfile.TemporaryDirectory() as folder, tarfile.open(HERE / "stored/0.4.0.tar.xz") as tar:
        tar.extractall(folder, [one for one in tar if one.name.startswith("own-machine")])
        shutil.copytree(Path(folder) / "own-machine", at / "adopted")
    with q.Cluster("raft", nodes=3, **LIVE, machine=Ledger, data=str(at / "adopted")) as c:
        c.client().call("a 1")
        return c.client().call("", read=True).decode()


def wide(at):
    """A versioned store of more than ten nodes, which has another dialect since 0.5.0."""
    options = {
        "nodes": 11,
        "copies": 1,
        "read_quorum": 1,
        "write_quorum": 1,
        "peer_timeout": 5,
        "client_retry": 10,
    }
    with q.Cluster("versions", **LIVE | {"transport": "inproc"}, **options, data=str(at / "wide")) as c:
        kv = c.client()
        for i in range(100):
            kv.put(f"k{i}", f"v{i}")
    return {"options": options, "keys": {f"k{i}": [f"v{i}"] for i in range(100)}}


def first_violation(protocol, **options):
    campaigns = (q.campaign(protocol, range(seed, seed + 1), jobs=1, **options) for seed in range(1, 1001))
    return next((one for campaign in campaigns for one in campaign.violations), None)


def since_050(at):
    for name, bug, options in (
        ("locks", "lock-expiry-ignores-renewal", {"workload": {"ttl": "150ms"}}),
        ("waits", "wait-misses-delete", {"workload": {"waiters": 2}}),
        (
            "shop",
            "vote-before-sync",
            {"machine": Shop, "workload": {"commands": ["{key} {number}"], "think": "50ms"}},
        ),
    ):
        first_violation("raft", bug=bug, **options).save(file := at / f"{name}.run.json")
        file.write_text(file.read_text().replace(f"{HERE}/", ""))
    plan = (
        q.Plan()
        .at(0, "postpone", on="send:vote_reply", release="start")
        .at(0.5, "lose", on="send:append", count=2)
    )
    plan.save(at / "plan-of-kinds.json")
    return {
        "locks": {f"locks-{p}": locked(at, p) for p in LOGS[:2]},
        "locks-hand": locked_by_hand(at),
        "exact-machine": exact_machine(at),
        "lua-machine": lua_machine(at / "lua-machine", "store"),
        "served": served(at),
        "adopted": adopted(at),
        "wide": wide(at),
        "plan-of-kinds": json.loads(plan.to_json()),
    }


def detectors(at):
    """The kinds that take heartbeats and can be saved, after fifty heartbeats a second apart."""
    found = {}
    for kind in set(q.detector_kinds()) - {"mixture", "threshold"}:
        detector = q.Detector(kind)
        for second in range(50):
            detector.observe(second)
        (at / f"{kind}.detector").write_bytes(detector.save())
        found[kind] = suspicions(detector)
    return found


def rings(at):
    """Pickled rings, and where they place keys."""
    made = {"HashRing": q.HashRing(["db1", "db2", "db3"]), "xxh3": q.HashRing(["alpha"], dialect="xxh3")}
    made["xxh3"].add("beta")
    for name, ring in made.items():
        (at / f"{name}.ring").write_bytes(pickle.dumps(ring))
    return {name: owners(ring) for name, ring in made.items()}


def pickles(at):
    """Objects that users save or send to workers."""
    with q.Cluster("raft", nodes=3, seed=1, detector="phi") as c:
        made = [c.propose("x = 1"), c.load(clients=2, operations=10), c.status(), c.diagnose(), c.check()]
        made += [c.history().check(), next(iter(c.trace)), c.log(1)]
    made += [q.Plan().at(1, "crash", node=2), q.Workload(), q.Topology({"home": [1, 2, 3]})]
    made += [q.quorum("majority", 3), q.HashRing(["a", "b"]).balance(), q.nfd_quality(1, 1, 0.01, 0.02)]
    made += [
        q.RepairRequest(1, "dead", False, False, "silent"),
        q.Siblings(("a",), ""),
        q.Twice(True, ("0", "0")),
    ]
    made += [q.Violation(1, ("agreement",), 0.5, {}), q.NoLeaderError("no leader")]
    for one in made:
        (at / f"{type(one).__name__}.pickle").write_bytes(pickle.dumps(one))


def ownerless(info):
    info.uid, info.gid, info.uname, info.gname = 0, 0, "", ""
    return info


def main(archive):
    with tempfile.TemporaryDirectory() as folder:
        at = Path(folder)
        for protocol in LOGS:
            live(at, protocol)
        expected = {
            "version": q.version(),
            "shards": {f"shards-{p}": sharded(at, p) for p in LOGS[:2]},
            "versions": versioned(at),
            "grown": {f"grown-{p}": grown(at, p) for p in LOGS[:2]},
        }
        expected |= {"own-machine": own_machine(at), "witness": witnessed(at)} | since_050(at)
        expected["since-0.7"] = since_070.store(at)
        expected["detectors"] = detectors(at)
        expected["rings"] = rings(at)
        guests.store(at)
        pickles(at)
        by_hand(at)
        apart(at)
        explored(at)
        with q.Cluster("raft", nodes=3, seed=5, runtime="live", capture=str(at / "capture")) as c:
            c.wait_leader()
            kv = c.client()
            for i in range(20):
                kv.put("k", f"v{i}")
                kv.get("k")
            c.history().save(at / "history.edn")
            c.history().save(at / "history.json")
        for name in ("history.edn", "history.json"):
            expected[name] = q.History.load(at / name).operations
            assert [one.get("result") for one in expected[name][1::2]] == [f"v{i}" for i in range(20)]
        runs = {p["name"]: [b["name"] for b in q.bugs(p["name"])][:1] for p in q.protocols()}
        for protocol, bugs in runs.items():
            for bug in bugs:
                if found := first_violation(protocol, bug=bug):
                    found.save(at / f"{protocol}.run.json")
        plan = q.Plan().at(0.2, "crash", node="leader", for_=0.3).during(0.6, 0.8, "loss", probability=0.2)
        plan = plan.every(0.5, "crash", node="random")
        plan.save(at / "plan.json")
        expected["plan"] = json.loads(plan.to_json())
        expected["sweep"] = rows_of(at / "sweep.jsonl")
        expected["addresses"] = {
            f"#{one}&hash={run['hash'][:8]}": run for one, run in zip(ADDRESSES, list(played(ADDRESSES)))
        }
        for address, run in expected["addresses"].items():
            assert not run["says"] and f"touch={run['touches']}&" in address, (address, run)
        (at / "expected.json").write_text(json.dumps(expected, indent=1, sort_keys=True))
        with tarfile.open(archive, "w:xz", preset=9) as tar:
            for path in sorted(at.iterdir()):
                tar.add(path, path.name, filter=ownerless)


if __name__ == "__main__":
    started = time.time()
    main(sys.argv[1])
    print(f"stored in {time.time() - started:.0f} s")
