"""The session of c.play(), without a browser."""

import itertools
import json
import random
import sys

import pytest
import quorate as q
from clicker import Clicker
from lua_support import run_lua
from quorate._play import session
from quorate._user.calls import watchdog
from quorate.cli import main
from vote import Vote


def test_a_counterexample_opens_at_its_violation_and_stays_held():
    [found] = q.explore("paxos", proposals=["a b", "c"], bug="one-ballot-variable").violations
    c = q.replay(found.run)
    whole, page = c.hash, Clicker(c)
    assert (page.news["bad"]["name"], page.news["bad"]["t"], c.hash) == ("agreement", page.t, whole)
    page.go(page.t // 2)
    first, *others = (message["message"] for message in page.pending["messages"])
    assert others and not page.click("deliver", message=first) and not page.click("heal")
    page.go(10**9)
    assert set(others) <= {message["message"] for message in page.pending["messages"]}
    assert not c.check().violations and page.hash == c.hash
    exec(page.session.script(), {})


class Tiring(q.Node):
    def on_propose(self, value, ticket):
        if self.now < 0.5:
            self.reply(ticket, value)


class Failing(q.Node):
    def on_propose(self, value, ticket):
        raise ValueError("on purpose")


def replayed(kind):
    result = q.campaign(kind, seeds=1, jobs=1, events=200, save=None)
    run = result.violations[0].run if result.violations else result.stuck[0]["run"]
    return Clicker(q.replay(run, protocol=kind))


def test_a_replay_opens_at_its_missed_deadline_or_its_first_error():
    page = replayed(Tiring)
    assert (page.news["bad"]["name"], page.news["bad"]["t"]) == ("progress", page.t)
    page = replayed(Failing)
    assert next(e["t"] for e in page.events if "raised" in e) == page.t


def test_clients_and_requests_outlive_clicks():
    c = q.Cluster()
    client, proposal = c.client(), c.propose_later("waits for a leader")
    Clicker(c).click("crash", node=1)
    assert proposal.result().index
    client.put("k", "early")
    c.run(1.0)
    client.put("k", "late")
    page = Clicker(c)
    page.go(page.t - 10**8)
    assert client.get("k") == "early"


def test_a_second_page_does_not_undo_the_first():
    c = q.Cluster(Vote)
    first, second = Clicker(c), Clicker(c)
    first.click("propose", node=1, value="a")
    assert second.ask("rest", run=second.run, t=0, stand=True) == {"changed": True}
    assert c.node(1).vote == "a"


def test_an_invariant_stops_the_run():
    page = Clicker(q.Cluster(Vote, invariants={"n2 abstains": lambda nodes: nodes[2].vote is None}))
    page.click("propose", node=1, value="a")
    page.message("deliver", 1, 2)
    assert (page.news["bad"]["name"], page.news["bad"]["t"]) == ("n2 abstains", page.t)


class Loud(q.Node):
    def on_start(self):
        self.large = "\u202e" + "x" * 10**6
        self.set_timer("fail", 1.0)

    def on_timer(self, name):
        print("fails")
        raise ValueError("on purpose")


def test_only_an_error_that_was_reached_has_a_traceback(capsys):
    page = Clicker(c := q.Cluster(Loud))
    assert not c.tracebacks
    page.click("expire", node=1, value="fail")
    assert "on purpose" in next(e["raised"] for e in page.events if "raised" in e)
    assert len(c.tracebacks) == 1 and not capsys.readouterr().out
    text = json.dumps([page.events, page.ask("fields", run=page.run, t=0, node=2)], ensure_ascii=False)
    assert len(text) < 20_000 and "\u202e" not in text


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_a_handler_that_is_not_deterministic():
    counter = itertools.count(1)

    class Fickle(q.Node):
        def on_start(self):
            self.set_timer("t", next(counter) / 1000)

        def on_timer(self, name):
            pass

    with q.Cluster(Fickle) as c:
        c.run(1.0)
        page = Clicker(c)
        assert "past cannot be shown" in page.hello["note"]
        assert not page.click("crash", node=1) and page.hash == c.hash
        with pytest.raises(q.UnsupportedError, match="not deterministic"):
            page.session.script()


def test_senseless_touches_are_refused_or_harmless():
    kinds = (
        "crash cut partition deliver expire add plan fault bytes transact close read ask call load explode"
    )
    values = [None, -1, 0, 1, 2**40, "", "1", "[]", "[[1]]", "[99]", "{}", "%s\0", [], {}]
    draw = random.Random(1)
    for protocol in ("raft", "2pc", "versions"):
        page = Clicker(c := q.Cluster(protocol))
        for kind in kinds.split() * 2:
            fields = {name: draw.choice(values) for name in ("to", "message", "by", "value")}
            page.click(kind, node=draw.choice([1, draw.choice(values)]), **fields)
            assert page.hash == c.hash


def test_a_live_cluster_has_only_its_present():
    with q.Cluster(runtime="live") as c:
        played = q.PlaySession(c)
        assert session.ask(played._answer, "hello")["live"]
        answer = session.ask(played._answer, "present", touch={"is": "cut", "node": 1, "to": 2})
        assert answer["opening"]["network"]["cuts"] == ["1 2"]
        with pytest.raises(q.UnsupportedError, match="live"):
            played.script()
    assert "closed" in json.loads(played._answer_page("{}"))["error"]


def test_refusals(monkeypatch, capsys):
    with pytest.raises(q.RangeError, match="up to 25 nodes"):
        q.Cluster(nodes=26).play()
    with pytest.raises(q.UnsupportedError, match='record="all"'):
        q.Cluster(record="none").play()
    assert main(["play", "vote.py", "--html", "page.html"]) == 2 and "built-in" in capsys.readouterr().err
    monkeypatch.setattr(session, "_in_notebook", lambda: True)
    monkeypatch.setitem(sys.modules, "anywidget", None)
    with pytest.raises(ModuleNotFoundError, match=r"anywidget.*\[notebook\]"):
        q.Cluster().play()


def test_plain_lua_names_the_command():
    assert (
        "run `quorate play "
        in run_lua('local c = require "quorate".cluster(); print(pcall(c.play, c))').stdout
    )


def test_a_script_cannot_pass_without_the_invariants_of_its_cluster():
    given = {"never": lambda nodes: False}
    script = Clicker(q.Cluster(Vote, invariants=given)).session.script()
    with pytest.raises(NameError, match="invariants"):
        exec(script, {})
    exec(script + "assert c.check()['never'].verdict == 'violated'", {"invariants": given})


def test_a_second_page_opens_where_the_first_rests_and_leaves_it_its_run():
    first = Clicker(c := q.Cluster(Vote))
    first.click("propose", node=1, value="a")
    first.go(10**8)
    end = c.hash
    assert Clicker(c).hash == end
    first.go(0)
    assert Clicker(c).hash == c.hash != end
    first.go(10**8)
    assert c.hash == end


def test_a_poll_notices_the_click_of_another_page():
    page = Clicker(q.Cluster(Vote))
    seen = session.ask(page.session._answer, "hello")["version"]
    assert not session.ask(page.session._answer, "poll", version=seen)
    page.click("crash", node=1)
    assert session.ask(page.session._answer, "poll", version=seen) == {"changed": True}


@pytest.mark.slow
def test_the_runs_of_closed_pages_make_room_for_new_ones():
    c = q.Cluster(Vote)
    answer = Clicker(c).session._answer
    version = session.ask(answer, "hello")["version"]
    runs = [session.ask(answer, "begin", version=version, touches=[], now=0)["run"] for _ in range(240)]
    assert session.ask(answer, "rest", version=version, run=runs[0], t=0) == {"changed": True}
    assert "pending" in session.ask(answer, "rest", version=version, run=runs[-1], t=0)
    page = Clicker(c)
    assert not page.click("crash", node=1) and page.hash == c.hash


@pytest.mark.parametrize("protocol", ["heartbeat", "raft"])
def test_a_pause_has_the_outcome_of_check(protocol):
    page = Clicker(c := q.Cluster(protocol))
    for t in 1, 10**9:
        page.go(t)
        assert page.pending["verdict"] == c.check().verdict
    assert page.pending["outcome"]["ok"] == (protocol == "raft")


class Endless(q.Node):
    time_limit = 60.0

    def on_propose(self, value, ticket):
        while True:
            pass


@pytest.mark.slow
def test_only_the_first_endless_loop_gets_its_whole_limit(monkeypatch):
    limits = []
    monkeypatch.setattr(watchdog, "_is_late", lambda began, now, limit: limits.append(limit) or True)
    page = Clicker(c := q.Cluster(Endless))
    for node in 1, 3:
        page.click("propose", node=node, value="a")
    assert limits[0] == 60 and max(limits[1:]) < 1 and "time_limit" in str(c.check())
    c.propose_later("b", node=2)
    c.run(0.01)
    assert limits[-1] == 60
