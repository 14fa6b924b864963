/* A message's way over a link that has faults, in every runtime. The fault engine decides its fate, and this file
 * carries that out. The message is dropped, or delayed by a delay, low bandwidth or a slow receiver. It keeps its
 * order unless it is reordered. A Byzantine sender or a flipped bit may change it, and duplicates may follow.
 *
 * A delayed message is remembered as a trip, so that it can be brought forward when the fault ends. */
#pragma once

#include "base/heap.h"
#include "fault/faults.h"
#include "runtime/runtime.h"

struct link {
    uint64_t key;      /* seeds the link's own delays, in virtual time */
    uint64_t sequence; /* messages so far: the key for the engine's random decisions */
    int64_t last;      /* when the last one arrives, or leaves: first in, first out */
    int64_t free;      /* with limited bandwidth: when the last message has been sent */
    int64_t slowed;    /* when its last trip arrives */
    uint64_t heard;    /* while faults aim: the aim_label under which the last message that arrived was sent */
};

/* Whether a message would wait for a trip. It then needs one too, even if the fault has just ended. */
static inline bool link_is_backed_up(const struct link *l, int64_t time) {
    return time < l->slowed;
}

struct trip {
    uint64_t first, end; /* the queue's sequence numbers of the message and its copies */
    uint64_t sequence;   /* on its link */
    int64_t left, wire;  /* when its last byte left, and how long its bytes took */
    int64_t latency;     /* the link's own */
    int64_t floor;       /* when the message before it arrives, if that has no trip */
    int64_t time, gain;  /* its arrival, and how far that has last moved */
    uint64_t follows;    /* see trips_follow; its size is 0 */
    uint32_t size;
    uint16_t from, to;
    bool in_order;
};

struct trips { /* in the order in which they were sent; some have arrived */
    ARRAY(struct trip);
    uint64_t easings; /* faults_easings when they last moved */
};

struct passage { /* of one message */
    struct trace *trace;
    struct runtime_counts *counts;
    uint64_t cluster_id;
    int64_t now;
    uint16_t from, to;
    uint32_t size;
    const uint8_t *frame;
    struct fault_fate fate;
    int64_t leaves;   /* when it leaves its sender, if that is later than now */
    struct trip trip; /* size 0: no fault delays it */
};

/* Asks the engine for the message's fate. *time: its arrival, without faults on entry, with them on return. Returns
 * a qrt_drop; 0: it arrives. */
uint8_t link_judge(struct link *l, struct faults *f, struct passage *p, int64_t *time);
/* Sends a message whose fate is decided. changed: the altered bytes, valid for the call; NULL: it is unchanged.
 * sound: its seal is valid. */
typedef void link_put(void *context, const struct passage *p, const uint8_t *changed, bool sound, int64_t time);
void link_carry(struct passage *p, int64_t time, link_put *put, void *context, const struct heap *queue,
                struct trips *trips);
void trips_add(struct trips *t, const struct trip *trip, int64_t now);
/* If a fault has ended since the last call, the trips in the queue arrive as early as the remaining faults allow.
 * False: no fault has, or there are no trips. */
typedef struct link *link_find(void *context, uint16_t from, uint16_t to);
bool trips_hasten(struct trips *t, struct heap *queue, struct faults *f, int64_t now, link_find *find, void *context);
/* `order` is that of a message's key in the queue. */
int64_t trips_gain(const struct trips *t, uint64_t order); /* how far trips_hasten has just moved it */
void trips_follow(struct trips *t, uint64_t order, const struct heap *queue); /* the next entry will move as that one */
