"""The kernel is the oracle of virtual time: tests/programs/probes.c finds the same in both."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
import quorate as q
from program_support import DOCKER, command, contained, program, virtual

pytestmark = virtual
RUN = """
with q.Cluster(q.Program({command}), nodes=1, workload="echo", rate=0, logs=".") as c:
    c.run(9)
"""


@pytest.fixture(scope="module")
def kernel() -> list[str]:
    done = subprocess.run(command("probes.c"), input="", capture_output=True, text=True, timeout=300)
    lines = done.stderr.splitlines()
    assert len(lines) >= 160 and all(line.endswith(" ok") for line in lines), done.stderr
    return lines


@pytest.mark.slow(but=["2-private"])
@pytest.mark.parametrize(("seed", "files"), [(1, "shared"), (2, "private")])
def test_virtual_time_agrees_with_the_kernel(
    kernel: list[str], seed: int, files: str, tmp_path: Path
) -> None:
    with q.Cluster(
        program("probes.c"), nodes=1, workload="echo", rate=0, logs=str(tmp_path), seed=seed, files=files
    ) as c:
        c.run(9)
        assert (tmp_path / "n0.log").read_text().splitlines() == kernel, c.check()["no-exception"]


@pytest.mark.slow
def test_it_agrees_in_a_container(kernel: list[str], tmp_path: Path) -> None:
    contained(DOCKER, RUN.format(command=command("probes.c")), tmp_path)
    assert (tmp_path / "n0.log").read_text().splitlines() == kernel
