/* One state covers another if both have the same header (system.h), and the first has all messages of the second, on
 * FIFO links in the same order. A message need never arrive, so the first state can do all that the second can, and the
 * walk skips the second. But both must have the same messages that hold their links (system_holds_link).
 *
 * A state is never skipped for one of a deeper level. So each run keeps its length. Zero-initialise, then use. */
#pragma once

#include "base/array.h"
#include "tools/explore/model/system.h"

struct cover_entry {  /* of a state */
    uint64_t summary; /* a bit for each message, by its number modulo 64 */
    size_t at;        /* in cover.words */
    uint32_t count;
    uint32_t next; /* the number + 1 of an earlier state of its group that nothing covers; 0 ends the list */
    uint32_t held; /* the number of those messages */
    bool skipped;
};

struct cover {
    ARRAY(struct cover_entry) entries; /* numbered as in seen.h */
    struct words words;
    struct words groups; /* of the states with one header: the number + 1 of the latest */
    struct lookup groups_by;
    size_t level; /* the first state of the level that is being entered */
};

/* Adds the state, unless an earlier one covers it. Returns whether it was added. */
bool cover_add(struct cover *c, size_t header, const uint32_t *state, size_t count, uint32_t held);
uint64_t cover_memory(const struct cover *c);
void cover_free(struct cover *c); /* and zeroes it */
