#include "node/clock.h"

#include "node/detectors.h"

void clock_set(struct node_clock *c, int64_t now, int64_t offset, int64_t since, double drift_ppm) {
    if (offset == c->skewed_by && since == c->skewed_at && drift_ppm == c->drift_ppm) return;
    c->mono_base = clock_mono(c, now);
    c->mono_at = now;
    c->drift_ppm = drift_ppm;
    c->skewed_by = offset;
    c->skewed_at = since;
    c->offset = now - c->mono_base + offset + (int64_t)((double)(now - since) * drift_ppm / 1e6);
}

int64_t clock_due(const struct node_clock *c, int64_t now, int64_t delay) {
    if (delay == INT64_MAX) return INT64_MAX;
    /* Rounded up: a timer must not fire early by the node's own clock, or a timer for the last nanosecond would fire
     * for ever. */
    if (c->drift_ppm != 0) delay = (int64_t)((double)delay / (1 + c->drift_ppm / 1e6)) + 2;
    return now + (delay > 0 ? delay : 0);
}

bool clock_delays(struct node_clock *c, struct alarm *a, struct heap *heap, int64_t due, int64_t now,
                  int64_t slowness) {
    int64_t rings = due + slowness - a->lag, lag = a->lag + now - due;
    bool in_order = a->group != DETECTORS_GROUP; /* no timer of the protocol may hold up a heartbeat */
    if (a->waited || (rings <= now && (!in_order || c->late_before <= now))) {
        c->lag = lag < slowness ? lag : slowness;
        return false;
    }
    if (in_order && rings >= c->late_before) c->late_before = rings + 1;
    c->slowness = slowness;
    a->due = due;
    a->waited = true;
    alarm_queue(heap, a, in_order ? c->late_before - 1 : rings);
    return true;
}

void clock_ease(struct node_clock *c, struct alarms *timers, struct heap *heap, int64_t now, int64_t slowness) {
    if (slowness >= c->slowness) return;
    c->slowness = slowness;
    c->late_before = 0;
    for (size_t i = 0; i < timers->count; i++) timers->at[i].waited = false;
    alarms_queue_overdue(timers, heap, now);
}

void clock_move_timers(const struct node_clock *c, const struct node_clock *before, int64_t now, struct alarms *timers,
                       struct heap *heap) {
    for (size_t i = 0; c->drift_ppm != before->drift_ppm && i < timers->count; i++) {
        struct alarm *a = &timers->at[i];
        if (a->due <= now || a->due > ALARM_NEVER / 4) continue; /* it is overdue, or decades away */
        alarm_set(heap, a, clock_due(c, now, clock_mono(before, a->due) - clock_mono(before, now)));
    }
}
