"""What the user asked for is checked, a slip is an error, and a correct program is accepted."""

import functools
import json

import pytest
import quorate as q


class Chief(q.Node):
    fault_model = {"never_fail": [1]}  # noqa: RUF012

    def on_start(self):
        self.chosen = self.stored

    def on_propose(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, leader=1)
        self.on_message(self.id, value)
        self.send_all(self.chosen)
        return self.reply(ticket, self.chosen)

    def on_message(self, sender, value):
        if self.chosen is None:
            self.chosen = value
            self.persist(value)
            self.decide(1, value)


def checked(kind):
    with q.Cluster(kind, seed=1) as c:
        c.propose("a", node=1)
        c.run(1)
        return c.check()


TOOLS = {
    "cluster": checked,
    "campaign": lambda kind: q.campaign(kind, 4, events=200, jobs=1),
    "explore": lambda kind: q.explore(kind, proposals=["a"], jobs=1),
}


def variant(**members):
    return type("Variant", (Chief,), members)


@pytest.mark.parametrize("tool", TOOLS)
@pytest.mark.parametrize("word", ["mutual-exclusion", "election", "reliable-broadcast"])
def test_each_word_of_judged_by_needs_evidence(tool, word):
    assert TOOLS[tool](variant(judged_by="", invariants=[bool])).ok
    result = TOOLS[tool](variant(judged_by=word, invariants=[bool]))
    assert result.verdict == "unknown" and f"{word} had nothing to check" in str(result)


@pytest.mark.parametrize("tool", TOOLS)
@pytest.mark.parametrize("name", ["on_restart", "on_timeout", "faults_model"])
def test_a_name_that_nothing_uses_is_an_error(tool, name):
    with pytest.raises(q.ArgumentError, match=f"Variant has {name}"):
        TOOLS[tool](variant(**{name: lambda self: None}))


def test_a_handler_that_the_order_of_bases_hides_is_an_error():
    ticker = type("Ticker", (), {"on_timer": lambda self, name: None})
    with pytest.raises(q.ArgumentError, match="name Ticker before Node"):
        checked(type("Variant", (Chief, ticker), {}))
    assert checked(type("Variant", (ticker, Chief), {})).ok


def test_a_grade_takes_a_class_with_an_unused_handler():
    assert "on_restart" in str(q.grade(variant(on_restart=lambda self: None), seeds=1, events=20))


@pytest.mark.parametrize("tool", ["cluster", "campaign"])
def test_only_a_shared_variable_that_nodes_read_spoils_the_verdict(tool):
    log = []

    class Writes(Chief):
        count = 0

        def on_message(self, sender, value):
            log.append(self.id)
            Writes.count += 1
            super().on_message(sender, value)

    class Reads(Writes):
        def on_message(self, sender, value):
            self.others = len(log)
            super().on_message(sender, value)

    assert TOOLS[tool](Writes).ok
    assert len(log) == Writes.count and (tool == "campaign" or sorted(log) == [1, 2, 3])
    with pytest.warns(UserWarning, match="all nodes share it"):
        assert TOOLS[tool](Reads).verdict == "unknown"


@functools.cache
def table(name):
    return {}


def test_data_in_a_cached_result_is_an_error():
    class InCache(q.StateMachine):
        def apply(self, index, command):
            table("rows")[command] = index

    table.cache_clear()
    found = q.campaign("raft", 1, machine=InCache, events=1000, workload={"commands": ["{value}"]}, jobs=1)
    assert not found.ok and "the cache of" in str(found)


@pytest.mark.parametrize("transient", [[], ["ledger.txt"]])
def test_data_in_a_file_is_an_error_unless_it_is_transient(tmp_path, transient):
    name = str(tmp_path / "ledger.txt")

    def apply(self, index, command):
        with open(name, "ab") as file:
            file.write(command)

    kind = type("Ledger", (q.StateMachine,), {"apply": apply, "transient": transient})
    found = q.campaign("raft", 1, machine=kind, events=500, workload={"commands": ["{value}"]}, jobs=1)
    assert (found.ok, "opens the file ledger.txt" in str(found)) == (bool(transient), not transient)


def test_a_field_that_a_query_changes_is_named():
    class Cached(q.StateMachine):
        def __init__(self):
            self.rows, self.memo = {}, {}

        def apply(self, index, command):
            self.rows[command] = index

        def query(self, command):
            return self.memo.setdefault(command, "seen")

    load = {"commands": ["{key}"], "queries": ["{key}"]}
    assert "differ in self.memo" in str(
        q.campaign("raft", 2, machine=Cached, events=1000, workload=load, jobs=1)
    )


def test_a_field_that_restore_changes_is_named():
    class Counts(q.StateMachine):
        def __init__(self):
            self.total, self.by_index = 0, {}

        def apply(self, index, command):
            self.total, self.by_index[index] = self.total + 1, 1

        def snapshot(self):
            return repr([self.total, self.by_index]).encode()

        def restore(self, data):
            self.total, self.by_index = json.loads(json.dumps(eval(data)))

    found = q.campaign("raft", 10, machine=Counts, events=2000, workload={"commands": ["add"]}, jobs=1)
    assert "differ in self.by_index;" in str(found)


def test_an_executed_command_whose_answer_is_too_large_has_not_failed():
    class Talks(q.StateMachine):
        def apply(self, index, command):
            return b"x" * (2 << 20)

    with q.Cluster(machine=Talks, seed=1) as c:
        report = c.load(commands=["talk"], operations=3, clients=1)
    assert (report.failed, report.unknown) == (0, 3)


class OneServer(q.Node):
    workload, fault_model = "lin-kv", {"crashes": "0"}

    def on_start(self):
        self.refusals = 0

    def on_request(self, request):
        if self.id != 1:
            self.refusals += 1
            self.refuse(request, 1)
        else:
            self.fail(request, "not-supported")


def test_a_client_stays_with_its_leader_after_another_error():
    with q.Cluster(OneServer, seed=1) as c:
        assert c.load().failed > 20
        assert c.node(2).refusals + c.node(3).refusals <= 8
