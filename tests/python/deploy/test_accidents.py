"""Operators' mistakes with nodes started by hand: each once under load, then one percent of the campaign.

`quorate soak --faults mistakes --rounds 200` is the long form.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import Mock

import pytest
import quorate as q
from quorate._soak.hosts import Operator, UnmendedError
from quorate._soak.operator import Trial, accidents, compare, drawn
from quorate._soak.operator_mistakes import MISTAKES
from quorate.cli import main
from quorate.remote import node_command


def live() -> None:
    """Skips where the build has no nodes by hand."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))


@pytest.fixture(scope="module")
def trial(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Trial]:
    """Three nodes and two clients, for all mistakes one after the other."""
    live()
    with Trial(tmp_path_factory.mktemp("mistakes"), nodes=3, clients=2) as trial:
        yield trial


@pytest.mark.slow(
    but=[
        "emptied",
        "put_back",
        "unlocked",
        "line_changed",
        "killed",
        "replaced",
        "cloned",
        "ran_apart",
        "stopped",
        "forgotten",
    ]
)
@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_named_and_mended(trial: Trial, mistake: str) -> None:
    """Nothing that was acknowledged is lost, and all three serve again."""
    before = trial.writes
    trial.round(1, mistake)
    assert trial.writes > before


@pytest.mark.slow
def test_a_power_cut_is_mended_before_and_after_a_change_of_members(tmp_path: Path) -> None:
    live()
    with Trial(tmp_path, nodes=3, clients=2) as trial:
        for mistake in ("power_cut", "replaced", "power_cut"):
            before = trial.writes
            trial.round(1, mistake)
            assert trial.writes > before


def test_what_is_lost_is_seen() -> None:
    """Every acknowledged number must be there once and in order. An unacknowledged one may be there or
    not.
    """
    assert compare([1, 2, 4], [1, 2, 3, 4]) == ""
    assert compare([1, 2, 4], [1, 2, 4, 3]) == ""
    assert compare([1, 2, 4], [1, 2]) == "LOST: 4"
    assert compare([1, 2], [2, 1]) == "acknowledged writes are in the wrong order"
    assert compare([1, 2], [1, 3, 2, 3]) == "executed twice: 3"


@pytest.mark.slow
def test_two_rounds_from_the_command_line(capfd: pytest.CaptureFixture[str]) -> None:
    """The seed determines what is drawn, and the verdict is printed as for every soak."""
    live()
    command = ["soak", "--faults", "mistakes", "--rounds", "2", "--nodes", "3", "--clients", "2"]
    assert main([*command, "--seed", "5", "--json"]) == 0
    told = json.loads(capfd.readouterr().out)
    assert told["mistakes"] == ["{} n{}".format(*drawn(seed, 3)) for seed in (5, 6)]
    assert told["ok"] and told["writes"] > 0 and not told["failure"]


def test_mistakes_are_a_soak_of_their_own(capfd: pytest.CaptureFixture[str]) -> None:
    """A soak of mistakes refuses other faults and options, with the reason."""
    for words, why in (
        (["mistakes", "--capture", "x"], "takes --rounds, --nodes, --clients and --seed"),
        (["mistakes", "--protocol", "2pc"], "takes --rounds, --nodes, --clients and --seed"),
        (["kill,mistakes"], "mistakes have a soak of their own"),
        (["mistakes", "--nodes", "2"], "a soak of mistakes takes at least 3 nodes, not 2"),
    ):
        assert main(["soak", "--faults", *words]) == 2
        assert why in capfd.readouterr().err


@pytest.mark.slow
def test_a_round_that_fails_is_told(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """A failed round reports what was done, the seed that repeats it, and the folders, which are kept."""
    live()

    def unseen(*_: object) -> None:
        """Something that no node notices."""
        raise UnmendedError("n2 says nothing")

    monkeypatch.setattr("quorate.accidents.MISTAKES", {"unseen": unseen})
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    done = accidents(5, nodes=3, clients=1, seed=7)
    assert not done.ok and len(done.mistakes) == 1 and "is there" not in str(done)
    assert "Something that no node notices.\nn2 says nothing" in done.failure
    assert "quorate soak --faults mistakes --nodes 3 --rounds 1 --seed 7" in done.failure
    (folder,) = tmp_path.iterdir()
    assert str(folder) in done.failure and (folder / "n1" / "node.log").exists()


def test_the_operator_writes_again_after_a_change_of_the_leader(monkeypatch: pytest.MonkeyPatch) -> None:
    """A proposal has no session, so a stall that deposes the leader leaves its outcome unknown."""
    propose = Mock(side_effect=[q.UnknownOutcome("sent but not answered"), Mock(index=7)])
    monkeypatch.setattr(Operator, "remote", Mock(propose=propose))
    assert Operator.__new__(Operator).write() == 7
