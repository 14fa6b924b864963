"""Bugs of the built-in protocols and their services up to 0.11.0, each as one edit that undoes its fix."""

from __future__ import annotations

from typing import NamedTuple


class Bug(NamedTuple):
    protocol: str  # whose campaign should find it
    name: str
    safety: bool
    file: str  # below core/src
    fix: str  # occurs once in that file
    mistake: str


def unless(protocol: str, name: str, file: str, condition: str, *, safety: bool = False) -> Bug:
    """The bug is back if that condition never holds."""
    return Bug(protocol, name, safety, file, condition, f"(false && {condition})")


RAFT, MULTI, CHAIN = "protocol/raft/", "protocol/multi_paxos/", "protocol/chain_replication/"
PRIMARY = "protocol/primary_backup/"
BUGS = [
    Bug("raft", "waiting-snapshot", True, RAFT + "snapshot.c", "commit_if_held(r, in->index, in->term);", ""),
    unless("raft", "late-vote", RAFT + "late_votes.c", "two_may_be_missing(r)", safety=True),
    unless("raft", "guard-counts-nodes", "runtime/life.c", "c->quorum.kind != QUORUM_MAJORITY", safety=True),
    Bug("raft", "lease-margin", True, RAFT + "lease.c", "2 * lease / (parts - 1)", "lease / parts"),
    unless("raft", "repeated-request", "runtime/sim/client.c",
           "wire_decode(bytes_of(queued_event_frame(at), at->size), sim_cluster_id(s), &m)", safety=True),
    unless("multi-paxos", "waiting-checkpoint", MULTI + "snapshot.c",
           "learn_from(p, (struct multi_place){s.ballot, s.index})", safety=True),
    Bug("primary-backup", "old-round", True, PRIMARY + "replicate.c",
        "a->success || a->refused ? a->round : 0", "a->round"),
    unless("chain-replication", "busy-tail", CHAIN + "chain.c", "to < c->vouched", safety=True),
    Bug("paxos", "own-promise", True, "protocol/paxos/acceptor.c", "paxos_adopt_own(p, q->instance);", ""),
    unless("raft", "learner-never-stands", RAFT + "configuration.c", "r->needed"),
    Bug("raft", "false-durability", False, "check/replicated_log.c",
        "m->forgot && !m->recovered", "m->forgot"),
    Bug("raft", "full-disk-start", False, "runtime/life.c", "n->filled && disk->class->clone ?", "false ?"),
    Bug("raft", "isolated-replica", False, "runtime/replace_replicas.c", ": g->shunned", ": g->doubted"),
    Bug("raft", "removed-replacement", False, "runtime/replace_replicas.c",
        "> judges)", "> __builtin_popcountll(g->voters))"),
    Bug("raft", "unheard-learner", False, "runtime/replace_replicas.c",
        "s->suspects[leader] & ~g->voters", "0"),
    unless("raft", "unheard-spare", "runtime/repair.c", "is_cut_off(m, seen_leader(seen), suspects)"),
    Bug("raft", "unmovable-answer", False, "node/shard/sessions.c",
        "record.size <= MOVED_RECORD_MAX", "true"),
    Bug("raft", "last-voters-read", False, RAFT + "read.c",
        "if (confirmed != r->round ||",
        "if (r->config.index && set_count(&r->config.voters) == 1) return raft_begin_round(r);"
        " if (confirmed != r->round ||"),
    Bug("raft", "former-read-index", False, RAFT + "election.c", "if (r->asks)", "if (r->asks && vote)"),
    Bug("raft", "endless-question", False, "runtime/repair.c", "|| p->declined ||", "||"),
    unless("raft", "resent-opening", "node/new_sessions.c", "r->number == who.number"),
    Bug("raft", "full-deposed-leader", False, "client/exchange.c",
        "++c->seat.setbacks < DETOUR_SETBACKS", "true"),
    unless("raft", "wasted-spare", "runtime/repair.c", "m->there + 1 == m->places"),
    unless("raft", "failing-leader", "runtime/repair.c", "fails_in_office(m, leader, seen, means, context)"),
    Bug("raft", "endless-crash", False, "fault/conditions.c",
        "c->node == node && c->end > last", "c->node == node && c->end > last && c->end != INT64_MAX"),
    unless("multi-paxos", "deaf-candidate", MULTI + "prepare.c", "!p->peers[slot].hears"),
    unless("multi-paxos", "missed-promotion", MULTI + "ballots.c",
           "(multi_may_be_promoted(p) && !p->unpromoted)"),
    Bug("multi-paxos", "eager-ballot", False, MULTI + "ballots.c", "}\n\nbool multi_follow(",
        "if (led && !a->served && multi_may_lead(p) && reaches_quorum(p)) multi_begin_ballot(p);"
        "}\n\nbool multi_follow("),
    Bug("multi-paxos", "restless-learner", False, MULTI + "prepare.c", "p->unpromoted = true;", ""),
    Bug("multi-paxos", "flexible-leader", False, MULTI + "ballots.c",
        "multi_leads(p) && !reaches(p, QUORUM_WRITE)", "multi_leads(p) && !reaches_quorum(p)"),
    Bug("multi-paxos", "silent-recovery", False, MULTI + "ballots.c",
        "!p->learns || !is_served(p)", "!p->learns"),
    Bug("primary-backup", "reconciling-candidate", False, PRIMARY + "replicate.c",
        "p->reconciling && hears_quorum(p)", "p->reconciling"),
    unless("primary-backup", "deaf-primary", PRIMARY + "epoch.c", "may_be_deaf(p, &s)"),
    Bug("chain-replication", "early-acknowledgement", False, CHAIN + "chain.c",
        "least(a->commit, chain_reach(c))", "least(a->commit, c->processed)"),
    Bug("benor", "no-estimate", False, "protocol/benor/benor.c",
        "if (!b->step) ask_for_estimate(b);", "if (false) ask_for_estimate(b);"),
    unless("floodset", "missed-instance", "protocol/floodset/floodset.c",
           "f->round == 1 && (fresh || s->unseen & unseen_bit(s, f->instance))"),
    Bug("2pc", "silent-peer", False, "protocol/two_phase/participant.c",
        "known = t->options.form == FORM_COMMIT ? OUTCOME_COMMIT : OUTCOME_ABORT;", "return;"),
    Bug("bully", "crossed-announcements", False, "protocol/bully/bully.c",
        "hear(struct bully *b, uint16_t from) {", "hear(struct bully *b, uint16_t from) { return;"),
    Bug("bully", "suspected-leader", False, "protocol/shared/election.c",
        "e->role == QRT_ROLE_FOLLOWER && is_suspected(e, e->leader)", "false && e"),
    Bug("ring", "crashed-winner", False, "protocol/ring/ring.c",
        "static void on_watch(struct ring *r) {",
        "static void on_watch(struct ring *r) { r->participant = false;"
        " if (!r->candidate && !r->announcing && !r->base.waiting_count) return;"),
    unless("heartbeat", "lost-first-heartbeat", "node/detectors.c", "has_restarted(h, w, b->number)"),
    unless("heartbeat", "invented-heartbeat", "node/detectors.c", "began_wrong(w)"),
]  # fmt: skip
