/* Three-phase commit: its state, and the functions that its files share.
 *
 *   three_phase.c   lifecycle, the log, recovery, dispatch, the interface table
 *   coordinator.c   begins a transaction, collects votes, sends precommit, decides
 *   participant.c   voting, the termination protocol, inquiries after a crash
 *   view.c          status, inspect, fingerprint, invariants */
#pragma once

#include "protocol/shared/commit.h"

struct three_phase_options {
    double refuse;
    int64_t phase_timeout, max_transactions;
};

/* This node's own state in a transaction. Crosses the wire in a state reply. */
enum three_phase_own {
    OWN_NONE = 0,     /* it takes no part, or has not voted yet */
    OWN_PREPARED = 1, /* it has voted yes: uncertain */
    OWN_PRECOMMITTED = 2,
};

/* What this node does for the other participants. */
enum three_phase_duty {
    THREE_NONE = 0,
    THREE_COLLECT = 1,   /* coordinator: votes are awaited */
    THREE_PRECOMMIT = 2, /* coordinator or its replacement: acknowledgements are awaited */
    THREE_TERMINATE = 3, /* replacement, or restarted node: the others' states are awaited */
};

struct three_phase_live { /* a transaction that is not over here */
    uint64_t id, token;   /* token: the proposer's, volatile; 0 none */
    bool recovering;      /* it crashed since it voted, so it counts only if all participants did */
    bool blocked;         /* it asked, and no participant knew the outcome */
    bool leads;           /* it is the coordinator */
    bool precommits;      /* terminating: an operational participant is precommitted */
    uint8_t own, duty;
    struct member_set everyone; /* the participants that vote yes or no, and the coordinator */
    struct member_set writers;  /* those among them that need the decision */
    struct member_set awaited;  /* the nodes whose vote, acknowledgement or state is missing */
    struct member_set voted;    /* coordinator: the other participants that voted yes */
    struct member_set counted;  /* terminating: the nodes that answered and have not crashed since they voted */
};

struct three_phase {
    struct commit base;
    struct three_phase_options options;
};

/* three_phase.c */
/* Forces its yes vote to disk. */
void three_phase_prepare(struct three_phase *t, struct three_phase_live *x, struct bytes data);
/* Decides on this node: forces, remembers and notes the outcome, and tells the local proposer and the members in
 * `told`. */
void three_phase_decide(struct three_phase *t, struct three_phase_live *x, bool commit, const struct member_set *told);
void three_phase_abort_unheard(struct three_phase *t, uint64_t id); /* aborts before voting, so it never votes yes */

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

extern const struct protocol_face three_phase_face;
void three_phase_inspect(const void *state, inspect_fn *field, void *context);
uint64_t three_phase_fingerprint(const void *state);
void three_phase_save_untimed(const void *state, struct buffer *out);
bool three_phase_invariants(const void *state, struct error *e);
