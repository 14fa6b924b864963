"""Builds packages into dist/: ``make_wheels.py BUILD PAGE SYSTEM...``, in the sources' root, on Linux x86-64.

SYSTEM is linux, windows, macos or sdist. BUILD keeps everything else, so that a second run is quick. PAGE is
the page of ``quorate play``, which is the same on all systems. The tools are the oldest versions that
pyproject.toml names, so each build shows that those are enough.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

DIST = Path("dist")
NEWEST_GLIBC = (2, 35)  # Ubuntu 22.04
# For each other system: the wheel's tag, conda's name for the system, and what conda must take for granted.
OTHERS = {
    "windows": ("win_amd64", "win-64", {"CONDA_OVERRIDE_WIN": "10"}),
    "macos": ("macosx_11_0_arm64", "osx-arm64", {"CONDA_OVERRIDE_OSX": "12"}),
}


def run(*command: object, **environment: str) -> None:
    """Runs a command that must succeed; shows its output only when it does not."""
    words = [str(word) for word in command]
    done = subprocess.run(words, env=os.environ | environment, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{' '.join(words)}:\n{done.stdout}{done.stderr}")


def oldest_tools(build: Path) -> Path:
    """An environment with the oldest versions of what pip builds with. Returns its folder of programs."""
    listed = re.search(r"(?ms)^requires = \[(.*?)\]", Path("pyproject.toml").read_text())
    assert listed
    oldest = [f"{name}=={version}" for name, version in re.findall(r'"([\w-]+)>=([\d.]+)', listed[1])]
    programs = build / "oldest-tools/bin"
    if not (programs / "python").exists():
        run(sys.executable, "-m", "venv", programs.parent)
    run(programs / "python", "-m", "pip", "install", "--no-compile", "--only-binary=:all:", *oldest)
    return programs


def python_of(system: str, build: Path) -> Path:
    """That system's oldest Python that the wheel serves, for its headers and its import library."""
    prefix = build / f"{system}-python"
    if not (prefix / "complete").exists():
        if not shutil.which("micromamba"):
            sys.exit(f"The wheel for {system} needs a Python of that system: install micromamba.")
        _tag, platform, granted = OTHERS[system]
        shutil.rmtree(prefix, ignore_errors=True)
        create = ["micromamba", "create", "-y", "-p", prefix, "--platform", platform, "-c", "conda-forge"]
        run(*create, "python=3.14=*_cp314", *(["--no-deps"] if system == "macos" else []), **granted)
        (prefix / "complete").touch()
    return prefix


def build_wheel(system: str, build: Path, page: Path, tools: Path, out: Path) -> Path:
    """Builds it as pip does, with every library inside. Its tag is still that of this machine."""
    defined: dict[str, Path | str] = {"QUORATE_PLAY": page}
    if system in OTHERS:
        defined |= {
            "CMAKE_TOOLCHAIN_FILE": Path("cmake/zig.cmake").resolve(),
            "QUORATE_TARGET": system,
            "QUORATE_TARGET_PYTHON": python_of(system, build),
            "QUORATE_WERROR": "ON",  # the compiler is the same everywhere
        }
    settings = [f"build-dir={build}/wheels/{system}", f"install.strip={system == 'linux'}"]
    settings += [f"cmake.define.{name}={value}" for name, value in defined.items()]
    pip = [tools / "python", "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "-w", out, "."]
    run(*pip, *(f"--config-settings={one}" for one in settings), PATH=f"{tools}:{os.environ['PATH']}")
    (wheel,) = out.glob("*.whl")
    return wheel


def linux_tag(wheel: Path) -> str:
    """The oldest glibc that has every symbol. auditwheel names one only if no other library is needed."""
    shown = subprocess.check_output([sys.executable, "-m", "auditwheel", "show", wheel], text=True)
    tag = re.search(r'platform\s+tag:\s+"(manylinux_(\d+)_(\d+)_\w+|.*?)"', shown)
    if not tag or not tag[2] or (int(tag[2]), int(tag[3])) > NEWEST_GLIBC:
        sys.exit(f"the wheel needs more than glibc {NEWEST_GLIBC[0]}.{NEWEST_GLIBC[1]}:\n{shown}")
    return tag[1]


def prove_libzmq(tree: Path, tools: Path) -> None:
    """Tests the effect of each patch on the objects that the wheel was linked with."""
    run(tools / "cmake", "--build", tree, "--target", "libzmq_to_prove")
    run(sys.executable, "packaging/prove_libzmq.py", tree / "libzmq_to_prove.so", "survives")


def make_wheel(system: str, build: Path, page: Path, tools: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        wheel = build_wheel(system, build, page, tools, Path(folder))
        if system == "linux":
            prove_libzmq(build / "wheels/linux", tools)
        tag = OTHERS[system][0] if system in OTHERS else linux_tag(wheel)
        run(sys.executable, "-m", "wheel", "tags", "--remove", "--platform-tag", tag, wheel)
        (tagged,) = Path(folder).glob("*.whl")
        print(shutil.copy(tagged, DIST))


def make_sdist(tools: Path) -> None:
    """Builds it from a copy of the tracked files, and checks that no rule of .gitignore has kept one out.

    The builder follows every link in the folder, and one of Wine's in build/ leads to the root of the disk.
    """
    tracked = subprocess.check_output(["git", "ls-files", "-z"], text=True).split("\0")[:-1]
    with tempfile.TemporaryDirectory() as folder:
        for name in tracked:
            Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(name, Path(folder, name))
        build = f"import scikit_build_core.build as b; b.build_sdist({str(DIST.resolve())!r})"
        subprocess.run([tools / "python", "-c", build], cwd=folder, check=True)
    (sdist,) = DIST.glob("*.tar.gz")
    with tarfile.open(sdist) as archive:
        held = {name.split("/", 1)[1] for name in archive.getnames()}
    needed = ("bindings/", "cmake/", "core/", "lua/", "packaging/", "python/")
    if missing := [name for name in tracked if name.startswith(needed) and name not in held]:
        sys.exit(f"{sdist} lacks {', '.join(missing)}")
    print(sdist)


def main(build_text: str, page_text: str, *systems: str) -> None:
    build, page = Path(build_text).resolve(), Path(page_text).resolve()
    tools = oldest_tools(build)
    DIST.mkdir(exist_ok=True)
    for system in systems:
        print(f"== {system}", flush=True)
        if system == "sdist":
            make_sdist(tools)
        else:
            make_wheel(system, build, page, tools)


if __name__ == "__main__":
    main(*sys.argv[1:])
