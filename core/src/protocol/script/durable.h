/* The attributes that a class declares durable, and the records that bring the disk up to date.
 *
 * A record is a map in CBOR. The key "term" has the whole value of that attribute. Three other keys change a value that
 * an earlier record has written, so that a growing list or map costs only its changes:
 *
 *   "log from 4": [...]         these items replace those from the fourth on
 *   "status without": {...}     these pairs are gone
 *   "status with": {...}        these pairs have changed, or are new and come last */
#pragma once

#include "protocol/script/attribute.h"

#define DURABLE_MAX 64      /* attributes */
#define DURABLE_NAME_MAX 64 /* bytes of a name, with its NUL */

struct noted;

struct declaration { /* of a class */
    char names[DURABLE_MAX][DURABLE_NAME_MAX];
    size_t count;
    bool tables;           /* in its language a map has no order, and an empty one is written as an empty list */
    const char *judged_by; /* for derived.h, as is the next */
    struct noted *noted;
};

struct durable {              /* of a node */
    struct attribute *values; /* the declared attributes come first */
    uint64_t written;         /* bit i: the disk has values[i]. Any other attribute is as the constructor has left it */
};

/* Applies a record during recovery. It ignores attributes that are not declared. False: it is no such record. */
bool durable_replay(struct durable *d, const struct declaration *of, struct bytes record);
/* If one of these edits has changed its attribute, this appends their record and returns true. */
bool durable_put_edits(struct durable *d, const struct declaration *of, const struct edit *edits,
                       struct buffer *record);
/* Appends one record with the whole values of these attributes (bit i: the i-th). */
void durable_put_whole(const struct durable *d, const struct declaration *of, uint64_t which, struct buffer *record);
size_t durable_size(const struct durable *d, const struct declaration *of); /* about the bytes of all values */
