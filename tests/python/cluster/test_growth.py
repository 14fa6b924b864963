"""Costs follow their job: a look at a long run, at a long list, or at data with shared parts stays cheap."""

from __future__ import annotations

import collections
import json
import random
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

import pytest
import quorate as q
from lua_support import run_lua
from quorate._bridge.ffi import lib
from quorate._bridge.times import time_ns, times_ns
from quorate._user.objects.value_text import text_of

Block = collections.namedtuple("Block", "round parents")


def blocks(make: Callable[..., Any] = dict) -> list[Any]:
    """Three blocks in each of 25 rounds, each with all of the round before: 10^12 paths."""
    layer: list[Any] = []
    for number in range(25):
        layer = [make(round=number, parents=list(layer)) for _ in range(3)]
    return layer


def started(act: Callable[[Any], object]) -> q.Cluster:
    class Once(q.Node):
        def on_start(self):
            act(self)

    c = q.Cluster(Once, nodes=1)
    c.run(0.1)
    return c


def least_cost(work: Callable[[], object]) -> float:
    if sys.platform == "win32":
        pytest.skip("Windows counts CPU time in steps of 16 ms")
    costs = []
    for _ in range(5):
        began = time.process_time()
        work()
        costs.append(time.process_time() - began)
    return min(costs)


# --- showing ---


@pytest.mark.parametrize("kind", [list, tuple, set, collections.deque, dict.fromkeys])
def test_a_long_collection_shows_its_ends_and_its_size(kind):
    text = text_of(kind(range(500)), None).replace(": None", "")
    first, last = (", ".join(map(str, part)) for part in (range(8), range(476, 500)))
    assert text[1:-1] == f"{first}, ... (500 in all), {last}"


@pytest.mark.parametrize("value", [list(range(64)), {"a": [(1,), b"x", None]}, "x" * 1000, [[]], ()])
def test_a_short_value_shows_as_python_writes_it(value):
    assert text_of(value, None) == repr(value)


def test_the_text_of_a_field_has_a_limit():
    values = ["ab" * 50_000, [b"ab" * 50_000], set(range(100_000)), blocks(), blocks(Block)]
    assert max(len(text_of(value, None)) for value in values) < 50_000


def test_a_large_set_shows_its_size_without_a_look_at_its_items():
    class Item:
        written = 0

        def __repr__(self):
            Item.written += 1
            return "item"

    assert text_of({Item() for _ in range(501)}, None) == "{... (501 in all)}"
    assert Item.written == 0
    printed = run_lua("""
        for _, size in ipairs { 501, 6000 } do
           local set = {}
           for i = 1, size do set["k" .. i] = true end
           print(require "quorate.fields".shown { seen = set })
        end
    """).stdout.splitlines()
    assert printed == ["{ seen = { ... (501 in all) } }", "{ seen = { ... (over 5000 in all) } }"]


def test_a_comparison_sees_every_item():
    log = [(term, "x" * 2000 if term == 9 else "x") for term in range(6000)]
    assert text_of(log, None, by_fields=True) == repr(log)
    assert len(text_of(blocks(), None, by_fields=True)) < 200_000


def test_a_page_grows_in_proportion_to_its_run():
    def page_size(messages: int) -> int:
        class Keeper(q.Node):
            def on_start(self):
                self.log, self.text = [], ""
                self.send(1, 0)

            def on_message(self, sender, number):
                self.log.append(f"{self.random.getrandbits(128):x}")
                self.text += self.log[-1]
                if number < messages:
                    self.send(1, number + 1)

        c = q.Cluster(Keeper, nodes=1)
        c.run(30)
        return len(c.trace.html())

    sizes = [page_size(messages) for messages in (200, 400, 600)]
    assert sizes[2] - sizes[1] < 1.2 * (sizes[1] - sizes[0])


def test_shared_blocks_in_the_state_can_be_looked_at():
    c = started(lambda node: setattr(node, "state", blocks()))
    assert c.fingerprint == c.fork().fingerprint
    assert c.state(1)[0]["round"] == 24
    assert "'round': 24" in str(c.node(1))


def test_lua_shows_the_ends_of_long_values():
    printed = run_lua("""
        local fields = require "quorate.fields"
        local list, map = {}, {}
        for i = 1, 500 do list[i], map["k" .. 100 + i] = i, true end
        print(fields.shown(list))
        print((fields.described({ map = map, text = ("x"):rep(5000) }):gsub("%z", " ")))
        print(select(2, fields.described({ list = list }, true):gsub(",", "")))
    """).stdout.splitlines()
    first, last = (", ".join(map(str, part)) for part in (range(1, 9), range(477, 501)))
    assert printed[0] == f"{{ {first}, ... (500 in all), {last} }}"
    assert "k108 = true, ... (500 in all), k577 = true" in printed[1]
    assert '" ... (5000 in all) ... "' in printed[1]
    assert printed[2] == "499"


def test_a_log_shows_zero_bytes():
    c = q.Cluster("raft")
    c.client().put("a\0b", "x\0y")
    c.propose("p\0q")
    printed = run_lua(r"""
        local c = require "quorate".cluster {}
        c:client():put("a\0b", "x\0y")
        c:propose "p\0q"
        print(c:log(c.leader))
    """).stdout
    for text in str(c.log(c.leader)), printed:
        assert r"put a\u0000b = x\u0000y" in text and r"p\u0000q" in text


# --- refusing ---

TOO_LARGE = "may have 524288 bytes, and this one has more"


@pytest.mark.parametrize("make", [blocks, lambda: blocks(Block), lambda: ["x" * 400_000] * 100_000])
@pytest.mark.parametrize(
    "act",
    [q.Node.persist, q.Node.send_all, lambda n, v: n.send(1, v), lambda n, v: n.send(1, v, at_once=True)],
    ids=["persist", "send_all", "send", "at_once"],
)
def test_a_huge_message_is_refused_without_being_written(act, make):
    class Sender(q.Node):
        def on_start(self):
            act(self, make())

    with pytest.raises(q.QuorateError, match=TOO_LARGE):
        q.Cluster(Sender, nodes=2).run(1)


def test_a_message_of_exactly_the_limit_arrives_whole():
    message = ["x" * (lib.QRT_MESSAGE_MAX - 9), [7, 8]]
    assert len(q.plain.encode(message)) == lib.QRT_MESSAGE_MAX

    class Echo(q.Node):
        def on_start(self):
            self.send(1, message)

        def on_message(self, sender, got):
            self.got = got

    c = q.Cluster(Echo, nodes=1)
    c.run(1)
    assert c.node(1).got == message


@pytest.mark.parametrize("call", ["send(1, layer)", "send_all(layer)", "persist(layer)"])
def test_lua_refuses_a_huge_message_without_writing_it(call):
    run = run_lua(f"""
        local function on_start(self)
           local layer = {{}}
           for _ = 1, 25 do layer = {{ {{ parents = layer }}, {{ parents = layer }}, layer }} end
           self:{call}
        end
        print(require "quorate".cluster {{ protocol = {{ on_start = on_start }}, nodes = 2 }})
    """)
    assert TOO_LARGE in run.stdout + run.stderr


def deep() -> list[Any]:
    value: list[Any] = [1]
    for _ in range(5000):
        value = [value]
    return value


def doubled() -> list[Any]:
    value: list[Any] = [1]
    for _ in range(50):
        value = [value, value]
    return value


@pytest.mark.parametrize("make", [deep, lambda: range(1, 10**12), doubled], ids=["deep", "long", "doubled"])
@pytest.mark.parametrize(
    "call",
    [
        lambda value: q.Cluster().partition(value),
        lambda value: q.Cluster().crash(value),
        lambda value: q.Cluster().propose(value),
        lambda value: q.Cluster().node(value),
        lambda value: q.Cluster(network=value),
        lambda value: q.Cluster(network={"regions": value}),
        lambda value: q.Plan().crash(value),
        lambda value: q.sweep("raft", over={"nodes": value}),
        lambda value: q.campaign("raft", nodes=value),
    ],
)
def test_an_oversized_argument_is_refused(call, make):
    with pytest.raises(q.UsageError):
        call(make())


@pytest.mark.parametrize(
    "call",
    ["q.cluster {}:partition(x)", 'q.plan():at(1, "crash", { node = x })', "q.topology { jitter = x }"],
)
def test_lua_refuses_a_doubled_argument(call):
    run = run_lua(f"""
        local q, x = require "quorate", {{ 1 }}
        for _ = 1, 50 do x = {{ x, x }} end
        print(pcall(function() return {call} end))
    """)
    assert "repeats its shared parts" in run.stdout


@pytest.mark.parametrize("make", [deep, doubled])
def test_other_calls_refuse_an_oversized_list(make):
    detector = q.PhiDetector()
    for call in q.Cluster, q.campaign, q.Cluster().load, detector.observe, detector.observe_many:
        with pytest.raises(q.UsageError):
            call(make())
    for call in q.Plan, q.Cluster().run, lambda value: q.explore("paxos", proposals=value):
        with pytest.raises(q.UsageError):
            call(make())
    with pytest.raises(q.UsageError):
        q.Cluster().load(rate=make())


@pytest.mark.parametrize("size", [16_777_259, 100_000_007, 2**31 - 1, 2**61 - 1])
def test_an_oversized_maglev_table_is_refused(size):
    with pytest.raises(q.RangeError, match="16777216 entries"):
        q.maglev(["a"], size)


@pytest.mark.parametrize("command", ["replay", "view", "shrink"])
@pytest.mark.parametrize("depth", [1500, 5000])
@pytest.mark.slow(but=["5000-replay"])
def test_a_deeply_nested_run_file_is_refused(tmp_path, command, depth):
    (tmp_path / "run.json").write_text('{"a":' * depth + "1" + "}" * depth)
    arguments = [sys.executable, "-m", "quorate", command, "run.json"]
    done = subprocess.run(arguments, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert "Traceback" not in done.stderr
    assert done.returncode in (2, 4)


@pytest.mark.parametrize(
    "text",
    ["a = " + "[" * 600 + "]" * 600, "a = " + "{a=" * 5000 + "1" + "}" * 5000, "[" + "a." * 1500 + "a]"],
    ids=["lists", "tables", "heading"],
)
def test_a_deeply_nested_sweep_is_refused(tmp_path, text):
    (tmp_path / "deep.toml").write_text(text)
    arguments = [sys.executable, "-m", "quorate", "sweep", "deep.toml"]
    done = subprocess.run(arguments, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (done.returncode, len(done.stderr.splitlines())) == (2, 1)
    assert "deep.toml" in done.stderr and "nested" in done.stderr


# --- looking ---


def test_a_history_is_parsed_once():
    c = q.Cluster("raft")
    c.load(operations=5)
    history = c.history()
    assert history.operations is history.operations
    assert history.operations == json.loads(history.to_json())["history"]
    run_lua("""
        local c = require "quorate".cluster {}
        c:load { operations = 5 }
        local history = c:history()
        assert(rawequal(history.operations, history.operations) and #history.operations == 5)
    """)


def test_columns_that_are_made_late_are_those_of_the_snapshot():
    c = q.Cluster("raft")
    c.propose("x")
    early, late = c.trace, c.trace
    times = list(early.column("time"))
    c.load(operations=50)
    c.close()
    assert list(late.column("time")) == times
    assert [event.text for event in late] == [late.line(i) for i in range(len(times))]


@pytest.mark.parametrize("protocol", ["raft", "paxos", "2pc", "heartbeat"])
def test_the_quick_status_of_a_node_is_the_whole_one(protocol):
    c = q.Cluster(protocol)
    c.crash(3, at=0.5)
    c.run(1)
    for node in c.nodes:
        whole = c._handle.json(lib.qrt_cluster_node, node)
        assert c.node(node) == q.NodeStatus.from_report(whole | {"suspects": tuple(whole["suspects"])})
        assert whole.keys() <= vars(c.node(node)).keys()


def test_the_members_are_those_of_the_status():
    c = q.Cluster("raft", nodes=3, spares=2)
    c.wait_leader()
    c.add()
    c.remove(c.leader % 3 + 1)
    parts = {node.node: node.part for node in c.status().nodes}
    assert sorted(parts.values()) == ["", "learner", "voter", "voter"]
    assert c.members == {node: part for node, part in parts.items() if part}


def test_faults_and_leaders_are_those_of_the_whole_plot():
    c = q.Cluster("raft")
    c.crash("leader", at=0.5, for_=0.3)
    c.load(operations=300, think="20ms")
    whole = json.loads(c._plot_json(None))
    assert len(whole["leaders"]) > 1
    assert (c.faults(), c.leaders()) == (whole["faults"], whole["leaders"])


def test_a_ring_knows_its_nodes_after_every_change():
    ring = q.HashRing(["b", "a"])
    assert (len(ring), list(ring), "c" in ring) == (2, ["a", "b"], False)
    twin = ring.copy()
    ring.add("c")
    assert (len(ring), "c" in ring, "c" in twin) == (3, True, False)
    ring.remove("a")
    assert list(ring) == ["b", "c"]
    ring.close()
    with pytest.raises(q.ClosedError):
        len(ring)


def test_one_time_is_rounded_as_many_are():
    draw = random.Random(1)
    times = [draw.random() * 10.0**power for power in range(-9, 10) for _ in range(200)]
    times = [one for one in times if one < 9e9] + [0.0, 2**53 / 1e9, 1_800_000_000, 7]
    assert list(map(time_ns, times)) == list(times_ns(times).pointer)


@pytest.mark.parametrize("protocol", ["paxos", "benor"])
def test_earlier_looks_do_not_change_which_values_are_named(protocol):
    """The values come from calls that the cluster has forgotten, from a plan, and after a rollback."""

    def story(look: Callable[[q.Cluster], object]) -> list[str]:
        c = q.Cluster(protocol, nodes=3)
        c.propose("first")
        look(c)
        before = c.fork()
        c.propose("undone")
        kept = look(c)
        c.rollback(before)
        c.apply(q.Plan().after(0.5, "propose", node=1, value="planned"))
        look(c)
        c.run(1)
        c.propose("last")
        del kept
        return [row["says"] for row in c.tell()]

    told = story(lambda c: (c.tell(c.events), c.trace))
    assert told == story(lambda c: None)
    assert all(any(value in says for says in told) for value in ("first", "planned", "last"))


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["paxos", "2pc"])
def test_following_a_run_costs_no_more_when_it_is_long(protocol):
    def cost(operations: int) -> float:
        c = q.Cluster(protocol)
        c.load(clients=2, operations=operations)

        def follow() -> None:
            first = c.events
            c.transaction([1, 2]) if protocol == "2pc" else c.propose(first)
            assert c.tell(first)

        return least_cost(follow)

    assert cost(10_000) < 4 * cost(100)


@pytest.mark.slow
def test_the_length_of_a_trace_costs_less_than_its_columns():
    c = q.Cluster("raft")
    c.load(operations=20_000)
    assert 5 * least_cost(lambda: len(c.trace)) < least_cost(lambda: c.trace.column("time"))


@pytest.mark.slow
def test_a_fault_that_waits_for_a_message_costs_little_in_a_large_cluster():
    waiting, free = (q.Cluster("raft", nodes=100, detector="timeout", record="none") for _ in range(2))
    waiting.wait_leader()
    free.wait_leader()
    waiting.lose(on="send:vote_request")
    assert least_cost(lambda: waiting.run(0.04)) < 5 * least_cost(lambda: free.run(0.04))


@pytest.mark.slow
def test_the_length_of_a_trace_costs_no_more_when_it_is_long():
    def cost(seconds: str) -> float:
        c = q.Cluster("raft")
        c.run(seconds)
        return least_cost(lambda: [len(c.trace) for _ in range(200)])

    assert cost("3000s") < 3 * cost("10s")


@pytest.mark.slow
def test_the_length_of_a_trace_costs_no_more_after_many_calls():
    def cost(calls: int) -> float:
        c = q.Cluster("raft")
        for i in range(calls):
            c.propose(f"{i:1000}")
        return least_cost(lambda: [(c.propose("x"), len(c.trace)) for _ in range(100)])

    assert cost(5000) < 3 * cost(10)


def test_snapshots_and_forks_keep_their_own_calls():
    """They share the log of calls, to which the cluster goes on adding. A page repeats the run from it."""

    def call(c: q.Cluster, number: int) -> None:
        c.propose(f"{number:{number}}") if number % 3 else c.delay(number / 1e5, for_=0.01)

    c, twin = q.Cluster("raft"), q.Cluster("raft")
    kept = []
    for number in range(1, 30):
        call(c, number)
        kept.append((c.trace, c.fork()))
    c.close()
    for number, (snapshot, fork) in enumerate(kept, 1):
        call(twin, number)
        other = twin.fork()
        for one in fork, other:
            one.propose("only here")
        if number % 4 == 0:
            assert snapshot.html() == twin.trace.html()
            assert fork.trace.html() == other.trace.html()


def with_waiting_messages(count: int, release: str) -> q.Cluster:
    c = q.Cluster("raft")
    c.wait_leader()
    c.duplicate(on="send:append_reply", count=count, release=release)
    c.run(count / 30)
    assert sum(m["sent"] is not None and m["arrives"] is None for m in c.under_way()) == count
    return c


@pytest.mark.slow
@pytest.mark.parametrize("release", ["leader", "receive:vote_request"])
def test_messages_that_wait_for_a_release_do_not_slow_other_events(release):
    many, few = (with_waiting_messages(count, release) for count in (10_000, 10))
    assert least_cost(lambda: many.run(20)) < 3 * least_cost(lambda: few.run(20))


@pytest.mark.slow
def test_listing_old_messages_costs_in_proportion_to_their_number():
    many, few = (with_waiting_messages(count, "leader") for count in (5000, 250))
    assert least_cost(many.under_way) < 3 * 20 * least_cost(few.under_way)


@pytest.mark.parametrize("options", [{}, {"record": "last", "record_last": 1000}])
def test_snapshots_and_forks_keep_their_own_events(options):
    """They share the list of blocks, to which the cluster goes on adding."""

    def times(trace: q.Trace) -> list[float]:
        return list(trace.column("time"))

    c, twin = q.Cluster("raft", **options), q.Cluster("raft", **options)
    snapshots = []
    for _ in range(30):
        c.run(1)
        snapshots.append(c.trace)
        fork = c.fork()
        fork.crash(1)
        fork.run(1)
    c.close()
    for snapshot in snapshots:
        twin.run(1)
        assert times(snapshot) == times(twin.trace)


IDLE: dict[str, Callable[[q.Cluster], object]] = {
    "trigger": lambda c: c.crash(on="restore", for_=0.1),
    "named": lambda c: c.pause(on="receive:snapshot_chunk", for_=0.1),
    "trap": lambda c: c.lose(on="send:snapshot_chunk"),
    "later": lambda c: c.lose(on="send", at=1000),
}


@pytest.mark.slow
@pytest.mark.parametrize("kind", IDLE)
def test_faults_that_wait_in_vain_do_not_slow_other_events(kind):
    def cost(count: int) -> float:
        c = q.Cluster("raft")
        c.wait_leader()
        c.duplicate(on="send:append_reply", count=60_000, probability=0.01)
        for _ in range(count):
            IDLE[kind](c)
        return least_cost(lambda: c.run(20))

    assert cost(2000) < 3 * cost(10)


@pytest.mark.parametrize("seed", range(20))
def test_faults_that_wait_in_vain_change_no_other_fault(seed):
    """Many waiting faults are found through an index, and few are not."""

    def story(idle: int) -> str:
        draw, c = random.Random(seed), q.Cluster("raft", seed=seed)
        messages = ["send", "send:append_request", "send:append_reply", "send:vote_request", "send:~3"]
        moments = [*messages, "leader", "commit", "receive:append_reply", "rare", "first-decision", "timer"]
        for _ in range(6):
            at = draw.random()
            when = {"at": at, "until": at + draw.random(), "count": draw.randint(1, 4)}
            link = draw.choice([{}, {"from_": 1}, {"to": 2}, {"from_": 3, "to": 1}])
            draw.choice([c.lose, c.duplicate])(on=draw.choice(messages), **link, **when)
            by = draw.choice([{}, {"by": draw.randint(1, 3)}])
            c.pause(on=draw.sample(moments, draw.randint(1, 2)), for_=0.05, **by, **when)
        for _ in range(idle):
            IDLE["trigger"](c)
            IDLE["trap"](c)
        c.load(operations=10, think="50ms")
        c = c.fork()
        c.run(2)
        return c.hash

    assert story(1) == story(30)
