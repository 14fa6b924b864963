"""Results show the user's own data, and no hashes, encodings or addresses."""

import sys

import numpy as np
import pytest
import quorate as q


def solvent(nodes):
    return all(node.balance >= 0 for node in nodes.values())


class Bank(q.Node):
    invariants = (solvent,)

    def on_start(self):
        self.balance, self.owner, self.log = 5, "ann", [1]

    def on_propose(self, value, ticket):
        print("a proposal")
        if value == "send":
            self.send(2, ["withdraw", 7])
        elif value == "wait":
            self.set_timer("fee", 0.1)
        else:
            self.balance = -1

    def on_timer(self, name):
        self.balance -= 9

    def on_message(self, sender, message):
        self.balance -= message[1]
        self.log.append(message[1])
        self.send(sender, ["withdraw", 0])


def run(protocol, value="a"):
    c = q.Cluster(protocol, nodes=2, seed=1)
    c.propose_later(value, node=1)
    c.run(0.2)
    return c


@pytest.mark.parametrize(
    ("value", "step"),
    [
        ("send", 'n2 receives ["withdraw", 7] from n1; then balance = -2, log = [1, 7]\n'),
        ("wait", 'n1 times out: "fee"; then balance = -4\n'),
        ("take", 'n1 receives the proposal "take"; then balance = -1\n'),
    ],
)
def test_a_violated_invariant_names_the_input_and_the_changes(value, step, capsys):
    with run(Bank, value) as c:
        result = c.check()
        assert str(result) == str(c.check()) == str(c.fork().check())
    assert step in str(result) and step.replace("; then ", "\n       ") in f"{result.explain()}\n"
    assert capsys.readouterr().out == "a proposal\n"


def test_a_check_does_not_change_a_shared_variable_again():
    seen = []

    class Logging(Bank):
        def on_timer(self, name):
            seen.append(name)
            super().on_timer(name)

    with run(Logging, "wait") as c:
        assert c.check().verdict == "violated"
    assert seen == ["fee"]


def test_a_printed_node_has_its_attributes():
    with run(Bank, "wait") as c:
        assert str(c.node(1)) == "n1: up; balance=-4, owner='ann', log=[1]"
        assert "balance=-4" in c.node(1)._repr_html_()


@pytest.mark.filterwarnings("error")
def test_the_role_does_not_hide_a_state_in_silence():
    class Candidate(Bank):
        state = "candidate"

    with run(Candidate) as c:
        assert c.node(1).state == c.node(1).role and "state='candidate'" in str(c.node(1))
        with pytest.warns(UserWarning, match=r"'candidate': call c.state\(1\)"):
            assert c.node(1).state == c.node(1).role


@pytest.mark.parametrize("checker", ["convergence", "consensus"])
@pytest.mark.parametrize(
    ("value", "shown"),
    [("1", '"1"'), (-18, "-18"), ({"a": [1]}, '{"a": [1]}'), ("é" * 999, '"ééé')],
    ids=range(4),
)
def test_an_explanation_shows_values(checker, value, shown):
    class Differs(q.Node):
        judged_by = checker

        def on_propose(self, proposed, ticket):
            self.on_message(0, proposed)
            self.send_all(value)

        def on_message(self, sender, message):
            self.decide(1, message) if checker == "consensus" else self.note_replica(message, [1])

    with run(Differs) as c:
        assert f"value {shown}" in str(c.check().explain())
    found = q.explore(Differs, nodes=2, proposals=["a"], links="reliable", jobs=1)
    assert f"value {shown}" in str(found)


def test_a_log_has_the_commands_of_locks_in_words():
    with q.Cluster(seed=1) as c:
        client = c.client()
        with client.lock("jobs", ttl=1) as lock:
            client.put("a", "1", token=lock.token)
            lock.renew()
        client.lock("door", ttl=0.1)
        c.run(0.2)
        assert [entry["says"] for entry in c.log(c.leader) if entry["kind"] == "command"] == [
            "lock jobs for 1 s",
            "put a = 1, fenced by the lock with token 1",
            "renew the lock with token 1",
            "release the lock with token 1",
            "lock door for 0.1 s",
            "expire the lock with token 2",
        ]


def test_the_parameters_of_a_mixture_print_and_still_act_as_views():
    mixture = q.GaussianMixture(1, 2).fit([[1.0, 4.0], [3.0, 6.0], [2.0, 2.0]])
    means = mixture.means
    assert str(means) == str(means.tolist()) and means[0][1] == means[0, 1] == pytest.approx(4)
    assert means.shape == np.asarray(means).shape == (1, 2) and means == mixture.means
    assert bytes(means) == np.asarray(means).tobytes() and memoryview(mixture.weights)[0] == pytest.approx(1)
    assert memoryview(means).shape == (1, 2) and list(np.frombuffer(means)) == list(*means)
    mixture.set(mixture.weights, means, mixture.covariances)


def test_arrays_print_without_numpy(monkeypatch):
    monkeypatch.setitem(sys.modules, "numpy", None)
    assert str(q.jump_many(range(3), 1)[1:]) == "[0, 0]"
    assert str(q.jump_many(range(999), 1)).endswith("0, ... (999 in all)]")
    assert str(q.PhiDetector().observe_many([1, 2]).suspected) == "[False, False]"
