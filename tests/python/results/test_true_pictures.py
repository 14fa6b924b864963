"""Pictures, errors and scripts say what is true of their cluster, and all that a lesson needs."""

from __future__ import annotations

import base64
import json
import pickle
import re

import pytest
import quorate as q


def texts_of(svg: str) -> list[str]:
    return re.findall(r"<text [^>]*>([^<]*)<", svg)


def sent(c: q.Cluster, kind: str) -> set[str]:
    return {row["says"] for row in c.tell() if row["kind"] == "send" and row["type"] == kind}


def test_transactions_after_the_first_have_numbers() -> None:
    c = q.Cluster("2pc", nodes=3)
    c.transaction([2, 3], coordinator=1)
    c.run(0.1)
    assert not any("n1:" in text for text in texts_of(c.plot_svg()))
    c.crash(1, on="receive:vote", for_=1)
    c.transaction([2, 3], coordinator=1, timeout=3)
    c.run(1.5)
    texts = texts_of(c.plot_svg())
    assert [texts.count(text) for text in ("committed n1:1", "aborted n1:2", "abort n1:2")] == [1, 2, 1]


def test_elections_show_ids_and_epochs() -> None:
    ring, bully = q.Cluster("ring", nodes=5), q.Cluster("bully", nodes=4)
    for c in ring, bully:
        c.elect(1)
        c.run(0.2)
        assert any(row["says"].startswith("leads epoch") for row in c.tell())
    assert sent(ring, "election") == {f"election({node})" for node in range(1, 6)}
    assert (sent(ring, "elected"), sent(bully, "coordinator")) == ({"elected(5)"}, {"coordinator(4)"})


def test_the_notes_of_a_violation_have_the_words_of_the_lanes() -> None:
    c = q.Cluster("bully", nodes=3)
    c.isolate(3)
    for node in 1, 3:
        c.elect(node)
    c.run(0.2)
    c.check()
    notes = " ".join(text for text in texts_of(c.plot_svg()) if re.match(r"\(\d\) at", text))
    assert "epoch" in notes and "term" not in notes


def test_a_promise_shows_the_ballot_of_its_value() -> None:
    c = q.Cluster("paxos", nodes=3, instances=1)
    c.partition([1, 2], [3])
    c.lose(on="send:learn", count=5)
    c.propose("X", node=1)
    c.heal()
    c.partition([1], [2, 3])
    c.propose("Y", node=3)
    assert 'promise 1.n3, accepted 1.n1: "X"' in sent(c, "promise")


def test_a_read_that_waits_is_wider_than_a_quick_write() -> None:
    c = q.Cluster("primary-backup", nodes=3)
    c.client().put("balance", "100")
    c.run(0.1)
    c.crash("primary")
    crashed = c.now
    c.client().get("balance")
    svg = c.plot_svg()
    write, read = map(float, re.findall(r'width="([\d.]+)" height="38" fill-opacity="0"', svg))
    ticks = [float(text.split()[0]) / 1000 for text in texts_of(svg) if re.fullmatch(r"[\d.]+ ms", text)]
    assert read > write and max(ticks) > crashed + 0.1 and round(crashed, 3) in ticks


@pytest.mark.parametrize(("disk", "kept"), [("lost", False), ("kept", True)])
def test_the_grid_has_what_a_crashed_node_recovers(disk: str, kept: bool) -> None:
    c = q.Cluster("raft", nodes=5, seed=7)
    c.crash(leader := c.wait_leader(), disk=disk)
    assert ("the logs at the end" in texts_of(c.plot_svg())) == kept
    c.restart(leader)
    assert len(c.log(leader)) == kept


def test_a_hold_is_named() -> None:
    c = q.Cluster("raft", nodes=3)
    c.wait_leader()
    began = c.now
    c.hold()
    with pytest.raises(q.QuorateError, match=r"a hold keeps.*heal\(\)"):
        c.client().put("a", "1", timeout=1)
    with pytest.raises(AttributeError, match=r"hold\(over=True\)"):
        c.release()
    c.hold(over=True)
    ended = c.now
    c.run(1)
    assert [(row["says"], row["start"], row["end"]) for row in c.faults()] == [("hold", began, ended)]


def test_notebooks_get_pictures_as_images() -> None:
    """A plain picture is SVG alone, which an export keeps. Within HTML, Jupyter keeps only an image."""
    ring, c = q.HashRing(["a", "b"]), q.Cluster("raft", shards=2, nodes=3)
    moves = q.moves(ring, q.HashRing(["a", "b", "c"]))
    c.client().put("k", "v")
    kept = pickle.loads(pickle.dumps(c.trace))
    for value in (
        ring,
        moves,
        kept,
        *(x.svg() for x in (ring, moves, c.trace, kept)),
        c.plot_svg(),
        c.balance().svg,
    ):
        assert value._repr_svg_().startswith("<svg xmlns=") and not getattr(value, "_repr_html_", str)()
    assert type(pickle.loads(pickle.dumps(c.plot_svg()))) is str
    for value in c.trace, c.balance():
        html = value._repr_html_()
        [image] = re.findall(r'<img [^>]*base64,([^"]*)"', html)
        assert "<svg" not in html and base64.b64decode(image).startswith(b"<svg xmlns=")


class Given(q.textbook.Raft):
    def on_start(self) -> None:
        super().on_start()
        if self.how == "format":
            self.term, self.log = 3, [[int(term), "x"] for term in ("113", "1", "1122")[self.id - 1]]
        if self.id == 1:
            self.set_timer("election", 0.01)


@pytest.mark.parametrize(
    ("sync", "disk"), [("0.2ms", None), ("0.2ms", "lost"), ("0.2ms", "wiped"), ("20ms", None)]
)
def test_given_logs_are_shown_before_they_are_durable(sync: str, disk: str | None) -> None:
    c = q.Cluster(Given, nodes=3, sync=sync)
    if disk:
        c.crash(3, disk=disk)
    c.run(0.1)
    for one in c, c.fork():
        texts = texts_of(one.plot_svg())
        start = texts[texts.index("at the start") :]
        assert start[: start.index("index", 2)].count("x") == 3 + 1 + 4


@pytest.mark.slow
def test_a_footnote_has_its_mark_where_a_label_fills_the_bar() -> None:
    class Counts(q.textbook.Raft):
        def may_commit(self, index: int) -> bool:
            return True

    [found] = q.campaign(Counts, seeds=1000, fail_fast=True, save=None).violations[:1]
    c = q.replay(q.shrink(found.run, protocol=Counts), protocol=Counts)
    c.check()
    lanes = json.loads(c._plot_json(None))["lanes"]
    assert sum(text["text"].startswith(("(1) at", "(2) at")) for text in lanes["texts"]) == 2
    assert [mark["shape"] for mark in lanes["marks"]].count("badge") == 2


def test_a_heading_has_no_colour() -> None:
    c = q.Cluster("raft", nodes=3)
    c.client().put("k", "v")
    assert "<th style='text-align:left'>ok</th>" in c.history()._repr_html_()


def test_a_script_leaves_its_cluster_open_and_prints_the_verdict(capsys: pytest.CaptureFixture[str]) -> None:
    c = q.Cluster("raft", nodes=3)
    c.propose("a")
    exec(q.PlaySession(c).script(), names := {})
    assert capsys.readouterr().out.splitlines()[1] == str(c.check()).splitlines()[0]
    assert names["c"].propose("b").index


@pytest.mark.parametrize("protocol", ["bully", "ring"])
def test_the_roles_of_an_election_have_the_words_of_the_status(protocol: str) -> None:
    c = q.Cluster(protocol, nodes=4)
    c.elect(1)
    c.run(0.2)
    assert "follower" in texts_of(c.plot_svg()) and "follower" in str(c.status())
    said = [row["says"] for row in c.tell() if row["kind"] == "role" and row["node"] == 1]
    assert "stands no more" in said and "steps down" not in said


class Forgetful(q.Node):
    """A register that only the node of a write knows."""

    def on_start(self) -> None:
        self.value: str | None = None

    def on_write(self, value: str, ticket: int) -> None:
        self.value = value
        self.reply(ticket)

    def on_read(self, ticket: int) -> None:
        self.reply(ticket, self.value)


def test_a_shrunk_run_draws_a_request_before_its_effects() -> None:
    found = q.campaign(Forgetful, nodes=2, seeds=5, fail_fast=True)
    c = q.replay(q.shrink(found.violations[0].run))
    c.check()
    steps = [texts_of(step) for step in re.findall(r"(?s)<g><title>.*?</g>", c.trace.svg())]
    assert [step[0] for step in steps if any(line.startswith("value = ") for line in step)] == ["write"]
    assert steps.count(["read"]) == 2  # at the client, and at the node
    assert not any("propos" in line for step in steps for line in step)
