/* The health metrics that a node sends with its heartbeats, and how a peer judges them: by a limit for each metric, or
 * by a Gaussian mixture over all of them. So a node that degrades over time is suspected before it falls silent.
 *
 * A metric that a node can no longer read is not judged until it is back, and any suspicion based on it ends. A mixture
 * then judges by the other metrics, unless it has a least score, which holds only for all of them. */
#pragma once

#include "detect/detector.h"

enum metric {
    METRIC_PROCESSOR = 0, /* share of the time in which the node was running or runnable */
    METRIC_MEMORY = 1,    /* memory used, as a share of used plus free */
    METRIC_QUEUE = 2,     /* requests that it has not answered yet */
    METRIC_DISK = 3,      /* seconds that a sync takes */
    METRICS = 4,
};
extern const char *const metric_names[METRICS];

#define SAMPLE_WHOLE 1000000 /* samples are whole numbers: shares, requests and seconds in millionths */
#define SAMPLE_NONE (-1)     /* the metric is not known */

struct vitals {
    int64_t of[METRICS];
};
#define SAMPLE_UNKNOWN ((struct vitals){{SAMPLE_NONE, SAMPLE_NONE, SAMPLE_NONE, SAMPLE_NONE}})

struct limit { /* alpha x load + beta, where load is the node's proposals a second; both 0: no limit */
    double alpha, beta;
};

#define HEALTH_MIXTURE_MAX 4096

struct health_config { /* the same for all peers; all zero: no sampling */
    bool on;
    struct limit limits[METRICS];
    double hysteresis;  /* as a share of the limit */
    double probability; /* the probability of failure at which a peer is suspected */
    bool by_score;      /* instead, a peer is suspected if the mixture's score is below least_score */
    double least_score;
    uint32_t dimensions; /* of the mixture */
    /* As JSON, over the first metrics; "": the limits apply instead. Not a pointer, because processes share this
     * struct. */
    char mixture[HEALTH_MIXTURE_MAX];
};

struct health {                      /* of one peer; zeroed: nothing is known */
    struct detector *parts[METRICS]; /* one per metric; a mixture uses only the first */
    unsigned known;                  /* the metrics that the mixture covers, one bit each */
};

/* "processor=0.9 disk=100ms queue=100+0.5*load": what is not named has no limit. */
qrt_status health_limits(struct health_config *c, const char *text, struct error *e);
/* Sets a mixture from JSON. At least one component must be labelled failed, unless it has a "least_score"; a
 * "threshold" replaces the probability. "" selects a default that detects processor
 * hogs, memory leaks and worn disks. */
qrt_status health_mixture(struct health_config *c, const char *json, struct error *e);
/* A sample that came with a heartbeat, in time's order. load: the node's proposals a second. */
void health_observe(struct health *h, const struct health_config *c, int64_t time, const struct vitals *s, double load);
bool health_suspected(const struct health *h);
double health_suspicion(const struct health *h); /* from 1 on: suspected */
void health_free(struct health *h);
void health_clone(struct health *to, const struct health *from);
uint64_t health_fingerprint(const struct health *h, int64_t now);
