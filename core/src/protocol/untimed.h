/* What a protocol tells a search through every order of its steps (explore/), where nothing takes time.
 *
 * A timer that is set may fire at once, or later, or never. Where the fault model has `synchrony`, it fires only when no message is
 * under way. Its step finds the node's clock so far ahead that every wait is over. */
#pragma once

#include "protocol/protocol.h"

/* ---- a random draw is an action with every outcome ---- */

#define DRAWS_MAX 256u /* combinations of outcomes in one step */

/* The outcomes of all draws of one step are the digits of one number: the first draw is the lowest digit, and the base of each digit
 * is how many outcomes that draw has. A step is first taken with the number 0, and then with `next`, until that is 0. */
struct draws {
    uint32_t wanted;       /* set before the step; the rest is 0 then */
    uint32_t drawn, count; /* the number so far, and how many there could be; 0: nothing was drawn */
    uint32_t next;
    uint16_t fixed; /* not 0: each draw has the outcome fixed - 1, modulo its count, and no other */
    bool missed;    /* there are more than DRAWS_MAX combinations, so `next` leaves some out: the caller must refuse */
};

/* A number below `count`. d: protocol_config.draws. For all draws that decide more than a time. */
static inline uint64_t draws_below(struct draws *d, struct random *random, uint64_t count) {
    if (!d) return random_below(random, count);
    uint32_t weight = d->count ? d->count : 1;
    if (count > DRAWS_MAX / weight) {
        d->missed = true;
        return 0;
    }
    uint32_t outcome = (d->fixed ? d->fixed - 1u : d->wanted / weight) % (uint32_t)count;
    d->drawn += outcome * weight;
    d->count = weight * (uint32_t)count;
    if (!d->fixed && outcome + 1 < count) d->next = d->drawn + weight;
    return outcome;
}

/* ---- the normal form: rounds relative to the lowest ---- */

/* Rounds (or ballots, or terms) grow for ever, so an endless run never returns to a state. It returns to one that is the same but for
 * higher rounds. The search writes each node and message twice: to learn their lowest round, and relative to the cluster's lowest. */
struct normal {
    struct buffer *out;
    uint64_t base;   /* at most `lowest` */
    uint64_t lowest; /* of the rounds that were written; UINT64_MAX: none was */
    uint64_t highest;
};

static inline void normal_number(struct normal *n, uint64_t number) {
    buffer_append(n->out, &number, sizeof number);
}
static inline void normal_round(struct normal *n, uint64_t round) {
    if (round < n->lowest) n->lowest = round;
    if (round > n->highest) n->highest = round;
    normal_number(n, round - n->base);
}
static inline void normal_value(struct normal *n, struct bytes value) {
    normal_number(n, value.size);
    if (value.size) buffer_append(n->out, value.data, value.size);
}

/* ---- what a protocol declares ---- */

/* For `role`, where all nodes are alike. */
static inline uint32_t untimed_one_role(const void *state) {
    (void)state;
    return 0;
}

struct protocol_untimed {
    /* Appends all of the state that later messages, records and notes depend on, without times and random generators. Equal bytes:
     * what the states do from here on differs in its times alone. */
    void (*save)(const void *state, struct buffer *out);
    uint32_t timers; /* bit i: timer i may fire. One whose step draws more than a time stays silent */
    const char
        *options; /* those that a search takes, by name, separated by spaces; the others stay at their defaults, */
    const qrt_option *fixed; /* or at these values. Ends with a NULL name; NULL: there are none */

    /* The rest is optional. */

    /* Bytes that a clone takes, for the budget of memory; 0: at most 4 KiB. */
    uint32_t state_bytes;
    bool decides_once; /* a node that knows a decision receives no proposal */
    bool symmetric;    /* any node may receive any proposal */
    bool
        disk_loss; /* a node may start with a wiped or damaged disk, and `save` covers what it does then. Not with `synchrony` */
    /* Symmetry of nodes. Nodes whose first states give the same number differ in their ids alone, unless one of them has a proposal of
     * its own. The search tests this on every step. */
    uint32_t (*role)(const void *state);
    bool
        opaque_values; /* symmetry of values: a node stores and sends proposals, and at most compares them for equality */
    bool
        pools; /* a step survives any message in any state, so the search may combine messages of several runs (explore/pools.h) */
    uint8_t
        unpooled; /* a kind of message that tells runs apart: two such messages of different runs contradict each other */
    /* Appends a proposal on which those members vote no (bit i: the i-th). The search tries every such set. */
    void (*refused_by)(const struct protocol_config *config, struct bytes value, uint32_t refusers, struct buffer *out);
    /* Whether the node ignores that message now and for ever, also after a crash. The search forgets such messages. */
    bool (*ignores)(const void *state, const struct message *m);
    /* For people, where the kind of a message and "times out" say too little. */
    void (*say_message)(struct bytes frame, struct buffer *out);
    const char *(*timer_name)(const void *state, uint32_t timer);

    bool draws; /* it calls draws_below: the search tries every outcome */
    uint8_t
        rounds; /* not 0: rounds (protocol_status.term) go on without timeouts, and this is the default bound on them */

    /* For `eventually`. Whether the node has begun something that needs a decision, and does not know that decision. */
    bool (*waits)(const void *state);
    /* Like `save`, and the same of a message; both or neither. The protocol acts alike if all rounds that these write are higher by
     * the same number, and no step writes or sends a round below the lowest of the node and its input. */
    void (*normal)(const void *state, struct normal *n);
    void (*normal_message)(const struct message *m, struct normal *n);
};
