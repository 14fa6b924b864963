"""Named workloads for classes: clients, services, verdicts, and every tool that runs them."""

import json
import math

import pytest
import quorate as q
import served
from lua_support import run_lua
from served import Alone, Central, Echo, Flood, Gossip, Mute, Proxy, Replicas

SHORT = {"time_limit": 2, "recovery": 2.5}


def judged(kind, **options):
    with q.Cluster(kind, **{**SHORT, **options}) as c:
        c.load()
        return c.check()


def derived(base, **attributes):
    return type(base.__name__, (base,), attributes)


RIGHT = [
    (Echo, "echo"),
    (served.Ids, "unique-ids"),
    (Gossip, "broadcast"),
    (Gossip, "g-set"),
    (served.Counter, "g-counter"),
    (served.Counter, "pn-counter"),
    (Proxy, "lin-kv"),
    (Central, "txn-list-append"),
    (Central, "txn-rw-register"),
    (Central, "kafka"),
    (served.CentralQueue, "model"),
]


@pytest.mark.parametrize(("kind", "workload"), RIGHT)
def test_a_right_class_passes_under_partitions_and_its_history_is_judged_alike(kind, workload, tmp_path):
    with q.Cluster(kind, workload=workload, nemesis="partition", request_timeout=0.1, **SHORT) as c:
        report, result = c.load(), c.check()
        assert result.ok, result
        assert all(p.judged for p in result), result
        assert result.counts["faults"] and report.ok == result.workload["ok"] > 20
        assert "<svg" in c.plot_svg()
        c.history().save(tmp_path / "run.edn")
    if workload != "model":
        verdict = q.History.load(tmp_path / "run.edn").check(workload)
        assert verdict.ok and verdict.judged, verdict


@pytest.mark.parametrize(
    ("kind", "options", "name"),
    [
        (derived(Echo, on_echo=lambda self, r: self.reply(r, "other")), {}, "echo"),
        (served.CountedIds, {"nemesis": "kill"}, "unique-ids"),
        (Flood, {"nemesis": "partition"}, "broadcast"),
        (Flood, {"nemesis": "partition", "workload": "g-set"}, "g-set"),
        (derived(served.Counter, on_timer=lambda *_: None), {"workload": "pn-counter"}, "pn-counter"),
        (derived(Proxy, service="seq-kv"), {}, "linearizability"),
        (derived(Proxy, service="lww-kv"), {}, "linearizability"),
        (Alone, {"workload": "txn-list-append"}, "txn-list-append"),
        (Alone, {"workload": "txn-rw-register"}, "txn-rw-register"),
        (Alone, {"workload": "kafka"}, "kafka"),
        (served.SplitQueue, {}, "linearizability"),
    ],
)
def test_a_wrong_class_violates_its_workload(kind, options, name):
    result = judged(kind, **options)
    assert [p.name for p in result.violations] == [name], result
    assert result[name].text and result[name].time is not None


@pytest.mark.parametrize("workload", [name for _, name in RIGHT[:-1]])
def test_a_class_that_answers_nothing_or_only_errors_is_never_ok(workload):
    for kind in (Mute, derived(Mute, on_request=lambda self, request: self.fail(request))):
        result = judged(kind, workload=workload)
        assert result.verdicts["progress"] == "violated"
        assert [p.name for p in result if p.verdict == "ok"] == ["valid-replies"], result


def test_nothing_is_ok_without_requests_or_before_the_final_reads():
    assert judged(Gossip, rate=0).verdict == "unknown"
    with q.Cluster(Flood, latency=0.5) as c:
        c.run(2)
        assert c.check().verdict == "unknown" and "load()" in c.check()["broadcast"].text
        c.stop_load()
        c.load()
        assert c.check().ok and c.now < 7.1


def test_a_kind_of_operation_that_never_succeeds_is_not_judged():
    def no_cas(self, request):
        self.fail(request, "not-supported") if request["type"] == "cas" else Proxy.on_request(self, request)

    result = judged(derived(Proxy, on_request=no_cas))
    assert result.verdict == "unknown" and "no cas succeeded" in result["availability"].text


def refusing(kinds, error):
    def on_request(self, request):
        self.fail(request, error) if request["type"] in kinds else Proxy.on_request(self, request)

    return derived(Proxy, on_request=on_request)


@pytest.mark.parametrize(
    ("kind", "options", "verdict"),
    [
        (refusing(["cas"], 22), {}, "violated"),
        (refusing(["read", "cas"], 20), {}, "violated"),
        (served.Counter, {"workload": "g-counter"}, "ok"),
        (Alone, {"workload": "txn-rw-register", "consistency_models": "read-committed"}, "ok"),
        (
            Alone,
            {"workload": "txn-rw-register", "consistency_models": "read-committed,strict-serializable"},
            "violated",
        ),
    ],
)
def test_a_history_is_judged_by_its_own_workload(kind, options, verdict):
    with q.Cluster(kind, **SHORT, **options) as c:
        c.load()
        own = c.history()
        for history in (own, q.History.parse(own.edn()), q.History.parse(own.to_json())):
            assert history.check().verdict == history.check("cas-register").verdict == verdict
        assert json.loads(own.to_json())["history"]


@pytest.mark.parametrize(("kinds", "error"), [(["write"], 20), (["write"], 22), (["read"], 22)])
def test_an_error_is_an_answer_only_to_a_request_that_can_have_it(kinds, error):
    assert judged(refusing(kinds, error), availability="total").verdicts["availability"] == "violated"


def test_errors_alone_show_nothing():
    result = judged(refusing(["read", "write", "cas"], 20), nemesis="partition")
    assert [p.name for p in result if p.verdict == "ok"] == ["valid-replies"]
    assert "no operation succeeded" in result["linearizability"].text


@pytest.mark.parametrize("workload", ["txn-rw-register", "txn-list-append"])
def test_transactions_that_see_no_write_of_another_are_not_ok(workload):
    def forgets(self, request):
        self.state = {}
        Alone.on_txn(self, request) if workload == "txn-rw-register" else self.reply(request, request["txn"])

    options = {"workload": workload, "consistency_models": "read-committed"}
    with q.Cluster(derived(Alone, on_txn=forgets), **SHORT, **options) as c:
        c.load()
        assert c.check().verdict == c.history().check().verdict == "unknown"
        assert "no read saw a write" in c.check()[workload].text


@pytest.mark.parametrize(("node", "kept"), [(1, slice(-1)), (2, slice(1)), (3, slice(0))])
def test_the_final_polls_of_each_node_must_reach_the_end_of_each_log(node, kept):
    def on_poll(self, request):
        part = kept if request["client"] == f"c{node}" else slice(None)
        self.reply(request, {k: self.state.get(k, [])[part][at:] for k, at in request["offsets"].items()})

    result = judged(derived(Central, on_poll=on_poll), workload="kafka", nodes=3)
    assert (
        result.verdict == "unknown" and f"at n{node} " in result["kafka"].text.partition("never delivered")[0]
    )


@pytest.mark.slow
@pytest.mark.parametrize(("more", "verdict"), [(0, "ok"), (1, "ok"), (2, "violated"), (None, "ok")])
def test_committed_offsets(more, verdict):
    class Commits(Alone):
        def on_commit_offsets(self, request):
            if more is not None:
                self.state.update({f"at {key}": at + more for key, at in request["offsets"].items()})
            self.reply(request)

        def on_list_committed_offsets(self, request):
            self.reply(request, {key: self.state.get(f"at {key}", 0) for key in request["keys"]})

    with q.Cluster(Commits, workload="kafka", nodes=1, rate=200, **SHORT) as c:
        c.load()
        assert c.check().verdict == q.History.parse(c.history().edn()).check().verdict == verdict
        assert ("committed-beyond-log" in str(c.check())) == (verdict == "violated")
        assert ("nothing shows that commits are kept" in str(c.check())) == (more is None)


def test_every_node_owes_a_final_read_even_without_a_client():
    lazy = derived(Gossip, on_read=lambda self, r: None if self.id == 3 else Gossip.on_read(self, r))
    result = judged(lazy, concurrency=1)
    assert "n3 did not answer its final read" in result["progress"].text and not result.ok


def test_the_time_limit_heals_faults_of_a_script_and_a_later_fault_raises_no_alarm():
    with q.Cluster(Gossip, **SHORT) as c:
        c.partition([1], [2, 3])
        c.pause(2, at=1)
        c.load()
        assert c.check().ok
    with q.Cluster(Gossip, **SHORT) as c:
        c.run(3)
        c.crash(2)
        c.load()
        assert c.check().verdict == "unknown"


def test_a_required_availability_is_judged():
    options = {"workload": "txn-list-append", "nemesis": "partition"}
    result = judged(Central, availability="total", **options)
    assert [p.name for p in result.violations] == ["availability"]
    assert judged(Central, availability=result.workload["availability"] - 0.01, **options).ok
    assert judged(
        Alone,
        availability="total",
        nemesis="partition",
        workload="txn-rw-register",
        consistency_models="read-uncommitted,read-committed",
    ).ok


@pytest.mark.parametrize(
    ("workload", "answer", "says"),
    [
        ("g-set", 5, "a list"),
        ("g-counter", 1.5, "a whole number"),
        ("txn-list-append", [], "the steps of the request"),
        ("kafka", {"1": "x"}, "for each key"),
    ],
)
def test_a_malformed_reply_names_the_node_and_shows_the_reply(workload, answer, says):
    text = judged(derived(Mute, on_request=lambda self, r: self.reply(r, answer)), workload=workload)
    text = text["valid-replies"].text
    assert text.startswith("n") and says in text and json.dumps(answer) in text
    assert "the request was" in text


def test_whole_numbers_may_have_any_size():
    def generate(self, request):
        self.state += 1
        self.reply(request, 2**100 + 10 * self.state + self.id)

    with q.Cluster(derived(served.CountedIds, on_generate=generate), **SHORT) as c:
        c.load()
        assert c.check().ok and str(2**100 + 11) in c.history().to_json()


def test_seq_kv_is_stale_but_never_goes_back_and_shows_a_node_its_own_writes():
    class Watch(q.Node):
        def on_start(self):
            self.state = {"seen": 0, "stale": 0, "written": 0}

        def on_echo(self, request):
            self.reply(request, request["echo"])
            if self.id == 1:
                self.state["written"] += 1
                self.call("seq-kv", {"type": "write", "key": 0, "value": self.state["written"]})
            self.call("seq-kv", {"type": "read", "key": 0}, self.state["written"])
            self.call("seq-kv", {"type": "read", "key": 0}, -1)

        def on_answer(self, answer, written):
            if written is not None:
                value = answer.get("value", 0)
                assert value >= max(self.state["seen"], written)
                self.state["stale"] += written < 0 and value > self.state["seen"] and self.id > 1
                self.state["seen"] = value

    with q.Cluster(Watch, workload="echo", **SHORT) as c:
        c.load()
        assert not c.tracebacks and c.state(2)["stale"] > 0


@pytest.mark.parametrize(
    ("topology", "links", "of_n2"),
    [
        ("grid", 10, [1, 3, 5]),
        ("line", 7, [1, 3]),
        ("total", 28, [1, 3, 4, 5, 6, 7, 8]),
        ("tree", 7, [1, 4, 5]),
        ("tree3", 7, [1, 5, 6, 7]),
        ("tree4", 7, [1, 6, 7, 8]),
    ],
)
def test_topologies(topology, links, of_n2):
    kind = derived(Mute, on_start=lambda self: setattr(self, "state", self.neighbors))
    with q.Cluster(kind, nodes=8, topology=topology, workload="echo") as c:
        assert c.state(2) == of_n2
        assert sum(len(c.state(node)) for node in c.nodes) == 2 * links


def test_messages_and_stable_latencies_are_those_of_a_line():
    """A message crosses each of four links once, and the longest way takes four latencies."""
    with q.Cluster(Flood, nodes=5, topology="line", latency="100ms", rate=300, time_limit=2, recovery=1) as c:
        broadcasts, figures = c.load().by_operation["broadcast"], c.check().workload
        assert c.measures()["messages_per_operation"] == pytest.approx(4 * broadcasts / figures["operations"])
    assert figures["messages"]["servers"] == 4 * broadcasts
    assert figures["messages"]["clients"] == 2 * figures["operations"]
    assert 380 <= figures["stable_latencies"]["1"] <= 400
    assert 500 < figures["operations"] < 700


def test_clients_wait_for_equal_replies_of_different_nodes():
    figures = judged(Replicas, nodes=4).workload
    assert figures["messages_per_operation"]["all"] == pytest.approx(1 + 3 + 4, abs=0.05)
    assert judged(Replicas, nodes=4, byzantine={1: served.Liar}).ok
    assert (
        judged(Replicas, nodes=4, byzantine={1: served.Liar, 2: served.Liar}).verdicts["echo"] == "violated"
    )
    assert judged(Replicas, nodes=4, byzantine={1: Mute}, availability="total").ok
    assert not judged(Replicas, nodes=4, byzantine={1: Mute}, resend_after=0).ok


def test_a_refusal_sends_the_client_to_the_leader():
    kind = derived(Echo, on_echo=lambda self, r: Echo.on_echo(self, r) if self.id == 2 else self.refuse(r, 2))
    result = judged(kind, nodes=4)
    assert result.ok and result.workload["failed"] == 3


def test_a_fork_goes_on_like_its_original_and_the_view_names_services():
    with q.Cluster(derived(Proxy, service="seq-kv"), nemesis="pause,kill", latency="5ms", **SHORT) as c:
        c.run(1)
        fork = c.fork()
        assert fork.fingerprint == c.fingerprint
        c.load()
        expected, lines = c.hash, str(c.trace.svg())
    with fork:
        fork.load()
        assert fork.hash == expected
    assert "seq-kv" in lines and ">read<" in lines


@pytest.mark.slow
def test_a_campaign_finds_shrinks_and_replays_a_lost_message(tmp_path):
    found = q.campaign(Flood, 3, nodes=3, nemesis="partition", save=tmp_path, **SHORT)
    run = found.violations[0].run
    assert {d["do"] for d in run["plan"]["directives"]} == {"partition"}
    with q.Cluster(Flood, seed=found.violations[0].seed, nemesis="partition", **SHORT) as c:
        c.load()
        assert c.hash == run["hash"]
    small = q.shrink(found.violations[0].file)
    with q.replay(small) as c:
        replayed = c.check()
    assert len(small["plan"]["directives"]) == 1 and replayed.verdicts["broadcast"] == "violated"
    assert replayed.history["operations"] < 20


@pytest.mark.slow
def test_campaigns_draw_from_the_fault_model_unless_faults_are_named():
    assert q.campaign(Gossip, 5, **SHORT).ok
    assert q.campaign(Flood, 5, **SHORT).violations
    assert q.campaign(Flood, 3, nemesis="none", **SHORT).ok
    assert q.campaign(served.CentralQueue, 5, **SHORT).ok
    assert not q.campaign(Mute, 2, workload="echo").ok


@pytest.mark.slow
def test_sweeps_and_grades_judge_the_workload():
    over = {"nemesis": ["none", "partition"]}
    table = q.sweep(
        Flood, over=over, seeds=2, measure=["valid", "stable_max", "p50"], workload="g-set", **SHORT
    )
    assert list(table["valid"]) == [1, 1, 0, 0] and not math.isnan(table["stable_max"][0])
    grade = q.grade(served.CountedIds, 3, points={"unique-ids": 5})
    assert [p.name for p in grade.properties if not p.points] == ["unique-ids"]
    assert q.grade(Mute, 2, workload="echo").points == 0


def test_mistakes_are_named():
    class Misspelt(q.Node):
        workload = "brodcast"

    with pytest.raises(q.QuorateError, match=r"test_requests.py:\d+: .*broadcast.*brodcast"):
        q.Cluster(Misspelt)
    for options in (
        {"concurrency": "2x"},
        {"nemesis": "partitoin"},
        {"availability": 2},
        {"replies": 9},
        {"consistency_models": "strict"},
        {"workload": "model"},
        {"runtime": "live"},
    ):
        with pytest.raises(q.QuorateError):
            q.Cluster(Echo, **options)
    with q.Cluster(Echo, workload="g-set") as c:
        for call in (c.client, lambda: c.load(clients=2)):
            with pytest.raises(q.QuorateError, match="clients of its workload"):
                call()
        c.run(1)
        assert "has no handler for it: add on_" in c.check().why_raised
    for call, says in [
        (lambda self, r: self.call("linkv", r), "no service 'linkv'"),
        (lambda self, r: self.fail(r, "abrot"), "did you mean 'abort'"),
        (lambda self, r: self.reply(r, b"bytes"), "has no bytes"),
        (lambda self, r: self.reply({}), "needs the request"),
    ]:
        assert says in judged(derived(Echo, on_echo=call)).why_raised
    broken = derived(served.CentralQueue, model=derived(served.Queue, dequeue=lambda self: 1 / 0))
    assert (
        judged(broken).verdict == "unknown" and "ZeroDivisionError" in judged(broken)["linearizability"].text
    )


def test_a_class_with_proposals_keeps_these_names_for_itself():
    class Older(q.Node):
        clients, model, state = {"alice": 1}, dict, None

        def on_propose(self, value, ticket):
            self.neighbors = [7]
            self.reply(ticket, str(self.neighbors))

    with q.Cluster(Older) as c:
        assert c.propose("x").answer == b"[7]"


def test_handlers_without_a_workload_give_a_warning():
    for start in (lambda: q.Cluster(served.Counter), lambda: q.campaign(served.Counter, 1, events=100)):
        with pytest.warns(UserWarning, match="no workload sends any"):
            start()
    with pytest.raises(q.QuorateError, match="serves the workload echo"):
        q.campaign(Echo, 1, workload={"clients": 2})
    with pytest.raises(q.QuorateError, match="for classes and programs"):
        q.campaign("raft", 1, workload="echo")


def test_a_reply_after_its_timeout_is_still_judged_by_the_model():
    class Late(served.SplitQueue):
        def on_dequeue(self, request):
            self.send(self.id % 2 + 1, request)

        def on_message(self, sender, request):
            self.reply(request, "invented")

    result = judged(Late, nodes=2, latency=0.2, request_timeout=0.1)
    assert result.verdicts["linearizability"] == "violated" and "invented" in result["linearizability"].text


def test_a_specification_is_judged_beside_the_workload():
    def same(nodes):
        return len({frozenset(node.state) for node in nodes.values()}) == 1

    options = {"eventually": [same], "settle": 2, "nodes": 3, "nemesis": "partition", **SHORT}
    assert q.campaign(Gossip, 2, **options).ok
    assert judged(Flood, eventually=[same], settle=0.2, latency=0.05).ok  # each request restarts the wait
    assert q.campaign(Flood, 1, **options).violations[0].properties == ("broadcast", "same")


def test_a_table_makes_the_same_run_as_a_class():
    code = """
        local Ids = {}
        function Ids:on_generate(request) self:call("lin-tso", { type = "ts" }, request) end
        function Ids:on_answer(answer, request)
           self:reply(request, { ts = answer.ts, node = { self.id } })
        end
        local c = require "quorate".cluster { protocol = Ids, workload = "unique-ids", nemesis = "pause" }
        c:load()
        print(c:check().hash)"""
    kind = derived(served.Ids, on_answer=lambda self, a, r: self.reply(r, {"ts": a["ts"], "node": [self.id]}))
    with q.Cluster(kind, nemesis="pause") as c:
        c.load()
        assert c.hash == run_lua(code).stdout.strip()


def test_a_model_keeps_the_markers_in_its_class():
    empty = object()

    class Seats:
        seats = [empty] * 3

        def free(self, key):
            return self.seats[key] is empty

    class Free(q.Node):
        model = Seats

        def on_free(self, request):
            self.reply(request, True)

    with q.Cluster(Free, nodes=1, time_limit=1) as c:
        c.load()
        assert c.check()["linearizability"].verdict == "ok"


def test_the_nemesis_jump_moves_wall_clocks_by_minutes_and_hours() -> None:
    class Watch(q.Node):
        workload = "echo"

        def on_start(self):
            self.began, self.minutes = self.wall - self.now, set()

        def on_echo(self, request):
            self.minutes.add(round((self.wall - self.now - self.began) / 60))
            self.reply(request, request["echo"])

    with q.Cluster(Watch, nodes=1, seed=1, nemesis="jump", time_limit=20) as c:
        c.load()
        seen = c.node(1).minutes
    for low, high in [(-1440, -60), (-59, -1), (0, 0), (1, 59), (60, 1440)]:
        assert any(low <= minutes <= high for minutes in seen), seen
