/* Paxos's state, and the functions that its files share (Lamport 1998, 2001): single decrees, numbered instances.
 *
 *   paxos.c            lifecycle, records, proposals, dispatch, the interface table
 *   proposer.c         ballots: prepare, adopt, accept, back off
 *   acceptor.c         promises and acceptances, each durable before it is sent
 *   learner.c          decisions: announcing, requesting and passing them on
 *   view.c             status, inspect, fingerprint, invariants
 *   normal.c           the normal form, for the search for liveness violations
 *
 * A node has up to three roles. By default every node has all three. With separate roles, the last `acceptors` nodes
 * accept and do not propose, the first `proposers` nodes propose, and every node learns.
 *
 * Invariants
 *  1. A ballot is round << 16 | node, and durable before it is sent; so no two ballots are alike, across crashes too.
 *  2. What an acceptor promised and what it accepted are two variables, written together in one record.
 *  3. A proposer works on one instance: the first whose decision this node does not know. Proposals that arrive
 *     meanwhile wait for that decision too.
 *  4. An acceptor that knows a decision answers with it, and neither promises nor accepts any more.
 *  5. A node whose disk was wiped, or has a record that it cannot read, learns and never promises, accepts or proposes
 *     again.
 *  6. A proposer's own promise reports what the node had accepted when it promised, even if the node accepts a higher
 *     ballot before that promise is durable. Two quorums of phase 1 need not intersect, so the higher ballot may be
 *     unknown to the rest of this quorum. */
#pragma once

#include "protocol/shared/decisions.h"

#define PAXOS_ROUND_MAX (UINT64_C(1) << 47) /* no honest peer's round comes near */

/* identifies timers in the trace */
enum paxos_timer { PAXOS_TIMER_BALLOT = 1, PAXOS_TIMER_LEARN = 2 };

/* detail of QRT_KIND_STATE with index 0, and of the option's effect */
enum paxos_role { PAXOS_PROPOSER = 1, PAXOS_ACCEPTOR = 2, PAXOS_LEARNER = 4 };

/* positions in the list of paxos.c */
enum paxos_bug {
    PAXOS_ACCEPT_WITHOUT_PROMISE = 0,
    PAXOS_STALE_PROMISE_COUNTED = 1,
    PAXOS_ONE_BALLOT_VARIABLE = 2,
};

struct paxos_options {
    int64_t acceptors, proposers;
    bool thrifty;
    int64_t retry, backoff, learn_interval;
    int64_t max_waiting, instances;
};

enum paxos_phase { PAXOS_IDLE = 0, PAXOS_PREPARING = 1, PAXOS_ACCEPTING = 2 };

struct paxos_proposer {
    uint8_t phase;
    bool preempted;    /* an acceptor has promised a higher ballot: the timer begins the next */
    uint32_t attempts; /* ballots of this instance that were preempted */
    uint64_t instance, ballot;
    uint64_t round_seen;        /* the highest round that preempted us */
    uint64_t adopted;           /* the highest ballot for which a promise reported a value, or 0 */
    struct member_set answered; /* in this phase */
    uint64_t own_record;        /* our own answer counts when this record is durable; 0 none */
    struct buffer mine, value;  /* what was proposed here; what this ballot asks for */
};

struct paxos {
    struct decisions base;
    uint16_t first_acceptor, proposers; /* slots: [first_acceptor, count) accept, [0, proposers) propose */
    uint8_t roles;                      /* enum paxos_role */
    bool started;
    uint64_t bugs;
    struct acts *acts;
    struct paxos_options options;
    struct quorum_rule quorum;      /* of the acceptors: promises read, acceptances write (Howard and others 2016) */
    uint64_t heard;                 /* some node knows all decisions up to here */
    struct paxos_proposer proposer; /* the waiting proposals get the decision of its instance */
};

static inline bool paxos_errs(const struct paxos *p, enum paxos_bug bug) {
    return errs(p->bugs, bug, p->acts);
}
static inline uint64_t paxos_round(uint64_t ballot) {
    return ballot >> 16;
}
static inline bool paxos_accepts(const struct paxos *p) {
    return (p->roles & PAXOS_ACCEPTOR) && !p->base.recovering;
}
/* A ballot that some proposer of this cluster may have made. */
bool paxos_ballot_fits(const struct paxos *p, uint64_t ballot);

/* paxos.c */
/* Persists the acceptor's state of an instance in one record. Returns the record's number, from 1. */
uint64_t paxos_save(struct paxos *p, uint64_t instance);
void paxos_note(struct paxos *p, uint8_t what, uint16_t peer, uint64_t instance, uint64_t ballot, uint64_t link,
                struct bytes value);

/* proposer.c */
void paxos_on_propose(struct paxos *p, const struct event *e);
void paxos_on_ballot_timer(struct paxos *p);
void paxos_on_promise(struct paxos *p, const struct message *m, int slot);
void paxos_on_accepted(struct paxos *p, const struct message *m, int slot);
void paxos_on_refuse(struct paxos *p, const struct message *m, int slot);
void paxos_on_own_record(struct paxos *p);
/* Adopts the value that our own promise reports, if that promise still waits for its record. */
void paxos_adopt_own(struct paxos *p, uint64_t instance);
/* The instance is decided. Answers the waiting proposals. */
void paxos_end_ballot(struct paxos *p, uint64_t ballot, struct bytes decided);

/* acceptor.c */
void paxos_on_prepare(struct paxos *p, const struct message *m);
void paxos_on_accept(struct paxos *p, const struct message *m);
/* The same for our own ballot. Returns the number of the record that the answer waits for, or 0 if refused. */
uint64_t paxos_promise_own(struct paxos *p, uint64_t instance, uint64_t ballot);
uint64_t paxos_accept_own(struct paxos *p, uint64_t instance, uint64_t ballot, struct bytes value);

/* learner.c */
/* announce: this node found the quorum, and tells all others. */
void paxos_decide(struct paxos *p, uint64_t instance, uint64_t ballot, struct bytes value, bool announce);
void paxos_tell(struct paxos *p, uint16_t to, uint64_t instance, bool more);
void paxos_on_learn(struct paxos *p, const struct message *m);
void paxos_on_ask(struct paxos *p, const struct message *m);
void paxos_on_learn_timer(struct paxos *p);
/* Notes that `from` knows all decisions up to `known`, and requests those that we lack. */
void paxos_hear(struct paxos *p, uint16_t from, uint64_t known);

/* normal.c */
struct normal;
bool paxos_waits(const void *state);
void paxos_normal(const void *state, struct normal *n);
void paxos_normal_message(const struct message *m, struct normal *n);

/* view.c: the interface's read-only half */
void paxos_status(const void *state, struct protocol_status *status);
/* The open instance. Until that has begun here, the last decided one. */
uint64_t paxos_instance_shown(const struct paxos *p);
void paxos_inspect(const void *state, inspect_fn *field, void *context);
uint64_t paxos_fingerprint(const void *state);
void paxos_save_untimed(const void *state, struct buffer *out);
bool paxos_invariants(const void *state, struct error *e);

/* face.c */
extern const struct protocol_face paxos_face;
