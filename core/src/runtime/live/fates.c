#include "runtime/live/fates.h"

#include "base/hash.h"
#include "runtime/live/live.h"

#define LANDED_KEPT 1024

static uint64_t hash_of_flight(uint64_t id) {
    return hash_fold(0, id);
}

static void forget_landed(struct fates *f) {
    size_t kept = 0;
    lookup_free(&f->by_id);
    for (size_t i = 0; i < f->flights.count; i++) {
        if (!f->flights.at[i].id) continue;
        lookup_add(&f->by_id, hash_of_flight(f->flights.at[i].id), kept);
        f->flights.at[kept++] = f->flights.at[i];
    }
    f->flights.count = kept;
    f->landed = 0;
}

static void take_off(struct fates *f, const qrt_event *e) {
    if (f->landed > LANDED_KEPT && 2 * f->landed > f->flights.count) forget_landed(f);
    lookup_add(&f->by_id, hash_of_flight(e->link),
               array_push(&f->flights, (struct flight){e->link, 0, e->node, e->peer}));
}

static void land(struct fates *f, uint64_t id) {
    for (struct probe p = lookup_probe(&f->by_id, hash_of_flight(id)); id && lookup_next(&p);) {
        if (f->flights.at[p.place].id != id) continue;
        f->flights.at[p.place].id = 0;
        f->landed++;
    }
}

static void lose_flight(struct live *l, struct flight *m, uint8_t why, int64_t time) {
    qrt_event e = {time, m->to, 0, QRT_KIND_DROP, why, m->from, 0, 0, m->id, 0};
    trace_emit(&l->trace, &e);
    if (m->orphaned) e.time = m->orphaned; /* what has followed since may be due to it */
    counts_note_drop(&l->fates.counts, &e);
    m->id = 0;
    l->fates.landed++;
}

static void bury_flights(struct live *l, const qrt_event *crash) {
    struct fates *f = &l->fates;
    for (size_t i = 0; i < f->flights.count; i++) {
        struct flight *m = &f->flights.at[i];
        if (m->id && m->to == crash->node) lose_flight(l, m, QRT_DROP_DOWN, crash->time);
        if (!m->id || m->from != crash->node || m->orphaned) continue;
        m->orphaned = crash->time;
        f->has_orphans = true;
    }
}

void fates_emit(struct live *l, const qrt_event *e) {
    trace_emit(&l->trace, e);
    if (e->kind == QRT_KIND_SEND) take_off(&l->fates, e);
    if (e->kind == QRT_KIND_RECEIVE || e->kind == QRT_KIND_DROP || e->kind == QRT_KIND_REJECT) land(&l->fates, e->link);
    if (e->kind == QRT_KIND_CRASH) bury_flights(l, e);
}

void fates_settle(struct live *l, const int64_t *settled, int64_t horizon) {
    struct fates *f = &l->fates;
    f->has_orphans = false;
    for (size_t i = 0; i < f->flights.count; i++) {
        struct flight *m = &f->flights.at[i];
        if (!m->id || !m->orphaned) continue;
        if (settled[m->to > QRT_CLIENT ? 0 : m->to] >= m->orphaned)
            lose_flight(l, m, QRT_DROP_DIED, horizon);
        else
            f->has_orphans = true;
    }
}

void fates_free(struct fates *f) {
    array_free(&f->flights);
    lookup_free(&f->by_id);
}
