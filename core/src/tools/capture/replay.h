/* A capture's replay, as the user sees it: the cluster that capture.json describes, its nodes' inputs replayed, that
 * cluster's verdicts on the result and on its clients' history (cluster/verdict/judge.h), and a report. */
#pragma once

#include "check/outcome.h"
#include "cluster/cluster.h"
#include "record/capture/history.h"
#include "tools/capture/steps.h"

struct capture_replay {
    struct cluster *cluster; /* configured; it never runs */
    struct replay *replay;
    struct captured_history clients;
    bool of_nodes; /* the history is built from the nodes' captures, not captured by the clients */
    struct buffer report;
    qrt_verdict verdict; /* of the last report */
    bool with_clients;   /* the cluster's own process had the clients, so their history should exist */
    bool replayed, done;
};

/* bug: NULL, as it was captured; else the mistake to switch on ("": none). */
struct capture_replay *capture_replay_new(const char *folder, const char *bug, struct error *e);
bool capture_replay_run(struct capture_replay *r, int64_t slice_ns); /* true: done */
void capture_replay_judge(struct capture_replay *r);                 /* brings its cluster's verdicts up to date */
/* JSON; see qrt_replay_report. */
const char *capture_replay_report(struct capture_replay *r);
/* Replays the capture again, only for an onlooker. False: the capture has changed, or is gone. */
bool capture_rerun(const char *folder, const char *bug, const struct onlooker *onlooker);
void capture_replay_free(struct capture_replay *r);
/* What the clients captured, or else what the nodes received and answered. */
const struct history *capture_replay_history(const struct capture_replay *r);
struct outcome capture_replay_outcome(const struct capture_replay *r); /* after capture_replay_judge */
