/* See waitlist.h. */
#include "fault/waitlist.h"

#include "base/check.h"

bool waitlist_admits(struct waitlist *l, int64_t at, int64_t until, int64_t now) {
    if (now < at && at <= until) until = at - 1;
    if (!l->seen++ || until < l->until) l->until = until;
    return now >= at;
}

void waitlist_add(struct waitlist *l, uint64_t what, uint64_t where) {
    size_t known = l->keys.ends.count;
    uint32_t number = catalog_pair(&l->keys, what, where), place = (uint32_t)l->seen - 1;
    if (number == known) array_push(&l->places, (struct buffer){});
    buffer_append(&l->places.at[number], &place, sizeof place);
}

void waitlist_clear(struct waitlist *l) {
    if (!l->seen) return;
    for (size_t i = 0; i < l->keys.ends.count; i++) buffer_free(&l->places.at[i]);
    array_free(&l->places);
    catalog_free(&l->keys);
    *l = (struct waitlist){0};
}

void concerned_add(struct concerned *c, const struct waitlist *l, uint64_t what, uint64_t where) {
    const uint64_t key[] = {what, where};
    uint32_t number = catalog_find(&l->keys, bytes_of(key, sizeof key));
    if (number == NO_TEXT) return;
    CHECK(c->count < WAITLIST_KEYS_MAX);
    c->lists[c->count++] = &l->places.at[number];
}

size_t concerned_search(const struct concerned *c, size_t from) {
    size_t first = SIZE_MAX;
    for (size_t i = 0; i < c->count; i++) {
        const uint32_t *places = (const void *)c->lists[i]->data;
        size_t count = c->lists[i]->size / sizeof *places, low = 0;
        for (size_t high = count; low < high;) {
            size_t middle = (low + high) / 2;
            if (places[middle] < from)
                low = middle + 1;
            else
                high = middle;
        }
        if (low < count && places[low] < first) first = places[low];
    }
    return first;
}
