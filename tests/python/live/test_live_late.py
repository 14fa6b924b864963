"""A plan that crashes and restarts faster than processes start: nothing hangs, and late directives are
reported.
"""

from __future__ import annotations

import pytest
import quorate as q
from live_support import PatientCluster

try:
    q.Cluster("raft", runtime="live").close()
except q.UnsupportedError as error:  # a build without the live runtime
    pytest.skip(str(error), allow_module_level=True)


@pytest.mark.slow
def test_a_plan_that_is_always_ahead_holds_nobody_up():
    """Crashes every 2 ms, faster than processes start. Status, faults and closing still work, although the
    plan has no end.
    """
    with PatientCluster("raft", nodes=3, runtime="live", transport="tcp", log="off") as c:
        c.apply(q.Plan().every("2ms", "crash", node="random", for_="1ms"))
        c.run_until(lambda c: (n := c.status().counts)["crashes"] > 3 and n["left_out"], every=0.1)
        result = c.check()
        c.loss(0.1)
        assert c.status().counts["faults"] > result.counts["faults"]
    counts = result.counts
    assert result.ok and counts["crashes"] > 3 and counts["late"] > 0 and counts["left_out"] > 0
    (line,) = (note for note in result.notes if "was ahead" in note)  # a busy machine adds other notes
    assert line.startswith(f"the plan was ahead of its processes: {counts['late']} faults came late, the ")
    assert f"; {counts['left_out']} crashes and pauses, overdue by a second, were left out" in line
    assert line in str(result)


def test_a_plan_that_can_be_kept_up_with_is_not_late():
    """In simulated time no directive is ever late."""
    with q.Cluster("raft", nodes=3) as c:
        c.apply(q.Plan().every("15ms", "crash", node="random", for_="10ms", until=1))
        c.run(2)
        result = c.check()
    assert result.counts["late"] == result.counts["left_out"] == 0 and not result.notes
