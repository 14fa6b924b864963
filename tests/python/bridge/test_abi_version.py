"""The ABI changes only with the minor version, and the stable keys of JSON results stay."""

import json
import re
import runpy

import pytest
import quorate as q
from checkout import ROOT
from quorate._bridge.ffi import ffi, lib

HEADER = (ROOT / "core/include/quorate.h").read_text("utf-8")
RELEASED = json.loads((ROOT / "tests/released/names.json").read_text("utf-8"))
LAST_RELEASE = (ROOT / "tests/released/releases.txt").read_text("utf-8").split()[-2]
API = runpy.run_path(str(ROOT / "tests/released/api.py"))


def minor(version):
    return tuple(map(int, version.split(".")[:2]))


def breaks(header):
    """What a program that was compiled against the last release would miss."""
    now = API["declared"](header)
    return list(API["missing"]({part: RELEASED[part] for part in now}, now))


def test_a_break_of_the_abi_needs_a_new_minor_version():
    assert minor(q.version()) > minor(LAST_RELEASE) or breaks(HEADER) == []


@pytest.mark.parametrize(
    ("old", "new", "named"),
    [
        ("QRT_API const char *qrt_version(void);", "", "qrt_version"),
        ("_check(qrt_cluster *c, double", "_check(qrt_cluster *c, float", "qrt_cluster_check"),
        ("QRT_CLIENT = 0x8000", "QRT_CLIENT = 0x4000", "QRT_CLIENT"),
        ("} qrt_option;", "int more; } qrt_option;", "qrt_option"),
    ],
)
def test_each_kind_of_break_is_seen(old, new, named):
    (found,) = set(breaks(HEADER.replace(old, new))) - set(breaks(HEADER))
    assert named in found


def test_the_library_tells_its_abi():
    major, release = minor(q.version())
    assert lib.qrt_abi_version() == 1000 * major + release


def stable_keys():
    """The table of the reference. `a.b` is the key b of the object a, or of each object in the list a."""
    page = (ROOT / "docs/reference/c-api.md").read_text("utf-8").partition("## Stable keys")[2]
    for function, cell in re.findall(r"^\| `(qrt_\w+)` \| (.*) \|$", page, re.M):
        for parent, keys in re.findall(r"(?:in `(\w+)`: )?`([\w ]+)`", cell):
            yield from ((function, parent, key) for key in keys.split())


def finished(kind, spec, *counters):
    """The report of a campaign or sweep."""
    handle = ffi.new(f"qrt_{kind} **")
    assert getattr(lib, f"qrt_{kind}_new")(handle, json.dumps(spec).encode()) == lib.QRT_OK
    while getattr(lib, f"qrt_{kind}_run")(handle[0], *counters) == lib.QRT_MORE:
        pass
    report = ffi.string(getattr(lib, f"qrt_{kind}_report")(handle[0]))
    getattr(lib, f"qrt_{kind}_free")(handle)
    return report


def results():
    with q.Cluster("raft", nodes=3, detector="timeout") as c:
        c.load(operations=20)
        c.crash("follower")
        c.run(2)
        c.check()
        for name in ("status", "report", "load_report", "measures", "diagnose"):
            yield f"qrt_cluster_{name}", ffi.string(getattr(lib, f"qrt_cluster_{name}")(c._pointer))
        yield "qrt_cluster_log", ffi.string(lib.qrt_cluster_log(c._pointer, c.leader, 1, 3))
        with c.history() as history:
            history.check()
            yield "qrt_history_report", ffi.string(lib.qrt_history_report(history._handle.pointer))
    with q.Cluster("2pc", nodes=3) as c:
        c.transaction([2, 3], coordinator=1)
        yield "qrt_cluster_transaction", ffi.string(lib.qrt_cluster_transaction(c._pointer, 1))
    yield "qrt_protocols", ffi.string(lib.qrt_protocols())
    yield "qrt_options", ffi.string(lib.qrt_options(b"raft"))
    yield "qrt_explore", ffi.string(lib.qrt_explore(b'{"protocol": "paxos", "proposals": ["a"], "depth": 3}'))
    campaign = {"protocol": "raft", "seeds": 20, "bug": "vote-before-sync"}
    yield "qrt_campaign_report", finished("campaign", campaign, ffi.NULL, ffi.NULL)
    sweep = {"protocol": "raft", "seeds": 1, "time": 1, "over": {"nodes": [3]}, "measure": ["leaderless"]}
    yield "qrt_sweep_report", finished("sweep", sweep, ffi.NULL, ffi.NULL)
    sizing = {"protocol": "paxos", "node_failure": "30d,4h"}
    yield "qrt_availability_report", finished("availability", sizing, ffi.NULL, ffi.NULL)


def test_the_stable_keys_are_in_the_results():
    found, listed = {name: json.loads(text) for name, text in results()}, list(stable_keys())
    assert {function for function, _, _ in listed} == set(found)
    for function, parent, key in listed:
        part = found[function][parent] if parent else found[function]
        objects = part if isinstance(part, list) else [part]
        assert objects and all(key in one for one in objects), (function, parent, key)
