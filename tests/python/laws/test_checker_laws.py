"""Laws that relate the verdicts of histories to each other. They need no oracle."""

import itertools
import random
from collections import Counter

import pytest
import quorate as q
from random_stores import Txn, coarse_rows, correct_store, doubtful_store, table_of, text_of
from sizes import sized

SEEDS = range(sized(40, 1000))
BASES = ["read-uncommitted", "read-committed", "snapshot-isolation", "serializable"]
ORDERS = ["", "strong-session-", "strong-"]
LEVELS = list(itertools.product(range(len(ORDERS)), range(len(BASES))))
NAMES_OF_LEVELS = [
    ["read-uncommitted", "PL-1"],
    ["read-committed", "PL-2"],
    ["snapshot-isolation", "PL-SI"],
    ["serializable", "PL-3", "conflict-serializable", "repeatable-read", "PL-2.99"],
    ["strong-session-read-committed", "strong-session-PL-2"],
    ["strong-read-committed", "strong-PL-2"],
    ["strict-serializable", "strong-serializable", "PL-SS", None],
]


def verdict(text, model, isolation=None):
    """A verdict with a caveat counts as unknown."""
    with q.History.parse(text) as history:
        result = history.check(model, isolation=isolation)
    return "unknown" if result.verdict == "ok" and result.caveats else result.verdict


def transactions(seed):
    return doubtful_store(random.Random(seed), 6, clients=3, keys="xy")


def rows(seed):
    return coarse_rows(random.Random(seed), 10, wrong=0.3)


def unrelated_transactions(seed):
    """Some of the same clients go on with other keys; other clients run at the same time."""
    later = correct_store(random.Random(seed), 35, keys="ab")
    beside = correct_store(random.Random(seed), 35, keys="cd")
    return [Txn(t.client, t.start + 1000, t.end + 1000, t.actions) for t in later] + [
        Txn(t.client + 10, t.start, t.end, t.actions) for t in beside
    ]


@pytest.mark.parametrize("level", [order + base for order in ORDERS for base in BASES[2:]])
def test_unrelated_transactions_change_no_verdict(level):
    verdicts = Counter()
    for seed in SEEDS:
        alone = verdict(text_of(transactions(seed)), "rw-register", level)
        more = text_of(transactions(seed) + unrelated_transactions(seed))
        assert verdict(more, "rw-register", level) == alone, seed
        verdicts[alone] += 1
    assert verdicts["ok"] and verdicts["violated"]


@pytest.mark.parametrize("model", ["kv", "cas-register", "lin-kv", "sequential", "causal"])
def test_unrelated_operations_hide_no_violation(model):
    wrong = [seed for seed in range(3 * len(SEEDS)) if verdict(table_of(rows(seed)), model) == "violated"]
    for seed in wrong:
        others = coarse_rows(random.Random(seed), 70, keys="ab", clients=2)
        more = rows(seed) + [row | {"client": "other-" + row["client"]} for row in others]
        assert verdict(table_of(more), model) == "violated", seed
    assert wrong


def keyed_history(r, model, key):
    """One client adds and reads in turn, and its reads may lag."""
    lines, added = [], []
    for _ in range(r.randint(1, 4)):
        f, final = r.choice(["add", "read"]), r.choice(["true", "false"])
        added += [len(added) + 1] * (f == "add")
        seen = added[: len(added) - (r.random() < 0.3)]
        read = sum(seen) if "counter" in model else " ".join(map(str, seen)).join("[]")
        head = f'{{:process "{key}" :f :{f} :key "{key}" :final? {final if f == "read" else "false"}'
        lines.append(f"{head} :type :invoke :value {added[-1] if f == 'add' else 'nil'}}}\n")
        lines.append(f"{head} :type :ok :value {added[-1] if f == 'add' else read}}}\n")
    return "".join(lines)


@pytest.mark.parametrize("model", ["set", "set-full", "g-set", "g-counter", "pn-counter", "counter-bounds"])
def test_another_key_neither_hides_a_violation_nor_vouches_for_an_add(model):
    verdicts = Counter()
    for seed in range(3 * len(SEEDS)):
        r = random.Random(seed)
        one, other = keyed_history(r, model, "a"), keyed_history(r, model, "b")
        alone, both = verdict(one, model), verdict(one + other, model)
        assert both == "violated" or alone != "violated", seed
        assert both != "ok" or alone == "ok" or ":add" not in one, seed
        verdicts[alone] += 1
    assert len(verdicts) == 3


def test_a_stronger_level_never_passes_what_a_weaker_one_refuses():
    patterns = set()
    for seed in SEEDS:
        text = text_of(transactions(seed) + unrelated_transactions(seed) * (seed % 2))
        found = {(o, b): verdict(text, "rw-register", ORDERS[o] + BASES[b]) for o, b in LEVELS}
        for weak, strong in itertools.product(LEVELS, LEVELS):
            if weak[0] <= strong[0] and weak[1] <= strong[1] and found[weak] == "violated":
                assert found[strong] == "violated", (seed, weak, strong)
        patterns.add(tuple(found.values()))
    assert len(patterns) > 3


def test_a_stronger_model_never_passes_what_a_weaker_one_refuses():
    patterns = set()
    for seed in range(10 * len(SEEDS)):
        found = [
            verdict(table_of(rows(seed)), model) == "violated" for model in ("causal", "sequential", "kv")
        ]
        assert found == sorted(found), seed
        patterns.add(tuple(found))
    assert len(patterns) > 2


def test_all_names_of_a_level_agree():
    for seed, names in itertools.product(SEEDS, NAMES_OF_LEVELS):
        text = text_of(transactions(seed))
        assert len({verdict(text, "rw-register", name) for name in names}) == 1, (seed, names)


def test_all_names_of_linearizability_agree():
    """So do the names of the functions: a read of nil means what a get of nil means."""
    models = ["kv", "linearizable", "cas-register", "register", "append-kv", "lin-kv"]
    for seed in SEEDS:
        text = table_of(rows(seed))
        texts = [text, text.replace(",get,", ",read,").replace(",put,", ",write,")]
        assert len({verdict(one, model) for one in texts for model in models}) == 1, seed
