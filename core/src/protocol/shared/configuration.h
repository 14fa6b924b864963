/* The membership of a replicated log, and how it changes while the cluster runs (Ongaro 2014, 4).
 *
 *   learner --- has the whole log: promoted ---> voter --- removed ---> gone
 *
 * A configuration is an entry of the log. On each node it is in force from when it is appended; if it is truncated, the
 * one before is in force again. Adding or removing one voter needs no more than that, because every majority of the old
 * voters shares a voter with every majority of the new ones (4.1). Several at once go through a joint configuration, in
 * which a quorum is a majority of the old voters and a majority of the new ones (4.3). The leader ends it when it is
 * committed.
 *
 * For safety, a leader begins no change until it has committed both an entry of its own term and the previous change.
 * So of the configurations that a node holds, only the last may still be truncated.
 *
 * There is a slot (member index) for every node that can exist at one time: first the initial voters, then the spares.
 * Until the first change, the cluster's configured quorum rule applies. */
#pragma once

#include "base/array.h"
#include "protocol/shared/members.h"

#define CONFIGURATION_MAX (3 + 3 * MEMBERS_MAX) /* bytes */

struct configuration { /* by slot */
    uint64_t index;    /* of its log entry; 0: the initial configuration */
    struct member_set voters;
    struct member_set before; /* the old voters of a joint configuration, else empty */
    struct member_set learners, gone;
    uint16_t nodes[MEMBERS_MAX]; /* the node in each slot */
};

struct configuration configuration_first(const struct members *m, uint16_t founders);
void configuration_put(struct configuration *c, int slot, uint8_t what); /* what: enum change */
/* Whether every majority of a overlaps every majority of b, so that no joint configuration is needed between them. */
bool configuration_is_near(const struct configuration *a, const struct configuration *b);
void configuration_write(const struct configuration *c, const struct members *m, struct writer *w);
bool configuration_read(struct configuration *c, const struct members *m, struct reader *in); /* its index is 0 */

static inline bool configuration_votes(const struct configuration *c, int slot) {
    return set_has(&c->voters, slot) || set_has(&c->before, slot);
}
static inline struct member_set configuration_members(const struct configuration *c) {
    struct member_set voters = set_union(&c->voters, &c->before);
    return set_union(&voters, &c->learners);
}
/* Whether the change is still in progress: the configuration is uncommitted or joint. */
static inline bool configuration_is_open(const struct configuration *c, uint64_t commit) {
    return c->index > commit || !set_is_empty(&c->before);
}

/* ---- quorums after a membership change (index is not 0) ---- */

enum quorum_result configuration_vote(const struct configuration *c, const struct member_set *yes,
                                      const struct member_set *no);
bool configuration_met(const struct configuration *c, const struct member_set *who);
/* The largest of the values, by slot, that a quorum has reached. */
uint64_t configuration_reached(const struct configuration *c, const uint64_t *values);

/* ---- inspection ---- */

void configuration_note(const struct configuration *c, const struct members *m, struct outbox *out, uint64_t term);
void configuration_status(const struct configuration *c, const struct members *m, struct protocol_status *s);
void configuration_inspect(const struct configuration *c, const struct members *m, inspect_fn *field, void *context);

/* ---- the configurations of one log ---- */

struct configurations { /* ascending; the first was in force at the log's base, the last is current */
    ARRAY(struct configuration);
};

void configurations_reset(struct configurations *all, const struct configuration *c); /* c becomes the only one */
void configurations_clone(struct configurations *to, const struct configurations *from);
/* Call when an ENTRY_CONFIG was appended. Returns false if the entry is malformed. */
bool configurations_append(struct configurations *all, const struct members *m, uint64_t index, struct bytes data);
bool configurations_truncate(struct configurations *all, uint64_t last); /* true: the configuration changed */
void configurations_compact(struct configurations *all, uint64_t base);
const struct configuration *configurations_at(const struct configurations *all, uint64_t index);
/* Voters may lead. So may a former voter until it knows that its removal is committed: it may have the only complete
 * log (4.2.2). */
bool configurations_let_lead(const struct configurations *all, int slot, uint16_t node, uint64_t commit);

static inline const struct configuration *configurations_last(const struct configurations *all) {
    return &all->at[all->count - 1];
}
static inline const struct configuration *configurations_previous(const struct configurations *all) { /* or NULL */
    return all->count > 1 ? &all->at[all->count - 2] : NULL;
}
