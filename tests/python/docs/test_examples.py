"""Every script under examples/ runs and ends in a verdict."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from checkout import ROOT

EXAMPLES = sorted((ROOT / "examples").glob("*.py")) + sorted((ROOT / "examples").glob("*.lua"))


@pytest.mark.slow(but=["three_phase_commit.lua"])
@pytest.mark.parametrize("script", EXAMPLES, ids=lambda p: p.name)
def test_example(script: Path, tmp_path: Path):
    build = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev"))
    command = [sys.executable, str(script)]
    environment = dict(os.environ)
    if script.suffix == ".lua":
        lua = shutil.which("lua5.4")
        if not lua or not (build / "lua/quorate/core.so").exists():
            pytest.skip("no lua5.4, or the Lua module is not built")
        command = [lua, str(script)]
        environment["LUA_PATH"] = f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;"
        environment["LUA_CPATH"] = f"{build}/lua/?.so;;"
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stderr
    if script.stem == "live_counter":  # a counter decides no values
        assert "nothing to judge" in done.stdout
    elif script.stem == "gallery":  # it draws the pictures of its page, in both languages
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
