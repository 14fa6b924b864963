"""The plot of a short run with clients or transactions: calls, values, locks, arrows and violations."""

import json
import pickle
from contextlib import suppress
from xml.etree import ElementTree

import pytest
import quorate as q

C1, C2 = 32769, 32770


def lanes(c, between=None):
    return json.loads(c._plot_json(between))["lanes"]


def texts(c, between=None):
    return [
        e.text
        for e in ElementTree.fromstring(c.plot_svg(between=between)).iter("{http://www.w3.org/2000/svg}text")
    ]


def said(picture, node):
    return [bar["says"] for bar in picture["bars"] if node in (bar.get("node"), bar.get("client"))]


def arrows(picture, style="arrow"):
    lines = sorted(
        (line for line in picture["lines"] if line["style"] == style), key=lambda line: line["to_x"]
    )
    return [(line["from"], line["to"]) for line in lines]


def lost_write(**options):
    c = q.Cluster("primary-backup", mode="async", **options)
    client = c.client()
    client.put("x", "old")
    c.run(0.1)
    c.isolate("primary", for_=0.6)
    client.put("x", "new")
    c.run(0.5)
    client.get("x")
    c.run(0.3)
    return c


def conflict(**options):
    c = q.Cluster("versions", nodes=2, copies=2, write_quorum=1, anti_entropy=0, **options)
    a, b = c.client(), c.client()
    c.partition([[1, "c1"], [2, "c2"]], for_=0.2)
    a.put("k", "jam"), b.put("k", "rice")
    c.run(0.5)
    a.get("k")
    c.run(0.01)
    return c


def split():
    c = q.Cluster("3pc", nodes=4)
    c.partition([[1, 2], [3, 4]], on="send:precommit")
    c.transaction([2, 3, 4], coordinator=1)
    c.run(1)
    return c


def test_a_lost_write_is_on_the_old_primary_only():
    picture = lanes(lost_write())
    assert said(picture, C1) == ["put x = old → ok", "put x = new → ok", "get x → old"]
    assert said(picture, 1) == ["no value", "x = old", "x = new", "no value", "x = old"]
    assert said(picture, 2) == said(picture, 3) == ["no value", "x = old"]
    assert arrows(picture, "lost") == [(1, 2), (1, 3)]
    assert arrows(picture)[:4] == [(C1, 1), (1, C1), (1, 2), (1, 3)]
    assert [text["text"] for text in picture["texts"]].count("primary") == 2


def test_equal_values_have_one_colour_in_calls_and_lanes():
    bars = lanes(lost_write())["bars"]
    fills = {bar["kind"]: bar["fill"] for bar in bars if "node" in bar}
    under_calls = [bars[i - 1]["fill"] for i, bar in enumerate(bars) if "client" in bar]
    assert (
        under_calls == [fills["x = old"], fills["x = new"], fills["x = old"]]
        and len(set(fills.values())) == 3
    )


def test_long_values_keep_their_colours_apart():
    with q.Cluster(nodes=1) as c:
        client = c.client()
        for value in ("a" * 5000, "b" * 5000, "-" * 20 + "a" + "-" * 20, "-" * 20 + "b" + "-" * 20):
            client.put("x", value)
        bars = lanes(c)["bars"]
    held = [bar for bar in bars if "node" in bar][1:]
    assert [bar["says"] for bar in held] == ["x = <5000 bytes>"] * 2 + ["x = ----------...--------"] * 2
    under_calls = [bars[i - 1]["fill"] for i, bar in enumerate(bars) if "client" in bar]
    assert under_calls == [bar["fill"] for bar in held] and len(set(under_calls)) == 4


def test_a_read_shows_all_siblings_and_a_lane_stacks_them():
    c = conflict()
    picture = lanes(c)
    assert said(picture, C1) == ["put k = jam → ok [n1:1]", "get k → rice | jam"]
    upper, lower = [bar for bar in picture["bars"] if bar.get("node") == 1][-2:]
    assert (upper["says"], lower["says"], upper["x"]) == ("k = rice", "k = jam", lower["x"])
    assert upper["y"] + upper["height"] == lower["y"]


def test_a_repair_a_hint_and_its_hand_off_are_named():
    names = {"read repair", "hint", "hand-off"}
    assert names & set(texts(conflict())) == {"read repair"}
    with q.Cluster("versions", copies=2, sloppy=True, anti_entropy=0) as c:
        c.crash(2, for_=0.3)
        c.client().put("x", "a")
        c.run(0.6)
        assert [text for text in texts(c) if text in names] == ["hint", "hand-off"]
        assert said(lanes(c), 3) == ["no value", "x = a", "no value"]


def test_without_a_rerun_the_calls_have_the_lanes_of_roles():
    picture = lanes(lost_write(record="last"))
    assert said(picture, C1)[-1] == "get x → old" and said(picture, 3) == ["backup"]
    assert said(lanes(conflict(record="last")), C1)[-1] == "get k → latest: rice"


def test_a_custom_state_machine_does_not_run_again(capsys):
    class Notes(q.StateMachine):
        def apply(self, command, index):
            print("applies")
            return b""

    with q.Cluster(machine=Notes) as c:
        c.client().call("note")
        assert "applies" in capsys.readouterr().out
        assert "follower" in texts(c) and not capsys.readouterr().out
        assert "not shown: the calls of the custom state machine" in texts(c)
    with q.Cluster(machine=Notes) as c:
        c.propose("note")
        assert not any("not shown" in text for text in texts(c))


def test_with_several_keys_only_the_calls_show_values():
    with q.Cluster() as c:
        client = c.client()
        client.put("x", "1"), client.append("y", "2"), client.get("z")
        with suppress(q.QuorateError):
            client.cas("x", "0", "5")
        assert said(lanes(c), C1) == [
            "put x = 1 → ok",
            "append y + 2 → ok",
            "get z → nothing",
            "cas x from 0 to 5 → no match: found 1",
        ]
        assert said(lanes(c), c.leader) == ["leader, term 1"]


def test_a_transaction_of_a_client_is_in_words():
    with q.Cluster() as c:
        client = c.client()
        client.put("a", "0")
        with client.transaction() as t:
            t["b"] = t["a"] + "1"
        assert said(lanes(c), C1)[-1] == "transaction: get a, put b = 01 → ok: a = 0"


def test_a_lock_has_a_lane_with_its_tokens():
    with q.Cluster(nodes=1) as c:
        first, second = c.client(), c.client()
        old = first.lock("L", ttl=1)
        c.run(1.5)
        new = second.lock("L", ttl=1)
        with pytest.raises(q.FencedError):
            first.put("x", "c", token=old.token)
        new.release()
        assert said(lanes(c), C1) == ["lock L → token 1", "put x = c, token 1 → refused: fenced"]
        assert said(lanes(c), C2) == ["lock L → token 2", "unlock token 2 → ok"]
        lane = ["held by c1, token 1", "expired", "held by c2, token 2", "released"]
        assert [text for text in texts(c) if text in lane] == lane


def test_many_calls_for_locks_are_left_out():
    with q.Cluster(nodes=1) as c:
        client = c.client()
        client.put("x", "1")
        for _ in range(300):
            client.lock("L").release()
        assert said(lanes(c), C1) == ["put x = 1 → ok"] and said(lanes(c), 1) == ["no value", "x = 1"]
        assert "too many to show: the calls for locks, some locks" in texts(c)


def test_messages_that_are_delivered_in_one_instant_keep_their_order():
    with q.Cluster("versions") as c:
        client = c.client()
        client.put("x", "1")
        c.run(0.01)
        c.hold()
        for _ in range(2):
            read = client.start("get", "x")
            while not read.done:
                c.deliver()
        first, second = [bar for bar in lanes(c)["bars"] if bar.get("client")][1:]
        assert (
            second["end"] - first["start"] < 1e-9 and first["x"] + 40 < second["x"] and second["width"] > 40
        )


def test_the_first_election_is_skipped_unless_it_is_the_subject():
    def begins(act):
        with q.Cluster() as c:
            act(c)
            c.run(1)
            return lanes(c)["knots"][0][0] / c.leaders()[0]["start"]

    assert [begins(lambda c: c.crash(2, at=0.5)), begins(lambda c: c.client().put("x", "1"))] == [1, 1]
    assert [begins(lambda c: None), begins(lambda c: c.crash(2)), begins(lambda c: c.propose("a"))] == [
        0,
        0,
        0,
    ]
    assert lanes(lost_write(), (0, 1))["knots"][0][0] == 0


def test_a_transaction_has_arrows_and_its_violation_has_numbers():
    c = split()
    picture = lanes(c)
    assert sorted(arrows(picture)[:6]) == [(1, 2), (1, 3), (1, 4), (2, 1), (3, 1), (4, 1)]
    assert arrows(picture, "lost")[:2] in ([(1, 3), (1, 4)], [(1, 4), (1, 3)])
    assert [(bar["node"], bar["says"]) for bar in picture["bars"] if "stroke" in bar] == [
        (1, "committed"),
        (3, "aborted"),
    ]
    assert {"prepare", "precommit", "commit", "abort", "1", "2"} <= set(texts(c))
    assert "atomicity is violated: n3 aborted transaction n1:1, which n1 had committed" in texts(c)


@pytest.mark.parametrize("lost", [False, True])
def test_an_arrow_is_not_named_by_a_decision_that_a_crash_has_lost(lost):
    with q.Cluster("2pc", nodes=4) as c:
        c.crash(1, on="receive:vote", nth=3, for_=1)
        if lost:
            c.lose(on="send:decision")
        c.transaction([2, 3, 4], coordinator=1, timeout=1)
        c.run(1)
        assert said(lanes(c), 2)[-1] == "aborted"
        assert "abort" in texts(c) and "commit" not in texts(c)


@pytest.mark.parametrize(
    "fault, says",
    [
        (lambda c: c.lose(on="send:commit_vote"), "lose vote from n2 to n1"),
        (lambda c: c.postpone(on="send:commit", delay="5ms"), "postpone decision from n1 to n2, 5 ms later"),
        (lambda c: c.cut(1, 3, on="send:commit"), "cut between n1 and n3"),
    ],
)
def test_a_fault_names_its_message_as_the_diagrams_do(fault, says):
    with q.Cluster("2pc", nodes=3) as c:
        fault(c)
        c.transaction([2, 3], coordinator=1)
        c.run(0.5)
        assert [row["says"] for row in c.faults()] == [says] and says in texts(c)


@pytest.mark.slow
def test_a_number_that_a_label_pushes_aside_points_to_its_event():
    found = q.campaign("raft", seeds=5, bug="step-down-clears-vote")
    with q.replay(q.shrink(found.violations[0].run)) as c:
        picture = lanes(c)
        times = [float(text.split()[2]) / 1000 for text in texts(c) if text.startswith(("(1) at", "(2) at"))]
    places = [next(x for at, x in picture["knots"] if abs(at - time) < 5e-5) for time in times]
    badges = [mark for mark in picture["marks"] if mark["shape"] == "badge"]
    ticks = [
        bar["x"] + 1 for bar in picture["bars"] if bar["fill"] == badges[0]["fill"] and bar["height"] == 8
    ]
    assert badges[0]["x"] > places[1] > places[0] and ticks == pytest.approx(places)


def test_a_stale_read_is_marked_without_a_check():
    with q.Cluster("raft", bug="read-before-confirm", check_quorum=False) as c:
        a, b = c.client(), c.client()
        a.put("x", "old")
        c.partition([[c.leader, "c1"], [*(n for n in c.nodes if n != c.leader), "c2"]])
        b.put("x", "new")
        assert a.get("x") == "old"
        page = c.trace.svg()
        framed = [bar["says"] for bar in lanes(c)["bars"] if "stroke" in bar]
        assert framed == ["get x → old", "put x = new → ok"] and c.trace.svg() == page
        assert any(text.startswith("linearizability is violated") for text in texts(c))


def test_a_violation_is_marked_in_lanes_of_roles():
    class Vain(q.Node):
        judged_by = "consensus"

        def on_propose(self, value, ticket):
            self.decide(1, value)
            self.reply(ticket)

    with q.Cluster(Vain, nodes=2) as c:
        for node in c.nodes:
            c.propose(f"v{node}", node=node)
            c.run(1)
        assert [bar["says"] for bar in lanes(c)["bars"] if "stroke" in bar] == [
            'decided "v1"',
            'decided "v2"',
        ]
        assert any(text.startswith("agreement is violated") for text in texts(c))


def test_a_violated_invariant_is_named_and_not_called_again(capsys):
    class Eager(q.Node):
        judged_by = ""

        def on_start(self):
            self.busy = False
            self.set_timer("t", self.id)

        def on_timer(self, name):
            self.busy = True

    def one_is_busy(nodes):
        print("called")
        return sum(node.busy for node in nodes.values()) < 2

    with q.Cluster(Eager, nodes=2, invariants=[one_is_busy]) as c:
        c.run(3)
        assert "called" in capsys.readouterr().out
        assert any(text.startswith("one-is-busy is violated") for text in texts(c))
        assert not any("raised" in text for text in texts(c))
        assert not capsys.readouterr().out


def test_a_merged_bar_counts_each_outcome():
    with q.Cluster() as c:
        c.isolate(old := c.wait_leader())
        for value in "abc":
            c.propose_later(value, node=old)
        c.run(1)
        c.propose("d")
        c.run(1)
        assert [text for text in texts(c) if "propose" in text] == ["propose: pending (3 times), propose: ok"]


@pytest.mark.slow
@pytest.mark.filterwarnings("error")
def test_the_axis_of_events_counts_seconds():
    pytest.importorskip("matplotlib").use("agg")
    from matplotlib import pyplot

    c = lost_write()
    axes = _, _, _, leaders = c.plot()
    axes.figure.canvas.draw()
    for bar in (bar for bar in lanes(c)["bars"] if bar.get("node") == 1):
        x = leaders.transData.transform((bar["start"], 0))[0] * 100 / axes.figure.dpi
        assert x == pytest.approx(bar["x"], abs=0.01)
    assert len(leaders.get_children()) > len(arrows(lanes(c))) > 8 and pickle.dumps(axes.figure)
    assert "in the order of events, not to scale" in [text.get_text() for text in leaders.texts]
    pyplot.close("all")
