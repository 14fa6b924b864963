/* Timers over an event heap (heap.h). Each has one slot for ever, and at most one entry in the heap that counts. Set later than
 * its entry, only `due` moves: the entry, when it comes, is put back. So the commonest case, an election timer pushed on by
 * every append, never touches the heap. */
#pragma once

#include "base/heap.h"

#define ALARM_NEVER INT64_MAX

struct alarm {
    uint16_t group; /* what its owner knows it by: group and id */
    uint32_t id, slot;
    int64_t due;    /* ALARM_NEVER: not set */
    int64_t queued; /* time of the entry that counts; ALARM_NEVER: none */
    uint64_t order; /* and the rest of its key */
};

struct alarms { /* of one owner */
    struct alarm *alarms;
    size_t count, capacity;
};

#define ALARMS_MANY 128

/* Among many, most were added in the order of their ids: the search begins at the place `id`, and goes down. */
struct alarm *alarms_search(const struct alarms *t, uint16_t group, uint32_t id);

static inline struct alarm *alarms_find(const struct alarms *t, uint16_t group, uint32_t id) {
    if (__builtin_expect(t->count > ALARMS_MANY, 0)) return alarms_search(t, group, id);
    for (size_t i = 0; i < t->count; i++)
        if (t->alarms[i].id == id && t->alarms[i].group == group) return &t->alarms[i];
    return NULL;
}

struct alarm *alarms_add(struct alarms *t, uint16_t group, uint32_t id, uint32_t slot);
/* Where the heap has entries of these alarms alone, and their slots are their places: the next that is due, and when it was; NULL:
 * none is. */
struct alarm *alarms_take(struct alarms *t, struct heap *h, int64_t now, int64_t *due);
void alarms_unset(struct alarms *t); /* none of them rings until it is set again */
void alarms_clone(struct alarms *to, const struct alarms *from);
void alarms_free(struct alarms *t);

static inline void alarm_queue(struct heap *h, struct alarm *a) {
    a->queued = a->due;
    a->order = h->sequence << HEAP_SLOT_BITS | a->slot;
    heap_push(h, a->due, a->slot);
}

static inline void alarm_set(struct heap *h, struct alarm *a, int64_t due) {
    a->due = due;
    if (due < a->queued) alarm_queue(h, a);
}

/* An entry of its slot has come: is it due, or was the entry an old one, or the alarm put off? */
static inline bool alarm_rings(struct heap *h, struct alarm *a, uint64_t order, int64_t now) {
    if (a->order != order || a->queued == ALARM_NEVER) return false;
    a->queued = ALARM_NEVER;
    if (a->due == ALARM_NEVER) return false;
    if (a->due > now) {
        alarm_queue(h, a);
        return false;
    }
    a->due = ALARM_NEVER;
    return true;
}
