"""A timer never fires before the node's clock has reached its deadline."""

import pytest
import quorate as q


class Deadlines(q.Node):
    judged_by = ""

    def on_start(self):
        self.fired, self.early, self.late, self.deadlines = 0, 0, 0.0, {}
        for name in "abc":
            self.wait(name)

    def wait(self, name):
        self.deadlines[name] = self.now + self.random.choice([0.1, 1 / 3, 1e-10, self.random.random()])
        self.set_timer(name, self.deadlines[name] - self.now)

    def on_timer(self, name):
        self.fired += 1
        self.early += self.now < self.deadlines[name]
        self.late = max(self.late, self.now - self.deadlines[name])
        self.wait(name)


DRIFTS = q.Plan().skew(1, drift=-500_000, every=0.7, for_=0.3).skew(1, drift=333_333, every=1.1, for_=0.2)


@pytest.mark.parametrize("options", [{}, {"plan": DRIFTS}])
def test_a_timer_fires_at_its_deadline(options):
    c = q.Cluster(Deadlines, nodes=1, **options)
    c.run(100)
    node = c.node(1)
    assert node.fired > 500
    assert node.early == 0 and node.late < 1e-7


class Strict(Deadlines):
    def on_timer(self, name):
        super().on_timer(name)
        assert not self.early


@pytest.mark.slow
def test_a_live_timer_is_never_early():
    with q.Cluster(Strict, nodes=1, runtime="live", transport="ipc", plan=DRIFTS) as c:
        c.run(2.5)
        assert c.status().nodes[0].up


class Ticks(q.Node):
    def on_start(self):
        self.ticks, self.last = 0, self.now
        self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.ticks += self.now - self.last >= 0.1
        self.last = self.now
        self.set_timer("tick", 0.1)


def test_rounding_does_not_delay_a_periodic_timer():
    c = q.Cluster(Ticks, nodes=1)
    c.run(60)
    assert c.node(1).ticks == 600
