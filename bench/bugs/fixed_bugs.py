"""Bugs that the built-in protocols and their services had in 0.10.0, each as one edit that undoes its fix."""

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
    unless("raft", "forgotten-change", RAFT + "majority_recovery.c",
           "(r->config.index || (r->recovering && r->had_change))", safety=True),
    unless("raft", "former-replicas", RAFT + "raft.c", "(r->blank || !r->recalled)", safety=True),
    unless("raft", "guard-counts-nodes", "runtime/life.c", "c->quorum.kind != QUORUM_MAJORITY", safety=True),
    Bug("raft", "lease-margin", True, RAFT + "lease.c", "2 * lease / (parts - 1)", "lease / parts"),
    unless("raft", "repeated-request", "runtime/sim/client.c",
           "runtime_has(&s->config, BEHAVIOUR_SERVICE_FIXES)", safety=True),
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
    unless("raft", "full-deposed-leader", "client/client.c", "config->detours"),
    unless("raft", "wasted-spare", "runtime/repair.c", "m->there + 1 == m->places"),
    unless("raft", "failing-leader", "runtime/repair.c", "fails_in_office(m, leader, seen, means, context)"),
    unless("raft", "endless-crash", "fault/faults.c", "revision_has(revision, BEHAVIOUR_ENDLESS_STOPS)"),
    unless("multi-paxos", "deaf-candidate", MULTI + "prepare.c", "!p->peers[slot].hears"),
    unless("multi-paxos", "missed-promotion", MULTI + "ballots.c", "multi_may_be_promoted(p)"),
    Bug("multi-paxos", "flexible-leader", False, MULTI + "ballots.c",
        "multi_leads(p) && !reaches(p, QUORUM_WRITE)", "multi_leads(p) && !reaches_quorum(p)"),
    unless("multi-paxos", "silent-recovery", MULTI + "ballots.c", "p->fixes && !is_served(p)"),
    Bug("primary-backup", "reconciling-candidate", False, PRIMARY + "replicate.c",
        "(!p->fixes || hears_quorum(p))", "true"),
    unless("primary-backup", "deaf-primary", PRIMARY + "epoch.c", "may_be_deaf(p, &s)"),
    Bug("chain-replication", "early-acknowledgement", False, CHAIN + "chain.c",
        "least(a->commit, chain_reach(c))", "least(a->commit, c->processed)"),
    unless("benor", "no-estimate", "protocol/benor/benor.c", "!b->step && b->ends_stalls"),
    unless("floodset", "missed-instance", "protocol/floodset/floodset.c",
           "revision_has(c->revision, BEHAVIOUR_PROTOCOL_FIXES)"),
    unless("2pc", "silent-peer", "protocol/two_phase/two_phase.c",
           "revision_has(c->revision, BEHAVIOUR_PROTOCOL_FIXES)"),
    Bug("bully", "crossed-announcements", False, "protocol/bully/bully.c",
        "if (!b->base.fixed) return;", "if (b) return;"),
    Bug("bully", "suspected-leader", False, "protocol/shared/election.c",
        "e->role == QRT_ROLE_FOLLOWER && is_suspected(e, e->leader)", "false && e"),
    Bug("ring", "crashed-winner", False, "protocol/ring/ring.c",
        "r->base.fixed || r->candidate", "r->candidate"),
    unless("heartbeat", "lost-first-heartbeat", "node/detectors.c", "has_restarted(h, w, b->number)"),
    unless("heartbeat", "invented-heartbeat", "node/detectors.c", "began_wrong(h, w, b->number)"),
]  # fmt: skip
