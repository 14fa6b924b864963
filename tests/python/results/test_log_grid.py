"""The grid of logs below the lanes of a plot."""

import json
import random
from contextlib import suppress

import pytest
import quorate as q

STORES = ["raft", "multi-paxos", "primary-backup", "chain-replication"]


def grid(c):
    """The texts of the grids; none if the plot has no grid."""
    texts = json.loads(c._plot_json(None))["lanes"]["texts"]
    top = [text["y"] for text in texts if text["text"].startswith("the logs at the end")]
    return [text for text in texts if top and text["y"] >= top[0]]


def last_logs(c):
    """By node, the texts in its row of the last grid."""
    texts, rows = grid(c), {}
    for i, text in enumerate(texts):
        if text["size"] == 13 and text["text"][1:].isdigit():
            row = [t["text"] for t in texts[i + 1 :] if abs(t["y"] - text["y"]) < 10 and t["x"] > text["x"]]
            rows[int(text["text"][1:])] = row
    return rows


def overwritten(protocol="raft"):
    c = q.Cluster(protocol)
    c.propose("a")
    c.isolate(old := c.leader)
    c.propose_later("lost", node=old)
    c.propose("b", node=c.wait_leader(other_than=old))
    c.heal()
    c.run(1)
    return c


def test_an_overwritten_entry_has_a_grid_for_each_term():
    shown = [text["text"] for text in grid(overwritten())]
    assert [shown.count(value) for value in ("a", "lost", "b")] == [6, 1, 3]
    assert [text for text in shown if " leads " in text] == ["n1 leads term 1", "n2 leads term 2"]
    assert {"term 1's entry at index 3 is", "on 1 of 3 nodes", "gone from every log"} <= set(shown)


def test_only_a_committed_entry_has_a_thick_frame():
    bars = json.loads(overwritten()._plot_json(None))["lanes"]["bars"]
    insides = [bar["width"] for bar in bars if bar["height"] in (27, 30)]
    assert (insides.count(35), insides.count(38)) == (2 * 3 + 4 * 3, 1)


@pytest.mark.parametrize("protocol", STORES)
def test_equal_logs_and_a_mere_election_have_no_grid(protocol):
    with q.Cluster(protocol, nodes=4) as c:
        c.wait_leader()
        assert not grid(c)
        c.propose("a")
        c.run(0.5)
        assert not grid(c)


def test_a_run_with_clients_has_no_grid():
    with q.Cluster() as c:
        c.crash(3)
        c.client().put("x", "a")
        assert not grid(c)


def test_a_checkpoint_replaces_its_entries():
    with q.Cluster(snapshot_keep=0) as c:
        c.propose_many(range(4))
        c.checkpoint()
        c.propose("<e>")
        c.run(0.1)
        assert all(row[-3:] == ["1", "<e>", "checkpoint up to 5"] for row in last_logs(c).values())
        assert "<e>" not in c.plot_svg() and len(last_logs(c)) == 3


@pytest.mark.parametrize("keep", [2, 1024])
def test_entries_that_a_log_keeps_behind_its_checkpoint_are_drawn(keep):
    with q.Cluster(snapshot_keep=keep, seed=7) as c:
        c.propose_many(list("abcdef"))
        c.run(0.1)
        c.checkpoint()
        c.crash(c.leader % 3 + 1)
        c.propose("g")
        c.run(0.1)
        kept = [entry["value"] for entry in c.log(c.leader) if entry["kind"] == "value"]
        assert "f" in kept and ("a" in kept) == (keep > 2)
        assert sorted(word for word in last_logs(c)[c.leader] if word in list("abcdefg")) == kept


@pytest.mark.slow(but=["0-raft"])
@pytest.mark.parametrize("protocol", STORES)
@pytest.mark.parametrize("seed", range(12))
def test_the_last_grid_has_the_logs_of_the_nodes(protocol, seed):
    dice = random.Random(seed)
    with q.Cluster(protocol, nodes=5, seed=seed) as c:
        for value in "abcde":
            with suppress(q.QuorateError):
                dice.choice([c.crash, c.isolate, c.isolate])(c.wait_leader(), for_=dice.uniform(0.1, 0.9))
                c.propose_later(value, node=c.leader)
            c.run(dice.uniform(0.2, 0.6))
        c.crash(next(node for node in c.nodes if node != c.leader and c.node(node).up))
        with suppress(q.QuorateError):
            c.propose("f")
        rows = last_logs(c)
        assert rows or protocol != "raft"
        for node in (node for node in rows if c.node(node).up):
            terms = [int(text) for text in rows[node] if text.isdigit()][::-1]
            assert len(terms) == c.node(node).last
            log = c.log(node)
            assert terms[: len(log)] == [row["term"] for row in log] or protocol == "multi-paxos"
            values = [row["says"] for row in log if row["says"] in tuple("abcdef")]
            assert [text for text in rows[node] if text in tuple("abcdef")][::-1][
                : len(values)
            ] == values or (
                protocol == "multi-paxos"  # a new ballot's entry has no proposal
            )
