/* A client that waits for a key or a prefix never sleeps through a change.
 *
 * Clients note two kinds of ranges of the log: those in which a node says that a key is unchanged, and those that hold
 * a change (client/changes.h). The property is violated if the first kind covers a range of the second. Either note
 * may come first. That a wait returns the right value is a matter of linearizability. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/lookup.h"
#include "base/wait_notes.h"
#include "check/checker.h"

struct log_range {
    uint64_t after, last;
    bool read; /* see WAIT_NOTE_READ */
};

struct log_ranges { /* in the order of `last` */
    ARRAY(struct log_range);
};

struct waited_key {
    uint64_t hash;
    struct log_ranges unchanged; /* they neither overlap nor touch */
    struct log_ranges written;
};

struct waited_keys {
    ARRAY(struct waited_key) keys;
    struct lookup places;
    uint64_t ranges, budget;
};

static struct waited_key *key_of(struct waited_keys *w, uint64_t hash) {
    for (struct probe p = lookup_probe(&w->places, hash); lookup_next(&p);)
        if (w->keys.at[p.place].hash == hash) return &w->keys.at[p.place];
    lookup_add(&w->places, hash, w->keys.count);
    array_push(&w->keys, (struct waited_key){.hash = hash});
    return array_last(&w->keys);
}

/* The place of the first range that reaches that index. Most notes are about the end of the log. */
static size_t reaching(const struct log_ranges *r, uint64_t index) {
    size_t at = r->count;
    while (at && r->at[at - 1].last >= index) at--;
    return at;
}

/* Replaces the ranges from `at` to before `end` by one. */
static void replace(struct waited_keys *w, struct log_ranges *r, size_t at, size_t end, struct log_range range) {
    array_reserve(r, r->count + 1);
    memmove(r->at + at + 1, r->at + end, (r->count - end) * sizeof *r->at);
    r->at[at] = range;
    r->count = r->count + 1 - (end - at);
    w->ranges = w->ranges + 1 - (end - at);
}

static void compare(struct judge *j, struct log_range unchanged, struct log_range written, uint8_t earlier) {
    if (written.after < unchanged.after || written.last > unchanged.last) return;
    struct counterpart other = {KIND(WAIT), .index = written.last, .value = j->event->value, .detail = earlier};
    const char *what = j->event->term & WAIT_NOTE_PREFIX ? "prefix" : "key";
    judge_violate(j, 0, other,
                  "a client slept through a change: it was told that its %s is unchanged after index %" PRIu64
                  ", up to %" PRIu64 ", but %s that %s %s index %" PRIu64,
                  what, unchanged.after, unchanged.last, written.read ? "clients saw" : "a write to", what,
                  written.read ? "change by" : "was acknowledged at", written.last);
}

static void on_unchanged(struct waited_keys *w, struct judge *j, struct waited_key *k, struct log_range told) {
    struct log_ranges *r = &k->unchanged;
    struct log_range whole = told;
    size_t at = reaching(r, told.after), end = at;
    judge_count(j, 0);
    for (; end < r->count && r->at[end].after <= told.last; end++) {
        if (r->at[end].after < whole.after) whole.after = r->at[end].after;
        if (r->at[end].last > whole.last) whole.last = r->at[end].last;
    }
    replace(w, r, at, end, whole);
    for (size_t i = reaching(&k->written, told.after); i < k->written.count; i++)
        compare(j, whole, k->written.at[i], QRT_WAIT_WRITTEN);
}

static void on_written(struct waited_keys *w, struct judge *j, struct waited_key *k, struct log_range written) {
    size_t at = reaching(&k->written, written.last), covering = reaching(&k->unchanged, written.last);
    replace(w, &k->written, at, at, written);
    if (covering < k->unchanged.count) compare(j, k->unchanged.at[covering], written, QRT_WAIT_UNCHANGED);
}

static uint64_t waits_memory(const void *state) {
    const struct waited_keys *w = state;
    return 2 * (w->ranges * sizeof(struct log_range) + w->keys.count * sizeof *w->keys.at);
}

static void waits_event(void *state, struct judge *j, const qrt_event *e) {
    struct waited_keys *w = state;
    struct log_range range = {e->link, e->index, e->term & WAIT_NOTE_READ};
    if (waits_memory(w) > w->budget)
        j->spent = true;
    else if (e->detail == QRT_WAIT_UNCHANGED)
        on_unchanged(w, j, key_of(w, e->value), range);
    else
        on_written(w, j, key_of(w, e->value), range);
}

static void *waits_create(const struct check_config *config) {
    return mem_copy(&(struct waited_keys){.budget = config->memory}, sizeof(struct waited_keys));
}

static void waits_destroy(void *state) {
    struct waited_keys *w = state;
    for (size_t i = 0; i < w->keys.count; i++) {
        array_free(&w->keys.at[i].unchanged);
        array_free(&w->keys.at[i].written);
    }
    array_free(&w->keys);
    lookup_free(&w->places);
    free(w);
}

static void ranges_detach(struct log_ranges *r) {
    array_copy(r, r);
}

static void *waits_copy(const void *state) {
    const struct waited_keys *from = state;
    struct waited_keys *w = mem_copy(from, sizeof *from);
    array_copy(&w->keys, &from->keys);
    lookup_clone(&w->places, &from->places);
    for (size_t i = 0; i < w->keys.count; i++) {
        ranges_detach(&w->keys.at[i].unchanged);
        ranges_detach(&w->keys.at[i].written);
    }
    return w;
}

static const struct property_entry properties[] = {
    {"no-missed-change", "a client that waits for a key never sleeps through a change of it",
     "answer(s) without a change"},
};

const struct checker waits_checker = {
    .name = "no-missed-change",
    .kinds = KIND(WAIT),
    .properties = properties,
    .property_count = 1,
    .create = waits_create,
    .destroy = waits_destroy,
    .memory = waits_memory,
    .clone = waits_copy,
    .event = waits_event,
    .on_use = true,
};
