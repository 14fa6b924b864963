"""What users of pandas and scikit-learn expect of tables, errors and models."""

import math
import statistics
import traceback

import pytest
import quorate as q

HUMPS = [centre + i % 7 - 3.0 for centre, count in ((20, 210), (90, 70)) for i in range(count)]


def test_a_long_table_shows_its_ends():
    with q.Cluster("raft") as c:
        c.load(operations=30)
        table = c.tell()
    short, whole = ([line.split() for line in text.splitlines()] for text in (str(table), table.details()))
    assert len(whole) == len(table) + 1 and short[:21] + short[22:-1] == whole[:21] + whole[-20:]
    assert table._repr_html_().count("<tr>") == 42 and f"40 of {len(table)} rows" in table._repr_html_()


@pytest.mark.parametrize("call", [lambda c: c.crash(9), lambda c: c.wait_leader(0), lambda c: c.run(bad=1)])
def test_an_expected_error_has_one_hidden_frame_of_the_library(call):
    with q.Cluster("raft") as c, pytest.raises(q.QuorateError) as caught:
        call(c)
    ours = [frame for frame, _ in traceback.walk_tb(caught.tb) if frame.f_globals is not globals()]
    assert [frame.f_locals["__tracebackhide__"] for frame in ours] == [True]


def test_an_error_in_a_callback_keeps_the_callback():
    with q.Cluster("raft") as c, pytest.raises(q.QuorateError) as caught:
        c.run_until(lambda c: c.crash(9))
    assert "<lambda>" in [frame.name for frame in traceback.extract_tb(caught.tb)]


def test_a_wait_names_its_end_and_what_to_raise():
    with q.Cluster("raft", election_timeout="30s", heartbeat_interval="3s") as c:
        with pytest.raises(q.NoLeaderError, match=r"^no leader: .* ended at 5 s: .* raise `timeout`"):
            c.wait_leader()
        with pytest.raises(q.WaitTimeout, match=r"ended at 6 s: .* raise `timeout`"):
            c.run_until(lambda c: False, timeout=1)


def test_the_help_of_a_fault_names_only_the_times_that_it_takes():
    assert all(f"`{name}`" in q.Cluster.crash.__doc__ for name in ("at", "for_", "on"))
    assert "`for_`" not in q.Cluster.restart.__doc__


def test_one_component_is_the_normal_distribution_of_the_samples():
    m = q.GaussianMixture(1, 1).fit(HUMPS)
    normal = statistics.NormalDist(statistics.mean(HUMPS), statistics.pstdev(HUMPS))
    fitted = m.weights_[0], m.means_[0][0], m.covariances_[0][0][0]
    assert fitted == pytest.approx((1, normal.mean, normal.variance))
    likelihood = sum(math.log(normal.pdf(x)) for x in HUMPS)
    assert m.bic(HUMPS) == pytest.approx(2 * math.log(len(HUMPS)) - 2 * likelihood)


def test_models_that_cannot_work_warn():
    m = q.GaussianMixture(2, 1).fit(HUMPS)
    with pytest.warns(UserWarning, match="never suspect"):
        q.MixtureDetector(m)
    m.label_by(HUMPS, [x > 50 for x in HUMPS])
    with pytest.warns(UserWarning, match="processor is 90, which no node reaches"):
        q.Cluster("raft", detector=m).close()
    with pytest.warns(UserWarning, match="1 of 2 components without weight"):
        m.fit([x / 100 for x in HUMPS])


def test_a_frame_has_times_as_numbers_on_request():
    result = q.sweep(over={"delay": ["1ms", "500us"]}, seeds=1, time=0.1, jobs=1)
    assert list(result.to_pandas(numeric=True)["delay"]) == pytest.approx([0.001, 0.0005])


@pytest.mark.parametrize(("key", "verdict"), [("x", "ok"), ("y", "violated")])
def test_the_key_of_a_completion_counts(key, verdict):
    text = f"""{{:process 1, :type :invoke, :f :put, :value "1"}}
    {{:process 1, :type :ok, :f :put, :key "{key}", :value "1"}}
    {{:process 2, :type :invoke, :f :get, :key "x"}}
    {{:process 2, :type :ok, :f :get, :key "x", :value "1"}}"""
    assert q.History.parse(text).check("kv").verdict == verdict


@pytest.mark.parametrize("value", ["$5 or $7", r"\(x\)"])
def test_a_value_is_no_formula(value):
    with q.Cluster("raft") as c:
        c.propose(value)
        assert c.log(c.wait_leader())._repr_html_().startswith('<div class="mathjax_ignore')
