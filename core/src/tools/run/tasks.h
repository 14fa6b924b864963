/* Divides the seeds of a campaign or the rows of a sweep into tasks for workers, as of qrt_campaign_task. No result
 * depends on the division. */
#pragma once

#include <jansson.h>
#include <stdint.h>

#include "base/status.h"

struct tasks {
    uint64_t open;      /* tasks whose parts have not arrived */
    uint64_t runs;      /* of the parts that have */
    double seconds;     /* that these runs took */
    uint64_t repeat_at; /* so many runs precede the next one that the caller repeats */
};

/* Opens a task, and returns its number of runs: enough for about a second, and fewer at both ends of the work. */
uint64_t tasks_open(struct tasks *t, uint64_t left, uint64_t most);
void tasks_close(struct tasks *t, uint64_t runs, double seconds);
/* Whether another run is to be repeated now. The gaps grow, so that one process keeps up with many workers. */
bool tasks_repeat(struct tasks *t, uint64_t done);
json_t *tasks_value(json_t *task, uint64_t done, bool over); /* takes the task, which may be NULL */
qrt_status tasks_differ(uint64_t seed, struct error *e);
