"""Writes an autograder for Gradescope: a zip with its two scripts, the exam, and Quorate itself.

Gradescope unpacks the zip into /autograder/source, and runs setup.sh once. For each submission it runs
run_autograder in /autograder, and reads results/results.json.
"""

from __future__ import annotations

import io
import json
import re
import shlex
import stat
import sysconfig
import warnings
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from quorate._bridge.ffi import checked_path
from quorate._bridge.files import save_file
from quorate._marking.hand_ins import files_in
from quorate._marking.marks import Marking
from quorate.errors import ArgumentError, UnsupportedError

SECONDS = 540  # of real time; by default, Gradescope ends an autograder after ten minutes
_IMAGES = {35: "Ubuntu 22.04", 39: "Ubuntu 24.04", 43: "Ubuntu 26.04"}  # by the N of their glibc 2.N
_UNFINISHED = {
    "score": 0,
    "output": "The marking did not finish, so this is not your mark. Tell your lecturer.",
}
_SETUP = """\
#!/usr/bin/env bash
set -euo pipefail
cd /autograder
apt-get update
apt-get install -y python3-venv libjansson4 libsodium23 libzmq5

# The image's Python may be too old, so it only installs another from conda-forge.
python3 -m venv installer
installer/bin/pip install 'py-rattler==0.30.*'
installer/bin/python - "$PWD/venv" <<'END'
import asyncio, sys, rattler
host = rattler.VirtualPackage.detect()
found = asyncio.run(rattler.solve(["conda-forge"], ["python={python}", "pip"], virtual_packages=host))
asyncio.run(rattler.install(found, sys.argv[1], show_progress=False))
END
venv/bin/pip install cffi cloudpickle shtab tqdm
find source/library -name 'quorate-*' -exec chmod +x {{}} +

# An empty submission shows now whether Quorate and the exam load on this image.
trial=$(mktemp -d)
{grade} "$trial" --gradescope "$trial/results.json" || test -s "$trial/results.json"
"""
_RUN = """\
#!/usr/bin/env bash
mkdir -p results submission
echo {unfinished} >results/results.json # stays only if the marking fails
timeout {seconds} {grade} "$PWD/submission" --gradescope "$PWD/results/results.json"
exit 0
"""


def write_autograder(path: Path, given: Mapping[str, Any], flags: Sequence[str], wheel: str | None) -> str:
    """Returns the image to choose. `given` has the exam's settings, and `flags` are the same as flags."""
    exam = Path(given["checks"]).resolve()
    own = map(Path, Marking(given, {}).needed)
    files = {f"exam/{file.relative_to(exam.parent).as_posix()}": file.read_bytes() for file in own}
    files |= {f"library/{name}": data for name, data in (_of_wheel(wheel) if wheel else _installed()).items()}
    if "library/quorate/quorate-lua" not in files:
        why = "this copy of Quorate has no Lua, so the autograder cannot mark hand-ins in Lua"
        warnings.warn(f"{why}; if you expect any, name Quorate's wheel for Linux with --wheel", stacklevel=2)
    grade = 'env -C source/exam PYTHONPATH="$PWD/source/library" "$PWD/venv/bin/python" -m quorate grade '
    grade += shlex.join(["--layout", "student", "--checks", exam.name, *flags])
    words = {"grade": grade, "seconds": SECONDS, "unfinished": shlex.quote(json.dumps(_UNFINISHED))}
    words["python"] = sysconfig.get_python_version()  # the one that the exam was written for
    scripts = {"setup.sh": _SETUP.format(**words).encode(), "run_autograder": _RUN.format(**words).encode()}
    path.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(packed := io.BytesIO(), "w") as archive:
        for name, data in (scripts | files).items():
            entry = zipfile.ZipInfo(name)
            entry.create_system = 3  # Unix, so that the mode counts
            entry.external_attr = (stat.S_IFREG | (0o755 if name in scripts else 0o644)) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED, compresslevel=1)
    save_file(path, packed.getvalue())
    return _image_for(files.values())


def _image_for(files: Iterable[bytes]) -> str:
    """A binary names each version of glibc that it needs in its table of strings."""
    binaries = (data for data in files if data.startswith(b"\x7fELF"))
    needed = max((int(n) for data in binaries for n in re.findall(rb"\0GLIBC_2\.(\d+)", data)), default=0)
    image = next((f"{name} or newer" for has, name in _IMAGES.items() if has >= needed), "a recent Ubuntu")
    if needed <= min(_IMAGES):
        return f"{image} as its image"
    return (
        f"{image} as its image: this build of Quorate needs glibc 2.{needed}. "
        "For an older image, name a wheel that was built on Debian 12 with --wheel"
    )


def _installed() -> dict[str, bytes]:
    if sysconfig.get_platform() != "linux-x86_64":
        raise UnsupportedError(
            "this installation does not run on Gradescope, which has Linux on x86-64: "
            "name Quorate's wheel for that system with --wheel"
        )
    package = Path(__file__).parents[1]
    files = [file for file in files_in(package) if file.name != "quorate-node"]
    return {file.relative_to(package.parent).as_posix(): file.read_bytes() for file in files}


def _of_wheel(wheel: str) -> dict[str, bytes]:
    checked_path(wheel)
    if not Path(wheel).match("quorate-*linux*_x86_64.whl") or not zipfile.is_zipfile(wheel):
        raise ArgumentError(f"Gradescope needs Quorate's wheel for Linux on x86-64, and {wheel} is not that")
    with zipfile.ZipFile(wheel) as archive:
        return {name: archive.read(name) for name in archive.namelist() if not name.endswith("/")}
