"""The versioned store as its users see it."""

from __future__ import annotations

import runpy
import shutil

import pytest
import quorate as q
from checkout import ROOT

STALENESS = runpy.run_path(str(ROOT / "bench/experiments/staleness.py"))
KEY = "k"
FIRST, SECOND, THIRD, FALLBACK, LAST = (
    int(name[1:])
    for name in q.HashRing([f"n{n}" for n in range(1, 6)], vnodes=16, dialect="xxh3").replicas(KEY, 5)
)


def store(**options):
    return q.Cluster("versions", **{"nodes": 5, **options})


def client_at(c, node):
    """A client that reaches one node, until the cluster is healed."""
    client = c.client()
    for other in set(c.nodes) - {node}:
        c.loss(1, link=[client, other])
    return client


def holders(c, what="keys"):
    return {n.node for n in c.status().nodes if n.up and c.node(n.node)[what] != 0}


def conflict(c):
    """Both sides of a partition write; a client after the healing."""
    one, other = client_at(c, FIRST), client_at(c, SECOND)
    c.partition([[FIRST, FALLBACK], [SECOND, THIRD, LAST]])
    one.put(KEY, "a,c")
    other.put(KEY, "b,c")
    c.heal()
    c.run(1)
    return one


def test_the_published_example():
    """v1 and v2 blind at a, then v3 with the context {a: 1}: a = 3, and the siblings v3 and v2."""
    with store() as c:
        client = client_at(c, FIRST)
        actor, counter = client.put(KEY, "v1").context.split(":")
        client.put(KEY, "v2")
        client.put(KEY, "v3", context=f"{actor}:1")
        assert (actor.split(".")[0], counter) == (f"n{FIRST}", "1")
        assert client.get(KEY) == q.Siblings(("v3", "v2"), f"{actor}:3")
        assert holders(c) == {FIRST, SECOND, THIRD}
        with pytest.raises(q.Conflict, match="2 concurrent values"):
            _ = client.get(KEY).value


@pytest.mark.parametrize(
    ("merge", "values", "discarded"),
    [("siblings", ("b,c", "a,c"), 0), ("last", ("b,c",), 1), ("union", ("a,b,c",), 0), (min, ("a,c",), 0)],
)
def test_rules(merge, values, discarded):
    with store(sloppy=True, merge=merge) as c:
        assert conflict(c).get(KEY).values == values
        verdict = c.check()
        assert verdict.ok and verdict["convergence"].verdict == "ok"
        assert f"2 acknowledged writes: {discarded} discarded" in str(verdict)
        with c.fork() as fork:
            assert fork.client().get(KEY).values == values


def test_a_merge_function_that_raises_loses_nothing():
    with store(sloppy=True, merge=lambda values: 1 / 0) as c:
        client = conflict(c)
        with pytest.raises(ZeroDivisionError):
            client.get(KEY)
        assert client.start("get", KEY).result().values == ("b,c", "a,c")
        assert c.check().ok


def test_a_strict_quorum_waits_and_a_sloppy_one_hands_off():
    with store(timeout=1) as c, pytest.raises(q.UnknownOutcome):
        c.crash(SECOND)
        c.crash(THIRD)
        c.client().put(KEY, "v")
    with store(sloppy=True, anti_entropy=0) as c:
        c.crash(SECOND)
        c.crash(THIRD)
        c.client().put(KEY, "v")
        c.run(1)
        assert holders(c, "hints") == {FALLBACK, LAST}
        assert "not converged yet" in str(c.check()) and "convergence" not in c.check().verdicts
        c.restart("all")
        c.run(1)
        assert holders(c) == {FIRST, SECOND, THIRD} and not holders(c, "hints")


@pytest.mark.parametrize(("repair", "entropy"), [(False, 0), (True, 0), (False, "100ms")])
def test_a_lost_disk_is_filled_by_reads_or_by_anti_entropy(repair, entropy):
    with store(read_repair=repair, anti_entropy=entropy) as c:
        client = c.client()
        client.put(KEY, "v")
        c.run(0.1)
        c.crash(THIRD, disk="wiped")
        c.restart(THIRD)
        assert client.get(KEY).value == "v"
        c.run(1)
        assert (THIRD in holders(c)) == bool(repair or entropy)


@pytest.mark.parametrize("bug", ["", "collect-despite-hints"])
def test_a_tombstone_waits_for_a_hint(bug):
    """A hint holds the deleted value, and reaches no replica until the tombstone would otherwise be
    collected.
    """
    with store(sloppy=True, write_quorum=3, bug=bug) as c:
        client = client_at(c, FIRST)
        c.isolate(THIRD)
        written = client.put(KEY, "v")
        c.crash(FALLBACK)
        c.heal()
        client.delete(KEY, context=written.context)
        c.run(1)
        assert c.check().writes["tombstones"] == 3
        c.restart(FALLBACK)
        c.cut([FALLBACK, THIRD])
        c.run(1)
        assert c.check().writes["tombstones"] == (0 if bug else 3)
        c.heal()
        c.run(2)
        assert client.get(KEY).values == (("v",) if bug else ())
        assert c.check().verdicts["no-resurrection"] == ("violated" if bug else "ok")
        assert bug or not holders(c)


def test_actors_end_with_their_copy_and_with_a_restart():
    with store() as c:
        client = client_at(c, FIRST)
        first = client.put(KEY, "a").context
        c.crash(FIRST)
        c.restart(FIRST)
        second = client.put(KEY, "b", context=first)
        assert second.value == "b" and first in second.context and second.context.count(":1") == 2
        c.crash(FIRST, disk="wiped")
        c.restart(FIRST)
        client.put(KEY, "c")
        found = client.get(KEY)
        assert found.values == ("c", "b") and found.context.count(f"n{FIRST}.") == 3
        client.delete(KEY)
        c.run(1)
        assert not holders(c) and client.get(KEY, context=found.context) == q.Siblings((), "")
        assert client.put(KEY, "d").context.split(":")[0] not in found.context
        assert c.check().ok


def test_writes_that_are_lost_with_all_disks_are_counted():
    with store() as c:
        c.client().put(KEY, "v")
        c.crash("all", disk="wiped")
        c.restart("all")
        assert c.check().ok and c.check().writes["lost"] == 1


def test_a_read_with_a_context_does_not_go_back():
    with store(read_quorum=1, write_quorum=1, anti_entropy=0, timeout=2) as c:
        writer, reader = client_at(c, FIRST), client_at(c, SECOND)
        c.isolate(SECOND)
        written = writer.put(KEY, "v")
        assert reader.get(KEY).value is None
        waiting = reader.start("get", KEY, context=written.context)
        c.run(0.3)
        assert not waiting.done
        c.reconnect([SECOND, "any"])
        assert waiting.result().value == "v"


@pytest.mark.slow
def test_the_log_is_shortened_and_everything_comes_back():
    with store(nodes=3, anti_entropy=0) as c:
        client = c.client()
        for number in range(600):
            client.put(f"cold {number}", "v")
        c.load(clients=4, operations=5000, mix={"put": 1}, value_size=300, keys=50)
        c.run(1)
        assert all(node.first > 2000 for node in c.status().nodes)
        c.crash("all")
        c.restart("all")
        c.run(0.1)
        assert [c.node(n).keys for n in c.nodes] == [650] * 3
        assert c.check().ok and c.check()["convergence"]


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ({"copies": 6}, "copies=6 needs 6 nodes, and there are 5"),
        ({"read_quorum": 4}, "read_quorum=4 is more than copies=3"),
        ({"write_quorum": 4}, "write_quorum=4 is more than copies=3"),
        ({"merge": "first"}, "siblings"),
        ({"shards": 2}, "cannot be sharded"),
    ],
)
def test_bad_options(options, said):
    with pytest.raises(q.QuorateError, match=said):
        store(**options)


def test_what_it_cannot_do_is_refused():
    with store(read_quorum=3, write_quorum=3) as c:
        client = c.client()
        for ask in (
            lambda: client.get(KEY, read="linearizable"),
            lambda: c.load(read="linearizable"),
            c.history().check,
        ):
            with pytest.raises(q.UnsupportedError, match="not linearizable, whatever its quorums are"):
                ask()
        for ask in (lambda: client.cas(KEY, None, "v"), lambda: c.load(mix={"cas": 1})):
            with pytest.raises(q.UnsupportedError, match="has no cas"):
                ask()
        with pytest.raises(q.UnsupportedError, match="runs no state machine"):
            client.call("anything")
        with pytest.raises(q.ArgumentError, match="not a context"):
            client.put(KEY, "v", context="a: 1")
        with pytest.raises(q.ArgumentError, match="has no context"):
            client.start("delete", KEY)
        with pytest.raises(q.TooLargeError, match="32768 bytes"):
            client.put(KEY, "v" * 32769)
        assert not holders(c) and "linearizability" not in c.check().verdicts


def test_nodes_by_hand_are_refused(tmp_path):
    (file := tmp_path / "cluster.toml").write_text('[cluster]\nprotocol = "versions"\n')
    with pytest.raises(q.QuorateError, match="does not run on standalone nodes"):
        q.connect(file)


@pytest.mark.slow
def test_too_many_siblings_are_refused_and_can_be_replaced():
    with store() as c:
        client = c.client()
        for number in range(256):
            client.put(KEY, str(number))
        with pytest.raises(q.TooLargeError, match="256 siblings"):
            client.put(KEY, "one more")
        found = client.get(KEY)
        assert len(found.values) == 256 and client.put(KEY, "all", context=found.context).value == "all"


@pytest.mark.slow
@pytest.mark.parametrize("case", [(3, 1, 1, 1), (3, 1, 1, 2), (3, 1, 2, 1), (3, 2, 2, 1)])
def test_staleness_follows_the_formula(case):
    """Within three standard deviations."""
    p, trials = STALENESS["predicted"](*case), 1000
    assert abs(STALENESS["stale"](*case, trials) - p) <= 3 * (p * (1 - p) / trials) ** 0.5


@pytest.mark.slow
@pytest.mark.parametrize(("write", "p"), [("SSD", 0.974), ("DISK", 0.439)])
def test_fresh_reads_as_published(write, p):
    trials = 300
    measured = STALENESS["fresh"](STALENESS[write], STALENESS["SSD"], trials)
    assert abs(measured - p) <= 3 * (p * (1 - p) / trials) ** 0.5


@pytest.mark.slow
def test_live():
    try:
        c = store(runtime="live", transport="ipc", timeout=60, peer_timeout=5, client_retry=1)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        client = c.client()
        client.put(KEY, "v1")
        client.put(KEY, "v2")
        c.crash(FIRST)
        assert sorted(client.get(KEY).values) == ["v1", "v2"]
        c.restart(FIRST)
        client.delete(KEY)
        c.run_until(lambda c: not holders(c), timeout=60, every=0.05)
        assert c.check().ok


def test_a_node_takes_a_new_actor_at_every_start():
    with store(nodes=1, copies=1, read_quorum=1, write_quorum=1) as c:
        client, context = c.client(), None
        for starts in (1, 2, 3):
            for _ in range(2):
                context = client.put(KEY, "v", context=context).context
            assert [dot.split(":")[1] for dot in context.split()] == ["2"] * starts
            c.crash(1)
            c.restart(1)
        assert client.get(KEY).values == ("v",) and c.check().ok


def on_folder(folder, **options):
    try:
        live = {"runtime": "live", "disk": "folder", "timeout": 60, "peer_timeout": 5, "log": "off"}
        return store(**{"nodes": 3, "data": folder, **live, **options})
    except q.UnsupportedError as error:
        pytest.skip(str(error))


def test_a_start_from_an_older_copy_of_the_folder_loses_no_write(tmp_path):
    """The client's context has seen writes that the copy lacks. It must not cover a write that follows."""
    data, copy = tmp_path / "data", tmp_path / "copy"
    alone = {"nodes": 1, "copies": 1, "read_quorum": 1, "write_quorum": 1}
    with on_folder(data, **alone) as c:
        first = c.client().put(KEY, "first")
    shutil.copytree(data, copy)
    with on_folder(data, **alone) as c:
        second = c.client().put(KEY, "second", context=first.context)
    with on_folder(copy, **alone) as c:
        c.client().put(KEY, "unseen")
        assert set(c.client().put(KEY, "third", context=second.context).values) == {"unseen", "third"}


def test_many_nodes_get_a_dialect_that_gives_each_keys(recwarn):
    q.Cluster("versions", nodes=10).close()
    ring = q.HashRing([f"n{i}" for i in range(1, 31)], vnodes=16, dialect="xxh3-twice")
    holders = set()
    with q.Cluster("versions", nodes=30, anti_entropy=0) as c:
        client = c.client()
        for i in range(100):
            client.put(f"k{i}", "v")
            holders |= set(ring.replicas(f"k{i}", 3))
        assert len(holders) == 30 and c.check().ok and not recwarn
        replicas = [int(name[1:]) for name in ring.replicas("k0", 3)]
        c.crash([node for node in range(1, 31) if node not in replicas])
        assert client.get("k0", timeout=60).value == "v"
    with pytest.warns(UserWarning, match='ring is uneven.*dialect="xxh3-twice"'):
        q.Cluster("versions", nodes=11, dialect="xxh3").close()


def test_a_campaign_on_an_uneven_ring_leaves_no_warning_for_the_next_call(recwarn):
    assert q.campaign("versions", 1, nodes=12, events=100, dialect="xxh3").ok
    q.Cluster("versions", nodes=12, dialect="xxh3-twice").close()
    assert not recwarn


@pytest.mark.slow
@pytest.mark.parametrize(("first", "other"), [("xxh3", "xxh3-twice"), ("xxh3-twice", "xxh3")])
def test_a_folder_is_refused_with_another_dialect(tmp_path, first, other):
    with on_folder(tmp_path, nodes=5, dialect=first) as c:
        c.client().put(KEY, "v")
    with pytest.raises(q.ArgumentError, match=f"created with dialect={first}, and this cluster has {other}:"):
        on_folder(tmp_path, nodes=5, dialect=other)
    with on_folder(tmp_path, nodes=5, dialect=first) as c:
        assert c.client().get(KEY).value == "v"


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:the ring is uneven")
@pytest.mark.parametrize(("given", "dialect"), [({"dialect": "xxh3"}, "xxh3"), ({}, "xxh3-twice")])
def test_a_folder_of_many_nodes_keeps_its_dialect(tmp_path, given, dialect):
    with on_folder(tmp_path, nodes=11, **given) as c:
        c.client().put(KEY, "v")
    with on_folder(tmp_path, nodes=11) as c:
        assert (c.status().options["dialect"], c.client().get(KEY).value) == (dialect, "v")


def test_a_folder_is_refused_with_other_nodes_or_copies(tmp_path):
    with on_folder(tmp_path, copies=2) as c:
        c.client().put(KEY, "v")
    record = (tmp_path / "made-with").read_text()
    for other in ({"nodes": 4, "copies": 2}, {"nodes": 2, "copies": 2}, {"copies": 3}):
        with pytest.raises(q.ArgumentError, match=r"created with (nodes=3|copies=2), and this cluster has"):
            on_folder(tmp_path, **other)
    assert (tmp_path / "made-with").read_text() == record
    assert 'copies = "2"\n' in record
    (tmp_path / "made-with").write_text(record.replace('copies = "2"\n', ""))  # as 0.3.0 wrote it
    with on_folder(tmp_path, copies=2, read_quorum=1) as c:
        assert c.client().get(KEY).value == "v"
    with pytest.raises(q.ArgumentError, match="created with copies=2"):
        on_folder(tmp_path, copies=3)


@pytest.mark.slow
def test_the_result_names_the_limit_of_all_siblings():
    """Each node takes four writes while it is alone, which is within the limits for one write."""
    c = store(nodes=10, sloppy=True, read_quorum=1, write_quorum=1)
    for node in c.nodes:
        c.isolate(node)
    for node in c.nodes:
        client = c.client()
        for other in set(c.nodes) - {node}:
            c.cut((other, f"c{node}"))
        for i in range(4):
            client.put(KEY, f"{node}.{i}" + "x" * 30_000, timeout=20)
    assert "not converged" in str(c.check())
    assert "KiB" not in str(c.check())
    c.heal()
    c.run(1)
    assert "the siblings of 1 key exceeded the limit of 960 KiB" in " ".join(str(c.check()).split())
    assert c.check().writes["oversized"] == 1

    client.put(KEY, "merged", context=client.get(KEY).context)
    c.run(2)
    assert c.check().writes["differing"] == 0


def test_replicated_means_that_all_nodes_are_up_and_all_copies_equal():
    c = store(nodes=3)
    c.run_until("replicated")
    c.crash(3)
    c.client().put(KEY, "a")
    with pytest.raises(TimeoutError, match="n3 is down or paused"):
        c.run_until("replicated", timeout=0.3)
    c.isolate(3)
    c.restart(3)
    with pytest.raises(TimeoutError, match="the replicas of 1 key still differ"):
        c.run_until("replicated", timeout=0.3)
    c.heal()
    c.run_until("replicated")
    assert c.value(3, KEY) == c.value(1, KEY)
    with pytest.raises(q.ArgumentError, match="check="):
        store(check=False).run_until("replicated")


@pytest.mark.slow
def test_a_write_is_not_taken_for_a_resent_one_of_an_earlier_run(tmp_path):
    """Both runs have a client c1 with the same first request. The deletion has seen only the first write."""
    alone = {"nodes": 1, "copies": 1, "read_quorum": 1, "write_quorum": 1}
    with on_folder(tmp_path, **alone) as c:
        first = c.client().put(KEY, "v")
    with on_folder(tmp_path, **alone) as c:
        c.client().put(KEY, "v")
        assert c.client().delete(KEY, context=first.context).values == ("v",)


@pytest.mark.slow
def test_replicated_waits_until_restarted_nodes_have_listed_their_keys():
    """A node lists some hundred keys in one step, and the one that n3 lacks is not among the first."""
    c = store(nodes=3)
    client = c.client()
    for number in range(1200):
        client.put(f"c{number}", "v")
    c.run_until("replicated")
    c.crash(3)
    client.put("k0", "v")
    c.crash("all")
    c.restart("all")
    c.run_until("replicated")
    assert c.value(3, "k0") == "v"


@pytest.mark.slow
def test_replicated_judges_the_present_copies_of_live_nodes(tmp_path):
    with on_folder(tmp_path) as c:
        client = c.client()
        client.put(KEY, "v")
        for _ in range(3):
            c.run_until("replicated")
            assert c.value(3, KEY) == "v"
            c.crash(3, disk="wiped")
            c.restart(3)
        c.crash(3)
        client.put("missed", "v")
    with on_folder(tmp_path) as c:
        c.run_until("replicated")
        assert c.value(3, "missed") == "v"
