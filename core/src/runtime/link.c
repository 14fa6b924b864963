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

void trips_add(struct trips *t, const struct trip *trip, int64_t now) {
    if (t->count == t->capacity) forget_arrived(t, now);
    array_push(t, *trip);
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
    trips_add(trips, &p->trip, p->now);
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
    /* What waits at a node that resumes in this instant is still ahead. */
    int64_t time = latest(now + 1, t->left + t->latency + fate.extra_ns + faults_slowness(f, t->to, now));
    if (t->in_order) time = latest(time, latest(t->floor, l->slowed));
    t->gain = latest(t->time - time, 0);
    t->time -= t->gain;
    if (t->in_order) l->last = latest(l->last, l->slowed = t->time);
}

static int find_trip(const void *sequence, const void *trip) {
    const struct trip *t = trip;
    return (*(const uint64_t *)sequence >= t->end) - (*(const uint64_t *)sequence < t->first);
}

static const struct trip *trip_of(const struct trips *t, uint64_t order) {
    return t->count ? bsearch(&(uint64_t){order >> HEAP_SLOT_BITS}, t->at, t->count, sizeof *t->at, find_trip) : NULL;
}

int64_t trips_gain(const struct trips *t, uint64_t order) {
    const struct trip *trip = trip_of(t, order);
    return trip ? trip->gain : 0;
}

void trips_follow(struct trips *t, uint64_t order, const struct heap *queue) {
    const struct trip *trip = trip_of(t, order);
    if (!trip) return;
    struct trip follower = {queue->sequence, queue->sequence + 1, .follows = order, .time = trip->time};
    array_push(t, follower);
}

bool trips_hasten(struct trips *t, struct heap *queue, struct faults *f, int64_t now, link_find *find, void *context) {
    if (t->easings == faults_easings(f)) return false;
    t->easings = faults_easings(f);
    forget_arrived(t, now);
    for (struct trip *trip = t->at; trip && trip < t->at + t->count; trip++) {
        if (!trip->size) continue;
        struct link *l = find(context, trip->from, trip->to);
        if (l->last == l->slowed) l->last = 0;
        l->slowed = l->free = 0;
    }
    for (struct trip *trip = t->at; trip && trip < t->at + t->count; trip++) {
        if (trip->size)
            hasten(trip, find(context, trip->from, trip->to), f, now);
        else
            trip->time -= trip->gain = trips_gain(t, trip->follows);
    }
    for (size_t i = 0; t->count && i < queue->count; i++)
        heap_hasten(queue, i, queue->keys[i].time - trips_gain(t, queue->keys[i].order));
    return t->count;
}
