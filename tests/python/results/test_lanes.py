"""The plot of a run with few operations: a lane for each node."""

import json
import pickle
import random
import re
from collections import defaultdict
from contextlib import suppress
from itertools import combinations, pairwise
from xml.etree import ElementTree

import pytest
import quorate as q
from quorate import textbook
from schedules import own_fields

PROTOCOLS = [p["name"] for p in q.protocols()]
TRUE, FALSE = "suspects a node that is down", "suspects a node falsely"
PRECOMMIT = ("send", "precommit n")


@pytest.fixture
def pyplot():
    pytest.importorskip("matplotlib").use("agg")
    from matplotlib import pyplot

    yield pyplot
    pyplot.close("all")


def lanes(source, between=None):
    return json.loads(source._plot_json(between)).get("lanes")


def texts(source, between=None):
    svg = ElementTree.fromstring(source.plot_svg(between=between))
    return [e.text for e in svg.iter("{http://www.w3.org/2000/svg}text")]


def states(picture, node):
    return [bar for bar in picture["bars"] if bar.get("node") == node and bar["kind"] not in (TRUE, FALSE)]


def said(picture, node):
    return [bar["says"] for bar in states(picture, node)]


def marks(picture, node):
    return [mark["says"] for mark in picture["marks"] if mark.get("node") == node]


def suspicions(picture):
    return [bar for bar in picture["bars"] if bar.get("kind") in (TRUE, FALSE)]


def watchers(**options):
    c = q.Cluster("null", detector="timeout", detector_interval=1, detector_timeout=3, **options)
    c.loss(1, (2, 1), at=2.5, for_=6)
    c.crash(3, at=11.5)
    c.run(18)
    return c


def blocked(**options):
    c = q.Cluster("2pc", **options)
    c.crash(1, on="receive:vote", nth=2)
    c.transaction([2, 3], coordinator=1, timeout=1)
    return c


def partitioned(**options):
    c = q.Cluster("raft", nodes=5, seed=7, **options)
    c.isolate("leader", at=0.5, for_=0.8)
    c.run(1.5)
    return c


def duel():
    c = q.Cluster("paxos")
    c.propose_later("blue", node=1)
    c.propose("red", node=3)
    c.run(1)
    c.propose("green", node=2)
    return c


def troubled(protocol, seed, **options):
    """A few calls among random faults."""
    dice = random.Random(seed)
    c = q.Cluster(protocol, nodes=4, seed=seed, **options)
    for turn in range(6):
        node, lasts = dice.randint(1, 3), dice.uniform(0.05, 0.6)
        with suppress(q.QuorateError):
            if protocol in ("2pc", "3pc"):
                c.transaction([2, 3], coordinator=dice.choice([1, 4]), timeout=dice.choice([0.001, 0.3]))
            elif turn % 2:
                c.propose_later(f"{turn % 3 % 2}", node=dice.randint(1, 4))
        c.run(dice.choice([0.0003, 0.001, 0.1]))
        dice.choice([c.crash, c.crash, c.pause, c.isolate])(node, for_=lasts)
        c.run(dice.uniform(0.1, 0.7))
    return c


# ---- the textbook's pictures ----


def about(time):
    return pytest.approx(time, abs=0.005)


def test_a_suspicion_is_false_while_its_peer_is_alive():
    c = watchers()
    picture = lanes(c)
    sends = [e for e in c.tell() if e["kind"] == "send"]
    n2, n3 = (sorted({e["time"] for e in sends if e["node"] == node}) for node in (2, 3))
    lost = [time for time in n2 if 2.5 < time < 8.5]
    assert [(bar["says"], bar["start"], bar["end"]) for bar in suspicions(picture)] == [
        ("n1 suspects n2, falsely", about(lost[0] + 2), about(lost[-1] + 1)),
        ("n1 suspects n3", about(n3[-1] + 3), 18),
        ("n2 suspects n3", about(n3[-1] + 3), 18),
    ]
    assert [marks(picture, node).count("sends a heartbeat") for node in (1, 2, 3)] == [19, 19, len(n3)]
    assert said(picture, 3) == ["up", "down"]


def test_a_paused_peer_is_alive_until_it_crashes():
    with q.Cluster("null", nodes=2, detector="timeout", detector_interval=1, detector_timeout=3) as c:
        c.pause(2, at=0.5)
        c.crash(2, at=6)
        c.run(9)
        found = [(bar["kind"], round(bar["start"], 2), bar["end"]) for bar in suspicions(lanes(c))]
        assert found == [(FALSE, 3, 6), (TRUE, 6, 9)] and said(lanes(c), 2) == ["up", "paused", "down"]


def test_an_outcome_that_a_crash_loses_is_not_shown():
    c = blocked()
    assert "committed" in [e["says"] for e in c.tell() if e["node"] == 1]
    c.restart(1)
    c.run(0.3)
    picture = lanes(c)
    assert said(picture, 1) == ["collects votes", "down", "up"] and marks(picture, 1) == ["restarts"]
    assert said(picture, 2) == ["up", "prepared", "blocked", "aborted"] and marks(picture, 2) == ["votes yes"]


def test_a_blocked_node_stays_blocked_while_it_commits_another_transaction():
    c = blocked(nodes=4)
    c.transaction({2: "other", 4: "other"}, coordinator=4)
    c.run(0.1)
    assert said(lanes(c), 2) == ["up", "prepared", "blocked", "blocked n1:1"]
    assert marks(lanes(c), 2)[-1].startswith("committed n")


def test_elections_are_magnified():
    c = partitioned()
    picture = lanes(c)
    assert said(picture, 2) == ["follower", "pre-candidate", "candidate, term 2", "leader, term 2"]
    assert marks(picture, 1) == ["votes for n2"]
    assert marks(lanes(c, (0, 1.5)), 1) == ["votes for n3", "votes for n2"]
    candidate = states(picture, 2)[2]
    assert candidate["end"] - candidate["start"] < 0.002 and candidate["width"] > 80
    assert {"1.86 ms from 684 ms, magnified", "partition n3 | n1 n2 n4 n5"} <= set(texts(c))


def test_a_duel_shows_ballots_and_values():
    picture = lanes(duel())
    assert said(picture, 2)[:5] == [
        "up",
        "promised 1.n1",
        "promised 1.n3",
        'accepted 1.n3, "red"',
        'decided "red"',
    ]
    assert said(picture, 2)[-1] == 'decided "green", instance 2' and "refused 1.n1" in marks(picture, 2)
    assert marks(picture, 1) == ['proposal "blue"']


def test_states_of_no_length_are_seen():
    with q.Cluster() as c:
        c.crash(first := c.wait_leader())
        second = c.wait_leader()
        assert marks(lanes(c), first)[-1] == "leader, term 1"
        assert states(lanes(c), second)[-1]["start"] == c.now
        assert {"leader, term 1", "leader, term 2", "at the end"} <= set(texts(c))


def test_a_checkpoint_a_restart_and_calls_are_marked():
    with q.Cluster() as c:
        c.propose_many(range(10))
        c.checkpoint()
        c.crash(2, "wiped", for_=1)
        c.run(2)
        assert marks(lanes(c), 2)[:2] == ["checkpoint up to 11", "restarts with an empty disk"]
        assert "propose: ok (10 times)" in texts(c)


@pytest.mark.parametrize(
    ("protocol", "node", "trigger", "says"),
    [
        ("3pc", 1, {"on": "receive:vote", "nth": 3}, "after it finished its step and sent 3 messages"),
        ("2pc", 3, {"on": "send:vote"}, "on a step of n4, before it had sent anything itself"),
        ("2pc", 3, {"on": "send:vote", "by": 3}, "after it finished its step and sent 1 message"),
        ("2pc", 3, {"on": "receive:prepare", "by": 3}, "after it finished its step"),
    ],
)
def test_a_triggered_crash_says_how_far_its_node_got(protocol, node, trigger, says):
    with q.Cluster(protocol, nodes=4) as c:
        c.crash(node, **trigger)
        c.transaction([2, 3, 4], coordinator=1)
        assert c.faults()[0]["says"] == f"crash n{node}, {says}" and c.faults()[0]["says"] in texts(c)
        assert any(e["kind"] == "send" and e["node"] == node for e in c.tell()) == ("and sent" in says)


@pytest.mark.parametrize(
    ("groups", "marked"),
    [([[1, 2], [3, 4], [5]], 5), ([[1, 2], [3, 4, 5]], 2), ([[1], [2], [3, 4, 5]], 2)],
)
def test_each_node_without_a_majority_is_cut_off(groups, marked):
    with q.Cluster(nodes=5) as c:
        c.partition(groups)
        c.run(1)
        assert sum(bar["height"] == 2 for bar in lanes(c)["bars"]) == 2 * marked + 1  # and the legend


def test_a_proposal_that_loses_is_not_called_ok():
    with q.Cluster("paxos", instances=1) as c:
        c.propose("blue", node=1)
        c.propose("red", node=3)
        assert {"propose: ok", "propose: another value was chosen"} <= set(texts(c))


@pytest.mark.parametrize("names", [False, True])
def test_lanes_without_states_lead_to_become(names):
    class Quiet(q.Node):
        def on_start(self):
            if names:
                self.become("idle")

    with q.Cluster(Quiet) as c:
        c.run(1)
        assert any("become(" in text for text in texts(c)) != names


@pytest.mark.slow
def test_custom_words_stay_text(pyplot):
    class Diner(q.Node):
        def on_start(self):
            self.become("hungry")
            self.set_timer("meal", self.id)

        def on_timer(self, name):
            self.become("$x^$ <b>")
            self.note("thanks", peer=1)

    with q.Cluster(Diner, nodes=2) as c:
        c.run(3)
        assert said(lanes(c), 2) == ["hungry", "$x^$ <b>"] and {"$x^$ <b>", "thanks n1"} <= set(texts(c))
        c.plot().figure.canvas.draw()


@pytest.mark.slow
@pytest.mark.filterwarnings("error")
def test_a_value_that_no_font_has_gives_no_warning(pyplot, tmp_path):
    with q.Cluster("paxos") as c:
        c.propose("é日本")
        c.run("10ms")
        drawn = [text.get_text() for text in c.plot(tmp_path / "run.png").lanes.texts]
        assert any("é??" in text for text in drawn) and any("é日本" in text for text in texts(c))


def test_a_critical_section_is_a_state():
    with q.Cluster(textbook.RicartAgrawala) as c:
        c.propose("a", node=2)
        c.run(0.1)
        assert said(lanes(c), 2) == ["up", "critical section", "up"]


def test_a_window_begins_with_the_states_of_that_time():
    picture = lanes(partitioned(), (0.6, 0.8))
    assert said(picture, 3) == ["leader, term 1", "follower"] and marks(picture, 1) == ["votes for n2"]
    assert (picture["knots"][0][0], picture["knots"][-1][0]) == (0.6, 0.8)


def test_shards_have_rows_of_leaders():
    with q.Cluster(nodes=4, shards=2) as c:
        c.crash(1, at=1)
        c.run(2)
        assert said(lanes(c), 1) == ["up", "down"]
        assert {f"n{row['node']} leads" for row in c.leaders()} | {"shard 1", "shard 2"} <= set(texts(c))


# ---- against other sources ----


def state_after(e):
    """The first words of the state that an event of Raft or of a commit begins."""
    if e["kind"] == "role":
        return ["up", "follower", "pre-candidate", "candidate", "leader", "recovering"][e["detail"]]
    if e["kind"] == "state" and e["says"] not in ("committed", "aborted"):
        return {"begins": "collects votes"}.get(e["says"], e["says"])
    if e["kind"] == "decide":
        return ["committed", "aborted"][e["detail"] - 1]
    if e["kind"] == "send":
        return "precommitted"
    return "up" if e["kind"] == "start" else None


def oracle(events, time):
    """By node, its possible states at that time; and the pairs of a node and a peer that it suspects."""
    latest, away, doubts, waiting = {}, {}, set(), defaultdict(dict)
    for e in (e for e in events if e["time"] <= time):
        node, kind = e["node"], e["kind"]
        if word := state_after(e):
            remembers = kind == "start" and latest.get(node) in ("committed", "aborted")
            latest[node] = latest[node] if remembers else word
            waiting[node].pop(e["index"], None)
            if kind in ("state", "send") and word != "collects votes":
                waiting[node][e["index"]] = word
        if kind in ("start", "resume", "pause", "crash"):
            away[node] = {"pause": "paused", "crash": "down"}.get(kind)
        if kind == "crash":
            doubts = {pair for pair in doubts if pair[0] != node}
            waiting[node].clear()
        if kind == "opinion":
            (doubts.add if e["detail"] else doubts.discard)((node, e["peer"]))
    return {n: {away[n]} if away[n] else {*waiting[n].values()} or {latest[n]} for n in latest}, doubts


@pytest.mark.slow(but=["0-2pc"])
@pytest.mark.parametrize("protocol", ["raft", "2pc", "3pc", "null"])
@pytest.mark.parametrize("seed", range(6))
def test_the_lanes_agree_with_the_events(protocol, seed):
    kinds = {"start", "crash", "pause", "resume", "role", "state", "decide", "opinion", "vote"}
    with troubled(protocol, seed, detector="timeout", detector_interval=0.05, detector_timeout=0.15) as c:
        events = [e for e in c.tell() if e["kind"] in kinds or (e["kind"], e["says"][:11]) == PRECOMMIT]
        whole = lanes(c)
        for node in c.nodes:
            votes = {(e["time"], e["says"]) for e in events if e["node"] == node and e["kind"] == "vote"}
            shown = [m for m in whole["marks"] if m.get("node") == node and m["kind"] == "vote"]
            assert {(m["start"], m["says"]) for m in shown} == votes
            assert all(one["end"] == other["start"] for one, other in pairwise(states(whole, node)))
        for start, end in pairwise(sorted({e["time"] for e in events} | {c.now})):
            middle = (start + end) / 2
            possible, doubts = oracle(events, middle)
            for picture in (whole, lanes(c, (start, end))):
                bars = [b for b in picture["bars"] if "node" in b and b["start"] <= middle < b["end"]]
                for node in c.nodes:
                    (state,) = states({"bars": bars}, node)
                    assert state["kind"] in possible[node] or (
                        picture is whole and state["kind"] == "several states"
                    )
            named = {
                (b["node"], int(re.findall(r"n(\d)", b["says"])[1]), b["kind"])
                for b in suspicions({"bars": bars})
            }
            assert named == {(n, peer, TRUE if possible[peer] == {"down"} else FALSE) for n, peer in doubts}


@pytest.mark.slow
@pytest.mark.parametrize(
    "protocol, options",
    [("raft", {}), ("multi-paxos", {}), ("primary-backup", {"witnesses": 1}), ("chain-replication", {})],
)
def test_the_lanes_use_the_words_of_the_nodes(protocol, options):
    """Each node names its role itself, and not through its events."""
    with q.Cluster(protocol, nodes=4, **options) as c:
        seen = []
        for act in (c.wait_leader, lambda: c.crash(c.leader), lambda: c.restart("all"), lambda: c.crash(3)):
            act()
            c.run(2)
            seen += [(c.now - 0.01, n.node, own_fields(c, n.node)["role"]) for n in c.status().nodes if n.up]
        picture = lanes(c)
    for time, node, role in seen:
        assert [bar["kind"] for bar in states(picture, node) if bar["start"] <= time < bar["end"]] == [role]


# ---- what was not recorded ----


@pytest.mark.parametrize("options", [{"record": "none"}, {"record": "last", "record_last": 64}])
def test_what_was_not_recorded_is_not_guessed(options):
    assert [said(lanes(partitioned(**options)), n) for n in (2, 3)] == [
        said(lanes(partitioned()), n) for n in (2, 3)
    ]
    c = blocked(**options)
    assert said(lanes(c), 2) == ["up, state not recorded"] and said(lanes(c), 1)[-1] == "down"
    assert any("use record=all" in text for text in texts(c))


@pytest.mark.slow
def test_lanes_end_with_the_landmarks():
    class Restless(q.Node):
        def on_start(self):
            self.set_timer("t", 0.001)

        def on_timer(self, name):
            for role in ("candidate", "follower") * 50:
                self.become(role)
            self.set_timer("t", 0.001)

    with q.Cluster(Restless, nodes=1, record="none") as c, pytest.warns(Warning, match="right only up to"):
        c.crash(1, at=1.5)
        c.run(2)
        assert said(lanes(c), 1)[-1] == "not recorded"


def test_a_live_cluster_and_its_capture_have_lanes(tmp_path):
    with q.Cluster("2pc", runtime="live", capture=tmp_path / "c") as c:
        assert c.transaction([2, 3], coordinator=1, timeout=30).committed
        c.crash(1)
        picture = lanes(c)
    for one in (picture, lanes(q.replay(tmp_path / "c"))):
        assert "votes yes" in marks(one, 2) and said(one, 1)[-1] == "down"


# ---- size ----


def test_twenty_operations_have_throughput_and_latency():
    with q.Cluster() as c:
        c.propose_many(range(19))
        assert "follower" in texts(c) and "latency (ms)" not in texts(c)
        assert lanes(c.history()) is None
        c.propose("x")
        assert "follower" not in texts(c) and "latency (ms)" in texts(c)


@pytest.mark.slow
def test_of_many_nodes_the_rare_ones_are_shown():
    class Idle(q.Node):
        def on_start(self):
            self.become("special" if self.id == 777 else "idle")

    with q.Cluster(Idle, nodes=1000) as c:
        c.crash(500, at=1)
        c.run(2)
        assert {"n1", "n500", "n777", "14 of 1000 nodes are shown, those with rare states first"} <= set(
            texts(c)
        )


@pytest.mark.slow
def test_many_changes_are_merged():
    with q.Cluster("null", detector="timeout", detector_interval=1, detector_timeout=2) as c:
        c.apply(q.Plan().every(10, "crash", node=1, for_=4))
        c.run("7205s")
        assert said(lanes(c), 1) == ["1440 states: up 60 %, down 40 %", "up"]
        assert len(c.plot_svg()) < 20_000 and any("are merged" in text for text in texts(c))
        assert said(lanes(c, (3600, 3619)), 1) == ["down", "up", "down", "up"]


# ---- matplotlib ----


def test_the_axes_keep_their_shape_and_count_seconds(pyplot):
    c = partitioned()
    axes = throughput, latency, faults, leaders = c.plot()
    assert [ax.get_visible() for ax in axes] == [False, False, True, True] and leaders is axes.lanes
    assert throughput.get_xlim() == latency.get_xlim() == pytest.approx((c.leaders()[0]["start"], 1.5))
    assert [t.get_text() for t in faults.get_yticklabels()] == ["partition"]
    candidate = states(lanes(c), 2)[2]
    x = leaders.transData.transform((candidate["start"], 0))[0] * 100 / axes.figure.dpi
    assert x == pytest.approx(candidate["x"], abs=0.01)
    assert pickle.loads(pickle.dumps(axes.figure)).axes[-1].get_xlim() == leaders.get_xlim()


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*ignores the value")
@pytest.mark.parametrize("make", [watchers, blocked, partitioned, duel, *PROTOCOLS])
def test_no_text_overlaps_or_is_cut(pyplot, make):
    axes = (make() if callable(make) else troubled(make, 1, detector="timeout")).plot()
    figure = axes.figure
    figure.set_dpi(300)  # letters are rounded to whole pixels
    boxes = []
    for ax in (ax for ax in figure.axes if ax.get_visible()):
        for text in (*ax.texts, *ax.get_yticklabels(), *ax.get_xticklabels()):
            box = text.get_window_extent().padded(-1)
            frame = ax.bbox if text in ax.texts and text.get_clip_on() else figure.bbox
            assert frame.contains(box.x0, box.y0) and frame.contains(box.x1, box.y1), text
            boxes.append((text.get_text(), box))
    assert len(boxes) > 8
    assert [(a, b) for (a, one), (b, other) in combinations(boxes, 2) if one.overlaps(other)] == []
