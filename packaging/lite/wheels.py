"""The wheels that the site contains: Quorate, cffi, and the pure packages that the kernel needs."""

from __future__ import annotations

import shutil
import tempfile
from functools import partial
from pathlib import Path

import lock_file
import versions
from toolbox import PIP, Toolbox

HERE = Path(__file__).resolve().parent
PURE = ("ipython", "jedi", "micropip", "pycparser")


def quorate(tools: Toolbox, page: Path) -> Path:
    """Builds it as pip does. A second build compiles only what has changed."""
    print("== the wheel for Pyodide", flush=True)
    emscripten = tools.compiler / f"lib/emscripten-{versions.EMSCRIPTEN}"
    defined = {
        "CMAKE_TOOLCHAIN_FILE": emscripten / "cmake/Modules/Platform/Emscripten.cmake",
        "CMAKE_C_FLAGS_MINSIZEREL": "-O1 -DQRT_HASH_ONCE",
        "CMAKE_MODULE_LINKER_FLAGS_MINSIZEREL": "-O1",
        "EMSCRIPTEN_SYSTEM_PROCESSOR": "wasm32",
        "QUORATE_TARGET_PYTHON": tools.headers.parent,
        "QUORATE_LIVE": "OFF",
        "QUORATE_LUA": "OFF",
        "QUORATE_PLAY": page,
    }
    tree, out = tools.work / f"cmake-{versions.EMSCRIPTEN}-{tools.platform}", tools.work / "wheel"
    settings = [f"build-dir={tree}", "cmake.build-type=MinSizeRel", "install.strip=false"]
    settings += [f"cmake.define.{name}={value}" for name, value in defined.items()]
    shutil.rmtree(out, ignore_errors=True)
    build = [*PIP, "wheel", "--no-deps", "--no-build-isolation", "-w", out, HERE.parents[1]]
    tools.run(*build, *(f"--config-settings={one}" for one in settings))
    retag = [tools.python, "-m", "wheel", "tags", "--remove", "--platform-tag", tools.platform]
    tools.run(*retag, *out.iterdir())
    (wheel,) = out.iterdir()
    return wheel


def dependencies(tools: Toolbox) -> list[Path]:
    """The other wheels, in the versions of Pyodide's distribution."""
    known = tools.lock["packages"]
    pins = [f"{name}=={known[name]['version']}" for name in sorted(lock_file.with_dependencies(known, PURE))]
    pure = tools.once("pure", partial(_download, tools), f"comm=={versions.COMM}", *pins)
    tag = f"{tools.python_tag}-{tools.python_tag}-{tools.platform}"
    cffi = tools.once("cffi", partial(_build_cffi, tools), known["cffi"]["version"], tag)
    return sorted([*pure.glob("*.whl"), *cffi.glob("*.whl")])


def _download(tools: Toolbox, out: Path, *pins: str) -> None:
    target = ["--only-binary=:all:", "--platform=any", f"--python-version={tools.python_version}"]
    tools.run(*PIP, "download", "--no-deps", *target, "-d", out, *pins)


def _build_cffi(tools: Toolbox, out: Path, version: str, tag: str) -> None:
    """PyPI has no cffi for Pyodide. With this one, Quorate starts without any other host."""
    tools.run(*PIP, "download", "--no-deps", "--no-binary=cffi", "-d", out, f"cffi=={version}")
    with tempfile.TemporaryDirectory() as directory:
        shutil.unpack_archive(out / f"cffi-{version}.tar.gz", directory)
        source, content = Path(directory, f"cffi-{version}"), Path(directory, "content")
        shutil.copytree(source / "src/cffi", content / "cffi")
        flags = ["-O1", "-w", "-DNDEBUG", "-DFFI_BUILDING=1", f"-I{HERE}", f"-I{tools.headers}"]
        flags += ["-sSIDE_MODULE=2", "-sEXPORTED_FUNCTIONS=_PyInit__cffi_backend"]
        tools.run("emcc", *flags, source / "src/c/_cffi_backend.c", "-o", content / "_cffi_backend.so")
        metadata = content / f"cffi-{version}.dist-info"
        (metadata / "licenses").mkdir(parents=True)
        shutil.copy(source / "LICENSE", metadata / "licenses")
        shutil.copy(source / "PKG-INFO", metadata / "METADATA")
        (metadata / "WHEEL").write_text(f"Wheel-Version: 1.0\nRoot-Is-Purelib: false\nTag: {tag}\n")
        tools.run(tools.python, "-m", "wheel", "pack", "-d", out, content)
