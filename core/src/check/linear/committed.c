#include "check/linear/committed.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "check/linear/linear.h"

#define NONE SIZE_MAX

/* The operations that may have changed a key, by what they leave there: a hash of key and value, chained. Only the
 * suffix of an append's result is known, and an addition's result only if it was answered, so these two are chained by
 * key alone. */
struct writers {
    size_t *heads, *next, mask;
};

static bool is_stale_answer(const struct history_operation *op) {
    bool reads = op->function == HISTORY_GET || op->function == HISTORY_READ;
    return op->flags & HISTORY_STALE && reads && op->outcome == HISTORY_OK && op->result.data;
}

static bool joins(const struct history_operation *op) {
    return op->function == HISTORY_APPEND || op->function == HISTORY_ADD;
}

static bool may_write(const struct history_operation *op) {
    bool refused = op->outcome == HISTORY_FAILED || (op->outcome == HISTORY_OK && op->status != QRT_OK);
    return !refused && op->function != HISTORY_GET && op->function != HISTORY_READ && op->function != HISTORY_SCAN;
}

static uint64_t place_of(struct bytes key, struct bytes value) {
    return hash_bytes(value.data, value.size, hash_bytes(key.data, key.size, 0));
}

static struct writers index_writers(const struct history *h) {
    struct writers w = {.mask = 15};
    while (w.mask < 2 * h->count) w.mask = 2 * w.mask + 1;
    w.heads = mem_alloc((w.mask + 1) * sizeof *w.heads);
    w.next = mem_alloc(h->count * sizeof *w.next + 1);
    memset(w.heads, 0xff, (w.mask + 1) * sizeof *w.heads);
    for (size_t i = h->count; i-- > 0;) { /* the chain's first was invoked first */
        const struct history_operation *op = &h->operations[i];
        if (!may_write(op)) continue;
        size_t *head = &w.heads[place_of(op->key, joins(op) ? (struct bytes){0} : op->value) & w.mask];
        w.next[i] = *head;
        *head = i;
    }
    return w;
}

/* A value that is kept as its length and hash has no end that could be compared. */
static bool ends_with(struct bytes whole, struct bytes end) {
    struct rolling ignored;
    if (history_digest_read(whole, &ignored) || history_digest_read(end, &ignored)) return true;
    return whole.size >= end.size && !memcmp(whole.data + whole.size - end.size, end.data, end.size);
}

static bool may_leave(const struct history_operation *op, const struct history_operation *read) {
    if (op->invoke_order > read->return_order || !bytes_equal(op->key, read->key)) return false;
    if (op->function == HISTORY_APPEND) return ends_with(read->result, op->value);
    if (op->function == HISTORY_ADD) return op->outcome != HISTORY_OK || bytes_equal(op->result, read->result);
    return bytes_equal(op->value, read->result);
}

static bool is_explained(const struct history *h, const struct writers *w, const struct history_operation *read) {
    const struct bytes values[] = {read->result, {0}};
    if (read->function == HISTORY_READ && bytes_equal(read->result, bytes_text("0"))) return true; /* a new counter's */
    for (int i = 0; i < 2; i++)
        for (size_t at = w->heads[place_of(read->key, values[i]) & w->mask]; at != NONE; at = w->next[at])
            if (may_leave(&h->operations[at], read)) return true;
    return false;
}

static void say(const struct history *h, size_t bad, struct committed *c) {
    struct buffer name = {0};
    linear_name(h, bad, &name);
    text_format(c->text, sizeof c->text, "%.*s, and no client had written that value, or the write had failed", 180,
                buffer_text(&name));
    buffer_free(&name);
}

void committed_judge(const struct history *h, struct committed *c) {
    *c = (struct committed){.bad = NONE};
    for (size_t i = 0; i < h->count; i++) c->reads += is_stale_answer(&h->operations[i]);
    if (!c->reads) return;
    struct writers w = index_writers(h);
    for (size_t i = 0; i < h->count && c->bad == NONE; i++)
        if (is_stale_answer(&h->operations[i]) && !is_explained(h, &w, &h->operations[i])) c->bad = i;
    if (c->bad != NONE) say(h, c->bad, c);
    free(w.heads);
    free(w.next);
}
