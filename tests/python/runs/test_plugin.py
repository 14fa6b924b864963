"""The pytest plugin in suites of its own: what it finds, what it says, and that it costs others nothing."""

from __future__ import annotations

import json
import re
import subprocess
import sys

import pytest
import quorate as q
import quorate.testing
from checkout import ROOT
from manual import blocks

pytest_plugins = ["pytester"]


@pytest.fixture
def suite(pytester: pytest.Pytester) -> pytest.Pytester:
    """A folder for a suite that does not load Hypothesis' plugin, which would take a second each time."""
    pytester.makeini("[pytest]\naddopts = -p no:hypothesispytest -p no:xdist")
    return pytester


# Nothing is wrong with the first; the second breaks a promise of Raft, under many faults.
MARKED = """
    import pytest
    import quorate as q

    runs = []

    @pytest.mark.seeds(40)
    def test_sound(cluster, seed):
        runs.append(seed)
        c = cluster("raft", nodes=5)
        old = c.wait_leader()
        c.crash(old)
        assert c.wait_leader(other_than=old) != old

    def test_they_were_forty():
        assert runs == list(range(1, 41))

    @pytest.mark.seeds(range(10, 100))
    def test_forgets(cluster, seed):
        c = cluster("raft", nodes=5, bug="vote-before-sync")
        c.apply(q.Plan.draw("raft", 5, seed, 3.0))
        c.load(clients=4, operations=100)
        c.run(3)
"""


@pytest.mark.slow
def test_a_failing_seed_is_small_told_and_replayed(suite: pytest.Pytester) -> None:
    """The report has the failure, the faults that suffice for it, and the page. The printed command repeats
    it.
    """
    suite.makepyfile(test_it=MARKED)
    result = suite.runpytest()
    result.assert_outcomes(passed=2, failed=1)
    said = result.stdout.str()
    violated = re.search(r"^(durability|election-safety) is violated: .*$", said, re.M)
    assert violated and "the rule: " in said
    few, many = re.search(r"^seed \d+ fails; (\d) of its (\d+) faults", said, re.M).groups()  # type: ignore[union-attr]
    assert int(few) < int(many) / 2
    [page] = re.findall(r"^what happened: (.*)$", said, re.M)
    assert "<html" in (suite.path / page).read_text(encoding="utf-8")
    [again] = re.findall(r"^again: pytest (.*)$", said, re.M)
    replayed = suite.runpytest(*again.split())
    replayed.assert_outcomes(failed=1)
    assert violated[0] in replayed.stdout.str()
    # Given the whole suite, the file still selects its own test.
    suite.runpytest(again.split()[1]).assert_outcomes(failed=1, deselected=2)


def test_a_failing_assertion_is_the_tests_own(suite: pytest.Pytester) -> None:
    """A failed assertion is shown with its values, at its own line, and without a frame of ours."""
    suite.makepyfile(
        """
        import pytest

        @pytest.mark.seeds(40)
        def test_small(seed):
            assert seed < 17

        @pytest.mark.seeds(3)
        def test_fickle(seed, runs=[]):
            runs.append(seed)
            assert len(runs) != 2

        @pytest.mark.seeds(0)
        def test_none(seed):
            pass

        @pytest.mark.seeds(3)
        def test_skipped(seed):
            pytest.skip("not here")

        @pytest.mark.seeds(3)
        def test_nobody(cluster):
            cluster("raft").crash("all")
            cluster("raft", nodes=1, timeout="1ms").wait_leader()
        """
    )
    result = suite.runpytest()
    result.assert_outcomes(failed=4, skipped=1)
    result.stdout.fnmatch_lines(
        ["*assert 17 < 17", "seed 17 fails", "again: pytest test_*::test_small --quorate-replay=*-17.json"]
    )
    result.stdout.fnmatch_lines(["seed 2 failed, but not in the same way again: *"])
    result.stdout.fnmatch_lines(["the marker seeds takes how many, or which, not 0"])
    result.stdout.fnmatch_lines(
        [
            ">*wait_leader()",
            "E *NoLeaderError: no leader: *",
            "seed 1 fails; 0 of its 1 *",
            "what happened: *",
        ]
    )
    assert not re.search(r"quorate/\w+\.py", result.stdout.str())
    suite.runpytest("--quorate-seeds=16", "-k", "small").assert_outcomes(passed=1, deselected=4)
    suite.runpytest("--quorate-seeds=0", "-k", "small").assert_outcomes(failed=1, deselected=4)


def test_every_cluster_of_a_test_is_judged(suite: pytest.Pytester) -> None:
    """That includes a closed cluster, a fork, and one with the test's own protocol, also after a failure."""
    suite.makepyfile(
        """
        import quorate as q

        class Bad(q.Node):
            def on_message(self, sender, message): raise ValueError("no such message")
            def on_propose(self, value, ticket): self.send_all(value)

        def run(c):
            crash = {"id": 2, "at": 1.423, "for": 0.465, "do": "crash", "disk": "kept", "effect": 3}
            pause = {"id": 6, "at": 1.507, "for": 0.525, "do": "pause", "node": "leader"}
            c.apply(q.Plan([{**crash, "node": "random"}, pause]))
            c.run(5)

        def test_sound(cluster):
            assert cluster("paxos").propose("x")

        def test_closed(cluster):
            with cluster(nodes=5, seed=18, bug="vote-before-sync") as c:
                run(c)

        def test_fork(cluster):
            c = cluster(nodes=5, seed=18, bug="vote-before-sync")
            run(c.fork())

        def test_own(cluster):
            c = cluster(Bad)
            c.propose_later("x", node=1)
            c.run(1)

        def test_fails_first(cluster):
            run(cluster(nodes=5, seed=18, bug="vote-before-sync"))
            assert False
        """
    )
    result = suite.runpytest()
    result.assert_outcomes(passed=1, failed=4, errors=1)
    said = result.stdout.str()
    assert said.count("\ndurability is violated") == 3 and "ValueError: no such message" in said


@pytest.mark.slow
def test_the_page(suite: pytest.Pytester) -> None:
    """Its examples of the marker pass."""
    suite.makepyfile("\n".join(blocks(ROOT / "docs/guides/testing.md", "python")[:2]))
    suite.runpytest("--quorate-seeds=10", "--quorate-strict").assert_outcomes(passed=2)


def test_files_that_are_none(suite: pytest.Pytester) -> None:
    """A file of something else, or of a test that is not there, is refused in a sentence."""
    suite.makepyfile(test_it="def test_x(): pass")
    (suite.path / "none.json").write_text("{}")
    (suite.path / "other.json").write_text(json.dumps({"test": "test_other.py::test_y", "seed": 1}))
    errors = {"none": "takes what a failing seed has written", "other": "is of test_other.py"}
    for name, error in errors.items():
        result = suite.runpytest(f"--quorate-replay={name}.json")
        assert result.ret == pytest.ExitCode.USAGE_ERROR and error in result.stderr.str()


@pytest.mark.slow
def test_others_pay_nothing(suite: pytest.Pytester) -> None:
    """A suite that uses neither the fixture nor the marker loads the plugin's own file alone."""
    suite.makepyfile(
        """
        import sys

        def test_x():
            ours = {name for name in sys.modules if name.partition(".")[0] == "quorate"}
            assert ours == {"quorate", "quorate._moved", "quorate.pytest_plugin"}
        """
    )
    suite.runpytest_subprocess().assert_outcomes(passed=1)


@pytest.mark.filterwarnings("ignore:.*the plan is empty")
@pytest.mark.slow
def test_strategies() -> None:
    """Examples are plans and workloads that a cluster takes; the smallest has no faults at all."""
    hypothesis = pytest.importorskip("hypothesis")
    from quorate.strategies import plans, workloads

    seen = []

    @hypothesis.settings(max_examples=30, deadline=None, database=None)
    @hypothesis.given(plan=plans("raft", nodes=3, duration=2), workload=workloads(operations=20))
    def holds(plan: q.Plan, workload: q.Workload) -> None:
        with q.Cluster("raft", nodes=3) as c:
            c.apply(plan)
            c.load(workload)
            assert not c.check().violations
        seen.append(len(plan))

    holds()
    assert max(seen) > 3
    assert hypothesis.find(plans(), lambda plan: len(plan) > 1)
    for machine in ("kv", "register", "counter", "lock"):
        with q.Cluster(machine=machine) as c:
            c.load(hypothesis.find(workloads(machine), lambda workload: True))
    with pytest.raises(q.NotFoundError, match="one of kv, register, counter, lock, not 'queue'"):
        workloads("queue")


def test_what_is_missing_is_named() -> None:
    """The error names the extra that installs the missing package."""
    code = "import sys; sys.modules['hypothesis'] = None; import quorate.strategies"
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True)
    assert 'pip install "quorate[hypothesis]"' in done.stderr
