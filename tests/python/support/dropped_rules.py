"""For each rule in the tables of docs/guides/change.md, a subclass without it."""

from quorate.textbook import Paxos, Raft, TwoPhaseCommit


def always(*_):
    return True


def nothing(*_):
    return None


def half(self, nodes):
    return 2 * len(nodes) >= len(self.peers)


def keeps_vote(self, term):
    self.term = term
    self.follow(None)


def overwrites(self, prev, entries):
    self.log[prev:] = entries


def counts_old_answers(self, follower, term, success, index):
    Raft.on_appended(self, follower, self.term, success, min(index, len(self.log)))


def obeys_old_leader(self, leader, term, *fields):
    Raft.on_append(self, leader, self.term, *fields)


def accepts_without_promise(self, proposer, ballot, value):
    promised = self.promised
    Paxos.on_accept(self, proposer, ballot, value)
    self.promised = promised


def aborts(self, t):
    self.status[t] = "aborted"


def ignores_no(self, participant, t, yes):
    TwoPhaseCommit.on_vote(self, participant, t, True)


# The row's first cell, and what replaces the rule.
DROPPED = {
    Raft: {
        "`term` in `durable`": {"durable": ("voted_for", "log")},
        "`voted_for` in `durable`": {"durable": ("term", "log")},
        "`log` in `durable`": {"durable": ("term", "voted_for")},
        "`enter_term`": {"enter_term": nothing},
        "`step_down`": {"step_down": lambda self: self.clear_timer("heartbeat")},
        "`reset_election_timer`": {"reset_election_timer": lambda self: self.set_timer("election", 0.15)},
        "`grants_vote`": {"grants_vote": lambda self, _, *last: self.is_up_to_date(*last)},
        "`is_up_to_date`": {"is_up_to_date": always},
        "`counts_vote`": {"counts_vote": always},
        "`elects`": {"elects": half},
        "`on_append`": {"on_append": obeys_old_leader},
        "`has_entry`": {"has_entry": lambda self, index, term: index <= len(self.log)},
        "`store`": {"store": overwrites},
        "`known_committed`": {"known_committed": lambda self, commit, _: min(commit, len(self.log))},
        "`on_appended`": {"on_appended": counts_old_answers},
        "`commits`": {"commits": half},
        "`may_commit`": {"may_commit": always},
    },
    Paxos: {
        "`promised` in `durable`": {"durable": ("round", "accepted")},
        "`accepted` in `durable`": {"durable": ("round", "promised")},
        "`next_round`": {"next_round": lambda self: 1},
        "`is_current`": {"is_current": lambda self, ballot: self.ballot is not None},
        "`is_prepared`": {"is_prepared": half},
        "`choose`": {"choose": lambda self, reported: self.value},
        "`is_chosen`": {"is_chosen": half},
        "`may_promise`": {"may_promise": always},
        "`may_accept`": {"may_accept": always},
        "`on_accept`": {"on_accept": accepts_without_promise},
    },
    TwoPhaseCommit: {
        "`status` in `durable`": {"durable": ("count", "participants")},
        "`count` in `durable`": {"durable": ("status", "participants")},
        "`on_vote`": {"on_vote": ignores_no},
        "`may_commit`": {"may_commit": lambda self, missing: len(missing) <= 1},
        "`may_forget`": {"may_forget": always},
        "`needs_ack`": {"needs_ack": nothing},
        "`presume`": {"presume": lambda self: "committed", "needs_ack": lambda self, one: one == "committed"},
        "`in_doubt`": {"in_doubt": aborts},
    },
}


def without(paper, rule):
    return type("Without", (paper,), DROPPED[paper][rule])
