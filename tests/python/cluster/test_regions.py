"""Regions are targets of faults, and places of clients and of copies."""

from contextlib import suppress

import pytest
import quorate as q

EAST, WEST, NORTH = [1, 4], [2, 5], [3]


def zones(trip=2, **regions):
    regions = regions or {"east": EAST, "west": WEST, "north": NORTH}
    return q.Topology(regions, [[trip * (a != b) for b in regions] for a in regions], unit="ms")


def cluster(protocol="raft", **options):
    return q.Cluster(protocol, **{"nodes": 5, "network": zones(), **options})


def down(c):
    return [one.node for one in c.status().nodes if not one.up]


def says(c):
    return sorted(one["says"] for one in c.faults())


@pytest.mark.parametrize(
    ("verb", "arguments"),
    [("crash", {}), ("pause", {}), ("slow", {"delay": 0.01}), ("skew", {"offset": 1}), ("fill_disk", {})],
)
def test_a_region_means_its_nodes(verb, arguments):
    by_name, by_list = cluster(), cluster()
    for c, target in ((by_name, "west"), (by_list, WEST)):
        getattr(c, verb)(target, at=0.1, for_=0.2, **arguments)
        c.run(0.5)
    assert len(by_name.faults()) == 2
    assert list(by_name.faults()) == list(by_list.faults())


def test_a_region_restarts_without_a_warning():
    c = cluster()
    c.crash([1, 2, 4])
    c.restart("east")
    assert down(c) == [2]
    assert [step["says"] for step in c.check().directives][-1] == "restart east"


def test_an_isolated_region_keeps_its_own_links():
    c = cluster(network=zones(east=[1, 2, 3], west=[4, 5]))
    c.isolate("east")
    assert c.wait_leader() in (1, 2, 3)
    assert says(c) == ["partition n1 n2 n3 | n4 n5"]


def test_groups_mix_regions_and_nodes():
    c = cluster()
    c.partition([["east", 2], ["west", "north"]])
    assert says(c) == ["partition n1 n2 n4 | n3 n5"]


@pytest.mark.parametrize(
    ("link", "pairs"),
    [(("east", "north"), ["1 3", "4 3"]), (("east", "east"), ["1 4"]),
     (("north", "any"), ["3 1", "3 2", "3 4", "3 5"])],
)  # fmt: skip
def test_a_link_of_regions_means_each_link_once(link, pairs):
    c = cluster()
    c.delay(0.05, link=link, both=True)
    assert says(c) == [f"delay 50 ms between n{pair.replace(' ', ' and n')}" for pair in pairs]


def test_a_step_after_a_region_waits_once():
    c = cluster(plan=q.Plan().cut(("east", "west"), after=0.1).crash("north", after=0.1))
    c.run(1)
    assert [one["start"] for one in c.faults()] == [0.1] * 4 + [0.2]


def test_roles_and_selectors_win():
    c = cluster(network=zones(leader=[1, 2], all=[3], primary=[4, 5]))
    leader = c.wait_leader()
    c.crash("primary")
    assert down(c) == [leader]
    c.crash("all")
    assert len(down(c)) == 5


def test_a_class_has_regions_too():
    c = cluster(q.textbook.Raft)
    c.crash("east")
    assert down(c) == EAST


def test_a_role_that_a_class_shows_wins_in_a_call():
    class Named(q.Node):
        def on_start(self):
            self.become("east" if self.id == 3 else "idle")

    c = cluster(Named)
    c.crash("east")
    assert down(c) == [3]


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda c: c.crash("eest"), "did you mean 'east'"),
        (lambda c: c.partition(shape="bridge", node="east"), "'east' is a region"),
        (lambda c: c.cut(("east", "west"), on="leader"), "cannot have a trigger"),
        (lambda c: c.cut(("north", "north")), "too few nodes"),
        (lambda c: c.client(via="wets"), "west"),
        (lambda c: c.client(via=6), "no node"),
        (lambda c: c.load(via=[1]), "a node's number, or the name of a region"),
        (lambda _: q.Cluster("raft").client(via="west"), "network= with regions"),
        (lambda _: q.Cluster("raft", shards=2).client(via=1), "give a region"),
        (lambda _: q.Cluster("raft", plan=q.Plan.random(3, 1, of="regions")), "network= with regions"),
        (lambda _: q.Plan.random(3, 1, of="regions", nodes=3), "leave out 'nodes'"),
    ],
)
def test_what_cannot_work_is_refused(call, words):
    with pytest.raises(q.QuorateError, match=words):
        call(cluster())


def test_regions_fail_as_wholes_and_independently():
    plan = q.Plan.from_json(q.Plan.random(3, 1, of="regions").to_json())
    c = cluster("heartbeat", plan=plan, detector_interval="10s")
    c.run("2000s")
    spans = {n: [(f["start"], f["end"]) for f in c.faults() if f["nodes"] == [n]] for n in range(1, 6)}
    assert spans[1] == spans[4] != spans[2] == spans[5]
    for node in (1, 2, 3):
        assert sum(end - start for start, end in spans[node]) == pytest.approx(500, rel=0.15)


def test_a_campaign_takes_regions():
    plan = q.Plan.random("1s", "300ms", of="regions").isolate("west", at=0.5, for_=0.5)
    assert q.campaign("raft", 2, network=zones(), plan=plan, events=2000).ok


@pytest.mark.parametrize(("via", "trips"), [("east", 0), ("west", 1), (1, 0), (3, 1)])
def test_a_write_pays_the_way_from_its_client(via, trips):
    c = q.Cluster("raft", network=zones(60, east=[1, 2], west=[3]), election_timeout="1s")
    if c.wait_leader() != 1:
        c.transfer(1)
    c.run(0.5)
    client = c.client(via=via)
    client.put("k", "v")
    begun = c.now
    client.put("k", "w")
    assert c.now - begun == pytest.approx(0.06 * trips, abs=0.005)
    report = c.fork().load(clients=2, operations=20, via=via)
    assert report.latency["p50"] == pytest.approx(0.06 * trips, abs=0.005)


@pytest.mark.parametrize("protocol", ["raft", "primary-backup", "versions"])
@pytest.mark.parametrize("via", [1, 2])
def test_a_tied_client_fails_with_its_node_only(protocol, via):
    c = q.Cluster(protocol, nodes=3)
    client = c.client(via=via)
    client.put("k", "v")
    c.crash(3)
    client.put("k", "w")
    c.restart(3)
    c.run(1)
    c.crash(via)
    c.client().put("k", "x")
    with pytest.raises(q.OperatingError):
        client.put("k", "y", timeout=2)


def test_a_live_client_is_tied_too():
    with q.Cluster("raft", nodes=3, runtime="live") as c:
        client = c.client(via=2)
        client.put("k", "v")
        c.crash(2)
        c.client().put("k", "w")
        with pytest.raises(q.OperatingError):
            client.put("k", "x", timeout=0.2)


@pytest.mark.parametrize("spread", ["none", "regions"])
def test_spread_copies_survive_a_region(spread):
    c = q.Cluster("versions", nodes=6, spread=spread, network=zones(a=[1, 2], b=[3, 4], c=[5, 6]))
    c.crash("a")
    client, written = c.client(), 0
    for key in range(40):
        with suppress(q.OperatingError):
            client.put(f"k{key}", "v")
            written += 1
    assert (written == 40) == (spread == "regions")
    assert not c.check().violations
