"""A campaign, its saved runs' replays in each language, a capture and shrinking agree about one run."""

import json

import pytest
import quorate as q
from lua_support import run_lua
from quorate._bridge.ffi import ffi, lib
from quorate._runs.campaigns import run_file
from quorate.cli import main
from sizes import LONG_FORM, sized

PROTOCOLS = [p["name"] for p in q.protocols() if p["name"] != "heartbeat"]  # no seed of that one fails
# Seeds beyond the fault model at which only a property of the run's end is violated.
AT_THE_END = {"raft": (57, "progress"), "versions": (85, "convergence")}


def failures(protocol, folder, **more):
    found = q.campaign(protocol, save=str(folder), **more)
    listed = [*found.report["violations"], *found.stuck]
    return [(one["file"], list(one["properties"])) for one in listed if "file" in one]


def failing_runs(protocol, folder):
    """Runs that fail by faults beyond the fault model, and by bugs. The short form takes the first."""
    start, runs = AT_THE_END[protocol][0] if protocol in AT_THE_END else 1, []
    for first in range(start, start + 400, 4):
        bugs = [{"bug": bug["name"], "events": 500} for bug in q.bugs(protocol)]
        for cause in [{"outside": True}, *bugs]:
            if not runs or (LONG_FORM and first < start + 8):
                runs += failures(protocol, folder, seeds=range(first, first + 4), **cause)
    return runs


def violated_in_python(file):
    with q.replay(file) as c:
        result = c.check()
    assert result.verdict == "violated"
    return [p.name for p in result.violations]


def violated_in_the_shell(file, capfd):
    assert main(["replay", file, "--json"]) == 1
    verdicts = json.loads(capfd.readouterr().out)["verdicts"]
    return [name for name, verdict in verdicts.items() if verdict == "violated"]


def violated_in_lua(files):
    program = """
        local q = require "quorate"
        for _, file in ipairs { %s } do
           local c <close> = assert(q.replay(file))
           local result, names = c:check(), {}
           assert(result.verdict == "violated")
           for _, p in ipairs(result.violations) do names[#names + 1] = p.name end
           print(table.concat(names, " "))
        end
    """
    return [line.split() for line in run_lua(program % ", ".join(map(json.dumps, files))).stdout.splitlines()]


@pytest.mark.slow
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_every_saved_run_replays_with_the_same_violations(protocol, tmp_path, capfd):
    runs = failing_runs(protocol, tmp_path)
    assert runs
    if protocol in AT_THE_END:
        assert [AT_THE_END[protocol][1]] in [names for _, names in runs]
    for file, names in runs:
        assert violated_in_python(file) == names == violated_in_the_shell(file, capfd)
    assert violated_in_lua([file for file, _ in runs]) == [names for _, names in runs]


@pytest.mark.slow
def test_a_run_with_late_heartbeats_fails_alike_everywhere(tmp_path, capfd):
    run = run_file({"protocol": "heartbeat", "options": {"detector": "timeout"}}, 1)
    run["options"]["delay"] = "20s"
    (file := tmp_path / "late.run.json").write_text(json.dumps(run))
    names = violated_in_python(file)
    assert [names] == [violated_in_the_shell(str(file), capfd)] == violated_in_lua([str(file)])


class Mute(q.Node):
    def on_propose(self, value, ticket):
        pass


class Counter(q.Node):
    judged_by = ""
    fault_model = {"crashes": "0"}  # noqa: RUF012

    def on_start(self):
        self.asked = 0

    def on_propose(self, value, ticket):
        self.asked += 1
        self.reply(ticket)


def tail_is_idle(nodes):
    assert nodes[5].asked < 0, "the tail is busy"


def tail_ends_idle(run):
    assert run.states[5]["asked"] < 0, "the tail is busy"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "more", "violated"),
    [
        (Mute, {}, ["progress"]),
        (Counter, {"invariants": [tail_is_idle]}, ["tail-is-idle"]),
        (Counter, {"properties": [tail_ends_idle]}, ["tail-ends-idle"]),
    ],
)
def test_a_saved_run_of_a_class_replays_with_the_same_violations(kind, more, violated, tmp_path, capfd):
    [(file, names)] = failures(kind, tmp_path, seeds=1, nodes=5, events=200, **more)
    assert names == violated == violated_in_python(file) == violated_in_the_shell(file, capfd)


@pytest.mark.slow
def test_a_stuck_run_of_a_lua_protocol_fails_in_lua_and_in_the_shell(tmp_path, capfd):
    (tmp_path / "mute.lua").write_text("return { name = 'mute', on_propose = function() end }")
    mute, folder = (json.dumps(str(path)) for path in (tmp_path / "mute.lua", tmp_path))
    run_lua(f'require("quorate").campaign {{ protocol = dofile {mute}, seeds = 1, save = {folder} }}')
    [file] = map(str, tmp_path.glob("*.run.json"))
    assert violated_in_lua([file]) == [["progress"]] == [violated_in_the_shell(file, capfd)]


def test_a_saved_violation_that_nothing_judges_is_unknown():
    def never(run):
        return False

    run = q.campaign("raft", 1, events=300, properties=[never]).violations[0].run
    with q.replay({**run, "code": None}) as c:
        assert (c.check().verdict, c.check()["never"].verdict) == ("unknown", "unknown")


def test_a_lua_replay_judges_by_the_properties_that_it_is_given():
    program = """
        local q = require "quorate"
        local never = { never = function() return false end }
        local found = q.campaign { protocol = "raft", seeds = 1, events = 300, properties = never }
        for _, properties in ipairs { never, {} } do
           print(q.replay(found.violations[1].run, { properties = properties }):check().verdict)
        end
    """
    assert run_lua(program).stdout.split() == ["violated", "ok"]


def test_the_shell_replays_a_lua_error_from_another_path(tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "slip.lua").write_text('return { name = "Slip", on_propose = function() error "oh" end }')
    run_lua('require "quorate".campaign { protocol = require "slip", seeds = 1, events = 300, save = "." }')
    (saved,) = tmp_path.glob("*.json")
    assert main(["replay", str(saved)]) == 1
    printed = capfd.readouterr()
    assert "slip.lua:1: oh" in printed.out
    assert "the replay has another hash" not in printed.err


class Moody(Counter):
    """Its messages depend on how many nodes this process has started."""

    started = 0

    def on_start(self):
        super().on_start()
        Moody.started += 1
        self.send_all(Moody.started)

    def on_message(self, sender, message):
        pass


@pytest.mark.filterwarnings("ignore:.*all nodes share it")
def test_a_seed_whose_two_runs_differ_fails_in_its_replay():
    found = q.campaign(Moody, range(100, 101), events=200)
    assert list(found.violations[0].properties) == ["determinism"]
    with q.replay(found.violations[0].run) as c:
        assert [p.name for p in c.check().violations] == ["determinism"]
    with pytest.raises(q.UnsupportedError):
        q.shrink(found.violations[0].run)


def test_a_capture_has_the_properties_of_its_cluster(tmp_path):
    with q.Cluster("raft", nodes=3, capture=str(tmp_path / "capture")) as c:
        c.load(operations=100, read="stale")
        judged = {p.name: p.verdict for p in c.check().properties}
    assert "read-committed" in judged
    assert {p.name: p.verdict for p in q.replay(tmp_path / "capture").properties} == judged


@pytest.mark.slow
def test_a_campaign_counts_any_number_of_properties():
    """Each seed violates a property of another name. Rows have bits for the first 64."""
    campaign, run = ffi.new("qrt_campaign **"), ffi.new("qrt_cluster **")
    assert not lib.qrt_campaign_new_script(
        campaign, ffi.NULL, b'{"protocol": "floodset", "seeds": 70, "events": 1}'
    )
    for seed in range(70):
        assert not lib.qrt_campaign_next(campaign[0], run)
        while lib.qrt_cluster_replay_run(run[0]) == lib.QRT_MORE:
            pass
        for other in range(70 if seed == 0 else 0):
            assert not lib.qrt_cluster_judge(run[0], b"held-%d" % other, ffi.NULL)
        assert not lib.qrt_cluster_judge(run[0], b"own-%d" % seed, b"it is wrong")
        assert not lib.qrt_campaign_enter(campaign[0], run[0])
        lib.qrt_cluster_free(run)
    report = json.loads(ffi.string(lib.qrt_campaign_report(campaign[0])))
    lib.qrt_campaign_free(campaign)
    assert [one["properties"] for one in report["violations"]] == [[f"own-{seed}"] for seed in range(70)]
    assert all(report["properties"][f"own-{seed}"] == 1 for seed in range(70))


@pytest.mark.slow
def test_a_run_and_a_grade_have_room_for_many_claims_and_properties():
    def named(name, function):
        return type("Named", (), {"__name__": name, "__call__": staticmethod(function)})()

    class Claiming(Counter):
        invariants = {f"holds-{i}": lambda nodes: True for i in range(63)} | {"last": lambda nodes: False}

    found = q.campaign(Claiming, 1, events=1, workload={"clients": 1, "think": 1})
    assert list(found.violations[0].properties) == ["last"]
    properties = [named(f"own-{i}", lambda run, i=i: i < 99) for i in range(100)]
    grade = q.grade(Counter, 1, events=1, workload={"clients": 1, "think": 1}, properties=properties)
    assert [p.name for p in grade.properties if p.verdict == "violated"] == ["own-99"]


def test_an_argument_of_a_replay_replaces_the_saved_functions():
    run = q.campaign(Counter, 1, nodes=5, events=1, invariants=[tail_is_idle]).violations[0].run
    with q.replay(run, invariants={"any": lambda nodes: True}) as c:
        assert c.check().verdict == "ok"


def test_a_replay_refuses_the_arguments_of_the_other_kind(tmp_path, capfd):
    with q.Cluster("raft", capture=str(tmp_path / "capture")) as c:
        c.run(1)
    with pytest.raises(q.ArgumentError, match="properties"):
        q.replay(tmp_path / "capture", properties=[tail_ends_idle])
    [(file, _), *_] = failures("versions", tmp_path, seeds=range(36, 37), outside=True)
    assert main(["replay", file, "--bug", "any"]) == 2 and "--bug" in capfd.readouterr().err
    program = f"""
        local q = require "quorate"
        print(pcall(q.replay, {json.dumps(file)}, "any"))
        print(pcall(q.replay, {json.dumps(file)}, {{ settle = 1 }}))
        print(pcall(q.replay, {json.dumps(str(tmp_path / "capture"))}, {{ properties = {{}} }}))
    """
    assert [line.split()[0] for line in run_lua(program).stdout.splitlines()] == ["false"] * 3


@pytest.mark.parametrize("field", ["options", "workload", "plan"])
def test_a_damaged_run_file_is_a_parse_error(field):
    run = q.campaign(Mute, 1, events=1).stuck[0]["run"]
    for damaged in ({**run, field: 3}, {name: one for name, one in run.items() if name != field}):
        with pytest.raises(q.ParseError, match=field):
            q.replay(damaged)


def test_values_that_python_converts_are_refused_by_name():
    with pytest.raises(q.WrongTypeError, match="save"):
        q.campaign("raft", 1, save=True)
    with pytest.raises(q.WrongTypeError, match="save"):
        q.explore("paxos", proposals=["a"], save=True)
    for name in ("mix", "read"):
        with q.Cluster("raft") as c, pytest.raises(q.WrongTypeError, match=name):
            c.load(**{name: 1})


# --- shrinking keeps the reason ---


def shrunk_violations(**claims):
    """Without clients, a trial has few events."""
    run = q.campaign(Counter, 1, nodes=5, events=1, **claims).violations[0].run
    quiet = {**run, "hash": "0", "workload": {"clients": 0}, "options": {"nodes": "5"}}
    with q.replay(q.shrink(quiet)) as c:
        return c.check().violations


@pytest.mark.slow
def test_a_shrunk_run_makes_no_other_invariant_raise():
    claims = {"never": lambda nodes: False, "fourth": lambda nodes: nodes[4].asked >= 0}
    assert [p.name for p in shrunk_violations(invariants=claims)] == ["never"]


CLAIMS = [{"invariants": [tail_is_idle]}, {"eventually": [tail_is_idle]}, {"properties": [tail_ends_idle]}]


@pytest.mark.slow
@pytest.mark.parametrize("claim", CLAIMS[: sized(1, 3)])
def test_a_shrunk_run_keeps_the_node_that_a_function_reads(claim):
    [violation] = shrunk_violations(**claim)
    assert "the tail is busy" in violation.text


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["properties", "eventually", "invariants"][: sized(1, 3)])
def test_a_shrunk_run_keeps_the_node_that_a_lua_function_reads(kind):
    tail = "x:states()[5].asked" if kind == "properties" else "x[5].state.asked"
    program = f"""
        local q = require "quorate"
        local counter = {{ name = "counter", judged_by = "", fault_model = {{ crashes = "0" }} }}
        function counter:on_start() self.state = {{ asked = 0 }} end
        function counter:on_propose(_, ticket) self:reply(ticket) end
        local claim = {{ idle = function(x) assert({tail} < 0, "the tail is busy") return true end }}
        local found = q.campaign {{ protocol = counter, seeds = 1, nodes = 5, events = 1, {kind} = claim }}
        local run, own = found.violations[1].run, {{ protocol = counter, {kind} = claim }}
        run.workload, run.options = {{ clients = 0 }}, {{ nodes = "5" }}
        local c <close> = assert(q.replay(assert(q.shrink(run, nil, own)), own))
        print(c:check().violations[1].text)
    """
    assert "the tail is busy" in run_lua(program).stdout


# --- nothing is excused or claimed without a reason ---


class Silent(q.Node):
    pass


class SkipsThird(q.Node):
    judged_by = "reliable-broadcast convergence"

    def on_propose(self, value, ticket):
        self.note_broadcast(value)
        self.on_message(self.id, value)
        self.send(2, value)
        self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)
        self.note_replica(message)


@pytest.mark.parametrize("fault", [None, "crash"])
def test_a_byzantine_node_excuses_no_honest_one(fault):
    with q.Cluster(SkipsThird, nodes=4, byzantine={4: Silent}) as c:
        if fault:
            c.crash(4)
        c.propose("a", node=1)
        c.run(1)
        violations = {p.name: p.text for p in c.check().violations}
    assert set(violations) == {"broadcast-agreement", "convergence"}
    assert all("n3" in text for text in violations.values())


def test_a_paused_byzantine_node_excuses_no_eventually():
    with q.Cluster(Counter, nodes=4, byzantine={4: Silent}, eventually={"never": lambda nodes: False}) as c:
        c.pause(4)
        c.run(20)
        assert c.check()["never"].verdict == "violated"


class SlowGossip(q.Node):
    judged_by = "convergence"
    fault_model = {"crashes": "0"}  # noqa: RUF012

    def on_start(self):
        self.value = 0
        self.on_message(self.id, 0)
        self.set_timer("round", 30)

    def on_propose(self, value, ticket):
        self.on_message(self.id, self.value + 1)
        self.reply(ticket)

    def on_timer(self, name):
        self.send_all(self.value)
        self.set_timer("round", 30)

    def on_message(self, sender, value):
        self.value = max(self.value, value)
        self.note_replica(self.value)


def test_settle_gives_convergence_its_time():
    assert not q.campaign(SlowGossip, 3, events=200, settle=5).ok
    assert q.campaign(SlowGossip, 3, events=200).ok  # the default grows with the timers
    assert q.campaign(SlowGossip, 3, events=200, settle=120).ok


class Patient(SlowGossip):
    settle = 120


def test_a_replay_has_the_settle_of_its_run_unless_it_is_given_another():
    run = q.campaign(Patient, 3, events=200, settle=1).violations[0].run
    with q.replay(run) as saved, q.replay(run, settle=120) as longer:
        assert (saved.check().verdict, longer.check().verdict) == ("violated", "ok")


class LateRelay(q.Node):
    workload = "broadcast"

    def on_start(self):
        self.seen = []
        self.set_timer("relay", 40)

    def on_broadcast(self, request):
        self.seen.append(request["message"])
        self.reply(request)

    def on_read(self, request):
        self.reply(request, self.seen)

    def on_timer(self, name):
        self.send_all(self.seen)
        self.set_timer("relay", 40)

    def on_message(self, sender, seen):
        self.seen = sorted({*self.seen, *seen})


def test_settle_gives_a_named_workload_its_time():
    asked = {"nodes": 2, "plan": q.Plan().at(0, "heal"), "time_limit": 2}
    assert not q.campaign(LateRelay, 1, **asked).ok
    assert q.campaign(LateRelay, 1, settle=100, **asked).ok


class Broadcast(q.Node):
    judged_by = "reliable-broadcast fifo-order causal-order convergence"
    fault_model = {"links": "reliable,fifo"}  # noqa: RUF012

    def on_start(self):
        self.note_replica(0)

    def on_propose(self, value, ticket):
        self.note_broadcast(value)
        self.note_delivery(value)
        self.send_all(value)
        self.reply(ticket)

    def on_message(self, sender, message):
        self.note_delivery(message)


@pytest.mark.parametrize("proposals", [["a"], ["a", "b"]])
def test_a_search_has_evidence_for_the_properties_that_a_run_has(proposals):
    with q.Cluster(Broadcast, nodes=2) as c:
        for value in proposals:
            c.propose(value, node=1)
        c.run(1)
        in_a_run = {p.name: p.judged > 0 for p in c.check().properties}
    judged = q.explore(Broadcast, nodes=2, proposals=proposals).judged
    assert in_a_run["fifo-order"] == (len(proposals) > 1)
    assert {name: judged[name] > 0 for name in in_a_run} == in_a_run
