#include "runtime/link.h"

#include <stdlib.h>

static int64_t latest(int64_t a, int64_t b) {
    return a > b ? a : b;
}

uint8_t link_judge(struct link *l, struct faults *f, struct passage *p, int64_t *time) {
    struct fault_fate *fate = &p->fate;
    faults_message(f, p->from, p->to, l->sequence, p->size, fate);
    if (fate->drop) return fate->drop;
    int64_t left = latest(p->leaves, p->now), latency = *time - left, unhindered = *time;
    int64_t floor = fate->reorder || l->last == l->slowed ? 0 : l->last;
    if (fate->wire_ns) left = l->free = time_add(latest(l->free, left), fate->wire_ns);
    *time = time_add(left, latency + fate->extra_ns + faults_slowness(f, p->to, p->now));
    if (!fate->reorder) *time = l->last = latest(*time, l->last);
    if (*time == latest(unhindered, floor)) return 0;
    if (!fate->reorder) l->slowed = *time;
    p->trip = (struct trip){.sequence = l->sequence,
                            .left = left,
                            .wire = fate->wire_ns,
                            .latency = latency,
                            .floor = floor,
                            .time = *time,
                            .size = p->size,
                            .from = p->from,
                            .to = p->to,
                            .in_order = !fate->reorder};
    return 0;
}

static void tell_lie(const struct passage *p, uint8_t *copy) {
    if (!wire_lie(copy, p->size, p->fate.lie, p->cluster_id)) return;
    p->counts->lied++;
    qrt_event e = {p->now, p->from, 0, QRT_KIND_LIE, p->frame[9], p->to, 0, 0, wire_id(p->frame), 0};
    trace_emit(p->trace, &e);
}

static void forget_arrived(struct trips *t, int64_t now) {
    size_t kept = 0;
    for (size_t i = 0; i < t->count; i++)
        if (t->at[i].time > now) t->at[kept++] = t->at[i];
    t->count = kept;
    array_reserve(t, 2 * kept); /* so that this is rare */
}

void link_carry(struct passage *p, int64_t time, link_put *put, void *context, const struct heap *queue,
                struct trips *trips) {
    p->trip.first = queue->sequence;
    const struct fault_fate *fate = &p->fate;
    uint8_t *copy = fate->lie || fate->corrupt ? mem_copy(p->frame, p->size) : NULL;
    p->counts->reordered += fate->reorder;
    p->counts->duplicated += fate->copies;
    p->counts->corrupted += fate->corrupt;
    if (fate->lie) tell_lie(p, copy); /* sealed again, so the receiver accepts it */
    if (fate->corrupt) copy[fate->corrupt_bit / 8] ^= (uint8_t)(1u << fate->corrupt_bit % 8);
    put(context, p, copy, !fate->corrupt, time);
    if (fate->corrupt) copy[fate->corrupt_bit / 8] ^= (uint8_t)(1u << fate->corrupt_bit % 8);
    for (uint8_t i = 0; i < fate->copies; i++) put(context, p, copy, true, time + fate->copy_ns[i]);
    free(copy);
    if (!p->trip.size) return;
    p->trip.end = queue->sequence;
    if (trips->count == trips->capacity) forget_arrived(trips, p->now);
    array_push(trips, p->trip);
}

static void hasten(struct trip *t, struct link *l, struct faults *f, int64_t now) {
    struct fault_fate fate;
    faults_judge(f, t->from, t->to, t->sequence, t->size, &fate);
    if (fate.wire_ns < t->wire) {
        int64_t left = fate.wire_ns ? latest(l->free, now) + fate.wire_ns : now;
        if (left < t->left) t->left = left;
        t->wire = fate.wire_ns;
    }
    if (t->wire) l->free = latest(l->free, t->left);
    int64_t time = latest(now, t->left + t->latency + fate.extra_ns + faults_slowness(f, t->to, now));
    if (t->in_order) time = latest(time, latest(t->floor, l->slowed));
    t->gain = latest(t->time - time, 0);
    t->time -= t->gain;
    if (t->in_order) l->last = latest(l->last, l->slowed = t->time);
}

static int find_trip(const void *sequence, const void *trip) {
    const struct trip *t = trip;
    return (*(const uint64_t *)sequence >= t->end) - (*(const uint64_t *)sequence < t->first);
}

bool trips_hasten(struct trips *t, struct heap *queue, struct faults *f, int64_t now, link_find *find, void *context) {
    if (t->easings == faults_easings(f)) return false;
    t->easings = faults_easings(f);
    forget_arrived(t, now);
    for (size_t i = 0; i < t->count; i++) {
        struct link *l = find(context, t->at[i].from, t->at[i].to);
        if (l->last == l->slowed) l->last = 0;
        l->slowed = l->free = 0;
    }
    for (size_t i = 0; i < t->count; i++) hasten(&t->at[i], find(context, t->at[i].from, t->at[i].to), f, now);
    for (size_t i = 0; t->count && i < queue->count; i++) {
        uint64_t sequence = queue->keys[i].order >> HEAP_SLOT_BITS;
        const struct trip *trip = bsearch(&sequence, t->at, t->count, sizeof *t->at, find_trip);
        if (trip) heap_hasten(queue, i, queue->keys[i].time - trip->gain);
    }
    return t->count;
}
