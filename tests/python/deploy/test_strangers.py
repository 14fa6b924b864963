"""A standalone node serves only its own cluster, and takes no path or descriptor that is not its own."""

import os
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
import quorate as q
from live_support import HAS_PROCESSES, PATIENCE, eventually, ports
from quorate._deploy.remote import node_command

resource = pytest.importorskip("resource")
pytestmark = [pytest.mark.skipif(not HAS_PROCESSES, reason="standalone nodes"), pytest.mark.slow]


def formatted(folder: Path, endpoint: str) -> Path:
    text = f'[cluster]\nname = "orders"\ninsecure = true\ntimeout = "{PATIENCE}s"\n'
    text += f'[options]\nsnapshot_threshold = 20\n[node.1]\nendpoint = "{endpoint}"\n'
    (file := folder / "cluster.toml").write_text(text)
    subprocess.run(node_command("format", file, 1), check=True, capture_output=True)
    return file


@contextmanager
def running(file: Path, descriptors: int = 1024) -> Iterator[subprocess.Popen[bytes]]:
    def limit() -> None:
        resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))

    with (
        file.with_name("said").open("wb") as said,
        subprocess.Popen(node_command("run", file, 1), stderr=said, preexec_fn=limit) as node,
    ):
        try:
            yield node
        finally:
            node.kill()


@pytest.mark.parametrize("kind", ["file", "directory", "link", "datagram socket"])
def test_only_an_abandoned_socket_at_the_ipc_path_is_removed(
    tmp_path_factory: pytest.TempPathFactory, kind: str
) -> None:
    path = tmp_path_factory.mktemp("i") / "orders"
    file = formatted(path.parent, f"ipc://{path}")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other:
        makers = {"file": path.touch, "directory": path.mkdir, "link": lambda: path.symlink_to("nowhere")}
        makers.get(kind, lambda: other.bind(str(path)))()
        before = path.lstat().st_ino
        with running(file) as node:
            assert node.wait(PATIENCE) == 4
    why = "it is not a socket" if kind in makers else "another process uses it"
    assert why in file.with_name("said").read_text() and path.lstat().st_ino == before
    if kind not in makers:
        with running(file), q.connect(file) as r:
            assert r.wait_leader(PATIENCE) == 1


@pytest.mark.parametrize(("length", "code"), [(107, 0), (108, 2)])
def test_check_refuses_an_ipc_path_that_cannot_be_bound(tmp_path: Path, length: int, code: int) -> None:
    file = formatted(tmp_path, "ipc://" + "/".ljust(length, "a"))
    checked = subprocess.run([node_command("check", file, 1)[0], "check", str(file)], capture_output=True)
    assert checked.returncode == code and (b"choose a shorter one" in checked.stderr) == bool(code)


def test_a_request_for_another_cluster_is_refused(tmp_path: Path) -> None:
    file = formatted(tmp_path, f"tcp://127.0.0.1:{ports(1)[0]}")
    (other := tmp_path / "trial.toml").write_text(file.read_text().replace("orders", "trial"))
    with running(file), q.connect(file) as own:
        own.put("x", "1")
        with pytest.raises(q.QuorateError, match="belongs to the cluster orders, not to trial"):
            own._ask(1, ask="stop", cluster="trial")
        assert own._ask(1, ask="trace", cluster=None)["events"]  # a request that names no cluster
        with q.connect(other) as stranger:
            assert eventually(lambda: "another cluster" in stranger.status().nodes[0].why_down)
            for ask in (lambda: stranger.stop(1), lambda: stranger.crash(1)):
                with pytest.raises(q.QuorateError, match="use the cluster file that it was started with"):
                    ask()
        assert own.get("x") == "1"


def test_clients_without_keys_leave_descriptors_for_files(tmp_path: Path) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < 4096:
        pytest.skip("the clients need 4,096 descriptors")
    file = formatted(tmp_path, f"tcp://127.0.0.1:{ports(1)[0]}")
    with running(file, descriptors=256) as node, ExitStack() as stack:
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, 4096), hard))
        stack.callback(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        first = stack.enter_context(q.connect(file))
        first.put("x", "0")
        with ThreadPoolExecutor(8) as pool:
            for one in list(pool.map(q.connect, [file] * 200)):
                stack.enter_context(one)
        assert eventually(lambda: "3/4 of `ulimit -n`" in file.with_name("said").read_text())
        assert eventually(lambda: len(os.listdir(f"/proc/{node.pid}/fd")) < 192 + 30)
        for i in range(60):
            first.put("x", str(i))
        assert node.poll() is None and first.get("x") == "59"
