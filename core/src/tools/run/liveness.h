/* The liveness test of a run. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct runner;

void liveness_begin(struct runner *r);
bool liveness_step(struct runner *r); /* true: the test is over, and runner.stuck has its result */
void liveness_end(struct runner *r);  /* brings back the nodes that it took down */

/* Runs of 0.4 count their times from the healing, even if messages are still held up. Their hashes depend on that. */
bool runner_counts_from_healing(const struct runner *r);
/* When a time for recovery begins that would begin at `time` if the faults had held up no message. */
int64_t runner_after_arrivals(const struct runner *r, int64_t time);
