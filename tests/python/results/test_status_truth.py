"""A status claims nothing that a crash can take back, and no quorum that a protocol lacks."""

import re

import pytest
import quorate as q

FORMS = ["presumed-nothing", "presumed-abort", "presumed-commit", "participant-initiated"]
COMMITS = [("3pc", {}), *(("2pc", {"form": form}) for form in FORMS)]


def cells(c, node):
    return dict(c.node(node).cells)


def states(c):
    return {node: cells(c, node).get("state") for node in c.nodes}


def after_a_power_cut(c, nodes):
    fork = c.fork()
    fork.crash(nodes, disk="lost", for_=0.01)
    fork.run(2)
    return fork


def steps(c, until):
    for _ in range(200):
        if c.now >= until or not c.step():
            return
        yield


@pytest.mark.slow(but=["3pc-{}-[]"])
@pytest.mark.parametrize("refuse", [[], [3]], ids=str)
@pytest.mark.parametrize(("protocol", "options"), COMMITS, ids=str)
def test_no_crash_takes_back_what_is_shown(protocol, options, refuse):
    """At each step, a node that shows a decision loses its unsynced writes: alone, or with all others."""
    c = q.Cluster(protocol, **options)
    c.transaction_later([1, 2, 3], refuse=refuse)
    shown = set()
    for _ in steps(c, 0.01):
        for node, state in states(c).items():
            shown.add(state)
            assert (c.node(node).committed == 1) == (state == "committed")
            if state not in ("committed", "aborted"):
                continue
            for victims in ([node], list(c.nodes)):
                later = states(after_a_power_cut(c, victims))
                assert later[node] == state and set(later.values()) <= {state, ""}, c.status()
    assert ("aborted" if refuse else "committed") in shown
    assert refuse or "commit not yet durable" in shown


def undurable(**options):
    c = q.Cluster("2pc", **options)
    c.transaction_later([1, 2, 3])
    next(_ for _ in steps(c, 1) if vars(c.node(1)).get("n1:1") == "commit not yet durable")
    return c


def test_a_commit_that_is_not_yet_durable_can_be_taken_back():
    c = undurable()
    assert c.status().summary == "transaction n1:1 is prepared at n2 and n3; commit not yet durable at n1"
    assert states(after_a_power_cut(c, [1])) == {1: "", 2: "aborted", 3: "aborted"}


def test_the_totals_say_what_is_not_yet_durable():
    c = undurable(check=False)
    assert (cells(c, 1)["committed"], cells(c, 1)["of these not yet durable"]) == ("1", "1")
    c.run(0.1)
    assert "durable" not in str(c.status())


def test_a_commit_that_a_bug_sends_too_early_is_not_durable_either():
    c = undurable(bug="commit-before-decision-durable", sync="50ms")
    assert states(c)[1] == "commit not yet durable"
    assert states(after_a_power_cut(c, [1]))[1] == "commit lost from the disk"
    c.run(1)
    assert states(after_a_power_cut(c, [1]))[1] == "committed"


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
@pytest.mark.parametrize("node", [1, 2])
@pytest.mark.parametrize(
    ("disk", "state"), [("wiped", "lost from the disk"), ("damaged", "on a damaged disk")]
)
def test_a_lost_decision_is_called_so(protocol, node, disk, state):
    c = q.Cluster(protocol)
    c.transaction([1, 2, 3])
    c.run(0.1)
    c.crash(node, disk=disk)
    assert f"committed at n{3 - node} and n3; commit {state} at n{node}" in c.status().summary
    c.restart(node)
    c.run(0.1)
    assert f"commit {state} at n{node}" in c.status().summary and states(c)[node] != "committed"


def test_a_lost_vote_is_called_so():
    c = q.Cluster("2pc")
    c.crash(1, on="receive:vote", nth=2)
    c.transaction([2, 3], coordinator=1, timeout=0.1)
    c.crash(2, disk="wiped", for_=0.01)
    c.run(0.02)
    assert states(c)[2] == "vote lost from the disk"


@pytest.mark.slow(but=["paxos"])
@pytest.mark.parametrize("protocol", ["paxos", "benor", "floodset"])
def test_no_crash_takes_back_a_chosen_value(protocol):
    """FloodSet writes nothing, so it tolerates only the crash of some nodes."""
    c = q.Cluster(protocol, instances=1)
    for node in c.nodes:
        c.propose_later(f"v{node}", node=node)
    tried = 0
    for _ in steps(c, 0.05):
        summary = c.status().summary
        if "has chosen" not in summary:
            continue
        tried += 1
        for victims in ([[1], [2], [3]] if protocol == "floodset" else [[1, 2, 3]]):
            answer = after_a_power_cut(c, victims).propose("other", node=victims[-1]).answer.decode()
            assert summary == f'instance 1 has chosen "{answer}"'
    assert tried


@pytest.mark.parametrize("protocol", [row["name"] for row in q.protocols()])
def test_each_column_can_be_read(protocol):
    c = q.Cluster(protocol)
    c.run(0.3)
    for column, text in cells(c, 2).items():
        if hasattr(c.node(2), column):
            continue
        with pytest.raises(AttributeError, match=r"c\.node\(2\)") as error:
            getattr(c.node(2), column)
        assert eval(re.search(r"dict\(.*?\]", str(error.value))[0], {"c": c}) == text


@pytest.mark.parametrize(
    ("crashes", "reason"),
    [
        (None, "2 of 5 nodes are up and reach each other"),
        ("n-1", "2 of 5 nodes are up and reach each other"),
        ("(n-1)/2", "2 of 5 nodes are up, 3 are needed"),
    ],
)
def test_a_custom_protocol_has_only_the_quorum_that_it_declares(crashes, reason):
    class Gossip(q.Node):
        fault_model = {"crashes": crashes} if crashes else {}

        def on_message(self, sender, message):
            pass

    c = q.Cluster(Gossip, nodes=5)
    c.crash([3, 4, 5])
    assert (c.status().reason, c.status().ready) == (reason, False)


def test_nodes_that_never_elect_are_not_told_to():
    c = q.Cluster("null")
    assert (c.status().headline, c.status().ready) == ("3 of 3 nodes are up and reach each other", False)
    c.crash([2, 3])
    assert c.status().headline == "1 of 3 nodes are up"


@pytest.mark.parametrize(("protocol", "option"), [("2pc", "vote_timeout"), ("3pc", "phase_timeout")])
@pytest.mark.parametrize("fault", ["isolate(3)", 'crash(3, on="receive:prepare")'])
def test_the_way_to_an_abort_works_and_names_the_timeout(protocol, option, fault):
    c = q.Cluster(protocol, **{option: "80ms"})
    c.crash(3)
    with pytest.raises(q.NodeDownError, match=r'abort.*isolate it or crash it with on="receive:prepare"'):
        c.transaction([2, 3], coordinator=1)
    c.restart(3)
    eval(f"c.{fault}", {"c": c})
    result = c.transaction([2, 3], coordinator=1)
    assert result.outcome == "abort" and result.why.endswith(f"in time ({option}=80ms)")


def test_the_status_names_all_leaders_of_a_custom_protocol():
    class Everyone(q.Node):
        def on_start(self):
            self.become("leader")

    with q.Cluster(Everyone, nodes=3) as c:
        c.run(1)
        assert c.status().summary == "n1, n2 and n3 each act as the leader"
        c.crash([1, 2])
        assert c.status().summary == "n3 leads"
