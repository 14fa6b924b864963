/* See stale.h. */
#include "cluster/figures/stale.h"

#include "base/hash.h"
#include "base/order.h"

enum stale_kind { STALE_KEY, STALE_ABSENT, STALE_WHOLE, STALE_SUFFIX };

static uint64_t name_of(const struct history_operation *op, enum stale_kind kind, struct bytes value) {
    uint64_t key = hash_fold(hash_bytes(op->key.data, op->key.size, 0), kind); /* small seeds collide on short keys */
    return kind > STALE_ABSENT ? hash_bytes(value.data, value.size, key) : key;
}

static struct stale_entry *entry_find(const struct stale_reads *s, uint64_t hash) {
    for (struct probe p = lookup_probe(&s->places, hash); lookup_next(&p);)
        if (s->entries.at[p.place].hash == hash) return &s->entries.at[p.place];
    return NULL;
}

static struct stale_entry *entry_of(struct stale_reads *s, uint64_t hash) {
    struct stale_entry *found = entry_find(s, hash);
    if (found) return found;
    lookup_add(&s->places, hash, s->entries.count);
    array_push(&s->entries, (struct stale_entry){hash});
    return array_last(&s->entries);
}

static bool is_read(const struct history_operation *op) {
    return op->function == HISTORY_GET || op->function == HISTORY_READ;
}

static bool is_write(const struct history_operation *op) {
    return op->function == HISTORY_WRITE || (op->function >= HISTORY_PUT && op->function <= HISTORY_CAS);
}

static struct stale_entry *key_of(struct stale_reads *s, const struct history_operation *op) {
    return entry_of(s, name_of(op, STALE_KEY, op->key));
}

static struct stale_entry *value_of(struct stale_reads *s, const struct history_operation *write) {
    enum stale_kind kind = write->function == HISTORY_DELETE   ? STALE_ABSENT
                           : write->function == HISTORY_APPEND ? STALE_SUFFIX
                                                               : STALE_WHOLE;
    return entry_of(s, name_of(write, kind, write->value));
}

/* Of a long value, the history has only a digest. */
static bool hides_suffix(struct bytes value) {
    return history_digest_read(value, &(struct rolling){0});
}

static void note_append(struct stale_reads *s, struct bytes value) {
    s->unknown |= !value.size || hides_suffix(value);
    for (size_t i = 0; i < s->appended.count; i++)
        if (s->appended.at[i] == value.size) return;
    array_push(&s->appended, value.size);
}

static void judge_beginning(struct stale_reads *s, const struct history_operation *op, struct stale_open *open) {
    if (is_read(op)) open->newest = key_of(s, op)->position;
    if (is_write(op)) value_of(s, op)->open++;
    if (op->function == HISTORY_APPEND) note_append(s, op->value);
    s->unknown |= !is_read(op) && !is_write(op) && op->function != HISTORY_SCAN;
}

static uint64_t later_write(const struct stale_reads *s, uint64_t name, uint64_t than) {
    const struct stale_entry *value = entry_find(s, name);
    uint64_t position = !value ? 0 : value->open ? UINT64_MAX : value->position;
    return position > than ? position : than;
}

/* The position of the latest write that can explain the result; 0: no write can. */
static uint64_t source_of(const struct stale_reads *s, const struct history_operation *read) {
    struct bytes found = read->result;
    if (read->status == QRT_ENOTFOUND || !found.data) return later_write(s, name_of(read, STALE_ABSENT, found), 0);
    uint64_t latest = later_write(s, name_of(read, STALE_WHOLE, found), 0);
    for (size_t i = 0; i < s->appended.count; i++) {
        uint32_t size = s->appended.at[i];
        if (size > found.size) continue;
        latest = later_write(s, name_of(read, STALE_SUFFIX, bytes_of(found.data + found.size - size, size)), latest);
    }
    return latest;
}

static void judge_end(struct stale_reads *s, const struct history_operation *op, uint64_t newest) {
    bool wrote = ending_of(op) == ENDING_OK && op->status != QRT_ECAS;
    if (is_write(op)) {
        struct stale_entry *value = value_of(s, op);
        value->open--;
        if (wrote) value->position = op->return_order + 1;
        if (wrote && key_of(s, op)->position <= op->invoke_order) key_of(s, op)->position = op->invoke_order + 1;
    }
    if (!is_read(op) || ending_of(op) != ENDING_OK || op->watches || op->return_ns < s->from) return;
    uint64_t source = source_of(s, op);
    s->unknown |= !source && op->status != QRT_ENOTFOUND && op->result.data;
    s->reads++;
    s->count += source < newest;
}

struct stale_end {
    uint64_t order;
    size_t place; /* in `open` */
};

static int by_order(const void *a, const void *b) {
    const struct stale_end *x = a, *y = b;
    return (x->order > y->order) - (x->order < y->order);
}

void stale_reads_look(struct stale_reads *s, const struct history *h) {
    size_t begun = s->open.count, left = 0;
    s->unknown |= h->dropped.count > 0;
    if (s->unknown) return;
    ARRAY(struct stale_end) ends = {};
    for (; s->seen < h->count; s->seen++) array_push(&s->open, (struct stale_open){s->seen});
    for (size_t i = 0; i < s->open.count; i++) {
        uint64_t order = h->operations[s->open.at[i].operation].return_order;
        if (order != UINT64_MAX) array_push(&ends, (struct stale_end){order, i});
    }
    sort_stable(ends.at, ends.count, sizeof *ends.at, by_order);
    for (size_t i = 0; i < ends.count || begun < s->open.count;) {
        const struct history_operation *next =
            begun < s->open.count ? &h->operations[s->open.at[begun].operation] : NULL;
        if (next && (i == ends.count || next->invoke_order < ends.at[i].order)) {
            judge_beginning(s, next, &s->open.at[begun++]);
        } else {
            struct stale_open ended = s->open.at[ends.at[i++].place];
            judge_end(s, &h->operations[ended.operation], ended.newest);
        }
    }
    for (size_t i = 0; i < s->open.count; i++)
        if (h->operations[s->open.at[i].operation].outcome == HISTORY_PENDING) s->open.at[left++] = s->open.at[i];
    s->open.count = left;
    array_free(&ends);
}

void stale_reads_clone(struct stale_reads *to, const struct stale_reads *from) {
    *to = *from;
    array_copy(&to->open, &from->open);
    array_copy(&to->entries, &from->entries);
    array_copy(&to->appended, &from->appended);
    lookup_clone(&to->places, &from->places);
}

void stale_reads_free(struct stale_reads *s) {
    array_free(&s->open);
    array_free(&s->entries);
    array_free(&s->appended);
    lookup_free(&s->places);
}
