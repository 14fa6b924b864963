"""Sweeps: options times seeds; the same table from threads, processes, other workers, and in pieces."""

import ast
import json
import pickle
import re
import subprocess
import sys
from concurrent.futures import Executor, Future, ProcessPoolExecutor

import cloudpickle
import pytest
import quorate as q
from checkout import ROOT
from commands import here
from sizes import sized

PLAN = q.Plan().every(1.0, "crash", node="leader", for_="300ms")
OVER = {"delay": ["1ms", "5ms"], "election_timeout": ["50ms", "100ms", "200ms"]}
FIELDS = {"over": OVER, "seeds": 8, "time": 3, "plan": PLAN}


def leaderless(c):
    return c.measures()["leaderless"]


@pytest.fixture(scope="module")
def swept():
    return q.sweep("raft", measure=["leaderless", "elections", "messages"], **FIELDS)


@pytest.mark.slow
def test_a_row_is_what_a_cluster_by_hand_comes_to(swept):
    """A cluster with the row's options and seed gives the same measures, and they agree with polling its
    leader.
    """
    frame = swept.to_pandas()
    assert list(frame.columns) == [*swept.over, "seed", "verdict", "leaderless", "elections", "messages"]
    row = frame.iloc[8 * 5 + 2]
    assert (row.delay, row.election_timeout, row.seed) == ("5ms", "200ms", 3)
    with q.Cluster("raft", seed=3, delay="5ms", election_timeout="200ms") as c:
        c.apply(PLAN)
        without = 0.0
        while c.now < 3:
            c.run(min(0.0005, 3 - c.now))
            without += 0.0005 if c.leader is None else 0
        measures = c.measures()
    assert measures["leaderless"] == row.leaderless == pytest.approx(without, abs=0.01)
    assert measures["messages"] == row.messages and measures["elections"] == row.elections


def test_medians_have_an_axis_an_option_and_lie_in_their_intervals(swept):
    median, (low, high) = swept.median("leaderless"), swept.interval("leaderless")
    assert median.shape == (2, 3) and (low <= median).all() and (median <= high).all()
    assert (median[:, 0] < median[:, 2]).all()  # a longer timeout means more time without a leader
    assert len(swept["elections"]) == len(swept) == 48
    with pytest.raises(KeyError, match="did not measure 'leader'; it measured leaderless"):
        swept["leader"]


@pytest.mark.slow
def test_functions_and_workers_give_the_same_table(swept):
    own = q.sweep("raft", measure=[leaderless, "elections", "messages"], **FIELDS)
    assert own.hash == swept.hash
    assert own.median("leaderless").tolist() == swept.median("leaderless").tolist()
    with ProcessPoolExecutor(2) as pool:
        measure = ["leaderless", "elections", "messages"]
        assert q.sweep("raft", measure=measure, executor=pool, **FIELDS).to_csv() == swept.to_csv()
        elsewhere = q.sweep("raft", measure=[leaderless, "elections", "messages"], executor=pool, **FIELDS)
    assert elsewhere.to_csv() == own.to_csv() == swept.to_csv()


def test_what_was_interrupted_goes_on(swept, tmp_path):
    """Saved rows do not run again, and missing ones do. More seeds may be added."""
    file, measure = tmp_path / "sweep.rows", ["leaderless", "elections", "messages"]
    q.sweep("raft", measure=measure, save=file, **{**FIELDS, "seeds": 3})
    lines = file.read_text().splitlines(keepends=True)
    assert len(lines) == 1 + 6 * 3
    kept = [lines[0], *lines[2:9], lines[9][:20]]  # a row is missing, and the last was cut short
    file.write_text("".join(kept), newline="\n")
    assert q.sweep("raft", measure=measure, save=file, **FIELDS).to_csv() == swept.to_csv()
    assert len(file.read_text().splitlines()) == 1 + 6 * 8
    with pytest.raises(q.ForeignError, match="does not belong to this sweep"):
        q.sweep("raft", measure=["leaderless"], save=file, **FIELDS)


UNSORTED = {"over": {"nodes": [1, 3, 5], "delay": ["1ms", "5ms"]}, "seeds": range(7, 9), "time": 0.5}


def test_a_saved_sweep_is_loaded_as_it_was_measured(tmp_path):
    file = tmp_path / "rows"
    swept = q.sweep(measure=["messages", leaderless], save=file, **UNSORTED)
    loaded = q.SweepResult.load(file)
    assert loaded.to_pandas().equals(swept.to_pandas()) and loaded.to_csv() == swept.to_csv()
    assert (loaded.hash, loaded.seeds, loaded.over) == (swept.hash, swept.seeds, swept.over)
    assert (loaded.median("messages") == swept.median("messages")).all() and "medians" in str(loaded)


def test_an_interrupted_sweep_is_loaded_without_its_missing_rows(tmp_path):
    file = tmp_path / "rows"
    whole = q.sweep(save=file, jobs=1, **UNSORTED).to_pandas()
    lines = file.read_text().splitlines(keepends=True)
    file.write_text(text := "".join([lines[0], lines[6], lines[1], lines[4], lines[7][:9]]), newline="\n")
    loaded = q.SweepResult.load(file)
    assert loaded.to_pandas().equals(whole.iloc[[0, 3, 5]].reset_index(drop=True))
    assert len(loaded) == len(loaded["leaderless"]) == 3 and file.read_text() == text
    assert pickle.loads(pickle.dumps(loaded)).to_pandas().equals(loaded.to_pandas())
    file.write_text(lines[0], newline="\n")
    assert len(q.SweepResult.load(file).to_pandas()) == 0


@pytest.mark.parametrize(
    ("encoding", "newline"), [("utf-8", "\r\n"), ("utf-8-sig", "\r\n\r\n"), ("utf-8", "\n\n")]
)
def test_a_sweep_that_an_editor_has_saved_is_loaded_and_continued(tmp_path, encoding, newline):
    file = tmp_path / "rows"
    whole = q.sweep(save=file, jobs=1, **UNSORTED).to_csv()
    lines = file.read_text().splitlines()
    file.write_bytes("".join(line + newline for line in lines[:6]).encode(encoding))
    assert len(q.SweepResult.load(file)) == 5
    assert q.sweep(save=file, jobs=1, **UNSORTED).to_csv() == whole == q.SweepResult.load(file).to_csv()
    assert file.read_text(encoding).split() == " ".join(lines).split(), "no row was measured twice"


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be"])
def test_a_sweep_in_utf_16_is_refused_with_that_reason(tmp_path, encoding):
    file = tmp_path / "rows"
    q.sweep(save=file, **UNSORTED)
    file.write_bytes(saved := file.read_text().encode(encoding))
    for use in (q.SweepResult.load, lambda file: q.sweep(save=file, **UNSORTED)):
        with pytest.raises(q.ParseError, match=r"looks like UTF-16.*save it as UTF-8"):
            use(file)
    assert file.read_bytes() == saved


@pytest.mark.parametrize("release", ["0.4.0", "0.5.0"])
def test_a_stored_sweep_loads(release):
    loaded = q.SweepResult.load(ROOT / f"tests/released/{release}.sweep")
    assert (len(loaded), loaded.version) == (4, release)


def test_a_sweep_of_an_earlier_release_is_loaded_but_not_continued(tmp_path):
    file = tmp_path / "rows"
    swept = q.sweep(save=file, **UNSORTED)
    head, rows = file.read_text().split("\n", 1)
    earlier = {"format": 1, "quorate": "0.2.0", "sweep": json.loads(head)["sweep"]}
    file.write_text(f"{json.dumps(earlier)}\n{rows.replace(' ok', '')}", newline="\n")
    loaded = q.SweepResult.load(file, axes=["nodes", "delay"])
    assert loaded.to_csv() == swept.to_csv().replace(",verdict", "").replace(",ok", "")
    assert set(loaded.verdicts) == {""} and loaded.version == "0.2.0"
    with pytest.raises(q.ArgumentError, match="give delay, nodes as `axes`"):
        q.SweepResult.load(file)
    with pytest.raises(q.ArgumentError, match="each of the 2 axes"):
        q.SweepResult.load(file, axes=["nodes", "nodes"])
    with pytest.raises(q.ForeignError, match=r"SweepResult\.load"):
        q.sweep(save=file, **UNSORTED)


def test_a_sweep_is_not_continued_with_its_axes_in_another_order(tmp_path):
    q.sweep(save=tmp_path / "rows", **UNSORTED)
    with pytest.raises(q.ForeignError):
        q.sweep(save=tmp_path / "rows", **{**UNSORTED, "over": dict(reversed(UNSORTED["over"].items()))})


HEAD = '{"format":1,"quorate":"0.3.0","sweep":{"measure":["leaderless"],"over":{}}}\n'


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("", q.ParseError),
        ("[]\n", q.ParseError),
        (HEAD.replace('"format":1', '"format":4'), q.NewerError),
        (HEAD.replace('"leaderless"', "7"), q.CorruptError),
        (HEAD + "0 1 1f 0.5 0.5\n", q.CorruptError),
        (HEAD + "1 1 1f 0.5\n", q.CorruptError),
        (HEAD + f"0 1 1f 0.5\n0 {2**60} 1f 0.5\n", q.TooLargeError),
    ],
)
def test_what_is_no_saved_sweep_is_refused(tmp_path, text, error):
    (tmp_path / "rows").write_text(text, newline="\n")
    with pytest.raises(error):
        q.SweepResult.load(tmp_path / "rows")


def test_a_saved_sweep_opens_however_its_numbers_are_written(tmp_path):
    """Libraries for JSON write one number in several forms, and a newer version may write another."""
    file, fields = tmp_path / "sweep.rows", {**FIELDS, "seeds": 1, "time": 0.1}
    written = q.sweep("raft", measure=["elections"], save=file, **fields).to_csv()
    head, rows = file.read_text().split("\n", 1)
    short, long = json.dumps(json.loads(head)), re.sub(r"0\.10*1?(?=[,}])", "0.10000000000000001", head)
    assert short != long
    for form in (short, long):
        file.write_text(f"{form}\n{rows}", newline="\n")
        assert q.sweep("raft", measure=["elections"], save=file, **fields).to_csv() == written


@pytest.mark.parametrize(
    ("fields", "error", "text"),
    [
        ({"over": {"delay": ["1ms", "soon"]}}, q.WrongTypeError, "delay=soon: .*duration"),
        ({"over": {"dealy": ["1ms"]}}, q.OptionError, "did you mean 'delay'"),
        ({"over": {"delay": "1ms"}}, q.WrongTypeError, r"write \['1ms'\]"),
        ({"measure": ["leaderles"]}, q.NotFoundError, "did you mean 'leaderless'"),
        ({"measure": ["p99"]}, q.ArgumentError, "give the sweep a workload"),
        ({"measure": []}, q.ArgumentError, "at least one measure"),
        ({"seeds": 0}, q.ArgumentError, "not 0"),
        ({"over": {"seed": [1, 2]}}, q.ArgumentError, "same seeds"),
        ({"seed": 5}, q.ArgumentError, "same seeds"),
        ({"runtime": "live"}, q.UnsupportedError, "simulated"),
        ({"executor": 4}, q.WrongTypeError, "Executor"),
    ],
)
def test_what_makes_no_sense_is_refused_before_anything_runs(fields, error, text):
    with pytest.raises(error, match=text):
        q.sweep("raft", **{"over": {"delay": ["1ms"]}, "seeds": 2, "time": 0.1, **fields})


def test_without_options_the_seeds_are_measured():
    result = q.sweep(seeds=7, time="500ms", measure=["first_leader"])
    assert result.median("first_leader").shape == () and 0.1 < result.median("first_leader") < 0.4


def test_a_protocol_of_ones_own_is_swept():
    class Quiet(q.Node):
        pass

    measure = [lambda c: len(c.nodes), "events"]
    found = q.sweep(Quiet, over={"nodes": [3, 5]}, seeds=2, time=0.1, measure=measure)
    assert found.median(found.columns[0]).tolist() == [3, 5]


@pytest.mark.parametrize("protocol", ["raft", "chain-replication"])
def test_drawn_plans_are_the_same_whoever_measures(protocol):
    fields = {"over": {"delay": ["1ms", "5ms"]}, "seeds": 3, "time": 1, "plan": "drawn"}
    own = q.sweep(protocol, measure=[leaderless, "messages"], **fields)
    assert own.hash == q.sweep(protocol, measure=["messages"], **fields).hash


def test_a_protocol_of_ones_own_has_drawn_plans_within_its_fault_model():
    class Careful(q.Node):
        fault_model = {"partition": False, "loss": False}  # noqa: RUF012

    plans = [q.Plan.draw(Careful, nodes=3, seed=seed, duration=5) for seed in range(5)]
    assert all(plans) and not {d["do"] for plan in plans for d in plan} & {"partition", "loss"}
    found = q.sweep(Careful, seeds=6, time=1, plan="drawn", measure=["events"])
    assert len(set(found["events"])) >= 3


def test_what_a_function_measures_beside_is_refused_before_anything_runs():
    """Also with a measuring function: a misspelt name, a client measure without clients, and invalid options
    or plans.
    """
    ran = []
    for fields, text in [
        ({"measure": [ran.append, "elektions"]}, "did you mean 'elections'"),
        ({"measure": [ran.append, "p99"]}, "give the sweep a workload"),
        ({"measure": [ran.append], "over": {"delay": ["1ms", "soon"]}}, "soon"),
        ({"measure": [ran.append], "plan": q.Plan().at(1, "crash", node=5)}, "5"),
    ]:
        with pytest.raises(q.QuorateError, match=text):
            q.sweep("raft", seeds=1, time=0.1, **fields)
    assert not ran


def test_members_may_come_in_a_sweep():
    plan = q.Plan().at(0.5, "add").at(1, "promote", node=4)
    fields = {"over": {"delay": ["1ms"]}, "seeds": 1, "time": 2, "plan": plan}
    assert (
        q.sweep("raft", spares=1, **fields).hash != q.sweep("raft", spares=1, **{**fields, "plan": None}).hash
    )
    with pytest.raises(q.RangeError):
        q.sweep("raft", **fields)
    with pytest.raises(q.UnsupportedError, match="cannot change its members"):
        q.sweep("multi-paxos", **{**fields, "plan": q.Plan().at(0.5, "add")})


def events(c):
    return c.measures()["events"]


@pytest.mark.slow
def test_a_workload_asks_until_the_end_and_as_often_as_its_cluster_says():
    """That also holds if a function measures. `client_retry` applies unless the workload sets its own."""
    fields = {"seeds": 1, "nodes": 3, "time": 5}
    loads = (q.Workload(clients=4), {"clients": 4}, {"clients": 4, "operations": 0})
    hashes = {
        q.sweep("raft", workload=load, measure=[measure], **fields).hash
        for load in loads
        for measure in ("events", events)
    }
    assert len(hashes) == 1
    fields["plan"] = q.Plan().at(0.5, "partition", groups=[[1], [2, 3]], for_="3s")
    asked = [
        q.sweep("raft", workload=load, over={"client_retry": ["20ms", "500ms"]}, measure=["ok"], **fields)
        for load in (q.Workload(clients=4), q.Workload(clients=4, retry="50ms"))
    ]
    assert asked[0]["ok"][0] != asked[0]["ok"][1] and asked[1]["ok"][0] == asked[1]["ok"][1]


def test_medians_as_lines(swept):
    pyplot = pytest.importorskip("matplotlib.pyplot")
    axes = swept.plot("leaderless", pyplot.figure().gca())
    assert [text.get_text() for text in axes.get_legend().get_texts()] == ["delay 1ms", "delay 5ms"]
    assert axes.lines[1].get_ydata().tolist() == swept.median("leaderless")[1].tolist()
    swept.plot("leaderless", axes, label="again")
    assert axes.get_legend().get_texts()[2].get_text() == "again, delay 1ms"
    pyplot.close()


def test_the_shell_reads_a_file(tmp_path):
    file = tmp_path / "sweep.toml"
    file.write_text('seeds = 2\ntime = "500ms"\n[over]\nelection_timeout = ["50ms", "100ms"]\n')
    command = [sys.executable, "-m", "quorate", "sweep", str(file)]
    text = subprocess.run([*command, "--csv"], capture_output=True, text=True, check=True).stdout
    expected = q.sweep(over={"election_timeout": ["50ms", "100ms"]}, seeds=2, time=0.5)
    assert text == expected.to_csv()
    report = json.loads(subprocess.run([*command, "--json"], capture_output=True, check=True).stdout)
    assert report["hash"] == expected.hash
    wrong_files = {
        "seeds = \n": "line 1",
        "ovre = {delay = ['1ms']}": "'ovre'",
        "seeds = 'x'": "seeds",
        "seeds = 2\n[over]\ndelay = ['1ms', 'soon']\n": "sweep.toml, line 3: delay=soon: ",
        "seeds = 2\nmeasure = ['okk']\n[workload]\nrate = ''": "sweep.toml, line 4: workload: 'rate'",
    }
    for text, said in wrong_files.items():
        file.write_text(text)
        wrong = here("sweep", file)
        assert wrong.returncode == 2 and said in wrong.stderr and "Traceback" not in wrong.stderr


@pytest.mark.slow
def test_dask_gives_the_same(swept):
    distributed = pytest.importorskip("distributed", reason="dask.distributed is not installed")
    with (
        distributed.LocalCluster(
            n_workers=sized(1, 2), threads_per_worker=1, dashboard_address=None
        ) as cluster,
        distributed.Client(cluster) as client,
    ):
        pool = client.get_executor()
        measure = ["leaderless", "elections", "messages"]
        assert q.sweep("raft", measure=measure, executor=pool, **FIELDS).to_csv() == swept.to_csv()
        assert q.campaign("raft", seeds := sized(6, 20), executor=pool).hash == q.campaign("raft", seeds).hash


# --- campaigns, grades and proofs by other workers ---


def plain(report):
    return {name: value for name, value in report.items() if name not in ("seconds", "jobs")}


@pytest.mark.slow
def test_invariants_reach_workers_that_use_cloudpickle():
    """As those of Dask and joblib do. It copies a class by its attributes, and asks no registered reducer."""

    class Echo(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.reply(ticket, value)

    def never(nodes):
        return False

    class Elsewhere(Executor):
        def submit(self, *call):
            code = "import pickle, sys; f, *a = pickle.load(sys.stdin.buffer); print(repr(f(*a)))"
            printed = subprocess.check_output([sys.executable, "-c", code], input=cloudpickle.dumps(call))
            future = Future()
            future.set_result(ast.literal_eval(printed.decode()))
            return future

    result = q.campaign(Echo, seeds=1, events=100, invariants=[never], executor=Elsewhere())
    assert [one.properties for one in result.violations] == [("never",)]


@pytest.mark.slow
def test_campaigns_are_joined_from_what_workers_ran(tmp_path):
    fields = {"bug": "vote-before-sync", "seeds": range(1, 41)}
    here = q.campaign("raft", save=tmp_path / "here", **fields)
    with ProcessPoolExecutor(2) as pool:
        there = q.campaign("raft", save=tmp_path / "there", executor=pool, **fields)
    assert there.hash == here.hash and there.violations
    assert [v.run for v in there.violations] == [v.run for v in here.violations]
    same = json.dumps(plain(there.report)).replace("there/raft-", "here/raft-")
    assert json.loads(same) == plain(here.report)
    rows = [result.to_pandas().drop(columns="seconds") for result in (here, there)]
    assert rows[0].equals(rows[1])
    files = [sorted(p.name for p in (tmp_path / where).iterdir()) for where in ("here", "there")]
    assert files[0] == files[1]


@pytest.mark.slow
def test_grades_and_proofs_are_the_same_from_workers():
    from quorate.museum import EXHIBITS
    from quorate.prove import prove

    exhibit = next(x for x in EXHIBITS if x.has_mended)
    names = ["vote-before-sync", "late-heartbeat-truncates"]
    seeds = sized(10, 100)
    here = [(p.name, p.hits, p.first, p.seeds) for p in prove(names, seeds=seeds)]
    assert all(hits for _, hits, *_ in here[1:])
    with ProcessPoolExecutor(2) as pool:
        there = [(p.name, p.hits, p.first, p.seeds) for p in prove(names, seeds=seeds, executor=pool)]
        grade = q.grade(exhibit.right, seeds=4, events=1000, executor=pool)
    assert there == here
    assert grade.properties == q.grade(exhibit.right, seeds=4, events=1000).properties


@pytest.mark.slow
def test_campaigns_take_options():
    """An option is fixed, or drawn from a list. All others are drawn as before, in proportion to the
    timeout.
    """
    result = q.campaign("raft", 12, election_timeout=["50ms", "100ms"], snapshot_threshold=20)
    assert result.ok
    options = {"election_timeout": ["50ms", "100ms"], "snapshot_threshold": "20"}
    spec = {"protocol": "raft", "options": options}
    from quorate._runs.campaigns import run_file

    runs = [run_file(spec, seed)["options"] for seed in range(1, 13)]
    assert {run["election_timeout"] for run in runs} == {"50ms", "100ms"}
    assert {run["snapshot_threshold"] for run in runs} == {"20"}
    with pytest.raises(q.RangeError, match=r"seed [0-9]+: heartbeat_interval must be below"):
        q.campaign("raft", 30, heartbeat_interval="100ms", election_timeout=["50ms", "1s"])
    with pytest.raises(q.OptionError, match="did you mean 'election_timeout'"):
        q.campaign("raft", 2, election_timout="50ms")


# --- workloads with a rate ---


@pytest.mark.slow
def test_a_rate_shows_an_outage_in_the_latencies():
    """Closed-loop clients hide an outage: only their current operations are slow. With a rate, every
    operation that was due counts.
    """

    def p99(**fields):
        with q.Cluster("raft", nodes=3, seed=2) as c:
            c.wait_leader()
            c.apply(q.Plan().every(2.0, "crash", node="leader", for_="500ms"))
            c.load(q.Workload(clients=4, operations=0, **fields), wait=False)
            c.run("10s")
            report = c.load_report()
            assert fields.get("rate") is None or report.operations == pytest.approx(2000, rel=0.05)
            return report.latency["p99"]

    assert p99(rate=200) > 0.1 > 0.01 > p99()
    with pytest.raises(q.ArgumentError, match="do not pause"), q.Cluster("raft") as c:
        c.load(rate=10, think="1ms")


def test_times_are_numbers_or_texts():
    with q.Cluster("raft", seed=1) as c:
        c.run("5ms")
        assert c.now == 0.005
        c.wait_leader("2s")
        c.propose("x", timeout="500ms")
        with pytest.raises(q.WrongTypeError, match="soon"):
            c.run("soon")


def test_the_sweep_of_the_page_fits_in_eight_lines():
    page = ROOT / "docs/guides/sweeps.md"
    example = page.read_text(encoding="utf-8").split("```python\n")[1].split("```")[0]
    assert len([line for line in example.splitlines() if line.strip()]) <= 8


# --- detectors ---


def test_detectors_are_compared_on_the_same_arrivals():
    """A shorter timeout notices sooner, and errs more."""
    arrivals = [i * 0.1 for i in range(100) if i % 10 != 5]
    short, long = q.TimeoutDetector(timeout="150ms"), q.TimeoutDetector(timeout=0.5)
    given = {"short": short, "long": long, "phi": "phi"}
    table = q.compare_detectors(arrivals, given, crashes=[3.02, 6.05, 8.0])
    short, long = table["short"], table["long"]
    assert short["mistakes"] == 10 and long["mistakes"] == 0
    assert short["detection"] == pytest.approx(0.13) and short["slowest"] == pytest.approx(0.15)
    assert long["detection"] == pytest.approx(0.48)
    assert q.compare_detectors(arrivals, ["phi", "phi"])["phi #2"]["detection"] is None


# --- what a notebook shows ---


def test_tables_and_names_beside_codes(monkeypatch):
    with q.Cluster("2pc", nodes=3) as c:
        html = c.transaction([1, 2, 3], refuse=[2])._repr_html_()
    assert "transaction n1:1 aborted" in html and "<td style='text-align:left'>no</td>" in html
    assert "sigma/mu" in q.HashRing(["a", "b"]).balance()._repr_html_()
    mixture = q.GaussianMixture(2, 1)
    assert mixture._repr_html_() is None
    assert ">weight</th>" in mixture.fit([0.0, 0.1, 0.2, 5.0, 5.1, 5.2])._repr_html_()
    with q.Cluster("raft", nodes=4, bug="even-quorum") as c:
        c.wait_leader("1s")
        c.run("100ms")
        assert "is violated" in c.check("5s").explain()._repr_html_()
        trace = c.trace
    frame = trace.to_pandas()
    assert "leader" in set(frame[frame.what == "role"].which)
    assert set(frame[frame.what == "timer"].which.isna()) == {True}
    monkeypatch.setitem(sys.modules, "pandas", None)
    with pytest.raises(ModuleNotFoundError, match=r'pip install "quorate\[notebook\]"'):
        trace.to_pandas()
