"""What the interactive page shows: the face of each protocol, on a desktop and on a phone."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from browser import Browser
from playing import OVERLAPS, PHONE, PROTOCOLS, needs_the_page, settled, show

needs_the_page()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


# By address: words at the nodes or in the table, and captions of messages.
FACES = {
    "raft&pre_vote=false&touch=propose~3~~~~a@200&at=210": (
        "leader, follower, term 1, voted for n3, commit",
        "RequestVote, vote granted, AppendEntries, heartbeat",
    ),
    "raft&nodes=6&shards=3&touch=write~1~~~~a@400&at=450": (
        "shard 1: leader, shard 3: follower, log of shard 2, x=a",
        "AppendEntries, shard 1",
    ),
    "paxos&touch=propose~1~~~~a@1&at=14": (
        "proposer in phase 2, acceptor, promised 1.n1, accepted 1.n1: a",
        "prepare 1.n1, promise 1.n1, accept 1.n1: a, accepted 1.n1",
    ),
    "multi-paxos&at=300": (
        "leader, acceptor, promised ballot 2, accepted slot 1",
        "prepare, promise, accept",
    ),
    "floodset&touch=propose~1~~~~b@1,propose~3~~~~a@1&at=8": ("minimum: a, round 1 of 2", "round 1: b"),
    "benor&touch=propose~1~~~~0@1,propose~3~~~~1@1&at=8": ("suggests ?, round 1", "report 0, suggestion ?"),
    "primary-backup&at=300": ("primary, backup, epoch 1", "update, ack, heartbeat"),
    "chain-replication&touch=propose~1~~~~a@100&at=130": ("head, middle, tail, master", "update, ack"),
    "versions&touch=write~1~~~~a@10,write~2~~~~b@10&at=45": (
        "x = a | b, 2 siblings, [n1:1 n2:1]",
        "put x = a",
    ),
    "2pc&touch=transact~1@1,transact~1@60&at=66": (
        "coordinator, participant, committed, prepared",
        "vote yes",
    ),
    "3pc&touch=transact~1@1&at=13": ("coordinator, prepared, precommitted", "prepare, vote yes, precommit"),
    "timestamp&touch=elect~1@1&at=50": ("leader, timestamp 0", "request, reply: timestamp 0, result"),
    "bully&touch=crash~5@10,elect~2@20&at=300": ("coordinator, follows n4", "election, answer, coordinator"),
    "ring&touch=elect~1@1&at=90": ("leader, follower, elected: n5", "election(5), elected(5)"),
    "heartbeat&touch=crash~5@10&at=200": ("suspects n5, suspected, trusted", "heartbeat"),
}


@pytest.mark.parametrize("phone", [False, True], ids=["desktop", "phone"])
def test_faces(browser: Browser, tmp_path: Path, phone: bool) -> None:
    """Each protocol has the words of its book. All fit on the first screen, and none covers another."""
    assert {address.split("&")[0] for address in FACES} == set(PROTOCOLS)
    q.play().save(page := tmp_path / "play.html")
    width, height = (390, 664) if phone else (1280, 720)
    browser.visit(**PHONE if phone else {})
    browser.open(page, width, height)
    for address, (state, messages) in FACES.items():
        show(browser, f"protocol={address}")
        said = browser.page.inner_text("#nodes") + browser.page.inner_text("#side")
        sent = " ".join(browser.run("state.run.messages.map(message => message.says)"))
        assert [word for word in state.split(", ") if word not in said] == [], said
        assert [word for word in messages.split(", ") if word not in sent] == [], sent
        assert browser.run(OVERLAPS) == [], address
        assert browser.run("$('play').getBoundingClientRect().bottom") <= height
        assert browser.run("document.documentElement.scrollWidth") == width
    assert browser.errors == []
    browser.visit()


def test_labels_in_pictures() -> None:
    """Pictures name the stages of an election too."""
    with q.Cluster("bully", nodes=3) as c:
        c.elect(1)
        picture = c.trace.svg()
    assert all(f">{word}" in picture for word in ("election", "answer", "coordinator"))


def test_rings(browser: Browser, tmp_path: Path) -> None:
    """A ring shrinks, and the node whose ring ends first is the first candidate."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    lengths = """[...document.querySelectorAll('.ring circle')]
      .map(ring => parseFloat(ring.getAttribute('stroke-dasharray')))"""
    for seed in range(5):
        show(browser, f"protocol=raft&seed={seed}&pre_vote=false&at=50")
        early = browser.run(lengths)
        browser.run("reachTime(state.run, 4e8).then(() => go(state.run.shownAt(1e8)))")
        late = browser.run(lengths)
        assert all(0 < b < a < 1 for a, b in zip(early, late, strict=True))
        node, at = browser.run("(e => [e.node, e.t])(state.run.events.find(e => e.life === 'stands'))")
        assert late[node - 1] == min(late) == pytest.approx(1 - 1e8 / at, abs=0.001)


def test_table_and_fields(browser: Browser, tmp_path: Path) -> None:
    """Entries stand in the column of their index. A click on a node or a message shows its fields."""
    q.play().save(page := tmp_path / "play.html")
    touches = "crash~5@200,propose~3~~~~a@210,propose~3~~~~b@230"
    browser.open(page, address=f"#protocol=raft&pre_vote=false&touch={touches}&at=231")
    rows = browser.run(
        "[...$('table').querySelectorAll('tr')].map(r => [...r.cells].map(c => c.textContent))"
    )
    assert [row[:4] + row[-1:] for row in rows[3:]] == [
        ["n3", "1no-op", "1a", "1b", "2"],
        ["n4", "1no-op", "1a", "", "2"],
        ["n5", "1no-op", "", "", "1"],
    ]
    browser.page.click("#n3")
    assert "matchIndex 2, nextIndex 4" in browser.page.inner_text(".peers")
    assert "currentTerm\n1\nleader\nn3\nvotedFor\nn3\ncommitIndex\n2" in browser.page.inner_text(".fields")
    browser.page.click(".shut")
    browser.page.keyboard.press("m")
    assert "prevLogIndex\n2" in browser.page.inner_text(".fields")
    show(browser, "protocol=raft&at=1")
    assert "leader\nnone\nvotedFor\nnone" in menu_of(browser, 1)


def menu_of(browser: Browser, node: int) -> str:
    """Opens a node's menu, and returns its fields."""
    browser.run(f"openNode({node})")
    browser.wait("document.querySelector('.fields')")
    return browser.page.inner_text(".fields")


def test_wiped_nodes(browser: Browser, tmp_path: Path) -> None:
    """They ask the spares too, which stay unseen until they join. They get their faces back, and show no vote
    that they never cast.
    """
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    for protocol in reversed(PROTOCOLS):
        show(browser, f"protocol={protocol}&touch=wipe~1@300,restart~1@300&at=500")
        assert browser.run("[state.run.members, present()]") == [[1, 2, 3, 4, 5], 5], protocol
        assert "no shard" not in browser.page.inner_text("#nodes"), protocol
    wiped = "protocol=raft&touch=wipe~1@300,restart~1@300"
    show(browser, f"{wiped}&at=500")
    assert browser.page.inner_text("#about1").splitlines() == ["follower", "term 1", "no vote left"]
    assert "votedFor\nno vote left" in menu_of(browser, 1)
    show(browser, f"{wiped},add~6@500&at=600")
    assert browser.run("state.run.members") == [1, 2, 3, 4, 5, 6]
    assert browser.run("state.run.messages.some(message => message.to === 6)")
    assert browser.errors == []


def test_instances(browser: Browser, tmp_path: Path) -> None:
    """Two decisions of one node do not look like broken agreement."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    decisions = "state.run.events.filter(e => e.kind === 'decide' && e.node === 2).map(e => e.caption)"
    for protocol in ("paxos", "floodset", "benor"):
        show(browser, f"protocol={protocol}&nodes=3&touch=propose~1~~~~a@1,propose~2~~~~b@100&at=200")
        assert browser.run(decisions) == ['decides instance 1: "a"', 'decides instance 2: "b"']
        assert "instance 2" in browser.page.inner_text("#about2")
        assert browser.run("state.run.messages.some(message => message.says.endsWith(', instance 2'))")
    show(browser, "protocol=2pc&touch=transact~1@1,transact~1@100,crash~3@100&at=2000")
    assert browser.run(decisions) == ["decides to commit n1:1", "decides to abort n1:2"]
    browser.wait("$('story').textContent.includes('n2 decides to abort n1:2')")
    assert "aborted" not in browser.run("$('story').textContent")


def test_own_words(browser: Browser, tmp_path: Path) -> None:
    """The legend has the words of the protocol. A new server has no place in its chain yet."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    legends = {
        "raft": {"leader", "candidate", "terms"},
        "multi-paxos": {"leader", "candidate", "ballots"},
        "primary-backup": {"primary", "epochs"},
        "bully": {"coordinator"},
        "paxos": set(),
        "chain-replication": {"head", "epochs"},
    }
    for protocol, words in legends.items():
        show(browser, f"protocol={protocol}&nodes=3&at=0")
        assert set(browser.page.inner_text("#legend").split()) & set().union(*legends.values()) == words
    assert browser.page.inner_text("#nodes").count("waits for the master") == 2


@pytest.mark.parametrize("size", [(1280, 720), (390, 664)], ids=["desktop", "phone"])
def test_menus_fit(browser: Browser, tmp_path: Path, size: tuple[int, int]) -> None:
    """A node's menu is in the window, and leaves node and logs free. No peer wraps, and no choice is cut."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page, *size, address="#protocol=raft&at=300")
    faults = """(() => {
      const [menu, node] = [state.menu.box, $(`n${state.menu.node}`)].map(one => one.getBoundingClientRect());
      return Object.entries({
        covers: !isFree(menu, [node, $('table').getBoundingClientRect()]),
        outside: menu.left < 0 || menu.top < 0 || menu.right > innerWidth || menu.bottom > innerHeight + 1,
        wraps: [...document.querySelectorAll('.peers dd')].some(line => line.offsetHeight > 20),
      }).filter(([, is]) => is);
    })()"""
    for node in range(1, 6):
        menu_of(browser, node)
        assert browser.run(faults) == [], node
    show(browser, "challenge=stale-read")
    browser.run("$('fold').click()")
    fits = "one => widthOf(one.selectedOptions[0].text) + 30 < one.offsetWidth"
    assert browser.run(f"[$('challenge'), $('bug')].every({fits})")


def test_first_visit(browser: Browser, tmp_path: Path) -> None:
    """It has a legend, a tour of four steps and a plain election. The second visit has no tour."""
    q.play().save(page := tmp_path / "play.html")
    for button, clicks in (("#tour-next", 4), ("#tour-skip", 1)):
        browser.visit()
        browser.open(page)
        for number in range(clicks):
            assert f"{number + 1} of 4" in browser.page.inner_text("#tour")
            browser.page.click(button)
        assert browser.page.is_hidden("#tour") and browser.page.is_visible("#legend")
        browser.open(page)
        assert browser.page.is_hidden("#tour")
    browser.run("go(10)")
    sent = browser.run("state.run.messages.map(message => message.says)")
    assert sent[0] == "RequestVote" and "PreVote" not in sent


def test_settings_fold_away(browser: Browser, tmp_path: Path) -> None:
    """A phone shows them on request."""
    q.play().save(page := tmp_path / "play.html")
    browser.visit(**PHONE)
    browser.open(page, 390, 664)
    assert browser.page.is_hidden("#seed")
    browser.page.tap("#fold")
    assert browser.page.is_visible("#seed") and browser.page.is_visible("#link")
    browser.visit()


def test_in_a_notebook(browser: Browser, tmp_path: Path) -> None:
    """Its frame has no address, so the page offers no link."""
    (page := tmp_path / "notebook.html").write_text(f"<html data-ready=1>{q.play()._repr_html_()}")
    browser.open(page)
    frame = browser.page.frame_locator("iframe")
    frame.locator("html[data-ready]").wait_for()
    frame.locator("#tour-skip").click()
    frame.locator("#fold").click()
    assert frame.locator("#python").is_visible() and frame.locator("#link").is_hidden()
    assert browser.errors == []


def test_no_ok_after_a_violation(browser: Browser, tmp_path: Path) -> None:
    """The verdict names it, also in a run that is opened later than the violation."""
    q.play().save(page := tmp_path / "play.html")
    touches = "propose~1~~~~a@10,propose~2~~~~b@10,cut~1@10"
    browser.open(page, address=f"#protocol=floodset&nodes=4&touch={touches}&at=2000")
    assert "agreement was violated" in browser.page.inner_text("#says")
    browser.run("go(0)")
    settled(browser)
    assert "✓ ok" in browser.page.inner_text("#says")
