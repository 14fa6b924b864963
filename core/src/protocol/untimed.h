/* What a protocol declares for the exhaustive search (tools/explore/), which tries every order of steps and has no time.
 *
 * A timer that is set may fire at once, or later, or never. Where the fault model has `synchrony`, it fires only when
 * no message is under way. In the timer's step, the node's clock is so far ahead that every wait has expired. */
#pragma once

#include "protocol/protocol.h"

/* ---- a random draw is an action with every outcome ---- */

#define DRAWS_MAX 256u /* combinations of outcomes in one step */

/* The outcomes of all draws of one step are the digits of one number: the first draw is the lowest digit, and the base
 * of each digit is how many outcomes that draw has. A step is first taken with the number 0, and then with `next`,
 * until that is 0. */
struct draws {
    uint32_t wanted;       /* set before the step, with the other fields at 0 */
    uint32_t drawn, count; /* the number so far, and how many there could be; 0: nothing was drawn */
    uint32_t next;
    uint16_t fixed; /* not 0: each draw has the outcome fixed - 1, modulo its count, and no other */
    bool missed;    /* there are more than DRAWS_MAX combinations, so `next` leaves some out: the caller must refuse */
};

/* Draws a number below `count`. d: protocol_config.draws. Use this for every draw that affects more than timing. */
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

/* Rounds (or ballots, or terms) grow without bound, so an infinite run never repeats a state exactly. It repeats a
 * state except for higher rounds. The search therefore serializes each node and message twice: first to find the lowest
 * round, then with rounds relative to the cluster's lowest. */
struct normal {
    struct buffer *out;
    uint64_t base;   /* at most `lowest` */
    uint64_t lowest; /* of the rounds that were written; UINT64_MAX: no round was written */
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
    /* Appends all of the state that later messages, records and notes depend on, without times and random generators.
     * Two states with equal bytes must behave alike from here on, except for timing. */
    void (*save)(const void *state, struct buffer *out);
    uint32_t timers;     /* bit i: timer i may fire. Leave out a timer whose step draws more than a time */
    const char *options; /* names of the options that a search accepts, separated by spaces */
    /* Values for other options, in place of their defaults. Ends with a NULL name; may be NULL. */
    const qrt_option *fixed;

    /* The rest is optional. */

    /* Bytes that a clone takes, for the budget of memory; 0: at most 4 KiB. */
    uint32_t state_bytes;
    bool decides_once; /* a node that knows a decision receives no proposal */
    bool symmetric;    /* any node may receive any proposal */
    /* A node may start with a wiped or damaged disk, and `save` covers what it does then. */
    bool disk_loss;
    /* Symmetry of nodes. Nodes whose first states give the same number differ in their ids alone, unless one of them
     * has a proposal of its own. The search tests this on every step. */
    uint32_t (*role)(const void *state);
    /* Symmetry of values: a node stores and sends proposals, and at most compares them for equality. */
    bool opaque_values;
    /* A step survives any message in any state, so the search may combine messages of several runs
     * (tools/explore/search/pools.h). */
    bool pools;
    uint8_t unpooled; /* a message kind that tells runs apart: two such messages of different runs conflict */
    /* Appends a proposal on which those members vote no (bit i: the i-th). The search tries every such set. */
    void (*refused_by)(const struct protocol_config *config, struct bytes value, uint32_t refusers, struct buffer *out);
    /* Whether the node ignores that message now and forever, also after a crash. The search discards such messages. */
    bool (*ignores)(const void *state, const struct message *m);
    /* Copies what the node's host keeps through a crash into the state that will start next. */
    void (*survives)(void *next, const void *crashed);
    /* Descriptions for reports, if the message's kind or "times out" says too little. */
    void (*say_message)(struct bytes frame, struct buffer *out);
    const char *(*timer_name)(const void *state, uint32_t timer);

    bool draws;     /* it calls draws_below: the search tries every outcome */
    uint8_t rounds; /* if not 0: rounds (protocol_status.term) advance without timeouts; the default bound on them */

    /* For `eventually`. Whether the node has begun something that needs a decision, and does not know that decision. */
    bool (*waits)(const void *state);
    /* Like `save`, for a state and for a message. Set both or neither. The protocol must behave alike if all rounds
     * that these functions write are raised by the same amount. No step may write or send a round below the lowest
     * round of the node and its input. */
    void (*normal)(const void *state, struct normal *n);
    void (*normal_message)(const struct message *m, struct normal *n);
};
