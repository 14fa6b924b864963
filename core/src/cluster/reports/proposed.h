/* Events name a value by its hash. This table gives the values' texts, by these hashes in hexadecimal. */
#pragma once

#include <jansson.h>
#include <stdint.h>

struct cluster;

/* A cluster keeps its table, so that a look costs only as much as has happened since the previous look. */
struct proposed {
    json_t *values;                       /* NULL before the first look. It never changes while it is shared. */
    size_t first_size;                    /* of the table when it was made */
    uint64_t tickets, operations, events; /* how many of each the previous look has read */
};

/* The logs with which a user's simulated nodes begin: [[node, index, term, text]]; NULL: all are empty. Ask before the
 * first step. Their events wait for the disk, so the trace has them late, or after a crash not at all. */
json_t *cluster_given_logs(const struct cluster *c);

/* The values proposed so far; NULL: the protocol decides no values. The caller only reads them, and calls json_decref. */
json_t *cluster_proposed(struct cluster *c);
json_t *cluster_commands_proposed(struct cluster *c); /* the same for a log, in a simulated run without clients */
