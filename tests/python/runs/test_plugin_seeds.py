"""The marker `seeds` beside fixtures, other runners of tests, skips, timeouts and reports."""

from __future__ import annotations

import re
import signal
import textwrap

import pytest

pytest_plugins = ["pytester"]

HEAD = """
import asyncio, signal, unittest, pytest, quorate as q

log = []

class Split(q.Node):
    def on_start(self): self.decide(1, f"v{self.id}")
"""


@pytest.fixture
def run(pytester, monkeypatch):
    """Runs a suite with only our plugin, and those that the flags name."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")

    def run(source, *flags):
        pytester.makepyfile(test_it=HEAD + textwrap.dedent(source))
        return pytester.runpytest("-p", "quorate.pytest_plugin", "-Walways", "--tb=short", *flags)

    return run


def failing_seeds(result):
    return [int(seed) for seed in re.findall(r"^seed (\d+) fails", result.stdout.str(), re.M)]


def test_only_fixtures_that_depend_on_the_seed_are_renewed(run):
    source = """
        @pytest.fixture
        def plain():
            log.append("plain")
            yield
            log.append("-plain")

        @pytest.fixture
        def raft(cluster, plain):
            yield (c := cluster("raft"))
            log.append(f"-raft{c.status().options['seed']}")

        @pytest.fixture
        def dynamic(request):
            yield request.getfixturevalue("raft")
            log.append("-dynamic")

        class TestIt:
            @pytest.fixture
            def raft(self, raft): return raft

            @pytest.mark.seeds([7, 9])
            def test_marked(self, raft, dynamic, seed):
                assert raft is dynamic and raft.now == 0
                log.append(seed)

        def test_unmarked(raft):
            assert log == ["plain", 7, "-dynamic", "-raft7", 9, "-dynamic", "-raft9", "-plain", "plain"]
    """
    run(source).assert_outcomes(passed=2)


def test_a_fixture_fails_with_its_seed(run, pytester):
    source = """
        @pytest.fixture(params=["violation", "first setup", "setup", "teardown"])
        def made(cluster, seed, request):
            assert (request.param, seed) not in [("first setup", 1), ("setup", 3)]
            yield cluster(Split if (request.param, seed) == ("violation", 2) else "raft")
            assert (request.param, seed) != ("teardown", 4)

        @pytest.mark.seeds(5)
        def test_it(made): made.run(0.01)
    """
    result = run(source, "--junitxml=report.xml")
    result.assert_outcomes(failed=4)
    assert failing_seeds(result) == [2, 1, 3, 4]
    assert "seed 4 fails" in (pytester.path / "report.xml").read_text(encoding="utf-8")


def test_a_skip_ends_one_seed(run):
    source = """
        pytestmark = pytest.mark.seeds(3)

        @pytest.fixture
        def later(seed): return seed if seed > 1 else pytest.skip("too early")

        def test_fails(later): assert later != 3
        def test_passes(later): pass
        def test_all(seed): pytest.skip()
        def test_expected(seed): seed == 2 and pytest.xfail()
        def test_unexpected(seed): assert seed == 1 and pytest.xfail()
        def test_violated(cluster): cluster(Split).run(0.01), pytest.skip()
        def test_without_seed(): pass
    """
    result = run(source)
    result.assert_outcomes(failed=3, passed=2, skipped=1, xfailed=1)
    assert failing_seeds(result) == [3, 2, 1]
    result.stdout.fnmatch_lines(["*skipped 1 of 3 seeds: too early", "*no seed reaches this test*"])


def test_another_seed_of_the_suite_warns(run):
    source = """
        @pytest.mark.seeds(2)
        @pytest.mark.parametrize("seed", [50])
        def test_it(seed): assert seed in (1, 2)
    """
    result = run(source)
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["*your own `seed` hides the marker's seeds*"])


def test_unittest(run):
    source = """
        @pytest.mark.seeds(3)
        class Seeded:
            @pytest.fixture(autouse=True)
            def take(self, seed): self.seed = seed
            def setUp(self): self.seen = []

        class TestPlain(Seeded, unittest.TestCase):
            def test_fails(self):
                if self.seed == 1: self.skipTest("not this")
                self.assertNotEqual(self.seed, 2)
            def test_passes(self):
                self.seen.append(1)
                self.assertEqual(self.seen, [1])

        class TestAsync(Seeded, unittest.IsolatedAsyncioTestCase):
            async def test_fails(self): self.assertNotEqual(self.seed, 3)
    """
    result = run(source)
    result.assert_outcomes(failed=2, passed=1)
    assert failing_seeds(result) == [2, 3]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("plugin", "mark", "owner"),
    [("anyio.pytest_plugin", "anyio", "pytest"), ("pytest_asyncio.plugin", "asyncio", "pytest_asyncio")],
)
def test_async_plugins(run, plugin, mark, owner):
    pytest.importorskip(plugin)
    source = f"""
        import {owner}

        @pytest.fixture
        def anyio_backend(): return "asyncio"

        @{owner}.fixture
        async def client(cluster, seed):
            await (client := cluster("raft").client().aio).put("x", seed)
            yield client

        @pytest.mark.{mark}
        @pytest.mark.seeds(4)
        async def test_it(client): assert await client.get("x") != "3"
    """
    result = run(source, "-p", plugin)
    result.assert_outcomes(failed=1)
    assert failing_seeds(result) == [3]


@pytest.mark.parametrize("call", ["item.obj", "lambda: type(item).runtest(item)"])
def test_a_runner_that_bypasses_the_seeds_is_refused(run, pytester, call):
    pytester.makeconftest(f"def pytest_runtest_call(item): item.runtest = {call}")
    result = run("@pytest.mark.seeds(3)\ndef test_it(): pass")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["the marker seeds cannot repeat this test*"])


@pytest.mark.skipif(not hasattr(signal, "setitimer"), reason="needs alarms")
@pytest.mark.parametrize("runs", [1, 3])
def test_nothing_runs_after_a_timeout(run, runs):
    """The alarm ends in the first run, or during shrinking."""
    source = f"""
        @pytest.fixture
        def alarm():
            before = signal.setitimer(signal.ITIMER_REAL, 3600)
            yield
            signal.setitimer(signal.ITIMER_REAL, *before)
            assert len(log) == {runs}

        @pytest.mark.seeds(3)
        def test_it(alarm, cluster):
            log.append(cluster("raft").crash(1))
            if len(log) == {runs}:
                signal.alarm(0)
                pytest.fail("Timeout")
            assert False
    """
    result = run(source)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*Timeout" if runs == 1 else "*assert False", "the timeout*", "again: *"])


def test_shrinking_keeps_the_line_that_fails(run):
    """Without its fault, each test fails with the same words at another line. Their names are alike too."""
    source = """
        class Fussy(q.Node):
            def on_propose(self, value, ticket):
                if int(value) == 2: raise ValueError
                raise ValueError

        @pytest.fixture
        def up(cluster):
            c = cluster("raft")
            c.crash(1), c.crash(2, at=9)
            return sum(node.up for node in c.status().nodes)

        pytestmark = pytest.mark.seeds(1)

        def test_it(up):
            assert up != 3
            assert up != 2

        class TestNode:
            def test_it(self, cluster, up):
                (c := cluster(Fussy)).propose_later(str(up), node=1)
                c.run(0.01)
    """
    said = run(source).stdout.str()
    assert said.count("1 of its 2 faults are enough") == 2
    replayed = run(source, re.findall(r"--quorate-replay=\S+", said)[0])
    replayed.assert_outcomes(failed=1, deselected=1)
    assert "assert 2 != 2" in replayed.stdout.str()


CAVEATS = """
    class Refuses(q.Node):
        def on_request(self, request):
            reads = request["type"] == "read"
            self.fail(request, "key-does-not-exist" if reads else "temporarily-unavailable")

    class Quiet(q.Node):
        invariants = {"true": lambda nodes: True}

    def crash(c, *times):
        for at in times: c.crash("leader", at=at)
        c.run(1)

    def claim(cluster, kind, true): cluster(Quiet, **{kind: {"state": lambda nodes: true}}).run(0.01)

    def test_unmarked(cluster): crash(cluster(), 0.001)

    @pytest.mark.seeds(3)
    class TestSeeds:
        def test_idle(self, cluster, seed): crash(cluster(), seed / 1000)
        def test_idle_elsewhere(self, cluster, seed): crash(cluster(), *[0.9] * (seed == 2), 0.001)
        def test_nothing(self, cluster): cluster()
        def test_unknown(self, cluster, seed): seed > 1 and cluster(Refuses, workload="lin-kv").load()
        def test_unreached(self, cluster): claim(cluster, "sometimes", False)
        def test_required(self, cluster): claim(cluster, "must_reach", False)
        def test_once_crashed(self, cluster, seed): crash(cluster(), 0.9 if seed == 2 else 0.001)
        def test_once_checked(self, cluster, seed): cluster().run(1 if seed == 2 else 0)
        def test_once_reached(self, cluster, seed): claim(cluster, "must_reach", seed == 2)
"""


CALLS = """
    @pytest.mark.seeds(3)
    class TestSeeds:
        def test_moves(self, cluster, seed):
            c = cluster()
            for i in range(seed): c.crash(1, at=i / 5, for_=0.1)
            c.isolate(seed, at=90)
            c.run(1)
        def test_branches(self, cluster, seed):
            c = cluster()
            if seed == 1: c.crash(1, at=90)
            else: c.pause(2, at=90)
            c.run(1)
        def test_takes_turns(self, cluster, seed):
            c = cluster()
            c.pause(1, at=90 if seed == 1 else 0.1, for_=0.1)
            c.pause(1, at=0.1 if seed == 1 else 90, for_=0.1)
            c.run(1)
"""


def test_a_fault_is_known_by_its_call(run):
    calls = run(CALLS).reprec.getcalls("pytest_warning_recorded")
    assert [call.nodeid.rpartition("::test_")[2] for call in calls if call.nodeid] == ["moves", "branches"]


@pytest.mark.slow(but=["error"])
@pytest.mark.parametrize("action", ["always", "error"])
def test_a_caveat_warns_once_for_each_test(run, action):
    result = run(CAVEATS, f"-W{action}::UserWarning", "-Wignore::pytest.PytestWarning")
    result.assert_outcomes(passed=8, failed=2)
    result.stdout.fnmatch_lines(["*first in seed 2", "state is in must_reach, but *", "* in any seed: *"])
    calls = result.reprec.getcalls("pytest_warning_recorded")
    warned = [call.nodeid.rpartition("::test_")[2] for call in calls if call.nodeid]
    assert warned == ["unmarked", "idle", "idle_elsewhere", "nothing", "unreached"]


@pytest.mark.slow
def test_strict_fails_on_a_caveat(run):
    result = run(CAVEATS, "--quorate-strict")
    result.assert_outcomes(passed=3, failed=7)
    result.stdout.no_fnmatch_line("FAILED *test_once*")


def test_a_plugin_may_use_the_released_classes(run, pytester):
    conftest = """
        from quorate.testing import Clusters, Seeds

        def pytest_pyfunc_call(pyfuncitem):
            clusters = pyfuncitem.funcargs["cluster"] = Clusters(1)
            seeds = Seeds(pyfuncitem, clusters)
            assert seeds.run(2, 9) and seeds.replay({"seed": 7})
            assert (clusters.reached, clusters.required) == ({"never": 0}, set())
            clusters.warn_of_unreached()
            return seeds.run(None, range(3, 9))
    """
    source = """
        def never(nodes): return False

        class Quiet(q.Node):
            sometimes = [never]

        def test_it(cluster, seed):
            cluster(Quiet).run(0.1)
            assert seed != 4
    """
    pytester.makeconftest(conftest)
    result = run(source)
    assert failing_seeds(result) == [4]
    assert "never was never reached" in result.stdout.str()


def test_a_violation_in_a_teardown_counts_although_no_time_has_passed(run):
    source = """
        class Eager(q.Node):
            def on_propose(self, value, ticket): self.decide(1, value); self.reply(ticket)

        @pytest.fixture
        def late(cluster):
            yield (c := cluster(Eager))
            c.propose("b", node=2)

        def test_it(late): late.propose("a", node=1)
    """
    run(source).assert_outcomes(passed=1, errors=1)


def test_a_skip_of_unittest_hides_no_error_of_its_cleanup(run):
    source = """
        @pytest.mark.seeds(2)
        class TestIt(unittest.TestCase):
            def test_it(self):
                self.addCleanup(lambda: 1 / 0)
                self.skipTest("not today")
    """
    run(source).assert_outcomes(failed=1)
