/* The lemmas of the built-in protocols, each checked at the step that relies on it.
 *
 * A wrong step seldom does harm: that needs several more exact steps. So the other checkers see a bug long after a run
 * has first reached it. These checks ask at each step whether the events so far justify it. They never read a node's
 * state. Where the events leave a doubt, they assume what favours the protocol.
 *
 *   log_steps.c      elections, acknowledgements, commits, truncations, changes of members and views, recoveries
 *   reads.c          reads and leases
 *   ballot_steps.c   the two phases of a ballot
 *   messages.c       what each node has heard from the others
 *
 * The lemmas hold within the fault model, in a simulated run that begins with empty disks. */
#pragma once

#include "check/check.h"

#define LEMMAS "lemmas"     /* the property */
#define LEMMAS_NODES_MAX 64 /* with a higher id, a run is not checked any further */

enum lemmas_family {
    LEMMAS_NONE = 0,
    LEMMAS_QUORUMS, /* a leader commits by quorums */
    LEMMAS_VIEWS,   /* a primary commits by all members of its view */
    LEMMAS_CHAIN,
    LEMMAS_BALLOTS, /* each instance has ballots of its own */
};

enum lemma {
    LEMMA_ELECTION,
    LEMMA_ACK,
    LEMMA_COMMIT,
    LEMMA_LEARN,
    LEMMA_TRUNCATE,
    LEMMA_CHANGE,
    LEMMA_RECOVERY,
    LEMMA_READ,
    LEMMA_LEASE,
    LEMMA_PROPOSE,
    LEMMAS_COUNT,
};

struct lemmas_config {
    /* Whether these nodes (bit i - 1: node i) are a quorum of the group's first members: to elect, or to commit. */
    bool (*quorum)(const void *context, uint16_t group, bool elects, uint64_t nodes);
    const void *context;
    int64_t lease_ns; /* the longest that a leader's lease may last, on the slowest clock; 0: there are no leases */
    uint16_t master;  /* of a chain */
};

struct lemmas_verdict {
    uint64_t checked[LEMMAS_COUNT]; /* steps */
    bool broken;                    /* the rest is about the first such step */
    enum lemma lemma;
    uint64_t event;
    int64_t time;
    uint16_t node;
    char text[PROPERTY_TEXT_MAX]; /* with the marks of terms.h */
};

struct lemmas;
struct lemmas *lemmas_new(enum lemmas_family family);
void lemmas_free(struct lemmas *l); /* NULL is allowed */
/* Call it before the first step that needs a quorum. The starts of the nodes may come earlier. */
void lemmas_configure(struct lemmas *l, struct lemmas_config config);
struct trace_sink lemmas_sink(struct lemmas *l, struct trace_sink next); /* it passes the events on to `next` */
const struct lemmas_verdict *lemmas_verdict(const struct lemmas *l);
