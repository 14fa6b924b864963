"""The page shows a failure as its explanation does, and each button does what it says."""

import gc
import sys
import weakref

import pytest
import quorate as q
from clicker import Clicker
from quorate._play import server, session
from quorate.cli import main


def test_release_ends_only_the_hold():
    c = q.Cluster("raft", nodes=3)
    c.partition([[1], [2, 3]])
    page = Clicker(c)
    assert not page.click("hold") and not page.click("release") and not page.pending["held"]
    exec(page.session.script(), {})
    c.propose("a")
    assert c.node(1).commit == 0


@pytest.mark.parametrize("protocol", ["raft", "primary-backup"])
def test_an_election_timer_objects_until_its_time_is_over(protocol):
    c = q.Cluster(protocol, nodes=3)
    c.propose("a"), c.run(0.01), c.crash("leader")
    page = Clicker(c)
    timer, before = page.pending["timers"][0], c.hash
    assert "is not over by its clock" in page.click("expire", **timer) and c.hash == before
    page.click("hold"), page.go(page.t + 2 * 10**9)
    assert not page.click("expire", **timer)
    assert timer["node"] in [message["node"] for message in page.pending["messages"]]


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup", "paxos", "benor"])
def test_the_timers_of_a_node_have_different_names(protocol):
    c = q.Cluster(protocol, nodes=3)
    c.propose("a")
    named = [(timer["node"], timer["says"]) for timer in Clicker(c).pending["timers"]]
    assert len(set(named)) == len(named) > 0 and all(" " in says for _, says in named)


def test_the_timeline_gets_the_faults():
    c = q.Cluster("raft", nodes=3)
    c.crash(1, at=0.01, for_=0.01), c.isolate(2, at=0.03, for_=0.01), c.run(0.05)
    assert [e["t"] for e in Clicker(c).events if e.get("harms")] == [10**7, 3 * 10**7]


@pytest.mark.slow
def test_a_closed_widget_frees_its_cluster():
    pytest.importorskip("anywidget")
    from quorate._play.widget import JupyterPage

    c = q.Cluster("raft")
    widget, cluster = JupyterPage(q.PlaySession(c)._answer_page, c), weakref.ref(c)
    widget.close()
    del c
    gc.collect()
    assert cluster() is None


@pytest.mark.slow
def test_a_saved_widget_shows_words_and_the_violation():
    pytest.importorskip("anywidget")
    from quorate._play.widget import JupyterPage

    class Alone(q.Node):
        value = None

        def on_write(self, value, ticket):
            self.value = value
            self.reply(ticket)

        def on_read(self, ticket):
            self.reply(ticket, self.value)

    c = q.Cluster(Alone, nodes=2)
    widget = JupyterPage(q.PlaySession(c)._answer_page, c)
    assert "<" not in widget._repr_mimebundle_()[0]["text/plain"]
    c.client().write("a")
    assert "violated" not in widget._picture()[0]["text/html"]
    c.client().read()
    before, (words, diagram) = c.hash, widget._picture()
    assert "linearizability is violated" in words["text/html"] and "<svg" in diagram["image/svg+xml"]
    assert c.hash == before
    widget.close()


@pytest.mark.slow
@pytest.mark.parametrize("guard", ["", "if __name__ == '__main__': "])
def test_the_command_takes_a_script_that_calls_play(guard, tmp_path, monkeypatch, capsys):
    def interrupt(*args, **named):
        raise KeyboardInterrupt

    (script := tmp_path / "demo.py").write_text(f"import quorate as q\n{guard}q.Cluster('paxos').play()")
    monkeypatch.setattr(server, "print", interrupt, raising=False)
    monkeypatch.setattr(session, "page_of", lambda answer: "")
    monkeypatch.setattr(sys, "argv", [])
    monkeypatch.syspath_prepend(tmp_path)
    assert main(["play", str(script)]) == 0 and capsys.readouterr().out.count('Cluster("paxos"') == 1
