/* Dotted version vector sets (Almeida, Baquero, Goncalves, Preguica and Fonte 2014): all that a replica knows of one
 * key.
 *
 *   u32 count | count x (actor, counter) | siblings: (actor, counter, time, origin, u32 size, value) ...
 *   '------- the version vector -------'
 *
 * Each write has a dot: the actor that made it, and that actor's counter. The vector covers every write that the set
 * has seen; the siblings are those that no other write has replaced. A set without siblings is a tombstone. A context,
 * which a client sends back with its next request, has the same form. The empty byte string is the empty set.
 *
 * Invariants (version_set_is_sound)
 *  1. Entries ascend by actor, and siblings by dot: equal sets have equal bytes.
 *  2. The vector covers every sibling. */
#pragma once

#include "base/bytes.h"
#include "base/memory.h"

#define VERSION_ACTOR_BITS 48 /* an actor is node << 48 | a random number */
#define VERSION_COUNTER_MAX (UINT64_C(1) << 48)

struct dot {
    uint64_t actor, counter;
};

struct sibling {
    struct dot dot;
    int64_t time;    /* its coordinator's wall clock, but later than the siblings that the coordinator held */
    uint64_t origin; /* names the request, which may arrive twice */
    struct bytes value;
};

/* Iterators over a valid set. The `next` functions return false at the end. */
struct reader version_vector(struct bytes set);
bool version_next_dot(struct reader *vector, struct dot *d);
struct reader version_siblings(struct bytes set);
bool version_next_sibling(struct reader *siblings, struct sibling *s);

bool version_set_is_sound(struct bytes set);
size_t version_count(struct bytes set);                     /* of siblings */
uint64_t version_counter(struct bytes set, uint64_t actor); /* 0: the set has seen no write of that actor */
bool version_has(struct bytes set, struct dot d);           /* as a sibling */
struct bytes version_context(struct bytes set);             /* its vector alone */
bool version_dominates(struct bytes set, struct bytes context);

/* The next three replace what is in `out`, into which no argument may point. */

/* Merges two sets. A sibling stays unless the other set has seen it and no longer holds it. */
void version_join(struct bytes a, struct bytes b, struct buffer *out);
/* The set after one more write, whose dot is its actor's next. A deletion advances the vector and leaves no sibling. */
void version_add(struct bytes set, const struct sibling *write, bool deletes, struct buffer *out);
/* From text such as "n1.9f3a11c07b21:3 n4.02d1e6a7c355:1"; returns false if the text is malformed. */
bool version_context_parse(struct bytes text, struct buffer *out);

/* Appends the vector as that text. */
void version_context_print(struct bytes set, struct buffer *out);
