/* The plot of a run: throughput and latency over time, with its faults and its leaders. The rate and latency plots of
 * Jepsen are the model.
 *
 *   history ---------------------series.c-----------------------------.
 *   landmarks of the trace --.                                        +--> plot.c: JSON --> svg.c, or matplotlib
 *   log of the fault engine -+--faults.c-------------> intervals --> strip.c
 *   entries of a nemesis ---------nemesis.c----------'
 *
 * A run with few operations is drawn as a lane for each node instead: see lanes.h.
 *
 * Invariants
 *  1. The JSON has every number, word and colour of the picture. A front end only draws it.
 *  2. The size of the series does not grow with the number of operations, and no outlier is left out. */
#pragma once

#include <jansson.h>

#include "base/array.h"
#include "fault/log.h"
#include "record/history/history.h"
#include "record/trace/trace.h"

#define PLOT_PIXELS 760  /* across the time axis; smaller details are merged */
#define PLOT_LETTERS 112 /* of labels that fit across it */
#define PLOT_LOGS_MAX 9  /* nodes in a grid of logs */

#define PLOT_TABLES (-1) /* as both times: the whole run, without lanes and series */

struct plot_violation {
    char says[320];
    struct {
        int64_t time;
        uint16_t node; /* or a client */
        char says[256];
    } events[2]; /* the earlier one first */
    size_t count;
};

struct plot_cast {                          /* what the lanes need to know about the nodes */
    const struct protocol *protocol;        /* NULL: the events of the nodes are not known, so there are no lanes */
    const void *options;                    /* of the protocol */
    uint16_t members;                       /* at the start */
    const json_t *values;                   /* that were proposed, by their hashes; may be NULL */
    json_t *commands;                       /* likewise, of a protocol with a log */
    const json_t *given;                    /* of cluster_given_logs; may be NULL */
    size_t proposals;                       /* the first operations of the history are no calls of clients */
    bool own_machine;                       /* the state machine is the user's */
    const struct watched_run *watched;      /* watched.h; NULL: the run was not repeated */
    const struct plot_violation *violation; /* NULL: nothing is violated */
    uint64_t firsts[PLOT_LOGS_MAX + 1];     /* by node: the first index that its log has now; 0: not known */
};

struct intervals;

struct plot_source {
    const char *title; /* "": it has no title */
    const struct history *history;
    const struct trace *trace;       /* NULL: only the history is known */
    const struct fault_log *faults;  /* NULL: not known */
    int64_t now;                     /* the run lasted from 0 to this time; 0: its events say how long it lasted */
    const char *missing;             /* what the source cannot show, and why; NULL: it is complete */
    const char *names;               /* of the nodes: see rpc_node_names */
    bool own_disks;                  /* the nodes are programs, for which a power cut is more than a crash */
    json_t *directives;              /* cluster/reports/directives.h; NULL: not known */
    const struct protocol *protocol; /* NULL: not known */
    const char *warning;             /* about the user's code; may be NULL */
    const struct intervals *leaders; /* cluster/figures/leaders.h; NULL: not known */
    struct plot_cast cast;
};

/* Whether the plot from this time to that one shows lanes. */
bool plot_has_lanes(const struct plot_source *source, int64_t from, int64_t to);
/* The JSON of qrt_cluster_plot. from and to are both 0 for the whole run. NULL: they are no part of the run. */
json_t *plot_value(const struct plot_source *source, int64_t from, int64_t to, struct error *e);
json_t *plot_faults(const struct plot_source *source); /* only its field "faults" */
qrt_status plot_svg(const char *json, struct buffer *out, struct error *e);
/* The JSON of qrt_history_summary. */
json_t *plot_summary(const struct history *h);

/* ---- within this folder ---- */

struct axis {
    int64_t origin, last; /* the times of the source at which the run begins and ends */
    double from, to;      /* the part that is shown, in units after the origin */
    bool untimed;         /* the history has no times: the unit is one event, and not one second */
};

static inline double axis_length(const struct axis *a, double ns) {
    return a->untimed ? ns : ns / 1e9;
}
static inline double axis_place(const struct axis *a, int64_t time) {
    return axis_length(a, (double)((__int128)time - a->origin));
}

#define ONGOING INT64_MAX
#define INTERVAL_NODES 16
#define INTERVAL_SIDES 21

struct interval {
    int64_t start, end;
    size_t number; /* orders intervals that start together */
    uint64_t term; /* of a leader, as is group */
    uint16_t group;
    uint16_t nodes[INTERVAL_NODES], node_count;
    char kind[32], says[96];        /* "crash", "crash n3" */
    char effect[128];               /* "dropped 41 messages" */
    uint16_t by;                    /* of a crash that a message has triggered: the node that sent or received it */
    uint8_t remark;                 /* the length of the end of `says` that a short label leaves out */
    uint64_t apart[SIM_NODE_WORDS]; /* of a partition: the nodes of each side that is no majority */
    uint8_t sides[INTERVAL_SIDES];  /* likewise, by node: equal numbers for the nodes of a side; all 0: not known */
    bool refused_nothing;           /* of a full disk of a program */
    bool of_client;                 /* it hits only the links of a client */
};

struct intervals {
    ARRAY(struct interval);
    const char *names; /* as in plot_source */
    bool own_disks;    /* likewise */
};

/* Appends an interval without an end. node 0: it is about no single node. */
struct interval *intervals_add(struct intervals *list, int64_t start, const char *kind, uint16_t node);

void faults_of_nodes(const qrt_event *landmarks, size_t count, struct intervals *out);
/* Call it after faults_of_nodes: it says what caused their crashes. */
void faults_of_log(const struct fault_log *log, struct intervals *out);
/* Says how far a node had got when a message triggered its crash. Call it after faults_of_log. */
void faults_of_triggers(const struct trace *t, struct intervals *out);
void faults_of_nemesis(const struct history *h, struct intervals *out);

/* The times of an operation. end: for an unknown outcome, when the client gave up, or its start if that is not
 * known. */
struct span {
    int64_t start, end;
};
bool series_untimed(const struct history *h);
struct span series_span(const struct history_operation *op, bool untimed);
/* Sets the fields "times", "throughput", "all_failed", "latency" and "percentiles", and the axis of latencies. */
void series_add(json_t *plot, const struct history *h, const struct axis *a);

/* The step of 1, 2 or 5 times a power of ten that divides a length into at most that many parts. */
double tick_step(double length, int parts);

/* Both take intervals in the order of their starts, and give {"lanes","bars"}. That of faults also has "bands". */
json_t *strip_of_faults(const struct intervals *faults, const struct axis *a);
json_t *strip_of_leaders(const struct intervals *leaders, const char *title, const struct axis *a);
