"""Live clusters of threads, where they depend on the system. .ci/platforms also runs these under Wine."""

import asyncio
import re
import subprocess
import sys
from datetime import UTC, datetime

import pytest
import quorate as q
from live_support import HAS_PROCESSES, PATIENCE, PatientCluster
from lua_support import run_lua

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_writes_survive_a_crash_of_all_nodes(protocol):
    with PatientCluster(protocol, runtime="live") as c:
        kv = c.client()
        kv.append("k", "a")
        c.crash(c.wait_leader())
        kv.append("k", "b")
        c.crash("all")
        c.restart("all")
        assert kv.get("k") == "ab" and c.check().verdict == "ok"


def test_shards():
    with PatientCluster(runtime="live", shards=2) as c:
        c.load(clients=2, operations=40)
        assert c.check().verdict == "ok"


def test_lua():
    printed = run_lua(f"""
        local c = assert(require("quorate").cluster {{ runtime = "live", timeout = {PATIENCE} }})
        local kv = c:client()
        assert(kv:put("k", "v"))
        c:crash((assert(c:wait_leader())))
        print((kv:get "k"), c:check().verdict)
    """).stdout
    assert printed.split() == ["v", "ok"]


def test_asyncio_without_pipe2(monkeypatch):
    monkeypatch.delattr("os.pipe2", raising=False)

    async def write_and_read():
        async with q.aio.cluster("raft", runtime="live", timeout=PATIENCE) as c:
            kv = c.client()
            await kv.aio.put("k", "v")
            return await kv.aio.get("k")

    assert asyncio.run(write_and_read()) == "v"


def test_a_log_and_a_capture(tmp_path):
    log, capture = tmp_path / "Läufe.log", tmp_path / "Läufe"
    with PatientCluster(runtime="live", log=str(log), capture=str(capture)) as c:
        c.propose("x")
    line = re.search(r"(\S+)Z info n\d is leader of term \d+\n", log.read_bytes().decode())
    written = datetime.fromisoformat(line[1]).replace(tzinfo=UTC)
    assert abs(written.timestamp() - log.stat().st_mtime) < 5 * PATIENCE
    replayed = q.replay(capture)
    assert replayed.verdict == "ok" and replayed.matched


def test_a_cluster_outlives_another_and_the_program():
    program = f"""
import quorate as q
first, second = (q.Cluster(runtime="live", timeout={PATIENCE}) for _ in range(2))
first.close()
second.propose("x")
"""
    subprocess.run([sys.executable, "-c", program], check=True, timeout=2 * PATIENCE)


@pytest.mark.skipif(HAS_PROCESSES or sys.platform == "win32", reason="only macOS raises the limit")
def test_more_descriptors_than_macos_gives_by_default():
    import resource

    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (256, before[1]))
    try:
        with PatientCluster(runtime="live", nodes=15) as c:
            c.propose("x")
            assert c.check().verdict == "ok"
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, before)
