/* See initials.h. */
#include "record/history/initials.h"

#include <stdlib.h>

#include "base/catalog.h"
#include "record/history/text.h"

struct earliest { /* of some operations: the order of the first invocation for each key */
    struct catalog keys;
    uint64_t *orders;
};

static struct earliest earliest_of(const struct history *h, bool (*counts)(const struct history_operation *)) {
    struct earliest e = {.orders = mem_zero(h->count + 1, sizeof *e.orders)};
    for (size_t i = 0; i < h->count; i++) {
        const struct history_operation *op = &h->operations[i];
        if (op->outcome == HISTORY_FAILED || !counts(op)) continue;
        size_t known = e.keys.ends.count;
        uint32_t key = catalog_number(&e.keys, op->key);
        if (key == known || op->invoke_order < e.orders[key]) e.orders[key] = op->invoke_order;
    }
    return e;
}

/* Whether one of them, other than `op` itself, began on its key before it ended. */
static bool may_follow(const struct earliest *e, const struct history_operation *op) {
    uint32_t key = catalog_find(&e->keys, op->key);
    return key != NO_TEXT && e->orders[key] < op->return_order && e->orders[key] != op->invoke_order;
}

static void earliest_free(struct earliest *e) {
    catalog_free(&e->keys);
    free(e->orders);
}

unsigned initials_word(struct bytes text) {
    return bytes_equal(text, bytes_text("NIL")) ? 1 : bytes_equal(text, bytes_text("\xe2\x8a\xa5")) ? 2 : 0;
}

static bool writes_word(const struct history_operation *op) {
    return !is_read(op) && initials_word(op->value);
}

bool initials_found_unwritten(const struct history *h) {
    struct earliest writes = earliest_of(h, writes_word);
    bool found = false;
    for (size_t i = 0; i < h->count && !found; i++) {
        const struct history_operation *op = &h->operations[i];
        bool finds =
            op->outcome == HISTORY_OK && op->status == QRT_OK && initials_word(is_read(op) ? op->result : op->expected);
        found = finds && !may_follow(&writes, op);
    }
    earliest_free(&writes);
    return found;
}

static bool is_delete(const struct history_operation *op) {
    return op->function == HISTORY_DELETE;
}

/* After a delete, the word means that the key is absent, whatever its initial value was. */
void initials_mark(struct history *h, size_t first, const struct buffer *lines) {
    struct earliest deletes = earliest_of(h, is_delete);
    for (size_t i = first; i < h->count; i++) {
        struct history_operation *op = &h->operations[i];
        if (!is_read(op) || op->outcome != HISTORY_OK || op->status != QRT_OK || op->result.data) continue;
        if (op->line - 1 >= lines->size || !lines->data[op->line - 1]) continue;
        op->status = QRT_ENOTFOUND;
        if (!may_follow(&deletes, op)) op->flags |= HISTORY_INITIAL;
    }
    earliest_free(&deletes);
}
