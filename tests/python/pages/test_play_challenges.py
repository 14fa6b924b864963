"""The challenges of the interactive page accept solutions, and nothing else."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from browser import Browser
from playing import (
    ANSWERED,
    FORGETS,
    LEADS,
    PREPARED,
    needs_the_page,
    overlaps,
    press,
    settled,
    show,
    wait,
)

needs_the_page()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    one = Browser()
    yield one
    one.close()


# Keys for each challenge, and what to wait for before the next ones; L is the node that led first.
SOLUTIONS = {
    "new-leader": [LEADS, "Lc"],
    "two-leaders": [LEADS, "Lo", LEADS],
    "no-majority": ["1c2c3c"],
    "lost-entry": [LEADS, "LoLp", LEADS, "Lo"],
    "blocked": ["p", PREPARED, "1c"],
    "not-blocked": ["p", PREPARED, "1c"],
    "one-value": ["1p2p"],
    "two-in-a-term": ["23", FORGETS, "1c1r", LEADS, "3o"],
    "alone": [LEADS, "LoLp"],
    "stale-read": [LEADS, "cw", ANSWERED, "Lo", LEADS, "ccw", ANSWERED, "cr"],
    "forgotten": [LEADS, "1w1rLc"],
}


# Touches of each challenge's cluster, and the time at which the run is judged. With seed 7, n3 leads first.
NEAR_MISSES = {
    "new-leader": {
        "a follower crashes": "crash~1@300&at=900",
        "the leader comes back at once": "pause~3@300,resume~3@310&at=900",
    },
    "two-leaders": {
        "the old leader is down": "crash~3@300&at=900",
        "the old leader is still paused": "pause~3@300&at=900",
    },
    "no-majority": {
        "two crashes": "crash~1@1,crash~2@1&at=9",
        "four crashes": "crash~1@1,crash~2@1,crash~3@1,crash~4@1&at=9",
        "four crashes, one restart": "crash~1@1,crash~2@1,crash~3@1,crash~4@1,restart~4@1&at=9",
        "one node three times": "crash~1@1,restart~1@2,crash~1@3,restart~1@4,crash~1@5&at=9",
        "a pause for the third": "crash~1@1,crash~2@1,pause~3@1&at=9",
        "the third has no vote": "add~6@300,crash~1@400,crash~2@400,crash~6@400&at=410",
    },
    "lost-entry": {
        "a wiped disk": "propose~3~~~~a@300,wipe~1@400,restart~1@410&at=900",
        "the entry is still there": "cut~3@300,propose~3~~~~a@301&at=1200",
    },
    "blocked": {
        "cut off, not crashed": "transact~1@10,cut~1@16.5&at=2000",
        "paused, not crashed": "transact~1@10,pause~1@15&at=2000",
        "two crashes": "transact~1@10,crash~1@15,crash~2@15&at=2000",
        "a participant crashes": "transact~1@10,cut~1@16.5,crash~2@17&at=2000",
        "the crash comes too late": "transact~1@10,crash~1@300&at=2000",
        "blocked by a cut before the crash": "transact~1@10,cut~1@16.5,crash~1@1500&at=2000",
        "the coordinator is back": "transact~1@10,crash~1@15,restart~1@16&at=2500",
    },
    "not-blocked": {
        "a participant, afterwards": "transact~1@1,crash~3@300&at=320",
        "a participant, in time": "transact~1@10,crash~3@15&at=2000",
        "the coordinator, afterwards": "transact~1@1,crash~1@300&at=320",
        "its decision is on its way": "transact~1@1,crash~1@19&at=320",
        "paused, not crashed": "transact~1@10,pause~1@15&at=2000",
    },
    "one-value": {
        "the same value": "propose~1~~~~x@1,propose~2~~~~x@2&at=200",
        "one node": "propose~1~~~~x@1,propose~1~~~~y@2&at=200",
        "one after the other": "propose~1~~~~x@1,propose~2~~~~y@100&at=300",
        "the second is yet to come": "propose~1~~~~x@1,propose~2~~~~y@300&at=200",
        "one node does not know": "crash~3@1,propose~1~~~~x@1,propose~2~~~~y@2&at=300",
    },
    "two-in-a-term": {"two terms": "crash~1@300,restart~1@310,cut~2@600,cut~3@1200&at=2000"},
    "alone": {"the next leader has it": "propose~3~~~~a@300,crash~3@400&at=1200"},
    "stale-read": {
        "a read that may be stale": "write~1~~~~a@300,cut~1@400,write~2~~~~b@410,read~1~~~~stale@900&at=1200"
    },
    "forgotten": {"its disk survives": "crash~1@300,restart~1@310,crash~3@320&at=1200"},
}


def is_solved(browser: Browser, name: str, touches: str) -> bool:
    """Whether the page accepts these touches."""
    browser.run(f"play(false); chooseChallenge({name!r})")
    cluster = browser.run("addressNow()").split("&at=")[0]
    show(browser, f"{cluster}&touch={touches}&hash=0")
    assert browser.run("[state.challenge.name, state.run.touches.some(x => x.refused)]") == [name, False]
    return "Solved" in browser.page.inner_text("#says")


def test_near_misses(browser: Browser, tmp_path: Path) -> None:
    """None of them solves its challenge. The solutions that they miss do."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    assert NEAR_MISSES.keys() == SOLUTIONS.keys()
    misses = [(name, *miss) for name, some in NEAR_MISSES.items() for miss in some.items()]
    assert [(name, what) for name, what, touches in misses if is_solved(browser, name, touches)] == []
    assert is_solved(browser, "blocked", "transact~1@10,crash~1@15&at=2000")
    assert is_solved(browser, "not-blocked", "transact~2@10,crash~2@15&at=2000")
    assert is_solved(browser, "one-value", "propose~1~~~~x@1,propose~2~~~~y@2&at=300")
    assert is_solved(browser, "no-majority", "crash~1@1,restart~1@2,crash~1@3,wipe~2@3,crash~5@4&at=9")


def test_reasons(browser: Browser, tmp_path: Path) -> None:
    """The page says why an attempt fails. A link needs no hash, nor the challenge's cluster."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    reasons = {
        "two crashes": "3 of five nodes are up",
        "blocked: two crashes": "Only one crash",
        "four crashes": "more nodes than necessary",
        "the third has no vote": "change the members",
        "the old leader is still paused": "paused leader",
        "a wiped disk": "wiped disk",
        "the crash comes too late": "too late",
        "the coordinator, afterwards": "too late",
        "its decision is on its way": "too late",
        "a participant, in time": "n3 is not the coordinator",
        "the same value": "the same",
        "one after the other": "different instances",
        "one node does not know": "does not know",
    }
    for name, misses in NEAR_MISSES.items():
        for what, touches in misses.items():
            show(browser, f"#challenge={name}&touch={touches}")
            reason = reasons.get(f"{name}: {what}") or reasons.get(what, ".")
            assert reason in browser.run("document.querySelector('.miss').textContent"), (name, what)
    show(browser, "#challenge=blocked&seed=9&touch=transact~1@10,crash~1@15&at=2000")
    assert browser.run("[state.run.setup.options.seed, timeShown(), !!state.run.solved]") == ["9", 2e9, True]
    show(browser, "#challenge=blocked&at=50")
    assert browser.run("[timeShown(), document.querySelector('.miss')]") == [50e6, None]
    assert browser.errors == []


def test_only_on_its_own_cluster(browser: Browser, tmp_path: Path) -> None:
    """Three crashes among seven nodes leave a majority."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(
        page, address="#nodes=7&challenge=no-majority&touch=crash~1@1,crash~2@1,crash~3@1&at=9&hash=0"
    )
    assert "Solved" not in browser.page.inner_text("#says")
    assert "needs its own cluster" in browser.page.inner_text("#says")


def test_hints(browser: Browser, tmp_path: Path) -> None:
    """Each challenge has its own, and shows it only on request."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page)
    browser.page.click("#fold")
    hints = set()
    for name in SOLUTIONS:
        browser.page.select_option("#challenge", name)
        settled(browser)
        assert "Hint" not in browser.page.inner_text("#says")
        browser.page.click("#hint")
        hints.add(browser.page.inner_text(".hint"))
    assert len(hints) == len(SOLUTIONS)


def test_challenges(browser: Browser, tmp_path: Path) -> None:
    """Keys alone solve each of them, and the page notices. On the way no words cover others."""
    q.play().save(page := tmp_path / "play.html")
    browser.open(page, 1280, 720)
    assert browser.run("CHALLENGES.map(one => one.name)") == list(SOLUTIONS)
    for name, solution in SOLUTIONS.items():
        browser.run(f"chooseChallenge('{name}')")
        leader = 0
        for step in solution:
            if "=>" in step:
                wait(browser, step, leader)
                leader = leader or browser.run(
                    "state.run.standingAt(state.s).nodes.findIndex(n => n.life === 'leads')"
                )
                continue
            for key in step.replace("L", str(leader)):
                press(browser, key)
                if not browser.run("Boolean(state.menu)"):
                    settled(browser)
        wait(browser, "() => state.run.solved", 0)
        assert overlaps(browser) == []
        assert "Solved" in browser.run("document.getElementById('says').innerText"), name
    assert browser.errors == []


def test_challenge_by_name(browser: Browser, tmp_path: Path) -> None:
    """The page opens it with its own cluster."""
    q.play(challenge="blocked").save(page := tmp_path / "play.html")
    browser.open(page)
    assert "Challenge: Two-phase commit" in browser.run("document.getElementById('says').innerText")
    assert browser.run("state.run.nodes") == 3
