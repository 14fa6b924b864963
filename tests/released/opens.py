"""What a release has stored opens completely in this build: python opens.py stored/VERSION.tar.xz

Clusters and standalone nodes open their directories, backups are restored, and runs, captures, plans,
histories and sweeps are read. Since 0.3.0, an archive's expected.json says what must be found. A run
may take other steps in a later release, so its settings, faults and verdict are compared, and not its hash.
The addresses of the play page need Chromium and `make play`. Without them the script checks all else, and
exits with 77.
"""

import contextlib
import json
import math
import os
import pickle
import re
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import warnings
from pathlib import Path

import guests
import quorate as q
import since_070
from quorate.remote import node_command

HERE = Path(__file__).resolve().parent
QUORATE = [sys.executable, "-m", "quorate"]
LIVE = {"seed": 5, "runtime": "live", "transport": "tcp", "disk": "folder", "timeout": 60}
WITNESS = {"nodes": 2, "witnesses": 1}
ACCOUNTS = [f"account{i}of6" for i in range(1, 7)]  # of the workload "bank"; one that is absent has 100


def text(value):
    return value.decode() if isinstance(value, bytes) else value


def same(found, expected, what):
    found = json.loads(json.dumps(found))
    if isinstance(found, dict) and isinstance(expected, dict):
        for key in expected:  # a later release may add fields
            same(found.get(key, "nothing"), expected[key], f"{what}, {key}")
    elif isinstance(found, list) and isinstance(expected, list) and len(found) == len(expected):
        for i, pair in enumerate(zip(found, expected)):
            same(*pair, f"{what}, {i}")
    else:
        assert found == expected, f"{what}: found {found!r:.200}, stored {expected!r:.200}"


def until(condition, seconds=60):
    end = time.monotonic() + seconds
    while not (found := condition()):
        assert time.monotonic() < end, f"not within {seconds} s"
        time.sleep(0.05)
    return found


def holds(kv, last, late=True):
    """k0..k19 have the last 20 of `last` puts."""
    wrong = [
        i
        for i in range(20)
        if text(kv.get(f"k{i}")) != f"v{last - 20 + i - last % 20 + (20 if i < last % 20 else 0)}"
    ]
    assert not wrong, f"lost: k{wrong}"
    assert text(kv.get("log")) == "ab"
    if late:
        assert text(kv.get("late")) == "yes"


def undamaged(folder):
    """A node that cannot read its files puts them aside and asks its peers, so that the keys alone would
    not show it.
    """
    assert not (aside := [str(p.relative_to(folder.parent)) for p in folder.rglob("damaged*")]), (
        f"put aside: {aside}"
    )


def from_checkpoints(c, what):
    """A node whose log is still whole skips a checkpoint that it cannot read, and puts nothing aside."""
    same(
        [n.node for n in c.status().nodes if not n.up or n.first <= 1],
        [],
        f"{what}, nodes without their checkpoint",
    )


# ---- live clusters ----


def live(folder, protocol):
    with q.Cluster(protocol, nodes=3, **LIVE, data=str(folder)) as c:
        c.wait_leader()
        holds(c.client(), 200)
    undamaged(folder)


def shards_of(c):
    return [
        {name: shard[name] for name in ("nodes", "learners", "slots", "keys", "bytes", "locked", "open")}
        for shard in c.balance().shards
    ]


def places(shards):
    """Without what changes when open transactions end, which a cluster may do by itself."""
    return [{name: shard[name] for name in ("nodes", "learners", "slots")} for shard in shards]


def settled(c, found, expected, what):
    """Nodes show what they have applied, and that takes a moment after their start."""
    with contextlib.suppress(AssertionError):
        until(lambda: c.run(0.05) or json.loads(json.dumps(found())) == expected, 15)
    same(found(), expected, what)


def sharded(folder, protocol, options, keys, shards):
    with q.Cluster(protocol, **LIVE, **options | {"replace_after": "1h"}, data=str(folder)) as c:
        c.wait_leader()
        settled(c, lambda: places(shards_of(c)), places(shards), folder.name)
        kv = c.client()
        same({key: kv.get(key) for key in keys}, keys, folder.name)
        total = sum(
            int((value or "100").split()[0]) for value in kv.get_many(ACCOUNTS)
        )  # ends the open transactions
        same(total, 600, f"{folder.name}, the bank's total")
        same(kv.get_many(list(keys)), list(keys.values()), folder.name)
    undamaged(folder)


def versioned(folder, options, keys, tombstones, held):
    with q.Cluster("versions", **LIVE, **options, anti_entropy=0, read_repair=False, data=str(folder)) as c:
        held = [int(count) for count in held]
        settled(c, lambda: [c.node(n)["keys"] for n in c.nodes], held, "versions, keys of each node")
        kv = c.client()
        same({key: [(one := kv.get(key)).values, one.context] for key in keys}, keys, "versions")
        same(c.check().writes, {"tombstones": tombstones, "differing": 0}, "versions")
        same(
            kv.put("siblings", "four", context=keys["siblings"][1]).values,
            ["four"],
            "versions, a context that was kept",
        )
    undamaged(folder)


def grown(folder, protocol, options, keys, members):
    with q.Cluster(protocol, **LIVE, **options, data=str(folder)) as c:
        c.wait_leader()
        kv = c.client()
        same({key: kv.get(key) for key in keys}, keys, folder.name)
        same(
            sorted((str(node), role) for node, role in c.members.items()),
            [*map(list, sorted(members.items()))],
            folder.name,
        )
        c.crash(2)  # n3 and n4 are a majority of the new voters, but not of the first
        kv.put("late", "yes")
    undamaged(folder)


def own_machine(folder, answer):
    from machines import Ledger

    with q.Cluster("raft", nodes=3, **LIVE, machine=Ledger, data=str(folder)) as c:
        same(c.client().call("", read=True).decode(), answer, folder.name)
        from_checkpoints(c, folder.name)
    undamaged(folder)


def witnessed(folder, keys):
    with q.Cluster("primary-backup", **WITNESS, **LIVE, data=str(folder)) as c:
        kv = c.client()
        same({key: kv.get(key) for key in keys}, keys, folder.name)
    undamaged(folder)


def refused(error, call, what):
    try:
        call()
    except error as raised:
        return str(raised)
    raise AssertionError(f"{what}: not refused")


def has_locks(kv, what, held, ended, short, keys, restored=False):
    """`held` are still held, with their tokens, and `short` expires. After a restore all are free. Tokens
    only grow.
    """
    same({key: kv.get(key, timeout=60) for key in keys}, keys, what)
    highest = max((held | ended | short).values())
    for name, token in ({} if restored else held).items():
        refused(q.WaitTimeout, lambda: kv.lock(name, timeout=0), f"{what}, the lock {name}")
        kv.put("late", name, token=token)
    for name, token in (ended | held if restored else ended).items():
        refused(q.FencedError, lambda: kv.put("late", name, token=token), f"{what}, the token of {name}")
        assert kv.lock(name, timeout=0).token > highest, f"{what}: tokens went back"
    for name in short:
        assert kv.lock(name, timeout=60).token > highest, f"{what}: tokens went back"


def locked(folder, protocol, locks):
    with q.Cluster(protocol, nodes=3, **LIVE, data=str(folder)) as c:
        has_locks(c.client(), folder.name, **locks)
        from_checkpoints(c, folder.name)
    undamaged(folder)


def exact_machine(folder, answer):
    from machines import Shop

    with q.Cluster("raft", nodes=3, **LIVE, machine=Shop, data=str(folder)) as c:
        same(c.client().call("", read=True).decode(), answer, folder.name)
        from_checkpoints(c, folder.name)
    undamaged(folder)


def lua_machine(folder, *words):
    done = subprocess.run(
        [*QUORATE, "run", HERE / "machine.lua", folder, *words], capture_output=True, text=True
    )
    assert done.returncode == 0, f"{folder.name}: {done.stderr}"
    undamaged(folder)
    return done.stdout.strip()


def recorded(at):
    """What only `made-with` and `added` know. Each is tried on a copy, before any start could write them
    again.
    """
    from machines import Ledger

    def copy(name):
        return Path(shutil.copytree(at / name, Path(tempfile.mkdtemp(dir=at)) / name))

    def start(folder, protocol, **options):
        return lambda: q.Cluster(protocol, nodes=3, **LIVE, **options, data=str(folder)).close()

    assert "mode" in refused(
        q.QuorateError, start(copy("data-primary-backup"), "primary-backup", mode="async"), "another mode"
    )
    assert "Shop" in refused(
        q.QuorateError, start(copy("exact-machine"), "raft", machine=Ledger), "another machine"
    )
    shutil.rmtree((mixed := copy("data-raft")) / "n3")
    shutil.copytree(at / "locks-raft" / "n3", mixed / "n3")
    refused(q.ForeignError, start(mixed, "raft"), "a node of another cluster")
    shutil.rmtree((lacking := copy("grown-raft")) / "n5")
    assert "spares" in refused(
        q.QuorateError, start(lacking, "raft", spares=1), "fewer spares than were added"
    )


def wide(folder, options, keys):
    """Each key has one copy, so it is found only if it is placed as before."""
    with q.Cluster("versions", **LIVE | {"transport": "inproc"}, **options, data=str(folder)) as c:
        kv = c.client()
        same({key: kv.get(key).values for key in keys}, keys, folder.name)
    undamaged(folder)


# ---- standalone nodes ----


@contextlib.contextmanager
def by_hand_running(file, machine=None):
    """The three nodes of that file, on free ports, and a connection to them. `machine` is a name in
    machines.py.
    """
    free = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
    new = iter([s.getsockname()[1] for s in free])
    for s in free:
        s.close()
    file.write_text(re.sub(r":\d+\"", lambda _: f':{next(new)}"', file.read_text()))
    serve = "import sys, quorate, machines\n"
    serve += f"quorate.serve(sys.argv[1], int(sys.argv[2]), machine=machines.{machine})"
    commands = [
        [sys.executable, "-Bc", serve, file, str(i)] if machine else node_command("run", file, i)
        for i in (1, 2, 3)
    ]
    running = [subprocess.Popen(command, cwd=HERE, stderr=subprocess.DEVNULL) for command in commands]
    try:
        with q.connect(file) as r:
            r.wait_leader(60)
            yield r
    finally:
        for p in running:
            p.send_signal(signal.SIGTERM)
        for p in running:
            p.wait(20)


def by_hand(at):
    file = at / "hand" / "cluster.toml"
    if (
        at / "hand-copy-n3"
    ).exists():  # `rebuild` runs no node, so it knows the copy from the files `lineage` alone
        (at / "rebuilt").mkdir()
        (new := at / "rebuilt" / "cluster.toml").write_text(file.read_text().replace('"stored"', '"rebuilt"'))
        folders = [at / "hand" / "data" / "n1", at / "hand-copy-n3"]
        done = subprocess.run(
            [*QUORATE, "rebuild", "--config", new, *folders, "--yes"], capture_output=True, text=True
        )
        assert done.returncode == 2 and "differs since entry" in done.stderr, (
            f"lineage: {done.stdout}{done.stderr}"
        )
    with by_hand_running(file) as r:
        holds(r, 150, late=False)
        if (at / "hand-copy-n3").exists():
            same(r.get("apart"), "hand 9", "by hand")
        until(lambda: all(n.up for n in r.status().nodes))
    undamaged(at / "hand")
    (at / "restored").mkdir()
    (new := at / "restored" / "cluster.toml").write_text(file.read_text().replace('"stored"', '"restored"'))
    q.restore(new, at / "hand.backup")
    with by_hand_running(new) as r:
        holds(r, 150, late=False)


def new_file(folder):
    """A cluster file in a new folder, with that folder's name. `by_hand_running` chooses the ports."""
    folder.mkdir()
    nodes = "".join(f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{7000 + i}"\n' for i in (1, 2, 3))
    (file := folder / "cluster.toml").write_text(
        f'[cluster]\nname = "{folder.name}"\ninsecure = true\ntimeout = "60s"\n{nodes}'
    )
    return file


def locked_by_hand(at, first, second):
    for name, locks in (("locks-hand", first), ("locks-restored", second)):
        with by_hand_running(at / name / "cluster.toml") as r:
            has_locks(r, name, **locks)
            until(lambda: all(n.up for n in r.status().nodes))
        undamaged(at / name)
    q.restore(file := new_file(at / "locks-again"), at / "locks.backup")
    with by_hand_running(file) as r:
        has_locks(r, "locks.backup", **first, restored=True)


def served(at, answer, backup):
    with by_hand_running(at / "served" / "cluster.toml", "SecondShop") as r:
        same(r.client().call("", read=True).decode(), answer, "served")
        until(lambda: all(n.up for n in r.status().nodes))
    undamaged(at / "served")
    q.restore(file := new_file(at / "served-again"), at / "served.backup")
    with by_hand_running(file, "Shop") as r:
        same(r.client().call("", read=True).decode(), backup, "served.backup")


def since_050(at, expected):
    recorded(at)
    for name, stored in expected["locks"].items():
        locked(at / name, **stored)
    exact_machine(at / "exact-machine", expected["exact-machine"])
    same(lua_machine(at / "lua-machine"), expected["lua-machine"], "lua-machine")
    own_machine(at / "adopted", expected["adopted"])
    wide(at / "wide", **expected["wide"])
    locked_by_hand(at, **expected["locks-hand"])
    served(at, **expected["served"])
    same(
        json.loads(q.Plan.load(at / "plan-of-kinds.json").to_json()),
        expected["plan-of-kinds"],
        "plan-of-kinds.json",
    )


# ---- runs, addresses, sweeps, histories ----


def quantity(word):
    """A number or a duration may be written in several ways."""
    if found := re.fullmatch(r"([\d.]+)(ns|us|ms|s)?", word):
        return f"{float(found[1]) * {'ns': 1e-9, 'us': 1e-6, 'ms': 1e-3}.get(found[2], 1):.12g}"
    return word


def has_settings(c, saved, what):
    found = {name: quantity(value) for name, value in c.status().options.items()}
    same(found, {name: quantity(value) for name, value in saved.items() if name != "revision"}, what)


def has_faults(c, directives, from_zero, what):
    """The plan is read whole, and its link faults begin at their times. A program's plan begins later."""
    same(json.loads(q.Plan(directives).to_json())["directives"], directives, what)
    began = {(row["fault"], round(row["start"], 6)) for row in c.faults()}
    for one in directives:
        plain = one["do"] in ("loss", "delay", "reorder", "duplicate", "corrupt") and "on" not in one
        if plain and from_zero and one.get("at", math.inf) < c.now:
            assert (one["do"], round(one["at"], 6)) in began, f"{what}: {one} did not happen"


def replayed(run):
    """Whether a violation of its file occurs again. If none does, the run must not pass."""
    from machines import Shop

    saved = json.loads(run.read_text())
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Quorate .* saved this run, and it runs differently")
        c = q.replay(run, **({"machine": Shop} if run.name == "shop.run.json" else {}))
    with c:
        has_settings(c, saved["options"], run.name)
        has_faults(c, saved["plan"]["directives"], "program" not in saved, run.name)
        result = c.check()
    fails = any(p.name in saved["violated"] for p in result.violations)
    assert fails or (not result.ok and "not-reproduced" in [one.kind for one in result.caveats]), run.name
    return fails


def played(addresses):
    """What the play page shows for each address: hash, events, the touches that it has kept, and its
    complaints.
    """
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        q.play().save(page := Path(folder) / "play.html")
        (theirs_in, ours_out), (ours_in, theirs_out) = os.pipe(), os.pipe()
        words = [
            shutil.which("chromium"),
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--remote-debugging-pipe",
            "--disable-background-networking",
            f"--user-data-dir={folder}/profile",
        ]
        browser = subprocess.Popen(
            ["bash", "-c", f'exec "$0" "$@" 3<&{theirs_in} 4>&{theirs_out}', *words],
            pass_fds=(theirs_in, theirs_out),
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        os.close(theirs_in)
        os.close(theirs_out)
        numbers = iter(range(1, 1 << 30))

        def call(method, attached=None, **params):
            number = next(numbers)
            to = {"sessionId": attached} if attached else {}
            os.write(
                ours_out,
                json.dumps({"id": number, "method": method, "params": params, **to}).encode() + b"\0",
            )
            while True:
                answer = json.loads(
                    b"".join(iter(lambda: answers.read(1) or sys.exit("the browser has ended"), b"\0"))
                )
                if answer.get("id") == number:
                    return answer.get("result", {})

        def shown(attached):
            script = "document.documentElement.dataset.ready && [document.body.innerText, location.hash]"
            words, address = call("Runtime.evaluate", attached, expression=script, returnByValue=True).get(
                "result", {}
            ).get("value") or ("", "")
            trace = re.search(r"trace ([0-9a-f]{16}), ([\d,]+) events", words)
            return trace and {
                "hash": trace[1],
                "events": trace[2],
                "touches": re.search(r"touch=([^&]*)|$", address)[1],
                "says": re.findall(r"does not understand.*|another version of Quorate", words),
            }

        try:
            with open(ours_in, "rb") as answers:
                for address in addresses:
                    tab = call("Target.createTarget", url=f"{page.as_uri()}#{address.lstrip('#')}")[
                        "targetId"
                    ]
                    attached = call("Target.attachToTarget", targetId=tab, flatten=True)["sessionId"]
                    yield until(lambda: shown(attached), 120)
                    call("Target.closeTarget", targetId=tab)
        finally:
            os.close(ours_out)
            browser.terminate()
            browser.wait(20)


def can_play():
    with contextlib.suppress(q.UnsupportedError):
        return q.play() and shutil.which("chromium")


def suspicions(detector):
    return [detector.suspected(time) for time in (49.5, 1000)]


def owners(ring):
    return [ring.lookup(f"k{i}") for i in range(100)]


def rows_of(file):
    return q.sweep("raft", over={"delay": ["1ms", "5ms"]}, seeds=5, save=file)["leaderless"].tolist()


def capture(folder):
    done = subprocess.run([*QUORATE, "replay", str(folder)], capture_output=True, text=True)
    assert done.returncode == 0 or (done.returncode == 3 and "captured by Quorate" in done.stdout), (
        done.stdout + done.stderr
    )


def runs(at):
    """Returns the names of the runs that have lost their violation."""
    files = sorted(at.glob("*run.json"))
    lost = [file.name for file in files if not replayed(file)]
    assert 3 * len(lost) <= len(files), f"most runs should still fail, but these do not: {lost}"
    return lost


def sweep(file, rows):
    before = file.read_bytes()
    loaded = q.SweepResult.load(file)["leaderless"].tolist()
    same(loaded, rows or loaded, file.name)
    same(rows_of(file), loaded, file.name)
    assert file.read_bytes() == before, f"{file.name} was changed"


def addresses(stored):
    for (address, run), found in zip(stored.items(), list(played(stored))):
        same(found["touches"], run["touches"], address)
        same(found["says"], [] if found["hash"] == run["hash"] else ["another version of Quorate"], address)


def opens(archive):
    """Returns whether nothing had to be left out."""
    with tempfile.TemporaryDirectory() as folder:
        with tarfile.open(archive) as tar:
            tar.extractall(folder)
        at = Path(folder)
        for file in at.glob("*/cluster.toml"):  # the changelog's step for TCP without keys
            if "insecure" not in (text := file.read_text()):
                file.write_text(text.replace("[cluster]", "[cluster]\ninsecure = true"))
        expected = json.loads((at / "expected.json").read_text()) if (at / "expected.json").exists() else {}
        if "locks" in expected:
            since_050(at, expected)
        for file in at.glob("*.pickle"):
            assert type(loaded := pickle.loads(file.read_bytes())).__name__ == file.stem and str(loaded), (
                file.name
            )
        for file in at.glob("*.detector"):
            same(suspicions(q.Detector.load(file.read_bytes())), expected["detectors"][file.stem], file.name)
        for file in at.glob("*.ring"):
            same(owners(pickle.loads(file.read_bytes())), expected["rings"][file.stem], file.name)
        guests.unpack(at)
        if "since-0.7" in expected:
            expected["since-0.7"]["custom"].pop("hash", None)
            same(since_070.found(at), expected["since-0.7"], "since 0.7")
        for data in sorted(at.glob("data*")):
            live(data, data.name.partition("-")[2] or "raft")
        for name, stored in expected.get("shards", {}).items():
            sharded(at / name, **stored)
        for name, stored in expected.get("grown", {}).items():
            grown(at / name, **stored)
        if "versions" in expected:
            versioned(at / "versions", **expected["versions"])
        if "own-machine" in expected:
            own_machine(at / "own-machine", expected["own-machine"])
            witnessed(at / "witness", expected["witness"])
        if (at / "hand").exists():
            by_hand(at)
        capture(at / "capture")
        if lost := runs(at):
            assert expected.get("version") != q.version(), f"not reproduced in the same release: {lost}"
            print(f"{archive.name}: these runs no longer fail, and say so: {', '.join(lost)}")
        if (at / "sweep.jsonl").exists():
            sweep(at / "sweep.jsonl", expected.get("sweep"))
        if "addresses" in expected and can_play():
            addresses(expected["addresses"])
        for name in ("history.edn", "history.json"):
            checked = subprocess.run(
                [*QUORATE, "check", str(at / name), "--model", "kv", "--json"], capture_output=True, text=True
            )
            assert json.loads(checked.stdout)["verdict"] == "ok", name
            if expected:
                same(q.History.load(at / name).operations, expected[name], name)
        plan = q.Plan.load(at / "plan.json")
        if expected:
            same(json.loads(plan.to_json()), expected["plan"], "plan.json")
        with q.Cluster("raft", nodes=5, seed=1) as c:
            c.apply(plan)
            c.run(2)
        return "addresses" not in expected or bool(can_play())


if __name__ == "__main__":
    if not opens(Path(sys.argv[1])):
        print("skipped: the addresses of the play page need Chromium and `make play`")
        sys.exit(77)
