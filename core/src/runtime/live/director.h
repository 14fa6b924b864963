/* The director carries out a fault plan on schedule, on its own thread. The fault engine knows the active faults. */
#pragma once

#include "fault/faults.h"
#include "node/clock.h"
#include "runtime/live/journal.h"
#include "runtime/repair.h"
#include "runtime/runtime.h"

struct director {
    os_thread thread;
    bool running;
    atomic_bool quit;
    atomic_int wanted; /* threads waiting for the mutex, which an overdue plan would otherwise never release */
    os_mutex mutex;
    os_condition changed;
    struct journal journal;
    struct runtime_counts counts;
    struct error *refusal;     /* receives the refusal of a change that is requested at once; else NULL */
    struct repairer *repairer; /* NULL: nothing is repaired */
    uint64_t easings;          /* faults_easings when the clients were last told */
    int64_t repairs_at;        /* the repairer's next check */
};

qrt_status director_start(struct live *l, struct error *e); /* starts its thread */
void director_enter(struct live *l);                        /* locks its mutex, between two actions */
void director_tick(struct live *l);                         /* with the mutex held: does what was due at the call */
void director_release(struct live *l);                      /* likewise: lets halted nodes go on */

/* director_tell emits the director's own event and returns its time. director_do has the nodes act after that time. */
int64_t director_tell(struct live *l, const qrt_event *e);
void director_do(struct live *l, const struct directive *d, int64_t time);
void director_repair(struct live *l); /* repair.c: runs the repairer if it is due */

/* ---- faults.c: the fault engine, and the log of its calls ---- */

void live_fault_add(struct live *l, const struct plan *plan, int64_t now);
bool live_fault_take(struct live *l, int64_t until, struct fault_action *a, int64_t *due);
bool live_fault_hit(struct live *l, const struct fault_action *a, uint16_t node, enum node_state was, int64_t now);
void live_fault_note(struct live *l, const struct directive *d, enum fault_miss miss);   /* copies need no notes */
void live_fault_grow(struct live *l, uint16_t nodes);                                    /* sets the number of nodes */
void live_fault_clock(struct live *l, uint16_t node, struct node_clock *c, int64_t now); /* sets it to its skew */
void live_fault_replay(struct live *l, struct bytes log); /* replays the original engine's calls on a copy */
