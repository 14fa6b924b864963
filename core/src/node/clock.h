/* A node's own clocks, derived from the run's time: a monotonic clock, which may run fast or slow, and a wall clock,
 * which may also have an offset. */
#pragma once

#include "base/alarms.h"
#include "node/host.h"

struct node_clock {
    int64_t mono_base, mono_at; /* mono = mono_base + (now - mono_at), scaled by the drift */
    int64_t offset;             /* of the wall clock, from the monotonic one */
    double drift_ppm;
    int64_t skewed_by, skewed_at; /* as given to clock_set */
    /* Of a slow node's timers: see clock_delays. */
    int64_t slowness;    /* by which the last one was delayed */
    int64_t late_before; /* all that were delayed ring before this time */
    int64_t lag;         /* how late the one is whose handler runs; else 0 */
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

/* The wall clock was off by `offset` at the time `since`, and has drifted from there. The monotonic clock changes its
 * rate, never its reading. */
void clock_set(struct node_clock *c, int64_t now, int64_t offset, int64_t since, double drift_ppm);
/* When a timer that the node sets now will fire. The node counts by its own clock, so a fast clock fires early.
 * INT64_MAX: never. */
int64_t clock_due(const struct node_clock *c, int64_t now, int64_t delay);
/* A slow node lags behind the others by its slowness. So a timer is late by that much, unless the handler that has set
 * it was already. No timer overtakes one with an earlier deadline.
 *
 * Call it for a timer that rings. True: it is queued again. Else run its handler, and then set c->lag to 0. */
bool clock_delays(struct node_clock *c, struct alarm *a, struct heap *heap, int64_t due, int64_t now, int64_t slowness);
/* If the node is now less slow, its late timers ring again, to get their new times. */
void clock_ease(struct node_clock *c, struct alarms *timers, struct heap *heap, int64_t now, int64_t slowness);
static inline void clock_set_timer(const struct node_clock *c, struct alarm *a, struct heap *heap, int64_t now,
                                   int64_t delay) {
    a->waited = false;
    a->lag = c->lag;
    alarm_set(heap, a, clock_due(c, now, delay));
}
/* After the clock's rate has changed from that of `before`: moves the running timers, so that each keeps its deadline by
 * the node's clock. */
void clock_move_timers(const struct node_clock *c, const struct node_clock *before, int64_t now, struct alarms *timers,
                       struct heap *heap);
