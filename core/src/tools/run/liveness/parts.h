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
