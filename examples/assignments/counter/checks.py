"""The public checks of the counter: quorate grade counter.py --checks checks.py"""

file = "counter.py"
nodes = 3
seeds = 10
events = 1  # a run ends with its faults
workload = {"clients": 3, "think": "300ms"}
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
timeout = 30
run_timeout = 2
points = {"same-total": 3, "nothing-lost": 3, "nothing-invented": 2, "no-exception": 0.5, "determinism": 0.5}


def totals(run):
    """The total of each node, one second after the faults."""
    if not hasattr(run, "totals"):
        run.cluster.run(1)
        run.totals = {f"n{node}": state["total"] for node, state in run.states.items()}
    return run.totals


def same_total(run):
    """One second after the last fault, all nodes know the same total."""
    assert len(set(totals(run).values())) == 1, f"the nodes know different totals: {totals(run)}"
    assert max(totals(run).values()) > 0, "no node has counted anything"


def nothing_lost(run):
    """Every node counts every request that was answered."""
    answered = sum(event["detail"] == 0 for event in run.events("return"))
    for node, total in totals(run).items():
        assert total >= answered, f"{answered} requests were answered, but the total of {node} is {total}"


def nothing_invented(run):
    """No request is counted twice."""
    asked = len(run.events("propose"))
    for node, total in totals(run).items():
        assert total <= asked, f"the nodes received {asked} requests, but the total of {node} is {total}"
    assert max(totals(run).values()) > 0, "no node has counted anything"
