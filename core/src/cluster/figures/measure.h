/* The measures of a run: the columns of a sweep, and a cluster's measures().
 *
 * Measures of leaders and messages are counted from events, as they are emitted or from the recorded trace. Measures
 * of clients come from their history. */
#pragma once

#include "cluster/cluster.h"

#define NOTABLE 0.01 /* a share of operations that could change a p99 */

enum measure {
    MEASURE_LEADERLESS = 0,
    MEASURE_FIRST_LEADER,
    MEASURE_ELECTIONS,
    MEASURE_MESSAGES,
    MEASURE_BYTES,
    MEASURE_WRITES,
    MEASURE_SYNCS,
    MEASURE_EVENTS,
    MEASURE_FAILOVER_TIME,
    MEASURE_DETECTION_TIME,
    MEASURE_FALSE_SUSPICIONS,
    MEASURE_OPERATIONS,
    MEASURE_OK,
    MEASURE_FAILED,
    MEASURE_ABORTED,
    MEASURE_REFUSED,
    MEASURE_TIMED_OUT,
    MEASURE_UNKNOWN,
    MEASURE_PENDING,
    MEASURE_AVAILABILITY,
    MEASURE_P50,
    MEASURE_P99,
    MEASURE_P999,
    MEASURE_MAX,
    MEASURE_UNAVAILABLE,
    MEASURE_GOODPUT,
    MEASURE_STALE_READS, /* this and the rest: not by kind of operation */
    MEASURE_LOST_WRITES,
    MEASURE_VALID, /* this and the rest: of a named workload */
    MEASURE_MESSAGES_PER_OPERATION,
    MEASURE_STABLE_P50,
    MEASURE_STABLE_MAX,
    MEASURES
};
#define MEASURE_OF_CLIENTS MEASURE_OPERATIONS /* from this one on */

extern const char *const measure_names[MEASURES];

static inline bool measure_ignores_warmup(uint8_t measure) {
    return measure < MEASURE_OF_CLIENTS || (measure >= MEASURE_LOST_WRITES && measure < MEASURES);
}

/* Whether NaN means that the run had nothing to measure, such as no crash. Then infinity stands for "never". For the
 * other measures, and for the caller's own, NaN is an event that never happened. */
static inline bool measure_may_not_apply(uint8_t measure) {
    return measure == MEASURE_LEADERLESS || measure == MEASURE_FAILOVER_TIME || measure == MEASURE_DETECTION_TIME ||
           measure == MEASURE_FALSE_SUSPICIONS || measure == MEASURE_AVAILABILITY || measure == MEASURE_UNAVAILABLE ||
           measure == MEASURE_STALE_READS || measure == MEASURE_LOST_WRITES || measure == MEASURE_VALID;
}

struct census { /* from the first event on */
    struct trace_sink next;
    ARRAY(qrt_event) landmarks;         /* those that say who leads (leaders.h) */
    uint64_t leads[SIM_NODES_MAX + 1];  /* by node; bit i % 64: it has that role in group i */
    bool gone[SIM_NODES_MAX + 1];       /* down, or paused */
    uint16_t nodes;                     /* the highest that has started */
    int64_t changed[SIM_NODES_MAX + 1]; /* by node: its last start, crash, pause or resumption */
    bool down[SIM_NODES_MAX + 1];
    bool suspected[SIM_NODES_MAX + 1]; /* by node: the latest opinion of it is a suspicion */
    bool missed;                       /* a node restarted before its crash was noticed */
    int64_t detection;                 /* the longest so far; -1: not measured yet */
    uint64_t elections, messages, writes, false_suspicions;
    uint64_t recorded; /* events that census_recorded has read */
};

/* A cluster's struct cluster_extras.wrap, with a zeroed struct census as context. */
struct trace_sink census_wrap(void *context, struct trace_sink next);
void census_end(struct census *t); /* frees its parts, and zeroes it */
/* The cluster's own census, after it has read the new events of the trace. NULL: the trace was not recorded whole. */
const struct census *census_recorded(struct cluster *c, struct error *e);

static inline bool is_between_nodes(const qrt_event *send) {
    return send->node < QRT_CLIENT && send->peer < QRT_CLIENT && send->peer != send->node;
}

struct column {
    uint8_t measure;  /* enum measure; MEASURES: the caller measures it */
    uint8_t function; /* enum history_function: of these operations alone, as in "put.p99"; 0: of all */
};
qrt_status column_named(const char *name, struct column *column, struct error *e);
/* Fills in each column that has a measure. An undefined value, such as the latency if no operation succeeded, is
 * NaN; see measure_may_not_apply. Operations that ended within the warmup do not count. Returns served_share of
 * the others, or -1 if no column measures clients. */
double measure_columns(struct cluster *c, const struct census *t, int64_t warmup_ns, const struct column *columns,
                       size_t count, double *values);
/* As JSON; an undefined or infinite value is null. */
const char *report_measures(struct cluster *c, struct error *e);

/* The share of the latest load's requests that are due and have no client; 0 if they are few. */
double measure_backlog(const struct history *h);

/* Parts of the measures, for which no census is needed. Each fills in its own values. */
void measure_hosts(struct cluster *c, double values[MEASURES]); /* bytes and syncs */
/* Of the operations with that function; 0: of all. Returns the seconds of the window; negative: it is empty. */
double measure_clients(const struct cluster *c, const struct history *h, struct history_tally *t, uint8_t function,
                       double values[MEASURES]);
