"""The guides to the C library and to sans-IO libraries print what they show."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from checkout import ROOT
from manual import blocks

pytestmark = pytest.mark.slow

C_LIBRARY = ROOT / "docs/guides/c-library.md"
SANS_IO = ROOT / "docs/guides/sans-io.md"


def in_the_shell(step: int, folder: Path) -> str:
    """What that block of commands prints, after the guide's first one."""
    setup, *steps = blocks(C_LIBRARY, "sh")
    environment = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"}
    return subprocess.check_output(["sh", "-ec", setup + steps[step]], cwd=folder, env=environment, text=True)


@pytest.mark.skipif(sys.platform != "linux", reason="only the package for Linux has the library")
def test_the_protocol_in_c_has_a_bug_and_a_fix(tmp_path: Path) -> None:
    [program] = blocks(C_LIBRARY, "c")
    (tmp_path / "chief.c").write_text(program)
    assert blocks(C_LIBRARY, "text")[0] in in_the_shell(0, tmp_path)
    fix = "qrt_ctx_persist(x, data, 1);"
    (tmp_path / "chief.c").write_text(program.replace(f"/* {fix} */", fix))
    assert in_the_shell(0, tmp_path).startswith("complete")


@pytest.mark.skipif(sys.platform != "linux", reason="only the package for Linux has the library")
@pytest.mark.parametrize(("step", "program", "language"), [(1, "go", "go"), (2, "luajit", "Lua")])
def test_another_language_calls_the_library(step: int, program: str, language: str, tmp_path: Path) -> None:
    if not shutil.which(program):
        pytest.skip(f"this machine has no {program}")
    (tmp_path / f"main.{language.lower()}").write_text(*blocks(C_LIBRARY, language))
    assert in_the_shell(step, tmp_path) == blocks(C_LIBRARY, "text")[step]


def test_the_wrapped_library_diverges_until_it_persists_each_edit(tmp_path: Path) -> None:
    pytest.importorskip("pycrdt")
    script = tmp_path / "replica.py"
    script.write_text("\n".join(blocks(SANS_IO, "py")))
    assert subprocess.check_output([sys.executable, script], text=True) == "".join(blocks(SANS_IO, "text"))
