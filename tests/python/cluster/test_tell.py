"""A run told in words while it goes on, and its messages that are under way."""

from __future__ import annotations

import re
from itertools import groupby

import pytest
import quorate as q
from live_support import PatientCluster
from viewing import model_of


def test_a_run_is_followed():
    """Each call continues where the last one ended, and messages show their contents."""
    with q.Cluster("raft", nodes=3) as c:
        leader = c.wait_leader()
        rows = c.tell()
        assert len(rows) == c.events
        assert [r["node"] for r in rows if r["says"] == "leads term 1"] == [leader]
        asked = next(r for r in rows if r["says"].startswith("vote request"))
        assert "term 1" in asked["all"]
        assert asked["message"] in c.trace.line(asked["number"])
        c.propose("x")
        news = c.tell(len(rows))
        assert news[0]["number"] == len(rows)
        assert any(r["fields"].get("commit") == "2" for r in news)
        assert "says" in str(news)
        assert not c.tell(c.events)
        with pytest.raises(q.RangeError, match="recorded are 0 to"):
            c.tell(c.events + 1)


def test_clients_say_what_they_ask():
    """The rows also show the clients' answers. A node that has just joined may not vote, and shows its
    log.
    """
    with q.Cluster("raft", nodes=3, spares=1) as c:
        c.wait_leader()
        client = c.client()
        client.put("x", "a")
        client.get("x")
        client.get("y")
        rows = [r for r in c.tell() if r["node"] == client.id]
        assert [r["says"] for r in rows if r["kind"] == "invoke"] == ["put x = a", "get x", "get y"]
        assert [r["says"] for r in rows if r["kind"] == "return"] == ["done", '"a"', "nothing"]
        assert {"opens a session", "write", "read"} == {r["says"] for r in rows if r["kind"] == "send"}
        c.apply(q.Plan().at(0, "add"))
        c.run("1s")
        assert c.log(4)
        joined = [r["fields"].get("state") for r in c.tell() if r["node"] == 4]
        assert "may not vote" in joined


def test_messages_that_are_under_way():
    """Messages arrive at the announced times. One for a paused node waits."""
    with q.Cluster("raft", nodes=3) as c:
        leader = c.wait_leader()
        first, *_ = c.under_way()
        assert first["sent"] <= c.now < first["arrives"]
        c.run(first["arrives"] - c.now)
        assert first["message"] not in [m["message"] for m in c.under_way()]
        follower = leader % 3 + 1
        c.pause(follower)
        c.run(0.3)
        assert {"arrives": None, "to": follower}.items() <= c.under_way()[-1].items()


def test_a_live_run_is_followed():
    """A live run is described by its events. Its messages in flight cannot be listed."""
    with PatientCluster("raft", nodes=1, runtime="live") as c:
        c.propose("x")
        assert any(r["says"].startswith("leads term") for r in c.tell())
        with pytest.raises(q.UnsupportedError, match='use runtime="sim"'):
            c.under_way()


def test_one_scene():
    """Followed piece by piece, a run has the steps, arrows and lifelines of its page and its picture."""
    with q.Cluster("raft", nodes=3, spares=1, seed=2) as c:
        rows = []
        client = c.client()
        acts = [c.wait_leader, lambda: client.put("x", "a"), lambda: c.crash(c.leader), c.wait_leader, c.add]
        for act in [*acts, lambda: c.run("100ms")]:
            act()
            rows += c.tell(len(rows))
        assert rows == list(c.tell())
        model, picture = model_of(c.trace.html()), c.trace.svg(between=(0, 60))
    events = model["events"]
    assert [len(list(step)) for _, step in groupby(rows, lambda r: r["step"])] == model["steps"]
    assert [r["part"] for r in rows] == [model["parts"][part] for part in events["part"]]
    assert [r["life"] for r in rows] == [model["lives"][life] for life in events["life"]]
    assert [r["side"] for r in rows] == events["side"]
    assert {r["life"] for r in rows} == set(model["lives"])
    assert all(r["side"] == (-1 if r["peer"] < r["node"] else 1) for r in rows if r["part"] == "hears")
    early = rows[:61]
    tips = re.findall(r'class="qrt-tip" d="M\d+ \d+l(-?)8', picture)
    assert tips == ["-" * (r["side"] < 0) for r in early if r["part"] == "hears"]
    assert all(f'class="qrt-{r["life"]}"' in picture for r in early if r["life"])
