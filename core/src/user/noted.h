/* The values that a user's nodes have lately decided or noted, or the commands and answers of a user's state machine,
 * by their hashes. Events hold only the hash, and an explanation shows the value. The forks of a cluster share one
 * table, so threads may use it at once. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define NOTED_KEPT 16384 /* the latest different values, at least */

struct noted;

struct noted *noted_new(void);
void noted_free(struct noted *n);
void noted_add(struct noted *n, struct bytes value, bool encoded); /* encoded: it is CBOR, and no string */
void noted_add_as(struct noted *n, uint64_t hash, struct bytes value, bool encoded);
/* Appends the beginning of a value, as noted_say does. */
void noted_word(struct bytes value, bool encoded, struct buffer *out);
/* Appends the beginning of the value with that hash. False: it is not known, or n is NULL. */
bool noted_say(struct noted *n, uint64_t hash, struct buffer *out);
