"""The error for a removed name says what to write instead. Stored data that has such a name still loads."""

import json
import pickle
import re
import tarfile
from contextlib import closing

import pytest
import quorate as q
from checkout import ROOT
from live_support import PATIENCE, ByHand

ONE_RELEASE = "leave it out: a seed repeats within one release"
REMOVED = {
    "q.Cluster(revision=7)": (q.OptionError, ONE_RELEASE),
    "q.campaign('raft', 1, revision=7)": (q.OptionError, ONE_RELEASE),
    "q.sweep(seeds=1, revision=7)": (q.OptionError, ONE_RELEASE),
    "q.campaign('raft', 1, draws='0.8')": (q.OptionError, ONE_RELEASE),
    "q.campaign('raft', 1, learn=True)": (q.OptionError, "leave it out"),
    "c.inspect(1)": (AttributeError, "c.node(1)"),
    "c.metrics": (AttributeError, "c.status().counts"),
    "c.state(1)": (q.UnsupportedError, "node(1)"),
    "c.history().json()": (AttributeError, "to_json"),
    "q.Ill": (AttributeError, "RepairRequest"),
    "q.Ring": (AttributeError, 'for the places that q.Ring gave them, add dialect="xxh3"'),
}


@pytest.mark.parametrize("code", REMOVED)
def test_the_error_says_what_to_write(code):
    error, advice = REMOVED[code]
    with q.Cluster("raft") as c, pytest.raises(error, match=re.escape(advice)):
        eval(code, {"q": q, "c": c})


@pytest.mark.parametrize("setting", ['draws = "0.8"', 'options = {"revision": 7}'])
def test_an_exam_for_another_release_is_refused(tmp_path, setting):
    """Otherwise its marks would change in silence."""
    (exam := tmp_path / "exam.py").write_text(f"seeds = 1\n{setting}\n")
    with pytest.raises(q.QuorateError, match="draws"):
        q.mark([ROOT / "examples/assignments/counter/solutions/model.py"], exam)


@pytest.fixture(scope="module")
def stored():
    """Some files that release 0.11.0 has written, by their names."""
    with tarfile.open(ROOT / "tests/released/stored/0.11.0.tar.xz") as archive:
        names = re.compile(r"Ring.ring|expected.json|capture/.+")
        return {one.name: archive.extractfile(one).read() for one in archive if names.fullmatch(one.name)}


def test_a_pickle_of_a_ring_keeps_its_placement(stored):
    ring = pickle.loads(stored["Ring.ring"])
    owners = json.loads(stored["expected.json"])["rings"]["Ring"]
    for one in ring, ring.copy(), pickle.loads(pickle.dumps(ring)):
        assert type(one) is q.HashRing
        assert [one.lookup(f"k{i}") for i in range(100)] == owners
    ring.add("delta")
    names = ["alpha", "beta", "gamma", "delta"]
    assert ring.fingerprint == q.HashRing(names, dialect="xxh3").fingerprint != q.HashRing(names).fingerprint


def test_a_capture_with_a_revision_replays(stored, tmp_path):
    assert "revision" in json.loads(stored["capture/capture.json"])["options"]
    (tmp_path / "capture").mkdir()
    for name, content in stored.items():
        (tmp_path / name).write_bytes(content)
    replayed = q.replay(tmp_path / "capture")
    assert replayed.ok or "Quorate 0.11.0 made the capture, and its steps differ" in str(replayed)


def test_a_run_file_with_retired_fields_replays():
    run = q.campaign("raft", 20, bug="vote-before-sync", fail_fast=True, jobs=1).violations[0].run
    retired = {"aims": 1, "grace": 0, "lock_queue": False, "read_all_keys": False, "snapshots": 1}
    assert run["format"] == 2 and not run.keys() & retired and "revision" not in run["options"]
    with q.replay(run | retired | {"format": 1, "options": run["options"] | {"revision": "5"}}) as c:
        assert (c.hash, c.check().verdict) == (run["hash"], "violated")


@pytest.mark.parametrize("table", ["", "[options]"])
def test_a_cluster_file_with_a_revision_loads(table, tmp_path):
    lines = ["[cluster]", 'name = "a"', table, "revision = 5", "[node.1]", 'endpoint = "tcp://127.0.0.1:7001"']
    (file := tmp_path / "cluster.toml").write_text("\n".join(lines))
    assert len(q.keygen(file)) == 1


@pytest.mark.slow
def test_a_node_of_a_cluster_file_with_a_revision_serves(tmp_path):
    with closing(ByHand(tmp_path, 1, ("[options]", "revision = 5"))) as hand, hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        assert r.get("x") == "1"
