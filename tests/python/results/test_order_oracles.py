"""An "ok" for transactions, and for keys with equal times, rests on an order. The oracles try all orders."""

import functools
import itertools
import random
from collections import Counter
from typing import ClassVar

import pytest
import quorate as q
from random_stores import Txn, coarse_rows, correct_store, doubtful_store, table_of, text_of
from sizes import sized

LEVELS = [
    order + base
    for base in ("snapshot-isolation", "serializable")
    for order in ("", "strong-session-", "strong-")
]


def check(transactions, level, model="rw-register"):
    with q.History.parse(text_of(transactions)) as history:
        return history.check(model, "nil", isolation=level)


def has_order(transactions, level):
    """Tries every order of starts and commits."""

    def waits(t, other):
        ordered = t.client == other.client if "session" in level else level.startswith("strong")
        return ordered and other.end < t.start

    def fits(t, state):
        own = dict(state)
        for f, key, value in t.actions:
            if f == "r" and own.get(key) != value:
                return False
            own[key] = value
        return True

    writes = {t: {key: value for f, key, value in t.actions if f == "w"} for t in transactions}

    @functools.cache
    def goes_on(waiting, running, state):
        for t in running:
            if goes_on(waiting, running - {t}, frozenset((dict(state) | writes[t]).items())):
                return True
        for t in waiting:
            blocked = any("serializable" in level or writes[t].keys() & writes[o].keys() for o in running)
            blocked = blocked or any(waits(t, other) for other in waiting | running)
            if not blocked and fits(t, state) and goes_on(waiting - {t}, running | {t}, state):
                return True
        return not waiting and not running

    return goes_on(frozenset(transactions), frozenset(), frozenset())


def tangle(r):
    """Blind writers and their readers, all concurrent: few orders of versions are known, so the search
    guesses.
    """
    keys = "abcd"
    writers = [[["w", key, n] for key in r.sample(keys, r.randint(1, 3))] for n in range(1, r.randint(5, 6))]
    versions = {key: [v for actions in writers for _, k, v in actions if k == key] or [None] for key in keys}
    readers = [[["r", key, r.choice(versions[key])] for key in r.sample(keys, 2)] for _ in range(4)]
    ends = r.sample(range(20, 40), len(writers) + 4)
    return [Txn(n, n, ends[n], actions) for n, actions in enumerate(writers + readers)]


@pytest.mark.parametrize("draw", [tangle, lambda r: doubtful_store(r, 5, clients=3)], ids=["tangle", "store"])
@pytest.mark.parametrize("level", LEVELS)
def test_the_search_agrees_with_trying_all_orders(level, draw):
    verdicts = Counter()
    for seed in range(sized(40, 2000)):
        transactions = draw(random.Random(seed))
        verdict = check(transactions, level)
        assert verdict.exact and (verdict.verdict == "ok") == has_order(transactions, level), seed
        verdicts[verdict.verdict] += 1
    assert verdicts["ok"] and verdicts["violated"]


@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize(("clients", "keys"), [(3, "ab"), (10, "abcdefgh"), (20, range(40))])
def test_a_large_history_of_a_correct_store_has_a_witness(level, clients, keys):
    for seed in range(sized(1, 20)):
        lag = 0 if level in ("strong-serializable", "strong-snapshot-isolation") else 5 * (seed + 1)
        options = {"clients": clients, "keys": keys, "snapshots": "snapshot" in level, "lag": lag}
        check(correct_store(random.Random(seed), sized(500, 5000), **options), level).assert_ok()
        lists = correct_store(random.Random(seed), 200, lists=True, **options)
        check(lists, level, "list-append").assert_ok()


def test_a_violation_without_a_cycle_is_found_among_many_transactions_of_its_keys():
    """Each order of the two writers of x and of the two writers of y closes another cycle."""
    r = random.Random(1)
    writers = [[["w", key, -n], ["w", f"{key}{n}", 1]] for key in "xy" for n in (1, 2)]
    readers = [[["r", a, -n], ["r", f"{b}1", 1], ["r", f"{b}2", 1]] for a, b in ("xy", "yx") for n in (1, 2)]
    core = [Txn(100 + n, 10**6 + n, 10**7 + n, actions) for n, actions in enumerate(writers + readers)]
    verdict = check(correct_store(r, 1000, keys="xyz") + core, "serializable")
    assert [(one["name"], len(one["transactions"])) for one in verdict.anomalies] == [("no-order", 8)]


def test_a_session_shows_the_order_of_versions():
    actions = [["w", "x", 1], ["w", "x", 2], ["r", "x", 1]]
    transactions = [Txn(0, 2 * n, 2 * n + 1, [action]) for n, action in enumerate(actions)]
    verdict = check(transactions, "strong-session-serializable")
    assert verdict.anomalies[0]["name"] == "G-single-item-process"
    assert "after its client had used the earlier value" in str(verdict)


def is_linearizable(rows):
    """Tries every order. Equal times overlap, except within one client."""

    def precedes(a, b):
        own = rows[a]["client"] == rows[b]["client"] and a < b
        return rows[a]["outcome"] == "ok" and (own or rows[a]["end"] < rows[b]["start"])

    @functools.cache
    def goes_on(left, state):
        for i in left:
            row, values = rows[i], dict(state)
            if any(precedes(other, i) for other in left):
                continue
            if row["op"] == "put" or values.get(row["key"]) == row["value"]:
                values[row["key"]] = row["value"]
                if goes_on(left - {i}, frozenset(values.items())):
                    return True
        return all(rows[i]["outcome"] != "ok" for i in left)

    return goes_on(frozenset(range(len(rows))), frozenset())


def crowded_rows(r):
    """Most operations begin or end at the instant 1. A client tends to write, and then to read another
    key.
    """
    rows, keys = [], "xyz"[: r.randint(2, 3)]
    for client in range(r.randint(2, 3)):
        times = [0, 1, *sorted(r.choices([1, 2, 2, 3], k=r.randint(1, 2)))]
        for number, (start, end) in enumerate(itertools.pairwise(times)):
            op = "put" if r.random() < (0.2 if number else 0.9) else "get"
            value = r.choice([1, 2] if op == "put" else [None, None, None, 1])
            rows.append(
                {"client": client, "op": op, "key": keys[(client + number) % len(keys)], "value": value}
            )
            rows[-1] |= {"start": start, "end": end, "outcome": "ok" if r.random() < 0.9 else "timeout"}
    return rows


def test_keys_with_equal_times_agree_with_trying_all_orders():
    joint = 0
    for seed in range(sized(400, 40000)):
        r = random.Random(seed)
        rows = crowded_rows(r) if seed % 4 else coarse_rows(r, 9, keys="xyz", wrong=0.3, values=3)
        with q.History.parse(table_of(rows)) as history:
            verdict = history.check("kv")
        assert verdict.exact and (verdict.verdict != "violated") == is_linearizable(rows), table_of(rows)
        joint += "no order of all keys" in str(verdict)
    assert joint > 10


@pytest.mark.parametrize("values", [None, 5])
@pytest.mark.parametrize(("clients", "keys"), [(3, "xy"), (8, "abcde"), (10, range(100))])
def test_a_large_correct_table_with_equal_times_has_a_witness(clients, keys, values):
    for seed in range(sized(1, 10)):
        rows = coarse_rows(random.Random(seed), 1000, clients=clients, keys=keys, values=values, unknown=0.01)
        q.History.parse(table_of(rows)).check("kv").assert_ok()


class Shuffler(q.Node):
    """Executes a thousand concurrent transactions in a random order, which its answers do not show."""

    workload = "txn-rw-register"
    clients: ClassVar = {"consistency_models": "snapshot-isolation", "concurrency": 1000, "rate": 5000}
    clients |= {"time_limit": 0.5, "key_count": 10, "max_writes_per_key": 100}
    fault_model: ClassVar = {"crashes": "0"}

    def on_start(self):
        self.values, self.waiting = {}, []

    def on_txn(self, request):
        if not self.waiting:
            self.set_timer("execute", 0.5)
        self.waiting.append((request, [list(action) for action in request["txn"]]))

    def on_timer(self, name):
        for _, actions in self.random.sample(self.waiting, len(self.waiting)):
            for action in actions:
                if action[0] == "w":
                    self.values[action[1]] = action[2]
                action[2] = self.values.get(action[1])
        for request, actions in self.waiting:
            self.reply(request, actions)
        self.waiting = []


@pytest.mark.slow
def test_every_tool_says_when_it_has_found_neither_an_order_nor_an_anomaly():
    with q.Cluster(Shuffler, nodes=1, seed=1) as cluster:
        cluster.load()
        results = [cluster.check(), cluster.history().check()]
    assert not results[1].exact
    results.append(q.campaign(Shuffler, 2, nodes=1, jobs=2))
    for result in results:
        assert result.verdict == "unknown" and "limit of work" in str(result), result


def test_equal_times_that_the_search_cannot_follow_are_unknown():
    """It does not know what a delete finds in a key whose initial value is unknown."""
    text = "client,op,key,value,start,end,found\n" + "".join(
        f"{client},delete,{one},,0,1,true\n{client},get,{other},,1,2,\n"
        for client, one, other in ("axy", "byx")
    )
    verdict = q.History.parse(text).check("kv", "any")
    assert verdict.verdict == "unknown" and [one.kind for one in verdict.caveats] == ["history-unknown"]
    assert q.History.parse(text).check("kv", "5").exact
