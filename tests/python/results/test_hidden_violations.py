"""Protocols and histories that are wrong in a way that a checker could miss, each beside a correct one."""

from typing import ClassVar

import pytest
import quorate as q


def is_clean(result):
    """Whether assert_ok() and --strict would pass."""
    return result.verdict == "ok" and not result.caveats


def play(checkers, *steps):
    """Checks a run of three nodes. A step is (node, what it does in a handler), or a function of the
    cluster.
    """

    class Puppet(q.Node):
        judged_by = checkers

        def on_propose(self, value, ticket):
            if value.isdigit():
                steps[int(value)][1](self)
            self.reply(ticket)

    cluster = q.Cluster(Puppet, nodes=3, seed=1)
    for number, step in enumerate(steps):
        if callable(step):
            step(cluster)
        else:
            cluster.propose(str(number), node=step[0])
        cluster.run(0.1)
    return cluster.check()


def reboot(node):
    return lambda cluster: (cluster.crash(node), cluster.restart(node))


# ---- replicas that never converge ----


class WriteAll(q.Node):
    """Sends each add once, and answers when all nodes have it. After a partition, the sums differ for
    ever.
    """

    workload = "g-counter"
    fault_model: ClassVar = {"crashes": "0"}

    def on_start(self):
        self.sum, self.open, self.count = 0, {}, 0

    def on_add(self, request):
        self.sum += request["delta"]
        self.count += 1
        self.open[self.count] = [request, len(self.peers)]
        self.send_all(["add", self.count, request["delta"]])

    def on_read(self, request):
        self.reply(request, self.sum)

    def on_message(self, sender, message):
        if message[0] == "add":
            self.sum += message[2]
            self.send(sender, ["ack", message[1]])
            return
        self.open[message[1]][1] -= 1
        if not self.open[message[1]][1]:
            self.reply(self.open.pop(message[1])[0])


class GossipCounter(q.Node):
    workload = "g-counter"
    fault_model: ClassVar = {"crashes": "0"}

    def on_start(self):
        self.sums = dict.fromkeys([self.id, *self.peers], 0)
        self.set_timer("gossip", 0.2)

    def on_add(self, request):
        self.sums[self.id] += request["delta"]
        if request["msg_id"] % 5:  # the other adds have an unknown outcome
            self.reply(request)

    def on_read(self, request):
        self.reply(request, sum(self.sums.values()))

    def on_timer(self, name):
        self.send_all(self.sums)
        self.set_timer("gossip", 0.2)

    def on_message(self, sender, sums):
        self.sums = {node: max(own, sums[node]) for node, own in self.sums.items()}


def test_a_counter_whose_replicas_never_agree_does_not_pass():
    """Final reads of 38, 37 and 41, five seconds after the healing, show that the counter does not
    converge.
    """
    cluster = q.Cluster(WriteAll, nodes=3, nemesis="partition", seed=1)
    cluster.load()
    assert len({cluster.node(node).sum for node in (1, 2, 3)}) > 1
    assert not is_clean(cluster.check())


def test_a_counter_that_converges_passes_despite_unknown_adds():
    """Adds without an answer are no fault if all replicas agree in the end."""
    cluster = q.Cluster(GossipCounter, nodes=3, nemesis="partition", seed=1)
    cluster.load()
    cluster.check().assert_ok()


# ---- transactions that are checked by cycles alone ----


class OneBehind(q.Node):
    """A read returns the write before the last one, even to the client that made both."""

    workload = "txn-rw-register"
    clients: ClassVar = {
        "consistency_models": "strong-session-serializable",
        "max_txn_length": 1,
        "key_count": 1,
    }
    behind = 2

    def on_start(self):
        self.writes = {}

    def on_txn(self, request):
        [[function, key, value]] = request["txn"]
        writes = self.writes.setdefault(key, [])
        if function == "w":
            writes.append(value)
        elif writes:
            value = writes[-self.behind :][0]
        self.reply(request, [[function, key, value]])


class UpToDate(OneBehind):
    behind = 1


def test_a_store_whose_only_client_misses_its_own_writes_does_not_pass():
    """Nearly every read breaks the session level, so the cluster must report that, or at least a caveat."""
    cluster = q.Cluster(OneBehind, nodes=1, seed=1)
    cluster.load()
    assert not is_clean(cluster.check())


def test_a_correct_store_keeps_its_session_level():
    """One copy that executes transactions in order is not violated."""
    cluster = q.Cluster(UpToDate, nodes=1, seed=1)
    cluster.load()
    cluster.check().assert_ok()


def transaction(process, asked, told=None):
    return f"[{process} :invoke :txn [{asked}]]\n[{process} :ok :txn [{told or asked}]]\n"


def test_unrelated_transactions_do_not_hide_a_missed_own_write():
    """A client writes 1, writes 2 and reads 1. Writes of other keys by another client cannot excuse that."""
    wrong = (
        transaction(0, "[:w :x 1]") + transaction(0, "[:w :x 2]") + transaction(0, "[:r :x nil]", "[:r :x 1]")
    )
    others = "".join(transaction(1, f"[:w {key} 1]") for key in range(62))
    for text in (wrong, wrong + others):
        assert (
            q.History.parse(text).check("rw-register", isolation="strong-session-serializable").verdict
            == "violated"
        )


def event(process, kind, function, key, value=None):
    value = "nil" if value is None else f'"{value}"'
    return f'{{:process {process} :type :{kind} :f :{function} :key "{key}" :value {value}}}\n'


def operation(process, function, key, value):
    asked = value if function == "put" else None
    return event(process, "invoke", function, key, asked) + event(process, "ok", function, key, value)


def test_one_unrelated_transaction_does_not_hide_a_stale_get():
    """Gets return old, new and old again. That is not linearizable, whatever a transaction does to
    another key.
    """
    inversion = (
        event(0, "invoke", "put", "x", "old")
        + operation(2, "get", "x", "old")
        + event(1, "invoke", "put", "x", "new")
        + operation(2, "get", "x", "new")
        + operation(2, "get", "x", "old")
        + event(0, "ok", "put", "x", "old")
        + event(1, "ok", "put", "x", "new")
    )
    plain = inversion + "".join(operation(3, "put", "y", number) for number in range(65))
    for text in (plain, plain + transaction(4, '[:w "z" "1"]')):
        assert q.History.parse(text).check("kv").verdict == "violated"


# ---- the notes of a custom Raft ----


def test_a_vote_that_survives_a_restart_is_not_forgotten():
    """The node has persisted its vote, and makes only the notes that the manual lists."""

    def votes(term, peer):
        return lambda n: (
            n.persist([term, peer]),
            n.note("term", term=term),
            n.note("vote", term=term, peer=peer),
        )

    assert play("raft", (1, votes(1, 2)), reboot(1), (1, votes(2, 3))).verdict != "violated"


def test_entries_of_different_terms_differ_even_without_a_value():
    """Two nodes commit entries of terms 1 and 2 at index 1. Notes without a value must not make them one
    entry.
    """

    def commits(term):
        return lambda n: (n.note("append", term=term, index=1), n.note("commit", term=term, index=1))

    try:
        result = play("raft", (1, commits(1)), (2, commits(2)))
    except q.OperatingError:  # refusing a note without a value is correct too
        return
    assert not is_clean(result)


def test_a_leader_that_commits_without_any_acknowledgement_does_not_pass():
    """commit-quorum is a property of raft, and the manual gives the note "commit" no detail."""

    def commits_alone(n):
        n.become("leader", term=1)
        n.note("append", term=1, index=1, value=n.hash([1, "a"]))
        n.note("commit", term=1, index=1, value=n.hash([1, "a"]))

    def acknowledges(n):
        n.note("append", term=1, index=1, value=n.hash([1, "a"]))
        n.note("ack", term=1, index=1, value=n.hash([1, "a"]))

    assert not is_clean(play("raft", (1, commits_alone), (2, acknowledges)))


def test_two_votes_in_one_term_are_violated_across_a_restart():
    """A node that really forgets its vote must still be caught."""
    result = play(
        "raft",
        (1, lambda n: n.note("vote", term=1, peer=2)),
        reboot(1),
        (1, lambda n: n.note("vote", term=1, peer=3)),
    )
    assert result["durability"].verdict == "violated"


# ---- elections ----


class Ring(q.Node):
    """The election of Chang and Roberts."""

    judged_by = "election"

    def on_start(self):
        self.next = self.id % (len(self.peers) + 1) + 1
        self.send(self.next, ["elect", self.id])

    def on_message(self, sender, message):
        kind, who = message
        if kind == "elect" and who == self.id:
            self.learn("leader", who, who)
            self.send(self.next, ["elected", who])
        elif kind == "elect" and who > self.id:
            self.send(self.next, message)
        elif kind == "elected" and who != self.id:
            self.learn("follower", who, sender)
            self.send(self.next, message)

    def learn(self, role, who, sender):
        self.become(role, term=1, leader=who)


class RingThatDecides(Ring):
    def learn(self, role, who, sender):
        self.become(role, term=1, leader=who)
        self.decide(1, who, ballot=1)


class RingThatFollowsTheSender(Ring):
    def learn(self, role, who, sender):
        self.become(role, term=1, leader=sender)


def elected(protocol):
    cluster = q.Cluster(protocol, nodes=4, seed=1)
    cluster.run(1)
    return cluster.check()


def test_an_election_may_decide_the_id_of_its_leader():
    """The manual says that the checker takes a decided value for the leader. All nodes decide 4, and n4
    leads.
    """
    assert elected(RingThatDecides).verdict == "ok"


def test_followers_that_name_different_leaders_violate_the_election():
    """The rule is "no two nodes accept different leaders for the same epoch", and they accept n4, n1 and
    n2.
    """
    assert elected(RingThatFollowsTheSender).verdict == "violated"


def test_a_correct_election_passes():
    """All nodes name n4."""
    elected(Ring).assert_ok()


# ---- facts that a checker gets, and does not compare ----


def test_a_commit_and_an_abort_do_not_pass_the_default_checker():
    """A two-phase commit without judged_by must not get "agreement: ok" for opposite outcomes."""
    result = play(
        "consensus",
        lambda cluster: cluster.propose("pay", node=1),
        (1, lambda n: n.decide(1, "pay", outcome="commit")),
        (2, lambda n: n.decide(1, "pay", outcome="abort")),
    )
    assert not is_clean(result)


def test_a_no_after_the_commit_violates_commit_validity():
    """The coordinator counts its own vote among two. A committed transaction has no no-vote, in any order."""
    result = play(
        "atomic-commit",
        (
            1,
            lambda n: (
                n.note("state", index=1, detail="begun", term=2),
                n.note("vote", index=1, detail="yes"),
            ),
        ),
        (2, lambda n: n.note("vote", index=1, detail="yes")),
        (1, lambda n: n.decide(1, "pay", outcome="commit")),
        (3, lambda n: n.note("vote", index=1, detail="no")),
    )
    assert result["commit-validity"].verdict == "violated"


def replayed(checker, order):
    def delivers(messages):
        return lambda n: [n.note_delivery(message) for message in messages]

    broadcasts = (1, lambda n: (n.note_broadcast("a"), n.note_broadcast("b")))
    return play(
        checker, broadcasts, *((node, delivers("ab")) for node in (1, 2, 3)), reboot(3), (3, delivers(order))
    )


@pytest.mark.parametrize("checker", ["total-order", "fifo-order", "causal-order"])
def test_a_replay_in_the_wrong_order_violates_the_order(checker):
    """After its restart, n3 delivers b before a, so its application differs from those of the others."""
    assert replayed(checker, "ba").verdict == "violated"


@pytest.mark.parametrize("order", ["ab", "b", ""])
@pytest.mark.parametrize("checker", ["total-order", "fifo-order", "causal-order"])
def test_a_replay_in_the_correct_order_passes(checker, order):
    """A restarted node may deliver all messages again, or only the last ones."""
    assert replayed(checker, order).verdict == "ok"


def test_a_lock_that_excludes_no_one_does_not_pass():
    """Sections that begin and end in one handler cannot overlap, so they are no evidence of mutual
    exclusion.
    """

    class NoLock(q.Node):
        judged_by = "mutual-exclusion"

        def on_propose(self, value, ticket):
            self.note_enter()
            self.note_leave()
            self.reply(ticket)

    assert not is_clean(q.explore(NoLock, nodes=2, proposals=["a", "b"]))


# ---- histories ----


@pytest.mark.parametrize("model", ["linearizable", "register"])
def test_every_name_of_linearizability_sees_a_store_that_loses_all_writes(model):
    """kv and cas-register find this violation. `register` is another name of cas-register."""

    class Sieve(q.Node):
        workload = "lin-kv"

        def on_write(self, request):
            self.reply(request)

        def on_read(self, request):
            self.fail(request, "key-does-not-exist")

        on_cas = on_read

    cluster = q.Cluster(Sieve, nodes=1, seed=1)
    cluster.load()
    assert cluster.history().check("cas-register").verdict == "violated"
    assert cluster.history().check(model).verdict == "violated"


def test_equal_times_keep_the_order_of_a_client_across_keys():
    """A history that is not even sequentially consistent cannot be linearizable."""
    history = q.History.parse("""
client,op,key,value,start,end,outcome
a,put,x,1,0,1,ok
a,get,y,,1,2,ok
b,put,y,1,0,1,ok
b,get,x,,1,2,ok
""")
    assert history.check("sequential").verdict == "violated"
    assert not is_clean(history.check("kv"))


def test_equal_times_of_different_clients_overlap():
    """b may read before a's write, although its read begins when that write ends."""
    history = q.History.parse("client,op,key,value,start,end,outcome\na,put,x,1,0,1,ok\nb,get,x,,1,2,ok\n")
    history.check("kv").assert_ok()


def test_a_slow_read_does_not_hide_a_lost_element():
    """Client 0 adds 2, and then reads a set without it. An older read that ends later does not excuse
    that.
    """
    history = q.History.parse("""
[0 :invoke :add 1]
[0 :ok :add 1]
[1 :invoke :read nil]
[0 :invoke :add 2]
[0 :ok :add 2]
[0 :invoke :read nil]
[0 :ok :read #{1}]
[1 :ok :read #{1}]
""")
    assert history.check("set").verdict == "violated"


def test_a_set_whose_last_read_fails_does_not_pass():
    """The model set promises that the last read has all acknowledged elements, but no read has seen 2."""
    history = q.History.parse("""
[0 :invoke :add 1]
[0 :ok :add 1]
[0 :invoke :read nil]
[0 :ok :read #{1}]
[0 :invoke :add 2]
[0 :ok :add 2]
[0 :invoke :read nil]
[0 :fail :read nil]
""")
    assert not is_clean(history.check("set"))
