"""What is installed is found: by CMake, pkg-config and Lua; and the extension keeps to the stable ABI."""

from __future__ import annotations

import importlib.util
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("QUORATE_BUILD", ROOT / "build" / "dev"))
HEADER = (ROOT / "core/include/quorate.h").read_text("utf-8")
ABI = ".".join(re.findall(r"#define QRT_VERSION_M(?:AJ|IN)OR (\d+)", HEADER))

PROGRAM = """
#include <quorate.h>
int buffer_append; /* the library has a function of that name */
int main(void) { return qrt_abi_version() > 0 ? buffer_append : 1; }
"""
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES C)
find_package(quorate @ABI@ REQUIRED)
add_executable(user main.c)
target_link_libraries(user PRIVATE quorate::TARGET)
"""


def run(*command: object, **environment: str) -> str:
    """The output of a command that must succeed."""
    done = subprocess.run(
        [str(word) for word in command], env=os.environ | environment, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def load_script(path: Path):  # type: ignore[no-untyped-def]
    """A module of the build, which is not installed."""
    spec = importlib.util.spec_from_file_location(path.stem, path)
    assert spec and spec.loader
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


@pytest.fixture(scope="module")
def prefix(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A prefix into which the library and the Lua module were installed."""
    if not (BUILD / "CMakeCache.txt").exists() or not shutil.which("cmake"):
        pytest.skip(f"nothing is built in {BUILD}: make build")
    folder = tmp_path_factory.mktemp("prefix")
    run("cmake", "--install", BUILD, "--prefix", folder)
    return folder


def found(prefix: Path, name: str) -> Path:
    """An installed file; skips where the build has no static library."""
    if path := next(prefix.rglob(name), None):
        return path
    assert "static" in name or name.endswith(".a"), name
    pytest.skip("built without QUORATE_STATIC")


@pytest.mark.slow
@pytest.mark.parametrize("compiler", [["cc", "-std=c11"], ["c++", "-std=c++11", "-xc++"]], ids=["C", "C++"])
@pytest.mark.parametrize("package", ["quorate", "quorate-static"])
def test_pkg_config_finds_the_library(
    package: str, compiler: list[str], prefix: Path, tmp_path: Path
) -> None:
    """A program compiles with what pkg-config says, and runs; a static one without the shared library."""
    if not shutil.which(compiler[0]):
        pytest.skip(f"there is no {compiler[0]} here")
    pc = found(prefix, f"{package}.pc")
    source = tmp_path / "main.c"
    source.write_text(PROGRAM)
    flags = run("pkg-config", "--cflags", "--libs", package, PKG_CONFIG_PATH=str(pc.parent)).split()
    warnings = ["-Wall", "-Wextra", "-pedantic", "-Werror"]
    run(*compiler, *warnings, source, "-xnone", *flags, "-o", tmp_path / "main")
    run(tmp_path / "main", LD_LIBRARY_PATH="" if package == "quorate-static" else str(pc.parent.parent))


@pytest.mark.slow
@pytest.mark.parametrize(("target", "library"), [("quorate", "libquorate.so"), ("static", "libquorate.a")])
def test_find_package_finds_the_library(target: str, library: str, prefix: Path, tmp_path: Path) -> None:
    """find_package(quorate) gives quorate::quorate and quorate::static."""
    found(prefix, library)
    (tmp_path / "main.c").write_text(PROGRAM)
    (tmp_path / "CMakeLists.txt").write_text(PROJECT.replace("TARGET", target).replace("@ABI@", ABI))
    run("cmake", "-S", tmp_path, "-B", tmp_path / "b", f"-DCMAKE_PREFIX_PATH={prefix}")
    run("cmake", "--build", tmp_path / "b")
    run(tmp_path / "b" / "user")


@pytest.mark.slow
def test_find_package_refuses_another_minor_release(prefix: Path, tmp_path: Path) -> None:
    (tmp_path / "CMakeLists.txt").write_text(PROJECT.replace("@ABI@", "0.11").replace("LANGUAGES C", "NONE"))
    with pytest.raises(AssertionError, match=r'compatible\s+with\s+requested\s+version\s+"0.11"'):
        run("cmake", "-S", tmp_path, "-B", tmp_path / "b", f"-DCMAKE_PREFIX_PATH={prefix}")


def test_library_exports_its_interface_alone(prefix: Path) -> None:
    """Only qrt_ names are visible. They and the soname have the version of the minor release."""
    library = next(path for path in prefix.rglob("libquorate.so"))
    for one in (library, q.get_library()):
        exported = {line.split()[-1] for line in run("nm", "-D", "--defined-only", one).splitlines()}
        versioned = {name for name in exported if re.fullmatch(rf"qrt_\w+@@QUORATE_{ABI}", name)}
        assert versioned and exported - versioned == {f"QUORATE_{ABI}"}
    assert f"soname: [libquorate.so.{ABI}]" in run("readelf", "-d", library)


def test_the_package_has_the_core_once() -> None:
    package = Path(q.get_library()).parent
    programs = [path for path in package.iterdir() if path.is_file() and path.read_bytes()[:4] == b"\x7fELF"]
    assert [path.name for path in programs if b"vote-before-sync" in path.read_bytes()] == ["libquorate.so"]
    assert (Path(q.get_include()) / "quorate.h").read_text("utf-8") == HEADER


@pytest.mark.slow
def test_another_library_does_not_replace_the_core(tmp_path: Path) -> None:
    """Not from the search path, and not if the process has loaded that of another release."""
    (tmp_path / "other.c").write_text('const char *qrt_version(void) { return "another"; }')
    (tmp_path / "map").write_text("QUORATE_0.1 { global: qrt_*; };")
    other, script = tmp_path / "libquorate.so", f"-Wl,--version-script={tmp_path}/map"
    run("cc", "-shared", "-fPIC", tmp_path / "other.c", script, "-Wl,-soname,libquorate.so.0.1", "-o", other)
    asks = [sys.executable, "-c", "import quorate; print(quorate.version())"]
    assert run(*asks, LD_LIBRARY_PATH=str(tmp_path)).strip() == q.version()
    assert run(*asks, LD_PRELOAD=str(other)).strip() == q.version()


def test_the_paths_can_be_evaluated_twice() -> None:
    paths = f'"{sys.executable}" -m quorate paths'
    assert run("sh", "-c", f'eval "$({paths})"; {paths}') == run("sh", "-c", paths)


def test_lua_finds_the_module(prefix: Path) -> None:
    """Below an installed prefix, Lua's own search pattern finds the Lua files and the C module."""
    if not shutil.which("lua5.4"):
        pytest.skip("there is no lua5.4 here")
    run(
        "lua5.4",
        "-e",
        'assert(type(require "quorate") == "table")',
        LUA_PATH=f"{prefix}/share/lua/5.4/?.lua;{prefix}/share/lua/5.4/?/init.lua",
        LUA_CPATH=f"{prefix}/lib/lua/5.4/?.so",
    )
    module = prefix / "lib/lua/5.4/quorate/core.so"
    exported = [line.split()[-1] for line in run("nm", "-D", "--defined-only", module).splitlines()]
    assert exported and all(name.startswith("luaopen_quorate") for name in exported), exported
    assert "liblua" not in run("readelf", "-d", module)


def test_extension_keeps_to_the_stable_abi() -> None:
    """The installed extension is an .abi3.so that exports its init function and nothing else."""
    spec = importlib.util.find_spec("quorate._quorate")
    if spec is None or not spec.origin:
        pytest.skip("the extension is not installed")
    checker = load_script(ROOT / "bindings/python/check_wheel.py")
    assert checker.faults_of_library(Path(spec.origin)) == []


@pytest.mark.slow
def test_missing_packages_are_named_at_once(tmp_path: Path) -> None:
    """Without the libraries, configuring fails and names every Debian package to install."""
    done = subprocess.run(
        ["cmake", "-S", str(ROOT), "-B", str(tmp_path), "-DQUORATE_TESTS=ON"],
        env=os.environ | {"PKG_CONFIG_LIBDIR": str(tmp_path), "PKG_CONFIG_PATH": ""},
        capture_output=True,
        text=True,
    )
    assert done.returncode != 0
    line = next(line for line in done.stderr.splitlines() if "apt install" in line)
    wanted = "libjansson-dev libsodium-dev zlib1g-dev libxxhash-dev libzmq3-dev liblua5.4-dev"
    assert {*wanted.split(), "libcmocka-dev"} <= set(line.split()), done.stderr


@pytest.mark.slow
def test_a_free_threaded_python_is_refused(tmp_path: Path) -> None:
    """A free-threaded Python lacks the stable ABI that the extension is built for, and configuring says
    so.
    """
    told = "import sysconfig\nsysconfig.get_config_vars()['Py_GIL_DISABLED'] = 1\n"
    (tmp_path / "sitecustomize.py").write_text(told)
    options = ["-DQUORATE_PYTHON=ON", "-DQUORATE_LUA=OFF", f"-DPython_EXECUTABLE={sys.executable}"]
    done = subprocess.run(
        ["cmake", "-S", ROOT, "-B", tmp_path / "build", *options],
        env=os.environ | {"PYTHONPATH": str(tmp_path)},
        capture_output=True,
        text=True,
    )
    assert done.returncode != 0 and "free-threaded Python" in " ".join(done.stderr.split()), done.stderr


@pytest.mark.parametrize(
    ("header", "message"),
    [("int f(void);\n", "must hold"), ("BEGIN\n#define X 1\nEND\n", "line 2: no preprocessor")],
)
def test_header_extraction_refuses(header: str, message: str) -> None:
    """Missing markers and preprocessor lines between them are reported, not passed on to cffi."""
    script = load_script(ROOT / "bindings/python/build_ffi.py")
    with pytest.raises(ValueError, match=message):
        script.extract(header.replace("BEGIN", script.BEGIN).replace("END", script.END))


def test_header_extraction_strips_attributes() -> None:
    """cffi sees the declarations without export and attribute macros."""
    script = load_script(ROOT / "bindings/python/build_ffi.py")
    body = "QRT_API QRT_MUST_USE int f(void);\nQRT_API\nint g(int QRT_API_x);"
    header = f"{script.BEGIN}\n{body}\n{script.END}\n"
    assert "QRT_MUST_USE" not in script.extract(header)
    assert re.sub(r"\s+", " ", script.extract(header)).strip() == "int f(void); int g(int QRT_API_x);"
