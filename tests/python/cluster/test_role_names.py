"""Faults take the roles that a status prints, and say when they cannot act as meant."""

import pytest
import quorate as q


def shown(c, role):
    return [int(line.split()[0][1:]) for line in str(c.status()).splitlines() if line.split()[1:2] == [role]]


@pytest.mark.parametrize(
    ("protocol", "options", "roles"),
    [
        ("primary-backup", {"nodes": 2, "witnesses": 1}, "primary backup witness"),
        ("chain-replication", {"nodes": 4}, "head middle tail"),
        ("2pc", {}, "coordinator participant"),
        ("3pc", {}, "coordinator participant"),
    ],
)
@pytest.mark.parametrize("seed", range(1, 5))
def test_a_printed_role_names_its_node(protocol, options, roles, seed):
    for role in roles.split():
        c = q.Cluster(protocol, seed=seed, **options)
        if "pc" in protocol:
            c.transaction([1, 3], coordinator=2)
        c.run(2)
        meant = shown(c, role)[0]
        c.crash(role)
        assert shown(c, "down") == [meant]


def test_a_plan_takes_the_word_for_the_leader():
    c = q.Cluster("primary-backup", plan=q.Plan().crash("primary", at=2))
    c.run(1.9)
    (meant,) = shown(c, "primary")
    c.run(0.2)
    assert shown(c, "down") == [meant]


def test_a_refused_role_asks_for_a_number():
    with pytest.raises(Exception, match=r"crash\(1\)") as refusal:
        q.Cluster("2pc").crash("coordinator")
    assert "leader" not in str(refusal.value)


def test_a_later_fault_warns_at_the_call():
    with pytest.warns(Warning, match="has no leader"):
        q.Cluster("2pc", seed=7).crash("leader", at=0.0005)


@pytest.mark.parametrize("protocol", ["bully", "ring", "timestamp"])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_the_winner_is_the_leader_before_it_knows(protocol, role):
    for seed in range(1, 9):
        c = q.Cluster(protocol, nodes=4, seed=seed)
        said = str(c.elect(1))
        assert "starts an election" not in str(c.status())
        c.crash(role)
        (hit,) = shown(c, "down")
        assert (f"n{hit} was elected" in said) == (role == "leader")


class Echo(q.Node):
    def on_echo(self, request):
        self.reply(request, echo=request["echo"])


def test_a_link_fault_of_a_workloads_client_is_idle():
    c = q.Cluster(Echo, workload="echo")
    with pytest.warns(Warning, match="clients of its workload"):
        c.loss(1, from_="c1")
    c.run(1)
    assert "loss from c1 did nothing" in str(c.check())


def test_one_node_has_no_partition():
    with pytest.warns(Warning, match="only one node"):
        q.Cluster(Echo, nodes=1, workload="echo", nemesis="partition")
    with pytest.warns(Warning, match="only one node"):
        q.campaign(Echo, seeds=1, nodes=1, workload="echo", nemesis="partition")


class Answers(q.Node):
    def on_request(self, request):
        self.reply(request, request["echo"])


@pytest.mark.filterwarnings("ignore:.*only one node")
@pytest.mark.parametrize(
    ("nodes", "nemesis", "idle"),
    [(1, "partition", True), (2, "kill-leader", True), (2, "partition", False), (1, "none", False)],
)
def test_a_nemesis_without_a_fault_is_a_caveat(nodes, nemesis, idle):
    options = {"nodes": nodes, "workload": "echo", "nemesis": nemesis, "time_limit": 2}
    c = q.Cluster(Answers, **options)
    c.load()
    for result in c.check(), q.campaign(Answers, seeds=2, jobs=1, **options):
        assert result.ok and [one.kind for one in result.caveats] == ["fault-never-happened"] * idle


def test_an_unknown_outcome_says_what_participants_decided():
    c = q.Cluster("3pc")
    c.crash(1, on="receive:vote")
    assert c.transaction([2, 3], coordinator=1).why.endswith("is down; 2 of 2 participants aborted")


def test_a_timeout_counts_lost_messages():
    c = q.Cluster("paxos")
    c.lose(on="send:promise", count=1000)
    with pytest.raises(Exception, match=r"'lose' dropped \d+ messages"):
        c.propose("a")
