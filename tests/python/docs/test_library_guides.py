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
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()


@pytest.fixture
def library(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Lets pkg-config find the built library, as if it were installed."""
    if not (shutil.which("pkg-config") and (BUILD / "libquorate.so").exists()):
        pytest.skip("no pkg-config, or the library is not built")
    lib = tmp_path / "lib"  # Go refuses a directory of libraries with other objects in it
    lib.mkdir()
    for file in BUILD.glob("libquorate.so*"):
        (lib / file.name).symlink_to(file)
    (tmp_path / "quorate.pc").write_text(
        f"libdir={lib}\nName: quorate\nDescription: this build\nVersion: 0\n"
        f'Libs: -L"{lib}" -lquorate\nCflags: -I"{ROOT}/core/include"\n'
    )
    monkeypatch.setenv("PKG_CONFIG_PATH", str(tmp_path))
    monkeypatch.chdir(tmp_path)


def test_the_protocol_in_c_has_a_bug_and_a_fix(library: None) -> None:
    [program], [commands] = blocks(C_LIBRARY, "c"), blocks(C_LIBRARY, "sh")
    Path("chief.c").write_text(program)
    assert blocks(C_LIBRARY, "text")[0] in subprocess.check_output(["sh", "-c", commands], text=True)
    fix = "qrt_ctx_persist(x, data, 1);"
    Path("chief.c").write_text(program.replace(f"/* {fix} */", fix))
    assert subprocess.check_output(["sh", "-c", commands], text=True).startswith("complete")


@pytest.mark.skipif(not shutil.which("go"), reason="this machine has no go")
def test_go_calls_the_library(library: None, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LD_LIBRARY_PATH", str(BUILD))
    Path("main.go").write_text(*blocks(C_LIBRARY, "go"))
    assert subprocess.check_output(["go", "run", "main.go"], text=True) == blocks(C_LIBRARY, "text")[1]


def test_the_wrapped_library_diverges_until_it_persists_each_edit(tmp_path: Path) -> None:
    pytest.importorskip("pycrdt")
    script = tmp_path / "replica.py"
    script.write_text("\n".join(blocks(SANS_IO, "py")))
    assert subprocess.check_output([sys.executable, script], text=True) == "".join(blocks(SANS_IO, "text"))
