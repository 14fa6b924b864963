"""Generated sequences of calls give the same results on a full simulated disk and on a full real ext4."""

from __future__ import annotations

import ctypes
import errno
import os
import random
import subprocess
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import NamedTemporaryFile

import pytest
import quorate as q
from ext4_support import mounted, new_image
from program_support import LONG, command, virtual

pytestmark = virtual

BLOCK = 4096
NAMES = "abc"
WRITES = ["write", "append", "pwrite", "dsync", "writev", "pwritev", "sendfile", "store", "msync"]
LAYOUTS = ["truncate", "allocate", "reserve", "punch", "zero"]
OTHERS = ["empty", "trim", "fsync", "rename", "link", "unlink", "mkdir", "symlink"]
TURN = "sleep - - 0 0"  # the disk becomes full, or gets room again
SIGBUS = f"-1 {os.strerror(errno.EFAULT)}"
NO_SPACE = f"-1 {os.strerror(errno.ENOSPC)}"


def generated(seed: int) -> list[str]:
    """Lines for file_calls.c. The disk is full twice. The last calls ask which blocks each file has."""
    chance = random.Random(seed)

    def length(blocks: int) -> int:
        return BLOCK * chance.randrange(blocks) + chance.choice([0, 0, 1, 700, 3000, BLOCK - 1])

    def calls(count: int) -> list[str]:
        return [
            f"{call} {chance.choice(NAMES)} {chance.choice(NAMES)} {length(6)} {length(3)}"
            for call in chance.choices(2 * WRITES + 3 * LAYOUTS + OTHERS, k=count)
        ]

    probes = [f"reserve {name} - {block * BLOCK} 1" for name in NAMES for block in range(8)]
    return [*calls(15), TURN, *calls(20), TURN, *calls(10), TURN, *calls(20), *probes]


@pytest.fixture(scope="module")
def ext4(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The feature `encrypt` turns off large folios, with which results depend on the page cache."""
    with mounted(new_image(tmp_path_factory.mktemp("ext4"), "-m0", "-Oencrypt"), "nobarrier") as home:
        yield home


def commit(home: Path) -> None:
    """ext4 places delayed blocks, and hands out freed ones, only after a sync."""
    folder = os.open(home, os.O_RDONLY)
    result = ctypes.CDLL(None).syncfs(folder)
    os.close(folder)
    assert result == 0


def remove(home: Path, pattern: str) -> None:
    for file in home.glob(pattern):
        file.unlink()
    commit(home)


def fill(home: Path) -> None:
    """One file may not get the last blocks, because its list of extents needs a block too."""
    commit(home)
    for _ in range(20):
        if not (left := os.statvfs(home).f_bavail):
            return
        with NamedTemporaryFile(dir=home, prefix="fill", delete=False) as file, suppress(OSError):
            os.posix_fallocate(file.fileno(), 0, (left + 1) // 2 * BLOCK)
    pytest.fail(f"the image does not become full: {os.statvfs(home)}")


def real(home: Path, calls: list[str]) -> list[tuple[str, str]]:
    """Each call with its result. As under the fault `fill`, freed blocks are taken at once."""
    remove(home, "*")
    results, full, pipe = [], False, subprocess.PIPE
    with subprocess.Popen(command("file_calls.c"), cwd=home, stdin=pipe, stderr=pipe, text=True) as program:

        def make(call: str) -> str:
            assert program.stdin and program.stderr
            print(call, file=program.stdin, flush=True)
            return program.stderr.readline().strip()

        for call in calls:
            if call == TURN:
                full = not full
                remove(home, "fill*")
                results.append((call, ""))
                continue
            if full:
                fill(home)
            result = make(call)
            # Kernels differ if the file has each block of the range, but its list of extents must grow.
            refused = call.startswith("zero") and result.startswith(NO_SPACE)
            if refused and make(call.replace("zero", "reserve")).startswith("0 ok"):
                remove(home, "fill*")
                result = make(call)
            results.append((call, result))
    return results


def simulated(folder: Path, calls: list[str]) -> tuple[list[tuple[str, str]], bool]:
    """The same, and whether the verdict says that something was not modelled."""
    folder.mkdir()
    (folder / "calls").write_text("\n".join(calls))
    program = q.Program([*command("file_calls.c"), "calls"], cwd=folder)
    with q.Cluster(program, workload="echo", nodes=1, rate=0, files="private", logs=str(folder)) as c:
        c.run(0.5)
        for turn in range(calls.count(TURN)):
            (c.free_disk if turn % 2 else c.fill_disk)(1)
            c.run(1)
        unmodelled = "not-modelled" in [caveat.kind for caveat in c.check().caveats]
    lines = (folder / "n0.log").read_text().splitlines()
    return [(call, "" if call == TURN else line) for call, line in zip(calls, lines, strict=True)], unmodelled


@pytest.mark.slow(but=["1", "2", "3", "4", "5", "6", "7", "8"])
@pytest.mark.parametrize("seed", range(1000 if LONG else 10))
def test_a_full_disk_gives_what_ext4_gives(ext4: Path, tmp_path: Path, seed: int) -> None:
    """The one difference: a store that gets SIGBUS on Linux succeeds, with a caveat."""
    calls = generated(seed)
    kernels = real(ext4, calls)
    modelled = [(call, result) for call, result in kernels if not result.startswith(SIGBUS)]
    ours, unmodelled = simulated(tmp_path / "modelled", [call for call, _ in modelled])
    assert ours == modelled
    assert not unmodelled
    if modelled != kernels:
        assert simulated(tmp_path / "all", calls)[1]
