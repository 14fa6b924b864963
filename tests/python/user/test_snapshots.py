"""A snapshot of a user's machine restores exactly what it saved, or is refused with the field's name."""

import collections
import decimal
import json
import os
import pathlib
import re
import subprocess
import sys
import threading
from os import remove

import pytest
import quorate as q
import snapshot_states
from quorate._user.machines.exact import MARK, VALUES, Fields
from quorate._user.machines.graph import Code
from sizes import sized
from snapshot_states import Box, Holder, Sly, draw, fields_of, idioms, saved, shape


@pytest.fixture(scope="module")
def code():
    return Code([Holder, Sly, draw])


def restored(code, data):
    machine = Holder()
    keeper = fields_of(code, machine)
    keeper.load(data)
    return machine, keeper


@pytest.mark.parametrize("name", idioms())
def test_an_idiom_is_restored(code, name):
    value, use = idioms()[name]
    data = saved(code, state=value)
    machine, keeper = restored(code, data)
    assert keeper.save() == data
    assert [use(machine.state), use(machine.state)] == [use(value), use(value)]
    assert keeper.save() == saved(code, state=value)


def test_a_cluster_restores_and_forks_them():
    with q.Cluster("raft", machine=Holder) as c:
        for name in ("defaultdict", "marker", "frozen", "array"):
            c.client().call(name)
            answer = c.client().call(name, read=True)
            c.checkpoint()
            c.crash("all")
            c.restart("all")
            with c.fork() as fork:
                assert fork.client().call(name, read=True) == c.client().call(name, read=True) == answer


@pytest.mark.slow
def test_drawn_graphs_are_restored_and_told_apart(code):
    shapes = {}
    for seed in range(sized(300, 20000)):
        fields = draw(seed)
        data, wanted = saved(code, **fields), shape(tuple(fields.values()), {})
        machine, keeper = restored(code, data)
        assert shape((machine.state, machine.other, machine.new), {}) == wanted, seed
        assert keeper.save() == data == saved(code, **draw(seed)), seed
        assert shapes.setdefault(data, wanted) == wanted, seed


@pytest.mark.slow
def test_the_bytes_are_the_same_in_every_process():
    program = [sys.executable, snapshot_states.__file__]
    hashes = {subprocess.check_output(program, env={**os.environ, "PYTHONHASHSEED": seed}) for seed in "12"}
    assert len(hashes) == 1


def test_fields_become_the_saved_ones(code):
    """A field gets its first value again, or is deleted; a lock stays. Format 1 resets fields too."""
    machine, keeper = restored(code, saved(code, other=[1], new=2))
    lock = machine.lock
    keeper.load(saved(code, state=1))
    assert vars(machine) == {"state": 1, "other": [], "lock": lock}
    del machine.other
    assert not hasattr(restored(code, keeper.save())[0], "other")
    machine.new = 3
    keeper.load(b"5")
    assert vars(machine) == {"state": 5, "other": [], "lock": lock}
    machine.state = [machine.other]
    again = restored(code, keeper.save())[0]
    assert again.state[0] is again.other


def test_a_damaged_snapshot_is_an_error_and_changes_nothing(code):
    data = saved(code, **draw(4))
    _, keeper = restored(code, data)
    for end in range(0, len(data), len(data) // 50):
        with pytest.raises(ValueError):
            keeper.load(data[:end])
        assert keeper.save() == data


def test_a_snapshot_calls_nothing_that_it_chooses(code, tmp_path):
    """Not even a function that the machine's code has imported."""
    (file := tmp_path / "kept").touch()
    function, path = ["constant", "snapshot_states:remove"], ["tuple", str(file)]
    assert code.names.find(function[1:]) == [remove]
    call = ["object", ["library", "functools.partial"], ["tuple", function, str(file)], None]
    trap = [
        "object",
        "blank",
        ["tuple", ["constant", "snapshot_states:Link"]],
        ["tuple", ["dict", "keys", call, "items", call]],
    ]
    for row in (
        ["object", function, path, None],
        ["object", ["library", "os.remove"], path, None],
        ["object", ["constant", "snapshot_states:Link"], path, None],
        ["object", "blank", ["tuple", ["constant", "snapshot_states:Link"]], ["tuple", trap]],
        ["object", "blank", ["tuple", ["library", "collections.Counter"]], ["tuple", ["dict"], trap]],
        ["object", "cell", ["tuple"], trap],
    ):
        with pytest.raises(ValueError):
            restored(
                code, MARK + json.dumps([["dict", "state", ["row", 0]], row]).encode() + VALUES + bytes(16)
            )
    assert file.exists()


@pytest.mark.parametrize(
    "make", [threading.Event, lambda: (n for n in ()), Sly, lambda: type("Late", (), {})()]
)
def test_the_simulator_refuses_at_the_command(make):
    class Jobs(q.StateMachine):
        def __init__(self):
            self.jobs = {}

        def apply(self, index, command):
            self.jobs[command.decode()] = Box(make() if command == b"bad" else 1)

    with q.Cluster("raft", machine=Jobs) as c:
        c.propose("good")
        with pytest.raises(q.UnknownOutcome, match=re.escape("self.jobs['bad'].held")):
            c.propose("bad")


@pytest.mark.slow
def test_checks_read_a_growing_state_a_bounded_number_of_times(monkeypatch):
    class Log(q.StateMachine):
        def __init__(self):
            self.state = []

        def apply(self, index, command):
            self.state.append(command.decode())

    read, check = [], Fields.check
    monkeypatch.setattr(Fields, "check", lambda self: read.append(check(self)) or read[-1])
    with q.Cluster("raft", nodes=1, machine=Log) as c:
        for _ in range(2000):
            c.propose("x" * 20)
    sizes = [size for size, _ in read]
    assert max(sizes) > 20_000 and sum(sizes) < 2000 * 200


def same_state(machine):
    load = {"commands": ["{key}"], "think": "50ms"}
    return q.campaign("raft", 3, machine=machine, workload=load, events=1000, plan=q.Plan())


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:turns")  # the nodes share it on purpose, to differ
def test_same_state_sees_the_order_of_a_dict_but_not_of_a_set():
    def machine(kind):
        turns = iter([(0, 8), (8, 0)] * 1000)

        class Orders(q.StateMachine):
            def __init__(self):
                self.state = kind(dict.fromkeys(next(turns)))

            def apply(self, index, command):
                pass

        return Orders

    assert [caveat.kind for caveat in same_state(machine(set)).caveats] == ["shared-variable"]
    assert not same_state(machine(set)).violations
    assert "same-state" in str(result := same_state(machine(dict))) and not result.ok


class Unsaved(q.StateMachine):
    def apply(self, index, command):
        pass

    def snapshot(self):
        raise OSError("not today")


def test_same_state_counts_no_pair_whose_snapshot_raises():
    assert not same_state(Unsaved).judged.get("same-state")


class Queue(q.StateMachine):
    """Format 1 sorts its dict, so that a restored node takes another job."""

    def __init__(self):
        self.state = {}

    def apply(self, index, command):
        self.state[f"{-index}"] = None
        return next(iter(self.state))


def test_a_replay_has_exact_snapshots(tmp_path):
    def fails(run):
        return False

    options = {"workload": {"clients": 2, "think": "20ms"}, "events": 2000, "snapshot_threshold": 5}
    plan = q.Plan().at(1, "crash", node=1).at(1.5, "restart", node=1)
    found = q.campaign("raft", 1, machine=Queue, properties=[fails], plan=plan, save=tmp_path, **options)
    run = json.loads(pathlib.Path(found.violations[0].file).read_text())
    with q.replay(run, machine=Queue, properties=[fails]) as c:
        assert c.hash == run["hash"] and c.check()["state-machine-safety"].verdict == "ok"


@pytest.mark.slow(but=["where1"])
@pytest.mark.parametrize("where", [{}, {"runtime": "live", "transport": "ipc", "nodes": 1, "timeout": 60}])
def test_an_answer_that_fits_no_frame_is_the_clients_error(where):
    from live_machines import Jobs

    with q.Cluster("raft", machine=Jobs, **where) as c:
        for read in (False, True):
            with pytest.raises(q.QuorateError, match="2000000 bytes"):
                c.client().call("wordy", read=read)
        assert c.client().call("short") == b"1"
        assert all(node.up for node in c.status().nodes)


def test_subclasses_and_generic_containers_are_restored():
    class Money(decimal.Decimal):
        currency = "USD"

    code, price = Code([Holder, Money]), Money(3)
    price.currency = "EUR"
    state = [
        price,
        collections.defaultdict(list[int]),
        collections.Counter[str]("a"),
        collections.UserDict(a=1),
    ]
    loaded = restored(code, saved(code, state=state))[0].state
    assert loaded == state and loaded[0].currency == "EUR" and loaded[1]["new"] == []


def test_init_sees_the_machine_s_own_state():
    class Bare:
        n = 0

    marker = Bare()

    class Counts(q.StateMachine):
        state = [marker, Bare()]  # noqa: RUF012

        def __init__(self):
            self.add = self.state.append
            self.add("first")

        def apply(self, index, command):
            self.add("next")
            self.state[1].n += 1
            return f"{self.state[0] is marker} {self.state[1].n} {len(self.state)}"

    with q.Cluster("raft", machine=Counts) as c:
        assert [c.client().call("a") for _ in range(2)] == [b"True 1 4", b"True 2 5"]
        c.checkpoint()
        c.crash("all")
        c.restart("all")
        assert c.client().call("a") == b"True 3 6"


def test_each_machine_has_a_copy_of_the_state_of_its_class():
    marker = object()

    class Lists(q.StateMachine):
        state = {"items": [marker]}  # noqa: RUF012

        def __init__(self):
            self.items = self.state["items"]

        def apply(self, index, command):
            self.items.append(index)
            return f"{len(self.state['items'])} {self.items[0] is marker}"

    with q.Cluster("raft", machine=Lists) as c:
        assert c.client().call("a") == b"2 True"
        c.crash("all")
        c.restart("all")
        assert c.client().call("a") == b"3 True"
    assert Lists.state == {"items": [marker]}
