"""Protocols of one's own: registers with typed operations, Byzantine nodes, and a thousand nodes."""

import json
import math
import pickle
import statistics

import pytest
import quorate as q
from checkout import ROOT
from live_support import PatientCluster
from quorate._user.hosting.locate import loaded
from quorate._user.protocols.byzantine import mixed
from verdict_support import finds_nothing

EXAMPLES = ROOT / "examples"
abd, bracha, gossip = (loaded(str(EXAMPLES / f"{name}.py")) for name in ("register", "bracha", "push_gossip"))

# ---- operations ----


class Central(q.Node):
    """Node 1 has the register, and counts the writes that it executes."""

    def on_start(self):
        self.state = self.stored or {"value": None, "written": []}

    def on_read(self, ticket):
        self.reply(ticket, self.state["value"]) if self.id == 1 else self.refuse(ticket, leader=1)

    def on_write(self, value, ticket):
        self.on_cas(self.state["value"], value, ticket)

    def on_cas(self, expected, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, leader=1)
        same = expected == self.state["value"]
        if same:
            self.state = {"value": value, "written": [*self.state["written"], value]}
            self.persist(self.state)
        self.reply(ticket, same)


def test_a_client_reads_writes_and_swaps():
    with q.Cluster(Central) as c:
        client = c.client()
        assert client.read() is None
        assert not client.cas("", "", "a") and client.cas("", None, "") and client.read() == ""
        client.write(b"\xff")
        assert client.cas("", b"\xff", "b") and client.read() == "b"
        assert len(c.history()) == 7
        assert [(p.name, p.verdict) for p in c.check().properties] == [("linearizability", "ok")]


def test_a_write_arrives_at_most_once():
    with q.Cluster(Central) as c:
        c.apply(q.Plan().at(0, "duplicate", probability=0.5).at(0, "loss", probability=0.1))
        load = c.load(operations=300, timeout="50ms")
        written = c.state(1)["written"]
        assert load.unknown and len(written) == len(set(written)) > 50 and c.check().ok


class Forgetful(abd.Register):
    writes_back = False


@pytest.mark.slow
def test_abd_is_linearizable_only_if_reads_write_back():
    assert len((EXAMPLES / "register.py").read_text().splitlines()) < 60
    load = {"clients": 8, "think": "20ms", "timeout": "30ms", "mix": {"read": 19, "write": 1}}
    lossy = {"seeds": 4, "nodes": 5, "events": 300, "plan": q.Plan().during(0, 3, "loss", probability=0.3)}
    assert q.campaign(abd.Register, workload=load, **lossy).ok
    wrong = q.campaign(Forgetful, workload=load, **lossy)
    assert {p for v in wrong.violations for p in v.properties} == {"linearizability"}
    with q.replay(wrong.violations[0].run) as c:
        assert c.check()["linearizability"].verdict == "violated"


def test_a_register_that_answers_nothing_makes_no_progress():
    class Mute(q.Node):
        def on_read(self, ticket):
            pass

    assert q.campaign(Mute, seeds=1, events=100).stuck


@pytest.mark.slow
def test_a_register_runs_live():
    with PatientCluster(abd.Register, runtime="live", transport="ipc", byzantine={3: abd.Register}) as c:
        assert c.load(clients=2, operations=20, timeout=30).ok == 20
        assert c.check()["linearizability"].verdict == "ok" and c.status().nodes[2].role == "byzantine"


def test_a_class_that_takes_proposals_may_have_a_method_on_read():
    class Old(gossip.Gossip):
        def on_read(self, sender, message):
            raise AssertionError

    with q.Cluster(Old) as c:
        assert c.load(machine="values", clients=1, operations=3).ok == 3


def test_a_method_without_a_ticket_makes_no_register():
    class Old(q.Node):
        def on_write(self, sender, message):
            raise AssertionError

    with q.Cluster(Old) as c:
        assert "agreement" in [one.name for one in c.check().properties]


def test_the_ticket_may_have_any_name():
    """This register is wrong. If its handlers were not called, a campaign would find nothing."""

    class Local(q.Node):
        def on_read(self, request):
            self.reply(request, self.state)

        def on_write(self, value, request):
            self.state = value
            self.reply(request)

    found = q.campaign(Local, seeds=2, events=500)
    assert {name for one in found.violations for name in one.properties} == {"linearizability"}


def test_a_handler_that_is_never_called_is_named():
    class Misnamed(q.Node):
        def on_proposal(self, value, ticket):
            self.reply(ticket, value)

    class Keyed(q.Node):
        def on_read(self, key, request):
            self.reply(request, key)

    with pytest.raises(
        q.ArgumentError, match="has on_proposal, which nothing calls; did you mean 'on_propose'"
    ):
        q.Cluster(Misnamed)
    with pytest.raises(q.ArgumentError, match="on_read of a register has one parameter"):
        q.Cluster(Keyed)


def test_what_a_register_lacks_is_refused():
    class Blind(q.Node):
        def on_write(self, value, ticket):
            pass

    class Confused(q.Node):
        def on_read(self, ticket):
            self.reply(ticket, False)

    with pytest.raises(q.ArgumentError, match="but no read"):
        q.Cluster(Blind)
    with q.Cluster(abd.Register) as c:
        for call in (lambda: c.client().cas("", "a", "b"), lambda: c.load(mix={"cas": 1})):
            with pytest.raises(q.UnsupportedError, match=r"has no operation cas; it has read, write$"):
                call()
        for call in (lambda: c.propose("x"), lambda: c.client().call("x")):
            with pytest.raises(q.UnsupportedError, match="is a register"):
                call()
    with q.Cluster(Confused) as c, pytest.raises(q.FailedError):
        try:
            c.client().read(timeout=10)
        finally:
            assert "answered a read or a write with false" in c.status().nodes[0].why_down


# ---- Byzantine nodes ----


@pytest.mark.parametrize("f", [1, 2, 3])
def test_bracha_tolerates_f_liars_and_not_one_more(f):
    for seed in range(1, 6):
        delivered, report = bracha.broadcast(3 * f + 1, f, seed)
        assert report.ok and len(set(delivered.values())) == 1, (seed, delivered)
        delivered, report = bracha.broadcast(3 * f + 1, f + 1, seed)
        assert report["agreement"].verdict == "violated" and set(delivered.values()) == {"attack", "retreat"}


class Listener(q.Node):
    def on_propose(self, value, ticket):
        self.reply(ticket, f"n{self.id}")

    def on_message(self, sender, message):
        self.state = sender


class Impostor(q.Node):
    def on_start(self):
        self.id = 2
        self.send(3, "I am n2")
        self.become("leader", term=1)
        self.decide(1, "nobody proposed this")


def test_a_byzantine_node_forges_no_sender_and_is_not_judged():
    with q.Cluster(Listener, byzantine={1: Impostor}) as c, c.fork() as fork:
        fork.run(1)
        assert fork.state(3) == 1
        assert finds_nothing(fork.check()) and "Byzantine: n1" in str(fork.check())
    with q.Cluster(Listener, byzantine={1: Listener}) as c:
        assert c.propose("x").answer == b"n2"


def only_honest_states(run):
    assert set(run.states) <= {3, 4}


class Eager(bracha.Liar):
    def on_start(self):
        self.on_propose("", 0)


@pytest.mark.slow
def test_bracha_tolerates_a_byzantine_node_under_drawn_faults():
    found = q.campaign(bracha.Bracha, 10, nodes=4, byzantine={4: bracha.Liar}, events=300)
    assert found.ok, found


def test_campaigns_save_and_shrink_runs_with_byzantine_nodes():
    liars = {1: Eager, 2: Eager}
    found = q.campaign(
        bracha.Bracha, 1, nodes=4, byzantine=liars, events=100, properties=[only_honest_states]
    )
    assert set(found.violations[0].properties) == {"agreement", "validity"}
    run = json.loads(json.dumps(found.violations[0].run))
    with q.replay(run) as c:
        assert c.hash == run["hash"]
    run["code"]["byzantine"][0]["nodes"] = "one"
    with pytest.raises(q.ParseError, match="which nodes are Byzantine"):
        q.replay(run)
    assert pickle.loads(pickle.dumps(mixed(bracha.Bracha, liars))).byzantine == liars  # for executors


@pytest.mark.parametrize(
    "protocol, byzantine, error, says",
    [
        ("raft", {1: Impostor}, q.ArgumentError, "needs a protocol of your own"),
        (Listener, [1], q.WrongTypeError, "maps ids of nodes to classes"),
        (Listener, {"1": Impostor}, q.WrongTypeError, "maps ids of nodes to classes"),
        (Listener, {1: "liar"}, q.WrongTypeError, "maps ids of nodes to classes"),
        (Listener, {0: Impostor}, q.RangeError, "'byzantine'"),
        (Listener, {4: Impostor}, q.RangeError, "has only 3 nodes"),
    ],
)
def test_bad_byzantine_nodes_are_refused(protocol, byzantine, error, says):
    with pytest.raises(error, match=says):
        q.Cluster(protocol, byzantine=byzantine)


# ---- many nodes ----


@pytest.mark.slow
@pytest.mark.parametrize("nodes, seeds", [(10, 100), (100, 40), (1000, 3)])
def test_push_gossip_takes_the_rounds_of_the_theory(nodes, seeds):
    mean = statistics.mean(gossip.rounds(nodes, seed)[0] for seed in range(1, seeds + 1))
    assert abs(mean - math.log2(nodes) - math.log(nodes)) <= 1.5


@pytest.mark.slow
def test_faults_and_pictures_reach_the_last_of_a_thousand_nodes():
    with q.Cluster(gossip.Gossip, nodes=1000, message_time="1us") as c:
        c.partition([list(range(1, 901)), list(range(901, 1001))])
        c.crash(999)
        c.propose("rumour", node=1000)
        c.run(1.5)
        assert [n for n in c.nodes if n != 999 and c.state(n)["rumour"]] == [*range(901, 999), 1000]
        picture = c.trace.svg()  # of how it begins, with the nodes that take part
        assert ">n1000<" in picture and ">n2<" not in picture


@pytest.mark.slow
@pytest.mark.parametrize("detector", ["phi", "polling"])
def test_the_nodes_before_a_crashed_one_suspect_it(detector):
    options = {
        "detector": detector,
        "detector_peers": 3,
        "detector_interval": "100ms",
        "detector_timeout": 0.3,
    }
    with q.Cluster(Listener, nodes=1000, disk="memory", record="none", **options) as c:
        c.run(0.3)
        c.crash(2)
        c.run(0.8)
        assert {n.node: n.suspects for n in c.status().nodes if n.suspects} == dict.fromkeys(
            (1, 999, 1000), (2,)
        )


def test_all_of_many_nodes_suspect_a_crashed_one():
    with q.Cluster(Listener, nodes=150, detector="timeout", detector_timeout="30ms", record="none") as c:
        c.crash(150)
        c.run(0.05)
        assert {n.suspects for n in c.status().nodes if n.up} == {(150,)}
        with pytest.raises(q.UnsupportedError, match="at most 128 nodes"):
            c.diagnose()


@pytest.mark.parametrize(
    "make, says",
    [
        (lambda: q.Plan.random(nodes=1000, mttf=1, mttr=1, of="links"), "more links than"),
        (lambda: q.Cluster(Listener, nodes=1001), "between 1 and 1000"),
        (lambda: q.Cluster("raft", nodes=129), "raft has at most 128 nodes"),
        (lambda: q.campaign("raft", nodes=129), "raft has at most 128 nodes"),
        (lambda: q.Cluster(Listener, nodes=129, runtime="live"), "a live cluster has at most 128"),
        (lambda: q.Cluster(Listener, nodes=1000, detector="phi"), "set detector_peers to 100 or less"),
        (lambda: q.Cluster("raft", detector="phi", detector_peers=1), "is for custom protocols"),
    ],
)
def test_limits_of_large_clusters(make, says):
    with pytest.raises(q.QuorateError, match=says):
        make()
