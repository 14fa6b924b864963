/* A host's failure detectors, one for each peer, with heartbeats of their own. They belong to the node and not to a
 * protocol. Their opinions reach every protocol as EVENT_OPINION, and the trace as QRT_KIND_OPINION.
 *
 * Heartbeats are sent every interval and carry their sender's state. A polling detector sends pings instead, and
 * observes the replies. A peer that was never heard is suspected as if it had fallen silent when this node started.
 *
 * A node sends heartbeat 1 when it starts, and heartbeat 2 after a share of the interval that the seed decides. That is
 * the phase of all later ones. So nodes do not beat in step, and no peer waits longer than an interval for a start. */
#pragma once

#include "detect/detector.h"
#include "detect/diagnose.h"
#include "detect/health.h"
#include "protocol/message.h"

#define DETECTORS_GROUP UINT16_MAX /* the group of the detectors' timers */

struct host;

struct detectors_config {
    bool on;
    uint16_t peers; /* how many peers a node monitors, the next ones in the ring of the ids; 0: all */
    enum detector_kind kind;
    struct detector_options options;
    int64_t interval_ns;
    struct health_config health;
};

#define DETECTORS_LATEST 8 /* how many heartbeats have their delay kept */

/* How late heartbeats are. An offset is a heartbeat's time, less its number times the interval. */
struct lateness {
    uint64_t count;
    int64_t last;                     /* the time of the last heartbeat */
    int64_t latest[DETECTORS_LATEST]; /* the last offsets, a ring */
    int64_t timely;                   /* the offset of a timely heartbeat; it moves slowly to allow for clock drift */
    int64_t lasting;                  /* by how much heartbeats have become late, if that is over half an interval */
};

struct watched { /* a monitored peer */
    uint16_t node;
    bool suspected;
    uint64_t number;  /* of its last heartbeat */
    uint64_t highest; /* of all its heartbeats since the detector was reset */
    int64_t heard;    /* when its last heartbeat arrived, even an overtaken one; at first, when the monitoring began */
    struct detector *detector;
    /* For diagnosis only: no detector and no protocol sees these. */
    uint64_t came; /* bit k: the heartbeat k numbers before the last one arrived */
    struct lateness arrivals;
    /* Used when nodes send samples of their metrics. */
    struct health health;
    uint64_t load; /* as its last heartbeat said */
    double rate;   /* proposals a second, a mean of the latest heartbeats */
};

struct detectors {
    struct watched *peers;
    uint16_t count;
    uint64_t sent;              /* number of this incarnation's last heartbeat */
    uint64_t left;              /* bit k: the heartbeat k numbers before that one was sent; for diagnosis alone */
    int64_t origin;             /* heartbeat n is due n intervals after this time of the node's monotonic clock */
    struct lateness departures; /* for diagnosis alone */
    struct vitals own;
};

void detectors_start(struct host *h);
void detectors_stop(struct host *h);
void detectors_meet(
    struct host *h); /* Some places of config.members have new nodes: resets the detectors of these places. */
void detectors_receive(struct host *h, const struct message *m);
void detectors_timer(struct host *h, uint32_t id);
/* Whether this timer sends a heartbeat that needs a new sample. */
bool detectors_wants_sample(const struct host *h, uint32_t id);
void detectors_clone(struct detectors *to, const struct detectors *from);
uint64_t detectors_fingerprint(const struct host *h);
/* Sets bit i - 1 of the words if the node in place i is suspected. */
void detectors_suspects(const struct host *h, uint64_t *suspects, size_t words);
/* Writes what the node has observed of each monitored peer, by place. Entries of other peers stay unchanged. */
void detectors_heard(const struct host *h, struct hearing *of);
/* Writes only their levels of suspicion, at this time of the node's monotonic clock. */
void detectors_rate(const struct host *h, int64_t mono, struct hearing *of);
