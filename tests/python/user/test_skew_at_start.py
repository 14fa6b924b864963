"""Nodes start before a skew at time 0, which matters to those that read the wall clock then."""

from __future__ import annotations

import pytest
import quorate as q


class Reader(q.Node):
    def on_start(self):
        if self.id == 1:
            self.early = self.wall
        self.set_timer("read", 0)

    def on_timer(self, name):
        self.late = self.wall


def kinds(result):
    return [caveat["kind"] for caveat in result.outcome["caveats"]]


@pytest.mark.parametrize("node", [1, "all"])
def test_an_offset_that_on_start_missed_gives_a_warning(node):
    with q.Cluster(Reader) as c:
        with pytest.warns(UserWarning, match="n1 has already read its wall clock"):
            c.skew(node, "5s")
        c.run(1)
        assert c.node(1).late - c.node(1).early == pytest.approx(5)
        assert "not-modelled" in kinds(c.check())


def test_a_sweep_warns_too():
    plans = [q.Plan(), q.Plan().skew(1, "5s")]
    with pytest.warns(UserWarning, match="n1 has already read its wall clock"):
        q.sweep(Reader, over={"plan": plans}, seeds=1, time=0.1, measure=["messages"], jobs=1)


@pytest.mark.parametrize("jobs", [1, 2])
def test_a_campaign_has_a_caveat(jobs):
    found = q.campaign(Reader, seeds=4, events=100, jobs=jobs, plan=q.Plan().skew(1, "5s"))
    assert "n1 has already read its wall clock" in str(found) and "not-modelled" in kinds(found)
    later = q.campaign(Reader, seeds=4, events=100, jobs=jobs, plan=q.Plan().skew(1, "5s", at=0.1))
    assert "not-modelled" not in kinds(later)


@pytest.mark.filterwarnings("error")
def test_other_skews_give_none():
    with q.Cluster(Reader) as c:
        c.skew(2, "5s")
        c.skew(1, drift=100)
        c.skew(1, "5s", at=0.5)
        c.run(1)
        c.skew(1, "6s")
        assert c.node(2).late - c.node(3).late == pytest.approx(5)
        assert "not-modelled" not in kinds(c.check())
