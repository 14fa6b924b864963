"""The public checks of Raft: quorate grade raft.py --checks checks.py"""

import quorate as q

file = "raft.py"
seeds = 10
events = 1  # a run ends with its faults
workload = {"clients": 2, "think": "150ms", "value_size": 8}
judged_by = "consensus raft"
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
timeout = 30
run_timeout = 3
points = {"election-safety": 4, "agreement": 7, "validity": 1, "integrity": 1, "progress": 3}
points |= {"answers-are-committed": 2, "logs-converge": 3, "leader-crashes": 2}
points |= {"no-exception": 0.5, "determinism": 0.5, "*": 0}


def leader_among(cluster, nodes, after=0):
    """Runs until one of these nodes leads a term after that one, and returns its status."""
    for _ in range(1000):
        found = [n for n in cluster.status().nodes if n.up and n.role == "leader" and n.node in nodes]
        if found := [n for n in found if n.term > after]:
            return max(found, key=lambda n: n.term)
        cluster.run(0.004)
    raise AssertionError(f"no node of {nodes} was elected within 4 s, although they reach each other")


def commit(cluster, nodes, value):
    """Proposes the value to the leader among these nodes until it is committed."""
    for _ in range(10):
        try:
            cluster.propose(value, leader_among(cluster, nodes).node, timeout=0.3)
        except q.OperatingError:
            cluster.run(0.1)
        else:
            assert cluster.check()["agreement"].judged, (
                f"{value!r} was answered, but no node has committed it"
            )
            return
    raise AssertionError(f"{value!r} was not committed, although {nodes} reach each other")


def answers_are_committed(run):
    """The leader answers a client only when the entry is committed."""
    answered = sum(event["detail"] == 0 for event in run.events("return"))
    committed = len({event["value"] for event in run.events("decide")})
    assert committed >= answered, f"{answered} requests were answered, but {committed} values were committed"


def logs_converge(run):
    """After the faults, every node learns every committed entry."""
    run.cluster.run(0.3)
    commit(run.cluster, run.cluster.nodes, "last")
    run.cluster.run(0.3)
    known = {(event["node"], event["index"]) for event in run.events("decide")}
    for index in sorted({index for _, index in known}):
        for node in run.cluster.nodes:
            assert (node, index) in known, f"n{node} never commits entry {index}, which other nodes have"


@q.scenario(nodes=3, seeds=2)
def leader_crashes(cluster):
    """The leader commits a value and crashes. The other nodes elect a new leader, and go on."""
    commit(cluster, cluster.nodes, "x")
    first = leader_among(cluster, cluster.nodes).node
    cluster.crash(first)
    commit(cluster, [node for node in cluster.nodes if node != first], "y")
