"""The laws. Each takes a script and its plain run, and raises BrokenLawError."""

import contextlib
import io
import pickle
import random
from dataclasses import replace

import quorate as q
from clicker import Clicker

from . import own_code
from .model import READS, WRITES, Possible
from .script import Call
from .variants import Awaiting, Looking, Sliced, in_lua, printed_by_lua
from .world import LOGS, STORES, World, need, same

LAWS = {}
FAULTS = {verb["method"] for verb in q.verbs()}
BY_HAND, BY_CHANCE = {"hold", "deliver", "expire"}, {"loss", "duplicate", "reorder", "corrupt"}
FORK, ROLLBACK = Call.parse("saved = c.fork()"), Call.parse("back = c.rollback(saved)")


def law(function):
    LAWS[function.__name__] = function
    return function


def with_rows(script, world):
    calls = {call.name: call for call in script.calls}
    return [(calls[row.name], row) for row in world.log]


def is_within_model(script, plain):
    return not plain.c.check().assumption and not script.mentions("wiped", "damaged", "memory")


# --- Two ways to do the same ---


@law
def recording_decides_nothing(script, plain):
    """Except that checkers give the reports and roles of atomic commit, and compare versions."""
    checks = script.protocol in ("2pc", "3pc", "versions")
    quiet = World(script.cluster.given(record="none", check=checks)).run(script.calls)
    same(*([row._replace(result=None) for row in world.log] for world in (plain, quiet)))


@law
def looking_changes_nothing(script, plain):
    same(plain.report, Looking(script.cluster).run(script.calls).report)


@law
def slices_decide_nothing(script, plain):
    same(plain.report, Sliced(script.cluster).run(script.calls).report)


@law
def two_runs_equal_one(script, plain):
    world = World(script.cluster)
    for call in script.calls:
        if call.method == "run":
            call = replace(call, args=(f"{call.args[0]} / 2",))
            world.c.run(0.0)
            world.execute(call)
        world.do(call)
    same(plain.report, world.report)


@law
def a_refused_call_changes_nothing(script, plain):
    """Unless it has run the cluster until a node refused it."""
    times = [0.0, *(row.now for row in plain.log)]
    at_once = {row.name for row, before in zip(plain.log, times, strict=False) if row.now == before}
    refused = {name for name in at_once if isinstance(plain.errors.get(name), q.UsageError | q.ParseError)}
    if refused:
        without = World(script.cluster).run(call for call in script.calls if call.name not in refused)
        rows = [row for row in plain.log if row.name not in refused]
        same(plain.report | {"results": rows}, without.report)


@law
def a_plan_equals_its_calls(script, plain):
    def planned(call):
        if call.method in FAULTS and call.named.keys() & {"at", "every"} and call.name not in plain.errors:
            return Call(call.name, "c", "apply", (replace(call, target="q.Plan()").source,), {})
        return call

    same(plain.report, World(script.cluster).run(map(planned, script.calls)).report)


@law
def a_scheduled_fault_equals_a_later_call(script, plain):
    """The two faults may get different ids, on which the trace and their random choices depend."""
    wait, rest = Call.parse("c.run(0.2137)"), [c for c in script.after if c.method not in (*FAULTS, "step")]
    for fault in script.after:
        is_plain = "'" not in fault.source and fault.method not in BY_HAND | BY_CHANCE
        if fault.method in FAULTS and is_plain and not script.mentions("hold"):
            now = fault.without("at", "every", "until")
            called = World(script.cluster).run([*script.before, wait, now, *rest])
            planned = World(script.cluster).run([*script.before, now.given(at=0.2137), wait, *rest])
            return fault.name in called.errors or same(called.report["history"], planned.report["history"])


@law
def awaited_calls_agree(script, plain):
    same(plain.report, Awaiting(script.cluster).run(script.calls).report)


@law
def lua_agrees(script, plain):
    """Also across a rollback. Lua raises the errors of misuse, and returns "not-found" for an absent key."""
    world, reports = World(script.cluster), ["status", "check", "faults", "leaders", "load_report"]
    calls = [
        call for call in (*script.before, FORK, *script.detour, ROLLBACK, *script.after) if world.do(call)
    ]
    rows, printed = in_lua(script.cluster, script.protocol in STORES, calls, reports)
    for call, row, (status, now, hash, result) in zip(calls, world.log, rows, strict=True):
        value, error = world.names.get(call.name), world.errors.get(call.name)
        allowed = {row.status, "not-found" if row.result is None else None}
        if isinstance(error, q.UsageError | q.ParseError | q.NodeDownError | q.NoLeaderError):
            allowed.add("raised")
        need(status in allowed, f"{call.method} is {status}, not {row.status}", (row, result))
        same((f"{row.now:.9f}", row.hash), (now, hash), f"the run after {call.method}")
        if isinstance(value, str | bytes | int | q.Committed | q.Elected | q.Transaction):
            same(str(row.result).split("\n")[0].lower(), result.lower(), f"the result of {call.method}")
    same("\n".join(str(getattr(world.c, report)()) for report in reports).splitlines(), printed, "reports")


# --- Copies of a run ---


@law
def a_fork_continues_as_the_original(script, plain):
    parent, other = (World(script.cluster).run(script.before) for _ in range(2))
    fork = parent.on(parent.c.fork())
    parent.run(script.detour).c.close()
    same(other.on(other.c).run(script.after).report, fork.run(script.after).report)


@law
def a_fork_leaves_the_original_alone(script, plain):
    world = World(script.cluster).run(script.before)
    world.on(world.c.fork()).run(script.detour).c.close()
    same(plain.report, world.run(script.after).report)


def after_rollbacks(world, script):
    saved = world.c.fork()
    for calls in (script.detour, script.after):
        world.branch().run(calls).c.check()
        world.c.rollback(saved)
    return world.run(script.after)


@law
def a_rollback_undoes_a_detour(script, plain):
    same(plain.report, after_rollbacks(World(script.cluster).run(script.before), script).report)


def always_saved(run):
    return "so that the run is saved"


def as_campaign(script, plain):
    """One seed with the script's options, faults and last load; None if a campaign refuses them."""
    settings = {"nodes": 3} | {k: plain.value(v) for k, v in script.cluster.without("seed").named.items()}
    plan = q.Plan()
    with contextlib.suppress(q.UsageError):
        for call, row in with_rows(script, plain):
            named = {name: plain.value(value) for name, value in call.without("wait").named.items()}
            if call.method in FAULTS - BY_HAND and row.status == "ok":
                named |= {} if "every" in named else {"at": row.now / 4 + named.get("at", 0)}
                plan = getattr(plan, call.method)(*map(plain.value, call.args), **named)
            if call.method == "load":
                settings["workload"] = named
        protocol = plain.value(script.cluster.args[0])
        return q.campaign(protocol, 1, plan=plan, events=500, jobs=1, properties=[always_saved], **settings)


@law
def a_replay_continues_as_the_original(script, plain):
    """A campaign costs as much as all other laws, so a third of the scripts become one."""
    if random.Random(script.cluster.named.get("seed", 1)).random() > 1 / 3:
        return
    if (found := as_campaign(script, plain)) is None:
        return
    own = "protocol=Gossip" if script.protocol == "Gossip" else "machine=Tape" * script.mentions("Tape")
    replay = Call.parse(f"c = q.replay(run, properties=[always_saved], {own})")
    first, second = (
        World(replay, script.protocol, run=found.violations[0].run, always_saved=always_saved)
        for _ in range(2)
    )
    same(f"{found.rows['hash'][0]:016x}", first.c.hash, "hash")
    same(sorted(found.violations[0].properties), sorted(p.name for p in first.c.check().violations))
    same(first.run(script.after).report, after_rollbacks(second, script).report)


@law
def an_exported_history_reads_back(script, plain):
    history, verdict = plain.c.history(), plain.c.check().verdicts.get("linearizability")
    same(history.to_json(), pickle.loads(pickle.dumps(history)).to_json(), "pickle")
    if verdict and any(op["outcome"] == "ok" and op["f"] == "put" for op in history.operations):
        same(verdict, q.History.parse(history.to_json()).check("kv").verdict, "verdict")


@law
def clicks_equal_their_script(script, plain):
    """Also after calls, and after going back among them. Some calls have no script: see limits.md."""
    draw, c = random.Random(plain.c.hash), World(script.cluster).run(script.before).c
    page = Clicker(c)
    need(not page.hello["note"], "the past is lost", page.hello["note"])
    page.go(page.t)
    for _ in range(8):
        page.at_random(draw)
        same(page.hash, c.hash, "the page's hash")
    try:
        exported = page.session.script(language := draw.choice(["python", "python", "python", "lua"]))
    except q.UnsupportedError as error:
        is_listed = any(words in str(error) for words in ("taken a lock", "repairs", "timeout", "own place"))
        return need(is_listed, "there is no script", error)
    if language == "lua":
        return same([f"{c.hash} {c.events}"], printed_by_lua([exported])[:1], "the hash in Lua")
    with contextlib.redirect_stdout(io.StringIO()) as out:
        exec(exported, dict(vars(own_code)))
    same(f"{c.hash} {c.events}", out.getvalue().splitlines()[0], "the script's hash")


# --- What calls promise ---


@law
def protocols_are_safe(script, plain):
    result = plain.c.check()
    need(not (result.violations and is_within_model(script, plain)), "a property is violated", result)


@law
def a_healed_cluster_serves_every_request(script, plain):
    if not is_within_model(script, plain) or script.mentions("wear", "'wan'"):
        return
    world = World(script.cluster).run(script.calls)
    c = world.c
    for _ in range(2):  # a crash that waits for an effect comes late
        c.cancel(), c.stop_load(), c.heal(), c.relieve(), c.free_disk()
        c.resume("all"), c.restart("all"), c.slow("all", 0), c.run(2.0)
    need(all(node.up and not node.paused for node in c.status().nodes), "a node stays down", c.status())
    if script.protocol == "floodset" and all(node.role == "recovering" for node in c.status().nodes):
        # FloodSet has no disk: if every node has restarted, none knows the next instance (floodset.md).
        return need("may not vote again" in str(c.status()), "the status hides an endless wait", c.status())
    withdrawn = {call.target for call, row in with_rows(script, world) if row.status in ("no-leader", "full")}
    for name, pending in world.all(q.Pending).items():
        need(pending.done or name in withdrawn, "a request never ends", name)
    # A repeated request opens a second session, which pushes the first out of a table for one.
    # In a commit protocol it starts a second transaction, and each of the two aborts the other.
    has_room = not (script.mentions("sessions=1", "max_transactions=1") and script.mentions("client_retry"))
    if has_room and script.protocol not in ("bully", "ring", "timestamp"):
        work = {"commands": ["x"]} if script.mentions("Tape") else {}
        need(c.load(clients=1, operations=3, timeout=10.0, **work).ok > 0, "no progress", c.status())


@law
def results_fit_a_dict(script, plain):
    shares_keys = script.mentions("counter", "register") and script.mentions("load")
    if script.protocol == "versions" or shares_keys or not is_within_model(script, plain):
        return
    possible = Possible({"": "0"} if script.mentions("counter") else {})
    for call, row in with_rows(script, plain):
        args = [plain.value(arg) for arg in call.args or ()]
        if call.target == "c" or call.named.get("read") == "'stale'":
            continue
        if (call.method, row.status) == ("result", "ok"):
            possible.has_happened(call.target)
        elif (call.method, row.status) == ("start", "ok"):
            possible.may_happen(call.name, args[0], args[1:])
        elif call.method in WRITES and row.status == "unknown":
            possible.may_happen(call.name, call.method, args)
        elif call.method in READS | WRITES and row.status == "ok":
            possible.has_returned(call.method, args, row.result)


@law
def calls_do_what_they_say(script, plain):
    world = World(script.cluster)
    c = world.c
    for call in script.calls:
        began, row = c.now, world.do(call)
        if row is None or row.status != "ok":
            continue
        waits_once = call.method not in ("transact", "delete", "lock", "wait", "load")
        if "timeout" in call.named and c.now > began and waits_once and not script.mentions("hold"):
            need(c.now - began < float(call.named["timeout"]) + 1e-8, f"{call.method} outlasts its timeout")
        match call.target, call.method:
            case "c", "run":
                need(abs(c.now - began - float(call.args[0])) < 1e-8, "run ends at another time")
            case "c", "wait_leader" | "transfer":
                same(row.result, c.leader, "the leader")
            case "c", "add":
                need(row.result in c.members, "add adds no member")
            case "c", "transaction" if "refuse" in call.named:
                need(not world.names[call.name].committed, "a veto is lost")
            case "c", "crash" if call.args[0].isdigit() and not call.named:
                need(not any(n.up for n in c.status().nodes if n.node == int(call.args[0])), "no crash")
        need(len({lock.token for lock in world.all(q.Lock).values() if lock.held}) < 2, "two hold the lock")


@law
def reports_agree_with_each_other(script, plain):
    c, load = plain.c, plain.c.load_report()
    nodes = c.status().nodes
    same([node.node for node in nodes], c.nodes, "nodes")
    same(load.operations, load.ok + load.failed + load.unknown + load.pending, "operations")
    need(all(value is None or value >= 0 for value in c.measures().values()), "a measure is negative")
    need((c.measures()["availability"] or 0) <= 1, "the availability is above 1")
    need((c.measures()["unavailable"] or 0) <= c.now, "an outage is longer than the run")
    down = {node.node for node in nodes if not node.up}
    crashed = {n for row in c.faults() if row["ongoing"] and row["fault"] == "crash" for n in row["nodes"]}
    need(crashed == down or (crashed < down and script.mentions("leak", "wear", "damaged")), "crashes differ")
    leading = {row["node"] for row in c.leaders() if row["ongoing"]}
    need(c.leader in (None, *leading) or script.protocol == "paxos", "leaders() lacks the leader")
    need(not leading & down, "leaders() has a node that is down")


def status_agrees_with_checkers(c):
    """The checkers read the trace, so a node may show only what its events say."""
    status, trace = c.status(), c.trace
    events = zip(*map(trace.column, ("kind", "node", "detail")), strict=True)
    kinds = trace.kinds
    decided = {(node, detail) for kind, node, detail in events if kinds[kind] == "decide"}
    leading = {row["node"] for row in c.leaders() if row["ongoing"]}
    caveats = {caveat.kind for caveat in c.check().caveats}
    same("blocked" in caveats, " blocked at " in status.summary, "blocking")
    need("disagree" not in status.summary, "status shows two decisions", status)
    need(not {"committed", "aborted"} <= {*status.summary.split()}, "status shows two outcomes", status)
    for node in status.nodes:
        cells = dict(node.cells)
        if outcome := {"committed": 1, "aborted": 2}.get(cells.get("state")):
            need((node.node, outcome) in decided, "status shows an outcome that was never decided", status)
        if cells["role"] in ("leader", "primary"):
            need(node.node in leading, "status shows a leader that does not lead", status)


@law
def a_restart_leaves_no_erased_state_in_the_status(script, plain):
    if not is_within_model(script, plain) or script.mentions("hold", "wear", "record"):
        return
    c = World(script.cluster).run(script.calls).c
    c.cancel(), c.stop_load(), c.crash("all"), c.restart("all"), c.run(0.5)
    if not c.check().violations:
        status_agrees_with_checkers(c)


@law
def records_agree_with_results(script, plain):
    c, operations = plain.c, plain.c.history().operations
    for call, row in with_rows(script, plain):
        value = f"v-{call.name}"
        if row.status == "unknown" or value not in call.source:
            continue
        if call.method in ("put", "append", "write"):
            outcomes = [op["outcome"] for op in operations if op.get("value") == value]
            need((outcomes == ["ok"]) == (row.status == "ok"), f"history() disagrees with {call.method}")
        has_one_log = script.protocol in LOGS and not script.mentions("shards")
        if call.method == "propose" and row.status != "ok" and has_one_log:
            logs = [entry for node in c.status().nodes if node.up for entry in c.log(node.node)]
            need(
                not any(e["committed"] and e.get("value") == value for e in logs), "a failed proposal commits"
            )
