"""Fetches the sources of the libraries that Quorate builds itself, by version and hash.

``sources.py FOLDER`` downloads every archive into FOLDER, for a machine without a network.
``sources.py FOLDER NAME PLACE`` unpacks one library into PLACE and applies patches/NAME; CMake calls this.

An archive that is in FOLDER already is not downloaded. On Debian the system's mirror is asked first, because
it has the same archives and is often the only host that a build machine may reach.
"""

from __future__ import annotations

import hashlib
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import urllib.request
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple

PATCHES = Path(__file__).with_name("patches")
APT_HELPER = Path("/usr/lib/apt/apt-helper")


class Source(NamedTuple):
    version: str
    url: str  # the authors' archive; {} stands for the version
    debian: str  # the archive below pool/main of a mirror of Debian
    hashes: tuple[str, ...]  # SHA-256: the authors' archive, and Debian's if that differs


SOURCES = {
    "jansson": Source(
        "2.15.1",
        "https://github.com/akheron/jansson/releases/download/v{0}/jansson-{0}.tar.gz",
        "j/jansson/jansson_{}.orig.tar.gz",
        (
            "0c7114dc0b2d22a670724a1f95922029d7077c19dbf79a584cb8084d2f267f2f",
            "12ee844d80157043c099e6ec41e2f5f40516b2043ab8d2b3eca6594920714f49",
        ),
    ),
    "libsodium": Source(
        "1.0.22",
        "https://github.com/jedisct1/libsodium/archive/{}-RELEASE.tar.gz",
        "libs/libsodium/libsodium_{}.orig.tar.gz",
        ("5838bb0c3da6148c24ebe531d1ed1297de9a87aea77d426bcd99f289e681631c",),
    ),
    "libzmq": Source(
        "4.3.5",
        "https://github.com/zeromq/libzmq/archive/v{}.tar.gz",
        "z/zeromq3/zeromq3_{}.orig.tar.gz",
        ("6c972d1e6a91a0ecd79c3236f04cf0126f2f4dfbbad407d72b4606a7ba93f9c6",),
    ),
    "lua": Source(
        "5.4.9",
        "https://www.lua.org/ftp/lua-{}.tar.gz",
        "l/lua5.4/lua5.4_{}.orig.tar.gz",
        ("2335b6c582a52654f94612bf10d2f4672805d05329aa6568b1d8cd9e5c6fb8e6",),
    ),
    "xxhash": Source(
        "0.8.3",
        "https://github.com/Cyan4973/xxHash/archive/v{}.tar.gz",
        "x/xxhash/xxhash_{}.orig.tar.gz",
        ("aae608dfe8213dfd05d909a57718ef82f30722c392344583d3f39050c7f29a80",),
    ),
    "zlib": Source(
        "1.3.2",
        "https://github.com/madler/zlib/releases/download/v{0}/zlib-{0}.tar.gz",
        "z/zlib/zlib_1.3.dfsg+really{}.orig.tar.gz",
        (
            "bb329a0a2cd0274d05519d61c667c062e06990d72e125ee2dfa8de64f0119d16",
            "7b6903eb019983987b7112eccf90f1703f1c6c0e0cede36564bf611d19ca579d",
        ),
    ),
}


def sha256(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def debian_mirror() -> str | None:
    """The mirror of Debian that apt uses on this machine."""
    if not APT_HELPER.exists():
        return None
    listing = ["apt-get", "indextargets", "--no-release-info", "--format", "$(REPO_URI)"]
    mirrors = subprocess.run(listing, capture_output=True, text=True).stdout.split()
    return next((mirror for mirror in mirrors if mirror.endswith("/debian/")), None)


def download_with_apt(url: str, path: Path) -> None:
    """apt knows the machine's proxy and its login."""
    done = subprocess.run([APT_HELPER, "download-file", url, path], capture_output=True, text=True)
    if done.returncode:
        errors = (line for line in done.stderr.splitlines() if line.startswith("E:"))
        raise OSError(next(errors, "apt has failed"))


def download(url: str, path: Path) -> None:
    with urllib.request.urlopen(url, timeout=60) as answer:
        path.write_bytes(answer.read())


def download_with_curl(url: str, path: Path) -> None:
    """curl has the system's certificates. A new Python from python.org on macOS has none."""
    command = ["curl", "--fail", "--silent", "--show-error", "--location", "--max-time", "120"]
    done = subprocess.run([*command, "--output", str(path), url], capture_output=True, text=True)
    if done.returncode:
        raise OSError(done.stderr.strip())


def origins(source: Source) -> Iterator[tuple[str, Callable[[Path], None]]]:
    """The addresses of an archive, each with the function that downloads it."""
    if mirror := debian_mirror():
        url = f"{mirror}pool/main/{source.debian.format(source.version)}"
        yield url, partial(download_with_apt, url)
    url = source.url.format(source.version)
    yield url, partial(download, url)
    if shutil.which("curl"):
        yield url, partial(download_with_curl, url)


def archive(name: str, folder: Path) -> Path:
    """The library's archive in the folder, downloaded if it is missing. Its hash is checked either way."""
    source = SOURCES[name]
    path = folder / f"{name}-{source.version}.tar.gz"
    if path.exists():
        if sha256(path) not in source.hashes:
            sys.exit(
                f"{path} is not the source of {name} {source.version}: its SHA-256 is {sha256(path)}, "
                f"not {source.hashes[0]}. Remove the file, and the build downloads it."
            )
        return path
    failures = []
    for url, get in origins(source):
        try:
            folder.mkdir(parents=True, exist_ok=True)
            with tempfile.TemporaryDirectory(dir=folder) as work:
                get(fetched := Path(work, path.name))
                if sha256(fetched) not in source.hashes:
                    raise OSError(f"its SHA-256 is {sha256(fetched)}, not {source.hashes[0]}")
                return fetched.replace(path)
        except OSError as error:
            failures.append(f"  {url}: {error}\n")
    sys.exit(
        f"The build needs {path.name}. It is not in {folder}, and the download failed:\n{''.join(failures)}"
        "Run `python packaging/sources.py FOLDER` on a machine with a network, copy that folder here, "
        "and set QUORATE_SOURCES to it."
    )


def apply_patch(patch: Path, place: Path) -> None:
    """Applies a unified diff. Not every system has the program patch; and the sources are known exactly."""
    _description, *parts = re.split(r"(?m)^--- a/(\S+)\n\+\+\+ .*\n", patch.read_text(encoding="utf-8"))
    for name, hunks in zip(parts[::2], parts[1::2], strict=True):
        content = (place / name).read_bytes()
        for hunk in re.split(r"(?m)^@@ .*\n", hunks)[1:]:
            lines = hunk.encode().splitlines(keepends=True)
            old = b"".join(line[1:] for line in lines if line[:1] in b" -")
            new = b"".join(line[1:] for line in lines if line[:1] in b" +")
            if content.count(old) != 1:
                sys.exit(f"{patch.name} does not fit {name}: a hunk matches {content.count(old)} places")
            content = content.replace(old, new)
        (place / name).write_bytes(content)


def unpack(name: str, folder: Path, place: Path) -> None:
    """Unpacks and patches a library. Does nothing if `place` holds that already."""
    patches = sorted((PATCHES / name).glob("*.patch"))
    recipe = " ".join([*SOURCES[name].hashes, *map(sha256, patches)])
    stamp = place / "quorate-recipe"
    if stamp.exists() and stamp.read_text() == recipe:
        return
    path = archive(name, folder)
    shutil.rmtree(place, ignore_errors=True)
    with tarfile.open(path) as files:
        for member in files:
            if content := member.isfile() and files.extractfile(member):
                target = place / member.name.split("/", 1)[1]
                target.parent.mkdir(parents=True, exist_ok=True)
                target.write_bytes(content.read())
    for patch in patches:
        apply_patch(patch, place)
    stamp.write_text(recipe)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [folder] if not folder.startswith("-"):
            for library in SOURCES:
                print(archive(library, Path(folder).resolve()))
        case [folder, library, place]:
            unpack(library, Path(folder).resolve(), Path(place))
        case _:
            sys.exit(__doc__)
