"""A generated short run of any protocol is drawn truly and legibly, and stays the same run."""

import json
import random
import re
from bisect import bisect_right
from collections import defaultdict
from contextlib import suppress
from functools import cache
from itertools import combinations
from xml.etree import ElementTree

import pytest
import quorate as q
from abilities import ALL
from sizes import sized

INSTANT = 5e-10  # events of one instant are drawn less than this apart
STORES = {
    "raft": [{}, {"snapshot_keep": 0}, {"machine": "register"}],
    "multi-paxos": [{}],
    "primary-backup": [{}, {"mode": "async"}, {"witnesses": 1}],
    "chain-replication": [{}],
    "versions": [{}, {"write_quorum": 1, "read_quorum": 1}, {"sloppy": True}, {"merge": "last"}],
}


class Watched:
    """A random run, made step by step. After each step it asks the nodes that have acted for their value."""

    def __init__(self, protocol, seed):
        self.dice = dice = random.Random(f"{protocol} {seed}")
        options = dice.choice(STORES.get(protocol, [{}]))
        self.c = c = q.Cluster(protocol, nodes=dice.choice([3, 4, 5, 7]), seed=seed, **options)
        self.keys = [""] if "machine" in options else "xy" if seed % 4 == 3 else "x"
        self.clients = [c.client() for _ in range(dice.randint(1, 3) if protocol in STORES else 0)]
        self.had, self.pending, self.events = defaultdict(list), [], []
        self.look()
        for turn in range(dice.randint(4, 16)):
            with suppress(q.QuorateError):
                self.call(protocol, turn) if dice.random() < 0.75 else self.fault()
            self.look()
            for _ in range(dice.choice([0, 3, 20, 60, 150])):
                if c.now < 20 and c.step():
                    self.look()

    def call(self, protocol, turn):
        dice, key = self.dice, self.dice.choice(self.keys)
        if protocol in ("2pc", "3pc"):
            return self.c.transaction_later([2, 3], coordinator=dice.choice([1, 2]))
        if not self.clients:
            return self.c.propose_later(str(turn % 2), node=dice.choice(self.c.nodes))
        client, value = dice.choice(self.clients), f"v{turn}" * dice.choice([1, 1, 4])
        verb = dice.choice(
            ["put", "put", "put", "get", "get", "delete", "lock"] if key else ["write", "read"]
        )
        if verb == "lock":
            return client.start_lock("L", ttl=0.2)
        started = client.start(verb, key, *[value] * (verb in ("put", "write")))
        return self.pending.append((client.name, verb, started))

    def fault(self):
        c, dice = self.c, self.dice
        node, other, lasts = *dice.sample(list(c.nodes), 2), dice.uniform(0.01, 0.6)
        dice.choice(
            [
                lambda: c.crash(node, for_=lasts),
                lambda: c.crash(node, "wiped", for_=lasts),
                lambda: c.pause(node, for_=lasts),
                lambda: c.isolate(node, for_=lasts),
                lambda: c.cut((node, other), for_=lasts),
                lambda: c.duplicate(0.5, for_=lasts),
                lambda: c.loss(0.3, for_=lasts),
            ]
        )()

    def look(self):
        self.events += (told := list(self.c.tell(len(self.events))))
        for node in {e["node"] for e in told if self.clients} & set(self.c.nodes):
            try:
                value = self.c.value(node, self.keys[0])
                values = set() if value is None else {value}
            except q.NodeDownError:
                values = None
            except q.Conflict as error:
                values = set(re.findall('"(.*?)"', str(error)))
            if not self.had[node] or self.had[node][-1][1] != values:
                self.had[node].append((self.c.now, values))

    def held(self, node, start, end):
        """The node's values between these times; for an instant, all that it had then."""
        times = [time for time, _ in self.had[node]]
        margin = INSTANT if end - start > 2 * INSTANT else -INSTANT
        first, last = bisect_right(times, start + margin), bisect_right(times, end - margin)
        return [values for _, values in self.had[node][max(first - 1, 0) : last]]


def values_are_true(run, picture):
    """Returns the number of values that are drawn."""
    key, stacks = run.keys[0] or "value", defaultdict(set)
    for bar in picture["bars"]:
        if "node" in bar and (bar["kind"].startswith(f"{key} = ") or bar["kind"] == "no value"):
            stacks[bar["node"], bar["start"], bar["end"]] |= {*bar["kind"].split(" = ")[1:]}
    for (node, start, end), drawn in stacks.items():
        had = run.held(node, start, end)
        assert had == [drawn] if end - start > 2 * INSTANT else drawn in had, (node, start, end, drawn, had)
    return sum(map(len, stacks.values()))


def reads_are_true(run, picture):
    drawn = [(f"c{bar['client'] % 32768}", bar["says"]) for bar in picture["bars"] if "client" in bar]
    for client, verb, pending in run.pending:
        if verb in ("get", "read") and pending.done:
            with suppress(q.QuorateError):
                result = pending.result()
                values = getattr(result, "values", [result] if result else [])
                answer = " | ".join(values) or "nothing"
                assert any(name == client and says.endswith(answer) for name, says in drawn), (answer, drawn)


def arrows_are_messages(run, picture):
    sent, messages = {}, set()
    times = {round(x, 6): round(time, 9) for time, x in picture["knots"]}
    for e in run.events if picture["lines"] else ():
        if e["kind"] == "send":
            sent[e["message"]] = round(e["time"], 9)
        if e["kind"] in ("receive", "drop"):
            messages.add((e["peer"], e["node"], sent.get(e["message"]), round(e["time"], 9), e["kind"]))
    for line in (line for line in picture["lines"] if line["style"] != "wall"):
        ends = times[round(line["x"], 6)], times[round(line["to_x"], 6)]
        assert (line["from"], line["to"], *ends, "drop" if line["style"] == "lost" else "receive") in messages


@cache
def width_of(text, bold):
    """At size 1, by the font's own measures."""
    from matplotlib.font_manager import FontProperties
    from matplotlib.textpath import text_to_path

    font = FontProperties(family="DejaVu Sans", size=100, weight="bold" if bold else "normal")
    return text_to_path.get_text_width_height_descent(text, font, False)[0] / 100


def labels_are_apart(svg):
    boxes, root = [], ElementTree.fromstring(svg)
    for text in root.iter("{http://www.w3.org/2000/svg}text"):
        size, y = float(text.get("font-size", 12)), float(text.get("y"))
        width = size * width_of(text.text, text.get("font-weight") == "bold")
        x = float(text.get("x")) - width * {"middle": 0.5, "end": 1}.get(text.get("text-anchor"), 0)
        assert x >= 0 and x + width <= float(root.get("width")), text.text
        boxes.append((text.text, x, x + width, y - 0.73 * size, y + 0.2 * size))
    for one, other in combinations(boxes, 2):
        assert not (one[1] < other[2] and other[1] < one[2] and one[3] < other[4] and other[3] < one[4]), (
            one,
            other,
        )


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ALL)
@pytest.mark.parametrize("part", range(sized(2, 40)))
@pytest.mark.filterwarnings("ignore:.*ignores the value")
def test_a_short_run_is_drawn_truly(protocol, part):
    pytest.importorskip("matplotlib")
    values = 0
    for seed in range(4 * part, 4 * part + (4 if protocol in STORES else 1)):
        run = Watched(protocol, seed)
        with run.c as c, c.fork() as unplotted:
            for between in (None, *[(c.now / 3, c.now * 0.9)] * (c.now > 0)):
                picture = json.loads(c._plot_json(between))["lanes"]
                values += values_are_true(run, picture)
                arrows_are_messages(run, picture)
                labels_are_apart(c.plot_svg(between=between))
            reads_are_true(run, json.loads(c._plot_json(None))["lanes"])
            c.run(0.2), unplotted.run(0.2)
            assert c.hash == unplotted.hash and str(c.check()) == str(unplotted.check())
    assert (values > 0) == (protocol in STORES) or (part >= 2 and not values)  # four runs may show none
