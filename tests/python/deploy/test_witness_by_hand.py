"""Two nodes of primary-backup and a witness, started by hand."""

import shutil
import subprocess
import sys

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, by_hand, eventually
from machines_by_hand import Served

TRIO = ('protocol = "primary-backup"', "[options]", "witnesses = 1")


@pytest.fixture
def trio(tmp_path):
    yield from by_hand(tmp_path, TRIO, ByHand)


def wait(hand, seconds):
    key = hand.folder / "keys" / "alice.key"
    line = [
        sys.executable,
        "-m",
        "quorate",
        "wait",
        "--config",
        hand.file,
        "--key",
        key,
        "--timeout",
        f"{seconds}",
    ]
    return subprocess.run(line, capture_output=True, text=True, check=False)


def lose_data(hand, node):
    hand.kill(node)
    shutil.rmtree(hand.folder / "data" / f"n{node}")


@pytest.mark.slow
@pytest.mark.parametrize("formatted", [False, True])
def test_a_witness_returns_without_its_data(trio, formatted):
    with trio.connect() as remote:
        remote.put("x", "1")
        lose_data(trio, 3)
        if formatted:
            subprocess.run(trio.command("format", 3), check=True, stdout=subprocess.DEVNULL)
        trio.start(3, *([] if formatted else ["--lost-data"]))
        assert wait(trio, 10).returncode == 0, trio.said(3)
        trio.kill(remote.wait_leader(PATIENCE))
        assert remote.get("x", timeout=10) == "1"


def test_a_backup_without_its_data_is_not_said_to_catch_up(trio):
    with trio.connect() as remote:
        backup = 3 - remote.wait_leader(PATIENCE)
        lose_data(trio, backup)
        trio.start(backup, "--lost-data")
        assert eventually(lambda: "takes no further part" in wait(trio, 0.5).stderr)


@pytest.mark.slow
def test_a_primary_that_is_alone_in_its_view_skips_a_command_that_fails(tmp_path):
    hand = Served(tmp_path, more=TRIO)
    try:
        with hand.connect() as remote:
            client = remote.client()
            assert client.call("1") == b"1"
            with pytest.raises(q.ScriptError):
                client.call("with the backup")
            hand.kill(3 - remote.wait_leader(PATIENCE))
            with pytest.raises(q.ScriptError):
                client.call("without the backup")
            assert client.call("1") == b"2"
    finally:
        hand.close()
