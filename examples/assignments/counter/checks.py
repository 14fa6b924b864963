"""The public checks of the counter: quorate grade counter.py --checks checks.py"""

file = "counter.py"
nodes = 3
seeds = 10
events = 1  # a run ends with its faults
workload = {"clients": 3, "think": "300ms"}
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
forbidden += ["durable"]  # persisting is part of the task
timeout = 30
run_timeout = 2
points = {"same-total": 3, "nothing-lost": 3, "nothing-invented": 2, "no-exception": 0.5, "determinism": 0.5}


def totals(run):
    return {f"n{node}": state["total"] for node, state in run.states.items()}


def settled(run):
    """One second after the faults: the totals, and how many requests were answered and were received."""
    if not hasattr(run, "settled"):
        run.cluster.run(1)
        answered = sum(event["detail"] == 0 for event in run.events("return"))
        run.settled = totals(run), answered, len(run.events("propose"))
    return run.settled


def counts(run):
    """Totals that ignore the requests prove nothing. One more request must raise them all.
    Its messages arrive twice.
    """
    before, _, asked = settled(run)
    most = max(before.values())
    assert most <= 10 * asked, f"a total of {most} is no count of {asked} requests"
    if not hasattr(run, "after"):
        run.cluster.duplicate(1)
        run.cluster.propose_later("one more", node=1)
        for _ in range(30):
            run.cluster.run(0.1)
            run.after = totals(run)
            if all(total > before[node] for node, total in run.after.items()):
                break
    for node, total in run.after.items():
        assert total > before[node], f"after one more request at n1, the total of {node} is still {total}"


def same_total(run):
    """One second after the last fault, all nodes know the same total."""
    known, _, _ = settled(run)
    assert len(set(known.values())) == 1, f"the nodes know different totals: {known}"
    counts(run)


def nothing_lost(run):
    """Every node counts every request that was answered."""
    known, answered, _ = settled(run)
    for node, total in known.items():
        assert total >= answered, f"{answered} requests were answered, but the total of {node} is {total}"
    counts(run)


def nothing_invented(run):
    """No request is counted twice."""
    known, _, asked = settled(run)
    _at_most(known, asked)
    counts(run)
    _at_most(run.after, asked + 1)


def _at_most(known, asked):
    for node, total in known.items():
        assert total <= asked, f"the nodes received {asked} requests, but the total of {node} is {total}"
