"""Status, outcomes, loads, logs, comparisons and plots speak in each protocol's own terms."""

import re

import pytest
import quorate as q
from abilities import SERVE_USERS
from live_support import by_hand, eventually

CONSENSUS = ["paxos", "benor", "floodset"]


class Echo(q.Node):
    def on_propose(self, value, ticket):
        self.reply(ticket)


@pytest.mark.parametrize("protocol", [*SERVE_USERS, Echo])
def test_a_plain_load_runs_and_only_raft_has_terms(protocol):
    with q.Cluster(protocol, nodes=4) as c:
        assert "1..0" not in str(c.status())
        assert c.load(clients=1, operations=5).ok == 5
        c.crash(2)
        assert str(c.status()).splitlines()[3].split() == ["n2", "down"]
        assert ("term" in f"{c.status()} {c.node(1)} {c.leaders()}") == (protocol == "raft")


def test_a_class_answers_and_commits_nothing():
    assert str(q.Cluster(Echo).propose("a")).startswith("n1 answered after ")


@pytest.mark.parametrize("protocol", CONSENSUS)
def test_chosen_agrees_with_the_log(protocol):
    with q.Cluster(protocol) as c:
        report = c.load(clients=4, operations=40)
        c.run(1)
        assert report.chosen == len(c.log(1)) < report.ok
        assert f"40 ok ({report.chosen} chosen, " in str(report)
        rivals = {f"v{node}": c.propose_later(f"v{node}", node=node) for node in c.nodes}
        c.run(1)
        for value, rival in rivals.items():
            won = value == c.log(1)[-1]["value"]
            assert rival.result().chosen == won == ("not chosen" not in str(rival.result()))
        assert str(c.log(1)).startswith("instance  ")


@pytest.mark.parametrize("value", [b"", b"\0\xff\x1b[2J" * 50, "é" * 500, "%s%n"], ids=range(4))
def test_any_value_is_shown_briefly(value):
    with q.Cluster("paxos") as c:
        for text in (str(c.propose(value)), c.status().summary):
            assert "chosen" in text and text.isprintable() and len(text) < 160


@pytest.mark.filterwarnings("ignore:.*ignores the value")
@pytest.mark.parametrize("protocol", [*CONSENSUS, "2pc", "3pc", "bully", "ring", "timestamp"])
def test_a_majority_is_demanded_only_if_a_minority_gets_no_answer(protocol):
    with q.Cluster(protocol, nodes=4) as c:
        c.crash([3, 4])
        status, pending = c.status(), c.propose_later("a")
        c.run(2)
        assert status.ready == pending.done == ("needed" not in status.headline)


def test_a_leader_without_a_quorum_says_so():
    with q.Cluster("raft", nodes=3) as c:
        leader = c.wait_leader()
        c.crash([node for node in c.nodes if node != leader])
        assert c.status().summary == f"n{leader} leads; 1 of 3 nodes are up, 2 are needed"


def test_a_blocked_transaction_is_shown_until_it_ends():
    with q.Cluster("2pc", nodes=4) as c:
        c.crash(1, on="receive:commit_vote")
        c.transaction([2, 3], coordinator=1, timeout=1)
        assert c.transaction([3, 4]).committed
        assert c.status().summary.startswith("transaction n1:1 is blocked at n2 and n3")
        c.restart(1)
        c.run(1)
        assert c.status().summary == "transaction n3:1 is committed at n3 and n4"


def test_a_ring_says_that_it_counts_more_than_its_paper():
    with q.Cluster("ring", nodes=4, arrangement="descending") as c:
        for node in c.nodes:
            c.elect_later(node)
        c.run(1)
        assert c.measures()["messages"] == 2 * (4 * 5 // 2 + 4)
        assert "include an acknowledgement of each message" in str(c.status())
    table = q.compare(["ring", "bully"], operations=4)
    assert "ring: the counts include an acknowledgement" in str(table) and "bully:" not in str(table)
    assert not table["ring"]["notes"]


@pytest.mark.parametrize("timeout", ["20ms", "200ms"])
def test_a_bully_election_costs_what_the_formula_says(timeout):
    cost = q.compare(["bully"], nodes=8, operations=4, reply_timeout=timeout)["bully"]["proposal"]
    assert (cost["messages"], cost["delays"]) == (8**2 - 1, 2)


def test_rounds_of_the_clock_are_no_message_delays():
    found = q.compare(["floodset"], operations=4, faults=2, bound="50ms")["floodset"]
    latency = q.Cluster("floodset", nodes=5, faults=2, bound="50ms").propose("a").latency
    assert (found["proposal"]["delays"], found["timeout_wait"]) == (0, pytest.approx(latency))


def test_a_plot_counts_each_proposal_once():
    with q.Cluster("raft") as c:
        c.propose_many(range(1100))  # more than the cluster keeps tickets for
        c.client().put("k", "v")
        c.propose_later("not asked for")
        c.run(0.1)
        c.propose_later("under way")
        for one in (c, c.fork()):
            assert "1103 operations (1102 ok, 1 pending)" in one.plot_svg()
    with q.Cluster("2pc") as c:
        c.transaction([1, 2], refuse=[2])
        assert "(0 ok, 1 aborted)" in c.plot_svg()


def shows_blue(c):
    assert c.propose("blue").chosen
    assert eventually(lambda: all(dict(n.cells).get("learned") == '"blue"' for n in c.status().nodes))
    assert re.match(r'instance \d+ has chosen "blue"', c.status().summary)


@pytest.mark.slow(but=["inproc"])
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live_nodes_show_their_columns(transport):
    with q.Cluster("paxos", runtime="live", transport=transport, timeout=60) as c:
        shows_blue(c)


@pytest.mark.slow
def test_nodes_by_hand_show_their_columns(paxos_by_hand):
    with paxos_by_hand.connect() as remote:
        shows_blue(remote)


@pytest.fixture
def paxos_by_hand(tmp_path):
    yield from by_hand(tmp_path, ('protocol = "paxos"',))


def test_messages_are_printed_and_aimed_at_by_plain_names():
    found = q.campaign("raft", seeds=1, events=200, jobs=1)
    assert "muster" in found.unreached["messages"] and "log survey" in found.unreached_names
    assert "muster" not in str(found)
    for name in [*found.unreached_names, *found.unreached["messages"]]:
        q.Cluster("raft").lose(on=f"send:{name}")


def test_the_status_names_a_link_that_is_cut():
    with q.Cluster("versions", nodes=3) as c:
        c.cut((2, 1), one_way=True)
        assert "3 of 3 nodes are up, but n2 does not reach n1" in c.status().summary
        c.heal()
        assert "reach each other" in c.status().summary
        c.partition([[1, 2, c.client()], [3]])
        assert "n1 n2 c1 | n3" in str(c.faults())
