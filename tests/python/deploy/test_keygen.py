"""A secret key cannot be made again, so keygen replaces only the key that it is asked to rotate."""

import os
import subprocess
from pathlib import Path

import pytest
import quorate as q
from live_support import HAS_PROCESSES
from quorate._deploy.remote import node_command

resource = pytest.importorskip("resource")
pytestmark = pytest.mark.skipif(not HAS_PROCESSES, reason="standalone nodes")
TEXT = '[cluster]\nname = "a"\n[node.1]\nendpoint = "tcp://127.0.0.1:1"\n[client.alice]\nrole = "admin"\n'


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (file := tmp_path / "cluster.toml").write_text(TEXT + "# a comment\n" * 200)
    q.keygen(file)
    return file


def contents(folder: Path) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("name", [None, "alice", "n1"])
@pytest.mark.parametrize("keyed", [False, True])
def test_the_keys_of_another_cluster_file_stay(file: Path, name: str | None, keyed: bool) -> None:
    text = TEXT.replace("[node.1]", '[client.bob]\nrole = "read"\n[node.1]')
    if keyed:
        text = text.replace("[client.alice]", f'key = "{"a" * 40}"\n[client.alice]')
    (other := file.with_name("staging.toml")).write_text(text)
    before = contents(file.parent)
    with pytest.raises(q.ArgumentError, match=r"\.key exists, and is not the key of .* its own directory"):
        q.keygen(other, name)
    assert contents(file.parent) == before


@pytest.mark.parametrize("name", [None, "n1"])
def test_a_client_cannot_take_the_key_file_of_a_node(file: Path, name: str | None) -> None:
    file.write_text(file.read_text() + '[client.n1]\nrole = "read"\n')
    before = contents(file.parent)
    with pytest.raises(q.ArgumentError, match=r"rename \[client\.n1\]"):
        q.keygen(file, name)
    assert contents(file.parent) == before


@pytest.mark.parametrize("words", [["alice"], []], ids=["rotation", "new key"])
def test_a_failed_call_changes_nothing(file: Path, words: list[str]) -> None:
    file.write_text(file.read_text() + '[client.bob]\nrole = "read"\n')
    before = contents(file.parent)
    done = subprocess.run(
        [node_command("check", file, 1)[0], "keygen", str(file), *words],
        capture_output=True,
        text=True,
        restore_signals=False,  # so SIGXFSZ stays ignored
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (1024, 1024)),
    )
    assert done.returncode == 4 and "cluster.toml cannot be written: File too large" in done.stderr
    assert contents(file.parent) == before


def test_a_rotation_keeps_links_and_owners(file: Path) -> None:
    links = [file, file.parent / "keys/alice.key"]
    targets = [link.rename(file.with_name(f"real-{link.name}")) for link in links]
    for link, target in zip(links, targets, strict=True):
        link.symlink_to(target)
        if not os.geteuid():
            os.chown(target, 0, 1)
            target.chmod(0o640)
    before = [(about.st_uid, about.st_gid, about.st_mode) for about in map(os.stat, targets)]
    [new] = q.keygen(file, "alice")
    assert all(link.is_symlink() for link in links)
    assert all(new.public in target.read_text() for target in targets)
    assert [(about.st_uid, about.st_gid, about.st_mode) for about in map(os.stat, targets)] == before
    assert sorted(os.listdir(file.parent / "keys")) == ["alice.key", "n1.key"]


@pytest.mark.parametrize("lost", [False, True])
def test_an_exposed_or_lost_key_is_rotated_into_a_private_file(file: Path, lost: bool) -> None:
    (key := file.parent / "keys/alice.key").chmod(0o644)
    if lost:
        key.unlink()
    [new] = q.keygen(file, "alice")
    assert new.public in key.read_text() and key.stat().st_mode & 0o777 == 0o600
