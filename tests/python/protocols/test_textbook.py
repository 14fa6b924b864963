"""The shelf of classics.

bench/experiments/textbook.py has the claims, with 1,000 seeds; CI runs a hundredth.
"""

import os
import runpy
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest
import quorate as q
from checkout import ROOT
from quorate import textbook

BENCH = runpy.run_path(str(ROOT / "bench/experiments/textbook.py"))
LONG = bool(os.environ.get("QUORATE_LONG"))
SEARCHED = [classic for classic in textbook.MISTAKES if hasattr(classic, "bounds")]


@pytest.mark.slow(but=["RicartAgrawala", "ChandyLamport", "Safra", "ORSet"])
@pytest.mark.parametrize("classic", SEARCHED)
def test_seeds_violate_nothing(classic):
    BENCH["seeds_hold"](classic, 10 if LONG else 1)


@pytest.mark.slow
def test_a_message_does_not_overtake_those_that_waited_for_a_paused_node():
    """In this seed a marker reaches a node in the instant in which it resumes, and a coin has waited."""
    assert q.campaign(textbook.ChandyLamport, seeds=range(48, 49)).ok


@pytest.mark.slow
def test_a_node_that_clients_keep_busy_makes_progress():
    """In this seed the sender refuses every probe, while it delivers the proposals of the clients."""
    result = q.campaign(textbook.AlternatingBit, seeds=range(70, 71))
    assert result.ok and not result.stuck


@pytest.mark.long
@pytest.mark.parametrize("classic", SEARCHED)
def test_seeds_find_the_mistake_and_it_shrinks_and_replays(classic):
    BENCH["mistake_is_found"](textbook.MISTAKES[classic])


@pytest.mark.slow
@pytest.mark.parametrize("classic", SEARCHED)
def test_the_search_is_complete(classic):
    assert classic.bounds["nodes"] == (2 if classic is textbook.AlternatingBit else 3)
    BENCH["search_is_complete"](classic)


@pytest.mark.slow
@pytest.mark.parametrize("classic", SEARCHED)
def test_the_same_search_finds_the_mistake(classic):
    BENCH["search_finds"](textbook.MISTAKES[classic])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("classic", "links", "violated"),
    [
        (textbook.ChandyLamport, "reliable", "snapshot-has-all-coins"),
        (textbook.AlternatingBit, "any", "once-and-in-order"),
        (textbook.RicartAgrawala, "fifo", "mutual-exclusion"),
    ],
)
def test_the_assumption_on_links_is_needed(classic, links, violated):
    result = q.explore(classic, **classic.bounds, links=links, duplicates=1 if links == "fifo" else None)
    assert result.properties[violated] == "violated" and result.confirmed


def test_a_mistake_overrides_no_part_of_the_specification():
    for classic, mistake in textbook.MISTAKES.items():
        assert mistake.__bases__ == (classic,) and mistake.__name__.startswith(f"{classic.__name__}Without")
        assert not {"invariants", "eventually", "sometimes", "judged_by", "fault_model"} & set(vars(mistake))
        assert f"`{mistake.__name__}`" in (ROOT / "docs/protocols/classics.md").read_text()


@pytest.mark.long
@pytest.mark.parametrize("name", ["RicartAgrawala", "AlternatingBit"])
def test_lua_has_the_same_trace_and_as_many_states(name):
    build, lua = Path(os.environ.get("QUORATE_BUILD", ROOT / "build/dev")), shutil.which("lua5.4")
    if not lua or not (build / "lua/quorate/core.so").exists():
        pytest.skip("no lua5.4, or the Lua module is not built")
    paths = {"LUA_PATH": f"{ROOT}/lua/?.lua;{ROOT}/lua/?/init.lua;;", "LUA_CPATH": f"{build}/lua/?.so;;"}
    program = f"""
    local q, classic = require "quorate", require "quorate.textbook".{name}
    classic.bounds.protocol = classic
    local hash = q.campaign {{ protocol = classic, seeds = 1, events = 100 }}.hash
    print(hash, q.explore(classic.bounds).distinct)
    """
    done = subprocess.run(
        [lua, "-e", program], env=os.environ | paths, capture_output=True, text=True, check=False
    )
    classic = getattr(textbook, name)
    expected = [
        q.campaign(classic, seeds=1, events=100).hash,
        str(q.explore(classic, **classic.bounds).distinct),
    ]
    assert done.stdout.split() == expected, done.stderr


def test_the_invariant_of_the_alternating_bit_compares_only_the_last_value():
    compared = []

    class Value(int):
        __hash__ = int.__hash__

        def __eq__(self, other):
            compared.append(self)
            return int(self) == int(other)

        def __ne__(self, other):
            return not self == other

    def check(sent, ticket, delivered):
        sender = SimpleNamespace(sent=[*map(Value, sent)], ticket=ticket)
        [invariant] = textbook.AlternatingBit.invariants
        invariant({1: sender, 2: SimpleNamespace(delivered=[*map(Value, delivered)])})

    for sent, ticket, delivered in (1000, None, 1000), (1000, 7, 999), (0, None, 0), (1, 7, 0):
        check(range(sent), ticket, range(delivered))
    assert len(compared) == 2
    for ticket, delivered in (None, [0, 1]), (7, [0]), (7, [0, 1, 2, 2]), (7, [0, 2]), (None, [0, 1, 1]):
        with pytest.raises(AssertionError, match="n1 sent"):
            check(range(3), ticket, delivered)
