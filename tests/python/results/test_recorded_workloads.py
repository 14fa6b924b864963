"""Recorded histories of Maelstrom's and Jepsen's workloads: real verdicts, each anomaly, and its words."""

import csv
import json
import lzma
import pickle
import random
import re

import pytest
import quorate as q
from checkout import data
from quorate.cli import main


def text(*steps):
    """Operations one after another: "client f request -> answer", or with "fail" or "info" as its answer. A
    function that ends with ! is final.
    """
    lines = []
    for step in steps:
        asked, _, answer = step.partition(" -> ")
        client, f, value = [*asked.split(" ", 2), "nil"][:3]
        head = f':process {client}, :node "n{client}", :f :{f.rstrip("!")}' + ", :final? true" * f.endswith(
            "!"
        )
        end = f":{answer}, :value {value}" if answer in ("fail", "info") else f":ok, :value {answer or value}"
        lines += [f"{{{head}, :type :invoke, :value {value}}}", f"{{{head}, :type {end}}}"]
    return "\n".join(lines)


def check(model, *steps, **options):
    with q.History.parse(text(*steps)) as history:
        return history.check(model, **options)


def send(client, message, offset):
    answer = offset if isinstance(offset, str) else f'[[:send "k" [{offset} {message}]]]'
    return f'{client} send [[:send "k" {message}]] -> {answer}'


def poll(client, pairs):
    return f'{client} poll [[:poll]] -> [[:poll {{"k" [{pairs}]}}]]'


LOG = [send(0, 7, 0), send(0, 8, 2), send(0, 9, 5)]
ALL = poll(2, "[0 7] [2 8] [5 9]")
W = "{} write [{} {}]".format
R = "{0} read [{1} nil] -> [{1} {2}]".format

# The model, the anomaly, a part of its words, and a history that has only this anomaly.
ANOMALIES = [
    (
        "echo",
        "wrong-echo",
        'echo("a") by client 1 at n1 (event 1, line 2) returned "b"',
        ['1 echo "a" -> "b"'],
    ),
    ("unique-ids", "duplicate-id", "the id [1 2] was", ["0 generate -> [1 2]", "1 generate -> (1 2)"]),
    (
        "broadcast",
        "lost",
        "element 5 is missing from read by client 1 at n1",
        ["0 broadcast 5", "1 read -> []"],
    ),
    ("broadcast", "lost", "had returned it", ["0 broadcast 5 -> info", "1 read -> [5]", "2 read -> nil"]),
    (
        "broadcast",
        "missing",
        "the final read by client 1",
        ["0 broadcast 5", "1 read! -> []", "2 read! -> [5]"],
    ),
    ("g-set", "unexpected", '"5", which no client added', ["0 add 5", '1 read -> [5 "5"]']),
    ("g-set", "unexpected", "began only later", ["1 read -> [5]", "0 add 5"]),
    ("set-full", "failed-add", "must have no effect", ["0 add 5 -> fail", "1 read -> #{5}"]),
    ("set-full", "malformed", "returned 5, which is not a list", ["0 add 5", "1 read -> 5"]),
    ("set-full", "lost", "read(:b)", ["0 add [:a 5]", "0 add [:b 5]", R(1, ":a", "#{5}"), R(1, ":b", "#{}")]),
    ("set", "lost", "add(6) by client 0", ["0 add 5", "0 add 6", "1 read -> [5 6]", "1 read -> [5]"]),
    ("set", "failed-add", "must have no effect", ["0 add 5 -> fail", "1 read -> [5]"]),
    ("g-counter", "wrong-sum", "returned 2, but the adds sum to 3", ["0 add 3", "1 read! -> 2"]),
    ("g-counter", "out-of-bounds", "at most 3", ["0 add 3", "1 read -> 4", "1 read! -> 3"]),
    ("g-counter", "malformed", 'returned "3"', ["0 add 3", '1 read! -> "3"']),
    ("pn-counter", "wrong-sum", "no choice", ["0 add -3 -> info", "1 add 2 -> info", "2 read! -> 1"]),
    ("counter-bounds", "out-of-bounds", "read(1)", ["0 add [0 3]", "0 add [1 4]", R(1, 0, 3), R(1, 1, 3)]),
    ("bank", "wrong-total", "a total of 9", ["0 read -> {0 5, 1 5}", "1 read -> {0 4, 1 5}"]),
    ("bank", "negative-balance", "-1 for the account 0", ["0 read -> {0 -1, 1 11}"]),
    ("bank", "wrong-accounts", "other accounts", ["0 read -> {0 5, 1 5}", "1 read -> {0 5, 2 5}"]),
    ("bank", "malformed", "whole numbers", ["0 read -> {0 5, 1 nil}"]),
    ("kafka", "inconsistent-offsets", "the message 6 at offset 2 of key", [*LOG, send(1, 6, 2), ALL]),
    ("kafka", "duplicate", "has it at offset 0", [*LOG, poll(2, "[0 7] [2 8] [5 9] [6 7]")]),
    ("kafka", "unexpected", "which no client sent", [poll(2, "[0 7]")]),
    ("kafka", "aborted-read", "failed", [send(0, 7, "fail"), poll(2, "[0 7]")]),
    ("kafka", "lost-write", "no poll has the message 7 at offset 0", [*LOG, poll(2, "[2 8]")]),
    ("kafka", "nonmonotonic-send", "got offset 1", [send(0, 7, 2), send(0, 8, 1)]),
    ("kafka", "nonmonotonic-poll", "right after offset 5 in poll by client 2", [*LOG, ALL, poll(2, "[5 9]")]),
    ("kafka", "poll-skip", "it skips offset 2", [*LOG, ALL, poll(1, "[0 7]"), poll(1, "[5 9]")]),
    ("kafka", "int-nonmonotonic-poll", "offset 0 of key", [*LOG, poll(1, "[2 8] [0 7]")]),
    ("kafka", "int-poll-skip", "it skips offset 2", [*LOG, ALL, poll(1, "[0 7] [5 9]")]),
    ("kafka", "malformed", "which is not", [*LOG, poll(1, "7 8")]),
    ("causal", "unwritten-value", "no write of that value", [W(0, 1, 1) + " -> fail", R(1, 1, 1)]),
    ("causal", "causal-cycle", "causally after it", [R(0, 1, 1), W(0, 2, 1), R(1, 2, 1), W(1, 1, 1)]),
    ("causal", "initial-value-read", "write(1, 1)", [W(0, 1, 1), W(0, 2, 1), R(1, 2, 1), R(1, 1, "nil")]),
    ("causal", "overwritten-read", "between them", [W(0, 1, 1), W(0, 1, 2), R(1, 1, 2), R(1, 1, 1)]),
    ("sequential", "no-order", "of 4 operations", [W(0, 1, 1), R(0, 2, "nil"), W(1, 2, 1), R(1, 1, "nil")]),
]


@pytest.mark.parametrize(
    ("model", "name", "words", "steps"), ANOMALIES, ids=[" ".join(a[:2]) for a in ANOMALIES]
)
def test_each_anomaly_is_named_with_its_operations(model, name, words, steps):
    with q.History.parse(text(*steps)) as history:
        verdict = history.check(model)
        for saved in history.edn(), history.to_json():
            assert [one["name"] for one in q.History.parse(saved).check(model).anomalies] == [name]
    (anomaly,) = verdict.anomalies
    assert verdict.verdict == "violated" and anomaly["name"] == name and words in anomaly["text"], verdict
    first = anomaly["operations"][0]
    assert (first["number"], first["line"], first["node"]) == (
        verdict.bad,
        verdict.line,
        f"n{first['client']}",
    )
    assert str(verdict).startswith(f"{model}: violated") and f"{name}: " in verdict.explain().text
    assert pickle.loads(pickle.dumps(verdict)) == verdict and not verdict.unread


@pytest.mark.parametrize(
    ("model", "steps"),
    [
        ("echo", ['0 echo "a" -> info']),
        ("unique-ids", ["0 generate -> 1", "0 generate -> fail"]),
        ("broadcast", ["0 broadcast 5"]),
        ("broadcast", ["0 broadcast 5 -> info", "1 read! -> []"]),
        ("set", ["1 read -> []", "0 add 5"]),
        ("g-counter", ["0 add 3", "1 read -> 3", "1 read! -> fail"]),
        ("pn-counter", ["0 add 3 -> fail", "1 read! -> 0"]),
        ("counter-bounds", ["0 add 3", "1 read -> fail"]),
        ("bank", ["0 transfer {:from 0, :to 1, :amount 1}", "0 read -> {}"]),
        ("kafka", [send(0, 7, "info"), poll(1, "")]),
        ("lin-kv", [W(0, 1, 1) + " -> info"]),
        ("txn-list-append", ["0 txn [[:append 1 1]] -> fail"]),
        ("txn-rw-register", ["0 txn []"]),
        ("sequential", [W(0, 1, 1)]),
        ("causal", [W(0, 1, 1), "1 read [1 nil] -> info"]),
    ],
)
def test_nothing_to_judge_is_unknown(model, steps):
    verdict = check(model, *steps)
    assert verdict.verdict == "unknown"
    assert re.search("nothing (to judge|was checked)|not checked", verdict.explanation)
    assert q.History.parse("[]").check(model).verdict == "unknown"


def test_a_client_may_go_on_anywhere_after_an_assign():
    again = [*LOG, ALL, '2 assign ["k"]', poll(2, "[2 8]")]
    assert check("kafka", *again).ok
    assert not check("kafka", *again[:-2], '2 assign ["k"] -> fail', again[-1]).ok


def test_further_elements_have_their_keys():
    assert '1 more: ["k" 7]' in check("kafka", *LOG, poll(2, "[5 9]")).explanation
    lost = check(
        "g-set", "0 add [1 5]", "0 add [2 5]", "1 read! [1 nil] -> [1 []]", "1 read! [2 nil] -> [2 []]"
    )
    assert lost.anomalies[0]["elements"] == ["[1 5]", "[2 5]"]


def test_the_hint_for_a_counter_with_final_reads():
    steps = ["0 add 1", "1 read! -> 1"]
    assert "g-counter" in check("cas-register", *steps).explanation
    with pytest.raises(q.ParseError, match="try g-counter"):
        check("echo", *steps)


def test_the_three_kinds_of_consistency_differ():
    def verdicts(*steps):
        return [check(model, *steps).ok for model in ("lin-kv", "sequential", "causal")]

    assert verdicts(W(0, 1, 1), R(1, 1, 1)) == [True, True, True]
    assert verdicts(W(0, 1, 1), R(1, 1, "nil")) == [False, True, True]
    readers = [R(2, 1, 1), R(2, 2, "nil"), R(3, 2, 1), R(3, 1, "nil")]
    assert verdicts(W(0, 1, 1), W(1, 2, 1), *readers) == [False, False, True]


def test_counter_keeps_its_meaning():
    steps = ["0 add 1 -> info", "1 read -> 1", "1 read -> 0"]
    assert check("counter-bounds", *steps).ok and not check("counter", *steps).ok


def test_initial_values():
    assert check("counter-bounds", "0 add 1", "1 read -> 11", initial="10").ok
    assert not check("bank", "0 read -> {0 5, 1 4}", initial="10").ok
    for model in "sequential", "causal":
        assert check(model, R(0, 1, 0), initial="0").ok and not check(model, R(0, 1, 0)).ok
    assert check("rw-register", "0 txn [[:r 1 nil]] -> [[:r 1 7]]").ok
    assert check("txn-rw-register", "0 txn [[:r 1 nil]] -> [[:r 1 7]]").verdict == "violated"


@pytest.mark.parametrize(
    ("model", "steps", "options", "words"),
    [
        ("broadcast", ["0 add 1"], {}, "add.1. by client 0 .* it has no add; try g-set"),
        ("cas-register", ["0 broadcast 1"], {}, "line 2: the function broadcast .* use the model broadcast"),
        ("g-counter", ["0 add 1.5"], {}, "no whole number"),
        ("pn-counter", [f"0 add {2**60}"] * 2, {}, "could exceed"),
        ("kafka", ["0 send 7"], {}, "its value must be"),
        ("causal", [W(0, 1, 1), W(1, 1, 1), R(0, 1, 1)], {}, "needs a new value"),
        ("causal", [R(0, 1, 1)], {"initial": "any"}, "needs to know"),
        ("echo", ["0 echo 1"], {"isolation": "serializable"}, "no isolation levels"),
        ("echo", ["0 echo 1"], {"initial": "1"}, "no initial value"),
        ("bank", ["0 read -> {}"], {"initial": "ten"}, "a whole number"),
        ("gset", ["0 add 1"], {}, "there is no model 'gset'.*g-set"),
    ],
)
def test_what_does_not_fit_is_refused(model, steps, options, words):
    with pytest.raises(q.QuorateError, match=words):
        check(model, *steps, **options)


def test_budgets_end_in_unknown():
    r = random.Random(1)
    huge = [f"{i} add {r.randrange(2**40, 2**41)} -> info" for i in range(40)]
    assert "too many sums" in check("pn-counter", *huge, f"40 read! -> {2**44}").explanation
    busy = [step for i in range(40) for step in (W(i % 8, 1, i % 3), R(i % 8, 1, (i + 1) % 3))]
    assert check("sequential", *busy, memory=100).verdict == "unknown"
    assert check("causal", W(0, 1, 1), R(1, 1, 1), memory=4).verdict == "unknown"


@pytest.mark.parametrize(("read", "verdict"), [("linearizable", "ok"), ("stale", "violated")])
def test_a_cluster_is_sequentially_consistent_unless_its_reads_are_stale(read, verdict):
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.load(operations=300, clients=3, read=read, mix={"get": 4, "put": 3, "cas": 2, "delete": 1})
        assert c.history().check("sequential").verdict == verdict


def test_the_command(tmp_path, capsys):
    path = tmp_path / "history.edn"
    for steps, code in (["0 add 1", "1 read -> [1]"], 0), (["0 add 1", "1 read -> []"], 1), (["0 add 1"], 3):
        path.write_text(text(*steps))
        assert main(["check", "--model", "g-set", str(path)]) == code
        assert capsys.readouterr().out.count("attempt-count 1") == 1
        assert main(["check", "--model", "g-set", "--json", str(path)]) == code
        assert json.loads(capsys.readouterr().out)["measures"]["lost-count"] == (code == 1)


# Maelstrom and Jepsen judged nothing in these, and still gave a verdict.
NOTHING_JUDGED = (
    "echo-003 unique-ids-003 g-counter-004 g-counter-005 lin-kv-003 txn-rw-register-003 counter-001"
)
# Its one element is missing from a final read, though not from the very last.
STRICTER = {"broadcast-002": "missing"}


@pytest.mark.slow
def test_the_verdicts_of_real_histories():
    folder = data("maelstrom")
    rows = list(csv.DictReader((folder / "verdicts.tsv").read_text().splitlines(), delimiter="\t"))
    assert len(rows) >= 64
    for row in rows:
        name, model = (
            row["file"].split(".")[0],
            {"counter": "counter-bounds"}.get(row["workload"], row["workload"]),
        )
        with q.History.parse(lzma.decompress((folder / row["file"]).read_bytes())) as history:
            verdict = history.check(model, isolation=row["options"] if model.startswith("txn") else None)
        wanted = {"true": "ok", "false": "violated", "unknown": "unknown"}[row["verdict"]]
        details = json.loads(row["details"])
        if name in NOTHING_JUDGED.split():
            assert verdict.judged == 0, name
            wanted = "unknown"
        if name in STRICTER:
            assert [one["name"] for one in verdict.anomalies] == [STRICTER[name]]
            wanted = "violated"
        assert verdict.verdict == ("ok" if "checker-error" in details else wanted), f"{name}: {verdict}"
        shared = details.keys() & verdict.measures.keys()
        assert {key: verdict.measures[key] for key in shared} == {key: details[key] for key in shared}, name
        assert {"lost-count", "stable-latencies"} & details.keys() <= shared, name
        if "lost" in details:
            assert verdict.anomalies[0]["elements"] == [str(element) for element in details["lost"]], name
