"""The public checks of two-phase commit: quorate grade commit.py --checks checks.py"""

import quorate as q

file = "commit.py"
nodes = 3
seeds = 10
events = 1  # a run ends with its faults
workload = {"clients": 2, "think": "300ms", "timeout": "1s", "retry_after": "500ms"}
judged_by = "atomic-commit"
forbidden = ["time", "random", "datetime", "os", "socket", "threading", "quorate.museum", "quorate.textbook"]
forbidden += ["durable"]  # persisting is part of the task
timeout = 30
run_timeout = 2
points = {"atomicity": 4, "decision-stable": 2, "commit-validity": 2, "all-decide": 3}
points |= {"answers-are-true": 1, "votes-are-willing": 1, "no-exception": 0.5, "determinism": 0.5}


def _name(transaction):
    return f"n{transaction >> 48}:{transaction % 2**48}"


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
        assert (number, node) in decided, f"n{node} never learns the outcome of transaction {_name(number)}"


def answers_are_true(run):
    """The coordinator answers the client with the outcome of the transaction, once it is decided."""
    run.cluster.run(0.5)
    answers = [one["result"] for one in run.cluster.history().operations if one["outcome"] == "ok"]
    for answer in answers:
        assert answer in ("commit", "abort"), f'a client was told {answer!r}, not "commit" or "abort"'
    committed = {one.instance for one in run.decisions if one.outcome == 1}
    others = {one.instance for one in (*run.entered, *run.decisions)} - committed
    for outcome, transactions in (("commit", committed), ("abort", others)):
        told, ended = answers.count(outcome), len(transactions)
        assert told <= ended, f'clients were told "{outcome}" {told} times, but {ended} transactions ended so'


def votes_are_willing(run):
    """A node that is not willing votes no, and then the transaction aborts."""
    yes = [(event["index"], event["node"]) for event in run.events("vote") if event["detail"] == 1]
    commits = [
        (one.instance, node) for one in run.decisions if one.outcome == 1 for node in run.cluster.nodes
    ]
    for pairs, wrong in ((yes, "it has voted yes"), (commits, "the transaction has committed")):
        for number, node in pairs:
            willing = q.Node.hash([number, node]) % 10 != 0
            assert willing, f"n{node} is not willing to do transaction {_name(number)}, but {wrong}"
