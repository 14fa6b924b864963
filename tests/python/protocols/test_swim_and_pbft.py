"""The two classics that are too large to search, and signatures. Their benchmarks have the claims."""

import os
import runpy
from typing import ClassVar

import pytest
import quorate as q
from checkout import ROOT
from quorate import textbook
from quorate.textbook.pbft_byzantine import Colluding, Forging

BENCH = ROOT / "bench/experiments"
SWIM, PBFT, SHELF = (runpy.run_path(str(BENCH / f"{name}.py")) for name in ("swim", "pbft", "textbook"))
LONG = bool(os.environ.get("QUORATE_LONG"))


@pytest.mark.slow(but=["Swim"])
@pytest.mark.parametrize("classic", [textbook.Swim, textbook.Pbft])
def test_seeds_violate_nothing(classic):
    assert not q.campaign(classic, seeds=10 if LONG else 1).violations


@pytest.mark.long
@pytest.mark.parametrize("classic", [textbook.Swim, textbook.Pbft])
def test_seeds_find_the_mistake_and_it_shrinks_and_replays(classic):
    SHELF["mistake_is_found"](textbook.MISTAKES[classic])


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*all nodes share it")
def test_the_first_suspicion_comes_when_the_paper_expects_it():
    assert SWIM["mean_periods"](100, 100) == pytest.approx(1.58, rel=0.15)


@pytest.mark.filterwarnings("ignore:.*all nodes share it")
def test_the_traffic_of_a_member_does_not_grow():
    assert SWIM["traffic"](200)[0] <= SWIM["traffic"](20)[0] < 3


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "messages"), [(4, 29), (7, 92), (10, 191)][: 3 if LONG else 2])
def test_the_cost_of_a_request(nodes, messages):
    assert PBFT["messages_per_request"](nodes) == messages


@pytest.mark.slow(but=["Forging", "Silent"])
@pytest.mark.parametrize("kind", PBFT["KINDS"])
def test_f_byzantine_nodes_break_nothing(kind):
    assert PBFT["with_byzantine"](kind, 4, 1, 3 if LONG else 1).ok


def test_one_more_breaks_agreement():
    with q.Cluster(textbook.Pbft, nodes=4, byzantine={1: Colluding, 2: Colluding}, time_limit=0.3) as c:
        c.run(0.3)
        assert c.check()["agreement"].verdict == "violated"


@pytest.mark.slow
def test_the_lies_in_view_changes_would_work_without_the_checks():
    class Trusting(textbook.Pbft):
        def is_new_view(self, m):
            return True

    class Liar(Trusting, Forging):
        pass

    found = q.campaign(Trusting, nodes=4, seeds=24, byzantine={2: Liar}, fail_fast=True)
    assert any("agreement" in violation.properties for violation in found.violations)


class Signer(q.Node):
    """n1 signs for n3, and n2 passes that on."""

    judged_by = ""

    def on_start(self):
        self.state = []
        if self.id == 1:
            self.send(2, [{"pay": 5}, self.sign({"pay": 5})])

    def on_message(self, sender, message):
        self.state.append(self.verify(1, *message))
        if self.id == 2:
            self.send(3, message)


class Forger(Signer):
    def on_message(self, sender, message):
        self.id = 1
        for forged in (message[1], self.sign({"pay": 9}), self.hash({"pay": 9}) >> 1, None, "x", -1, True):
            self.send(3, [{"pay": 9}, forged])


def test_a_signature_can_be_passed_on_and_not_forged():
    with q.Cluster(Signer, nodes=3) as c, q.Cluster(Signer, nodes=3, byzantine={2: Forger}) as forged:
        c.run(1)
        forged.run(1)
        assert (c.state(3), forged.state(3)) == ([True], [False] * 7)


def test_only_a_client_signs_a_request():
    class Echo(q.Node):
        signed_requests = True
        clients: ClassVar = {"time_limit": 0.2}
        workload = "echo"

        def on_echo(self, request):
            signature = request.pop("signature")
            assert self.verify("client", request, signature)
            assert not any(self.verify(signer, request, signature) for signer in (0, 1, None, "c1", 1 << 70))
            assert not self.verify("client", request, self.sign(request))
            assert not self.verify("client", {**request, "msg_id": -1}, signature)
            self.reply(request, request["echo"])

    with q.Cluster(Echo, nodes=1) as c:
        c.load()
        assert c.check().ok, c.tracebacks
