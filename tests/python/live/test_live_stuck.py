"""No call waits for ever for a node whose handler loops."""

import os
import signal
import threading
import time

import pytest
import quorate as q

pytestmark = pytest.mark.slow


class Stuck(q.Node):
    judged_by = ""
    invariants = (lambda nodes: len(nodes) > 0,)

    def on_start(self):
        while os.environ.get("STUCK_AT_START"):
            time.sleep(0.01)

    def on_propose(self, value, ticket):
        while True:
            time.sleep(0.01)

    def on_message(self, sender, message):
        pass


def cluster(timeout):
    return q.Cluster(Stuck, nodes=2, runtime="live", transport="ipc", log="off", timeout=timeout)


def stuck(timeout):
    c = cluster(timeout)
    c.propose_later("a", node=1)
    return c


@pytest.mark.parametrize("call", [q.Cluster.state, q.Cluster.node, q.Cluster.pause])
def test_a_call_ends_after_the_timeout_and_names_the_node(call):
    with stuck(0.1) as c, pytest.raises(TimeoutError, match="n1 does not answer"):
        call(c, 1)


def test_a_check_is_unknown():
    with stuck("1h") as c:
        assert "n1 does not answer" in c.check()["<lambda>"].text


def test_other_nodes_get_their_faults_and_a_crash_ends_the_handler():
    with stuck("1h") as c:
        for _ in range(2000):  # more orders than its socket takes
            c.propose_later("b" * 1000, node=1)
        c.apply(q.Plan().at(0.01, "pause", node=1).at(0.02, "crash", node=2))
        while c.status().nodes[1].up:
            c.run(0.01)
        c.restart(2)
        c.heal()
        c.crash(1)
        c.restart(1)
        assert c.check().verdict == "ok"


def test_closing_ends_another_threads_wait():
    with stuck("1h") as c:
        threading.Timer(0.2, c.close).start()
        with pytest.raises(q.QuorateError):
            c.state(1)


@pytest.mark.parametrize("at_start", [False, True])
def test_ctrl_c_ends_the_wait(at_start, monkeypatch):
    monkeypatch.setenv("STUCK_AT_START", "yes" * at_start)
    with pytest.raises(KeyboardInterrupt):
        threading.Timer(1, os.kill, (os.getpid(), signal.SIGINT)).start()
        with stuck("1h") as c:
            c.state(1)
