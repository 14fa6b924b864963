/* How a run ends. The run tells its cluster what only a run can know, such as whether it made progress. Its result is
 * the cluster's list of verdicts (cluster/verdict/judge.h) at that moment, and what the caller adds afterwards. */
#pragma once

#include "cluster/cluster.h"
#include "cluster/verdict/returned.h"
#include "tools/run/fault_kinds.h"

enum run_verdict {
    RUN_OK = QRT_VERDICT_OK,
    RUN_VIOLATED = QRT_VERDICT_VIOLATED,
    RUN_UNKNOWN = QRT_VERDICT_UNKNOWN,
    RUN_STUCK = QRT_VERDICT_STUCK /* only progress is violated */
};

struct run_result {
    enum run_verdict verdict;
    struct verdicts verdicts; /* a copy, because the caller may run the cluster further */
    uint64_t hash, events, faults;
    uint16_t nodes, clients;
    uint64_t raisers[SIM_NODE_WORDS]; /* as in struct runtime_counts */
    char why_raised[PROPERTY_TEXT_MAX];
    uint64_t sometimes;              /* bit per coverage condition */
    uint64_t unjudged;               /* the kinds of notes that no checker has judged */
    struct claims_heard heard;       /* of the user's claims */
    struct broken_assumption broken; /* what its plan does beyond the protocol's fault model */
    bool probed;                     /* progress was demanded */
    bool worked;                     /* a request was answered; if the protocol takes no requests, a message was sent */
    bool real_time;                  /* its programs ran by the wall clock, so it cannot be repeated */
    uint8_t determinism;             /* enum determinism: what a second run that differs means */
    bool differed;                   /* its second run differed, and that is only a warning */
    json_t *directives;              /* of a user's plan (cluster/reports/directives.h); else NULL */
    json_t *limits;                  /* the lines of guest/process/limits_met.h, or NULL */
    json_t *points;                  /* the tally of guest/process/points_met.h, or NULL */
    json_t *caveats;                 /* of cluster_seed_caveats */
    json_t *incidents;               /* of servers (cluster/guest/server_logs.h); else NULL */
    bool late;                       /* the caller's code took more time than it had */
    uint64_t received[4];            /* bit per kind of the messages that arrived */
    struct run_faults fault_kinds;   /* before the liveness test */
    uint64_t kinds;                  /* bit per kind of the events that were judged */
};

void result_copy(struct run_result *to, const struct run_result *from); /* frees what `to` holds */
void result_free(struct run_result *r);
void result_put(struct run_result *r, const struct property *p); /* and updates its verdict */
json_t *result_violated(const struct run_result *r);             /* their names, as an array */
json_t *result_texts(const struct run_result *r);                /* their texts, by name */
const char *result_text(const struct run_result *r); /* of the first violation, safety before progress; else "" */
int64_t result_time(const struct run_result *r);     /* likewise; else 0 */
/* Whether the saved run has violated that property, and nothing judges it in its replay. */
bool property_is_missing(const struct property *p);

struct runner;
void runner_end(struct runner *r); /* judges the run, and fills in its result */
/* Adds the caller's verdict on a property to a finished run. text: what violates it; NULL: it holds. It replaces the
 * caller's earlier verdict on that property. silent: its function returned nothing, and has no source. */
qrt_status runner_judge(struct runner *r, const char *property, const char *text, bool silent, struct error *e);
/* Records that the caller's code exceeded its time limit, and was not called for the rest of the run. */
void runner_late(struct runner *r, const char *why);
/* The main violation of a failing run: of the property that its bug is known to violate, or else the first. */
const struct property *run_harm(const struct runner *r);
/* The number of events up to the time of that violation. If the trace was not kept, the number of all events. */
uint64_t run_events_until(const struct runner *r, const char *property);
