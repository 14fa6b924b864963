/* An index of the traps or triggers that wait, so that an event meets only those that it may concern.
 *
 * The owner keeps them in an array. It lists each place under the keys of what that one waits for, and looks up the keys
 * of each event. The index holds until one of them begins or ends; then every place is met once, and the owner clears the
 * index. It decides nothing, and a clone starts with an empty one. Zero-initialise. */
#pragma once

#include "base/array.h"
#include "base/catalog.h"

#define WAITLIST_FEW 8        /* so many are met sooner without an index */
#define WAITLIST_KEYS_MAX 192 /* of one event */

struct waitlist {
    size_t seen;   /* the first places of the array, which waitlist_admits has been asked about */
    int64_t until; /* the index holds up to this time */
    struct catalog keys;
    ARRAY(struct buffer) places; /* by the number of a key: uint32_t, ascending */
};

/* Takes note of the next place, which waits from `at` to `until`. True: list it now. */
bool waitlist_admits(struct waitlist *l, int64_t at, int64_t until, int64_t now);
/* Lists the place that was admitted last. A key is what happens, and where. */
void waitlist_add(struct waitlist *l, uint64_t what, uint64_t where);
void waitlist_clear(struct waitlist *l);

struct concerned { /* the places that one event may concern */
    bool all;
    size_t count;
    const struct buffer *lists[WAITLIST_KEYS_MAX];
};

/* Begins with no place, or with all if the index does not hold. */
static inline void concerned_begin(struct concerned *c, const struct waitlist *l, int64_t now) {
    c->all = !l->seen || now > l->until;
    c->count = 0;
}
void concerned_add(struct concerned *c, const struct waitlist *l, uint64_t what, uint64_t where);
size_t concerned_search(const struct concerned *c, size_t from);
/* The first of the places that is not below `from`. After the last one, it is beyond the array. */
static inline size_t concerned_next(const struct concerned *c, size_t from) {
    return c->all ? from : concerned_search(c, from);
}
