"""Printed results begin with their answer, and explanations show the harm."""

import re
import sys

import pytest
import quorate as q
from quorate._runs.campaigns import run_file
from quorate.cli import main


def shrunk(bug: str) -> q.Run:
    """A failing run without its late faults. A spent budget leaves only that step of shrinking."""
    found = q.campaign("raft", bug=bug, seeds=100, fail_fast=True, jobs=1)
    return q.shrink(found.violations[0].run, seconds=1e-9)


def test_a_verdict_comes_first_and_statistics_on_request():
    with q.Cluster("raft", nodes=5, seed=7) as c:
        c.client().put("x", "1")
        c.crash("leader")
        result = c.check()
    first, gap, *_ = str(result).splitlines()
    assert first.startswith(f"ok: {sum(p.judged > 0 for p in result)} properties held") and not gap
    assert re.search(r"\(raft, 5 nodes, seed 7, .*s, 1 crash\)$", first)
    assert "of the time" not in str(result) and "logs agreed" in result.details()
    assert result.details().startswith(str(result))
    html = result._repr_html_()
    assert html.index("<details>") < html.index("of the time") and html.endswith("</details>")


def test_a_failing_campaign_says_what_happened_and_what_to_do(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command = ["campaign", "--bug", "late-heartbeat-truncates", "--seeds", "3"]
    assert main(command) == 1
    head, _, rest = capsys.readouterr().out.partition("\n\n")
    assert re.match(r"violated: \d of 3 seeds\n  seed \d violates .*: n\d", head) and "sometimes" not in rest
    assert (tmp_path / head.partition("next: quorate shrink ")[2]).is_file()
    main([*command, "--verbose"])
    assert "\n\ncoverage: " in capsys.readouterr().out


def test_a_search_begins_with_its_answer_and_loses_no_line():
    result = q.explore("2pc", nodes=2, proposals=["a"])
    assert str(result).startswith("complete: ")
    assert {*str(result).splitlines()} == {"", *result.text.splitlines()}


@pytest.mark.parametrize(("terminal", "no_color"), [(True, ""), (True, "1"), (False, "")])
def test_only_a_terminal_gets_colour(terminal, no_color, capsys, monkeypatch):
    monkeypatch.setattr(sys.stdout, "isatty", lambda: terminal)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("NO_COLOR", no_color)
    main(["campaign", "--seeds", "1"])
    assert capsys.readouterr().out.startswith("\x1b[1;32mok: " if terminal and not no_color else "ok: ")


def test_two_leaders_are_explained_by_the_node_that_voted_for_both():
    with q.replay(run_file({"bug": "step-down-clears-vote"}, 264)) as c:
        why = c.check().explain("election-safety")
    voted = re.findall(rf"n{why.shared} votes for n(\d)", str(why))
    assert {*map(int, voted)} == {why.against.node, why.event.node}
    times = [float(time) for time in re.findall(r"^ +([\d.]+) s  ", str(why), re.M)]
    assert len(times) >= 5 and times == sorted(times)


def test_a_forgotten_vote_is_explained_by_its_crash():
    with q.replay(run_file({"bug": "vote-before-sync"}, 3)) as c:
        why = str(c.check().explain("durability"))
    assert re.search(r"(n\d) votes for .*\n.*\1 crashes\n.*\1 starts .* has forgotten its vote", why)


@pytest.mark.slow
@pytest.mark.parametrize("bug", ["even-quorum", "read-before-confirm"])
def test_no_fault_after_the_violation_survives_shrinking(bug):
    small = shrunk(bug)
    with q.replay(small) as c:
        harm = c.check()[small["shrunk"]["kept"]]
        assert harm.verdict == "violated" and all(fault["start"] <= harm.time for fault in c.faults())
