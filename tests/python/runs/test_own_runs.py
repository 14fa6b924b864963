"""Campaigns, replays and shrinking of protocols and properties of one's own."""

from __future__ import annotations

import asyncio
import json
import shutil
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from quorate.cli import main
from sizes import sized
from viewing import model_of


class FirstWins(q.Node):
    """Each node decides the first value that it hears of."""

    def on_start(self):
        self.state = None

    def on_propose(self, value, ticket):
        self.take(value)
        self.reply(ticket, self.state)

    def on_message(self, sender, message):
        self.take(message)

    def take(self, value):
        if self.state is None:
            self.state = value
            self.send_all(value)
            self.decide(1, value)


class Stumbles(q.Node):
    """Takes no proposals, and one of its timers fails."""

    def on_start(self):
        self.set_timer("step", 0.1)

    def on_timer(self, name):
        raise RuntimeError("the step is too high")


def everybody_knows(run):
    return "somebody does not know" if None in run.states.values() else None


def few_events(run):
    return "too many events" if run.cluster.events > 12000 else None


@pytest.mark.slow
def test_a_class_runs_in_campaigns_and_its_failing_run_is_found_again(tmp_path):
    result = q.campaign(FirstWins, 12, events=1000, properties=[everybody_knows], save=tmp_path)
    assert result.properties["agreement"] and result.properties["everybody-knows"]
    assert result.properties["no-exception"] == result.properties["progress"] == 0
    # extra properties do not change the runs
    assert result.hash == q.campaign(FirstWins, 12, events=1000).hash
    late = next(v for v in result.violations if "everybody-knows" in v.properties)
    assert late.file == f"{tmp_path}/FirstWins-{late.seed}.run.json"
    with q.replay(late.file) as c:
        judged = c.check()
        assert judged.hash == late.run["hash"] and judged["everybody-knows"].text == "somebody does not know"
        assert "somebody does not know" in str(model_of(c.trace.html(events=1000)))
    small = q.shrink(late.run, keep="everybody-knows")
    assert small["shrunk"]["kept"] == "everybody-knows" and small["events_min"] < 1000
    assert len(small["plan"]["directives"]) == 1 and small["code"] == late.run["code"]
    assert "agreement" in q.shrink(result.violations[1].run, keep="agreement")["violated"]


@pytest.mark.slow
def test_a_campaign_by_others_and_one_that_is_awaited_find_the_same():
    here = q.campaign(FirstWins, seeds=range(98, 102), events=500, properties=[everybody_knows])
    with ProcessPoolExecutor(1) as pool:
        fields = {"events": 500, "properties": [everybody_knows]}
        there = q.campaign(FirstWins, seeds=range(98, 102), executor=pool, **fields)
    awaited = asyncio.run(q.aio.campaign(FirstWins, seeds=range(98, 102), **fields))
    assert here.hash == there.hash == awaited.hash
    assert here.properties == there.properties == awaited.properties
    replayed = asyncio.run(q.aio.replay(here.violations[0].run))
    assert replayed.hash == here.violations[0].run["hash"]


def test_what_a_handler_raises_is_a_violation_and_silence_is_none():
    result = q.campaign(Stumbles, seeds=2, events=300)
    assert result.properties["no-exception"] == 2 and not result.stuck
    with q.replay(result.violations[0].run) as c:
        raised = "() raised RuntimeError: the step is too high (test_own_runs.py, line"
        assert raised in c.check()["no-exception"].text


def test_a_property_of_ones_own_judges_built_in_protocols():
    result = q.campaign("raft", seeds=5, properties=[few_events])
    assert 0 < result.properties["few-events"] < 5
    assert result.hash == q.campaign("raft", seeds=5).hash
    with q.replay(result.violations[0].run) as c:
        assert c.check()["few-events"].text == "too many events"
    assert q.replay(result.violations[0].run, properties=[]).check().verdict == "ok"
    frame = result.to_pandas()
    assert set(frame[frame["violates"] == "few-events"].index) == {v.seed for v in result.violations}


def terms(run):
    return ", ".join(sorted({state["term"] for state in run.states.values()}))


def test_the_states_of_built_in_protocols():
    """A property sees each node's state, as `cluster.state` gives it. With no states, every such property
    would hold trivially.
    """
    [found] = q.campaign("raft", seeds=1, events=1000, properties=[terms]).violations
    assert int(q.replay(found.run).check()["terms"].text) > 0


@pytest.mark.filterwarnings("default:.*has changed since this run was saved")
def test_the_commands_take_a_file_and_say_when_it_has_changed_or_is_gone(tmp_path, capsys):
    def command(code: int, *words: object) -> str:
        assert main(list(map(str, words))) == code
        return capsys.readouterr()[code == 2]

    own, runs = tmp_path / "first_wins.py", tmp_path / "runs"
    source = Path(__file__).read_text(encoding="utf-8")
    source = source[source.index("class FirstWins") : source.index("class Stumbles")]
    own.write_text(f"import quorate as q\n\n\n{source}")
    spec = ["--protocol", own, "--seeds", 2, "--events", 500, "--save", runs]
    file = json.loads(command(1, "campaign", *spec, "--json"))["violations"][0]["file"]
    assert json.loads(command(1, "replay", file, "--json"))["same"]
    assert json.loads(command(0, "shrink", file, "--json"))["code"]["protocol"]["name"] == "FirstWins"
    own.write_text(
        own.read_text().replace("self.decide(1, value)", "self.decide(self.random.getrandbits(60), value)")
    )
    assert main(["replay", file]) == 0 and "has changed since this run was saved" in capsys.readouterr().err
    own.rename(runs / own.name)  # beside the run
    assert main(["replay", file]) == 0 and "quorate: warning: " in capsys.readouterr().err
    (runs / own.name).unlink()
    assert "that file is gone: put it back" in command(2, "replay", file)


def test_a_class_of_a_notebook_is_handed_over():
    class Local(FirstWins):
        """Defined in a function, so it cannot be imported."""

    run = q.campaign(Local, seeds=range(2, 3), events=300).violations[0].run
    with pytest.raises(q.NotFoundError, match=r"defined inside a function: .*, or pass it"):
        q.replay(run)
    assert q.replay(run, protocol=Local).hash == run["hash"]


def agreement(run):
    return True


def test_no_verdict_hides_another():
    """Two properties of one name, or one with a checker's name, would hide a verdict, and are refused."""
    for given, text in (([agreement], "checked already"), ([few_events, few_events], "two properties")):
        for judge in (q.campaign, q.grade):
            with pytest.raises(q.ArgumentError, match=text):
                judge(FirstWins, seeds=1, events=300, properties=given)
    with pytest.raises(q.NotFoundError, match=r"no kind of event 'crashes'; there are .*crash"):
        q.campaign("raft", seeds=1, events=300, properties=[lambda run: run.events("crashes")])


def heals(run):
    """Disturbs a fork before it looks at the run."""
    with run.cluster.fork() as later:
        later.crash("all", disk="wiped")
        later.restart("all")
        later.run(1)
    assert set(run.states.values()) != {None}


def test_a_property_may_fork_the_run_and_plans_may_name_spares():
    result = q.campaign(FirstWins, seeds=2, events=300, properties=[heals])
    assert result.properties["heals"] == 0
    plan = q.Plan().at(0.5, "add").at(1, "promote", node=4)
    assert q.campaign("raft", 2, nodes=3, spares=2, plan=plan).ok
    with pytest.raises(q.RangeError, match="between 1 and 3, not 4"):
        q.campaign("raft", 2, nodes=3, plan=plan)
    with pytest.raises(q.UnsupportedError, match="cannot change its members"):
        q.campaign("raft", 2, nodes=3, plan=q.Plan().at(0.5, "add"))


def test_code_that_is_none():
    for given in (everybody_knows, ["everybody_knows"]):
        with pytest.raises(q.WrongTypeError, match="properties are a list of functions"):
            q.campaign(FirstWins, seeds=1, properties=given)
    for code in ({"protocol": 5}, {"properties": [{}]}, {"properties": 5}):
        with pytest.raises(q.ParseError, match="does not say where"):
            q.replay({"code": code})
    with pytest.raises(q.ParseError):
        q.replay('{"code": 5}')


@pytest.mark.slow
def test_the_commands_repeat_a_run_of_lua(tmp_path, capfd):
    """Lua has written the run file, and the class and the properties are in a Lua file."""
    if not shutil.which("lua5.4"):
        pytest.skip("no lua5.4")
    source = (ROOT / "tests/lua/test_own_runs.lua").read_text(encoding="utf-8")
    own, program = tmp_path / "first_wins.lua", tmp_path / "campaign.lua"
    own.write_text(source.partition("[[\n")[2].partition("]]")[0], encoding="utf-8")
    program.write_text(
        f"""local q = require "quorate"
local own = dofile [[{own}]]
local found = assert(q.campaign {{ protocol = own.FirstWins, seeds = 2, events = 300,
   save = [[{tmp_path}]] }})
assert(#found.violations > 0)""",
        encoding="utf-8",
    )
    assert main(["run", str(program)]) == 1 and "a result of the script fails" in capfd.readouterr().err
    file = next(tmp_path.glob("FirstWins-*.run.json"))
    assert main(["replay", str(file)]) == 1 and "decide differently" in capfd.readouterr().out
    assert main(["view", str(file), "--html", str(tmp_path / "run.html")]) == 0
    assert "<title>FirstWins" in (tmp_path / "run.html").read_text(encoding="utf-8")
    assert main(["shrink", str(file)]) == 0
    small = file.with_name(file.name.replace(".run.json", ".small.run.json"))
    shrunk = small.read_text(encoding="utf-8")
    assert json.loads(shrunk)["shrunk"]["steps"] == 2
    assert main(["shrink", str(file), "--keep", "nothing"]) == 2
    assert small.read_text(encoding="utf-8") == shrunk
    assert capfd.readouterr().err.startswith("quorate: the run does not violate 'nothing'")
    assert main(["view", str(file), "--html", str(tmp_path / "nowhere" / "run.html")]) == 2


class Ledger(q.Node):
    """Notes down every value that is proposed to it."""

    judged_by = ""

    def on_start(self):
        self.state = self.stored or []

    def on_propose(self, value, ticket):
        self.note_down([value, 0, 0], ticket)

    def note_down(self, entry, ticket):
        self.state.append(entry)
        self.persist(self.state)
        self.reply(ticket)


class Once(Ledger):
    """The same, but knows a request that is sent again."""

    def on_propose(self, value, ticket):
        entry = [value, self.session, self.sequence]
        if self.session and entry in self.state:
            self.reply(ticket)
        else:
            self.note_down(entry, ticket)


def no_value_twice(run):
    values = [value for value, *_ in run.states[1] or [] if value != "progress"]
    assert len(values) == len(set(values))


@pytest.mark.slow
def test_a_request_that_is_sent_again_can_be_recognised():
    """Clients resend, and networks duplicate: a node that does not check for that executes requests twice."""
    common = {"seeds": sized(6, 20), "nodes": 1, "events": 1000, "properties": [no_value_twice]}
    assert q.campaign(Ledger, **common).violations
    assert not q.campaign(Once, **common).violations


@pytest.mark.slow
def test_campaigns_take_a_workload():
    def small(run):
        assert all(len(value) <= 9 for value, *_ in run.states[1] or [] if value != "progress")

    common = {"seeds": 3, "nodes": 1, "events": 1000, "properties": [small]}
    assert not q.campaign(Ledger, workload={"value_size": 9}, **common).violations
    assert q.campaign(Ledger, workload=q.Workload(value_size=90), **common).violations
    with pytest.raises(q.OptionError, match="value_size"):
        q.campaign(Ledger, workload={"value_sise": 9}, **common)
    many, few = (q.campaign("raft", seeds=3, events=1000, workload={"clients": n}) for n in (12, 1))
    assert many.hash != few.hash


@pytest.mark.slow
def test_a_fault_model_bounds_crashes():
    """Without recovery, at most that many nodes crash and stay down, and the others make progress."""

    class Stops(Ledger):
        fault_model = {"crashes": "1", "crash_recovers": False}  # noqa: RUF012

    def one_stopped(run):
        assert len([s for s in run.states.values() if s is None]) <= 1

    found = q.campaign(Stops, seeds=sized(6, 20), nodes=4, events=1000, properties=[one_stopped])
    assert not found.violations and not found.stuck

    class Returns(Ledger):
        fault_model = {"crashes": "2"}  # noqa: RUF012

    def most_down(run):
        down, most = set(), 0
        for event in run.trace:
            (down.add if event.kind == "crash" else down.discard if event.kind == "start" else id)(event.node)
            most = max(most, len(down))
        return f"{most} down"

    seeds = sized(12, 30)
    bounded, free = (
        {v.text for v in q.campaign(kind, seeds, nodes=5, events=500, properties=[most_down]).violations}
        for kind in (Returns, Ledger)
    )
    assert bounded <= {"0 down", "1 down", "2 down"} and "2 down" in bounded and "5 down" in free

    class Wrong(Ledger):
        fault_model = {"crashes": "some"}  # noqa: RUF012

    with pytest.raises(q.RangeError, match="how many of n nodes may be down"):
        q.Cluster(Wrong)
