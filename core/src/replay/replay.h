/* A capture as its user sees it: the cluster that capture.json describes, its nodes' inputs replayed, its checkers over what
 * came of it, the linearizability of its clients' history, and a report. */
#pragma once

#include "capture/history.h"
#include "cluster/cluster.h"
#include "replay/steps.h"

struct capture_replay {
    struct cluster *cluster; /* configured; it never runs */
    struct replay *replay;
    struct captured_history clients;
    bool of_nodes;         /* their history is not captured, but is what the nodes received and answered */
    struct linear *linear; /* its check; NULL: it has not begun, or there is none */
    struct buffer report;
    qrt_verdict verdict; /* of the last report */
    bool with_clients;   /* whose history ought to be there: the cluster's own process had them */
    bool replayed, done;
};

/* bug: NULL, as it was captured; else the mistake to switch on ("": none). */
struct capture_replay *capture_replay_new(const char *folder, const char *bug, struct error *e);
bool capture_replay_run(struct capture_replay *r, int64_t slice_ns); /* true: done */
/* JSON; see qrt_replay_report. */
const char *capture_replay_report(struct capture_replay *r);
/* Runs it again for an onlooker alone. False: it is another capture by now, or there is none. */
bool capture_rerun(const char *folder, const char *bug, const struct onlooker *onlooker);
void capture_replay_free(struct capture_replay *r);
