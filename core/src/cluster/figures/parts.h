/* The parts of a cluster that fail on their own, and their shares of the keys that clients have used. A part is a shard.
 * In a versioned store with strict quorums, it is a set of replicas. Any other cluster is one part. */
#pragma once

#include "base/lookup.h"
#include "runtime/runtime.h"

#define PARTS 256 /* further sets of replicas share these numbers */

struct key_home {
    uint64_t hash;
    size_t operation; /* its latest */
    uint8_t part;
};

struct parts {         /* begins as zero */
    ARRAY(uint8_t) of; /* by operation. Empty: there is only part 0 */
    size_t settled;    /* earlier operations have ended, and so stay in their parts */
    uint32_t keys[PARTS];
    ARRAY(struct key_home) homes;
    struct lookup places;
    ARRAY(uint64_t) sets; /* of replicas, by part */
};

void parts_look(struct parts *p, const struct history *h, const struct runtime_config *config);
double parts_share(const struct parts *p, size_t part);
void parts_clone(struct parts *to, const struct parts *from);
void parts_free(struct parts *p);
