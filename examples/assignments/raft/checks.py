"""The public checks of Raft: quorate grade raft.py --checks checks.py"""

import quorate as q

file = "raft.py"
seeds = 30
events = 1  # a run ends with its faults
workload = {"operations": 100, "value_size": 8}  # short logs; each seed draws its clients
judged_by = "consensus raft"
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
forbidden += ["durable"]  # persisting is part of the task
timeout = 120
run_timeout = 3
points = {"election-safety": 4, "agreement": 7, "validity": 1, "integrity": 1, "progress": 3}
points |= {"answers-are-committed": 2, "logs-converge": 3, "leader-crashes": 2}
points |= {"no-exception": 0.5, "determinism": 0.5, "*": 0}
PATIENCE = 10  # seconds for an election, for a commit, or for all nodes to learn it


def leader_among(cluster, nodes, after=0):
    """Runs until one of these nodes leads a term after that one, and returns its status."""
    deadline = cluster.now + PATIENCE
    while cluster.now < deadline:
        found = [n for n in cluster.status().nodes if n.up and n.role == "leader" and n.node in nodes]
        if found := [n for n in found if n.term > after]:
            return max(found, key=lambda n: n.term)
        cluster.run(0.004)
    raise AssertionError(
        f"no node of {nodes} was elected within {PATIENCE} s, although they reach each other"
    )


def commit(cluster, nodes, value):
    """Proposes the value to the leader among these nodes until it is committed."""
    deadline = cluster.now + PATIENCE
    while cluster.now < deadline:
        try:
            cluster.propose(value, leader_among(cluster, nodes).node, timeout=1)
        except q.OperatingError:
            cluster.run(0.1)
        else:
            assert cluster.check()["agreement"].judged, (
                f"{value!r} was answered, but no node has committed it"
            )
            return
    raise AssertionError(
        f"{value!r} was not committed within {PATIENCE} s, although {nodes} reach each other"
    )


def answers_are_committed(run):
    """The leader answers a client only when the entry is committed."""
    answered = sum(event["detail"] == 0 for event in run.events("return"))
    committed = len({event["value"] for event in run.events("decide")})
    assert committed >= answered, f"{answered} requests were answered, but {committed} values were committed"


def committed_by_node(cluster):
    """The indexes that each node has committed."""
    trace, known = cluster.trace, {node: set() for node in cluster.nodes}
    decide = next(number for number, name in trace.kinds.items() if name == "decide")
    for kind, node, index in zip(*map(trace.column, ("kind", "node", "index")), strict=True):
        if kind == decide:
            known[node].add(index)
    return known


def logs_converge(run):
    """After the faults, every node learns every committed entry."""
    cluster = run.cluster
    commit(cluster, cluster.nodes, "last")
    wanted, deadline = set(), cluster.now + PATIENCE
    while cluster.now < deadline:
        cluster.run(0.1)
        known = committed_by_node(cluster)
        wanted = wanted or set().union(*known.values())
        missing = [(index, node) for node, own in known.items() for index in wanted - own]
        if not missing:
            return
    index, node = min(missing)
    raise AssertionError(
        f"after {PATIENCE} s, n{node} has not committed entry {index}, which other nodes have"
    )


@q.scenario(nodes=3, seeds=2)
def leader_crashes(cluster):
    """The leader commits a value and crashes. The other nodes elect a new leader, and go on."""
    commit(cluster, cluster.nodes, "x")
    first = leader_among(cluster, cluster.nodes).node
    cluster.crash(first)
    commit(cluster, [node for node in cluster.nodes if node != first], "y")
