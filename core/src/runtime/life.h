/* The life cycle of a node, in every runtime: start, faults from a plan, crash, and what a crash leaves on the disk.
 * The runtime sets the host's clocks before each call, as before every input, and does its own part through struct
 * life_means. */
#pragma once

#include "runtime/runtime.h"

#define LIFE_GONE "its host is lost"

struct life_means {
    void (*ended)(void *runtime, struct host *h); /* cancels all that the node had started */
    /* May a guarded crash wipe or damage its disk, or would too many nodes have to catch up then (life_few)? */
    bool (*may_forget)(void *runtime, uint16_t node);
    /* The ticket of the last write that would survive a crash with that fate. NULL: that cannot be known beforehand. */
    uint64_t (*last_kept)(void *runtime, struct host *h, uint8_t fate);
    void (*ending)(void *runtime,
                   struct host *h); /* a crash between two steps is about to take its state; may be NULL */
};

struct crash_point;
struct disk_means { /* the own disks of programs; guest/disk/disk.h describes the functions */
    struct node_disk *(*make)(const struct runtime_config *c, uint16_t node); /* NULL: its files are shared */
    void (*crash)(struct node_disk *d, qrt_disk_fate fate, int64_t time);
    void (*fill)(struct node_disk *d, bool full);
    void (*free)(struct node_disk *d);
    uint64_t (*syncing)(const struct node_disk *d);
    void (*sync)(struct node_disk *d);
    void (*inject)(struct node_disk *d, bool (*fails)(void *context, uint16_t node, bool sync),
                   void (*refuses)(void *context, uint16_t node), void *context);
    void (*slow)(struct node_disk *d, int64_t (*slowness)(void *context, uint16_t node), void *context);
    void (*watch)(struct node_disk *d, bool (*halts)(void *context, uint16_t node, const struct crash_point *point),
                  void *context);
    void (*clock)(struct node_disk *d, const int64_t *now);
};

struct life { /* the part of a node that outlives its incarnations */
    bool paused;
    bool filled;    /* a fault: its disk is full */
    bool powerless; /* it is down, and its crash has ended more than its process */
    bool gone;      /* its host is lost: it cannot restart */
    bool lagging;   /* wiped or damaged, and not yet caught up */
    bool guarded;   /* of an armed crash: whether it may wipe the disk is decided when it happens */
    uint8_t fate;   /* of an armed crash */
    struct host *host;
    struct runtime_counts *counts;
    const struct life_means *means;
    struct disk *disk; /* while the node is down; else inside its store */
    qrt_status death;  /* why the last incarnation ended; QRT_OK: a crash */
    char death_text[ERROR_TEXT_MAX];
};

struct host_config life_config(const struct runtime_config *c, const uint16_t *members, uint16_t node);
/* Opens the host's store from what the last incarnation left on the disk. nodes: the cluster's size. how: qrt_start.
 * False: the node stays down; `death` says why. */
bool life_open(struct life *n, const struct runtime_config *c, struct store_identity id, uint16_t nodes, uint8_t *how);
/* Starts a host that is down and has its store. If it cannot recover, it is left dying; the result is `death`, which
 * says why. */
qrt_status life_begin(struct life *n, uint8_t how);
void life_died(struct life *n, qrt_status why, const char *text); /* a host_port's `died`; QRT_OK: an armed crash */
void life_end(struct life *n);                                    /* call after an input that left the host dying */
/* guarded: if the disk may not be wiped or damaged now, it loses only unsynced writes. fate: qrt_disk_fate. */
void life_crash(struct life *n, uint8_t fate, bool guarded);
/* A crash from a plan: after `effect` effects of a later step, or at once if that is -1. */
void life_crash_planned(struct life *n, int32_t effect, uint8_t fate, bool guarded);
void life_pause(struct life *n, bool pause);
void life_fill(struct life *n, bool full); /* a paused node notices when it resumes */
/* NULL: the node is not a program with its own disk, which is host->config.disk. */
static inline const struct disk_means *life_disks(const struct life *n) {
    return n->host && n->host->config.disk ? n->host->config.protocol->user->disks : NULL;
}
void life_view(const struct life *n, struct node_view *v);
static inline bool life_lags(struct life *n) {
    if (n->lagging) n->lagging = !host_caught_up(n->host);
    return n->lagging;
}

struct laggards { /* the nodes that would have to catch up */
    unsigned count;
    uint64_t places[QUORUM_WORDS]; /* bit i - 1: place i */
};
static inline void laggards_add(struct laggards *l, uint16_t place) {
    l->count++;
    if (place <= QUORUM_NODES_MAX) l->places[(place - 1) / 64] |= UINT64_C(1) << (place - 1) % 64;
}
/* Whether they are a minority of the voters, and the others can elect a leader and commit. */
bool life_few(const struct runtime_config *c, unsigned voters, const struct laggards *l);
