/* What the clients of a run know together, beside their operations: how long each lock has lasted, and what they last
 * saw of the keys that they wait for. Zero-initialise. */
#pragma once

#include "base/array.h"
#include "base/catalog.h"

struct known_lock {
    uint64_t token, name; /* name: its hash */
    int64_t until_ns;     /* it does not expire earlier: its holder relies on it until then */
    /* The history's next position when a release began, and when a client learnt of the end. UINT64_MAX: never. */
    uint64_t released, ended;
    size_t latest; /* of the first lock with a name: the place of the one with the highest token */
};

struct known_watch { /* a key or a prefix for which a client has waited */
    uint64_t index;  /* of the last read of it; 0: it was not read */
    uint64_t seen;   /* a hash of what that read found; 0: nothing */
    bool waited;
};

struct knowledge {
    ARRAY(struct known_lock) locks;
    struct lookup by_token, by_name;

    struct catalog watched;
    ARRAY(struct known_watch[2]) watches; /* by the number in `watched`: as a key, and as a prefix */
    uint64_t prefix_sizes;                /* bit n % 64: a watched prefix has n bytes */
};

struct known_lock *known_lock_find(const struct knowledge *k, uint64_t token); /* NULL: no client has got it */
/* A grant or a renewal. It shows that the lower tokens of that name have ended. */
struct known_lock *known_lock_hold(struct knowledge *k, uint64_t token, uint64_t name, int64_t until_ns,
                                   uint64_t position);
void known_lock_release(struct knowledge *k, uint64_t token, uint64_t position);
void known_lock_end(struct knowledge *k, uint64_t token, uint64_t position);

void known_watch_add(struct knowledge *k, struct bytes text, bool prefix);
struct known_watch *known_watch_find(const struct knowledge *k, struct bytes text, bool prefix); /* may be NULL */

static inline uint64_t knowledge_memory(const struct knowledge *k) {
    return 2 * (k->locks.count * sizeof *k->locks.at + k->watches.count * sizeof *k->watches.at) + k->watched.all.size;
}
struct knowledge knowledge_clone(const struct knowledge *from);
void knowledge_free(struct knowledge *k); /* leaves it empty */
