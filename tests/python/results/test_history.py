"""Histories: in and out, and every published verdict."""

import json
import os
import random
import re
import subprocess
import time

import pytest
import quorate as q
from checkout import data
from commands import check


def test_published_verdicts():
    """Every history of verdicts.tsv; the fifty logs of etcd together in few states."""
    folder = data("histories")
    rows = [line.split("\t") for line in (folder / "verdicts.tsv").read_text().splitlines()[1:] if line]
    states = 0
    for name, model, linearizable, *_ in rows:
        match = re.fullmatch(r"([\w-]+)\((.*)\)", model)
        assert match
        # The registers of Knossos's histories began as nil. Its tests give 0, and let nil fit any value.
        initial = None if match[2] == "nil" or name.startswith("knossos/") else match[2].strip("'")
        with q.History.load(folder / name) as history:
            verdict = history.check(match[1], initial)
            states += verdict.states if name.startswith("etcd") else 0
        assert verdict.ok == (linearizable == "yes"), (name, str(verdict))
    assert 0 < states < 5000


def test_export_and_import():
    """JSON comes back exactly, EDN with the same operations; a saved file is recognised."""
    with q.Cluster("raft", nodes=3, seed=6) as c:
        c.apply(q.Plan().every(0.3, "crash", node="leader", for_="200ms"))
        c.load(clients=4, operations=200)
        history = c.history()
    text = history.to_json()
    again = q.History.parse(text)
    assert again.to_json() == text and len(again) == len(history) == len(history.operations)
    edn = q.History.parse(history.edn())
    assert len(edn) == len(history)
    assert again.check("kv").ok and "ok (200 operations, " in str(edn.check("kv"))
    frame = history.to_pandas()
    assert len(frame) == len(history) and frame["latency"].min() > 0


def test_what_only_begins_like_a_number_is_text():
    """No reader of EDN takes 10.0.0.1 for a number."""
    table = "process,type,f,value\n0,invoke,write,10.0.0.1\n0,ok,write,10.0.0.1\n"
    history = q.History.parse(table)
    assert ':value "10.0.0.1"' in history.edn()
    assert len(q.History.parse(history.edn())) == 1


def test_files(tmp_path):
    """save() and load()."""
    with q.Cluster("raft") as c:
        kv = c.client()
        kv.put("k", "v")
        assert kv.get("k") == "v"
        for name in ("h.json", "h.edn"):
            c.history().save(tmp_path / name)
            assert len(q.History.load(tmp_path / name)) == 2


def test_a_violation_is_explained():
    """The first bad operation, and why."""
    text = """{"history": [
{"process": 1, "f": "put", "key": "k", "value": "a", "outcome": "ok", "invoke_order": 0, "return_order": 1},
{"process": 2, "f": "get", "key": "k", "result": "b", "outcome": "ok", "invoke_order": 2, "return_order": 3}
]}"""
    with q.History.parse(text) as history:
        verdict = history.check("kv")
    assert verdict.verdict == "violated" and verdict.bad == 1 and verdict.prefix == 1
    assert '"b"' in verdict.explanation and "violated" in str(verdict)


def test_a_register_that_began_with_a_value():
    """A file does not give the initial value, so the explanation of a violation says how to set it."""
    text = "{:process 1 :type :invoke :f :cas :value [1 2]}{:process 1 :type :ok}"
    with q.History.parse(text) as history:
        assert "what the cas expects, say so: `initial`" in history.check("cas-register").explanation
        assert history.check("cas-register", initial="1").ok


@pytest.mark.slow
def test_budget_is_honoured():
    """A hard history ends as unknown soon after its budget of time."""
    operations = [
        f'{{"process": {p}, "f": "write", "value": "{p}", "outcome": "ok", "invoke_order": {p}, '
        f'"return_order": {1000 + p}}}'
        for p in range(60)
    ]
    operations += [
        f'{{"process": {100 + p}, "f": "cas", "expected": "{p}", "value": "{(p * 7 + 3) % 60}", '
        f'"outcome": "ok", "invoke_order": {100 + p}, "return_order": {2000 + p}}}'
        for p in range(60)
    ]
    operations.append(
        '{"process": 500, "f": "read", "result": "nobody wrote this", "outcome": "ok", "invoke_order": 3000, '
        '"return_order": 3001}'
    )
    with q.History.parse('{"history": [' + ",\n".join(operations) + "]}") as history:
        began = time.process_time()
        verdict = history.check("cas-register", seconds=0.3)
        assert time.process_time() - began < 2
    assert verdict.verdict in ("unknown", "violated")


WRITE = "{:process 0, :type :invoke, :f :write, :value %s}\n{:process 0, :type :ok, :f :write, :value %s}\n"
READ = "{:process :r, :type :invoke, :f :read, :value nil}\n{:process :r, :type :ok, :f :read, :value %s}\n"


@pytest.mark.slow
def test_every_file_is_judged(tmp_path):
    """An unreadable file is named, and hides no other verdict. In the exit code a violation outranks it, and
    unknown does not. A Jepsen test is a folder, and `-` is standard input.
    """
    good, strange, test = tmp_path / "good.edn", tmp_path / "strange.edn", tmp_path / "latest"
    good.write_text(WRITE % (1, 1) + READ % 1)
    strange.write_text("{:process 0, :type :invoke, :f :transmogrify, :value 1}\n")
    test.mkdir()
    (test / "history.txt").write_text(
        "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n"
    )
    code, out, error = check(good, strange, test, "-", given=good.read_bytes())
    assert code == 1 and "strange.edn: line 1" in error and "transmogrify" in error
    assert "good.edn: linearizability: ok" in out and "latest: linearizability: violated" in out
    assert "\n-: linearizability: ok" in out
    code, out, error = check("--json", strange, good)
    data = json.loads(out)
    assert code == 2 and data["verdict"] == "ok" and [f["verdict"] for f in data["files"]] == [None, "ok"]
    assert check("--json", strange)[:2] == (2, "")
    assert "this directory has no history.edn, " in check(tmp_path)[2]


@pytest.mark.slow
@pytest.mark.parametrize(
    "text", ["", "[]", '{"history": [], "order": 0}', "INFO main - started\n", "{:process :nemesis}"]
)
def test_no_operation_no_verdict(tmp_path, text):
    """A file without operations is refused. The verdict of an empty history is unknown."""
    path = tmp_path / "server.log"
    path.write_text(text)
    code, out, error = check(path)
    assert code == 2 and not out and "server.log: " in error and "there is no" in error


def test_nobody_was_answered():
    """If there is no answered operation, nothing was judged, and the verdict is unknown."""
    for text, why in (
        ("[]", "there is no operation"),
        ("[0 :invoke :write 1] [0 :info :write 1]", "no operation was answered"),
    ):
        verdict = q.History.parse(text).check("cas-register")
        assert verdict.verdict == "unknown" and verdict.explanation == f"nothing was checked: {why}"


def test_a_violation_is_told_in_the_words_of_the_file():
    """The explanation has clients, keys and values as written, and the event's index and line. Terminal
    control characters are escaped.
    """
    text = (WRITE % ('"héllo"', '"héllo"') + READ % '"\x1b[31m\u202eλ"').replace(
        ":ok, :f :read", ":ok, :index 77, :f :read"
    )
    verdict = q.History.parse(text.encode("utf-16")).check("cas-register")
    assert verdict.event == 77 and verdict.line == 4 and verdict.bad == 1
    assert verdict.explanation.startswith(
        'read() by client :r returned "\\u001b[31m\\u202eλ" (event 77, line 4), but no order'
    )
    assert verdict.explanation.endswith('they leave the register at "héllo"')


def test_a_stale_read_among_thousands():
    """20,000 operations of ten clients on one key, of which one reads what was overwritten long ago.
    It is found without a search. bench/speed/histories.py measures the time.
    """
    lines = []
    for i in range(0, 20_000, 10):
        writer = i // 10 % 10
        value = i - 500 if i == 15_000 else i
        lines += [
            f"[{p} :invoke {':write' if p == writer else ':read'} {i if p == writer else 'nil'}]"
            for p in range(10)
        ]
        lines += [f"[{writer} :ok :write {i}]"]
        lines += [f"[{p} :ok :read {value if p == 9 - writer else i}]" for p in range(10) if p != writer]
    verdict = q.History.parse("\n".join(lines)).check("cas-register")
    assert verdict.verdict == "violated" and verdict.states == 0 and "returned 14500 " in verdict.explanation


def test_errors_hold_nothing_that_a_terminal_obeys():
    """Terminal control characters in names from a file are escaped."""
    with pytest.raises(q.ParseError) as error:
        q.History.parse("{:process 0 :type :invoke :f :\x1bred}")
    assert "the function :\\u001bred is not known" in str(error.value)


@pytest.mark.parametrize(
    "text",
    ["client,start,end,value\n0,1.5,2.5,7\n", "<!DOCTYPE html><html></html>"],
    ids=["table", "page"],
)
def test_what_holds_no_events_is_told_what_does(text):
    with pytest.raises(q.QuorateError, match="no operation in this text: events are EDN, JSON"):
        q.History.parse(text)


def test_a_pipe_is_read(tmp_path):
    """As the shell hands one over: quorate check <(gunzip -c x.gz)."""
    pipe = tmp_path / "pipe"
    os.mkfifo(pipe)
    writer = subprocess.Popen(["sh", "-c", f"printf '%s' \"$0\" >{pipe}", WRITE % (1, 1) + READ % 2])
    code, out, _ = check(pipe)
    assert code == 1 and "returned 2" in out and writer.wait() == 0


def test_registers_that_began_with_any_value():
    """With `any`, each register starts with one unknown value. "any" in quotes is that text."""
    held = "{:process 0 :type :invoke :f :read :key %s}{:process 0 :type :ok :value %s}"
    write = "{:process 0 :type :invoke :f :write :key 1 :value 7}{:process 0 :type :ok}"
    for text, initial, verdict in (
        (held % (1, 5) + held % (2, 6), "any", "ok"),
        (held % (1, 5) + held % (1, 6), "any", "violated"),
        (held % (1, 5) + write + held % (1, 7), "any", "ok"),
        (held % (1, 5) + write + held % (1, 5), "any", "violated"),
        (held % (1, '"any"'), "'any'", "ok"),
        (held % (1, 5), "'any'", "violated"),
    ):
        found = q.History.parse(text).check("cas-register", initial=initial)
        assert found.verdict == verdict, (text, initial)
    with pytest.raises(q.ArgumentError, match="any"):
        q.History.parse(held % (1, 5)).check("counter", initial="any")


@pytest.mark.slow
def test_any_beginning_is_as_good_as_the_best_one():
    """Small histories drawn at random: `any` says what trying every value says."""
    draw = random.Random(7)
    seen = set()
    for _ in range(400):
        events, free, open_ = [], list(range(3)), {}
        for _ in range(12):
            if free and (len(open_) == 0 or draw.random() < 0.5):
                p = free.pop(draw.randrange(len(free)))
                f = draw.choice(["read", "read", "write", "cas"])
                pair = f"[{draw.randrange(3)} {draw.randrange(3)}]"
                value = {"read": "nil", "write": draw.randrange(3)}.get(f, pair)
                open_[p] = (f, value)
                events.append(f"[{p} :invoke :{f} {value}]")
            else:
                p = draw.choice(list(open_))
                f, value = open_.pop(p)
                free.append(p)
                events.append(f"[{p} :ok :{f} {draw.randrange(3) if f == 'read' else value}]")
        history = q.History.parse("\n".join(events))
        each = [history.check("cas-register", initial=i).verdict for i in ("0", "1", "2", "9")]
        verdict = history.check("cas-register", initial="any").verdict
        assert verdict == ("ok" if "ok" in each else "violated"), events
        seen.add(verdict)
    assert seen == {"ok", "violated"}


def test_columns_that_were_not_read_are_named():
    text = "process,type,f,value,node\n0,invoke,write,1,a\n0,ok,write,1,a\n"
    verdict = q.History.parse(text).check("cas-register")
    assert verdict.ok and verdict.unread == "node"
    assert str(verdict).endswith("columns that were not read: node")


def test_a_cluster_says_that_linearizability_omits_stale_reads():
    with q.Cluster("raft", nodes=3) as c:
        reader = c.client()
        reader.put("x", "old")
        c.run(0.1)
        c.isolate("leader")
        c.run(1)
        c.client().put("x", "new")
        assert c.check()["linearizability"].evidence == "2 operations"
        assert reader.get("x", read="stale") == "old"
        assert c.check()["linearizability"].evidence == "2 operations; not checked: 1 stale read"


def test_a_cluster_counts_a_scan_as_evidence():
    with q.Cluster("raft", nodes=3) as c:
        client = c.client()
        client.put("a/1", "x")
        assert client.scan(prefix="a/") == [("a/1", client.get("a/1"))]
        assert c.check()["linearizability"].evidence == "3 operations"


def test_a_verdict_shows_its_evidence():
    """Operations that were not answered, or that promise nothing, are not counted."""
    history = q.History.parse("""
        {:process 0, :type :invoke, :f :put, :key "a", :value 1} {:process 0, :type :ok}
        {:process 0, :type :invoke, :f :get, :key "b"} {:process 0, :type :ok}
        {:process 0, :type :invoke, :f :get, :key "a", :stale true} {:process 0, :type :ok}
        {:process 0, :type :invoke, :f :put, :key "c", :value 1} {:process 0, :type :info}
    """)
    verdict = history.check("kv")
    assert (verdict.judged, verdict.evidence) == (2, "2 operations on 2 keys; not checked: 1 stale read")
    assert str(verdict).startswith("linearizability: ok") and verdict.evidence in str(verdict)


@pytest.mark.parametrize(
    ("text", "model"),
    [
        ("[0 :invoke :scan nil] [0 :ok :scan [1 2]]", "kv"),
        ("[0 :invoke :txn []] [0 :ok :txn []]", "list-append"),
    ],
)
def test_nothing_to_judge_is_not_called_ok(text, model):
    verdict = q.History.parse(text).check(model)
    assert verdict.verdict == "unknown" and verdict.judged == 0
    assert ": unknown, nothing to judge (" in str(verdict) and ": ok" not in str(verdict)


def test_a_client_keeps_its_order_where_times_are_equal():
    rows = "client,op,value,start,end\na,write,1,0,1\na,write,2,1,2\n%s,read,1,2,3\n"
    verdicts = [q.History.parse(rows % reader).check("cas-register").verdict for reader in "ab"]
    assert verdicts == ["violated", "ok"]


def test_numbers_that_a_model_cannot_hold_are_not_judged():
    """Beyond 64 bits, two numbers must not look the same."""
    huge = 2**64
    history = q.History.parse(
        f"[0 :invoke :add {huge}] [0 :ok :add] [0 :invoke :read] [0 :ok :read {huge + 1}]"
    )
    verdict = history.check("counter")
    assert (verdict.verdict, verdict.judged) == ("unknown", 0) and "add(" in verdict.explanation
    with pytest.raises(q.QuorateError, match="a counter begins with a whole number"):
        history.check("counter", initial="five")


def test_the_first_fencing_token_may_be_zero():
    text = "{:process 0, :type :invoke, :f :acquire} {:process 0, :type :ok, :result 0}"
    assert q.History.parse(text).check("lock").ok


def test_an_error_in_a_table_names_its_cell():
    with pytest.raises(q.ParseError, match="line 2, column 14: "):
        q.History.parse("client,op,key,value,start,end\nanna,put,k,1,late,2\n")


def test_a_spent_budget_counts_operations_in_the_plural():
    with q.Cluster("raft") as c:
        c.load(clients=4, operations=100, keys=1)
        assert " operations on key " in str(c.history().check(memory=1000))


def test_ten_clients_that_append_to_one_key_need_few_states():
    chance, value, steps, lines = random.Random(1), "", {}, []
    for number in range(6000):  # an operation takes three steps: its call, its effect and its return
        client = chance.randrange(10)
        new = "invoke", chance.choice(["get", "get", "append", "append", "append", "put"]), f"x{number}y"
        step, f, text = steps.pop(client, new)
        if step == "effect":
            value = {"get": value, "put": text, "append": value + text}[f]
            steps[client] = "ok", f, value if f == "get" else text
            continue
        lines.append(f'{{:process {client}, :type :{step}, :f :{f}, :key "k", :value "{text}"}}')
        if step == "invoke":
            steps[client] = "effect", f, text
    result = q.History.parse("\n".join(lines)).check("append-kv", "")
    assert result.verdict == "ok" and result.states < 100_000


def test_a_frame_has_the_latencies_of_the_report_at_a_fixed_rate():
    pytest.importorskip("pandas")
    with q.Cluster(seed=1) as c:
        c.run(1)
        c.crash("leader", at=1.5)
        report = c.load(duration=2, rate=500, clients=2)
        frame = c.history().to_pandas()
    latencies = sorted(frame.latency[frame.outcome == "ok"])
    for name, share in {"p50": 0.5, "p99": 0.99, "max": 1}.items():
        assert latencies[int((len(latencies) - 1) * share + 0.5)] == pytest.approx(report.latency[name])
    assert (frame.late_ns > 0.05e9).sum() > 25  # an outage of over 0.1 s, at 500 requests a second
