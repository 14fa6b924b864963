"""Shrinking leaves no late fault, and needs few runs of a server."""

import json
import sys

import pytest
import quorate as q
from program_support import virtual
from quorate._runs.campaigns import run_file
from quorate.cli import main


@pytest.mark.slow
def test_no_late_fault_stays_only_to_keep_the_run_going():
    """Another property is violated first, so this run ends with its plan."""
    run = run_file({"bug": "snapshot-without-config"}, 1488)
    with q.replay(q.shrink(run, seconds=1e-9)) as c:
        harm = c.check()["state-machine-safety"]
        assert harm.verdict == "violated" and c.check()["leader-completeness"].time < harm.time - 0.1
        assert all(fault["start"] <= harm.time for fault in c.faults())


CALL = "bash -c ': </dev/tcp/{address}/1' 2>/dev/null || :; "  # a test must call a server
PAUSES = [{"at": at, "for": 0.5, "do": "pause", "node": 1} for at in range(1, 60, 2)]


def failing(plan, **description):
    """The run of a server that is ready after 3 s, when the plan begins."""
    server = q.Server(**{"command": "sleep 1000", "ready": "sleep 3"} | description)
    found = q.campaign(
        server, seeds=1, nodes=1, plan=q.Plan(plan), time_limit=60, recovery=0, determinism="skip"
    )
    return found.violations[0].run


@virtual
@pytest.mark.slow
def test_a_servers_late_faults_count_from_when_it_is_ready():
    small = q.shrink(failing(PAUSES, test=CALL + "sleep 4; false"), seconds=1e-9)
    assert [d["at"] for d in small["plan"]["directives"]] == [1, 3]


@virtual
@pytest.mark.slow
@pytest.mark.parametrize(
    "fields", [{"test": CALL + "sleep 4; false"}, {"test": CALL + "sleep 60", "check": "false"}]
)
def test_a_command_that_fails_anyway_loses_all_faults(fields):
    shrunk = q.shrink(failing(PAUSES, **fields), seconds=0)["shrunk"]
    assert shrunk["kept"] == list(fields)[-1] and shrunk["to"] == 0 and shrunk["tries"] <= 20


@virtual
@pytest.mark.slow
def test_one_crash_is_left_after_few_runs_and_a_terminal_sees_them(tmp_path, monkeypatch, capsys):
    plan = [*PAUSES, {"at": 20, "for": 4, "do": "crash", "node": 1}]
    run = failing(plan, command="sh -c 'mkdir {folder}/lock && sleep 1000'", test=CALL + "sleep 60")
    (tmp_path / "run.json").write_text(json.dumps(run))
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setenv("TERM", "xterm")
    assert main(["shrink", str(tmp_path / "run.json"), "--seconds", "0"]) == 0
    assert "\rshrinking: run " in capsys.readouterr().err
    small = json.loads((tmp_path / "run.small.run.json").read_text())
    (crash,) = small["plan"]["directives"]
    assert crash["do"] == "crash" and crash["at"] <= 0.1 and crash["for"] < 0.002
    assert small["shrunk"]["tries"] <= 35


class Clock(q.Node):
    """Takes a role after 3 s. It fails if its wall clock jumps later."""

    judged_by = ""

    def on_start(self):
        self.ticks = 0
        self.set_timer("tick", 0.5)

    def on_timer(self, name):
        self.ticks += 1
        if self.ticks == 6 and self.id == 1:
            self.become("leader")
        if self.ticks == 6:
            self.offset = self.wall - self.now
        assert self.ticks <= 6 or self.wall - self.now < self.offset + 30
        self.set_timer("tick", 0.5)

    def on_propose(self, value, ticket):
        self.reply(ticket)


def jump_after_trigger(**arguments):
    plan = q.Plan().isolate(on="restore").after(0.1, "loss", 0.1)
    plan = (
        plan.isolate(at=0, on="leader")
        .after(0.2, "heal")
        .after(0.1, "skew", 2, offset="60s")
        .after(4, "heal")
    )
    return q.campaign(Clock, seeds=1, nodes=3, events=100, plan=plan, **arguments).violations[0].run


def test_late_steps_go_also_behind_a_trigger_and_with_one_that_never_fired():
    small = q.shrink(jump_after_trigger(), seconds=1e-9)
    steps = [(step["do"], step.get("after")) for step in small["plan"]["directives"]]
    assert steps[:3] == [("partition", None), ("heal", 0.2), ("skew", 0.1)]


@pytest.mark.slow
def test_a_skew_behind_a_trigger_gets_its_time_in_a_list_of_steps():
    small = q.shrink(jump_after_trigger())
    (skew,) = [step for step in small["plan"]["directives"] if step["do"] == "skew"]
    assert small["shrunk"]["steps"] and skew["at"] == pytest.approx(3.3, abs=0.01)
