/* The keys that a command may write, as far as the command itself tells. The end of a lock tells none. */
#pragma once

#include "machine/tree.h"

struct write_set {
    enum { WRITES_KEY, WRITES_PREFIX, WRITES_STEPS } form;
    struct bytes data; /* points into the command */
};

bool write_set_of(struct bytes command, struct write_set *set); /* false: it writes no key */
bool write_set_has(struct write_set set, struct bytes key);

struct write_set_cursor {
    struct write_set left;
    bool done;
    struct tree_cursor among;
};

/* Lists the keys of the set. For a prefix, it lists only those in `among`, which must not change meanwhile. */
void write_set_seek(struct write_set set, const struct tree *among, struct write_set_cursor *cursor);
bool write_set_next(struct write_set_cursor *cursor, struct bytes *key);
