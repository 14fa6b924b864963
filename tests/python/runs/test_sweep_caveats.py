"""A sweep's table counts outages, and says what its numbers hide."""

from concurrent.futures import ThreadPoolExecutor
from math import inf, isnan

import pytest
import quorate as q
from quorate.cli import main


def swept(*protocol, **given):
    return q.sweep(*protocol, **{"seeds": 1, "time": 4, "jobs": 1, **given})


def outage(start, end):
    return q.Plan().during(start, end, "crash", node="all")


def test_an_outage_at_the_beginning_counts():
    load = {"workload": {"think": "50ms"}, "measure": ["unavailable", "goodput", "ok"]}
    assert 2 < swept(plan=outage(0.9, 3), warmup=0.8, **load).median("unavailable") < 3
    assert 3.5 < swept(over={"loss": [1]}, **load)["unavailable"][0] <= 4
    late = swept(plan=outage(0, 3), **load)
    assert late.median("goodput") == pytest.approx(late.median("ok") / 4, rel=0.02)


def test_the_time_before_a_load_is_no_outage():
    with q.Cluster(seed=1) as c:
        c.run(5)
        c.crash("all")
        c.load(operations=0, wait=False)
        c.run(2)
        assert 1.5 < c.measures()["unavailable"] <= 2


def test_a_latency_comes_with_the_failures_that_it_omits():
    given = {"workload": {"think": "50ms"}, "seeds": 3, "measure": ["p99"]}
    assert swept(**given).report["notes"] == []
    [note] = swept(over={"loss": [0, 0.5]}, **given).report["notes"]
    assert note.startswith("loss=0.5: up to") and "did not succeed" in note
    with ThreadPoolExecutor(2) as pool:
        assert note in str(swept(over={"loss": [0, 0.5]}, executor=pool, **given))


def test_a_backlog_and_a_late_directive_are_named():
    given = {"workload": {"rate": 100, "clients": 8}, "measure": ["ok"]}
    assert swept(**given).report["notes"] == []
    backlog, late = swept(plan=q.Plan().at(1, "crash", node="all").at(5, "heal"), **given).report["notes"]
    assert "due at 5 s" in late and "still waiting for a client" in backlog


def test_an_error_of_the_protocol_is_named():
    class Broken(q.Node):
        judged_by = ""

        def on_start(self):
            self.send_all("hello")

        def on_message(self, sender, message):
            raise KeyError(message)

    assert "KeyError" in str(swept(Broken, measure=["messages"]))


def test_functions_keep_their_own_columns_and_infinities(tmp_path):
    values = iter([1] + [inf] * 5)
    swept(seeds=6, time=0.1, measure=[lambda c: 7, lambda c: next(values)], save=tmp_path / "rows")
    result = q.SweepResult.load(tmp_path / "rows")
    assert result.median("<lambda>") == 7
    assert isnan(result.median("<lambda> 2")) and result.interval("<lambda> 2")[0] == 1


def test_a_load_that_is_cut_short_and_an_absent_operation_are_named():
    short, absent = swept(workload={"duration": 5, "rate": 50}, measure=["read.p99"]).report["notes"]
    assert "duration is 5 s" in short and "no operation 'read', only get, put" in absent
    assert swept(workload={"duration": 4, "rate": 50}, measure=["get.p99"]).report["notes"] == []


def test_a_parameter_without_effect_is_named():
    class Shout(q.Node):
        judged_by = ""
        times = word = 1

        def on_start(self):
            for _ in range(self.times):
                self.send_all(Shout.word)

        def on_message(self, sender, message):
            pass

    over = {"protocol.word": [1, 2], "protocol.times": [1, 2, 3]}
    [note] = swept(Shout, over=over, seeds=2, measure=["messages"]).report["notes"]
    assert "protocol.word gave the same runs" in note


def test_an_aimed_fault_needs_no_time():
    lost = {"on": "send:vote_request", "count": 6}
    calm, late = swept(over={"lose": [None, lost]})["leaderless"]
    assert calm < late == swept(plan=q.Plan().lose(**lost))["leaderless"][0]


def test_claims_belong_in_the_class():
    with pytest.raises(q.WrongTypeError, match="declare it in your class"):
        swept(invariants=[all])


def test_a_dotted_axis_needs_no_quotes_in_toml(tmp_path, capsys):
    (tmp_path / "s.toml").write_text("seeds = 1\ntime = 1\n[over]\nworkload.rate = [50, 100]\n")
    assert main(["sweep", str(tmp_path / "s.toml"), "--csv"]) == 0
    assert capsys.readouterr().out.startswith("workload.rate,seed")


def test_an_outage_before_the_first_success_counts():
    given = {"workload": {"think": "50ms"}, "measure": ["unavailable", "first_leader"]}
    result = swept(plan=outage(0, 2), **given)
    assert 2 < result["first_leader"][0] < result["unavailable"][0] < result["first_leader"][0] + 0.1
    assert result.report["notes"] == []


def test_a_wait_for_a_change_is_no_outage():
    result = swept(workload={"waiters": 2, "think": 0.5}, measure=["availability"])
    assert result["availability"][0] == 1 and result.report["notes"] == []


def test_a_heal_that_ends_the_fault_of_an_axis_is_named():
    plan = q.Plan().at(1, "heal")
    assert "the axis loss" in str(swept(over={"loss": [0.5]}, plan=plan))
    assert swept(over={"crash": [1]}, plan=plan).report["notes"] == []


def test_nodes_that_share_a_variable_get_no_ok():
    seen = []

    class Shares(q.Node):
        judged_by, invariants = "", (lambda nodes: True,)

        def on_start(self):
            seen.append(self.id)
            self.first = seen[0]  # which an earlier cluster has written

        def on_propose(self, value, ticket):
            self.reply(ticket)

    with pytest.warns(UserWarning, match="nodes share it"):
        assert list(swept(Shares, seeds=2, time=0.1, workload={}).verdicts) == ["unknown"] * 2
