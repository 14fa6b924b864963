#include "node/clock.h"

void clock_set(struct node_clock *c, int64_t now, int64_t offset, double drift_ppm) {
    c->offset = offset;
    if (drift_ppm == c->drift_ppm) return;
    c->mono_base = clock_mono(c, now);
    c->mono_at = now;
    c->drift_ppm = drift_ppm;
}

int64_t clock_due(const struct node_clock *c, int64_t now, int64_t delay) {
    if (delay == INT64_MAX) return INT64_MAX;
    /* Rounded up: a timer must not fire early by the node's own clock, or a timer for the last nanosecond would fire
     * for ever. */
    if (c->drift_ppm != 0) delay = (int64_t)((double)delay / (1 + c->drift_ppm / 1e6)) + 2;
    return now + (delay > 0 ? delay : 0);
}

void clock_move_timers(const struct node_clock *c, const struct node_clock *before, int64_t now, struct alarms *timers,
                       struct heap *heap) {
    for (size_t i = 0; c->drift_ppm != before->drift_ppm && i < timers->count; i++) {
        struct alarm *a = &timers->at[i];
        if (a->due <= now || a->due > ALARM_NEVER / 4) continue; /* it is overdue, or decades away */
        alarm_set(heap, a, clock_due(c, now, clock_mono(before, a->due) - clock_mono(before, now)));
    }
}
