"""At a limit the user gets the full result, a refusal, or a note of what is missing, and never a crash."""

import math

import pytest
import quorate as q
from live_support import PatientCluster


def filled(c, keys, size=1000):
    client = c.client()
    for i in range(keys):
        client.put(f"{i:04d}", f"{i:04d}" * (size // 4))
    return client


def test_a_scan_gives_every_key_also_where_one_answer_does_not_hold_them():
    with q.Cluster(seed=7) as c:
        client = filled(c, 1000)
        keys = [f"{i:04d}" for i in range(1000)]
        assert [k for k, _ in client.scan()] == keys
        assert client.scan()[999] == ("0999", "0999" * 250)
        assert [k for k, _ in client.scan("0003", "0990")] == keys[3:990]
        for limit in (0, 1, 516, 517, 518, 999, 1001):
            assert [k for k, _ in client.scan(limit=limit)] == keys[:limit]
        assert [k for k, _ in client.start("scan").result()] == keys
        assert c.check().ok


def test_a_scan_goes_on_behind_the_longest_keys():
    with q.Cluster(seed=7) as c:
        client = c.client()
        keys = sorted(["a" * 1024, "a" * 1023 + "b", "a" * 1023, "b", "\x7f" * 1024])
        for key in keys:
            client.put(key, "v" * 250_000)
        assert [k for k, _ in client.scan()] == keys


@pytest.mark.slow
def test_clients_that_are_done_make_room_for_others():
    with q.Cluster(seed=7, record="none") as c:
        for _ in range(40):
            assert c.load(clients=1000, operations=1000, mix={"put": 1}).ok == 1000
        assert c.check().ok
        mine = [c.client() for _ in range(32_767 - 999)]
        with pytest.raises(
            q.FullError, match=r"at most 32767 clients; .* 999 more, and this load needs 1000"
        ):
            c.load(clients=1000, operations=1000)
        assert c.load(clients=999, operations=999).ok == 999
        mine += [c.client() for _ in range(999)]
        with pytest.raises(q.FullError, match="32767 clients"):
            c.client()
        assert len({client.name for client in mine}) == 32_767
        mine[0].put("k", "v")
        assert mine[-1].get("k") == "v"


def test_a_report_is_of_the_latest_load_however_many_there_were():
    """The report also covers operations that were in progress at an earlier report."""
    with q.Cluster(seed=7) as c:
        for i in range(30):
            c.load(clients=7, operations=50, wait=i % 3 != 1)
            c.load_report()
        c.run_until("idle", 60)
        earlier = len(c.history().operations)
        c.load(clients=7, operations=50, wait=False)
        c.run("3ms")
        assert c.load_report().pending
        c.run_until("idle", 60)
        report = c.load_report()
        seen = c.history().operations[earlier:]
        fork = c.fork()
        assert fork.load(clients=7, operations=50).ok == c.load(clients=7, operations=50).ok
    took = sorted(o["return_ns"] - o["invoke_ns"] for o in seen if o["outcome"] == "ok")
    assert report.operations == len(seen) == 50 and earlier == 1500 and report.ok == len(took)
    assert [report.latency[name] for name in ("p50", "p99", "max")] == pytest.approx(
        [took[int((len(took) - 1) * share + 0.5)] / 1e9 for share in (0.5, 0.99, 1)]
    )


def saved(c):
    kind = {name: number for number, name in c.trace.kinds.items()}["checkpoint"]
    return c.trace.column("kind").tolist().count(kind)


def test_a_large_store_is_not_saved_whole_for_every_few_entries():
    with q.Cluster(seed=7, snapshot_threshold=20, check=False) as c:
        client = filled(c, 40, 100_000)  # 4 MB: entries of half of that must come before the next snapshot
        before = saved(c)
        for _ in range(200):
            client.put("small", "x")
        assert saved(c) == before > 0


@pytest.mark.slow
def test_a_live_cluster_uses_clients_again_too():
    # On a busy machine clients ask twice for a session, and the spare ones must not push out those in use.
    with PatientCluster(seed=7, runtime="live", check=False, sessions=100_000) as c:
        for _ in range(34):
            assert c.load(clients=1000, operations=1000, timeout=60).ok == 1000
        c.client().put("k", "v")


@pytest.mark.slow
def test_a_wait_without_an_end_ends_in_virtual_time():
    with q.Cluster(seed=7, record="none") as c:
        c.wait_leader(math.inf)
        c.propose("x = 1", timeout=math.inf)
        for i in range(2):
            with pytest.raises(q.WaitTimeout, match="'commit >= 100' was not reached"):
                c.run_until("commit >= 100", math.inf)
            assert 3600 * (i + 1) < c.now < 3601 * (i + 1)
        c.crash(1)
        c.crash(2)
        with pytest.raises(q.OperatingError, match="1 of 3 nodes are up, 2 are needed"):
            c.propose("x = 2", timeout=math.inf)
        with pytest.raises(q.NoLeaderError, match="1 of 3 nodes are up"):
            c.wait_leader(math.inf)
        with pytest.raises(q.WaitTimeout):
            c.run_until(lambda c: False, math.inf, every=60)


@pytest.mark.slow
def test_a_wait_goes_on_as_long_as_something_is_committed():
    with q.Cluster(seed=7, record="none", check=False) as c:
        c.load(clients=1, operations=0, think="250s", mix={"put": 1}, wait=False)
        c.run_until("commit >= 24", math.inf)
        assert c.now > 3600


@pytest.mark.parametrize("machine", ["kv", "register"])
def test_histories_hold_large_values_as_digests(machine):
    with q.Cluster(seed=7, machine=machine) as c:
        client = c.client()
        large, larger = "x" * 200_000, "y" * 200_000
        if machine == "kv":
            client.put("k", large)
            assert client.append("k", "z" * 5000) == 205_000
            assert client.append("k", "!") == 205_001
            assert client.get("k") == large + "z" * 5000 + "!"
            client.put("k", large)
            assert client.cas("k", large, larger) and not client.cas("k", large, "v")
            assert client.get("k") == larger
        else:
            client.write(large)
            assert client.read() == large
        assert c.check()["linearizability"].verdict == "ok"
        history = c.history()
        assert len(history.to_json()) < 5000
        assert history.operations[0]["value"].startswith("<200000 bytes, ")
        for text in (history.to_json(), history.edn()):
            assert q.History.parse(text).check("kv" if machine == "kv" else "cas-register").ok


def test_a_wrong_large_value_is_still_found():
    with q.Cluster(seed=7) as c:
        client = c.client()
        client.put("k", "x" * 5000)
        client.append("k", "y" * 5000)
        client.get("k")
        text = c.history().to_json()
    assert q.History.parse(text).check().ok
    read = q.History.parse(text).operations[-1]["result"]
    wrong = read[:-2] + ("0" if read[-2] != "0" else "1") + ">"
    assert q.History.parse(text.replace(read, wrong)).check().verdict == "violated"


@pytest.mark.slow
def test_a_live_cluster_says_that_it_keeps_the_last_events():
    with PatientCluster(runtime="live", record_last=64) as c:
        c.propose_many(["x = 1"] * 200)
        result = c.check()
        assert result.ok and result.events > len(c.trace)
        assert any("the trace keeps the last" in note and "record=all" in note for note in result.notes)
    with PatientCluster(runtime="live", record="all") as c:
        c.propose_many(["x = 1"] * 200)
        assert not c.check().notes
        assert c.trace.first == 0


def test_plans_grow_step_by_step_and_stay_apart():
    one = q.Plan().at(1, "crash", node=1).after("5ms", "restart", node="all")
    two, three = one.at(2, "heal"), one.at(3, "heal", id=9)
    assert [d["id"] for d in three.at(4, "heal")] == [1, 2, 9, 10]
    assert len(one) == 2 and [d["at"] for d in list(two)[2:]] == [2] and list(two)[:2] == list(one)
    both = [*two, *({**d, "id": i} for i, d in enumerate(one, 4))]
    assert two == q.Plan(list(two)) and two + one == q.Plan(both)
    with pytest.raises(q.ArgumentError, match="two directives have the id 2"):
        one.at(2, "heal", id=2)
    with pytest.raises(q.UsageError, match="directive 3: "):
        one.at(2, "crash")
    many = q.Plan()
    for i in range(2000):
        many = many.at(i, "heal")
    assert len(many) == 2000 and list(many)[-1]["id"] == 2000


@pytest.mark.slow
def test_a_plan_holds_so_many_directives():
    with pytest.raises(q.RangeError, match="at most 65536 directives"):
        q.Plan([{"at": 1, "do": "heal"}] * 65_537)


@pytest.mark.filterwarnings("ignore:.*the ring is uneven")
def test_a_ring_that_changed_node_by_node_is_the_same_ring():
    names = [f"n{i}" for i in range(50)]
    for dialect in ("xxh3", "md5-index", "libketama"):
        built = q.HashRing(dialect=dialect)
        for name in reversed(names):
            built.add(name)
        built.remove("n7")
        built.remove("n8")
        built.add("n7")
        assert built.fingerprint == q.HashRing([n for n in names if n != "n8"], dialect=dialect).fingerprint
        assert built.copy().fingerprint == built.fingerprint


def test_a_campaign_takes_memory_as_it_goes():
    campaign = q.Campaign({"protocol": "raft", "seeds": 100_000_000})
    campaign.close()
