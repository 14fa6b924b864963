"""CSV as spreadsheets and people save it, for networks and for histories; and the CSV that sweeps write."""

import csv
import json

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
    assert q.History.parse(text.encode("cp1252")).json() == q.History.parse(text).json()
    assert q.History.parse(text.encode("cp1252")).operations[0]["value"] == "5 €"


def test_a_spreadsheet_runs_no_name_as_a_formula():
    names = ["=1+1", "@SUM(A1)", "+cmd|x", "-2+3", "a;=b", "-5", "plain"]
    networks = [q.Topology(name=name) for name in names]
    text = q.sweep(over={"network": networks}, seeds=1, time=0.01, jobs=1).to_csv()
    cells = [row[0] for row in csv.reader(text.splitlines()[1:])]
    assert cells == ["'=1+1", "'@SUM(A1)", "'+cmd|x", "'-2+3", "a;=b", "-5", "plain"]
    assert '"a;=b"' in text
