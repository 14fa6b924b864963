/* A simulated cluster of a design, and one client that looks whether it serves.
 *
 * A stall is a wait for an answer that is longer than `slow`. The client pauses between its requests, for exponential
 * times. Such arrivals see time averages, so a stall counts with the mean of the pause before it; that makes up for
 * the stalls, and parts of stalls, which fell into pauses. A write stands for its time in the same way. */
#pragma once

#include "tools/availability/design.h"

struct pace {       /* ns; the study learns them from the design */
    int64_t slow;   /* a longer wait is a stall */
    int64_t unit;   /* longer than an ordinary fail-over */
    int64_t window; /* after each turn, the client watches so long; it covers the unit and every timer */
    int64_t pause;  /* the mean between two requests of a steady watch */
};

#define PATIENCE_UNITS 10

/* A cluster that has not answered for this time has stopped. */
static inline int64_t pace_patience(struct pace pace) {
    return PATIENCE_UNITS * pace.unit + pace.window;
}

struct written {
    uint32_t key;
    double seconds; /* of writing, for which it stands */
};

struct probe_run {
    const struct design *design;
    const struct replica_set *set;
    struct request_kind request;
    struct pace pace;
    struct cluster *cluster;
    struct random random;
    struct error *error; /* once it is set, nothing runs any more */
    uint16_t client;
    uint64_t ticket, sent; /* of the open request; 0: no request is open */
    uint32_t key, keys_used;
    struct buffer context; /* of a versioned store, for that key */
    qrt_status answer;
    bool was_late;       /* that answer, for the design's deadline */
    bool takes_late;     /* the request is not one that is measured */
    int64_t waits_since; /* -1: the last request was answered */
    int64_t longest_timer, longest_stall;
    bool failed[KINDS_MAX][PLACES_MAX];
    bool down[PLACES_MAX + 1], cut[PLACES_MAX + 1]; /* by node */
    ARRAY(struct written) written;
};

struct sighting {    /* ns */
    int64_t time;    /* that has passed */
    int64_t stalled; /* in stalls that have ended */
    int64_t open;    /* in the stall that has not; 0: the cluster serves */
    bool late;       /* a stall began in the second half of the window */
};

/* Runs a new cluster until it has served for a moment. The caller has set the first four fields, and `error`. */
bool probe_begin(struct probe_run *p, uint64_t seed, bool shown);
void probe_end(struct probe_run *p);
static inline int64_t probe_now(const struct probe_run *p) {
    return cluster_now(p->cluster);
}
void probe_rest(struct probe_run *p, int64_t ns);
bool probe_ask(struct probe_run *p, int64_t patience);  /* whether a request succeeds in that time */
void probe_turn(struct probe_run *p, struct part part); /* the part fails, or is repaired */
void probe_crash(struct probe_run *p, uint16_t node, bool down);
/* Watches one window after a turn. It ends after `length` at the latest, and gives up a stall after `patience`. */
struct sighting probe_watch(struct probe_run *p, int64_t length, int64_t patience);
/* Watches so long, at an even rate. */
struct sighting probe_watch_steadily(struct probe_run *p, int64_t time, int64_t length);
/* Before a turn: writes more and more often, for one window, because the last writes are the most exposed. */
void probe_approach(struct probe_run *p);
/* The last write also stands for that much time. */
void probe_skip(struct probe_run *p, double seconds);
/* For a design with keys, once all is repaired. */
bool probe_has_first_write(struct probe_run *p);
double probe_lost_time(struct probe_run *p);
