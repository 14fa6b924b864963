"""packaging/sources.py: only an archive with the right hash is used, and patches apply as with `patch`."""

from __future__ import annotations

import hashlib
import importlib.util
import io
import shutil
import subprocess
import tarfile
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
TEXT = "".join(f"line {number}\n" for number in range(40))


@pytest.fixture
def sources(tmp_path, monkeypatch):
    """The script, with one library, toy. Its authors' archive is a file here."""
    spec = importlib.util.spec_from_file_location("sources", ROOT / "packaging/sources.py")
    script = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(script)
    archive = tmp_path / "origin-1.tar.gz"
    with tarfile.open(archive, "w:gz") as files:
        member = tarfile.TarInfo("toy-1/src/toy.c")
        member.size = len(TEXT)
        files.addfile(member, io.BytesIO(TEXT.encode()))
    digest = hashlib.sha256(archive.read_bytes()).hexdigest()
    source = script.Source("1", tmp_path.as_uri() + "/origin-{}.tar.gz", "", (digest,))
    monkeypatch.setattr(script, "SOURCES", {"toy": source})
    monkeypatch.setattr(script, "PATCHES", tmp_path / "patches")
    monkeypatch.setattr(script, "debian_mirror", lambda: None)
    return script


def test_a_folder_stands_in_for_the_download(sources, tmp_path):
    sources.unpack("toy", tmp_path / "folder", tmp_path / "first")
    (tmp_path / "origin-1.tar.gz").unlink()
    sources.unpack("toy", tmp_path / "folder", tmp_path / "second")
    assert [(tmp_path / place / "src/toy.c").read_text() for place in ("first", "second")] == [TEXT, TEXT]
    with pytest.raises(SystemExit, match=r"(?s)needs toy-1.tar.gz.*origin-1.tar.gz.*QUORATE_SOURCES"):
        sources.unpack("toy", tmp_path / "empty", tmp_path / "third")


@pytest.mark.parametrize("changed", ["origin-1.tar.gz", "folder/toy-1.tar.gz"])
def test_another_hash_is_refused(sources, tmp_path, changed):
    (tmp_path / "folder").mkdir()
    (tmp_path / changed).write_bytes((tmp_path / "origin-1.tar.gz").read_bytes() + b"\0")
    before = list((tmp_path / "folder").iterdir())
    with pytest.raises(SystemExit, match="its SHA-256 is"):
        sources.unpack("toy", tmp_path / "folder", tmp_path / "place")
    assert not (tmp_path / "place").exists() and list((tmp_path / "folder").iterdir()) == before


@pytest.mark.skipif(not shutil.which("diff"), reason="there is no program diff here")
def test_a_patch_of_diff_is_applied_or_refused(sources, tmp_path):
    changed = TEXT.replace("line 3\n", "three\nand more\n").replace("line 30\n", "")
    for side, text in (("a", TEXT), ("b", changed)):
        (tmp_path / side / "src").mkdir(parents=True)
        (tmp_path / side / "src/toy.c").write_text(text)
    command = ["diff", "-u", "--label=a/src/toy.c", "--label=b/src/toy.c", "a/src/toy.c", "b/src/toy.c"]
    patch = (
        "Description: two hunks\n---\n"
        + subprocess.run(command, cwd=tmp_path, capture_output=True).stdout.decode()
    )
    (tmp_path / "patches/toy").mkdir(parents=True)

    sources.unpack("toy", tmp_path / "folder", tmp_path / "place")
    (tmp_path / "patches/toy/1.patch").write_text(patch)  # a new patch unpacks it again
    sources.unpack("toy", tmp_path / "folder", tmp_path / "place")
    assert (tmp_path / "place/src/toy.c").read_text() == changed

    (tmp_path / "patches/toy/2.patch").write_text(patch)
    with pytest.raises(SystemExit, match=r"2\.patch does not fit src/toy\.c"):
        sources.unpack("toy", tmp_path / "folder", tmp_path / "place")
