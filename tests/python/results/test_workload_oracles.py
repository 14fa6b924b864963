"""The checkers of recorded workloads agree with their definitions on random histories.

Each oracle tries everything, and shares nothing with its checker. It returns the names of the anomalies, or
whether there is one. QUORATE_ORACLE_CASES sets the number of histories for each model.
"""

import itertools
import json
import os
import random
from collections import Counter
from dataclasses import dataclass
from typing import Any

import pytest
import quorate as q
from sizes import sized

CASES = int(os.environ.get("QUORATE_ORACLE_CASES", sized(300, 1500)))
NEVER = 10**9


@dataclass(eq=False)
class Op:
    process: int
    start: int
    end: int = NEVER  # of an operation with an unknown outcome too
    outcome: str = "pending"
    told: int = NEVER  # when the client learnt the outcome
    f: str = "read"
    key: Any = None
    value: Any = None
    result: Any = None
    final: bool = False

    @property
    def ok(self):
        return self.outcome == "ok"


def schedule(r, most, clients=3):
    """Operations that overlap, without their functions. Some clients go on after an unknown outcome."""
    ops, running, names, count = [], {}, list(range(clients)), r.randint(2, most)
    for now in itertools.count():
        client = r.randrange(clients)
        if op := running.pop(client, None):
            op.outcome, op.told = r.choices(["ok", "fail", "info"], [8, 1, 1.5])[0], now
            op.end = NEVER if op.outcome == "info" else now
            names[client] += clients * (op.outcome == "info" and r.random() < 0.7)
        elif len(ops) < count:
            ops.append(running.setdefault(client, Op(names[client], now)))
        if len(ops) == count and (not running or r.random() < 0.03):
            return ops


def text_of(ops):
    events = []
    for op in ops:
        head = {"process": op.process, "f": op.f, "key": op.key, "final?": op.final or None}
        events.append({**head, "type": "invoke", "time": op.start * 10**6, "value": op.value})
        if op.outcome != "pending":
            value = op.result if op.ok and op.f in ("read", "echo", "generate", "send", "poll") else op.value
            events.append({**head, "type": op.outcome, "time": op.told * 10**6, "value": value})
    return "\n".join(json.dumps(event) for event in sorted(events, key=lambda event: event["time"]))


def having(ops, f, *outcomes):
    return [op for op in ops if op.f == f and (not outcomes or op.outcome in outcomes)]


def possible(ops, f):
    return having(ops, f, "ok", "info", "pending")


def subsets(items):
    return itertools.chain.from_iterable(itertools.combinations(items, n) for n in range(len(items) + 1))


def named(**anomalies):
    return {name.replace("_", "-") for name, there in anomalies.items() if there}


# --- echo, unique-ids, bank ---

VALUES = [1, "1", None, [1], ["1"], {"a": 1}, {"a": [1]}, True, "true", "", "nil", 0, 'a"b', 1.5]


def same(a, b):
    return json.dumps(a) == json.dumps(b)


def draw_echo(r):
    ops = schedule(r, 6)
    for op in ops:
        op.f, op.value = "echo", r.choice(VALUES)
        op.result = op.value if r.random() < 0.85 else r.choice(VALUES)
        if r.random() < 0.3:
            op.result = {"type": "echo_ok", "echo": op.result, "in_reply_to": 1}
    return ops


def judge_echo(ops):
    def echoed(result):
        return result["echo"] if isinstance(result, dict) and "type" in result else result

    return named(wrong_echo=any(not same(op.value, echoed(op.result)) for op in ops if op.ok)), {}


def draw_ids(r):
    ops = schedule(r, 8)
    for op in ops:
        op.f, op.result = "generate", r.choice(VALUES)
    return ops


def judge_ids(ops):
    pairs = itertools.combinations(having(ops, "generate", "ok"), 2)
    twice = {json.dumps(a.result) for a, b in pairs if same(a.result, b.result)}
    return named(duplicate_id=twice), {"duplicated-count": len(twice)}


def draw_bank(r):
    ops = schedule(r, 5)
    for op in ops:
        moved = r.randint(-5, 5) if r.random() < 0.9 else 6
        op.result = {"a": 5 + moved, "b": 5 - moved + (r.random() < 0.1)}
        op.result.update(r.choices([{}, {"c": 0}, {"b": None}], [20, 1, 1])[0])
        if r.random() < 0.3:
            op.f, op.value = "transfer", {"from": "a", "to": "b", "amount": 1}
    return ops


def judge_bank(ops):
    answers = [op.result for op in having(ops, "read", "ok")]
    reads = [one for one in answers if None not in one.values()]
    return named(
        malformed=len(reads) < len(answers),
        wrong_total=len({sum(one.values()) for one in reads}) > 1,
        wrong_accounts=len({frozenset(one) for one in reads}) > 1,
        negative_balance=any(balance < 0 for one in reads for balance in one.values()),
    ), {}


# --- sets ---


def draw_set(r, f="add"):
    ops = schedule(r, 10)
    for op in ops:
        if r.random() < 0.45:
            op.f, op.value = f, r.choice([1, 2, 3, 4, "1", "two"])
    for op in having(ops, "read"):
        done = [add.value for add in possible(ops, f) if add.start < op.end and r.random() < 0.8]
        op.result = done + [r.choice([9, *(add.value for add in having(ops, f, "fail"))])] * (
            r.random() < 0.08
        )
        op.result += [r.choice([1, 2])] * (r.random() < 0.03)
        op.final = r.random() < 0.3
    return ops


def invented(adds, reads):
    found = set()
    for read, element in [(one, element) for one in reads for element in one.result]:
        tries = [add for add in adds if add.value == element]
        if not any(add.outcome != "fail" and add.start < read.end for add in tries):
            found.add("failed-add" if tries and all(add.outcome == "fail" for add in tries) else "unexpected")
    return found


def judge_set_full(ops):
    adds, reads = [op for op in ops if op.f != "read"], having(ops, "read", "ok")
    fates, latencies, missing = Counter(), [], 0
    for element in {add.value for add in adds}:
        tries = [add for add in adds if add.value == element]
        known = min(
            [op.end for op in tries if op.ok] + [op.end for op in reads if element in op.result] + [NEVER]
        )
        since = [read for read in reads if read.end > tries[0].start or element in read.result]
        lacking = [read for read in since if element not in read.result]
        if since and element in since[-1].result:
            fates["stable"] += 1
            latencies.append(max(0, lacking[-1].start - known) if lacking else 0)
        elif since and since[-1].start > known:
            fates["lost"] += 1
            continue
        else:
            fates["never-read"] += 1
        missing += any(read.final and read.start > known for read in lacking)
    if strange := invented(adds, reads):
        return strange, {}
    measures = {f"{fate}-count": fates[fate] for fate in ("stable", "lost", "never-read")}
    if latencies := sorted(latencies):
        ranks = {
            at: min(int(float(at) * len(latencies)), len(latencies) - 1)
            for at in ("0", "0.5", "0.95", "0.99", "1")
        }
        measures["stable-latencies"] = {at: latencies[rank] for at, rank in ranks.items()}
    return named(lost=fates["lost"], missing=missing), {**measures, "missing-count": missing}


def judge_set(ops):
    last = sorted(having(ops, "read", "ok"), key=lambda read: read.start)[-1:]
    acknowledged = having(ops, "add", "ok")
    lost = {add.value for read in last for add in acknowledged if add.end < read.start} - {
        element for read in last for element in read.result
    }
    return invented(having(ops, "add"), last) | named(lost=lost), {"lost-count": len(lost)}


# --- counters ---


def draw_counter(r, deltas=range(-5, 6), keys=(None,)):
    ops = schedule(r, 10)
    for op in ops:
        op.key = r.choice(keys)
        if r.random() < 0.65:
            op.f, op.value = "add", r.choice(deltas)
    for op in having(ops, "read"):
        adds = [add for add in possible(ops, "add") if add.key == op.key and add.start < op.end]
        op.result = sum(add.value for add in adds if add.end < op.start or r.random() < 0.5)
        op.result += r.choices([0, 1, -1], [4, 1, 1])[0]
        op.final = r.random() < 0.7
    return ops


def sums(ops, read, lags=False):
    adds = [add for add in possible(ops, "add") if add.key == read.key and add.start < read.end]
    certain = [add for add in adds if add.end < read.start and not lags]
    others = [add.value for add in adds if add not in certain]
    return {sum(add.value for add in certain) + sum(some) for some in subsets(others)}


def outside(read, allowed):
    return not min(allowed) <= read.result <= max(allowed)


def judge_final_sums(ops):
    reads = having(ops, "read", "ok")
    return named(
        wrong_sum=any(read.final and read.result not in sums(ops, read) for read in reads),
        out_of_bounds=any(not read.final and outside(read, sums(ops, read, lags=True)) for read in reads),
    ), {}


def judge_bounds(ops):
    wrong = sum(outside(read, sums(ops, read)) for read in having(ops, "read", "ok"))
    return named(out_of_bounds=wrong), {"error-count": wrong}


# --- kafka ---


def draw_logs(r):
    ops, logs, places = schedule(r, 12, clients=2), {"a": [], "b": []}, {}
    for number, op in enumerate(ops):
        op.f, key = r.choices(["send", "poll", "assign"], [5, 5, 1])[0], r.choice("aab")
        log, slip = logs[key], r.random() < 0.12
        if op.f == "send":
            pair = [r.randrange(6) if slip else 2 * len(log), number - (r.random() < 0.05)]
            op.value, op.result = [["send", key, pair[1]]], [["send", key, pair]]
            log += [pair] * (op.outcome != "fail" or r.random() < 0.3)
        elif op.f == "poll":
            place = places.get((op.process, key), 0)
            asked = {key: log[place][0]} if place < len(log) and r.random() < 0.3 else None
            place = max(0, place + r.choice([-1, 1])) if slip else place
            pairs = [pair for pair in log[place : place + r.randint(1, 4)] if r.random() < 0.93]
            pairs += [[r.randrange(8), r.randrange(14)]] * (r.random() < 0.05)
            op.value, op.result = [["poll", asked] if asked else ["poll"]], [["poll", {key: pairs}]]
            places[op.process, key] = place + len(pairs)
        else:
            op.value, places[op.process, key] = [key], r.randint(0, len(log))
    return ops


def judge_logs(ops):
    found, sends = set(), having(ops, "send")
    sent = [(op, op.result[0][1], *op.result[0][2]) for op in sends if op.ok]
    polls = having(ops, "poll", "ok")
    polled = [(op, key, *pair) for op in polls for key, pairs in op.result[0][1].items() for pair in pairs]
    for key in "ab":
        ours, theirs = ([one for one in shown if one[1] == key] for shown in (sent, polled))
        offsets = {one[2] for one in ours + theirs}
        for a, b in itertools.combinations(ours + theirs, 2):
            found |= named(inconsistent_offsets=a[2] == b[2] and (a[3] != b[3] or a[0].f == b[0].f == "send"))
        for op, _, _, message in ours + theirs:
            tries = [send for send in sends if send.value[0][1:] == [key, message]]
            live = [send for send in tries if send.outcome != "fail"]
            places = {one[2] for one in ours + theirs if one[3] == message}
            found |= named(duplicate=len(places) > max(1, len(live)), aborted_read=tries and not live)
            found |= named(unexpected=(live or not tries) and not any(send.start < op.end for send in live))
        seen = {one[2] for one in theirs}
        found |= named(lost_write=any(one[2] not in seen and one[2] < max(seen, default=0) for one in ours))
        for a, b in itertools.combinations(ours, 2):
            found |= named(nonmonotonic_send=a[0].process == b[0].process and b[2] <= a[2])
        for process in {op.process for op in ops}:
            mine = [one for one in theirs if one[0].process == process]
            for before, (op, _, offset, _) in zip([None, *mine], mine, strict=False):
                inner = "int-" if before and before[0] is op else ""
                if not inner and len(op.value[0]) > 1:
                    last = op.value[0][1][key] - 1
                elif before and not any(
                    other.process == process
                    and before[0].start < other.start < op.start
                    and (
                        other.outcome != "fail" if other.f == "assign" else other.f == "poll" and not other.ok
                    )
                    for other in ops
                ):
                    last = before[2]
                else:
                    continue
                found |= {f"{inner}nonmonotonic-poll"} if offset <= last else set()
                found |= {f"{inner}poll-skip"} if any(last < one < offset for one in offsets) else set()
    return found, {}


# --- registers ---


def draw_registers(r, unique=False, swaps=True):
    ops, last = schedule(r, 9), {}
    for number, op in enumerate(ops):
        op.key = r.choice("xy")
        op.f = r.choices(["read", "write", "cas"], [5, 4, swaps and not unique])[0]
        value = number if unique else r.randint(1, 3)
        op.value = {"read": None, "write": value, "cas": [last.get(op.key, 1), value]}[op.f]
        op.result = last.get(op.key)
        if op.f != "read" and op.outcome != "fail":
            last[op.key] = value
    for op in having(ops, "read"):
        if r.random() < 0.6:
            op.result = r.choice(
                [None, *(write.value for write in having(ops, "write") if write.key == op.key)]
            )
    return ops


def has_order(ops, precedes):
    """Whether some order of the answered operations and of some others explains all answers."""

    def extends(left, memory):
        for op in left:
            now = memory.get(op.key)
            if any(other.ok and precedes(other, op) for other in left):
                continue
            if now != {"read": op.result, "write": now, "cas": op.value[0] if op.f == "cas" else None}[op.f]:
                continue
            new = {"read": now, "write": op.value, "cas": op.value[1] if op.f == "cas" else None}[op.f]
            if extends([other for other in left if other is not op], {**memory, op.key: new}):
                return True
        return not any(op.ok for op in left)

    return extends([op for op in ops if op.ok or (op.f != "read" and op.outcome != "fail")], {})


def in_program(a, b):
    return a.process == b.process and a.end < b.start


def judge_sequential(ops):
    return not has_order(ops, in_program), {}


def judge_linearizable(ops):
    return not has_order(ops, lambda a, b: a.end < b.start), {}


def judge_causal(ops):
    """The definition, not the patterns: each read has an order of its causal past that ends with its value.

    The least causal order suffices: it must have each client's order, and each write before its reads.
    """
    steps = [op for op in ops if op.ok or (op.f == "write" and op.outcome != "fail")]
    past = {
        b: {
            a
            for a in steps
            if in_program(a, b) or (a.f, b.f, a.key, a.value) == ("write", "read", b.key, b.result)
        }
        for b in steps
    }
    for middle, op in itertools.product(steps, steps):
        if middle in past[op]:
            past[op] |= past[middle]

    def explained(read):
        writes = [op for op in past[read] if op.f == "write" and op.key == read.key]
        return any(
            (order[-1].value if order else None) == read.result
            for order in itertools.permutations(writes)
            if not any(b in past[a] for a, b in itertools.combinations(order, 2))
        )

    return any(op in past[op] or (op.f == "read" and not explained(op)) for op in steps), {}


SETS = "lost missing unexpected failed-add"
LOGS = (
    "inconsistent-offsets duplicate unexpected aborted-read lost-write nonmonotonic-send nonmonotonic-poll"
    " poll-skip int-nonmonotonic-poll int-poll-skip"
)
CAUSAL = "unwritten-value causal-cycle initial-value-read overwritten-read"
MODELS = [
    ("echo", draw_echo, judge_echo, "wrong-echo"),
    ("unique-ids", draw_ids, judge_ids, "duplicate-id"),
    ("bank", draw_bank, judge_bank, "malformed wrong-total wrong-accounts negative-balance"),
    ("broadcast", lambda r: draw_set(r, "broadcast"), judge_set_full, SETS),
    ("g-set", draw_set, judge_set_full, SETS),
    ("set-full", draw_set, judge_set_full, SETS),
    ("set", draw_set, judge_set, "lost unexpected"),
    ("g-counter", lambda r: draw_counter(r, (0, 2, 2, 2, 5)), judge_final_sums, "wrong-sum out-of-bounds"),
    ("pn-counter", draw_counter, judge_final_sums, "wrong-sum out-of-bounds"),
    ("counter-bounds", lambda r: draw_counter(r, keys="ab"), judge_bounds, "out-of-bounds"),
    ("kafka", draw_logs, judge_logs, LOGS),
    ("lin-kv", draw_registers, judge_linearizable, ""),
    ("sequential", draw_registers, judge_sequential, "no-order"),
    ("sequential", lambda r: draw_registers(r, unique=True), judge_sequential, CAUSAL),
    ("causal", lambda r: draw_registers(r, unique=True), judge_causal, CAUSAL),
]


def diverges(ops):
    """Whether final reads that began after the last add differ."""
    adds = [op for op in ops if op.f != "read" and op.outcome != "fail"]
    last = max([op.end if op.ok else op.start for op in adds], default=-1)
    results = [op.result for op in having(ops, "read", "ok") if op.final and op.start > last]
    return len({frozenset(one) if isinstance(one, list) else one for one in results}) > 1


def essential(names):
    """An offset with two messages has no one message, and an element without an add has no fate."""
    if "inconsistent-offsets" in names:
        return names - {"duplicate"}
    return names - {"lost", "missing"} if names & {"unexpected", "failed-add"} else names


@pytest.mark.slow
@pytest.mark.parametrize(("model", "draw", "judge", "anomalies"), MODELS, ids=[row[0] for row in MODELS])
def test_a_checker_agrees_with_its_definition(model, draw, judge, anomalies):
    verdicts, shown = Counter(), set()
    for seed in range(CASES):
        ops = draw(random.Random(seed))
        wrong, measures = judge(ops)
        with q.History.parse(text_of(ops)) as history:
            verdict = history.check(model)
        names = {one["name"] for one in verdict.anomalies}
        case = f"seed {seed}\n{text_of(ops)}\n{verdict}"
        assert (verdict.verdict == "violated") == bool(wrong), case
        if isinstance(wrong, set):
            assert essential(names) == essential(wrong), case
        assert {name: verdict.measures.get(name) for name in measures} == measures, case
        if judge in (judge_set_full, judge_final_sums) and not wrong:
            assert ("do not converge" in str(verdict)) == diverges(ops), case
        verdicts[verdict.verdict] += 1
        shown |= names
    assert min(verdicts["ok"], verdicts["violated"]) >= CASES / 10, verdicts
    assert shown >= set(anomalies.split())
