"""Runs Lua programs with the module of this build."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")).resolve()


def run_lua(program: str) -> subprocess.CompletedProcess[str]:
    """Runs a program that must succeed. Skips the test if there is no Lua."""
    if not shutil.which("lua5.4") or not (BUILD / "lua/quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    paths = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{BUILD}/lua/?.so;;"}
    run = subprocess.run(
        ["lua5.4", "-"], input=program, env=os.environ | paths, capture_output=True, text=True
    )
    assert run.returncode == 0, run.stderr
    return run
