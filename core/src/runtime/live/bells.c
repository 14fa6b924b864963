/* See bells.h. */
#include "runtime/live/bells.h"

#include <string.h>

#include "base/os/os.h"

struct bell { /* a key of the tree */
    uint64_t ticket, message;
    int64_t pipe;
};

static bool next_bell(struct tree_cursor *cursor, struct bell *b) {
    struct bytes key, value;
    if (!tree_next(cursor, &key, &value)) return false;
    memcpy(b, key.data, sizeof *b);
    return true;
}

void bells_add(struct tree *bells, uint64_t ticket, int pipe, uint64_t message) {
    struct bell b = {ticket, message, pipe};
    tree_put(bells, bytes_of(&b, sizeof b), bytes_text(""));
}

void bells_ring(struct tree *bells, uint64_t ticket) {
    struct tree_cursor cursor;
    struct bell b;
    while (bells->count) {
        tree_seek(bells, bytes_of(&ticket, sizeof ticket), &cursor);
        if (!next_bell(&cursor, &b) || (ticket && b.ticket != ticket)) return;
        os_write((int)b.pipe, &b.message, sizeof b.message); /* the reader notices a full pipe */
        tree_delete(bells, bytes_of(&b, sizeof b));
    }
}

void bells_remove(struct tree *bells, int pipe) {
    struct tree kept = {0};
    struct tree_cursor cursor;
    struct bell b;
    for (tree_seek(bells, (struct bytes){0}, &cursor); next_bell(&cursor, &b);)
        if (b.pipe != pipe) bells_add(&kept, b.ticket, (int)b.pipe, b.message);
    tree_free(bells);
    *bells = kept;
}
