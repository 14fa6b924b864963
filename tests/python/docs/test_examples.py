"""Every script under examples/ runs, and `quorate run` exits with 0, unless the script says why not."""

import subprocess
import sys
from pathlib import Path

import pytest
from checkout import ROOT
from lua_support import lua_environment

EXAMPLES = sorted((ROOT / "examples").glob("*.py")) + sorted((ROOT / "examples").glob("*.lua"))
VIOLATING = {"bracha.py", "bracha.lua", "register.py", "register.lua", "three_phase_commit.py"}
ON_PURPOSE = "This violation is on purpose, so `quorate run` exits with 1.\n"


@pytest.mark.slow(but=["three_phase_commit.lua"])
@pytest.mark.parametrize("script", EXAMPLES, ids=lambda p: p.name)
def test_example(script: Path, tmp_path: Path):
    if script.suffix == ".lua":
        lua_environment()  # skips the test without Lua
    command = [sys.executable, "-m", "quorate", "run", str(script)]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=600)
    if script.name in VIOLATING:
        assert done.returncode == 1 and done.stdout.endswith(ON_PURPOSE), done.stdout + done.stderr
    else:
        assert done.returncode == 0, done.stdout + done.stderr
    if script.stem == "gallery":  # it draws the pictures of its page, in both languages
        drawn, stored = (sorted(folder.iterdir()) for folder in (tmp_path, ROOT / "docs/diagrams/gallery"))
        assert {p.name: p.read_text("utf-8") for p in drawn} == {p.name: p.read_text("utf-8") for p in stored}
        page = (ROOT / "docs/start/gallery.md").read_text(encoding="utf-8")
        assert all(f"gallery/{picture.name})" in page for picture in drawn)
    elif script.stem == "heartbeat":  # it has no property to check
        assert "suspects the paused n2" in done.stdout and "trusts the paused n2" in done.stdout
    else:
        assert "ok" in done.stdout.split()
    right, _, wrong = done.stdout.partition("if reads do not write back:")  # only the register has that part
    assert "violated" not in right.split() and (not wrong or "violated" in wrong.split())
