"""The summary and the picture of the keys that move between two rings, against lookups of many keys."""

import dataclasses
import json
import math
import pickle
import re
from collections import Counter
from xml.etree import ElementTree

import pytest
import quorate as q
from lua_support import run_lua

SVG = "{http://www.w3.org/2000/svg}"
KEYS = 100_000
CHANGES = {
    "join": ("abc", "abcd", {}),
    "leave": ("abcd", "acd", {"vnodes": 1}),
    "replace": ("abc", "cxa", {"vnodes": 3, "rule": "nearest"}),
    "many": (range(100), range(10, 120), {"vnodes": 20}),
}


def rings(change: str) -> list[q.HashRing]:
    *names, options = CHANGES[change]
    return [q.HashRing([str(name) for name in some], **options) for some in names]


def counted_moves(before: q.HashRing, after: q.HashRing) -> Counter[tuple[str, str]]:
    old, new = before.slots, after.slots
    pairs = Counter(zip(*(ring.lookup_many(range(KEYS)).tolist() for ring in (before, after)), strict=True))
    return Counter({(old[a], new[b]): count for (a, b), count in pairs.items() if old[a] != new[b]})


def is_near(share: float, count: int) -> bool:
    """Within five standard deviations of the sample, and the rounding to three digits."""
    return abs(share * KEYS - count) <= 5 * math.sqrt(share * (1 - share) * KEYS) + 0.005 * count + 1


def labels(svg: str) -> list[str]:
    return [str(text.text) for text in ElementTree.fromstring(svg).iter(SVG + "text")]


def arcs(svg: str, radius: int) -> list[tuple[float, float, dict[str, str]]]:
    """The start and the length of each arc of one circle, in turns, and its attributes."""
    found = []
    for path in ElementTree.fromstring(svg).iter(SVG + "path"):
        if ends := re.fullmatch(rf"M(\S+) (\S+) A{radius} \d+ 0 . 1 (\S+) (\S+)", path.attrib["d"]):
            x0, y0, x1, y1 = (float(number) - 210 for number in ends.groups())
            start, end = math.atan2(x0, -y0) / math.tau, math.atan2(x1, -y1) / math.tau
            found.append((start % 1, (end - start) % 1, path.attrib))
    return found


@pytest.mark.slow
@pytest.mark.parametrize("change", CHANGES)
def test_the_printed_and_the_drawn_shares_are_those_of_many_keys(change):
    before, after = rings(change)
    moves, counts = q.moves(before, after), counted_moves(before, after)
    headline, *table = moves.details().splitlines()
    total = float(headline.split()[0]) / 100
    assert is_near(total, counts.total())
    rows = {(a, b): float(share) / 100 for a, b, share, _ in map(str.split, table[1:])}
    assert rows.keys() >= counts.keys() or len(counts) == 1
    assert [pair for pair, share in rows.items() if not is_near(share, counts[pair])] == []
    assert len(str(moves).splitlines()) <= 13
    assert f"{headline.split()[0]} % move" in labels(moves.svg())
    assert sum(length for _, length, _ in arcs(moves.svg(), 131)) == pytest.approx(total, abs=0.02)


@pytest.mark.parametrize("change", ["leave", "replace"])
def test_a_key_lies_on_the_colours_of_its_nodes(change):
    before, after = rings(change)
    svg = q.moves(before, after).svg()
    colours = {name: hue for hue, name in re.findall(r'h12" .*stroke="(#\w+)"/>\n<text.*?>(.*?)<', svg)}
    for ring, radius in ((before, 112), (after, 150)):
        drawn = arcs(svg, radius)
        for key in range(30):
            (arc,) = (arc for start, length, arc in drawn if (ring.position(key) - start) % 1 < length)
            assert arc["stroke"] == colours[ring.lookup(key)]
            assert ("stroke-opacity" in arc) == (before.lookup(key) == after.lookup(key))


def test_marked_keys_name_their_nodes_after_the_rings_have_changed():
    before, after = rings("join")
    moves, keys = q.moves(before, after), [*range(10), "<b>&", *(f"k{i}" for i in range(14))]
    nodes = [(key, before.lookup(key), after.lookup(key)) for key in keys[:20]]
    before.add("e")
    after.close()
    wanted = {f"{key} stays on {a}" if a == b else f"{key}: {a} → {b}" for key, a, b in nodes}
    assert {*labels(moves.svg(keys))} > {*wanted, "the first 20 of 25 keys"}
    assert any("→" in label for label in wanted)


def test_moves_in_a_dataclass_become_plain_data():
    moves = q.moves(*rings("leave"))
    plain = dataclasses.asdict(dataclasses.make_dataclass("Step", ["moves"])(moves))["moves"]
    assert type(plain) is tuple and plain == tuple(map(dataclasses.asdict, moves))
    assert json.loads(moves.to_json()) == list(plain)


def test_moves_keep_no_ring(monkeypatch):
    """A ring of a thousand nodes has megabytes, and a program may keep the moves of many changes."""
    before, after = rings("replace")
    monkeypatch.setattr(q.HashRing, "_adopt", None)  # every new ring needs it
    moves = q.moves(before, after)
    monkeypatch.undo()
    picture = moves.svg()
    before.close()
    after.add("y")
    assert moves.svg() == picture


def test_moves_compare_and_pickle_as_a_tuple():
    moves = q.moves(*rings("join"))
    plain = tuple(moves)
    assert moves == plain and hash(moves) == hash(plain) and isinstance(moves[0], q.Move)
    assert type(pickle.loads(pickle.dumps(moves))) is tuple and pickle.loads(pickle.dumps(moves)) == plain
    assert repr(moves) == str(moves)
    assert moves._repr_svg_() == moves.svg() == moves.svg()._repr_svg_()


def test_no_move_and_a_whole_move():
    a, b, empty = q.HashRing(["a"]), q.HashRing(["b"]), q.HashRing()
    assert str(q.moves(a, a)) == "no keys move" and "no keys move" in labels(q.moves(a, a).svg())
    assert str(q.moves(a, b)) == "100 % of the keys move, all from a to b"
    assert q.moves(empty, empty)._repr_svg_() is None


def test_a_summary_adds_up_the_pairs_that_it_leaves_out():
    moves = q.moves(*rings("many"))
    headline, _, *rows, rest = str(moves).splitlines()
    shares = [float(row.split()[2]) for row in rows]
    assert len(rows) == 10 and shares == sorted(shares, reverse=True)
    assert sum(shares) + float(rest.split()[1]) == pytest.approx(float(headline.split()[0]), abs=0.15)
    assert "114 other nodes" in labels(moves.svg())


def test_a_tiny_move_is_visible():
    moves = q.moves(q.HashRing({"a": 1000}, vnodes=10), q.HashRing({"a": 1000, "b": 0.1}, vnodes=10))
    assert len(moves) == 1 and moves[0].share < 1 / 2000 and len(arcs(moves.svg(), 131)) == 1


def test_a_large_ring_is_drawn_whole():
    ring = q.HashRing([f"n{i}" for i in range(100)])
    assert sum(length for _, length, _ in arcs(ring.svg(), 150)) == pytest.approx(1, abs=0.01)


def test_plot_leads_to_svg():
    before, after = rings("join")
    for drawn in (before, q.moves(before, after)):
        with pytest.raises(AttributeError, match=r"svg\(\)"):
            drawn.plot()
        assert "plot" not in dir(drawn)


@pytest.mark.slow
def test_lua_prints_and_draws_the_same():
    moves = q.moves(*rings("join"))
    printed = run_lua("""local q = require "quorate"
        local moves = q.hash_ring { "a", "b", "c" }:moves(q.hash_ring { "a", "b", "c", "d" })
        moves.total, moves[1].note = 1, print
        print(moves)
        io.write(moves:svg { "x", 7 })""")
    assert printed.stdout == f"{moves}\n{moves.svg(['x', 7])}"
