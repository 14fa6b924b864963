#include "base/alarms.h"

#include "base/order.h"

struct alarm *alarms_search(const struct alarms *t, uint16_t group, uint32_t id) {
    size_t at = id < t->count ? id : t->count - 1;
    for (size_t left = t->count; left > 0; left--, at = (at ? at : t->count) - 1)
        if (t->at[at].id == id && t->at[at].group == group) return &t->at[at];
    return NULL;
}

struct alarm *alarms_add(struct alarms *t, uint16_t group, uint32_t id, uint32_t slot) {
    struct alarm *a = array_add(t);
    *a = (struct alarm){group, .id = id, .slot = slot, .due = ALARM_NEVER, .queued = ALARM_NEVER};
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

static int by_deadline(const void *one, const void *other) {
    const struct alarm *a = *(struct alarm *const *)one, *b = *(struct alarm *const *)other;
    return a->due != b->due ? (a->due > b->due) - (a->due < b->due) : (a->order > b->order) - (a->order < b->order);
}

void alarms_queue_overdue(struct alarms *t, struct heap *h, int64_t now) {
    scoped_array ARRAY(struct alarm *) overdue = {};
    for (size_t i = 0; i < t->count; i++)
        if (t->at[i].due <= now) array_push(&overdue, &t->at[i]);
    sort_stable(overdue.at, overdue.count, sizeof *overdue.at, by_deadline);
    for (size_t i = 0; i < overdue.count; i++) alarm_queue(h, overdue.at[i], now);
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
