"""Runs Lua programs with the module of this build."""

import os
import shutil
import subprocess

import pytest
from checkout import BUILD, ROOT


def run_lua(program: str) -> subprocess.CompletedProcess[str]:
    """Runs a program that must succeed. Skips the test if there is no Lua."""
    paths = lua_environment()
    run = subprocess.run(
        ["lua5.4", "-"], input=program, env=os.environ | paths, capture_output=True, encoding="utf-8"
    )
    assert run.returncode == 0, run.stderr
    return run


def lua_environment() -> dict[str, str]:
    """The environment in which Lua finds the sources and the built module. Skips if the module is not
    built.
    """
    module = BUILD / "lua"
    if not shutil.which("lua5.4") or not (module / "quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    return {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{module}/?.so;;"}
