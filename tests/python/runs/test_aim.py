"""Faults that wait for a moment (``on``), campaigns that draw them, and what no seed has reached."""

import json

import pytest
import quorate as q
from other_raft import raft
from quorate._runs.campaigns import run_file
from quorate._runs.seed_run import SeedRun
from quorate.museum.raft import CountsOldEntries, ElectedByLog

SHORT = {"events": 1}


def events(c, *kinds):
    trace = c.trace
    columns = zip(*(trace.column(name) for name in ("kind", "node", "time", "detail")), strict=True)
    names = {number: name for number, name in trace.kinds.items() if name in kinds}
    return [(names[k], *rest) for k, *rest in columns if k in names]


def leaders(c):
    return [(node, time) for _, node, time, role in events(c, "role") if role == 4]


class Ping(q.Node):
    def on_propose(self, value, ticket):
        self.persist(value)
        self.send(2, {"type": "ping"}, at_once=True)
        self.reply(ticket)

    def on_message(self, sender, message):
        if message["type"] == "ping":
            self.send(3, {"type": "pong"}, at_once=True)
            self.persist("heard")
        self.note("heard a " + message["type"])
        self.state = message["type"]


@pytest.mark.parametrize("verb", ["crash", "pause"])
def test_each_moment_hits_its_node_at_once_and_lets_the_last_one_go(verb):
    with q.Cluster("raft", nodes=3, seed=2) as c:
        c.apply(q.Plan().at(0, verb, on=["leader"] * 3, for_=5))
        c.run(8)
        (a, first), (b, second), (last, third) = leaders(c)[:3]
        back = "start" if verb == "crash" else "resume"
        assert [event[:3] for event in events(c, verb, back) if event[2]] == [
            (verb, a, first), (back, a, second), (verb, b, second),
            (back, b, third), (verb, last, third), (back, last, third + 5 * 10**9),
        ]  # fmt: skip
        assert not c.check().violations


def test_an_isolation_drops_what_the_step_has_sent():
    with q.Cluster(Ping, nodes=3) as c:
        c.apply(q.Plan().at(0, "isolate", on="send:pong"))
        c.propose("a", node=1)
        c.run(1)
        assert (c.state(2), c.state(3)) == ("ping", None) and c.status().counts["dropped"] == 1


@pytest.mark.parametrize(
    ("moment", "node"),
    [("receive:ping", 2), ("receive:pong", 3), ("note:heard a pong", 3), ("unsynced", 2), ("stored", 1)],
)
def test_moments_of_a_class(moment, node):
    with q.Cluster(Ping, nodes=3) as c:
        c.apply(q.Plan().at(0, "pause", on=moment))
        c.propose_later("a", node=1)
        c.run(1)
        assert [event[1] for event in events(c, "pause")] == [node]


def test_a_given_node_is_hit_instead_and_a_fork_waits_too():
    with q.Cluster("raft", nodes=3) as c:
        c.crash("all", on="first-decision")
        with c.fork() as other:
            assert other.fingerprint == c.fingerprint
            other.run(2)
            c.run(2)
            assert other.hash == c.hash
        assert [event[2] for event in events(c, "crash")] == [events(c, "commit")[0][2]] * 3


def test_a_moment_that_never_comes_is_reported_and_a_cancelled_one_does_nothing():
    with q.Cluster("raft", nodes=3) as c:
        with pytest.warns(match="raft has no such message"):
            c.apply(q.Plan().at(0, "crash", on="send:apend_request"))
        c.apply(q.Plan().at(0, "pause", on="leader", until=0.01))
        c.run(1)
        assert "2 of 2 faults never happened" in str(c.check())
        c.crash(on="send")
        c.cancel()
        c.run(1)
        assert not events(c, "crash", "pause")


def test_rare_steps_are_preferred():
    """Heartbeats are nearly all steps of an idle cluster. One more election is rare."""
    late = 0
    for seed in range(1, 11):
        with q.Cluster("raft", nodes=3, seed=seed) as c:
            c.apply(q.Plan().at(30, "crash", node="leader").at(29.9, "pause", on="rare", for_=0.001))
            c.run(32)
            late += any(time > 30e9 for _, _, time, _ in events(c, "pause"))
    assert late >= 8


@pytest.mark.parametrize(
    ("directive", "said"),
    [
        ({"on": "leeder"}, "did you mean 'leader'"),
        ({"on": "leader:x"}, "a name follows only"),
        ({"on": "send:"}, "a name follows only"),
        ({"on": []}, "1 to 8 moments"),
        ({"on": ["send"] * 9, "for": 1}, "1 to 8 moments"),
        ({"on": [3]}, "a short text"),
        ({"on": "send:" + "x" * 60}, "a short text"),
        ({"on": ["send", "send"]}, "needs 'for'"),
        ({"on": "send", "until": 0.5}, "'until' is before 'at'"),
        ({"on": "send", "at": None, "every": 1}, "only with 'at' or 'after'"),
        ({"on": "send", "do": "loss", "probability": 1}, "only with crash, pause"),
        ({"on": None}, "needs 'node'"),
    ],
)
def test_a_wrong_directive_is_refused(directive, said):
    with pytest.raises(q.QuorateError, match=said):
        q.Plan([{"at": 1, "do": "crash", **directive}])


def test_a_plan_reads_back_and_a_live_cluster_refuses_it():
    plan = q.Plan().at(1, "isolate", on=['send:a"b', "rare"], until=2, for_=1).after(1, "crash", on="timer")
    assert q.Plan.from_json(plan.to_json()) == plan
    assert next(iter(plan))["on"] == ['send:a"b', "rare"]
    with q.Cluster("raft", runtime="live") as c, pytest.raises(q.UnsupportedError, match="'on' needs a sim"):
        c.apply(plan)


@pytest.mark.slow
def test_figure_eight_is_found_and_repeated_alone(tmp_path):
    first = q.campaign(CountsOldEntries, range(31, 43), **SHORT, save=tmp_path).violations[0]
    assert "leader-completeness" in first.properties
    [alone] = q.campaign(CountsOldEntries, range(first.seed, first.seed + 1), **SHORT).violations
    assert alone.run == first.run
    with q.replay(first.file) as c:
        assert c.hash == first.run["hash"] and c.check()["leader-completeness"].verdict == "violated"
    assert q.campaign(ElectedByLog, range(first.seed, first.seed + 1), **SHORT).ok


@pytest.mark.slow
def test_an_aimed_run_shrinks_to_its_few_moments():
    [first, *_] = q.campaign("raft", 10, bug="commit-older-term", aim=True).violations
    small = q.shrink(first.run)
    [aimed] = [d for d in small["plan"]["directives"] if "on" in d]
    assert len(aimed["on"]) < 8
    with q.replay(small) as c:
        assert c.check().violations


@pytest.mark.slow
@pytest.mark.parametrize("habit", ["no roles", "no-op, one entry at a time", "only heartbeats"])
def test_figure_eight_in_other_classes(habit):
    wrong = raft(habit, figure_eight=True)
    seed = next(s for s in range(31, 201) if q.campaign(wrong, range(s, s + 1), **SHORT).violations)
    assert q.campaign(raft(habit, figure_eight=False), range(seed, seed + 1), **SHORT).ok


@pytest.mark.slow
def test_a_leader_that_notes_no_role_is_found_for_progress():
    assert q.campaign(raft("no roles", figure_eight=False), 4, **SHORT, plan={"directives": []}).ok


@pytest.mark.slow
def test_all_but_the_first_seeds_may_aim():
    def aims(seed, **given):
        return any("on" in d for d in run_file({"protocol": "raft", **given}, seed)["plan"]["directives"])

    assert not any(map(aims, range(1, 6)))
    assert sum(map(aims, range(6, 106))) > 50  # themes and lasting faults have triggers too
    assert not any(aims(seed, aim=False) for seed in range(6, 26)) and aims(1, aim=True)


def test_jobs_change_nothing():
    one, two = (q.campaign("raft", 6, aim=True, jobs=jobs) for jobs in (1, 2))
    assert one.ok and (one.hash, one.unreached) == (two.hash, two.unreached)
    assert "hand_over" in one.unreached["messages"] and "vote_request" not in one.unreached["messages"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "model",
    [
        {"partition": False},
        {"pause": False, "crashes": "0"},
        {"crashes": "1", "loses_unsynced": False},
        {"crash_recovers": False},
    ],
    ids=json.dumps,
)
def test_the_fault_model_is_respected(model):
    class Chatty(q.Node):
        fault_model = model

        def on_propose(self, value, ticket):
            self.persist(value)
            self.send_all(["ask"])
            self.reply(ticket)

        def on_message(self, sender, message):
            if message == ["ask"]:
                self.persist(sender)
                self.send_all(["told"], at_once=True)

    most = {"0": 0, "1": 1}.get(model.get("crashes"), 3 if model.get("crash_recovers", True) else 1)
    hits, spec = 0, {"aim": True, "nodes": 3, "workload": {"clients": 1, "think": 0.1}, **SHORT}
    for seed in range(1, 13):
        run = SeedRun(Chatty, spec, seed)
        down = set()
        for kind, node, time, detail in events(run.cluster, "crash", "start", "drop", "pause"):
            down = down | {node} if kind == "crash" else down - {node} if kind == "start" else down
            hits += kind != "start"
            assert len(down) <= most
            assert not (kind == "start" and time) or model.get("crash_recovers", True)
            assert kind != "pause" or model.get("pause", True)
            assert (kind, detail) != ("drop", 2) or model.get("partition", True)
            assert kind != "crash" or detail == 0 or model.get("loses_unsynced", True)
    assert hits > 20


class Partly(q.Node):
    def on_propose(self, value, ticket):
        self.send_all(["ask", value])
        self.set_timer("retry", 0.01)
        if value == "never proposed":
            self.send(1, ("resign",))
            self.send_all({"type": "panic"})
        self.reply(ticket)

    def on_message(self, sender, message):
        getattr(self, "on_" + message[0])()

    def on_timer(self, name):
        getattr(self, "on_" + name)()

    def on_opinion(self, peer, suspected, suspicion):
        pass

    def on_ask(self):
        self.on_anything()

    def on_anything(self):
        pass

    on_retry = on_resign = on_snapshot = on_anything


@pytest.mark.parametrize("jobs", [1, 2])
def test_the_result_lists_what_no_seed_reached(jobs):
    found = q.campaign(Partly, 2, **SHORT, workload={"clients": 1}, detector="none", jobs=jobs)
    assert found.unreached == {
        "handlers": ["on_opinion", "on_resign", "on_snapshot"],
        "messages": ["panic", "resign"],
    }
    assert "handlers that no seed reached: on_opinion, on_resign, on_snapshot" in str(found)
    assert "kinds of messages that no seed reached: panic, resign" in str(found)
