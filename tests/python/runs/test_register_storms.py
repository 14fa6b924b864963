"""Registers get storms, whose message faults find bugs that partitions miss."""

import pytest
import quorate as q


class Paxos(q.Node):
    """Each operation is a round of Paxos. A new operation abandons the one in flight."""

    raises_promise = keeps_round = True

    def on_start(self):
        self.promised, self.accepted, last = self.stored or [0, [0, None], 0]
        self.round, self.awaited = last if self.keeps_round else 0, None

    def on_read(self, ticket):
        self.on_write(None, ticket)

    def on_write(self, value, ticket):
        self.value, self.ticket = value, ticket
        self.on_timer("retry")

    def on_timer(self, name):
        self.round += 1
        self.set_timer("retry", self.random.uniform(0.04, 0.08))
        self.ask("prepare", 10 * self.round + self.id, None)

    def ask(self, kind, ballot, value):
        self.awaited, self.votes = [f"{kind}_ok", ballot], {}
        self.save()
        self.send_all([kind, ballot, value])
        self.send(self.id, [kind, ballot, value])

    def save(self):
        self.persist([self.promised, self.accepted, self.round])

    def on_message(self, sender, message):
        kind, ballot, value = message
        if kind == "refused":
            self.round = max(self.round, ballot // 10)
        elif kind in ("prepare", "accept") and ballot < self.promised:
            self.send(sender, ["refused", self.promised, None])
        elif kind in ("prepare", "accept"):
            if kind == "prepare" or self.raises_promise:
                self.promised = ballot
            if kind == "accept":
                self.accepted = [ballot, value]
            self.save()
            self.send(sender, [f"{kind}_ok", ballot, self.accepted])
        elif [kind, ballot] == self.awaited:
            self.votes[sender] = value
            if 2 * len(self.votes) > len(self.peers) + 1:
                self.finish(kind, ballot, max(self.votes.values(), key=lambda vote: vote[0])[1])

    def finish(self, kind, ballot, latest):
        if self.value or kind == "accept_ok":
            self.clear_timer("retry")  # a write must not take effect twice
        if kind == "prepare_ok":
            self.ask("accept", ballot, self.value or latest)
        else:
            self.awaited = None
            self.reply(self.ticket, None if self.value else latest)


class KeepsOldPromise(Paxos):
    raises_promise = False


class ReusesBallots(Paxos):
    keeps_round = False


@pytest.mark.slow
@pytest.mark.parametrize("protocol", [KeepsOldPromise, ReusesBallots])
def test_a_storm_finds_the_bug(protocol):
    (found,) = q.campaign(protocol, range(31, 600), nodes=3, events=1, fail_fast=True).violations
    assert "linearizability" in found.properties
    assert q.campaign(Paxos, range(found.seed, found.seed + 1), nodes=3, events=1).ok


@pytest.mark.parametrize("suffix, verdict", [("", "ok"), ("!", "violated")])
def test_a_register_may_decide_only_what_was_written(suffix, verdict):
    class Logged(q.Node):
        judged_by = "consensus"

        def on_read(self, ticket):
            self.reply(ticket, None)

        def on_write(self, value, ticket):
            self.decide(1, value + suffix)
            self.reply(ticket)

    with q.Cluster(Logged, nodes=1) as c:
        c.client().write("a")
        assert c.check()["validity"].verdict == verdict
