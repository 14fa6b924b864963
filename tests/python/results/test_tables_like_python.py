"""Tables are read as Python's csv module reads them, and exported EDN keeps Jepsen's rules for processes."""

import csv
import io
import json
import random
import re

import pytest
import quorate as q
from random_stores import coarse_rows, table_of
from sizes import sized

HEADING = ["client", "op", "key", "value", "start", "end", "outcome"]
PIECES = [*"a\"',;\t|\\/[](){}\n\x01\x7fü\u2028😀", " b", '""', "\r\n", "\\u0041", "\\n"]
SEEDS = range(sized(200, 5000))


def text(r):
    """Letters at both ends keep it from being a number, a list or padding."""
    return "v" + "".join(r.choices(PIECES, k=r.randint(0, 5))) + "w"


def table(rows, heading=HEADING, **dialect):
    out = io.StringIO()
    csv.writer(out, **dialect).writerows([heading, *rows])
    return out.getvalue()


@pytest.mark.parametrize("write", [repr, json.dumps, lambda pair: json.dumps(pair, indent=1), tuple])
def test_a_list_in_a_cell_has_the_values_that_were_written(write):
    for seed in SEEDS:
        r = random.Random(seed)
        old, new = r.choice([text(r), 7]), text(r)
        rows = [[1, "put", "k", old, 0, 1, "ok"], [1, "cas", "k", write([old, new]), 2, 3, "ok"]]
        dialect = {"delimiter": r.choice(",;\t|"), "quoting": r.choice([csv.QUOTE_MINIMAL, csv.QUOTE_ALL])}
        history = q.History.parse(table(rows, **dialect))
        assert [op["value"] for op in history.operations] == [str(old), new], seed
        assert history.check("kv").verdict == "ok", seed


@pytest.mark.parametrize("write", [repr, json.dumps])
def test_a_nested_list_has_the_values_that_were_written(write):
    for seed in SEEDS:
        value = text(random.Random(seed)) + "\U000e0001"
        rows = [[1, "txn", "", repr([["w", "k", value]]), 0, 1, "ok"]]
        rows += [[1, "txn", "", write([["r", "k", value]]), 2, 3, "ok"]]
        rows += [[1, "txn", "", json.dumps([["r", "k", value]], ensure_ascii=False), 4, 5, "ok"]]
        assert q.History.parse(table(rows)).check("rw-register", "nil").verdict == "ok", seed


def test_quotation_marks_mean_what_they_mean_to_python():
    compared = 0
    for seed in SEEDS:
        r = random.Random(seed)
        cell = "".join(r.choices(['"', '"', "a", "b c", "\t"], k=r.randint(0, 6))) + "z"
        raw = "\t".join(HEADING) + f"\n1\tput\tk\t{cell}\t0\t1\tok\n"
        [_, row] = csv.reader(io.StringIO(raw), delimiter="\t")
        if len(row) == len(HEADING) and row[-1] == "ok":  # Python lets an open quotation swallow the rest
            assert q.History.parse(raw).operations[0]["value"] == row[3], raw
            compared += 1
    assert compared > len(SEEDS) / 4


@pytest.mark.parametrize("more", [[f"note{i}" for i in range(600)], ["a remark\non two lines"]])
@pytest.mark.parametrize(("read", "verdict"), [("v", "ok"), ("w", "violated")])
def test_a_heading_may_have_any_other_columns(more, read, verdict):
    rows = [[1, "put", "k", "v", 0, 1, "ok"], [1, "get", "k", read, 2, 3, "ok"]]
    for first, last in ((more, []), ([], more)):
        padded = [[""] * len(first) + row + [""] * len(last) for row in rows]
        assert q.History.parse(table(padded, first + HEADING + last)).check("kv").verdict == verdict


def test_exported_edn_keeps_the_rules_of_jepsen():
    """A process is an integer, has one operation in flight, and ends with its first :info."""
    for seed in SEEDS:
        rows = coarse_rows(random.Random(seed), 12, unknown=0.2)
        history = q.History.parse(table_of(rows).replace("c0,", "0,"))
        last = {}
        for process, kind in re.findall(r"\{:process (\S+), :type :(\w+)", history.edn()):
            assert process.isdigit(), seed
            assert last.get(process, "ok") == ("ok" if kind == "invoke" else "invoke"), seed
            last[process] = kind
        again = q.History.parse(history.edn())
        assert len(again) == len(history) and again.check("kv").verdict == "ok", seed


def test_exported_edn_keeps_the_order_of_a_client_with_equal_times():
    history = q.History.parse(table([["a", "put", "x", 1, 0, 1, "ok"], ["a", "get", "x", "", 1, 2, "ok"]]))
    assert q.History.parse(history.edn()).check("sequential").verdict == "violated"
