/* A message's way over a link that has faults, in every runtime. The fault engine decides its fate, and this file
 * carries that out. The message is dropped, or delayed by a delay, low bandwidth or a slow receiver. It keeps its
 * order unless it is reordered. A Byzantine sender or a flipped bit may change it, and a duplicate may follow. */
#pragma once

#include "fault/faults.h"
#include "runtime/runtime.h"

struct link {
    uint64_t key;      /* seeds the link's own delays, in virtual time */
    uint64_t sequence; /* messages so far: the key for the engine's random decisions */
    int64_t last;      /* when the last one arrives, or leaves: first in, first out */
    int64_t free;      /* with limited bandwidth: when the last message has been sent */
    uint64_t heard;    /* while faults aim: the aim_label under which the last message that arrived was sent */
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
    int64_t leaves; /* when it leaves its sender, if that is later than now */
};

/* Asks the engine for the message's fate. *time: its arrival, without faults on entry, with them on return. Returns
 * a qrt_drop; 0: it arrives. */
uint8_t link_judge(struct link *l, struct faults *f, struct passage *p, int64_t *time);
/* Sends a message whose fate is decided. changed: the altered bytes, valid for the call; NULL: it is unchanged.
 * sound: its seal is valid. */
typedef void link_put(void *context, const struct passage *p, const uint8_t *changed, bool sound, int64_t time);
void link_carry(const struct passage *p, int64_t time, link_put *put, void *context);
