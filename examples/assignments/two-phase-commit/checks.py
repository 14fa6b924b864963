"""The public checks of two-phase commit: quorate grade commit.py --checks checks.py"""

file = "commit.py"
nodes = 3
seeds = 10
events = 1  # a run ends with its faults
workload = {"clients": 2, "think": "300ms", "timeout": "1s", "retry_after": "500ms"}
judged_by = "atomic-commit"
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
timeout = 30
run_timeout = 2
points = {"atomicity": 5, "decision-stable": 2, "commit-validity": 2, "all-decide": 4}
points |= {"no-exception": 0.5, "determinism": 0.5}


def all_decide(run):
    """One second after the last fault, each node that has voted yes knows the outcome."""
    for _ in range(20):  # the faults may have aborted every transaction so far
        if run.cluster.check()["commit-validity"].judged:
            break
        run.cluster.propose_later("one more", node=1)
        run.cluster.run(0.1)
    run.cluster.run(1)
    decided = {(one.instance, one.node): one.outcome for one in run.decisions}
    assert 1 in decided.values(), "no transaction has committed"
    yes = [(event["index"], event["node"]) for event in run.events("vote") if event["detail"] == 1]
    committed = [(number, node) for (number, _), how in decided.items() if how == 1 for node in run.states]
    for number, node in (*yes, *committed):
        name = f"n{number >> 48}:{number % 2**48}"
        assert (number, node) in decided, f"n{node} never learns the outcome of transaction {name}"
