/* A node's own clocks, derived from the run's time: a monotonic clock, which may run fast or slow, and a wall clock,
 * which may also have an offset. */
#pragma once

#include "base/alarms.h"
#include "node/host.h"

struct node_clock {
    int64_t mono_base, mono_at; /* mono = mono_base + (now - mono_at), scaled by the drift */
    int64_t offset;             /* of the wall clock */
    double drift_ppm;
};

#define CLOCK_WALL_EPOCH 1700000000000000000 /* where every wall clock begins, ns since 1970 */

static inline int64_t clock_mono(const struct node_clock *c, int64_t now) {
    int64_t elapsed = now - c->mono_at;
    return c->mono_base + elapsed + (c->drift_ppm == 0 ? 0 : (int64_t)((double)elapsed * c->drift_ppm / 1e6));
}

static inline int64_t clock_wall(const struct node_clock *c, int64_t mono) {
    return CLOCK_WALL_EPOCH + mono + c->offset;
}

/* Sets the host's clocks for an input at that time of the run. */
static inline void clock_read(const struct node_clock *c, int64_t now, struct host *h) {
    h->time = now;
    h->mono = clock_mono(c, now);
    h->wall = clock_wall(c, h->mono);
}

/* The monotonic clock changes its rate, never its reading. */
void clock_set(struct node_clock *c, int64_t now, int64_t offset, double drift_ppm);
/* When a timer that the node sets now will fire. The node counts by its own clock, so a fast clock fires early.
 * INT64_MAX: never. */
int64_t clock_due(const struct node_clock *c, int64_t now, int64_t delay);
/* After the clock's rate has changed from that of `before`: moves the running timers, so that each keeps its deadline by
 * the node's clock. */
void clock_move_timers(const struct node_clock *c, const struct node_clock *before, int64_t now, struct alarms *timers,
                       struct heap *heap);
