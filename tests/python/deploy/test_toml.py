"""Cluster files and server definitions in every spelling of TOML, judged by Python's reader."""

import json
import random
import subprocess

import pytest
import quorate as q
from live_support import HAS_PROCESSES
from program_support import virtual
from quorate.remote import node_command

tomllib = pytest.importorskip("tomllib")
pytestmark = pytest.mark.skipif(not HAS_PROCESSES, reason="needs servers and standalone nodes")

CLUSTER = {
    "cluster": {"name": "a", "sessions": 1000},
    "options": {"pre_vote": False},
    "node": {str(i): {"endpoint": f"tcp://127.0.0.1:{7000 + i}"} for i in (1, 2)},
    "client": {"alice": {"role": "admin"}},
}
SHOW = "date +%F; printenv A discovery.type; sleep 9"
SERVER = {
    "date": "2027-01-15",
    "services": {
        "db": {"command": SHOW, "replicas": 2, "environment": {"discovery.type": "é # }", "A": "1"}},
        "web": {"command": "sleep 8", "environment": {}},
    },
}


def dotted(path, draw):
    """A key with several parts, each bare or in either kind of quotes."""
    forms = [[f'"{part}"', f"'{part}'", *[part] * 4 * part.replace("_", "").isalnum()] for part in path]
    return draw.choice([".", " . "]).join(map(draw.choice, forms))


def pairs(table, draw, path=()):
    """The keys of a table. Its own tables are inline or dotted."""
    found = []
    for name, value in table.items():
        key = dotted([*path, name], draw)
        if not isinstance(value, dict):
            found.append(f"{key} = {json.dumps(value)}")
        elif value and draw.random() < 0.5:
            found += pairs(value, draw, (*path, name))
        else:
            found.append(f"{key} = {{{', '.join(pairs(value, draw))}}}")
    return draw.sample(found, len(found))


def sections(table, draw, path=()):
    """The lines of a table, and then those of each table in it that gets a header."""
    apart = {name: one for name, one in table.items() if isinstance(one, dict) and draw.random() < 0.6}
    lines = pairs({name: one for name, one in table.items() if name not in apart}, draw)
    if path and (lines or not apart or draw.random() < 0.5):
        lines.insert(0, f"[{dotted(path, draw)}] # a header")
    return [lines, *(part for name, one in apart.items() for part in sections(one, draw, (*path, name)))]


def spelt(table, draw, again=False):
    """With `again`, one more header follows, which often defines a table twice."""
    first, *rest = sections(table, draw)
    lines = [line for part in (first, *draw.sample(rest, len(rest))) for line in part]
    if again:
        paths = [("services",), *(("services", name) for name in ("db", "web", "new"))]
        lines.append(f"[{dotted(draw.choice(paths), draw)}]")
    return draw.choice(["\n", "\r\n"]).join(lines) + draw.choice(["", "\n"])


def server_of(file, text):
    file.write_bytes(text.encode())
    return q.Server(file)


def printed(file, text):
    """What the nodes of that definition print, by the names of their logs."""
    with q.Cluster(server_of(file, text), logs=file.with_name("logs")) as c:
        c.run(0.1)
    return {log.stem: log.read_text() for log in file.with_name("logs").glob("*.log")}


@virtual
def test_every_spelling_defines_the_same_server(tmp_path):
    draw = random.Random(1)
    for _ in range(5):
        text = spelt(SERVER, draw)
        assert tomllib.loads(text) == SERVER
        logs = printed(tmp_path / "app.toml", text)
        assert logs["db-1"] == logs["db-2"] == "2027-01-15\n1\né # }\n", text


@virtual
def test_a_name_is_defined_twice_where_tomllib_says_so(tmp_path):
    file, draw, seen = tmp_path / "app.toml", random.Random(2), set()
    for _ in range(80):
        text = spelt(SERVER, draw, again=True)
        try:
            valid = tomllib.loads(text) is not None
        except tomllib.TOMLDecodeError:
            valid = False
        try:
            server_of(file, text)
        except q.QuorateError as error:
            assert valid != isinstance(error, q.ParseError), text
        else:
            assert valid, text
        seen.add(valid)
    assert seen == {True, False}


DATES = """2027-01-15 2028-02-29 2027-02-29 2100-02-29 2000-02-29 2027-04-31 2027-13-01 2027-1-15 2027-01-15T
    10:20:30 10:20:30.25 10:20:30. 24:00:00 10:60:00 10:20:30Z 2027-01-15T10:20:30 2027-01-15t10:20:30z
    2027-01-15_10:20:30.5-07:00 2027-01-15T10:20:30+24:00 2027-01-15T10:20:30+01"""


@virtual
@pytest.mark.slow(but=["2028-02-29", "2027-02-29"])
@pytest.mark.parametrize("date", [date.replace("_", " ") for date in DATES.split()])
def test_a_valid_date_is_read_as_it_is_written(tmp_path, date):
    text = f"command = 'echo $DAY; sleep 9'\nenvironment = {{ DAY = {date} }}"
    try:
        tomllib.loads(text)
    except tomllib.TOMLDecodeError:
        with pytest.raises(q.ParseError, match="line 2"):
            server_of(tmp_path / "app.toml", text)
    else:
        assert f"{date}\n" in printed(tmp_path / "app.toml", text).values()


def test_the_escapes_of_toml_1_1(tmp_path):
    text = "command = 'printenv A; sleep 9'\nenvironment = { A = \"\\x61\\xe9\\e\" }"
    assert "a\xe9\x1b\n" in printed(tmp_path / "app.toml", text).values()


def test_keygen_changes_only_the_keys_in_every_spelling(tmp_path):
    draw = random.Random(3)
    for number in range(12):
        (file := tmp_path / str(number) / "cluster.toml").parent.mkdir()
        file.write_bytes(spelt(CLUSTER, draw).encode())
        keys = {}
        for rotated in (), ("n2",), ("alice",):
            made = {one.name: one.public for one in q.keygen(file, *rotated)}
            assert made.keys() == set(rotated or ("n1", "n2", "alice"))
            keys |= made
            read = tomllib.loads(file.read_bytes().decode())
            tables = {"n1": read["node"]["1"], "n2": read["node"]["2"], "alice": read["client"]["alice"]}
            assert {name: table.pop("key") for name, table in tables.items()} == keys and read == CLUSTER


def test_copies_in_other_spellings_agree(tmp_path):
    draw, files = random.Random(4), [tmp_path / f"{number}.toml" for number in range(8)]
    for file in files:
        file.write_bytes(spelt(CLUSTER | {"cluster": {"name": "a", "insecure": True}}, draw).encode())
    done = subprocess.run([node_command("check", files[0], 1)[0], "check", *files], capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr


def checked(file, *others):
    command = [node_command("check", file, 1)[0], "check", file, *others]
    return subprocess.run(command, capture_output=True, text=True, cwd=file.parent)


@pytest.mark.parametrize(
    "number", ["0x3", "0o3", "0b11", "0x0_A", "0b1_0", "0x", "0x_1", "0x1_", "0b12", "0o8", "-0x1", "0X1"]
)
def test_integers_in_other_bases_are_read_as_tomllib_reads_them(tmp_path, number):
    text = (
        '[cluster]\nname = "a"\ninsecure = true\nsessions = {}\n[node.1]\nendpoint = "tcp://127.0.0.1:7001"\n'
    )
    (file := tmp_path / "a.toml").write_text(text.format(number))
    try:
        value = tomllib.loads(file.read_text())["cluster"]["sessions"]
    except tomllib.TOMLDecodeError:
        assert checked(file).returncode == 2 and "line 4" in checked(file).stderr
    else:
        for other, code in (value, 0), (value + 1, 2):
            (decimal := tmp_path / "b.toml").write_text(text.format(other))
            assert checked(file, decimal).returncode == code


def test_an_oversized_cluster_file_is_a_wrong_one(tmp_path):
    (file := tmp_path / "a.toml").write_text("#" * 2**21)
    assert checked(file).returncode == 2 and "at most" in checked(file).stderr
