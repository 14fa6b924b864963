#include "base/alarms.h"

struct alarm *alarms_search(const struct alarms *t, uint16_t group, uint32_t id) {
    size_t at = id < t->count ? id : t->count - 1;
    for (size_t left = t->count; left > 0; left--, at = (at ? at : t->count) - 1)
        if (t->at[at].id == id && t->at[at].group == group) return &t->at[at];
    return NULL;
}

struct alarm *alarms_add(struct alarms *t, uint16_t group, uint32_t id, uint32_t slot) {
    struct alarm *a = array_add(t);
    *a = (struct alarm){group, id, slot, ALARM_NEVER, ALARM_NEVER, 0};
    return a;
}

struct alarm *alarms_take(struct alarms *t, struct heap *h, int64_t now, int64_t *due) {
    while (h->count && h->keys[0].time <= now) {
        struct heap_key key = heap_pop(h);
        struct alarm *a = &t->at[heap_slot(key)];
        *due = a->due;
        if (alarm_rings(h, a, key.order, now)) return a;
    }
    return NULL;
}

void alarms_unset(struct alarms *t) {
    for (size_t i = 0; i < t->count; i++) t->at[i].due = ALARM_NEVER;
}

void alarms_clone(struct alarms *to, const struct alarms *from) {
    *to = (struct alarms){};
    array_copy(to, from);
}

void alarms_free(struct alarms *t) {
    array_free(t);
    *t = (struct alarms){0};
}
