"""A campaign cannot see a timeout that is a comparison with the clock, and says so."""

import inspect
from typing import ClassVar

import pytest
import quorate as q


class Stamps(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.reply(ticket, str(self.wall))


class Scaled(Stamps):
    fault_model: ClassVar = {"time_scale": "1s"}


class NoClock(Stamps):
    wall = 0


@pytest.mark.parametrize("jobs", [1, 2])
def test_a_pass_says_that_such_timeouts_were_not_tested(jobs):
    found = q.campaign(Stamps, seeds=4, events=300, jobs=jobs)
    assert found.ok and "reads its clock" in found.warnings[0] and "time_scale" in str(found)
    assert not found.searchable and str(found).count("time_scale") == 1
    assert "timer-not-outlasted" in [caveat["kind"] for caveat in found.outcome["caveats"]]


@pytest.mark.slow
def test_an_exam_names_who_can_set_the_time_scale(tmp_path):
    (tmp_path / "exam.py").write_text('judged_by = ""\nseeds = 4\nevents = 300\n')
    (tmp_path / "stamps.py").write_text("import quorate as q\n" + inspect.getsource(Stamps))
    (grade,) = q.mark(tmp_path / "stamps.py", tmp_path / "exam.py")
    assert "the author of the exam can set time_scale" in str(grade)


@pytest.mark.parametrize("protocol", [Scaled, NoClock])
def test_no_warning_with_a_time_scale_or_without_a_clock(protocol):
    found = q.campaign(protocol, seeds=4, events=300)
    assert found.ok and "reads its clock" not in str(found)


@pytest.mark.slow
def test_a_grade_has_the_caveat():
    with pytest.raises(AssertionError, match="reads its clock"):
        q.grade(Stamps, seeds=4, events=300).assert_ok()
    q.grade(Scaled, seeds=4, events=300).assert_ok()
