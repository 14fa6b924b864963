"""What the result of q.availability offers, and that a seed repeats it."""

import json
import pickle

import pytest
import quorate as q
from quorate import textbook
from quorate.cli import main

NODE = ("30d", "4h")


@pytest.fixture(scope="module")
def result():
    return q.availability("raft", over={"nodes": [1, 3]}, node_failure=NODE)


def test_the_first_line_is_the_answer(result):
    lines = str(result).splitlines()
    assert (
        lines[0] == "4.0 nines, or 48 minutes a year, with nodes=3; 2.2 nines, or 2900 minutes, with nodes=1"
    )
    assert "none seen in" in lines[4] and lines[-1].startswith("not counted:")
    assert "<table" in result._repr_html_()


def test_a_seed_gives_the_result_with_any_jobs(result):
    def rows(**arguments):
        return list(q.availability("raft", over={"nodes": [1, 3]}, node_failure=NODE, **arguments))

    assert rows(jobs=1) == rows(jobs=3) == list(result) != rows(seed=2)


@pytest.mark.slow
def test_a_class_gives_the_same_in_processes():
    over = {"protocol": ["raft", textbook.Raft], "election_timeout": ["150ms", "300ms"]}
    here, apart = (q.availability(over=over, node_failure=NODE, jobs=jobs) for jobs in (1, 2))
    assert list(here) == list(apart)
    assert here[3].causes["fail_over"] > 1.4 * here[2].causes["fail_over"]
    assert here[3].losses is None
    assert here[3].episode().hash == apart[3].episode().hash


def test_a_state_machine_of_your_own_is_asked_with_its_commands():
    class Tally(q.StateMachine):
        count = 0

        def apply(self, index, command):
            self.count += 1

    [row] = q.availability("raft", nodes=1, machine=Tally, node_failure=NODE)
    assert row.causes["nodes"] == pytest.approx(365 * 24 * 60 * 4 / 724)


def test_the_costliest_episode_is_a_run(result):
    c = result[1].episode()
    first, second = c.faults()
    assert first["start"] < second["start"] < first["end"]
    assert (
        result.details()
        .splitlines()[-1]
        .startswith(f"nodes=3: n{first['nodes'][0]} crashes, n{second['nodes'][0]} crashes")
    )
    assert c.check().verdict == "ok" and c.measures()["unavailable"] > 0.5
    assert "<svg" in c.plot_svg()


def test_it_is_data(result):
    rows = json.loads(result.to_json())["rows"]
    assert [row["minutes"] for row in rows] == [row.minutes for row in pickle.loads(pickle.dumps(result))]
    pytest.importorskip("pandas")
    frame = result.to_pandas()
    assert list(frame["nodes"]) == ["1", "3"] and frame["by_nodes"][1] == result[1].causes["nodes"]


@pytest.mark.slow
def test_the_plot_has_a_bar_for_each_row_and_a_mark_for_each_cause(result):
    pytest.importorskip("matplotlib").use("Agg")
    ax = result.plot()
    assert [bar.get_width() for bar in ax.patches] == [row.minutes for row in result]
    assert {text.get_text() for text in ax.get_legend().get_texts()} == {"in all", "nodes", "fail_over"}


def test_the_command_prints_the_same(result, capsys):
    assert main(["availability", "raft", "--nodes", "1,3", "--node-failure", "30d,4h"]) == 0
    assert capsys.readouterr().out == f"{result.details()}\n"
