"""Under `python -O`, a property that has lost its assertions does not pass."""

import json
import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

SCRIPT = """
import json, statistics
import quorate as q

def demand(holds):
    assert holds

def asserts(nodes):
    assert len(nodes) < 0

def by_helper(nodes):
    demand(len(nodes) < 0)
    return True

def by_method(nodes):
    return all(node.is_sound() for node in nodes.values())

def majority(count):
    assert count > 0
    return count // 2 + 1

def id(cluster):
    assert cluster.now >= 0

def returns(nodes):
    return statistics.mean(node.id for node in nodes.values()) * majority(len(nodes)) > 0

def flags(nodes):
    if majority(len(nodes)) < 0:
        return False
    return True

def tells(nodes):
    if majority(len(nodes)) < 0:
        return "no majority"

def raises(nodes):
    if majority(len(nodes)) < 0:
        raise AssertionError("no majority")

def updates(nodes):
    seen = set()
    seen.update(nodes)
    return 0 not in seen

def of_run(run):
    assert run.seed < 0

class Lock(q.Node):
    judged_by = ""

    def is_sound(self):
        assert self.id < 0
        return True

    def update(self, ticket):
        assert ticket

    def on_propose(self, value, ticket):
        assert ticket
        self.reply(ticket)

def checked(**given):
    with q.Cluster(Lock, **given) as c:
        c.propose("a")
        return c.check()

claims = {"invariants": [asserts, by_helper, by_method, returns]}
results = [
    checked(**claims),
    q.campaign(Lock, 2, events=100, **claims),
    q.campaign(Lock, 2, events=100, jobs=2, **claims),
    q.explore(Lock, nodes=2, proposals=["a"], **claims),
    q.campaign("raft", 2, events=100, properties=[of_run]),
    q.campaign(Lock, 2, events=100, invariants=[returns, flags, tells, raises, updates]),
]
print(json.dumps([[one.text.splitlines()[0] for one in result.caveats] for result in results]))
"""


def skipped(*names):
    return [f"the assertions of {name} were skipped" for name in names]


def test_each_kind_of_check_names_the_functions_that_have_lost_assertions(tmp_path):
    (tmp_path / "lock.py").write_text(SCRIPT)
    done = subprocess.run(
        [sys.executable, "-B", "-O", "lock.py"], cwd=tmp_path, capture_output=True, text=True
    )
    assert not done.stderr
    assert json.loads(done.stdout) == [
        *[skipped("asserts", "by-helper", "by-method")] * 4,
        skipped("of-run"),
        [],
    ]
