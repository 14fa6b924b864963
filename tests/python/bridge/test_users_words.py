"""A user's string that resembles one of our messages decides nothing."""

import dataclasses

import pytest
import quorate as q
from clicker import Clicker
from lua_support import run_lua


@pytest.mark.parametrize(("disk", "has_example"), [("did you mean", True), ("wipd", False)])
def test_only_a_real_suggestion_replaces_the_example_of_a_fault(disk, has_example):
    with pytest.raises(q.NotFoundError) as raised:
        q.Cluster().crash(1, disk=disk)
    assert ("a correct call" in str(raised.value)) == has_example
    call = f'pcall(c.crash, c, 1, {{ disk = "{disk}" }})'
    said = run_lua(f'local c = require "quorate".cluster {{}} print({call})')
    assert ("a correct call" in said.stdout) == has_example


@pytest.mark.parametrize("value", ["x; did you mean y", "x; a correct call: y"])
def test_a_wrong_value_is_shown_whole_before_the_example(value):
    with pytest.raises(q.WrongTypeError, match=f"{value}.*; a correct call: q.Cluster"):
        q.Cluster(delay=value)


def test_an_explanation_translates_no_value():
    values = ["a term b\\", "c term d\\"]
    [found] = q.explore("paxos", proposals=values, bug="one-ballot-variable").violations
    text = str(q.replay(found.run).check().explain())
    assert "a term b" in text and "a ballot b" not in text and "c ballot d" not in text


class Rounds(q.Node):
    def on_start(self):
        for number in (1, 2, 2) if self.id == 1 else ():
            self.send(2, f"round {number}")

    def on_message(self, sender, message):
        pass

    def on_propose(self, value, ticket):
        self.reply(ticket, str(self.wall > 0))


def test_only_equal_messages_are_repetitions():
    first, second, third = (e["gist"] for e in Clicker(q.Cluster(Rounds)).events if "gist" in e)
    assert first != second == third


def kinds(grade):
    return [caveat.kind for caveat in grade.caveats]


@pytest.mark.slow
def test_a_submission_cannot_write_a_caveat(tmp_path):
    (tmp_path / "mine.py").write_text("raise ValueError('time_scale in the fault model')")
    grade = q.grade(tmp_path / "mine.py", seeds=1)
    assert "time_scale" in str(grade.hints) and "timer-not-outlasted" not in kinds(grade)


@pytest.mark.slow
def test_only_the_listed_hints_of_a_grade_are_caveats():
    grade = q.grade(Rounds, seeds=4, events=300)
    assert "timer-not-outlasted" in kinds(grade)
    earlier = dataclasses.replace(grade, timeout_hints=None)  # as 0.7.0 has saved it
    assert "timer-not-outlasted" not in kinds(earlier)
    assert (earlier.hints, earlier.points) == (grade.hints, grade.points)
