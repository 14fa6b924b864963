"""A kill can fall between two pages of one write, as in generic_perform_write of Linux."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import quorate as q
from program_support import virtual
from socket_support import cluster, said

pytestmark = virtual
DATA = bytes(range(251)) * 80
# Writes the data into a file of 100 bytes, again and again. Each start prints what is left of it.
WRITER = """
import signal
os.chdir("/var/lib/quorate")
DATA = bytes(range(251)) * 80
if os.path.exists("f"):
    found = open("f", "rb").read()[100:]
    say(len(found), DATA.startswith(found))
else:
    open("source", "wb").write(DATA)
source = os.open("source", os.O_RDONLY)
{setup}
while not time.sleep(0.01):
    f = os.open("f", os.O_WRONLY | os.O_CREAT | {flags})
    os.ftruncate(f, 100); os.lseek(f, 100, 0)
    assert {call} == len(DATA) == os.fstat(f).st_size - 100
    os.close(f)
"""


def found_after(
    folder: Path, fault: dict[str, Any], point: str = "during a write to f", **parts: str
) -> set[int]:
    """The faults come at crash points, and one of them at `point`."""
    code = WRITER.format(**{"setup": "", "flags": "0", "call": "os.write(f, DATA)"} | parts)
    with cluster(folder, code, nodes=1) as c:
        c.run(0.5)
        c.apply(
            q.Plan(
                [
                    {"at": 0.5 * i, "until": 0.5 * i + 0.3, "for": 0.1, "on": "unsynced", **fault}
                    for i in range(6)
                ]
            )
        )
        c.run(3.5)
        points = {fault["effect"] for fault in c.faults()}
        assert not c.check().raised, c.check()
    assert point in points
    found = [line.split() for line in said(folder) if "Terminated" not in line]
    assert all(is_prefix == "True" for _, is_prefix in found)
    return {int(size) for size, _ in found} - {0, len(DATA)}


@pytest.mark.slow(but=["append"])
@pytest.mark.parametrize(
    "parts",
    [
        {"flags": "os.O_APPEND"},
        {"call": "os.pwrite(f, DATA, 100)"},
        {"call": "os.writev(f, [DATA[:7], DATA[7:]])"},
        {"call": "os.sendfile(f, source, 0, 1 << 30)"},
        {"call": "os.copy_file_range(source, f, 1 << 30, 0)"},
    ],
    ids=["append", "pwrite", "writev", "sendfile", "copy"],
)
def test_a_kill_leaves_the_first_pages(tmp_path: Path, parts: dict[str, str]) -> None:
    sizes = found_after(tmp_path, {"do": "crash"}, **parts)
    assert sizes and all((100 + size) % 4096 == 0 for size in sizes)


@pytest.mark.slow
def test_a_signal_splits_a_write_only_if_it_is_fatal(tmp_path: Path) -> None:
    stop = {"do": "crash", "grace": 0.05}
    assert found_after(tmp_path, stop)
    handler = "signal.signal(signal.SIGTERM, lambda *_: os._exit(0))"
    assert not found_after(
        tmp_path, stop, point="", setup=handler
    )  # the writer has gone on, so it is at no point


@pytest.mark.slow
def test_a_pause_splits_no_write_and_a_kill_no_direct_one(tmp_path: Path) -> None:
    assert not found_after(tmp_path, {"do": "pause"}, flags="os.O_APPEND")
    assert not found_after(tmp_path, {"do": "crash"}, point="right after write to f", flags="os.O_DIRECT")
