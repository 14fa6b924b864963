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

/* The values proposed so far; NULL: the protocol decides no values. The caller only reads them, and calls json_decref. */
json_t *cluster_proposed(struct cluster *c);
json_t *cluster_commands_proposed(struct cluster *c); /* the same for a log, in a simulated run without clients */
