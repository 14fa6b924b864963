"""Transactional histories: which isolation level they have, and why they have no stronger one."""

from __future__ import annotations

import csv
import json
import random

import pytest
import quorate as q
from test_history import check, data

LEVELS = ["read-uncommitted", "read-committed", "snapshot-isolation", "serializable", "strict-serializable"]

# For each anomaly: the weakest level that it violates; its transactions in order of start, as "begin..end"
# with their operations; and the reasons. "x" is a transaction that failed.
LISTS = {
    "duplicate-elements": (
        "read-uncommitted",
        ["0..1 [[:append :x 1]]", "2..3 [[:r :x [1 1]]]"],
        ["T1 read 1 twice in key :x, but it was appended once"],
    ),
    "G0": (
        "read-uncommitted",
        [
            "0..2 [[:append :x 1] [:append :y 1]]",
            "1..3 [[:append :x 2] [:append :y 2]]",
            "4..5 [[:r :x [1 2]] [:r :y [2 1]]]",
        ],
        [
            "T2 appended 2 to key :x after T1 had appended to it",
            "T1 appended 1 to key :y after T2 had appended to it",
        ],
    ),
    "G1a": (
        "read-committed",
        ["0..1 x [[:append :x 1]]", "2..3 [[:r :x [1]]]"],
        ["T1 read 1 in key :x, which T2 appended, but T2 failed"],
    ),
    "G1b": (
        "read-committed",
        ["0..2 [[:append :x 1] [:append :x 2]]", "1..3 [[:r :x [1]]]"],
        ["T1 read key :x up to 1, which T2 appended, but T2 appended more to it: T1 saw half of T2"],
    ),
    "incompatible-order": (
        "read-committed",
        ["0..2 [[:append :x 1]]", "1..3 [[:append :x 2]]", "4..5 [[:r :x [1]]]", "6..7 [[:r :x [2 1]]]"],
        ["T1 and T2 read key :x as two lists of which neither is the beginning of the other"],
    ),
    "dirty-update": (
        "read-committed",
        ["0..1 x [[:append :x 1]]", "2..3 [[:append :x 2]]", "4..5 [[:r :x [1 2]]]"],
        ["T1 appended 2 to key :x after T2 had appended to it, but T2 failed"],
    ),
    "future-read": (
        "read-committed",
        ["0..1 [[:r :x [1]] [:append :x 1]]"],
        ["T1 read 1 in key :x before it appended 1 itself"],
    ),
    "G1c": (
        "read-committed",
        ["0..2 [[:append :x 1] [:r :y [1]]]", "1..3 [[:append :y 1] [:r :x [1]]]"],
        ["T2 saw 1 in key :x, which T1 had appended", "T1 saw 1 in key :y, which T2 had appended"],
    ),
    "internal": (
        "snapshot-isolation",
        ["0..1 [[:append :x 1] [:r :x []]]"],
        ["T1 read another list in key :x than what it had read or appended there before"],
    ),
    "lost-update": (
        "snapshot-isolation",
        ["0..2 [[:r :x []] [:append :x 1]]", "1..3 [[:r :x []] [:append :x 2]]"],
        ["T1 and T2 read the same list in key :x and then appended to it: neither saw the other's update"],
    ),
    "G-single-item": (
        "snapshot-isolation",
        ["0..2 [[:append :x 1] [:append :y 1]]", "1..3 [[:r :x [1]] [:r :y []]]"],
        ["T2 saw 1 in key :x, which T1 had appended", "T2 did not see 1 in key :y, which T1 appended"],
    ),
    "G-nonadjacent-item": (
        "snapshot-isolation",
        [
            "0..4 [[:append :x 1]]",
            "1..5 [[:append :y 1]]",
            "2..6 [[:r :x [1]] [:r :y []]]",
            "3..7 [[:r :x []] [:r :y [1]]]",
        ],
        [
            "T2 saw 1 in key :x, which T1 had appended",
            "T2 did not see 1 in key :y, which T3 appended",
            "T4 saw 1 in key :y, which T3 had appended",
            "T4 did not see 1 in key :x, which T1 appended",
        ],
    ),
    "G2-item": (
        "serializable",
        ["0..2 [[:r :x []] [:append :y 1]]", "1..3 [[:r :y []] [:append :x 1]]"],
        ["T1 did not see 1 in key :x, which T2 appended", "T2 did not see 1 in key :y, which T1 appended"],
    ),
    "G-single-item-realtime": (
        "strict-serializable",
        ["0..1 [[:append :x 1]]", "2..3 [[:r :x []]]"],
        ["T1 had ended before T2 began", "T2 did not see 1 in key :x, which T1 appended"],
    ),
}

# The same for registers, where other transactions and real time show the order of the versions.
REGISTERS = {
    "G-single-item": (
        "snapshot-isolation",
        ["0..2 [[:w :x 1] [:w :y 1]]", "1..3 [[:w :x 2] [:w :y 2]]", "4..5 [[:r :x 1] [:r :y 2]]"],
        [
            "T2 wrote key :y = 2 after T1 had written it"
            " (line 6 read 2 and had seen the writer of the earlier value)",
            "T1 wrote key :x = 1 after T2 had written it"
            " (line 6 read 1 and had seen the writer of the earlier value)",
        ],
    ),
    "future-read": (
        "read-committed",
        ["0..1 [[:r :x 1] [:w :x 1]]"],
        ["T1 read key :x = 1 before it wrote that itself"],
    ),
    "lost-update": (
        "snapshot-isolation",
        ["0..2 [[:r :x nil] [:w :x 1]]", "1..3 [[:r :x nil] [:w :x 2]]"],
        ["T1 and T2 read key :x = nil and then wrote it: neither saw the other's update"],
    ),
    "G-single-item-realtime": (
        "strict-serializable",
        ["0..1 [[:w :x 1]]", "2..3 [[:w :x 2]]", "4..5 [[:r :x 1]]"],
        [
            "T1 had ended before T2 began",
            "T2 did not see key :x = 2, which T1 wrote"
            " (T1 began after the writer of the earlier value had ended)",
        ],
    ),
    "G0-realtime": (
        "strict-serializable",
        ["0..2 [[:w :x 1]]", "1..3 [[:w :x 2]]", "4..5 [[:r :x 1]]", "6..7 [[:r :x 2]]"],
        [
            "T2 wrote key :x = 2 after T1 had written it"
            " (line 8 read 2 after the writer of the earlier value had ended)",
            "T1 wrote key :x = 1 after T2 had written it"
            " (line 6 read 1 after the writer of the earlier value had ended)",
        ],
    ),
}


def edn(transactions: list[str]) -> str:
    """The events of such transactions, each by a client of its own, in the order of their moments."""
    events = {}
    for client, line in enumerate(transactions):
        moments, value = line.split(" ", 1)
        failed = value.startswith("x ")
        begin, end = map(int, moments.split(".."))
        value = value.removeprefix("x ")
        events[begin] = f"[{client} :invoke :txn {value}]"
        events[end] = f"[{client} {':fail' if failed else ':ok'} :txn {value}]"
    return "\n".join(events[moment] for moment in sorted(events))


def test_verdicts_of_elle():
    """All levels of all histories in verdicts.tsv. Where Elle says unknown, we may say ok. For registers we
    infer more than Elle does, and a violation that only we find must come with a cycle.
    """
    folder = data("transactions")
    for row in csv.DictReader((folder / "verdicts.tsv").read_text().splitlines(), delimiter="\t"):
        with q.History.load(folder / row["file"]) as history:
            for level in LEVELS:
                verdict = history.check(row["workload"], isolation=level)
                expected = "violated" if row[level] == "invalid" else "ok"
                stricter = row["workload"] == "rw-register" and verdict.verdict == "violated"
                assert verdict.verdict == expected or (stricter and verdict.anomalies[0]["cycle"]), (
                    row["file"],
                    str(verdict),
                )


@pytest.mark.parametrize(
    ("model", "anomaly"),
    [*(("list-append", name) for name in LISTS), *(("rw-register", name) for name in REGISTERS)],
)
def test_each_anomaly_is_explained(model, anomaly):
    """The weaker levels hold. The anomaly is named, with its transactions and the reasons."""
    violates, transactions, reasons = (LISTS if model == "list-append" else REGISTERS)[anomaly]
    with q.History.parse(edn(transactions)) as history:
        for level in LEVELS[: LEVELS.index(violates)]:
            assert history.check(model, isolation=level).ok, level
        verdict = history.check(model, isolation=violates)
    found = {a["name"]: a for a in verdict.anomalies}
    assert verdict.violates == violates and found[anomaly]["violates"] == violates, str(verdict)
    assert found[anomaly]["reasons"] == reasons


SKEW = ["0..2 [[:r :x nil] [:append :y 1]]", "1..3 [[:r :y nil] [:append :x 1]]"]
JSON = '{"process": %d, "type": "%s", "f": "txn", "value": [["r", "%s", null], ["append", "%s", 1]]}'
TABLE = '%d,%s,txn,"[[""r"", ""%s"", null], [""append"", ""%s"", 1]]"'
LOG = "INFO [2021-02-08 11:17:57,842] worker - jepsen.util %d\t:%s\t:txn\t[[:r :%s nil] [:append :%s 1]]"
WHOLE = '{"client": %d, "op": "txn", "value": [["r", "%s", []], ["append", "%s", 1]], "start": %d, "end": 3}'


def events(pattern: str) -> str:
    """A history in that format, of two clients that do not see each other's append."""
    lines = [(0, "invoke", "x", "y"), (1, "invoke", "y", "x"), (0, "ok", "x", "y"), (1, "ok", "y", "x")]
    return "\n".join(pattern % line for line in lines)


@pytest.mark.parametrize(
    "text",
    [
        edn(SKEW),
        edn(SKEW).replace(":txn ", ":transaction "),
        events("{:process %d, :type :%s, :value [[:r :%s nil] [:append :%s 1]]}"),
        events(JSON),
        "process,type,f,value\n" + events(TABLE),
        events(LOG),
        "\n".join([WHOLE % (0, "x", "y", 0), WHOLE % (1, "y", "x", 1)]),
    ],
    ids=["edn", "transaction", "without-f", "json", "table", "log", "whole"],
)
def test_every_form_of_a_file_has_transactions(text):
    """Each reads back to the same history, and names the lines."""
    with q.History.parse(text) as history:
        verdict = history.check("list-append")
        again = [q.History.parse(form).check("list-append") for form in (history.edn(), history.json())]
    first = verdict.anomalies[0]
    assert first["name"] == "G2-item" and verdict.violates == "serializable"
    assert all(f"(line {t['line']})" in str(verdict) for t in first["transactions"])
    assert [v.anomalies[0]["reasons"] for v in again] == [first["reasons"]] * 2


@pytest.mark.parametrize(
    ("transactions", "model", "says"),
    [
        (
            ["0..1 [[:append :x 1]]", "2..3 [[:append :x 1]]"],
            "list-append",
            "line 4: the value 1 was written to",
        ),
        (
            ["0..1 [[:w :x 1] [:w :x 1]]"],
            "rw-register",
            "line 2: the value 1 was written to :x before, on line 2",
        ),
        (["0..1 [[:r :x [7]]]"], "list-append", "line 2: the element 7 was read in :x, but no transaction"),
        (["0..1 [[:w :x 1]]"], "list-append", "line 2: list-append has the functions :r and :append, not :w"),
        (["0..1 [[:append :x 1]]"], "rw-register", "not :append; list-append has it"),
        (["0..1 [[:r :x 1]]"], "list-append", "line 2: a read of a list returns a list, not 1"),
        (["0..1 [[:append :x]]"], "list-append", "this is [:append :x]"),
        (["0..1 [[:append :x 1]]"], "kv", "line 2 has a transaction, which the model kv does not know"),
    ],
)
def test_what_is_no_history_of_such_transactions_is_refused(transactions, model, says):
    """The error has the line and the reason."""
    with q.History.parse(edn(transactions)) as history, pytest.raises(q.ParseError) as refused:
        history.check(model)
    assert says in str(refused.value)


def test_half_a_transaction_is_refused():
    """Refused: a transaction that was answered in part or without its reads, and an operation that is not a
    transaction.
    """
    begin = "[0 :invoke :txn [[:r :x nil] [:append :x 1]]]\n"
    for end, says in [
        (
            "[0 :ok :txn [[:r :x []]]]",
            "line 2: this transaction ended with other operations than it began with",
        ),
        ("[0 :ok :txn nil]", "line 2: this transaction ended ok, but does not say what it has read"),
        ("[1 :invoke :read nil]", "line 2: this is a read, not a transaction"),
    ]:
        with q.History.parse(begin + end) as history, pytest.raises(q.ParseError) as refused:
            history.check("list-append")
        assert says in str(refused.value)


def test_command(tmp_path):
    """The exit codes are those of other models; a refused file hides no other; JSON has the anomalies."""
    good, bad, odd = tmp_path / "good.edn", tmp_path / "bad.edn", tmp_path / "odd.edn"
    good.write_text(edn(["0..1 [[:w :x 1]]", "2..3 [[:r :x 1]]"]))
    bad.write_text(edn(["0..1 [[:w :x 1]]", "2..3 [[:r :x nil]]"]))
    odd.write_text(edn(["0..1 [[:w :x 1]]", "2..3 [[:r :x 5]]"]))
    code, out, error = check("--model", "rw-register", good, bad)
    assert code == 1 and not error and "G-single-item-realtime violates strict-serializable:" in out
    assert check("--model", "rw-register", "--isolation", "serializable", bad)[0] == 0
    picture = tmp_path / "cycle.svg"
    code, out, _ = check("--model", "rw-register", "--json", "--picture", picture, bad)
    assert "1  T1 had ended before T2 began" in picture.read_text()
    assert code == 1 and json.loads(out)["anomalies"][0]["transactions"][1]["line"] == 4
    assert ":x = 5 was read, but no transaction wrote it" in check("--model", "rw-register", odd)[1]
    code, out, error = check(good, "--model", "list-append")
    assert code == 2 and "good.edn: line 2: list-append has" in error
    assert (
        "there is no isolation level 'none'"
        in check("--model", "rw-register", "--isolation", "none", good)[2]
    )


Transaction = tuple[int, int, list[list]]  # begin, end, and its operations: [function, key, value]


def can_be_ordered(transactions: list[Transaction], strict: bool) -> bool:
    """Whether some serial order of the transactions gives the same reads. Every order is tried."""

    def go_on(state: dict[str, list[int]], left: frozenset[int]) -> bool:
        for i in left:
            begin, _, operations = transactions[i]
            new = dict(state)
            good = not (strict and any(transactions[k][1] < begin for k in left))
            for f, key, value in operations:
                old = new.get(key, [])
                good = good and (f != "r" or old == value)
                if f != "r":
                    new[key] = [*old, value] if f == "append" else [value]
            if good and go_on(new, left - {i}):
                return True
        return not left

    return go_on({}, frozenset(range(len(transactions))))


def drawn(r: random.Random, f: str) -> list[Transaction]:
    """Up to five transactions on two keys, whose reads return what the writes could have left."""
    moments = r.sample(range(10), 10)
    wrote: dict[str, list[int]] = {"x": [], "y": []}
    made: list[Transaction] = []
    for i in range(r.randint(2, 5)):
        operations = [[r.choice(["r", f]), r.choice("xy"), None] for _ in range(r.randint(1, 3))]
        made.append((min(moments[2 * i : 2 * i + 2]), max(moments[2 * i : 2 * i + 2]), operations))
    every = [operation for _, _, operations in made for operation in operations]
    for operation in every:
        if operation[0] == f:
            operation[2] = len(wrote[operation[1]]) + 1
            wrote[operation[1]].append(operation[2])
    for values in wrote.values():
        r.shuffle(values)
    for operation in every:
        if operation[0] == "r":
            seen = wrote[operation[1]][: r.randint(0, len(wrote[operation[1]]))]
            operation[2] = seen if f == "append" else seen[-1:]
    return made


@pytest.mark.parametrize(("model", "f"), [("list-append", "append"), ("rw-register", "w")])
def test_no_false_alarm(model, f):
    """A history that is reported as violated has no serial order, and nearly all histories without one are
    found.
    """
    r, missed = random.Random(1), 0
    for _ in range(400):
        transactions = drawn(r, f)
        lines = []
        for begin, end, operations in transactions:
            texts = [f"[:{o[0]} {o[1]} {o[2]}]" for o in operations]
            if f == "w":  # a register's read is its value, not a list of one
                texts = [text.replace("[]", "nil").replace(" [", " ").replace("]]", "]") for text in texts]
            lines.append(f"{begin}..{end} [{' '.join(texts)}]")
        with q.History.parse(edn(lines)) as history:
            for level in LEVELS[3:]:
                ordered = can_be_ordered(transactions, level == "strict-serializable")
                verdict = history.check(model, isolation=level)
                assert verdict.ok or not ordered, (edn(lines), str(verdict))
                missed += verdict.ok and not ordered
    assert missed < 8
