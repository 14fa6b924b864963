/* Timers over an event heap (heap.h). Each timer has a fixed slot, and at most one valid entry in the heap. Postponing
 * a timer only changes `due`, and its entry is queued again when it is popped. So the most common case, an election
 * timer that every append postpones, never touches the heap. */
#pragma once

#include "base/array.h"
#include "base/heap.h"

#define ALARM_NEVER INT64_MAX

struct alarm {
    uint16_t group; /* the owner identifies it by group and id */
    bool waited;    /* it rings without further delay: see clock_delays */
    uint32_t id, slot;
    int64_t lag;    /* how late the timer was whose handler has set it */
    int64_t due;    /* ALARM_NEVER: not set */
    int64_t queued; /* time of its valid heap entry; ALARM_NEVER: no entry */
    uint64_t order; /* the rest of that entry's key */
};

struct alarms { /* of one owner */
    ARRAY(struct alarm);
};

#define ALARMS_MANY 128

/* A search for large tables. Most alarms were added in the order of their ids, so it begins at index `id` and goes
 * down. */
struct alarm *alarms_search(const struct alarms *t, uint16_t group, uint32_t id);

static inline struct alarm *alarms_find(const struct alarms *t, uint16_t group, uint32_t id) {
    if (__builtin_expect(t->count > ALARMS_MANY, 0)) return alarms_search(t, group, id);
    for (size_t i = 0; i < t->count; i++)
        if (t->at[i].id == id && t->at[i].group == group) return &t->at[i];
    return NULL;
}

struct alarm *alarms_add(struct alarms *t, uint16_t group, uint32_t id, uint32_t slot);
/* Takes the next alarm that is due and sets *due, or returns NULL. The heap must hold only entries of these alarms, and
 * each alarm's slot must be its index. */
struct alarm *alarms_take(struct alarms *t, struct heap *h, int64_t now, int64_t *due);
/* Queues the alarms that are due to ring now, in the order of their deadlines. They keep these. */
void alarms_queue_overdue(struct alarms *t, struct heap *h, int64_t now);
void alarms_unset(struct alarms *t); /* no alarm fires until it is set again */
void alarms_clone(struct alarms *to, const struct alarms *from);
void alarms_free(struct alarms *t);

static inline void alarm_queue(struct heap *h, struct alarm *a, int64_t time) {
    a->queued = time;
    a->order = h->sequence << HEAP_SLOT_BITS | a->slot;
    heap_push(h, time, a->slot);
}

static inline void alarm_set(struct heap *h, struct alarm *a, int64_t due) {
    a->due = due;
    if (due < a->queued) alarm_queue(h, a, due);
}

/* Call when an entry of the alarm's slot is popped. Returns false if the entry is stale, or the alarm was cleared or
 * postponed. */
static inline bool alarm_rings(struct heap *h, struct alarm *a, uint64_t order, int64_t now) {
    if (a->order != order || a->queued == ALARM_NEVER) return false;
    a->queued = ALARM_NEVER;
    if (a->due == ALARM_NEVER) return false;
    if (a->due > now) {
        alarm_queue(h, a, a->due);
        return false;
    }
    a->due = ALARM_NEVER;
    return true;
}
