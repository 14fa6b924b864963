/* The watch: a host's failure detectors, one a peer, over heartbeats of their own. It belongs to the node and not to a
 * protocol; its opinions enter every protocol as EVENT_OPINION, and the trace as QRT_KIND_OPINION.
 *
 * Heartbeats leave every interval and carry their sender's state. A detector that polls sends questions instead, and takes
 * the answers. A peer that was never heard is suspected like one that fell silent when this node started. */
#pragma once

#include "detect/detector.h"
#include "detect/diagnose.h"
#include "detect/health.h"
#include "protocol/message.h"

#define DETECTORS_GROUP UINT16_MAX /* of its timers */

struct host;

struct detectors_config {
    bool on;
    uint16_t peers; /* a node watches so many, the next ones in the ring of the ids; 0: all */
    enum detector_kind kind;
    struct detector_options options;
    int64_t interval_ns;
    struct health_config health;
};

#define DETECTORS_LATEST 8 /* heartbeats whose lateness is kept */

struct watched { /* a peer */
    uint16_t node;
    bool suspected;
    uint64_t number; /* of its last heartbeat */
    struct detector *detector;
    /* For diagnosis alone: what no detector and no protocol sees. */
    uint64_t came;    /* bit k: the heartbeat k before the last one */
    int64_t arrived;  /* that last one */
    int64_t earliest; /* arrival - number x interval, the least ever; it gives way as clocks drift apart */
    int64_t latest[DETECTORS_LATEST]; /* the same of the last ones, by number of arrival */
    uint64_t arrivals;
    /* Where nodes send samples. */
    struct health health;
    uint64_t load; /* as its last heartbeat said */
    double rate;   /* proposals a second, a mean of the latest heartbeats */
};

struct detectors {
    struct watched *peers;
    uint16_t count;
    uint64_t sent; /* number of this incarnation's last heartbeat */
    uint64_t left; /* bit k: the heartbeat k numbers before that one was sent; for diagnosis alone */
    int64_t begun; /* on the node's monotonic clock */
    struct vitals own;
};

void detectors_start(struct host *h);
void detectors_stop(struct host *h);
void detectors_meet(
    struct host *h); /* others are in some places of config.members: nothing of who was there before speaks for them */
void detectors_receive(struct host *h, const struct message *m);
void detectors_timer(struct host *h, uint32_t id);
/* This timer sends a heartbeat, for which a new sample is wanted. */
bool detectors_wants_sample(const struct host *h, uint32_t id);
void detectors_clone(struct detectors *to, const struct detectors *from);
uint64_t detectors_fingerprint(const struct host *h);
/* Bit i - 1 of the words: who is in place i is suspected. */
void detectors_suspects(const struct host *h, uint64_t *suspects, size_t words);
/* What it knows of its peers, by place; of others nothing is written. */
void detectors_heard(const struct host *h, struct hearing *of);
