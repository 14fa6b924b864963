"""Quorate's standalone nodes under its own simulator, with the recipe examples/servers/standalone.toml."""

import shutil

import pytest
from checkout import ROOT
from program_support import virtual
from quorate.cli import main
from sizes import sized

pytestmark = [virtual, pytest.mark.slow]
RECIPE = ROOT / "examples/servers/standalone.toml"
FLAGS = "--node-count 3 --option recovery=0.1 --determinism skip --jobs 1"
NEMESIS = "--time-limit 8 --nemesis-interval 3 --option sync=5ms --nemesis"  # more cuts hit a long sync
# Only the model posix loses the name of a file whose data was synced.
FAULTS = {
    "aimed": "--time-limit 30 --env TEST=aim --disk-model posix",
    "power": f"{NEMESIS} power",
    "kill": f"{NEMESIS} power,kill --disk-model posix",
    "partition": f"{NEMESIS} power,partition,pause",
    "stop": f"{NEMESIS} power,stop,eio --disk-model posix",
}
RUNS = [(faults, 10 * kind + n) for kind, faults in enumerate(FAULTS) for n in range(1, 11)]


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize(("faults", "seed"), RUNS[: sized(1, 50)])
def test_no_write_is_lost_and_no_node_needs_a_repair(protocol, faults, seed, tmp_path, capsys):
    flags = f"{FLAGS} {FAULTS[faults]} --env PROTOCOL={protocol} --seed {seed}"
    results = tmp_path / "results"
    code = main(["test", "--server", str(RECIPE), "--save", str(results), *flags.split()])
    assert code == 0, capsys.readouterr().out
    assert "begins: " in (results / "merged.log").read_text("utf-8"), "no fault has happened"
    shutil.rmtree(results)  # 50 MB of log files
