/* What a plan does, at its time, on a thread of its own; and the engine that says what stands. */
#pragma once

#include "fault/faults.h"
#include "runtime/live/journal.h"
#include "runtime/repair.h"
#include "runtime/runtime.h"

struct director {
    pthread_t thread;
    bool running;
    atomic_bool quit;
    atomic_int wanted; /* how many wait for the mutex: a plan that is always behind would keep it for itself */
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    struct journal journal;
    struct runtime_counts counts;
    struct error *refusal;     /* of who asks for a change at once; else NULL */
    struct repairer *repairer; /* NULL: nothing is repaired */
    int64_t repairs_at;        /* when it looks again */
};

qrt_status director_start(struct live *l, struct error *e); /* its thread */
void director_enter(struct live *l); /* locks its mutex, between two of the things that it does */
void director_tick(struct live *l);  /* with that: what was due when it was called */

/* An event of its own, whose time this returns; and what the nodes do after it. */
int64_t director_tell(struct live *l, const qrt_event *e);
void director_do(struct live *l, const struct directive *d, int64_t time);
void director_repair(struct live *l); /* repair.c: looks, where it is time to */

/* ---- faults.c: the engine, and word of what it was told ---- */

void live_fault_add(struct live *l, const struct plan *plan, int64_t now);
bool live_fault_take(struct live *l, int64_t until, struct fault_action *a, int64_t *due);
void live_fault_hit(struct live *l, const struct fault_action *a, uint16_t node);
void live_fault_partition(struct live *l, const struct fault_action *a, uint16_t leader);
void live_fault_grow(struct live *l, uint16_t nodes);     /* so many there are from now on */
void live_fault_replay(struct live *l, struct bytes log); /* tells a copy of the engine what the first one was told */
