/* A simulated network as its user describes it, in the option `network`: regions and the round trips between them,
 * jitter, and bursts of loss. docs/guides/networks.md explains the fields.
 *
 *   {"regions": {"virginia": [1, 2], "tokyo": [3]}, "round_trips": {"virginia": {"tokyo": 160}}, "unit": "ms",
 *    "jitter": {"sample": [0.1, 0.4, 7]}, "bursts": [{"link": ["virginia", "tokyo"], "every": "10s", "lasts": 200}]}
 *
 * A network never changes and has no state: delay and loss are functions of their arguments. So clusters, their
 * forks and their threads share it. */
#pragma once

#include "fault/plan.h"
#include "user/names.h"

#define NETWORK_REGIONS_MAX 32
#define NETWORK_BURSTS_MAX 64
#define NETWORK_NODES_MAX 1024
#define NETWORK_SAMPLE_MAX 100000

struct burst_end { /* both 0: any node */
    uint16_t node;
    uint8_t region;
};

struct burst {
    struct burst_end ends[2];
    int64_t every, lasts; /* mean ns without loss, and with it */
    double probability;   /* of each message's loss meanwhile */
};

/* Regions count from 1; 0 means no region. */
struct network {
    uint32_t references;
    char *text;
    uint16_t nodes; /* the highest node that is in a region */
    uint8_t region_count, client_count, burst_count;
    char names[NETWORK_REGIONS_MAX + 1][NAME_TEXT_MAX]; /* longer ones are cut */
    uint8_t region_of[NETWORK_NODES_MAX + 1];
    uint8_t clients[NETWORK_REGIONS_MAX];                              /* their regions, in turn */
    int64_t one_way[NETWORK_REGIONS_MAX + 1][NETWORK_REGIONS_MAX + 1]; /* ns; 0: the cluster's own delay */
    struct distribution jitter;                                        /* kind 0: none, or the sample */
    int64_t *sample;
    size_t sample_count;
    struct burst bursts[NETWORK_BURSTS_MAX];
    uint8_t *homes; /* shards.homes of its cluster, which must live as long; set before the network is shared */
};

/* network_read.c. NULL: e says what is wrong with the text. */
struct network *network_new(const char *json, struct error *e);
extern const struct option_table network_table, burst_table; /* the fields of their JSON */
/* network_file.c. The same description, checked, with the values of a sample in place of the name of their CSV file. */
qrt_status network_complete(const char *json, struct buffer *out, struct error *e);

struct network *network_ref(struct network *n); /* NULL is allowed in both */
void network_unref(struct network *n);
/* Refuses a cluster of so many nodes if one of them is in no region. Spares above n->nodes begin again at node 1's
 * region. */
qrt_status network_fits(const struct network *n, int64_t nodes, int64_t spares, struct error *e);
static inline uint8_t network_region(const struct network *n, uint16_t node) {
    return n->nodes ? n->region_of[(node - 1) % n->nodes + 1] : 0;
}
/* The one-way delay that nearly all messages stay below, without the cluster's own delay. */
int64_t network_longest(const struct network *n);
uint8_t network_region_named(const struct network *n, const char *name); /* 0: there is no such region */

struct way { /* of a message */
    uint16_t from, to;
    uint8_t via; /* the region of the end that is a client; 0: the network places it */
};
/* own: the cluster's delay. bits: the message's own random bits. */
int64_t network_delay(const struct network *n, struct way w, const struct distribution *own, uint64_t bits);
/* Whether a burst loses a message that leaves at that time. */
bool network_loses(const struct network *n, uint64_t seed, struct way w, int64_t time, uint64_t bits);
