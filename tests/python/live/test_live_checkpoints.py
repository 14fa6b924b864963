"""A large state machine's checkpoints, which a thread writes while the node works.

test_live_disk.c shows that writes go on meanwhile, and bench/speed/stalls.py that they cost no election.
"""

from __future__ import annotations

from pathlib import Path

import pytest
from live_support import STEADY, PatientCluster
from sizes import LONG_FORM, cases

VALUE = "v" * (255 * 1024)
KEYS = 256 if LONG_FORM else 64  # 64 MiB, or 16


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["inproc"], ["tcp"]))
def test_a_large_checkpoint_is_written_under_load(tmp_path: Path, transport: str) -> None:
    """On all nodes at once; and all is read back after a restart of everything."""
    options = {"disk": "folder", "data": str(tmp_path), "snapshot_threshold": KEYS // 2, "snapshot_keep": 10}
    with PatientCluster(nodes=3, runtime="live", transport=transport, log="error", **STEADY, **options) as c:
        client = c.client()
        for number in range(KEYS * 3 // 2):
            client.put(f"k{number % KEYS}", VALUE)
        assert c.checkpoint() > KEYS
        sizes = [one.stat().st_size for one in tmp_path.glob("n*/checkpoint-*")]
        assert len(sizes) >= 3 and max(sizes) >= KEYS * len(VALUE)
        for node in (1, 2, 3):
            c.crash(node)
        for node in (1, 2, 3):
            c.restart(node)
        c.wait_leader()
        assert all(c.client().get(f"k{number}") == VALUE for number in range(0, KEYS, 16))
        assert c.check().verdict == "ok"
