/* The events of one actor, on their way into the trace. */
#pragma once

#include <stdatomic.h>

#include "base/array.h"
#include "base/os/os.h"
#include "record/trace/trace.h"

struct live;

/* State shared by a journal's writer and the merging thread. A process may die while writing it, so the mutex is
 * robust, and each field is valid regardless of the others. */
struct journal_clock {
    os_mutex mutex;
    int64_t open;  /* time of the open input; NEVER: no input is open */
    int64_t floor; /* merged up to here; new events must be later */
    int64_t last;  /* time of the latest input */
};

#define RING_EVENTS 65536 /* a power of two */

/* Events on their way out of a node's process. While it lives, only that process writes them. They are read under the
 * clock's mutex. */
struct ring {
    bool silent;                     /* as in the journal; set by the owner before the process starts */
    atomic_uint_fast64_t head, tail; /* events taken, events written */
    qrt_event events[RING_EVENTS];
};

struct journal {
    struct journal_clock *clock, own; /* clock: own, or shared with a process */
    struct ring *ring;                /* NULL: events go by `fresh` and `ready` */
    void (*crowded)(void *context);   /* called when the ring is half full, to have it drained */
    void *context;
    bool silent;             /* events are only counted */
    const uint64_t *emitted; /* if silent: their counter; NULL: they arrive here one by one */
    uint64_t counted;        /* how many of *emitted are already in the total */
    ARRAY(qrt_event) ready;
    atomic_uint_fast64_t total;
    /* Used only by the actor: the events of the open input (if silent, only their count). */
    ARRAY(qrt_event) fresh;
    /* Used only by the merging thread. */
    ARRAY(qrt_event) pulled;
    size_t pulled_head;
};

void journal_clock_init(struct journal_clock *c, bool shared);
void journal_init(struct journal *j, struct journal_clock *clock, struct ring *ring); /* NULL, NULL for a thread */
void journal_free(struct journal *j);
void journal_drain(struct journal *j); /* empties the ring, before it fills up */
struct trace_sink journal_sink(struct journal *j);
/* Begins an input. Returns its time, which is later than `after` and than all merged events. */
int64_t journal_open(struct journal *j, const struct live *l, int64_t after);
void journal_close(struct journal *j);
/* Merges all events into l->trace, up to now or to the earliest open input. patient: waits for open inputs to close. */
void live_merge(struct live *l, bool patient);
uint64_t live_events(struct live *l);
