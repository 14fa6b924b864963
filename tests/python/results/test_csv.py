"""CSV as spreadsheets and people save it, for networks and for histories; and the CSV that sweeps write."""

import csv
import json
import re

import pytest
import quorate as q


def sample(tmp_path, content, column="late"):
    path = tmp_path / "ping.csv"
    path.write_bytes(content if isinstance(content, bytes) else content.encode())
    network = q.Topology(jitter={"csv": path, "column": column}, unit="ms")
    return json.loads(network.to_json())["jitter"]["sample"]


@pytest.mark.parametrize(
    "content",
    [
        "late\n1,25\n0,5\n1002,75",
        'late\n"1,25"\n"0,5"\n"1002,75"\n',
        "host;late\r\na;1,25\r\nb;\r\nc;0,5\r\nd;1.002,75\r\n;\r\n",
        'host,late\na,"1,25"\nb,"0,5"\nc,"1002,75"\n',
        'host,late\na,1.25\nb,0.5\nc,"1,002.75"\n',
        "late\thost\r1.25\ta\r0.5\tb\r1002.75\tc\r",
        "sep=;\nPings, March;\n\nHost ; Late \na;1,25\nhost;late\nb;0,5\nc;1002,75\n",
        'late,disk\n1.25,5" one\n0.5,3" one\n1002.75,none\n',
        "host|late\na|1,25\nb|0,5\nc|1002,75\n".encode("utf-16"),
        "\ufefflate;host\n1,25;a\n0,5;b\n1002,75;c\n",
    ],
)
def test_a_sample_is_read_however_it_was_saved(tmp_path, content):
    assert sample(tmp_path, content) == [1.25, 0.5, 1002.75]


def test_a_heading_in_windows_1252(tmp_path):
    assert sample(tmp_path, "Ort;Verzögerung €\nKöln;1,250\n".encode("cp1252"), "Verzögerung €") == [1.25]


def test_every_byte_is_a_character_of_windows_1252(tmp_path):
    """Python leaves five bytes undefined, which Windows reads as the characters with their numbers."""
    for first in range(0x80, 0x100, 16):
        raw = bytes(range(first, first + 16))
        name = "".join(bytes([byte]).decode("cp1252", "ignore") or chr(byte) for byte in raw)
        assert sample(tmp_path, b"host;a%bz\nb;2\n" % raw, f"a{name}z") == [2]


@pytest.mark.parametrize(
    "content, says",
    [
        ("host,late\na,1\nb,1,25\n", "line 3: this row has more cells"),
        ('host,late\na,7\nb,"1,250"\n', "line 3: the comma may be a decimal comma"),
        ("host;late\na;1,25\nb;1.250\n", "line 3: '1.250' does not fit"),
        ("host;late\na;1\nTotal:;1\n", "line 3: 'Total:' is a summary"),
        ("late\n1,2,3\n", "line 2: '1,2,3' is not a time"),
        ('title\nhost,late\n"a,1\nb,2\n', "line 3: a quotation mark"),
    ],
)
def test_what_is_ambiguous_is_refused(tmp_path, content, says):
    with pytest.raises(q.ParseError, match=says):
        sample(tmp_path, content)


def test_a_history_in_windows_1252_is_the_same_history():
    text = (
        "Prüfung\n\nclient;op;key;value;start;end\nJörg;put;Straße;5 €;0,1;0,2\nZoë;get;Straße;5 €;0,3;0,4\n"
    )
    assert q.History.parse(text.encode("cp1252")).to_json() == q.History.parse(text).to_json()
    assert q.History.parse(text.encode("cp1252")).operations[0]["value"] == "5 €"


def test_a_spreadsheet_runs_no_name_as_a_formula():
    names = ["=1+1", "@SUM(A1)", "+cmd|x", "-2+3", "a;=b", "-5", "plain"]
    networks = [q.Topology(name=name) for name in names]
    text = q.sweep(over={"network": networks}, seeds=1, time=0.01, jobs=1).to_csv()
    cells = [row[0] for row in csv.reader(text.splitlines()[1:])]
    assert cells == ["'=1+1", "'@SUM(A1)", "'+cmd|x", "'-2+3", "a;=b", "-5", "plain"]
    assert '"a;=b"' in text


def stale_read(times, heading="start;end", separator=";"):
    """Two writes and then a read of the first, one after another."""
    rows = ["client;op;key;value", "a;put;x;1", "b;put;x;2", "c;get;x;1"]
    text = "\n".join(f"{row};{when}" for row, when in zip(rows, [heading, *times.split()], strict=True))
    return q.History.parse(text.replace(";", separator))


@pytest.mark.parametrize("time", ["1.77123E+18", "1,77123E+18", "1.77E+18", "2E+12", "1.77123e+09"])
def test_rounded_times_are_refused(time):
    with pytest.raises(q.ParseError, match=r"line 2.*rounded the time"):
        stale_read(f"{time};{time} " * 3)


@pytest.mark.parametrize(
    "times, separator",
    [
        ("100;200 800;900 1.000;1.100", ";"),
        ("0,5;0,6 0,7;0,8 1.000;1.100", ";"),
        ("100;200 800;900 1,000;1,100", "\t"),
    ],
)
def test_times_that_may_have_thousands_are_refused(times, separator):
    with pytest.raises(q.ParseError, match=r"line 4.*thousands"):
        stale_read(times, separator=separator)


@pytest.mark.parametrize(
    "times",
    [
        "1.000;1.100 1.200;1.300 1.400;1.500",
        "0.5;1 1.125;2 3;4",
        "1;1,125 2;3 4;5",
        "1e-3;2e-3 1;2 3.0E+00;4",
        "998,5;999,5 1.000,5;1.001,5 1.002,5;1.003,5",
    ],
)
def test_clear_times_keep_their_order(times):
    assert stale_read(times).check().verdict == "violated"


@pytest.mark.parametrize(
    "heading, start, end",
    [
        ("start_ms;end_ms", 100_500_000, 200_000_000),
        ("Start (ms);End (ms)", 100_500_000, 200_000_000),
        ("startMs;end", 100_500_000, 200_000_000),
        ("start [µs];end [µs]", 100_500, 200_000),
        ("start_s;end_seconds", 100_500_000_000, 200_000_000_000),
    ],
)
def test_a_heading_gives_the_unit_of_times(heading, start, end):
    history = stale_read("100.50;200 300;400 500;600", heading)
    assert (history.operations[0]["invoke_ns"], history.operations[0]["return_ns"]) == (start, end)
    assert history.check().verdict == "violated"


def test_a_heading_gives_the_unit_of_a_sample(tmp_path):
    assert sample(tmp_path, "late (us)\n12\n1,5\n3ms\n", "late (us)") == ["12us", "1.5us", "3ms"]


@pytest.mark.slow
def test_the_table_of_pandas_reads_back_unless_it_lacks_a_refusal():
    pytest.importorskip("pandas")
    with q.Cluster(seed=1) as c:
        c.crash("leader", at=0.4)
        c.load(clients=3, operations=200, think="5ms")
        mixed = c.history().to_pandas()
    with pytest.raises(q.ParseError, match=r"to_pandas.*save\(\)"):
        q.History.parse(mixed.to_csv())
    with q.Cluster(seed=1) as c:
        c.load(clients=3, operations=0, mix={"put": 1, "get": 1}, wait=False)
        c.run(0.4)
        plain = c.history().to_pandas()
    again = q.History.parse(plain.to_csv())
    assert again.check().ok
    assert again.to_pandas()["invoke_ns"].tolist() == plain["invoke_ns"].tolist()


def judged(*rows):
    """Operations on one key, one after the other; each row has op, value and result."""
    lines = [f"a,x,{i}.1,{i}.2,{row}" for i, row in enumerate(rows)]
    return q.History.parse("\n".join(["client,key,start,end,op,value,result", *lines])).check("kv").verdict


@pytest.mark.parametrize("first", ["ok", ""])
@pytest.mark.parametrize(
    "doubtful", ["put,2,fail", "put,2,TIMEOUT", "put,2,false", "delete,,aborted", "get,,error"]
)
def test_a_column_of_values_has_no_failures(first, doubtful):
    with pytest.raises(q.ParseError, match=r"line 3.*named outcome"):
        judged(f"put,1,{first}", doubtful, "get,,2")


def test_a_column_is_read_as_outcomes_or_as_values():
    assert judged("put,1,ok", "put,2,fail", "get,2,ok") == "violated"
    assert judged("put,1,ok", "put,2,ok", "get,,2") == "ok"
    assert judged("put,false,ok", "put,true,ok", "get,,false") == "violated"
    assert judged("put,true,ok", "put,false,ok", "get,,false") == "ok"
    with pytest.raises(q.ParseError, match="results of writes may report"):
        judged("put,1,ok", "put,2,ERR", "get,,2")
    with pytest.raises(q.ParseError, match="named outcome"):
        q.History.parse("client,type,op,key,value,result\na,call,put,x,1,\na,return,put,x,1,fail\n")


def reading(heading, rows, model="kv"):
    """The verdict, or the refusal."""
    try:
        return q.History.parse("\n".join([heading, *rows])).check(model).verdict
    except q.ParseError as error:
        return str(error)


@pytest.mark.parametrize(
    "columns, rows, expected",
    [
        ("old,result", "put,1 cas,3,1,0 get,3", "line 3.*did this cas swap"),
        ("old,result,status", "put,1 cas,3,1,mismatch,ok get,3", "line 3.*did this cas swap"),
        ("old,result", "put,1 cas,3,1,no get,3", "violated"),
        ("old,result", "put,1 cas,3,1,t get,3", "ok"),
        ("old,result,status", "put,1,,true,ok cas,3,2,FALSE,ok get,1,,,ok", "ok"),
        ("old,result,status", "put,1 cas,2,1,false,timeout get,2", "ok"),
        ("old,success,error", "put,1 cas,2,1,False,reset get,2", "ok"),
        ("old,success,error", "put,1 cas,2,1,f,<nil> get,2", "violated"),
        ("result,status", "put,true,ok,ok get,,false,ok", "violated"),
        ("result,status", "put,1,true,ok put,2,false,ok", "line 3.*but the outcome is ok"),
        ("result,status", "acquire,,true,ok acquire,,false,ok", "ok"),
        ("result", "acquire,,yes acquire,,yes", "violated"),
        ("result", "acquire,,1 acquire,,0", "line 3.*did this acquire succeed"),
        ("old,status,success", "put,1 cas,3,2,ok,false", "line 3.*two columns disagree"),
        ("stale", "put,1,0 put,2,0 get,1,0.0", "violated"),
        ("stale", "put,1,f put,2,f get,1,t", "ok"),
        ("stale", "put,1 get,1,maybe", "line 3.*true or false"),
        ("error", "put,1,0 put,2,False get,1,OK", "violated"),
        ("result", "put,1 put,2,TimeoutError get,,1", "line 3.*named outcome"),
        ("result", "put,1,200 put,2,503 get,,1", "line 3.*named outcome"),
        ("result", "put,1 delete,,EIO get,,1", "line 3.*named outcome"),
        ("result", "put,1,200 put,2,200 get,,1", "violated"),
        ("result", "append,a,OK get,,a", "ok"),
        ("result,status", "put,1.0 get,,1 get,,lost,fail", "line 4.*all values text"),
        ("result", "get,NA get,#N/A get,(nil) get,<nil> put,1", "ok"),
        ("result", "get,NIL get,⊥ put,1", "ok"),
        ("result", "put,NIL get,,NIL put,1 get,,1", "ok"),
        ("found", "put,1 delete,,false", "violated"),
        ("found", "put,1 delete,,true delete,,true", "violated"),
        ("found", "put,1,false delete,,false", "ok"),
        ("result,status", "put,0,,ok delete,,0,ok put,7,,ok delete,,7,ok", "ok"),
        ("result,status", "acquire,,1,ok acquire,,None,ok", "line 3.*has no result"),
        ("old,result", "put,1 cas,2,1,True cas,3,1,None", "line 4.*has no result"),
        ("found", "get,0,false delete,,false put,0 get,0,true", "ok"),
        ("found", "put,1 delete,,FALSCH", "line 3.*was the key found. Say true or false"),
        ("found", "get,0,FAUX put,1", "line 2.*was the key found"),
        ("found", "put,0 get,0,FALSCH", "line 3.*was the key found"),
        ("found", "put,1,FALSCH get,1", "ok"),
        ("found,blind", "put,1 delete,,false,false", "violated"),
        ("found,blind", "put,1 delete,,false,true", "ok"),
        ("found,blind", "put,1 delete,,false,FALSCH", "line 3.*is this delete blind"),
    ],
)
def test_a_cell_that_matters_is_read_or_refused(columns, rows, expected):
    lines = [f"c{i},x,{i}.1,{i}.2,{row}" for i, row in enumerate(rows.split())]
    model = "lock" if "acquire" in rows else "kv"
    assert re.match(expected, reading(f"client,key,start,end,op,value,{columns}", lines, model))


@pytest.mark.parametrize(
    "word, expected",
    [("TRUE", "violated"), ("200", "violated"), ("FALSE", "ok"), ("FALSCH", "line 5.*did this cas")],
)
def test_the_outcome_of_a_cas_of_the_type_ok_is_read_or_refused(word, expected):
    lines = ["a,invoke,put,x,1", "a,ok,put,x,1", "a,invoke,cas,x,3,2", f"a,ok,cas,x,3,2,{word}"]
    assert re.match(expected, reading("client,type,op,key,value,old,success", lines, "kv"))


@pytest.mark.parametrize("form", ["#TYPE System.Management.Automation.PSCustomObject\r\n{}", "{}\x1a"])
def test_what_windows_adds_to_a_table_is_skipped(form):
    table = '"client","op","key","value","start","end"\r\n"a","put","x","1","1","2"\r\n'
    assert q.History.parse(form.format(table)).operations[0]["value"] == "1"


@pytest.mark.parametrize("model", ["kv", "sequential", "causal"])
@pytest.mark.parametrize("word", ["NIL", "⊥"])
@pytest.mark.parametrize(
    "rows, initial, expected",
    [
        ("write,A read,@", None, "violated"),
        ("read,@ write,A read,A", None, "ok"),
        ("read,@ read,0 write,1", 0, "ok"),
        ("write,1 read,@", 0, "violated"),
        ("put,@ get,", None, "violated"),
        ("get, put,@ get,@", None, "ok"),
    ],
)
def test_nil_is_the_initial_value_unless_it_is_written(model, word, rows, initial, expected):
    lines = [f"1,x,{i}.1,{i}.2,{row}" for i, row in enumerate(rows.replace("@", word).split())]
    history = q.History.parse("\n".join(["client,key,start,end,op,value", "", *lines]))
    for one in history, q.History.parse(history.to_json()):
        result = one.check(model, initial)
        assert (result.verdict, result.caveats) == (expected, ())


def test_nil_in_events_pairs_and_counters():
    def events(*rows, model="kv"):
        return reading("process;type;f;value", [f"1;{row}" for row in rows], model)

    write = "invoke;write;[7 1]", "ok;write;[7 1]"
    assert events(*write, "invoke;read;[7 NIL]", "ok;read;[7 NIL]") == "violated"
    assert events(*write, "invoke;read;[8 NIL]", "ok;read;[8 NIL]") == "ok"
    assert events("invoke;write;1", "ok;write;1", "invoke;read;NIL", "ok;read;") == "violated"
    assert events("invoke;cas;[NIL 1]", "ok;cas;[NIL 1]", "invoke;read;", "ok;read;NIL") == "violated"
    read, add = ("invoke;read;", "ok;read;NIL"), ("invoke;add;1", "ok;add;1")
    assert [events(*read, *add, model="counter"), events(*add, *read, model="counter")] == ["ok", "violated"]


@pytest.mark.parametrize(
    "rows, model, initial, expected",
    [
        ("cas,x,[NIL A]; cas,x,[A NIL]; cas,x,[NIL B]", "register", None, "ok"),
        ("cas,x,[NIL A]; cas,x,[NIL B]; cas,x,[A NIL]", "register", None, "violated"),
        ("read,x,NIL; write,x,A; write,x,NIL; read,x,NIL", "kv", None, "ok"),
        ("read,x,NIL; write,x,NIL; write,x,A; read,x,NIL", "kv", None, "violated"),
        ("write,x,NIL; read,y,NIL; read,x,NIL", "kv", None, "ok"),
        ("read,x,NIL; write,x,A; delete,x,; read,x,NIL", "kv", 0, "ok"),
    ],
)
def test_a_table_may_return_to_nil(rows, model, initial, expected):
    lines = [f"1,{i}.1,{i}.2,ok,{row}" for i, row in enumerate(rows.split("; "))]
    history = q.History.parse("\n".join(["client,start,end,outcome,op,key,value", *lines]))
    assert history.check(model, initial).verdict == expected


@pytest.mark.parametrize("answer", ["False", "FALSE", "0", "no", "mismatch"])
def test_a_cas_that_ends_ok_does_not_deny_it(answer):
    assert "swap" in reading("process,type,f,value", ["a,invoke,cas,[2 3]", f"a,ok,cas,{answer}"])


@pytest.mark.parametrize("name", ["time_ms", "timestamp_ns", "Time (s)", "t", "created"])
def test_the_times_of_concatenated_logs_are_not_ignored(name):
    rows = ["a,invoke,put,x,1,90", "a,ok,put,x,1,100", "b,invoke,get,x,,30", "b,ok,get,x,1,40"]
    expected = "violated" if "ime" in name else "call it time"
    assert expected in reading(f"process,type,f,key,value,{name}", rows)


def test_a_write_that_returns_a_message_is_not_taken_for_ok():
    heading, call = "process,type,f,key,value", "a,call,put,x,1"
    assert "named outcome" in reading(heading, [call, "a,return,put,x,TimeoutError"])
    for answer in ("", "1", "OK", "200"):
        assert reading(heading, [call, f"a,return,put,x,{answer}"]) == "ok"


def test_an_id_may_be_the_key_if_there_is_no_other():
    rows = ["a,put,x,1,1,2", "a,put,y,2,3,4", "b,get,x,2,5,6"]
    assert "call it key" in reading("client,op,id,value,start,end", rows)
    assert reading("key,client,op,id,value,start,end", [f"k,{row}" for row in rows]) == "ok"


@pytest.mark.parametrize("heading", ["start;end", "start_ns;end_ns", "start_ms;end_ms"])
def test_all_times_have_one_scale(heading):
    for power in range(13):
        times = " ".join(f"{n * 10**power};{(n + 1) * 10**power}.0" for n in (1, 8, 11))
        assert stale_read(times, heading).check().verdict == "violated", times


def test_large_times_keep_their_fractions_or_are_refused():
    assert stale_read("T.1;T.2 T.3;T.4 T.5;T.6".replace("T", "1700000000000")).check().verdict == "violated"
    with pytest.raises(q.ParseError, match="no unit fits"):
        stale_read(f"0.1;0.2 0.3;0.4 0.5;{2**63 - 1}")
    with pytest.raises(q.ParseError, match="some times are dates"):
        stale_read("1;2 3;4 5;2026-05-03T12:00:00Z")


def in_turn(columns, rows):
    """A heading and its rows, as whole operations one after the other. Bars separate the rows."""
    return f"start,end,{columns}", [f"{i}.1,{i}.2,{row}" for i, row in enumerate(rows.split("|"))]


@pytest.mark.parametrize(
    "columns, rows, expected",
    [
        ("", 'append,"a " |append,"b "|get,"a b "', "ok"),
        ("", 'put,a|put,"a "|get,a ', "violated"),
        ("", "put,[draft] hi|get,[draft] hi|put,(a) or (b)|get,(a) or (b)", "ok"),
        ("old", "cas,2,|get,2", "ok"),
        ("old", "put,1|cas,2,", "violated"),
        ("old", "put,1|cas,[1 2],|get,2", "ok"),
        ("outcome", "put,1,ok|put,2,|get,1,ok", "line 3.*has no outcome"),
        ("outcome", "put,1,|put,2,fail|get,1,", "ok"),
        ("type", "put,1,ok", "line 2.*ok and fail outcome"),
        ("response_time", "put,1,3", 'line 2.*"end" and "response_time"'),
    ],
)
def test_blanks_brackets_and_gaps(columns, rows, expected):
    heading, lines = in_turn(f"op,value,{columns}", rows)
    assert re.match(expected, reading(f"client,{heading}", [f"a,{line}" for line in lines]))


def test_failures_that_may_hide_a_lost_write_are_counted():
    heading, rows = in_turn("op,value,old,result,error", "get,0|cas,2,0,false|get,,,,not found")
    verdict = q.History.parse("\n".join([heading, *rows])).check("kv", initial=0)
    assert verdict.ok and verdict.evidence.endswith("not checked: 1 failed cas, 1 unanswered read")


@pytest.mark.parametrize("field", ["status", "value", "id", "error", "n"])
@pytest.mark.parametrize("wrapped", [False, True])
@pytest.mark.parametrize("seen, expected", [("pending", "violated"), ("paid", "ok")])
def test_a_stored_document_is_not_taken_apart(field, wrapped, seen, expected):
    result = {"status": "ok", "value": {field: seen}} if wrapped else {field: seen}
    rows = [
        {"op": "get", "result": result, "start": 5, "end": 6},
        {"op": "put", "value": {field: "pending"}, "start": 1, "end": 2},
        {"op": "put", "value": {field: "paid"}, "start": 3, "end": 4},
    ]
    assert q.History.parse(json.dumps(rows)).check("kv").verdict == expected


@pytest.mark.parametrize("model", ["sequential", "causal"])
def test_the_order_of_each_client_needs_clients(model):
    rows = "a,put,1|a,put,2|b,get,2|b,get,1"
    assert reading(*in_turn("client,op,value", rows), model) == "violated"
    assert "named client" in reading(*in_turn("node,op,value", rows), model)


def test_a_pass_of_causal_says_what_causal_memory_would_forbid():
    rows = ["a,put,1,0,1", "b,put,2,2,3", "c,get,1,4,5", "c,get,2,6,7", "c,get,1,8,9"]
    result = q.History.parse("\n".join(["client,op,value,start,end", *rows])).check("causal")
    assert result.ok and "allows a client to alternate between concurrent writes" in str(result)


def test_only_the_levels_of_sessions_need_clients():
    history = q.History.parse('{"op": "txn", "value": [["w", 1, 1], ["r", 1, 1]], "start": 1, "end": 2}')
    assert history.check("rw-register").ok
    with pytest.raises(q.ParseError, match="named client"):
        q.History.parse(history.to_json()).check("rw-register", isolation="strong-session-serializable")


@pytest.mark.parametrize(
    "column, rows",
    [
        ("errorCode", "a,put,1|a,put,2,E7|b,get,1"),
        ("reason", "a,put,1|b,get,,reset by peer"),
        ("message", "a,put,1,ok|a,put,2,no route|b,get,1,ok"),
        ("http", "a,put,1,200|b,put,2,503|c,get,1,200"),
        ("name", "a,put,1,x|b,put,2,y|a,get,1,x|b,get,2,y"),
        ("id", ",put,1,x|,put,2,y|,get,1,x|,get,2,y"),
        ("id", ",put,1,x|,put,2,y|,get,2,x"),
    ],
)
def test_a_verdict_that_an_unread_column_could_change_is_not_given(column, rows):
    refusal = reading(*in_turn(f"client,op,value,{column}", rows))
    assert re.search(f"the column {column} .*key.*client.*outcome.*leave it out$", refusal)


@pytest.mark.parametrize(
    "columns, rows",
    [
        ("errorCode", "a,put,1|a,put,2|a,put,3,E7|b,get,1"),
        ("remark,outcome", "a,put,1,,ok|a,put,2,slow,ok|b,get,1,,ok"),
        ("trace", "a,put,1,t1|a,put,2,t2|b,get,1,t3"),
        ("node", "a,put,1,n1|a,put,2,n2|b,get,1,n1"),
        ("thread", "a,put,1,1|a,put,2,2|b,get,1,1"),
    ],
)
def test_a_violation_that_no_unread_column_explains_stays(columns, rows):
    assert reading(*in_turn(f"client,op,value,{columns}", rows)) == "violated"


def test_threads_of_one_process_are_not_accused_as_one_client():
    table = in_turn("pid,thread,op,value", "1,1,put,1|1,2,get,|1,2,get,1")
    assert "the column thread" in reading(*table, "sequential")


def answered(calls, form):
    """Calls such as "put,1,True", as whole operations, or as events with the answer in that column."""
    rows = [f"x,{call}" for call in calls.split()]
    heading, lines = in_turn("client,key,op,value,result", "|".join(f"a,{row}" for row in rows))
    if form != "whole":
        heading, lines = "client,type,key,op,value,result", []
        for key, op, value, answer in (row.split(",") for row in rows):
            end = answer if form == "value" else f"{value},{answer}"
            lines += [f"a,call,{key},{op},{value}", f"a,return,{key},{op},{end}"]
    return q.History.parse("\n".join([heading, *lines]))


@pytest.mark.parametrize("form", ["whole", "result", "value"])
@pytest.mark.parametrize("op", ["put", "append", "add", "delete", "acquire", "release"])
def test_none_beside_yes_is_not_taken_for_success(form, op):
    for first, second in [(True, None), (None, True), (1, None), (None, 1)]:
        with pytest.raises(q.ParseError, match="named outcome"):
            answered(f"{op},5,{first} {op},6,{second}", form)
    for both in (None, True, 1):
        assert len(answered(f"{op},5,{both} {op},6,{both}", form).operations) == 2


@pytest.mark.parametrize("form", ["whole", "result", "value"])
def test_a_code_may_equal_the_written_value(form):
    with pytest.raises(q.ParseError, match="named outcome"):
        answered("put,1,1 put,2,0", form)
    for calls in ("put,1,1 put,2,1", "put,1,1 put,2,2", "put,0,0 put,2,0"):
        assert answered(calls, form).check("kv").ok


@pytest.mark.parametrize("form", ["whole", "result", "value"])
@pytest.mark.parametrize(
    "calls, expected, unjudged",
    [
        ("put,5, delete,,False", "violated", 0),
        ("put,5,OK delete,,0", "violated", 0),
        ("put,5, delete,,True delete,,False", "ok", 0),
        ("put,5, delete,,1 delete,,1 delete,,0", "violated", 0),
        ("put,5,OK delete,,OK delete,,OK", "ok", 0),
        ("put,5,True delete,,True delete,,True", "ok", 2),
        ("put,5,0 delete,,0 delete,,1", "ok", 2),
    ],
)
def test_the_answer_of_a_delete_is_judged_or_named(tmp_path, form, calls, expected, unjudged):
    history = answered(f"get,, {calls}", form)
    history.save(tmp_path / "saved.edn")
    for one in (history, *map(q.History.parse, [history.to_json(), (tmp_path / "saved.edn").read_text()])):
        for verdict in map(one.check, ["kv", "sequential"]):
            assert verdict.verdict == expected
            named = verdict.evidence.partition("not checked: ")[2]
            assert named == (f"{unjudged} answers to delete" if unjudged else "")


def test_a_no_that_is_not_judged_is_named():
    assert "1 answer to delete" in answered("put,5,True delete,,False", "whole").check("kv").evidence
    assert "1 failed lock" in answered("acquire,,True release,,False", "whole").check("lock").evidence


@pytest.mark.parametrize(
    ("rows", "verdict"),
    [
        ("a,write,x,1,0,1\nb,read,x,1,2,3\nb,read,x,,4,5", "violated"),
        ("b,read,x,,0,1\na,write,x,1,2,3\nb,read,x,,4,5\nc,read,y,,4,5", "violated"),
        ("b,read,x,,0,1\na,write,x,1,2,3\nb,read,x,1,4,5", "ok"),
    ],
)
def test_an_empty_read_means_that_the_key_had_no_value(rows, verdict):
    result = q.History.parse("client,op,key,value,start,end\n" + rows).check("kv")
    assert result.verdict == verdict and not result.caveats


def test_a_read_of_nil_in_edn_shows_a_lost_write():
    events = [
        "invoke :f :write :value 1",
        "ok :f :write :value 1",
        "invoke :f :read",
        "ok :f :read :value nil",
    ]
    result = q.History.parse("\n".join(f"{{:process 0 :type :{e}}}" for e in events)).check("cas-register")
    assert result.verdict == "violated"
