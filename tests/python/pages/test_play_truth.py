"""What the interactive page shows has happened, and what it offers can be done."""

from __future__ import annotations

import contextlib
import io
import os
import random
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from browser import Browser
from playing import PROTOCOLS, needs_the_page, press, settled, show

needs_the_page()
pytestmark = pytest.mark.slow

RUNS = int(os.environ.get("QUORATE_PLAY_RUNS", 1))  # of each protocol
HUNTS = Path(__file__).with_name("hunts.txt").read_text("utf-8").split()
ROWS = "[...$('table').querySelectorAll('tr')].map(row => [...row.cells].map(cell => cell.textContent))"
NEXT_EVENT = """reach(state.run, state.s + 5).then(() =>
  go(state.run.moments.find(moment => moment.s > state.s + 1e-6)?.s ?? state.s))"""
# The script and the face of a node that is down, from the run that lacks its crash.
BEFORE_CRASH = """(async node => {
  const done = state.run.doneAt(timeShown()), setup = state.run.setup;
  const crash = done.findLastIndex(x => ['crash', 'wipe'].includes(x.is) && x.node === node);
  const [touches, t] = [done.slice(0, crash), done[crash].t];
  const run = runOf(setup, touches, await simulator('begin', {setup, touches, now: t, until: t}));
  const {script} = await simulator('script', {run: run.number, t});
  release(run);
  return [done[crash].is, script, run.standing.nodes[node].replicas[0]];
})"""


@pytest.fixture(scope="module")
def chromium() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


@pytest.fixture
def browser(chromium: Browser, tmp_path: Path) -> Iterator[Browser]:
    q.play().save(page := tmp_path / "play.html")
    chromium.open(page, 1280, 720, address="#protocol=raft&at=0")
    yield chromium
    assert chromium.errors == []


def cluster_of(script: str) -> q.Cluster:
    names: dict[str, Any] = {}
    with contextlib.redirect_stdout(io.StringIO()):
        exec(script, names)
    return names["c"]


def assert_face(protocol: str, face: dict[str, Any], node: Any, whole_log: bool) -> None:
    """The page has the words of a book, so each protocol's facts are compared in their own way."""
    cells, facts = dict(node.cells), " ".join(face["facts"])
    table = {cell["column"]: cell["text"] for cell in face["cells"] if cell["look"] != "forgotten"}
    assert face["leads"] == (node.role == "leader")
    if face["commit"] >= 0:
        last = max(map(int, table), default=0)
        assert (face["commit"], int(face["term"] or 0)) == (node.commit, node.term)
        assert last == node.last if whole_log else last <= node.last
        assert [cell["look"] == "final" for cell in face["cells"]] == [int(i) <= node.commit for i in table]
    elif protocol in ("2pc", "3pc"):
        open_ones = {name: text for name, text in vars(node).items() if re.fullmatch(r"n\d:\d+", name)}
        open_ones |= {
            name: "precommitted" for name in open_ones if open_ones[name] == "telling that all agree"
        }
        assert open_ones.keys() <= table.keys()
        for state in "prepared", "blocked", "precommitted", "collecting votes":
            assert {name for name in table if table[name] == state} <= {
                name for name in open_ones if open_ones[name] == state
            }
    elif protocol == "heartbeat":
        assert [name for name in table if table[name] == "suspected"] == [f"n{n}" for n in node.suspects]
    elif protocol == "versions":
        assert len(table) == node["keys"]
    elif protocol in ("bully", "ring", "timestamp"):
        named = re.findall(r"(?:follows |elected: )n(\d)|n(\d) leads", facts)
        assert {int("".join(one)) for one in named} <= {node.leader}
    elif protocol == "paxos":
        assert set(re.findall(r"promised (\d\S*)", facts)) <= {cells["promised"]}
    else:
        assert set(re.findall(r"round (\d+)", facts)) <= {cells["round"]}


def assert_step(browser: Browser, protocol: str) -> int:
    """Returns how many crashed nodes it has compared."""
    c, crashed = cluster_of(browser.run("pythonNow()")), 0
    for number, shown in enumerate(browser.run("standingShown().nodes.slice(1)"), 1):
        node = c.node(number)
        assert (shown["up"], shown["up"] and shown["paused"]) == (node.up, node.paused)
        if node.up:
            assert_face(protocol, shown["replicas"][0], node, whole_log=True)
            continue
        how, script, before = browser.run(f"{BEFORE_CRASH}({number})")
        if how == "wipe":
            assert shown["replicas"] == []
            continue
        [face], crashed = shown["replicas"], crashed + 1
        assert_face(protocol, face, cluster_of(script).node(number), whole_log=False)
        assert all(face[part] == before[part] for part in ("role", "facts", "commit", "term"))
        assert face["cells"] == before["cells"][: len(face["cells"]) if face["commit"] >= 0 else None]
    lasting = [one.text for one in c.check().caveats if one.kind in ("assumption-broken", "writes-lost")]
    said = browser.page.inner_text("#says")
    assert all(line.strip() in said for text in lasting for line in text.splitlines())
    assert lasting or "assumption" not in said
    return crashed


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_each_node_is_that_of_the_script(browser: Browser, protocol: str) -> None:
    """At every step of a random session. A crashed node is as it was just before, even in that instant."""
    crashed = 0
    for number in range(RUNS):
        draw = random.Random(f"{protocol} {number}")
        show(
            browser,
            f"protocol={protocol}&nodes=3&seed={draw.randrange(1000)}&at={draw.choice([0, 300, 300])}",
        )
        for keys in draw.sample(["p"] * 4 + ["c"] * 4 + ["r"] * 4 + ["w", "s", "o", "h"], 16):
            node = browser.run("state.run.eventAt(standingShown().count - 1).node")  # it has just stepped
            down = browser.run("standingShown().nodes.findIndex(node => !node.up)")
            node = down if keys == "r" and down > 0 else node if 1 <= node <= 3 else 1
            if keys not in "ph":
                press(browser, str(node))
                keys = keys if browser.page.locator(f"[data-key={keys}]").count() else "Escape"
            press(browser, keys)
            for _ in range(draw.randint(1, 3)):
                settled(browser)
                crashed += assert_step(browser, protocol)
                browser.run(NEXT_EVENT)
    assert crashed


def test_a_crash_keeps_the_last_step(browser: Browser) -> None:
    show(browser, "protocol=2pc&nodes=3&seed=7&touch=transact~1@100,crash~1@109.662500&at=800")
    assert [row[1] for row in browser.run(ROWS)] == ["n1:1", *["committed"] * 3]
    show(browser, "protocol=raft&pre_vote=false&touch=propose~3~~~~a@200&at=200")
    while browser.run(ROWS)[3][-1] != "2":
        browser.run(NEXT_EVENT)
    row = browser.run(ROWS)[3]
    browser.run("touch({is: 'crash', node: 3})")
    assert browser.run(ROWS)[3] == row and browser.page.locator("tr.down td.final").count() == 2


@pytest.mark.parametrize(("nodes", "width"), [(5, 390), (5, 1024), (5, 1280), (9, 1920), (25, 1280)])
def test_the_table_of_suspicions_has_all_nodes(browser: Browser, nodes: int, width: int) -> None:
    """The first is in view, no word is cut, and the last can be reached."""
    browser.page.set_viewport_size({"width": width, "height": 900})
    show(browser, f"protocol=heartbeat&nodes={nodes}&touch=crash~1@10&at={40 * nodes}")
    head, _, *rows = browser.run(ROWS)
    assert head[1:] == [f"n{n}" for n in range(1, nodes + 1)]
    assert [row[1] for row in rows] == ["suspected"] * (nodes - 1)
    assert browser.run("[...$('table').querySelectorAll('td')].every(td => td.scrollWidth <= td.clientWidth)")
    assert browser.run("$('table').scrollLeft") == 0
    hidden = browser.run("$('table').scrollWidth - $('table').clientWidth")
    assert hidden == 0 or (nodes, width) != (5, 1280)
    assert browser.run("getComputedStyle($('table')).overflowX") == "auto"


def test_the_table_keeps_all_transactions_and_shows_the_latest(browser: Browser) -> None:
    begun = ",".join(f"transact~1@{50 * i}" for i in range(1, 9))
    show(browser, f"protocol=2pc&nodes=3&touch={begun}&at=500")
    assert browser.run(ROWS)[0][1:] == [f"n1:{i}" for i in range(1, 9)]
    assert browser.run("$('table').scrollWidth - $('table').clientWidth - $('table').scrollLeft") <= 1


def test_touches_repeat_a_session(browser: Browser, tmp_path: Path) -> None:
    """They may be followed by the rest of the address."""
    q.play().save(page := tmp_path / "first.html")
    browser.open(page)
    browser.run("play(false); reachTime(state.run, 3e8).then(() => go(state.run.shownAt(25e7)))")
    browser.run("touch({is: 'partition', value: '1-2-5_3-4'}).then(() => reachTime(state.run, 9e8))")
    browser.run("go(state.run.shownAt(8e8)).then(() => touch({is: 'propose', node: 3, value: 'b'}))")
    whole, t, address = settled(browser), browser.run("timeShown()"), browser.run("addressNow()")
    q.play(touches=address.partition("touch=")[2]).save(page := tmp_path / "again.html")
    browser.open(page)
    browser.run(f"play(false); reachTime(state.run, {t}).then(() => go(state.run.shownAt({t})))")
    assert settled(browser) == whole and not browser.run("state.word")
    assert browser.page.locator(".node.leads").count() == 2


def test_each_hunt_that_is_offered_has_a_solution(browser: Browser) -> None:
    """A change of a protocol may spoil a line of hunts.txt. support/hunter.py helps to find another."""
    offered = set()
    for protocol in PROTOCOLS:
        show(browser, f"protocol={protocol}&at=0")
        offered |= {
            (protocol, name) for name in browser.run("[...$('bug').options].map(o => o.value)") if name
        }
    assert offered == {re.findall(r"protocol=([^&]*).*bug=([^&]*)", line)[0] for line in HUNTS}
    for address in HUNTS:
        show(browser, f"{address}&at=0")
        assert browser.page.inner_text("#says").startswith("Hunt: "), address
        show(browser, f"{address}&at={float(address.rpartition('@')[2]) + 1000}")
        violated = browser.run("state.run.violated.map(one => one.name)")
        assert browser.run("mistakeOf(state.run.setup).property") in violated, address
        assert not browser.run("state.run.touches.some(x => x.refused)"), address


@pytest.mark.parametrize(
    "options", ["bug=wait-misses-delete", "shards=2&bug=move-ignores-locks", "bug=learner-lease"]
)
def test_a_mistake_that_the_controls_cannot_trigger_is_no_hunt(browser: Browser, options: str) -> None:
    show(browser, f"protocol=raft&{options}&at=0")
    said = browser.page.inner_text("#says")
    assert "Hunt" not in said and "The mistake: " in said
    assert browser.page.input_value("#bug") == options.rpartition("=")[2]


@pytest.mark.parametrize(
    ("address", "says"),
    [
        ("bully&touch=cut~1~5@1,elect~1@2&at=900", "ok, but an assumption was broken"),
        ("bully&touch=cut~4~5@1,elect~1@2&at=900", "bully assumes that every node reaches every other"),
        ("bully&touch=elect~1@1,crash~5@300&at=900", "n5 is down: the nodes have no failure detector"),
        ("ring&touch=elect~1@1,crash~5@300&at=900", "you must start the next election"),
        ("bully&touch=elect~1@1,crash~5@300,elect~1@400&at=900", "✓ ok no property"),
        ("2pc&touch=transact~1@10,crash~1@15&at=900", "n2, n3, n4 and n5 voted yes, and cannot learn"),
        (
            "2pc&touch=transact~1@10,crash~1@15,restart~1@500&at=900",
            "without a decision on its disk answers abort",
        ),
    ],
)
def test_the_verdict_gives_its_reason(browser: Browser, address: str, says: str) -> None:
    show(browser, f"protocol={address}")
    assert says in browser.page.inner_text("#says")


def test_the_diagram_has_the_heartbeats_that_a_cut_loses(browser: Browser) -> None:
    show(browser, "protocol=heartbeat&nodes=3&touch=cut~1~2@50&at=150")
    assert "lost" in browser.page.inner_text("#types")


def test_a_refused_value_stays_in_its_field(browser: Browser) -> None:
    show(browser, "protocol=raft&pre_vote=false&at=300")
    browser.page.click("#fold")
    for node, left in (1, "mine"), (3, ""):
        browser.page.fill("#value", "mine")
        browser.page.click(f"#n{node}")
        browser.page.get_by_role("menuitem", name="propose").click()
        settled(browser)
        assert browser.page.input_value("#value") == left
    browser.page.fill("#count", "")
    browser.page.press("#count", "Enter")
    browser.wait("state.word.includes('the number of nodes is empty')")


def test_a_button_that_vanishes_passes_the_focus_on(browser: Browser) -> None:
    for address, prepare, button in (
        ("challenge=blocked", "", "#hint"),
        ("protocol=raft&touch=cut~1@1&at=5", "", "#heal"),
        ("protocol=raft&at=5", "showTour(3)", "#tour-next"),
    ):
        show(browser, address)
        browser.run(prepare)
        browser.page.press(button, "Enter")
        settled(browser)
        assert browser.run("document.activeElement.id") == "play", button
