"""Programs under a seccomp filter that refuses what Docker's default profile does."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from program_support import DOCKER, NO_TRACING, PYTHON, command, contained, lacks_virtual_time, run, virtual

# unique-ids on one node. An id is the number of its request, and the variable mark.
IDS = r"""#!/bin/sh
while read -r line; do
    number=${line##*msg_id\":} client=${line#*src\":\"} type=generate
    number=${number%%[,\}]*} client=${client%%\"*}
    case $line in *init*) type=init ;; esac
    printf '{"src":"n0","dest":"%s","body":{"type":"%s_ok",' "$client" $type
    printf '"in_reply_to":%s,"id":"%s"}}\n' "$number" "$number$mark"
done
"""


@pytest.mark.skipif(
    not os.environ.get("QUORATE_NEEDS_VIRTUAL_TIME"), reason="with QUORATE_NEEDS_VIRTUAL_TIME=1"
)
def test_this_host_has_virtual_time() -> None:
    assert not lacks_virtual_time()


@pytest.mark.slow
@virtual
def test_a_run_in_a_container_is_the_same_run(tmp_path: Path) -> None:
    ways = ["select", "epoll", "timerfd", "child", "interrupted", "thread-socket", "thread-signal"]
    commands = [[*command("waits.c"), way] for way in ways]
    commands.append(["/bin/sh", "-c", 'cat | "$0" poll | cat', *command("waits.c")])
    source = f"""
for words in {commands}:
    with q.Cluster(q.Program(words), workload="unique-ids", nodes=1, time_limit=1, rate=5, recovery=0) as c:
        c.load()
        print(c.check().verdict, c.hash, len(c.history().operations))
"""
    here = [run(q.Program(words, cwd=tmp_path))[0] for words in commands]
    passed, docker = (
        contained(DOCKER[1:], source, tmp_path).split(),
        contained(DOCKER, source, tmp_path).split(),
    )
    assert passed[1::3] == [result.hash for result in here]  # only with fixed addresses, which the ids have
    assert docker[::3] == ["ok"] * len(commands) and docker[2::3] == passed[2::3]


MARK = """
try:
    grade = q.mark([{name!r}], "exam.py")[{name!r}]
    print(json.dumps([grade.points, grade.of]))
except q.ArgumentError as error:
    print(json.dumps(str(error)))
"""


@pytest.mark.slow
@virtual
def test_marking_gives_full_points_or_refuses(tmp_path: Path) -> None:
    for name, first in (
        ("plain", ""),
        ("addresses", "{ read -r clock; read -r mark rest; } </proc/self/maps\n"),
    ):
        (tmp_path / name).write_text(IDS.replace("while", first + "while", 1))
        (tmp_path / name).chmod(0o755)
    exam = "nodes, seeds, workload, clients = 1, 1, 'unique-ids', {'time_limit': 0.2, 'nemesis': 'none'}"
    (tmp_path / "exam.py").write_text(exam)
    plain, addresses = (MARK.format(name=name) for name in ("plain", "addresses"))
    (points, of), refusal = map(json.loads, contained(DOCKER, plain + addresses, tmp_path).splitlines())
    assert points == of > 0 and "seccomp=unconfined" in refusal
    assert "seccomp=unconfined" in contained(NO_TRACING, plain, tmp_path)


@virtual
def test_a_failure_of_the_host_gives_no_mark(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TMPDIR", str(tmp_path / "missing"))
    (tmp_path / "node").write_text(IDS.replace("while", ": >f\nwhile", 1))
    (tmp_path / "node").chmod(0o755)
    with pytest.raises(q.QuorateError, match=r"cannot be marked: n0 cannot run on this host.*set TMPDIR"):
        q.grade(tmp_path / "node", workload="unique-ids", nodes=1, seeds=1)


@pytest.mark.slow
@virtual
@pytest.mark.parametrize(("call", "code"), [("setuid(54320)", 3), ("prctl(4, 0, 0, 0, 0)", 0)])
def test_hidden_memory_is_no_violation(tmp_path: Path, call: str, code: int) -> None:
    if os.geteuid() or not shutil.which("setpriv"):
        pytest.skip("needs root and setpriv")
    source = f"import ctypes, os; ctypes.CDLL(None).{call}; os.execl('/bin/sh', 'sh', '-c', {IDS!r})"
    words = ["setpriv", "--bounding-set", "-sys_ptrace", sys.executable, "-m", "quorate", "test"]
    words += ["-w", "unique-ids", "--node-count", "1", "--time-limit", "1", "--determinism", "skip"]
    words += ["--bin", sys.executable, "--", *PYTHON[1:], "-c", source]
    done = subprocess.run(words, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, "SYS_PTRACE" in done.stdout) == (code, bool(code)), done
