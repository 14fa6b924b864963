"""The one look of all pictures: colours, words, and what is folded away."""

from __future__ import annotations

import html
import re
from itertools import combinations
from typing import Any

import numpy as np
import pytest
import quorate as q
from quorate._results.look import look
from viewing import model_of

# What a reader sees of linear RGB: Machado, Oliveira and Fernandes (2009), at full severity.
EYES = {
    "normal": np.eye(3),
    "protanopia": [[0.152, 1.053, -0.205], [0.115, 0.786, 0.099], [-0.004, -0.048, 1.052]],
    "deuteranopia": [[0.367, 0.861, -0.228], [0.280, 0.673, 0.047], [-0.012, 0.043, 0.969]],
    "tritanopia": [[1.256, -0.077, -0.179], [-0.078, 0.931, 0.148], [0.005, 0.691, 0.304]],
}
XYZ = np.array([[0.4124, 0.3576, 0.1805], [0.2126, 0.7152, 0.0722], [0.0193, 0.1192, 0.9505]])
HUES = [f"hue{i}" for i in range(1, 7)]


def linear(colour: str) -> Any:
    parts = np.array(list(bytes.fromhex(colour[1:]))) / 255
    return np.where(parts <= 0.04045, parts / 12.92, ((parts + 0.055) / 1.055) ** 2.4)


def lab(colour: str, eye: str) -> Any:
    x, y, z = np.cbrt(XYZ @ np.clip(EYES[eye] @ linear(colour), 0, 1) / XYZ.sum(1))
    return np.array([116 * y - 16, 500 * (x - y), 200 * (y - z)])


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_palette(scheme: str) -> None:
    """Text has the contrast that WCAG asks for, and any two hues are 20 apart in CIELAB for every reader."""
    colours = look()[scheme]
    pairs = [(name, "bg") for name in (*HUES, "hue0", "fg", "dim", "good", "bad", "stuck", "act")]
    for pair in pairs + [("fg", f"term{i}") for i in range(6)]:
        dark, light = sorted(XYZ[1] @ linear(colours[name]) + 0.05 for name in pair)
        assert light / dark >= 4.5, pair
    for eye in EYES:
        for a, b in combinations(HUES, 2):
            assert np.linalg.norm(lab(colours[a], eye) - lab(colours[b], eye)) > 20, (eye, a, b)


def test_all_pictures_have_the_palette_and_the_type() -> None:
    with q.Cluster("raft", nodes=3, shards=2) as c:
        c.load(clients=2, operations=20)
        c.crash(1)
        c.run(0.1)
        pictures = [c.trace.svg(), c.plot_svg(), c.balance().svg, q.HashRing(["alpha", "beta"]).svg()]
    for picture in pictures:
        assert re.findall(r'font-family="([^"]*)', picture) == [look()["font"]]
        assert set(re.findall(r'[":](#\w+)', picture)) <= set(look()["light"].values())


def legend_of(picture: str) -> dict[str, str]:
    """The colour of each kind of message."""
    return {name: hue for hue, name in re.findall(r'"key-tip".*fill="(#\w+)"/>\n<text.*?>(.*?)<', picture)}


def hues_in_view(trace: q.Trace) -> dict[str, str]:
    model = model_of(trace.html())
    pairs = zip(model["events"]["type"], model["events"]["hue"], strict=True)
    return {model["texts"][name]: look()["light"][f"hue{hue}"] for name, hue in pairs if name}


@pytest.mark.parametrize("protocol", ["raft", "paxos", "2pc", "benor", "bully", "ring", "timestamp"])
def test_a_kind_of_message_has_its_own_colour_everywhere(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        if protocol in ("bully", "ring", "timestamp"):
            c.elect(1)
        else:
            c.propose("1")
        legend = legend_of(c.trace.svg(between=(0, len(c.trace) - 1)))
        told = {row["type"]: look()["light"][f"hue{row['hue']}"] for row in c.tell() if "hue" in row}
        assert legend == hues_in_view(c.trace) == told
    assert len(set(legend.values())) == len(legend) > 1


def sending(*messages: Any, heard: Any = lambda node, message: None) -> q.Cluster:
    """A run in which n1 sends these messages to n2, one every 10 ms."""

    class Sender(q.Node):
        def on_start(self) -> None:
            self.x = None
            if self.id == 1:
                for i in range(len(messages)):
                    self.set_timer(str(i), 0.01 * (i + 1))

        def on_timer(self, name: str) -> None:
            self.send(2, messages[int(name)])

        def on_message(self, sender: int, message: Any) -> None:
            heard(self, message)

    c = q.Cluster(Sender, nodes=2)
    c.run(1)
    return c


def test_a_users_kind_keeps_its_colour_in_a_part_of_the_run() -> None:
    with sending("ask", ["grant", 1], {"type": "release"}) as c:
        whole = legend_of(c.trace.svg())
        assert whole == hues_in_view(c.trace) and len(set(whole.values())) == 3
        assert legend_of(c.trace.svg(between=("25ms", "35ms"))) == {"release": whole["release"]}


def test_a_later_fault_leaves_a_part_of_the_run_its_names() -> None:
    with sending("ask", ["grant", 1], {"type": "release"}) as c:
        c.crash(2)
        assert [*legend_of(c.trace.svg(between=("5ms", "15ms")))] == ["ask"]


def test_repeats_are_folded_away_unless_they_matter() -> None:
    def arrows(c: q.Cluster, **part: Any) -> int:
        return c.trace.svg(**part).count('class="qrt-tip"')

    with sending(*["beat"] * 5) as c:
        assert arrows(c) == 1 and "4 routine messages folded away" in c.trace.svg()
        assert arrows(c, between=("0s", "1s")) == 5
    with sending(*[["beat", i] for i in range(5)]) as c:
        assert arrows(c) == 5
    with sending(*["beat"] * 5, heard=lambda node, _: setattr(node, "x", (node.x or 0) + 1)) as c:
        assert arrows(c) == 5


@pytest.mark.parametrize(
    ("before", "after", "says"),
    [
        ({1: 0, 2: 0, 3: 0}, {1: 0, 2: 5, 3: 0}, "x[2] = 5"),
        ({"a": 1}, {"a": 1, "b": [2, 3]}, "x[b] = 2, 3"),
        ({"a": 1, "b": 2}, {"b": 2}, "x = b: 2"),
        ({"a": 1, "b": 2}, {"a": 3, "b": 4}, "x = a: 3, b: 4"),
        ([1], [1, [2, "a"]], "x += (2, 'a')"),
        ([1], [12], "x = 12"),
        ([], ["a: ], {"], "x += 'a: ], {'"),
        ([1], [], "x = empty"),
    ],
)
def test_a_change_is_told_without_braces(before: Any, after: Any, says: str) -> None:
    with sending(["set", before], ["set", after], heard=lambda node, m: setattr(node, "x", m[1])) as c:
        assert f">{says}<" in html.unescape(c.trace.svg())
