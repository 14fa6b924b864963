/* State shared by the protocols that decide numbered instances: the known decisions, the proposals that wait for the
 * next decision, and how a member learns decisions that it missed or lost.
 *
 * Its records, beside each protocol's own (kind 1):
 *
 *   u8 2 | u64 instance | term, as wide as the protocol's | value     a decision; nothing waits for it
 *   u8 3                                                              the node lost data and is recovering */
#pragma once

#include "base/array.h"
#include "protocol/shared/instances.h"
#include "protocol/shared/members.h"

#define DECISION_VALUE_MAX (512u * 1024u)

enum { RECORD_DECISION = 2, RECORD_RECOVERING = 3 }; /* on disk; never renumber */

struct decisions { /* the first member of each protocol's state */
    uint16_t node, slot;
    struct members members;
    struct random random;
    struct outbox *out; /* of the step under way */
    struct instances instances;
    bool recovering;          /* the node lost data, so it only learns decisions, also after later restarts */
    bool damaged;             /* recovery met a record that it cannot read */
    bool asking;              /* our request for a decision is unanswered */
    uint64_t written, stored; /* records of this incarnation */
    ARRAY(uint64_t) waiting;  /* tokens of the proposals that wait for the next decision */
    size_t waiting_most;
    uint64_t limit; /* the option `instances` */
};

/* The row of that option, for an options struct with `int64_t instances`. It may change on existing data, because each
 * instance is safe by itself. */
#define DECISIONS_OPTION(options)                                                                               \
    {"instances",                                                                                               \
     OPTION_INTEGER,                                                                                            \
     offsetof(options, instances),                                                                              \
     0,                                                                                                         \
     INSTANCES_MAX,                                                                                             \
     "0",                                                                                                       \
     NULL,                                                                                                      \
     "number of values to decide; later proposals are answered with the last; 1: as in textbooks; 0: no limit", \
     .change = OPTION_MAY_CHANGE}

void *decisions_create(const struct protocol_config *config, size_t size, int64_t waiting_most, int64_t limit);
void decisions_destroy(void *state);
void *decisions_clone(const void *state, size_t size);

/* The instance that holds the last decision within the limit; 0: there is no limit, or that decision is not known. */
uint64_t decisions_last(const struct decisions *d);
/* Queues a proposal for the next decision. Returns false if it is refused, or answered with the last decision; the
 * proposer is then told. open: this node accepts proposals. next: the instance that it would be for. elsewhere: a node
 * to redirect to, or 0. */
bool decisions_wait(struct decisions *d, const struct event *proposal, bool open, uint64_t next, uint16_t elsewhere);
/* Answers all waiting proposals. */
void decisions_answer(struct decisions *d, uint64_t instance, uint64_t term, struct bytes value);
/* Notes a decision; false, and nothing changes, when it was known. */
bool decisions_decide(struct decisions *d, uint64_t instance, uint64_t term, struct bytes value);

void decisions_save(struct decisions *d, uint64_t instance, size_t term_size);
/* Replays the rest of a decision's record. Returns false if the record is malformed. */
bool decisions_recall(struct decisions *d, uint64_t instance, uint64_t term, struct reader *rest);
void decisions_damaged(struct decisions *d);
void decisions_start(struct decisions *d, uint8_t how);

/* decisions_learn_later sets a timer for one to two times the interval. decisions_another picks a random peer to ask
 * for decisions. */
void decisions_learn_later(struct decisions *d, uint32_t timer, int64_t interval);
uint16_t decisions_another(struct decisions *d);

struct face;
void decisions_face(const struct decisions *d, struct face *f); /* of a node that works on no instance */
bool decisions_entry(const void *state, uint64_t index, struct entry *entry);
