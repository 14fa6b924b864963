/* Who takes part in a replicated log, and how that changes while the cluster runs (Ongaro 2014, 4).
 *
 *   learner --- has the whole log: promoted ---> voter --- removed ---> gone
 *
 * A configuration is an entry of the log. On each node it is in force from when it is appended; if it is truncated, the one before
 * is in force again. Adding or removing one voter needs no more than that, because every majority of the old voters shares a voter
 * with every majority of the new ones (4.1). Several at once go through a joint configuration, in which a quorum is a majority of
 * the old voters and a majority of the new ones (4.3). The leader ends it when it is committed.
 *
 * What keeps that safe: a leader changes nothing until it has committed an entry of its own, and the change before. So of the
 * configurations that a node holds, only the last may still be truncated.
 *
 * Slots are those of all nodes that there may be at a time, the spares after the first voters. As long as nothing has changed, the
 * cluster's own rule of quorums counts. */
#pragma once

#include "protocol/shared/members.h"

#define CONFIGURATION_MAX (3 + 3 * MEMBERS_MAX) /* bytes */

struct configuration { /* by slot */
    uint64_t index;    /* of its entry; 0: the one that the cluster began with */
    struct member_set voters;
    struct member_set before; /* joint: a majority of these is needed as well; empty: it is not joint */
    struct member_set learners, gone;
    uint16_t nodes[MEMBERS_MAX]; /* the node in each slot */
};

struct configuration configuration_first(const struct members *m, uint16_t founders);
void configuration_put(struct configuration *c, int slot, uint8_t what); /* what enum change makes of a node */
/* So near that every majority of one meets every majority of the other: no joint configuration is needed between them. */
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
/* Its change is not over: it is not committed, or it is joint. */
static inline bool configuration_is_open(const struct configuration *c, uint64_t commit) {
    return c->index > commit || !set_is_empty(&c->before);
}

/* ---- counting, where members have changed (index is not 0) ---- */

enum quorum_result configuration_vote(const struct configuration *c, const struct member_set *yes,
                                      const struct member_set *no);
bool configuration_met(const struct configuration *c, const struct member_set *who);
/* The largest of the values, by slot, that a quorum has reached. */
uint64_t configuration_reached(const struct configuration *c, const uint64_t *values);

/* ---- as others see it ---- */

void configuration_note(const struct configuration *c, const struct members *m, struct outbox *out, uint64_t term);
void configuration_status(const struct configuration *c, const struct members *m, struct protocol_status *s);
void configuration_inspect(const struct configuration *c, const struct members *m, inspect_fn *field, void *context);

/* ---- those of one log ---- */

struct configurations { /* ascending; the first was in force at the log's base, the last is now */
    struct configuration *list;
    size_t count, capacity;
};

void configurations_reset(struct configurations *all, const struct configuration *c); /* it is the only one */
void configurations_clone(struct configurations *to, const struct configurations *from);
/* An entry of the kind ENTRY_CONFIG was appended. False: no honest leader wrote it. */
bool configurations_append(struct configurations *all, const struct members *m, uint64_t index, struct bytes data);
bool configurations_truncate(struct configurations *all, uint64_t last); /* whether another one is in force now */
void configurations_compact(struct configurations *all, uint64_t base);
const struct configuration *configurations_at(const struct configurations *all, uint64_t index);
/* Voters may lead. So may a former voter until it knows that its removal is committed: it may have the only whole log (4.2.2). */
bool configurations_let_lead(const struct configurations *all, int slot, uint16_t node, uint64_t commit);

static inline const struct configuration *configurations_last(const struct configurations *all) {
    return &all->list[all->count - 1];
}
static inline const struct configuration *configurations_previous(const struct configurations *all) { /* or NULL */
    return all->count > 1 ? &all->list[all->count - 2] : NULL;
}
