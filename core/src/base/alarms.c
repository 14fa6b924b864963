#include "base/alarms.h"

#include <stdlib.h>

#include "base/memory.h"

struct alarm *alarms_search(const struct alarms *t, uint16_t group, uint32_t id) {
    size_t at = id < t->count ? id : t->count - 1;
    for (size_t left = t->count; left > 0; left--, at = (at ? at : t->count) - 1)
        if (t->alarms[at].id == id && t->alarms[at].group == group) return &t->alarms[at];
    return NULL;
}

struct alarm *alarms_add(struct alarms *t, uint16_t group, uint32_t id, uint32_t slot) {
    t->alarms = mem_grow(t->alarms, &t->capacity, t->count + 1, sizeof *t->alarms);
    struct alarm *a = &t->alarms[t->count++];
    *a = (struct alarm){group, id, slot, ALARM_NEVER, ALARM_NEVER, 0};
    return a;
}

struct alarm *alarms_take(struct alarms *t, struct heap *h, int64_t now, int64_t *due) {
    while (h->count && h->keys[0].time <= now) {
        struct heap_key key = heap_pop(h);
        struct alarm *a = &t->alarms[heap_slot(key)];
        *due = a->due;
        if (alarm_rings(h, a, key.order, now)) return a;
    }
    return NULL;
}

void alarms_unset(struct alarms *t) {
    for (size_t i = 0; i < t->count; i++) t->alarms[i].due = ALARM_NEVER;
}

void alarms_clone(struct alarms *to, const struct alarms *from) {
    *to = (struct alarms){mem_copy(from->alarms, from->count * sizeof *from->alarms), from->count, from->count};
}

void alarms_free(struct alarms *t) {
    free(t->alarms);
    *t = (struct alarms){0};
}
