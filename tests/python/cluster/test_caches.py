"""Caches under leases (docs/reference/keys.md): each rule, the load, the clocks, and what is refused."""

import runpy

import pytest
import quorate as q
from checkout import ROOT
from live_support import PatientCluster
from quorate.cli import main
from sizes import sized

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
LEASE = 1.0


def timed(c, call, *arguments, **named):
    """What the call returns, and the virtual time that it takes."""
    began = c.now
    return call(*arguments, **named), c.now - began


@pytest.fixture
def leased(protocol):
    """A cluster whose first client has just cached x = old, and its second client."""
    with q.Cluster(protocol, nodes=3, seed=2, cache_lease="1s") as c:
        reader, writer = c.client(), c.client()
        writer.put("x", "old")
        assert reader.get("x", read="cached") == "old"
        yield c, reader, writer
        assert c.check()


@BOTH
def test_a_cache_answers_without_nodes_until_its_lease_ends(leased):
    c, reader, _ = leased
    assert reader.get("absent", read="cached") is None
    c.crash("all")
    c.run(0.9 * LEASE)
    assert timed(c, reader.get, "x", read="cached") == ("old", pytest.approx(1e-6))
    assert reader.get("absent", read="cached") is None
    c.run(0.1 * LEASE)
    with pytest.raises(q.OperatingError):
        reader.get("x", read="cached")


@BOTH
def test_a_write_calls_leases_back(leased):
    c, reader, writer = leased
    assert c.now < LEASE  # the first leader has not waited
    assert timed(c, writer.put, "x", "new")[1] < 0.01
    assert reader.get("x", read="cached") == "new"
    reader.put("x", "own")  # its own lease needs no call-back
    assert reader.get("x", read="cached") == "own"
    assert sum(" send " in line and "lease_call_back" in line for line in c.trace.lines()) == 1


@BOTH
def test_nobody_sees_a_write_that_waits_for_a_silent_client(leased):
    c, reader, writer = leased
    c.loss(1.0, link=(c.leader, "c1"), for_="2s")
    began, write = c.now, writer.start("put", "x", "new")
    c.run(0.8 * LEASE)
    assert timed(c, c.client().put, "y", "free")[1] < 0.01
    for read in ("linearizable", "stale", "cached"):
        assert c.client().get("x", read=read) == "old"
    assert reader.get("x", read="cached") == "old"
    write.result()
    assert LEASE <= c.now - began < 1.03 * LEASE  # the later cached read has not extended the wait


@BOTH
def test_a_lost_call_back_is_sent_again(leased):
    c, _, writer = leased
    c.loss(1.0, link=(c.leader, "c1"), for_="10ms")
    assert 0.1 <= timed(c, writer.put, "x", "new")[1] < 0.4


@BOTH
def test_a_new_leader_reads_at_once_and_writes_after_a_lease(leased):
    c, reader, writer = leased
    c.crash(c.leader)
    c.wait_leader()
    elected = c.now
    assert c.client().get("x") == "old" and c.now - elected < 0.5 * LEASE
    writer.put("x", "new")
    assert LEASE <= c.now - elected < 1.03 * LEASE
    assert reader.get("x", read="cached") == "new"


@BOTH
def test_a_fork_has_the_leases_and_the_writes_that_wait(leased):
    c, _, writer = leased
    c.loss(1.0, link=(c.leader, "c1"), for_="2s")
    writer.start("put", "x", "new")
    c.run(0.1)
    with c.fork() as other:
        for each in (c, other):
            each.run(2 * LEASE)
            assert each.client().get("x") == "new"
        assert other.hash == c.hash


@BOTH
def test_a_scan_is_not_kept(leased):
    _, reader, writer = leased
    assert reader.scan("x", read="cached") == [("x", "old")]
    writer.put("y", "new")
    assert reader.scan("x", read="cached") == [("x", "old"), ("y", "new")]


@pytest.mark.slow
def test_a_full_cache_is_emptied():
    with q.Cluster("raft", nodes=1, disk="memory", cache_lease="4s") as c:
        client = c.client()
        for i in range(65):
            client.put(str(i), "v" * 256 * 1024)
            client.get(str(i), read="cached")
        assert (
            timed(c, client.get, "64", read="cached")[1] < 1e-5 < timed(c, client.get, "0", read="cached")[1]
        )


@pytest.mark.parametrize("machine", ["register", "counter"])
def test_machines_without_keys(machine):
    with q.Cluster("raft", nodes=3, machine=machine, cache_lease="1s") as c:
        mix = {"read": 20, "write" if machine == "register" else "add": 1}
        report = c.load(clients=3, operations=600, machine=machine, mix=mix, read="cached")
        assert report.ok == 600 and report.latency["p50"] < 1e-5
        assert c.check()


@BOTH
@pytest.mark.parametrize(("drift", "told"), [(10_000, "new"), (20_000, "old")])
def test_clocks_may_drift_by_one_percent(protocol, drift, told):
    with q.Cluster(protocol, nodes=3, seed=2, cache_lease="1s") as c:
        reader, writer = c.client(), c.client()
        writer.put("x", "old")
        c.skew(c.leader, drift=drift)
        reader.get("x", read="cached")
        c.loss(1.0, link=(c.leader, "c1"), for_="1s")
        writer.put("x", "new")
        assert reader.get("x", read="cached") == told
        verdict = c.check()
        assert bool(verdict) == (told == "new")
        assert ("clock rates differ by at most one percent" in str(verdict)) == (told == "old")


@pytest.mark.slow
@BOTH
def test_campaigns_hold_within_the_drift_and_fail_beyond(protocol):
    inside = q.campaign(protocol, seeds=sized(40, 200), cache_lease="200ms", save=None)
    assert inside.ok, inside
    outside = q.campaign(protocol, seeds=40, cache_lease="200ms", outside=True, save=None)
    assert {tuple(v.properties) for v in outside.violations} == {("linearizability",)}
    assert "assumption broken by skew" in str(outside)


@pytest.mark.slow
@BOTH
@pytest.mark.parametrize("bug", [b["name"] for b in q.bugs("raft") if b["name"].startswith("cache-")])
def test_mistakes_are_caught(protocol, bug):
    found = q.campaign(protocol, seeds=35, bug=bug, save=None)
    assert any("linearizability" in v.properties for v in found.violations), found


@pytest.mark.slow
@BOTH
def test_the_load_follows_its_closed_form(protocol):
    bench = runpy.run_path(str(ROOT / "bench/experiments/caches.py"))
    for case in (bench["CASES"][1], bench["CASES"][4]):
        assert bench["measured"](protocol, case, 20_000) == pytest.approx(bench["predicted"](case), rel=0.05)


def test_a_comparison_reads_from_caches(capsys):
    plain, cached = (q.compare(["raft"], **options)["raft"] for options in ({}, {"cache_lease": "500ms"}))
    assert cached["verdict"] == "ok" and cached["messages"] < plain["messages"]
    assert main(["compare", "raft", "--option", "cache_lease=500ms"]) == 0
    assert str(cached["messages"]) in capsys.readouterr().out


@pytest.mark.slow(but=["multi-paxos-inproc"])
@pytest.mark.parametrize(("protocol", "transport"), [("raft", "tcp"), ("multi-paxos", "inproc")])
def test_live(protocol, transport):
    with PatientCluster(protocol, runtime="live", transport=transport, cache_lease="300ms") as c:
        for _ in range(2):
            leader = c.wait_leader()
            c.load(clients=4, operations=600, keys=2, mix={"get": 20, "put": 1}, read="cached", timeout=30)
            assert c.load_report().ok == 600
            c.crash(leader)
            c.restart(leader)
        assert c.check()
        assert any("lease_release" in line for line in c.trace.lines())


class Own(q.StateMachine):
    def apply(self, index, command):
        return ""


@pytest.mark.parametrize(
    ("options", "says"),
    [
        ({"protocol": "primary-backup"}, "primary-backup has no caches; raft and multi-paxos have them"),
        ({"shards": 2}, "a lease does not follow its key"),
        ({"machine": Own}, "cannot tell which reads a command changes"),
        ({"cache_lease": "-1s"}, "cache_lease"),
        ({"cache_lease": "2h"}, "cache_lease"),
        ({"cache_lease": "soon"}, "cache_lease"),
    ],
)
def test_what_is_refused(options, says):
    with pytest.raises(q.QuorateError, match=says):
        q.Cluster(**{"cache_lease": "1s", **options})


def test_cached_reads_need_a_lease():
    with q.Cluster("raft") as c:
        with pytest.raises(q.UnsupportedError, match="cached reads need a cluster with caches"):
            c.client().get("x", read="cached")
        with pytest.raises(q.UnsupportedError, match="cached reads need a cluster with caches"):
            c.load(read={"cached": 1})


def test_a_lease_that_outlasts_the_timeout_warns():
    with pytest.warns(UserWarning, match="writes will time out"):
        q.Cluster("raft", cache_lease="5s").close()


def test_nodes_by_hand_have_no_caches(tmp_path):
    file = tmp_path / "cluster.toml"
    file.write_text('[cluster]\nname = "x"\ncache_lease = "1s"\n')
    with pytest.raises(q.ParseError, match="standalone nodes have no caches"):
        q.keygen(file)
