"""The functions of a specification read the nodes' clocks. tests/lua/test_clocks.lua is the same for Lua."""

import contextlib

import pytest
import quorate as q


class Lease(q.Node):
    """n1 holds a lease for the first second, and the others from `second` on. A tick changes no field."""

    judged_by, second, ticks = "", 1.5, True

    def on_start(self):
        self.begins, self.ends = (0, 1) if self.id == 1 else (self.second, 1000)
        if self.ticks:
            self.set_timer("tick", 0.1)

    def on_timer(self, name):
        self.set_timer("tick", 0.1)

    @property
    def holds(self):
        return self.begins <= self.now < self.ends


class Early(Lease):
    second = 0.55


class Idle(Early):
    ticks = False


def one_lease(nodes):
    return sum(node.holds for node in nodes.values()) <= 1


def checked(kind, seconds, **given):
    with q.Cluster(kind, nodes=2, **given) as c:
        c.run(seconds)
        return c.check()


def test_a_step_that_changes_no_field_shows_an_overlap():
    assert checked(Lease, 2, invariants=[one_lease]).ok
    assert checked(Early, 2, invariants=[one_lease])["one-lease"].time == pytest.approx(0.6, abs=1e-5)


def test_a_check_sees_the_time_that_passed_without_a_step():
    with q.Cluster(Idle, nodes=2, invariants=[one_lease]) as c:
        c.run(0.5)
        first = c.check()
        assert first.ok and c.check()["one-lease"] == first["one-lease"]
        fork = c.fork()
        c.run(0.2)
        assert (c.check().verdict, fork.check().verdict) == ("violated", "ok")
        c.run(1)
        fork.run(0.3)
        assert c.check()["one-lease"].time == fork.check()["one-lease"].time == pytest.approx(0.6)


def test_an_overlap_that_begins_and_ends_without_a_step():
    assert checked(Idle, 2, invariants=[one_lease])["one-lease"].time == pytest.approx(0.6)


class Holder(q.Node):
    """It holds a lease for 10 s at a time, and gives it up `late` seconds after that."""

    judged_by, late = "", 0

    def on_start(self):
        self.on_timer("release")

    def on_timer(self, name):
        self.until = self.now + 10
        self.set_timer("release", 10 + self.late)


@pytest.mark.parametrize("drift", [0, 137, -50_000])
@pytest.mark.parametrize(("late", "verdict"), [(0, "ok"), (0.0001, "violated")])
def test_the_moment_before_a_step_is_checked(late, verdict, drift):
    kind = type("Holder", (Holder,), {"late": late})
    with q.Cluster(kind, nodes=1, invariants=[lambda nodes: nodes[1].now < nodes[1].until]) as c:
        c.skew(1, drift=drift)
        c.run(605)
        assert c.check().verdict == verdict


def test_an_invariant_may_begin_to_read_the_clock_late():
    with q.Cluster(Idle, nodes=2, invariants=[lambda nodes: 2 in nodes or nodes[1].now < 3]) as c:
        c.run(1)
        c.crash(2)
        c.run(1)
        assert c.check().ok
        c.run(2)
        assert c.check().verdict == "violated"


def test_a_check_does_not_call_an_invariant_that_reads_no_clock():
    calls = []
    with q.Cluster(Idle, nodes=2, invariants=[one_lease, lambda nodes: not calls.append(1)]) as c:
        c.run(0.1)
        c.pause(1)
        assert c.check().ok and len(calls) == 1


class Reads(q.Node):
    judged_by, count = "", 0

    def on_start(self):
        self.on_timer("tick")

    def on_timer(self, name):
        self.read, self.count = (self.now, self.wall), self.count + 1
        self.set_timer("tick", self.random.choice([0.1, 0.2, 0.07]))


def reads_as_the_handler(before, after):
    stepped = [i for i in after if after[i].count != before[i].count]
    return all(after[i].read == (node.now, node.wall) for i in stepped for node in (before[i], after[i]))


def disturbed(**given):
    with q.Cluster(Reads, nodes=3, **given) as c:
        c.run(1)
        c.skew(2, offset=-3, drift=200_000)
        c.skew(3, offset=7, drift=-100_000)
        c.run(1)
        c.crash(2)
        c.pause(3)
        c.run(0.5)
        c.restart(2)
        c.resume(3)
        c.run(1)
        return c.check(), c.hash, c.fingerprint


def test_a_property_reads_exactly_what_a_handler_reads_and_changes_nothing():
    result, *hashes = disturbed(steps=[reads_as_the_handler], invariants=[lambda nodes: nodes[1].wall > 0])
    assert result.ok and result["reads-as-the-handler"].judged > 50
    assert hashes == list(disturbed()[1:])


def test_each_node_has_its_own_clock_which_goes_on_in_a_pause_and_a_crash():
    seen, kept = {}, {}

    def looks(nodes):
        kept.update(nodes)
        seen.clear()
        seen.update({at: node.now for at, node in nodes.items()})
        return True

    with q.Cluster(Idle, nodes=3, invariants=[looks]) as c:
        c.skew(2, drift=500_000)
        c.pause(2)
        c.crash(3)
        c.run(2)
        c.check()
        assert seen == {1: 2, 2: 3}
        c.restart(3)
        assert seen == {1: 2, 2: 3, 3: 2}
        with pytest.raises(q.UsageError, match="only by a handler, or by a specification in a simulation"):
            _ = kept[1].now


def after(seconds):
    return lambda nodes: nodes[1].now >= seconds


@pytest.mark.parametrize("kind", [Idle, Early])
@pytest.mark.parametrize(
    ("role", "claim", "verdict"),
    [
        ("eventually", after(0.5), "ok"),
        ("eventually", after(9), "violated"),
        ("eventually", lambda nodes: nodes[1].now < 2, "violated"),
        ("leads_to", (after(0), after(0.5)), "ok"),
        ("leads_to", (after(0), after(9)), "violated"),
    ],
)
def test_a_goal_misses_its_deadline_only_if_it_is_seen_to_be_false(kind, role, claim, verdict):
    assert checked(kind, 3, settle=1, **{role: {"it": claim}})["it"].verdict == verdict


def test_a_step_long_after_the_deadline_finds_the_goal_true():
    with q.Cluster(Idle, nodes=2, settle=1, eventually={"it": after(0.5)}) as c:
        c.run(3)
        c.pause(2)
        c.resume(2)
        assert c.check()["it"].verdict == "ok"


def test_time_alone_reaches_a_state_and_begins_a_wait():
    result = checked(Idle, 3, sometimes={"late": after(2)}, leads_to={"it": (after(2), lambda nodes: False)})
    assert (result.sometimes["late"], result["it"].verdict) == (1, "unknown")


def hides_the_error(nodes):
    with contextlib.suppress(q.UsageError):
        return one_lease(nodes)
    return True


@pytest.mark.parametrize(
    "given",
    [
        {"invariants": {"it": one_lease}},
        {"invariants": {"it": hides_the_error}},
        {"invariants": {"it": lambda nodes: len(nodes) == 2 or one_lease(nodes)}, "crashes": 1},
        {"invariants": {"it": one_lease}, "grow": True},
        {"eventually": {"it": after(1)}},
        {"sometimes": {"it": after(1)}},
        {"leads_to": {"it": (after(1), lambda nodes: True)}},
        {"steps": {"it": lambda before, after: after[1].wall > 0}},
    ],
)
def test_the_model_checker_refuses(given):
    class Steps(Idle):
        def on_propose(self, value, ticket):
            self.ends = 0

    with pytest.raises(q.UnsupportedError, match=r"the property it reads a node's clock.*campaign"):
        q.explore(Steps, nodes=2, proposals=["a"], **given)


def is_young(nodes):
    return all(node.now < 0.5 for node in nodes.values())


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "invariant"), [(Early, one_lease), (Idle, is_young)])
def test_a_violation_replays_and_shrinks(kind, invariant):
    one, two = (q.campaign(kind, 4, nodes=2, events=50, jobs=jobs, invariants=[invariant]) for jobs in (1, 2))
    assert [found.run for found in one.violations] == [found.run for found in two.violations]
    for run in (one.violations[0].run, q.shrink(one.violations[0].run)):
        with q.replay(run) as c:
            result = c.check()
            assert [found.name for found in result.violations] == [invariant.__name__.replace("_", "-")]
            assert not result.caveats and c.hash == run["hash"]


@pytest.mark.slow
def test_a_live_cluster_says_that_it_cannot_check_the_invariant():
    result = checked(Early, 0, invariants=[one_lease], runtime="live", transport="tcp")
    assert result.verdict == "unknown" and "only a simulation" in result["one-lease"].text


def test_ctrl_c_interrupts_a_check():
    def interrupted(nodes):
        if nodes[1].now:
            raise KeyboardInterrupt
        return True

    with pytest.raises(KeyboardInterrupt):
        checked(Idle, 1, invariants=[interrupted])


@pytest.mark.parametrize("kind", [Early, Idle])
def test_an_exported_test_fails_too(kind):
    with q.Cluster(kind, nodes=2, invariants=[one_lease]) as c:
        c.run(0.7)
        script = q.PlaySession(c).script(regression=True)
    exec(script, scope := {kind.__name__: kind, "invariants": [one_lease]})
    with pytest.raises(AssertionError, match="one-lease"):
        scope["test_regression"]()
