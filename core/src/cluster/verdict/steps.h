/* The steps that lead to a violation of a user's protocol. A replay records its first steps, and so does a cluster from
 * its first hold on. Other runs pay nothing: a second run may record for them (tools/capture/second_run.h). */
#pragma once

#include "cluster/cluster.h"
#include "report/steps/log.h"

#define STEP_LOGS 5

struct cluster_steps {
    struct step_log logs[STEP_LOGS]; /* that of this run, then those of second runs */
    size_t second_runs;
    bool replayed, shrunk, held;
    size_t dictated;          /* the directives of a replay that is shrunk to steps */
    char note[80];            /* of a shrunk run's file */
    struct buffer standstill; /* the nodes of a replay when it was found stuck */
};

/* Before the runtime is created or cloned. from: the cluster that is forked, or NULL. Only a simulated class with
 * record=all gets c->steps, and the other functions allow that. */
void cluster_steps_attach(struct cluster *c, const struct cluster *from);
void cluster_steps_free(struct cluster_steps *s);
void cluster_steps_note_plan(struct cluster *c, const struct plan *plan); /* before it acts */
void cluster_steps_note_replay(struct cluster *c, const struct plan *plan, const char *run_json);
void cluster_steps_note_stuck(struct cluster *c);
bool cluster_has_failed(struct cluster *c); /* the steps so far have violated a property, or raised an error */
/* That many of the first directives are steps of a shrunk run. A fix makes some impossible, so they give no caveat. */
static inline size_t cluster_steps_dictated(const struct cluster *c) {
    return c->steps ? c->steps->dictated : 0;
}
/* Whether a second run should record the events from `from` to `last` for that violated property. */
bool cluster_steps_lack(struct cluster *c, const struct property *p, uint64_t *from, uint64_t *last);
/* Adds "step" to the report of a violated property, and the list of steps to its explanation. */
void cluster_steps_report(struct cluster *c, const struct property *p, json_t *report);
