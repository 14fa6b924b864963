"""Transactional histories: which isolation level they have, and why they have no stronger one."""

from __future__ import annotations

import csv
import json
import random
import tarfile

import pytest
import quorate as q
from checkout import OWN_DATA, data
from commands import check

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
    "reordered-appends": (
        "read-committed",
        ["0..1 [[:append :x 4] [:append :x 5] [:append :x 6]]", "2..3 [[:r :x [5 4 6]]]"],
        ["T1 read 5 in key :x, but not after the element that T2 had appended before it"],
    ),
    "no-order": (  # both append to :y, so one is in the other's snapshot
        "snapshot-isolation",
        ["0..2 [[:r :x []] [:append :y 1]]", "1..3 [[:r :y []] [:append :y 2] [:append :x 2]]"],
        [
            "no order of these transactions explains what was read: each order of their writes makes one of"
            " them miss a write in its snapshot, or lets two that write the same key run at the same time"
        ],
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
    "unwritten-value": (
        "read-uncommitted",
        ["0..1 [[:r :x 5]]", "2..3 [[:r :x 6]]"],
        ["T1 read key :x = 6, which no transaction wrote, but the key began as 5"],
    ),
    "G0": (  # each overwrites what the other has not committed: Maelstrom's issue 56
        "read-uncommitted",
        [
            "0..2 [[:w :x 1] [:r :x 1] [:r :x 10] [:w :x 2] [:w :x 3] [:r :x 3]]",
            "1..3 [[:r :x 1] [:w :x 10] [:r :x 3] [:w :x 11]]",
        ],
        ["T2 wrote key :x = 10 after T1 had written it", "T1 wrote key :x = 2 after T2 had written it"],
    ),
    "no-order": (  # the second writer of :x is after the first, and before its reader
        "serializable",
        ["0..3 [[:r :x nil] [:w :x 1]]", "1..4 [[:w :x 2] [:r :y nil]]", "2..5 [[:r :x 1] [:w :y 1]]"],
        [
            "no order of these transactions explains what was read:"
            " in each, one of them would have read another value"
        ],
    ),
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


@pytest.fixture(params=["own", "public"])
def judged_by_elle(request, tmp_path):
    if request.param == "public":
        return data("transactions")
    with tarfile.open(OWN_DATA / "transactions.tar.xz") as archive:
        for member in filter(tarfile.TarInfo.isfile, archive):
            (tmp_path / member.name.partition("/")[2]).write_bytes(archive.extractfile(member).read())
    return tmp_path


@pytest.mark.slow
@pytest.mark.parametrize("table", ["verdicts.tsv", "sessions.tsv"])
def test_verdicts_of_elle(table, judged_by_elle):
    """All levels of all histories. What is unknown to Elle may be ok. Of registers more is known here than
    Elle assumes: then a cycle shows it, or the search for an order.
    """
    folder = judged_by_elle
    for row in csv.DictReader((folder / table).read_text().splitlines(), delimiter="\t"):
        with q.History.load(folder / row["file"]) as history:
            for level in list(row)[2:-1]:
                verdict = history.check(row["workload"], isolation=level)
                expected = "violated" if row[level] == "invalid" else "ok"
                shown = any(a["cycle"] or a["name"] == "no-order" for a in verdict.anomalies[:1])
                stricter = row["workload"] == "rw-register" and shown
                assert verdict.verdict == expected or stricter, (row["file"], str(verdict))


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
        edn(SKEW).replace(":txn", ":read", 1).replace(":txn", ":write", 1).replace(":txn", ":read"),
        edn(SKEW).replace(":txn", ":go-to-lunch"),
        "\n".join([WHOLE % (0, "x", "y", 0), WHOLE % (1, "y", "x", 1)]).replace("txn", "read"),
        "\n".join(line for line in edn(SKEW).splitlines() if ":ok" in line),
        "process,type,f,value\n" + events(TABLE).replace('""', "'").replace("null", "None"),
        "process,type,f,value\n" + events("""%d,%s,txn,"[('r', ""%s's"", []), ('append', '%s\\'s', 1)]" """),
    ],
    ids=[
        *("edn", "transaction", "without-f", "json", "table", "log", "whole"),
        *("read-and-write", "own-label", "whole-read", "completions", "python", "python-tuples"),
    ],
)
def test_every_form_of_a_file_has_transactions(text):
    """Each reads back to the same history, and names the lines."""
    with q.History.parse(text) as history:
        verdict = history.check("list-append")
        again = [q.History.parse(form).check("list-append") for form in (history.edn(), history.to_json())]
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


@pytest.mark.slow
def test_command(tmp_path):
    """The exit codes are those of other models; a refused file hides no other; JSON has the anomalies."""
    good, bad, odd = tmp_path / "good.edn", tmp_path / "bad.edn", tmp_path / "odd.edn"
    good.write_text(edn(["0..1 [[:w :x 1]]", "2..3 [[:r :x 1]]"]))
    bad.write_text(edn(["0..1 [[:w :x 1]]", "2..3 [[:r :x nil]]"]))
    odd.write_text(edn(["0..2 [[:w :x 1]]", "1..3 [[:r :x 5]]"]))
    code, out, error = check("--model", "rw-register", good, bad)
    assert code == 1 and not error and "G-single-item-realtime violates strict-serializable:" in out
    assert check("--model", "rw-register", "--isolation", "serializable", bad)[0] == 0
    picture = tmp_path / "cycle.svg"
    code, out, _ = check("--model", "rw-register", "--json", "--picture", picture, bad)
    assert "1  T1 had ended before T2 began" in picture.read_text()
    assert json.loads(out)["judged"] == 2
    assert code == 1 and json.loads(out)["anomalies"][0]["transactions"][1]["line"] == 4
    assert ":x = 5 was read, but no transaction wrote it" in check("--model", "rw-register", odd)[1]
    firsts = [check("--model", "rw-register", "--initial", first, odd)[0] for first in ("5", "nil")]
    assert firsts == [0, 1]
    code, out, error = check(good, "--model", "list-append")
    assert code == 2 and "good.edn: line 2: list-append has" in error
    assert (
        "there is no isolation level 'none'"
        in check("--model", "rw-register", "--isolation", "none", good)[2]
    )


def judge(text: str, model: str, level: str | None = None, initial: str | None = None) -> q.HistoryVerdict:
    with q.History.parse(text) as history:
        return history.check(model, initial, isolation=level)


def in_turn(*values: str) -> str:
    """One client runs these transactions."""
    return "\n".join(f"[0 :{kind} :txn {value}]" for value in values for kind in ("invoke", "ok"))


@pytest.mark.parametrize(
    ("values", "initial", "anomaly"),
    [
        (["[[:r :x 0] [:r :y 7]]", "[[:w :x 1]]", "[[:r :x 1] [:r :y 7]]"], None, None),
        (["[[:r :x 0]]", "[[:w :x 1]]", "[[:r :x 0]]"], None, "G-single-item-realtime"),
        (["[[:w :x 1]]", "[[:r :x 9]]"], "any", "G-single-item-realtime"),
        (["[[:r :x 9]]", "[[:r :x nil]]"], None, "unwritten-value"),
        (["[[:r :x 0] [:w :x 1]]", "[[:r :x 0] [:w :x 2]]"], None, "lost-update"),
        (["[[:r :x 0]]"], "0", None),
        (['[[:r :x "old"]]'], "old", None),
        (["[[:r :x 0]]"], "nil", "unwritten-value"),
        (["[[:r :x nil]]"], "0", "unwritten-value"),
        (["[[:append :x 3]]", "[[:r :x [1 2 3]] [:r :y [1 2]]]"], "[1 2]", None),
        (["[[:append :x 3]]", "[[:r :x [1 3]] [:r :y []]]"], "any", None),
        (["[[:append :x 3]]", "[[:r :x [3 1]]]"], "any", "unwritten-value"),
        (["[[:append :x 3]]", "[[:r :x [3]]]"], "[1]", "unwritten-value"),
        (["[[:append :x 3]]", "[[:r :x [1 3]]]"], "nil", "unwritten-value"),
    ],
)
def test_a_key_has_one_initial_value(values, initial, anomaly):
    model = "list-append" if "append" in values[0] else "rw-register"
    verdict = judge(in_turn(*values), model, initial=initial)
    assert [a["name"] for a in verdict.anomalies[:1]] == ([anomaly] if anomaly else []), str(verdict)
    assert verdict.ok == (not anomaly)


def test_the_initial_value_is_not_written_again():
    with pytest.raises(q.ParseError, match="line 2: the value 0 is written to :x, which had it at first"):
        judge(in_turn("[[:w :x 0]]"), "rw-register", initial="0")


@pytest.mark.parametrize(
    ("told", "seen", "verdict"),
    [("[1]", "[2]", "violated"), ("nil", "[2]", "ok"), ("[1]", "[]", "ok"), ("[8]", "[]", "ok")],
    ids=["committed", "no answer", "perhaps aborted", "its answer does not count"],
)
def test_reads_of_an_info_count_once_it_has_committed(told, seen, verdict):
    """Also after the history was saved in either form."""
    with q.History.parse(f"""
        [0 :invoke :txn [[:r :x nil] [:append :y 2]]]  [1 :invoke :txn [[:append :x 1] [:r :y nil]]]
        [0 :info :txn [[:r :x {told}] [:append :y 2]]] [1 :ok :txn [[:append :x 1] [:r :y {seen}]]]
    """) as history:
        forms = [history, q.History.parse(history.edn()), q.History.parse(history.to_json())]
        assert [h.check("list-append", isolation="read-committed").verdict for h in forms] == [verdict] * 3


def test_a_session_sees_its_own_writes():
    """A failed transaction in between does not end the session. Another client may still miss the write."""
    text = in_turn("[[:append :x 1]]") + "\n[0 :invoke :txn []] [0 :fail :txn []]\n" + in_turn("[[:r :x []]]")
    verdict = judge(text, "list-append", "strong-session-serializable")
    assert verdict.violates == "strong-session-snapshot-isolation"
    assert verdict.anomalies[0]["name"] == "G-single-item-process"
    assert verdict.anomalies[0]["reasons"][0] == "the client of T1 ran T2 after it"
    assert judge(text, "list-append", "strong-session-read-committed").ok
    two = edn(["0..1 [[:append :x 1]]", "2..3 [[:r :x []]]"])
    assert judge(two, "list-append", "strong-session-serializable").ok
    assert judge(two, "list-append", "strong-snapshot-isolation").violates == "strong-snapshot-isolation"


def test_other_names_of_levels():
    for name in ("strong-serializable", "repeatable-read", ":conflict-serializable", "PL-3"):
        assert judge(edn(SKEW), "list-append", name).violates == "serializable"
    assert judge(edn(SKEW), "list-append", "PL-SI").ok
    said = str(judge(edn(SKEW), "list-append", "repeatable-read"))
    assert "PostgreSQL's repeatable read is snapshot-isolation" in said


def test_what_a_history_cannot_show_is_unknown():
    """Real time without invocations; the session of a client that does two things at once."""
    ends = "[0 :ok :txn [[:append :x 1]]]\n[1 :ok :txn [[:r :x []]]]"
    verdict = judge(ends, "list-append")
    assert verdict.verdict == "unknown" and "line 1: this transaction has no invocation" in str(verdict)
    assert judge(ends, "list-append", "strong-session-serializable").ok
    with q.History.parse(ends) as history:
        assert [judge(form, "list-append").verdict for form in (history.edn(), history.to_json())] == [
            "unknown"
        ] * 2
    both = "\n".join([WHOLE % (0, "x", "y", 0), WHOLE % (0, "z", "x", 1)])
    verdict = judge(both, "list-append", "strong-session-serializable")
    assert verdict.verdict == "unknown" and "sessions cannot be checked" in str(verdict)


def test_a_violation_without_a_cycle_shows_only_its_own_transactions():
    hidden = edn(REGISTERS["no-order"][1])
    others = in_turn(*[f"[[:w :z {i}]]" for i in range(62)])
    verdict = judge(f"{hidden}\n{others}", "rw-register", "serializable")
    assert [t["number"] for t in verdict.anomalies[0]["transactions"]] == [0, 1, 2]
    assert verdict.evidence == "65 transactions on 3 keys"
    assert judge(f"{hidden}\n{others}", "rw-register", "read-committed").exact


def test_a_cluster_mixes_single_operations_and_transactions():
    """kv also judges what the other model cannot: a value that is written twice, and a deletion."""
    with q.Cluster("raft", nodes=6, shards=2, seed=2) as c:
        client = c.client()
        client.put("a", "1")
        with client.transaction() as t:
            t["b"] = t["a"] + "2"
        assert client.get("b") == "12"
        simple = c.history()
        client.put("a", "1")
        client.delete("b")
        whole = c.history()
    for model in ("kv", "rw-register"):
        assert simple.check(model).ok and simple.check(model).judged == len(simple)
    assert whole.check("kv").ok
    with pytest.raises(q.ParseError, match="The model kv can check this history"):
        whole.check("rw-register")
    for history, model in ((simple, "kv"), (simple, "rw-register"), (whole, "kv")):
        stale = history.to_json().replace('"result": "12"', '"result": "1"')
        assert judge(stale, model).verdict == "violated"


def test_many_transactions_of_shards_have_a_witness():
    with q.Cluster("raft", nodes=3, shards=2, seed=2) as c:
        client = c.client()
        for i in range(100):
            with client.transaction() as t:
                t["a"] = t["b"] = str(i)
        result = c.check()
    result.assert_ok()
    assert result["strict-serializability"].evidence == "100 operations"


def test_a_store_mixes_lists_and_single_values():
    """Each kind has keys of its own. An append need not tell the new length."""
    text = """
        {:process 0, :type :invoke, :f :txn, :value [[:append "l" "1"]]}
        {:process 0, :type :ok, :value [[:append "l" "1"]]}
        {:process 0, :type :invoke, :f :append, :key "k", :value "1"} {:process 0, :type :ok}
        {:process 0, :type :invoke, :f :get, :key "%s"} {:process 0, :type :ok, :value "1"}
    """
    assert judge(text % "k", "kv").ok and judge(text % "k", "kv").evidence == "3 transactions on 2 keys"
    assert judge(text % "other", "kv").verdict == "violated"
    shared = judge(text % "l", "kv")
    assert shared.verdict == "unknown" and 'the key "l" is used as a list and as a single value' in str(
        shared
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


@pytest.mark.slow
@pytest.mark.parametrize(("model", "f"), [("list-append", "append"), ("rw-register", "w")])
def test_ok_means_that_there_is_an_order(model, f):
    """A small history is ok exactly if it has an order."""
    r = random.Random(1)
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
                assert verdict.ok == ordered, (edn(lines), str(verdict))
