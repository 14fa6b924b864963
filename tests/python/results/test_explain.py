"""Explanations: the events that contradict each other, as data and in at most ten lines, in every place."""

import json
import re
import subprocess
import sys

import pytest
import quorate as q
from quorate._runs.campaigns import run_file

HISTORY = """{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 0, :type :invoke, :f :write, :value 2}
{:process 0, :type :ok, :f :write, :value 2}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 1}
"""


def quorate(*arguments: object) -> str:
    """What a command prints."""
    command = [sys.executable, "-m", "quorate", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def test_a_check_is_explained():
    with q.replay(run_file({"bug": "step-down-clears-vote"}, 264)) as c:
        result = c.check()
        why = result.explain("election-safety")
        assert why and why.event and why.against and why.against.time < why.event.time
        assert (why.against.says, why.event.says) == (
            "n2 becomes the leader of term 2",
            "n3 becomes the leader of term 2",
        )
        assert (why.quorums, why.shared) == ("shared", 1) and "n1 did both" in str(why)
        assert "role       leader" in c.trace.line(why.event.number or 0)
        assert why.act and why.act.number and why.against.time < why.act.time < why.event.time
        assert "<- the bug takes effect" in str(why) and result.explain() == why
        assert len(str(why).splitlines()) <= 10
        with pytest.raises(KeyError, match="no property 'luck' was checked"):
            result.explain("luck")
        held = result.explain("monotonic")
        assert not held and "monotonic: ok" in str(held)


def test_a_sound_run_has_nothing_to_explain():
    with q.Cluster("raft", seed=1) as c:
        c.propose("x")
        assert not c.check().explain() and str(c.check().explain()) == "nothing is violated"


def test_linearizability_names_the_return():
    with q.replay(run_file({"bug": "read-before-confirm"}, 5)) as c:
        violated = c.check()["linearizability"]
        assert violated.event is not None and violated.node > 32768
        assert "return" in c.trace.line(violated.event) and f"c{violated.node - 32768}" in c.trace.line(
            violated.event
        )
        why = violated.explain()
        assert why.against and why.against.number and why.against.number < violated.event


@pytest.mark.slow
def test_a_replay_is_explained_in_the_terminal(tmp_path):
    path = tmp_path / "run.json"
    path.write_text(json.dumps(run_file({"bug": "late-heartbeat-truncates"}, 3)))
    said = quorate("replay", path)
    assert "\ncommitted-never-truncated is violated: " in said
    culprit = re.search(r"\n +[\d.]+ s  n(\d) cuts its log", said)
    assert culprit
    data = json.loads(quorate("replay", "--json", path))["explained"]
    assert {e["event"]["node"] for e in data} == {int(culprit[1])} and data[0]["against"]["says"]


def test_a_history_is_explained(tmp_path):
    """A history has no trace, so its operations explain it."""
    with q.History.parse(HISTORY) as history:
        why = history.check("cas-register").explain()
        assert why.against and why.event and (why.against.number, why.event.number) == (1, 2)
        assert "write(2)" in why.against.says and "read() by client 1 returned 1" in why.event.says
        assert not history.check("counter").explain()
    (tmp_path / "history.edn").write_text(HISTORY)
    lines = quorate("check", tmp_path / "history.edn").splitlines()
    assert len(lines) <= 10 and lines[-3].startswith("  write(2)") and lines[-2].startswith("  read()")
