/* Parts that fail and are repaired independently. This file knows nothing of protocols.
 *
 * An episode lasts from a first failure until all parts are repaired. A level counts the failed parts of each kind. How
 * often a failure leads to a level is known exactly, whatever the distribution of the repairs is. So an episode is drawn
 * from such a failure, backwards and forwards in time; the process is reversible. Each episode belongs to the rarest level
 * that it reaches, and its weight is 1 / the number of its failures that lead there. No weight exceeds 1, and a rare level
 * costs little more than a common one. */
#pragma once

#include "base/array.h"
#include "base/random.h"

/* Downtime is blamed on the last of these that has hit a replica. */
enum failure { FAILURE_NODE, FAILURE_NETWORK, FAILURE_DISK, FAILURE_REGION, FAILURES };
enum repair_shape { REPAIR_EXPONENTIAL, REPAIR_FIXED, REPAIR_LOGNORMAL };

struct rates {
    double mttf, mttr; /* seconds; mttf 0: it never fails */
    enum repair_shape repair;
};

static inline double share_failed(struct rates r) {
    return r.mttf > 0 ? r.mttr / (r.mttf + r.mttr) : 0;
}

#define KINDS_MAX 7 /* regions, and three failures each of replicas and of other nodes */
#define PLACES_MAX 128

struct kind { /* of parts that fail alike */
    enum failure failure;
    uint16_t first, count; /* their places: a region's number, or a node's place in its replica_set */
    struct rates rates;
};

struct failure_process {
    struct kind kinds[KINDS_MAX];
    uint8_t count;
};

struct level {
    uint8_t failed[KINDS_MAX];
};

struct part {
    uint8_t kind, number; /* number: from 0, within its kind */
};

struct turn { /* a part fails, or is repaired */
    struct part part;
    bool fails;
    double lasts; /* seconds until the next turn; 0 for the last one */
    double mean;  /* of that time, if it is exponential; else 0 */
};

struct episode {
    ARRAY(struct turn);
    double weight;   /* 0: it belongs to a rarer level */
    bool wipes_more; /* more disks of replicas fail in it than its level has */
};

unsigned level_depth(struct level l);
double level_share(const struct failure_process *p, struct level l);     /* of the time */
double level_frequency(const struct failure_process *p, struct level l); /* failures that lead to it, each second */
/* Single parts, and ordered pairs of few parts, each get their turn. 1: the parts are drawn. */
unsigned level_cases(const struct failure_process *p, struct level l);
/* The most frequent levels, in that order. Returns their number. */
size_t levels_list(const struct failure_process *p, struct level *out, size_t most);
/* hastens: it favours episodes that wipe more, and weighs them accordingly. */
struct episode episode_draw(const struct failure_process *p, struct level l, unsigned which, bool hastens,
                            struct random *r);
