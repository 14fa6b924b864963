/* The attributes that a class declares durable: what they were when they were last read, and the records that bring the
 * disk up to date. All values are CBOR with sorted keys.
 *
 * A record is a map. The key "term" has the whole value of that attribute. Three other keys change a value that an
 * earlier record has written, so that a growing list or map costs only its changes:
 *
 *   "log from 4": [...]         these items replace those from the fourth on
 *   "status with": {...}        these pairs are new, or have changed
 *   "status without": {...}     these pairs are gone */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define DURABLE_MAX 64      /* attributes */
#define DURABLE_NAME_MAX 64 /* bytes of a name, with its NUL */

struct noted;

struct declaration { /* of a class */
    char names[DURABLE_MAX][DURABLE_NAME_MAX];
    size_t count;
    bool tables;           /* its language writes an empty map as an empty list */
    const char *judged_by; /* for derived.h, as is the next */
    struct noted *noted;
};

struct durable {           /* of a node; zero-initialise */
    struct buffer *values; /* by attribute; NULL until one is set */
    uint64_t written;      /* bit i: the disk has values[i]. Any other attribute is as the constructor has left it */
};

void durable_free(struct durable *d, const struct declaration *of);
struct durable durable_copy(const struct durable *from, const struct declaration *of);
/* Applies a record during recovery. It ignores attributes that are not declared. False: it is no such record. */
bool durable_replay(struct durable *d, const struct declaration *of, struct bytes record);
/* Takes the values of a new node for the attributes that the disk lacks, and replaces the others by the disk's. */
void durable_begin(struct durable *d, const struct declaration *of, struct bytes *values);
/* Takes the present values. If they have changed, it appends the record of that and returns true. */
bool durable_update(struct durable *d, const struct declaration *of, const struct bytes *values, struct buffer *record);
/* Appends one record with the whole values of these attributes (bit i: the i-th). */
void durable_put_whole(const struct durable *d, const struct declaration *of, uint64_t which, struct buffer *record);

/* How many items two lists share at their beginning. *rest: the other items of `now`. */
uint64_t list_shared(struct bytes before, struct bytes now, struct bytes *rest);

struct map_change {
    struct bytes key, before, now; /* a value has no bytes if that map lacks the key */
};
struct map_walk {
    struct bytes before, now; /* the pairs that are left */
};
/* Anything but a map counts as an empty one. */
struct map_walk map_walk_of(struct bytes before, struct bytes now);
bool map_next_change(struct map_walk *w, struct map_change *change); /* in the order of the keys */
