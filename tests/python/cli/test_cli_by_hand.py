"""The command line for scripts: what clients of nodes started by hand print, and how they exit."""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from commands import said, said_here
from live_support import ByHand, by_hand, eventually, ports
from quorate.cli import parser


@pytest.fixture(scope="module")
def hand(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ByHand]:
    yield from by_hand(tmp_path_factory.mktemp("hand"))


def test_a_missing_key(hand: ByHand) -> None:
    """A missing key prints "(nothing)", as in earlier releases. With --fail the exit code is 1, also with
    --json.
    """
    assert eventually(lambda: said_here(hand, "health")[0] == 0)
    assert said_here(hand, "get", "none") == (0, b"(nothing)\n", "")
    assert said_here(hand, "get", "none", "--raw") == (0, b"", "")
    assert said_here(hand, "get", "none", "--fail") == (1, b"", "")
    code, out, _ = said_here(hand, "get", "none", "--fail", "--json")
    assert code == 1 and json.loads(out) == {"value": None}
    assert said_here(hand, "delete", "none") == (0, b"there was no value\n", "")
    assert said_here(hand, "delete", "none", "--fail") == (1, b"", "quorate: there was no value\n")


def test_scan_refuses_a_value_that_looks_like_two_records(hand: ByHand) -> None:
    said_here(hand, "put", "text", "1\nother\t2")
    code, out, err = said_here(hand, "scan", "--prefix", "text")
    assert (code, out) == (2, b"") and "'text'; use --json" in err
    for flag in ("--json", "--keys"):
        assert said_here(hand, "scan", "--prefix", "text", flag)[2] == ""


@pytest.mark.slow
def test_values_of_any_bytes(hand: ByHand) -> None:
    """Standard input goes in as it is, and comes out so."""
    every = bytes(range(256)) + b"\n"
    assert said(hand, "put", "bytes", "--stdin", given=every) == (0, b"ok\n", "")
    assert said(hand, "get", "bytes", "--raw") == (0, every, "")
    assert said(hand, "get", "bytes") == (0, every + b"\n", "")
    assert said(hand, "append", "bytes", "--stdin", given=b"x") == (0, b"258 bytes\n", "")
    assert (
        said(hand, "put", "dash", "--timeout", "99", "-") == (0, b"ok\n", "")
        and said(hand, "get", "dash")[1] == b"-\n"
    )
    assert said(hand, "cas", "dash", "-", "--stdin", given=b"new") == (0, b"ok\n", "")
    assert said(hand, "cas", "dash", "new", "--timeout", "99", "newer") == (0, b"ok\n", "")
    assert said(hand, "cas", "dash", "--timeout", "99", "newer", "newest") == (0, b"ok\n", "")
    assert said(hand, "cas", "fresh", "first", "--absent") == (0, b"ok\n", "")
    assert said(hand, "cas", "dash", "--absent", "other")[:2] == (1, b"")
    for words in (["put", "x", "v", "--stdin"], ["cas", "x", "v"], ["cas", "x", "--stdin"]):
        code, out, err = said(hand, *words)
        assert (code, out) == (2, b"") and "--stdin" in err


def test_scan_and_delete(hand: ByHand) -> None:
    """In the order of the keys; by range or by prefix."""
    for key in ("a/1", "a/2", "a0", "b"):
        said_here(hand, "put", key, f"<{key}>")
    assert said_here(hand, "scan", "--prefix", "a/") == (0, b"a/1\t<a/1>\na/2\t<a/2>\n", "")
    assert said_here(hand, "scan", "a/2", "b", "--keys")[1] == b"a/2\na0\n"
    assert said_here(hand, "scan", "a", "--limit", "1", "--keys")[1] == b"a/1\n"
    assert json.loads(said_here(hand, "scan", "a0", "b", "--json")[1]) == {
        "pairs": [{"key": "a0", "value": "<a0>"}]
    }
    assert said_here(hand, "delete", "a0", "--fail") == (0, b"ok\n", "")
    assert said_here(hand, "scan", "a0", "b") == (0, b"", "")
    for wrong in (["--prefix", ""], ["b", "--prefix", "a/"]):
        assert said_here(hand, "delete", *wrong)[0] == 2
    assert said_here(hand, "delete", "--prefix", "a/") == (0, b"deleted 2 keys\n", "")
    assert said_here(hand, "delete", "--prefix", "a/", "--fail")[0] == 1
    assert said_here(hand, "get", "b")[1] == b"<b>\n"


@pytest.mark.slow
def test_the_key_has_a_default(hand: ByHand) -> None:
    """The default key is $QUORATE_KEY, or that of the only client. The cluster file may be elsewhere."""
    elsewhere = hand.folder / "elsewhere"
    (elsewhere / "keys").mkdir(parents=True)
    (elsewhere / "cluster.toml").write_bytes(hand.file.read_bytes())
    (elsewhere / "keys/bob.key").symlink_to(hand.folder / "keys/bob.key")
    file = str(elsewhere / "cluster.toml")
    for environment in ({}, {"QUORATE_CONFIG": file}):
        code, _, err = said(hand, "put", "x", "1", "--key", "", **environment)
        assert code == 2 and err
    done = subprocess.run(
        [sys.executable, "-m", "quorate", "put", "who", "bob"],
        env={"QUORATE_CONFIG": file},
        capture_output=True,
    )
    assert done.returncode == 0, done.stderr
    done = subprocess.run(
        [sys.executable, "-m", "quorate", "status"], cwd=hand.folder, env={}, capture_output=True
    )
    assert done.returncode == 2 and b"this directory has keys of alice, bob, carol" in done.stderr


@pytest.mark.slow
def test_health_and_status(hand: ByHand) -> None:
    """`health` is for load balancers. `status --fail` fails if no node answers."""
    assert eventually(lambda: said_here(hand, "health", "--id", "2")[0] == 0)
    code, out, _ = said_here(hand, "health", "--id", "2")
    assert code == 0 and out.startswith(b"n2: ") and b"leads" in out
    assert said_here(hand, "health", "--id", "9")[0] == 2
    assert said_here(hand, "status", "--fail")[0] == 0
    hand.kill(2)
    assert eventually(lambda: said_here(hand, "health", "--id", "2")[0] == 1)
    assert eventually(lambda: json.loads(said_here(hand, "health", "--json")[1])["ready"])
    said_here(hand, "put", "left", "1")
    # With the next write, the follower learns that "left" is committed.
    assert said_here(hand, "put", "next", "2")[0] == 0
    assert eventually(lambda: said_here(hand, "get", "left", "--read", "stale") == (0, b"1\n", ""))
    hand.kill(1)  # a majority is gone
    assert said_here(hand, "get", "left", "--timeout", "1")[0] == 4
    assert said_here(hand, "get", "left", "--read", "stale") == (0, b"1\n", "")
    assert said_here(hand, "scan", "--prefix", "left", "--read", "stale") == (0, b"left\t1\n", "")
    hand.close()
    assert eventually(lambda: said_here(hand, "health")[0] == 1)
    code, out, err = said_here(hand, "health")
    assert out == b"" and "0 of 3 nodes answer" in err
    assert said_here(hand, "status")[0] == 0
    assert said_here(hand, "status", "--fail")[0] == 4


@pytest.mark.slow
@pytest.mark.parametrize("setting", ['protocol = "multi-paxos"', 'machine = "counter"'])
def test_health_fails_as_soon_as_the_majority_is_dead(tmp_path: Path, setting: str) -> None:
    """The leader has not noticed yet."""
    with closing(ByHand(tmp_path, more=(setting,))) as hand, hand.connect() as r:
        assert eventually(lambda: said_here(hand, "health")[0] == 0)
        for node in {1, 2, 3} - {r.wait_leader()}:
            hand.kill(node)
        code, _, err = said_here(hand, "health")
        assert code == 1 and "1 of 3 nodes answer" in err


@pytest.mark.slow(but=["member list", "member remove 2", "scan a b"])
@pytest.mark.parametrize("line", ["member remove 2", "member list", "scan a b", "put k v"])
def test_flags_may_stand_between_the_words(line: str) -> None:
    words, flags = line.split(), ["--config", "my.toml"]
    parse = parser(words[0]).parse_args
    for at in range(1, len(words)):
        assert parse([*words[:at], *flags, *words[at:]]) == parse([*words, *flags])


@pytest.mark.slow
def test_member_add_prints_a_command_for_a_shell(tmp_path: Path) -> None:
    (folder := tmp_path / "Ann's $HOME").mkdir()
    with closing(ByHand(folder, nodes=1)) as hand:
        endpoint = f"tcp://127.0.0.1:{ports(1)[0]}"
        code, out, errors = said(hand, "member", "add", endpoint, "--config", str(hand.file))
    assert code == 0, errors
    assert shlex.split(out.decode().splitlines()[-1])[2:] == ["--config", str(hand.file), "--id", "2"]
