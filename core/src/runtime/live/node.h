/* A live node: a host, the thread that steps it, and what others see of it. */
#pragma once

#include "node/clock.h"
#include "runtime/life.h"
#include "runtime/live/actor.h"

/* What the metrics tell of a node beyond its view. */
struct meters {
    uint64_t drops[8]; /* by qrt_drop */
    uint64_t slow_flushes;
    uint16_t port;                        /* where its metrics are served; 0: nowhere */
    char unserved[128];                   /* why not, though they are wanted */
    int64_t leaderless, leaderless_since; /* ns that it knew no leader; since: 0, or when that began */
};

/* What the log has said of a node. */
struct logged {
    int64_t at;
    uint64_t refused, rejected, full, other_version;
    bool uncaptured;
};

/* What others see of a node. */
struct shown {
    pthread_mutex_t mutex;
    struct node_view view;
    struct runtime_counts counts;
    struct meters meters;
    bool lagging;                                  /* wiped or damaged, and not yet caught up */
    bool armed;                                    /* a crash waits for its effect */
    struct protocol_status shards[SHARDS_MAX + 1]; /* by group, of a sharded cluster, where it is a member */
    struct shard_nodes announced[SHARDS_MAX + 1];  /* by group: node/replicas.h */
    uint64_t groups;                               /* that it has: bit i - 1 is group i */
    uint16_t slots[SHARDS_MAX + 1];                /* that the group serves */
    /* Its disk, ns: when the sync under way began (0: none is), what the latest took as a mean, when the last ended. */
    atomic_int_fast64_t syncing, sync, synced;
};

/* What the system said of its machine when it last looked: vitals.c. */
struct machine {
    int64_t looked, wanted; /* when; ns of the processor until then */
    int64_t processor, memory;
};

struct live_node {
    struct actor actor;
    struct host host;
    struct life life;
    bool flush_wanted;
    bool barred;                          /* it is down for good: no restart brings it back */
    int64_t room_at;                      /* when it looks for room again */
    uint8_t start;                        /* qrt_start of the first incarnation */
    struct order *waiting, *waiting_last; /* proposals that came while paused */
    struct load *load;                    /* that it makes by itself; NULL: never asked for one */
    struct node_clock *clock, own_clock;
    uint64_t slow_flushes;
    int64_t late, late_at; /* as its view's */
    struct logged logged;
    struct machine machine;
    bool worn; /* a fault slows its disk down */
    struct shown *shown, own_shown;
};

static inline struct live_node *live_node_of(struct host *h) {
    return (struct live_node *)(void *)((char *)h - offsetof(struct live_node, host));
}

extern const struct host_port live_port;
void node_init(struct live_node *n);
void node_free(struct live_node *n);
void *node_main(void *node);
void node_input(struct live_node *n, int64_t after); /* begins one, later than `after` */
void node_input_end(struct live_node *n);

/* ---- life.c ---- */

qrt_status live_find_added(struct live *l,
                           struct error *e); /* folder_settings.c: of a folder that an earlier cluster has used */
/* folder_settings.c: whether the data that is in the folder was made with that protocol and machine, and with so many nodes or fewer that can elect
 * among as many; and that it is this cluster's from now on, which a full disk may keep from being noted until the next start. */
qrt_status folder_settings_check(const struct live *l, struct error *e);
qrt_status folder_settings_check_nodes(const struct live *l, struct error *e);
void folder_settings_save(const struct live *l);
qrt_status live_disks(struct live *l, struct error *e); /* opens every node's store */
struct disk *live_disk(struct live *l, uint16_t node, struct error *e);
/* Opens the node's store from the disk, which it takes. how: qrt_start. What was damaged goes into the log. */
qrt_status node_store(struct live *l, uint16_t node, struct disk *disk, uint8_t *how, struct error *e);
bool node_open(struct live_node *n, uint8_t *how);           /* false: n->life.death says why not */
void node_prepare(struct live_node *n);                      /* its host, which is down; of an open store */
qrt_status node_start(struct live_node *n, struct error *e); /* that, and the first incarnation, before its thread */
void node_begin(struct live_node *n); /* the first incarnation of a prepared one, on its thread */
void node_join(struct live_node *n);  /* the same of a spare, which has no store yet */
void node_restart(struct live_node *n);
extern const struct life_means live_means;
bool live_may_forget(void *live, uint16_t node);                   /* see struct life_means; true: it is lagging now */
void live_disk_crash(struct live *l, uint16_t node, uint8_t fate); /* of a node whose process was killed */
void node_told(struct live_node *n, struct bytes log);             /* a process: what the fault engine was told since */
void node_fill(struct live_node *n);                               /* makes its disk what the fault engine says */
void node_look(struct live_node *n);                               /* from time to time: is there room again? */
void node_after(struct live_node *n);                              /* after every input: did it die? */
void node_publish(struct live_node *n);

/* ---- vitals.c ---- */

void node_sample(void *live, struct host *h, struct vitals *v); /* a host_port's `sample` */
void node_wear(struct live_node *n);                            /* waits as a worn disk would, where it is one */
