"""The notebooks of examples/papers, in a short form: their figures agree with their references."""

import csv
import json
import re

import pytest
import quorate as q
from checkout import OWN_DATA, ROOT

PAPERS = ROOT / "examples" / "papers"


def run(notebook, **sizes):
    """The names that its cells define. `sizes` replace those of its cell of parameters."""
    pytest.importorskip("pandas")
    pytest.importorskip("matplotlib").use("Agg")
    from matplotlib import pyplot as plt

    names = {}
    for cell in json.loads((PAPERS / f"{notebook}.ipynb").read_text(encoding="utf-8"))["cells"]:
        if cell["cell_type"] == "code":
            assert cell["execution_count"], "store the outputs with `make lessons`"
            exec(compile("".join(cell["source"]), cell["id"], "exec"), names)
        if "parameters" in cell["metadata"].get("tags", ()):
            assert sizes.keys() <= names.keys()
            names.update(sizes)
    assert plt.gcf().axes[0].lines
    plt.close("all")
    return names


@pytest.fixture(scope="module")
def elections():
    return run("raft-elections", TRIALS=200)["table"]


@pytest.mark.slow
def test_raft_is_without_a_leader_as_long_as_published(elections):
    assert elections.ratio.tolist() == pytest.approx([1] * 9, abs=0.12)


@pytest.mark.slow
def test_the_published_medians_are_quoted_correctly(elections):
    rows = csv.DictReader((OWN_DATA / "raft-election.csv").read_text().splitlines())
    assert elections.published.to_dict().items() <= {r["timeout_ms"]: int(r["p50"]) for r in rows}.items()


@pytest.mark.slow
def test_chain_replication_is_ahead_of_primary_backup():
    found = run("chain-replication", SECONDS=60, SEEDS=1)
    table = found["table"]
    assert found["latency"].simulated.tolist() == pytest.approx([94, 7])
    for name in ("chain", "primary"):
        assert table[name].tolist() == pytest.approx(table[f"{name}, bound"].tolist(), rel=0.05)
    assert (table.chain > table.primary).iloc[1:-1].all()


@pytest.mark.slow
def test_every_node_makes_a_leader_slower():
    table = run("leader-bottleneck", SEEDS=1, CLIENTS=[1, 16])["table"]
    for name in ("raft", "multi-paxos"):
        assert table[name].tolist() == pytest.approx(table.formula.tolist(), rel=0.03)


@pytest.mark.slow
def test_detectors_trade_mistakes_for_time():
    found = run("accrual-detectors", HEARTBEATS=100_000)
    table = found["table"].query("quality != 'duration'")  # rare long mistakes need the whole run
    assert table.measured.tolist() == pytest.approx(table.theorem.tolist(), rel=0.1)
    for name in ("phi", "NFD-E"):
        points = found["points"][name]
        assert points.detection.is_monotonic_increasing and points.rate.is_monotonic_decreasing


def test_the_page_lists_every_notebook_and_the_citation_is_of_this_version():
    listed = re.findall(r"\]\((.*?)\.ipynb\)", (PAPERS / "README.md").read_text(encoding="utf-8"))
    assert sorted(listed) == sorted(path.stem for path in PAPERS.glob("*.ipynb"))
    assert f"\nversion: {q.version()}\n" in (ROOT / "CITATION.cff").read_text(encoding="utf-8")
