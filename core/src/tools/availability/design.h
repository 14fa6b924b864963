/* One combination of options whose availability is wanted: its sets of replicas, its requests, and what fails. */
#pragma once

#include "cluster/cluster.h"
#include "tools/availability/failures.h"
#include "tools/sweep/sweep_state.h"

#define REPLICAS_MAX 12 /* each subset of them may have to be tried */
#define REQUESTS_KINDS (1 + WORKLOAD_READS_MAX)

extern const char *const failure_names[FAILURES];

struct replica_set {            /* the nodes of a shard, or of a key on a ring; else all nodes */
    uint16_t nodes[PLACES_MAX]; /* by place: the replicas, and then the other nodes that its requests may pass */
    double share;               /* of the keys */
    ARRAY(uint32_t) keys;       /* their numbers; empty: it has all keys */
};

struct request_kind {
    uint8_t function, operation; /* enum command_operation, enum client_operation */
    double share;
};

struct design {
    const struct sweep *grid;
    uint64_t point, seed;
    char protocol[64];
    uint16_t nodes, replicas;
    uint8_t region_of[PLACES_MAX + 1]; /* by node */
    char region_names[NETWORK_REGIONS_MAX + 1][NAME_TEXT_MAX];
    struct rates rates[FAILURES];
    struct failure_process process;
    ARRAY(struct replica_set) sets;
    struct request_kind requests[REQUESTS_KINDS];
    size_t request_count;
    struct client_job client;
    bool own_code;
    bool has_keys;    /* so its writes can be read back */
    bool may_lose;    /* it does not promise that an acknowledged write survives a crash */
    bool forgets;     /* a failure wipes a node's data */
    bool irregular;   /* its network loses messages, or delays them without a bound */
    int64_t deadline; /* the workload's timeout, if the user has given it; else 0 */
    int64_t longest_option, longest_burst, between_bursts;
};

/* Refuses what the method cannot answer, without running anything. The design is to be freed in any case. */
qrt_status design_read(struct design *d, const struct sweep *grid, uint64_t point, struct error *e);
void design_free(struct design *d);
qrt_status rates_read(const struct reading *r, const char *name, json_t *value, void *rates);
/* shown: it records and checks its events. They are the same in either case. */
struct cluster *design_cluster(const struct design *d, uint64_t seed, bool shown, struct error *e);
/* Whether the part takes that node down, or cuts it off. */
bool part_hits(const struct design *d, const struct replica_set *set, struct part part, uint16_t node);

/* replica_sets.c */
qrt_status design_find_sets(struct design *d, const struct runtime_config *c, struct error *e);
#define KEY_TEXT_MAX 12
struct bytes key_of_number(uint32_t number, char text[KEY_TEXT_MAX]);
