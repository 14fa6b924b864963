/* A randomized timeout, uniform in [least, least + spread). It is drawn again for every silence, as followers do
 * after every heartbeat (Ongaro 2014, 3.4).
 *
 * Resetting the timeout costs two stores. The random part is drawn only once `least` has passed without a reset. The
 * distribution is the same, because a draw for a shorter silence would have had no effect. */
#pragma once

#include <stdint.h>

#include "base/random.h"

struct silence {
    int64_t since; /* mono; fingerprints leave it out */
    int64_t limit; /* ns; -1: not drawn yet */
};

static inline void silence_begin(struct silence *s, int64_t now) {
    *s = (struct silence){now, -1};
}

/* When the wait ends, if the node draws nothing else until then. It draws from a copy of the stream. */
static inline int64_t silence_due(const struct silence *s, int64_t least, int64_t spread, struct random r) {
    return s->since + (s->limit < 0 ? least + (int64_t)random_below(&r, (uint64_t)spread) : s->limit);
}

/* How much longer the node waits; 0 or less: it has waited long enough. */
static inline int64_t silence_left(struct silence *s, int64_t now, int64_t least, int64_t spread, struct random *r) {
    int64_t silent = now - s->since;
    if (s->limit < 0) {
        if (silent < least) return least - silent;
        s->limit = least + (int64_t)random_below(r, (uint64_t)spread);
    }
    return s->limit - silent;
}
