/* Three-phase commit: its state, and what its files offer each other.
 *
 *   three_phase.c              life and death of an instance, the log, recovery, dispatch, the interface table
 *   coordinator.c              begins, collects votes, tells that all have agreed, decides
 *   participant.c              votes, is told; without its coordinator: the termination protocol; after a crash: asks
 *   view.c                     status, inspect, fingerprint, invariants */
#pragma once

#include "protocol/shared/commit.h"

struct three_phase_options {
    double refuse;
    int64_t phase_timeout, max_transactions;
};

/* Where this node stands itself; crosses the wire as the state of a reply. */
enum three_phase_own {
    OWN_NONE = 0,     /* it takes no part, or has not voted yet */
    OWN_PREPARED = 1, /* it has voted yes: uncertain */
    OWN_PRECOMMITTED = 2,
};

/* What it does for the others. */
enum three_phase_duty {
    THREE_NONE = 0,
    THREE_COLLECT = 1,   /* coordinator: votes are awaited */
    THREE_PRECOMMIT = 2, /* coordinator, or who took its place: acknowledgements are awaited */
    THREE_TERMINATE = 3, /* took its place, or is back from a crash: their states are awaited */
};

struct three_phase_live { /* a transaction that is not over here */
    uint64_t id, token;   /* token: the proposer's, volatile; 0 none */
    bool recovering;      /* it crashed since it voted: it counts for nothing, unless all are there */
    bool blocked;         /* and it asked and found nobody who knew */
    bool leads;           /* it is the coordinator */
    bool precommits;      /* terminating: somebody that counts is precommitted */
    uint8_t own, duty;
    struct member_set everyone; /* who votes yes or no, and the coordinator */
    struct member_set writers;  /* of these, who has something to decide */
    struct member_set awaited;  /* by the duty: who has not voted, acknowledged or answered */
    struct member_set voted;    /* coordinator: who has voted yes, itself left out */
    struct member_set counted;  /* terminating: who has answered, and has not crashed since it voted */
};

struct three_phase {
    struct commit base;
    struct three_phase_options options;
};

/* three_phase.c */
void three_phase_prepare(struct three_phase *t, struct three_phase_live *x, struct bytes data); /* its yes, forced */
/* The outcome as this node's own: forced, remembered, noted, told to whoever proposed it here, and to `told`. */
void three_phase_decide(struct three_phase *t, struct three_phase_live *x, bool commit, const struct member_set *told);
void three_phase_abort_unheard(struct three_phase *t, uint64_t id); /* before it was asked: it will never vote yes */

/* coordinator.c */
void three_phase_on_propose(struct three_phase *t, const struct event *e);
void three_phase_on_vote(struct three_phase *t, const struct message *m, int slot);
void three_phase_on_precommit_ack(struct three_phase *t, const struct message *m, int slot);
void three_phase_coordinator_timer(struct three_phase *t, struct three_phase_live *x);
void three_phase_precommit(struct three_phase *t, struct three_phase_live *x, const struct member_set *who);

/* participant.c */
void three_phase_on_prepare(struct three_phase *t, const struct message *m);
void three_phase_on_precommit(struct three_phase *t, const struct message *m, int slot);
void three_phase_on_decision(struct three_phase *t, const struct message *m);
void three_phase_on_state_request(struct three_phase *t, const struct message *m, int slot);
void three_phase_on_state_reply(struct three_phase *t, const struct message *m, int slot);
void three_phase_participant_timer(struct three_phase *t, struct three_phase_live *x);
void three_phase_ask(struct three_phase *t, struct three_phase_live *x);

void three_phase_inspect(const void *state, inspect_fn *field, void *context);
uint64_t three_phase_fingerprint(const void *state);
void three_phase_save_untimed(const void *state, struct buffer *out);
bool three_phase_invariants(const void *state, struct error *e);
