/* What the files of the liveness test share. */
#pragma once

#include "tools/run/liveness.h"
#include "tools/run/run.h"

static inline int64_t runner_now(const struct runner *r) {
    return cluster_now(r->cluster);
}
static inline int64_t runner_patience(const struct runner *r) {
    return r->spec.patience * spec_recovery_unit(&r->spec);
}

/* heal.c */
void liveness_heal(struct runner *r);
uint16_t liveness_core_size(const struct runner *r);
void liveness_take_down(struct runner *r);
bool liveness_bring_back(struct runner *r); /* the nodes that new voters need; false: none came back */

/* voters.c */
bool voters_reported(struct runner *r); /* by some node that is up */
/* order: the nodes that may be stopped, with one entry for each node of the cluster. Sets those to 0 that must run, so
 * that all reported voters keep their quorum, and at most `most` nodes are down. */
void voters_spare(struct runner *r, uint16_t *order, uint16_t most);
/* A node of runner.taken_down that a running node's voters need for their quorum; 0: they need no such node. */
uint16_t voters_missed(struct runner *r);
/* Whether so many of a running node's voters are down that the protocol owes no progress. */
bool voters_lack_quorum(struct runner *r);

/* stuck.c */
typedef bool node_test(struct runner *r, uint16_t node);
bool runner_is_down(struct runner *r, uint16_t node); /* or paused */
bool runner_holds_requests(struct runner *r, uint16_t node);
unsigned stuck_say_nodes(struct runner *r, const char *before, node_test *test, struct buffer *out);
void stuck_say_wait(struct runner *r, struct buffer *out);
void stuck_end(struct runner *r, struct buffer *text);
void stuck_unanswered(struct runner *r);

/* under_load.c */
void liveness_probe(struct runner *r);
bool under_load_step(struct runner *r); /* as liveness_step */

/* drained.c */
void drained_begin(struct runner *r);
bool drained_step(struct runner *r); /* as liveness_step */
