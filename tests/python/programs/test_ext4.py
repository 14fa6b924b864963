"""The disk model ext4, and a real ext4 in an image, against one table of what a power cut may leave."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from ext4_support import mounted, new_image
from program_support import command, virtual

pytestmark = virtual

# Before the steps, the disk has "a=old log=1" and the folder d. The steps are those of file_steps.c.
# The first state is the one in which all is lost that can be.
SEQUENCES = {
    # Without a sync, the journal keeps its order. Data is not in it.
    "append log 2": "a=old log=1 | a=old log=1_ | a=old log=12",
    "append n x": "a=old log=1 | a=old log=1 n= | a=old log=1 n=_ | a=old log=1 n=x",
    "rewrite a x": "a=old log=1 | a= log=1 | a=_ log=1 | a=x log=1",
    "rename a b; remove log": "a=old log=1 | b=old log=1 | b=old",
    "rename a b; truncate log 0": "a=old log=1 | b=old log=1 | b=old log=",
    "truncate log 0; rename a b": "a=old log=1 | a=old log= | b=old log=",
    "rename a b; append log 2": "a=old log=1 | b=old log=1 | b=old log=1_ | b=old log=12",
    "rename a b; write log 2": "a=old log=1 | a=old log=2 | b=old log=1 | b=old log=2",
    "chmod log; remove a": "a=old log=1 | a=old log!=1 | log!=1",
    # These syncs commit the journal.
    "rename a b; fsync .": "b=old log=1",
    "rename a b; fsync d": "b=old log=1",
    "rename a b; fsync b": "b=old log=1",
    "rename a b; append log 2; syncfs": "b=old log=12",
    "rename a b; append log 2; fsync log": "b=old log=12",
    "rename a b; append log 2; fdatasync log": "b=old log=12",
    "append log 2; rename a b; fdatasync log": "b=old log=12",
    "rename a b; O_DSYNC log 2 at 1": "b=old log=12",
    "rename a b; write log 2; fsync log": "b=old log=2",
    "rename a b; O_SYNC log 2": "b=old log=2",
    "rename a b; chmod log; fsync log": "b=old log!=1",
    "rename a b; truncate log 0; fdatasync log": "b=old log=",
    "remove a; fallocate log 9; fdatasync log": "log=1(8)",
    "remove a; create n; fdatasync n": "log=1 n=",
    "link a b; syncfs; remove b; fsync a": "a=old log=1",
    "mkdir e; append e/n x; fdatasync e/n": "a=old e/n=x log=1",
    "truncate a 1; append log 2; fsync log": "a=o log=12",
    "append n x; fsync n; rename n a; truncate log 0; fsync log": "a=x log=",
    # So does the sync of a block's first write.
    "fallocate log 8192; syncfs; remove a; write log 2 at 4096; fdatasync log": "log=1(4095)2(4095)",
    "truncate log 8192; syncfs; remove a; write log 2 at 4096; fdatasync log": "log=1(4095)2(4095)",
    "append n x; fsync .; remove a; fdatasync n": "log=1 n=x",
    # These syncs commit nothing.
    "rename a b; write log 2; fdatasync log": "a=old log=2 | b=old log=2",
    "rename a b; O_DSYNC log 2": "a=old log=2 | b=old log=2",
    "rename a b; write b new; fdatasync b": "a=new log=1 | b=new log=1",
    "rename a b; fsync log": "a=old log=1 | b=old log=1",
    "remove a; chmod log; fdatasync log": "a=old log=1 | log=1 | log!=1",
    "rename a d/a; syncfs; rename d e; fsync e/a": "d/a=old log=1 | e/a=old log=1",
    "append log 2; fsync .; remove a; fsync log": "a=old log=12 | log=12",
    "fallocate log 999; syncfs; remove a; O_DSYNC log 2 at 998": "a=old log=1(997)2 | log=1(997)2",
    # A commit saves no data of other files, and no later change.
    "write a new; append log 2; fsync log": "a=old log=12 | a=new log=12",
    "append log 2; fsync .": "a=old log=1 | a=old log=1_ | a=old log=12",
    "append n x; fsync .": "a=old log=1 n= | a=old log=1 n=_ | a=old log=1 n=x",
    "rewrite a x; fsync .": "a= log=1 | a=_ log=1 | a=x log=1",
    "append n x; rename n a; fsync .": "a=_ log=1 | a=x log=1",
    "remove a; append n x; rename n a; fsync .": "a= log=1 | a=_ log=1 | a=x log=1",
    "append n xyz; truncate n 2; fsync .": "a=old log=1 n=__ | a=old log=1 n=xy",
    "append log 2; fsync log; remove a": "a=old log=12 | log=12",
    # A synchronous write saves only its own pages, and the size up to them.
    "write log 2; O_DSYNC log 3 at 600": "a=old log=2(599)3",
    "write log 2; O_DSYNC log 3 at 8192": "a=old log=1(8191)3 | a=old log=2(8191)3",
    "append log 2; O_SYNC log 3 at 8192": "a=old log=1(8191)3 | a=old log=12(8190)3",
    "truncate log 4096; syncfs; append log 2; O_DSYNC log 3": (
        "a=old log=3(4095) | a=old log=3(4096) | a=old log=3(4095)2"
    ),
}


def simulated(folder: Path, steps: str, disk: str, cuts: int, **options: Any) -> set[str]:
    """The states that these cuts leave. After each, the node begins anew."""
    (folder / "home").mkdir(exist_ok=True)
    program = q.Program([*command("file_steps.c"), *steps.split("; ")], cwd=folder / "home")
    with q.Cluster(
        program, workload="echo", nodes=1, rate=0, files="private", logs=str(folder), **options
    ) as c:
        for _ in range(cuts):
            c.run(0.2)
            c.crash(1, disk=disk)
            c.restart(1)
        c.run(0.2)
    lines = (folder / "n0.log").read_text().splitlines()
    assert lines[1::2] == ["done"] * (cuts + 1)
    return {line.strip() for line in lines[2::2]}


@pytest.mark.parametrize("steps", SEQUENCES)
def test_the_worst_cut_leaves_the_first_state(tmp_path: Path, steps: str) -> None:
    assert simulated(tmp_path, steps, "lost", 1) == {SEQUENCES[steps].split(" | ")[0]}


@pytest.mark.slow
@pytest.mark.parametrize("steps", SEQUENCES)
def test_cuts_leave_each_state_and_no_other(tmp_path: Path, steps: str) -> None:
    states = set(SEQUENCES[steps].split(" | "))
    assert simulated(tmp_path, steps, "unsynced", 5 * len(states) ** 2) == states


@pytest.mark.parametrize(("first", "left"), [("kept", "x"), ("lost", "")])
def test_a_kill_does_not_abandon_a_sync(tmp_path: Path, first: str, left: str) -> None:
    script = "cd {folder}; echo found:$(cat log); printf x >log; sync log; sleep 99"
    server = q.Server(command=script, ready="true")
    with q.Cluster(server, nodes=1, workload="none", sync="1s", logs=str(tmp_path)) as c:
        c.run(0.7)
        c.crash(1, disk=first)
        c.crash(1, disk="lost")
        c.restart(1)
        c.run(0.2)
    assert re.findall("found:(.*)", (tmp_path / "n0.log").read_text()) == ["", left]


@pytest.fixture(scope="module")
def image(tmp_path_factory: pytest.TempPathFactory) -> Path:
    if [int(number) for number in re.findall(r"\d+", os.uname().release)[:2]] < [6, 4]:
        pytest.skip("needs Linux 6.4, where the sync of any folder commits the journal")
    return new_image(tmp_path_factory.mktemp("ext4"))


def real(image: Path, steps: str) -> str:
    """A copy of a mounted image has only what the kernel has written, as after a power cut."""
    program, copy, pipe = command("file_steps.c"), image.with_name("copy.image"), subprocess.PIPE
    with (
        mounted(image) as home,
        subprocess.Popen([*program, *steps.split("; ")], cwd=home, stdin=pipe, stderr=pipe) as running,
    ):
        assert running.stderr and b"done\n" in running.stderr
        copy.unlink(missing_ok=True)  # another process's mount namespace may keep the last copy mounted
        shutil.copyfile(image, copy)
    with mounted(copy) as home:
        return subprocess.run(program, cwd=home, capture_output=True, text=True, check=True).stderr.strip()


@pytest.mark.slow
@pytest.mark.parametrize("steps", SEQUENCES)
def test_a_real_ext4_leaves_one_of_the_states(image: Path, steps: str) -> None:
    assert real(image, steps) in SEQUENCES[steps].split(" | ")
