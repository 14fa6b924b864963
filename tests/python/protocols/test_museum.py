"""The museum of mistakes: each exhibit violates its own property, and its corrected version holds on the same
seeds.
"""

import json
import subprocess
import sys

import pytest
import quorate as q
from quorate.museum import EXHIBITS, Exhibit
from quorate.prove import listed, prove
from sizes import LONG_FORM, sized

QUORATE = [sys.executable, "-m", "quorate"]
FIRST_HIT = {"raft-figure-8": 32}


@pytest.mark.slow(
    but=[
        "heartbeat-senders-clock",
        "paxos-first-value",
        "raft-figure-8",
        "commit-second-thoughts",
    ]
)
@pytest.mark.parametrize("exhibit", EXHIBITS, ids=lambda x: x.name)
def test_exhibit(exhibit: Exhibit, monkeypatch: pytest.MonkeyPatch):
    """Within 1,000 seeds (these need fewer), by the named property; the story is told."""
    if not LONG_FORM:  # seed by seed, from the first that is known to hit
        seeds = range(FIRST_HIT.get(exhibit.name, 1), 1001)
        monkeypatch.setattr("quorate.prove._rounds", lambda *_: (range(seed, seed + 1) for seed in seeds))
    [proof] = prove([exhibit.name], seeds=1000)
    assert proof.caught, proof
    assert proof.right in (None, 0)
    assert proof.first is not None and proof.first <= 1000
    assert len(exhibit.story) > 100


@pytest.mark.slow(but=["paxos-first-value"])
@pytest.mark.parametrize("exhibit", [x for x in EXHIBITS if x.right], ids=lambda x: x.name)
def test_what_mends_it_is_sound(exhibit: Exhibit):
    """On further seeds the right version violates nothing at all."""
    assert exhibit.right is not None
    seeds = range(5001, 5001 + sized(2, 10))
    grade = q.grade(exhibit.right, seeds=seeds, properties=exhibit.judges, **exhibit.spec)
    assert grade.ok, str(grade)


def test_the_list_has_every_mistake():
    """Those of the protocols and those of the museum, by name."""
    names = {row["name"] for row in listed()}
    assert names == {row["name"] for row in q.bugs()} | {x.name for x in EXHIBITS}
    assert {row["protocol"] for row in listed("museum")} == {"museum"}


@pytest.mark.slow
def test_prove_on_the_command_line():
    """One JSON object; the exit code tells whether all were caught."""
    command = [
        *QUORATE,
        "bugs",
        "--json",
        "--only",
        "late-heartbeat-truncates",
        "--only",
        "vote-smaller-value",
    ]
    done = subprocess.run([*command, "--jobs", "1"], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    data = json.loads(done.stdout)
    assert data["caught"] and [p["verdict"] for p in data["proofs"]] == ["caught", "caught"]
    few = subprocess.run([*command, "--seeds", "1"], capture_output=True, text=True, check=False)
    assert few.returncode == 1
    assert json.loads(few.stdout)["proofs"][1]["verdict"] == "not caught"
    unknown = subprocess.run([*command, "--only", "nonsense"], capture_output=True, text=True, check=False)
    assert unknown.returncode == 2 and "nonsense" in unknown.stderr
