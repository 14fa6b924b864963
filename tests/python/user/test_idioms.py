"""Idioms by tools. Each cell behaves as the plain run does, or is in REFUSED and names the attribute."""

import itertools
import json
import warnings
from pathlib import Path

import idioms
import pytest
import quorate as q
from hand_ins import SMALL, write
from idioms import IDIOMS, Machine, Node, plain_run
from quorate._user.protocols.requests import model_step

REFUSED = {("generator", tool) for tool in ("fork", "fingerprint", "search", "snapshot")}
COMMANDS = ["a", "b", "b", "a", "c"]


def holding(base, names):
    return type("Holding", (base,), {"names": tuple(names), "__module__": __name__})


def answers(cluster, commands):
    return [cluster.propose(command, node=1).answer.decode() for command in commands]


def cluster(names, kind=None, **options):
    with q.Cluster(kind or holding(Node, names), nodes=1, **options) as c:
        assert answers(c, COMMANDS) == plain_run(names, COMMANDS)
        assert not c.check().violations and not c.tracebacks


def fork(names):
    expected = plain_run(names, COMMANDS)
    with q.Cluster(holding(Node, names), nodes=1) as c:
        answers(c, COMMANDS[:1])
        with c.fork() as f, c.fork() as before:
            assert answers(f, COMMANDS[1:]) == answers(c, COMMANDS[1:]) == expected[1:]
            c.rollback(before)
            assert answers(c, COMMANDS[1:]) == expected[1:]


def fingerprint(names):
    class Silent(holding(Node, names)):
        def on_propose(self, value, ticket):
            self.execute(value)
            self.reply(ticket)

    found = []
    for command in "aab":
        with q.Cluster(Silent, nodes=1) as c:
            c.propose(command, node=1)
            found.append(c.fingerprint)
    assert found[0] == found[1] != found[2]


def search(names):
    """It reaches the answers of every order, although a node does not remember the order."""

    class Answers(holding(Node, names)):
        def on_propose(self, value, ticket):
            self.state = self.execute(value)
            self.reply(ticket)

    seen = set()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        result = q.explore(
            Answers, nodes=1, proposals=list("abc"), invariants=[lambda n: seen.add(n[1].state) or True]
        )
    orders = itertools.permutations("abc")
    assert result.complete and seen == {None, *(one for order in orders for one in plain_run(names, order))}


CHECKED = """import idioms
STEPS = []  # for debugging; a mark then runs private copies of the class
class Checked(idioms.Node):
    def on_start(self):
        super().on_start()
        self.commands = []
    def on_propose(self, value, ticket):
        %s
        self.commands.append("ab"[self.random.randrange(2)])
        assert self.execute(self.commands[-1]) == idioms.plain_run(self.names, self.commands)[-1]
        self.reply(ticket)
"""


def campaign(names, folder):
    found = {}
    exec(CHECKED % "", found)
    kind, spec = holding(found["Checked"], names), {"events": 1, "workload": {"clients": 1, "think": "500ms"}}
    alone, spread = (q.campaign(kind, 2, jobs=jobs, **spec) for jobs in (1, 2))
    assert alone.ok and spread.ok and alone.hash == spread.hash


def marking(names, folder):
    files = {"in/checked.py": CHECKED % "STEPS.append(1)", "in/idioms.py": Path(idioms.__file__).read_text()}
    hand_in, _, exam = write(folder, {**files, "exam.py": SMALL + "seeds = 1\npoints = {'no-sharing': 1}"})
    (grade,) = q.mark([hand_in], exam, jobs=1)
    assert grade.ok and grade["no-sharing"].points == 1, str(grade)


def live(names, folder):
    try:
        q.Cluster("raft", runtime="live").close()
    except q.UnsupportedError as error:  # a build without the live runtime
        pytest.skip(str(error))
    cluster(names, Node, runtime="live", transport="ipc")


def snapshot(names):
    """A restarted node goes on from a snapshot, with a shortened log."""
    with q.Cluster("raft", nodes=1, machine=holding(Machine, names), snapshot_threshold=1) as c:
        found = []
        for command in COMMANDS:
            c.wait_leader()
            found.append(c.propose(command).answer.decode())
            c.run(1)
            c.crash(1)
            c.restart(1)
        assert found == plain_run(names, COMMANDS)
        assert c.node(1).snapshot == c.node(1).last


@pytest.mark.parametrize("names", [[name] for name in IDIOMS if name != "generator"])
def test_an_idiom_in_a_model(names):
    """A checker keeps a model as bytes between its operations."""
    kind = type("Model", (idioms.Holder, list), {"names": names, "__init__": idioms.Holder.begin})
    state, found = b"", []
    for command in COMMANDS:
        call = json.dumps({"type": "execute", "command": command})
        answer, _, state = model_step(kind, state, call).partition(b"\n")
        found.append(json.loads(answer))
    assert found == plain_run(names, COMMANDS)


EACH = (cluster, fork, fingerprint, search, snapshot)
TOGETHER = (campaign, marking, live)  # they start processes, so one run holds all idioms
pytestmark = pytest.mark.filterwarnings("error:.*nodes share")


@pytest.mark.slow
@pytest.mark.usefixtures("recording")
@pytest.mark.parametrize("tool", EACH)
@pytest.mark.parametrize("name", IDIOMS)
def test_an_idiom(name, tool):
    if (name, tool.__name__) in REFUSED:
        with pytest.raises(q.QuorateError, match=rf"self\.my_{name}\b"):
            tool([name])
    else:
        tool([name])


@pytest.mark.slow
@pytest.mark.parametrize("tool", TOGETHER)
def test_all_idioms_at_once(tool, tmp_path):
    tool(list(IDIOMS), tmp_path)


def test_nine_in_ten_cells_work():
    assert len(REFUSED) * 10 <= len(IDIOMS) * len(EACH + TOGETHER)


def test_each_idiom_remembers():
    """Or a tool could lose it unnoticed."""
    early, late = (json.loads(plain_run(IDIOMS, commands)[-1]) for commands in ("a", "aa"))
    other = json.loads(plain_run(IDIOMS, "ba")[-1])
    assert [name for name in IDIOMS if early[name] == late[name] == other[name]] == []
