/* Limits waits in virtual time, where waiting for something that never happens would use more memory with every
 * event. A wait without its own limit ends after an hour of virtual time; a wait for commits ends after an hour
 * without a commit. Waits in real time need no limit. Nor does "idle": waiting for it is refused while a load
 * without an end runs. */
#pragma once

#include <stdint.h>

struct cluster;
struct condition;
struct error;

#define PATIENCE_NS INT64_C(3600000000000)

struct wait_limit { /* zeroed: no wait is under way */
    int64_t until, seen;
    uint64_t commit;
};

/* The current end of a wait until INT64_MAX; any other `until` is returned unchanged. A wait continues across calls
 * that return QRT_MORE. */
int64_t wait_limit_end(struct cluster *c, const struct condition *condition, int64_t until);
void wait_limit_note(struct cluster *c, int status); /* call after each slice of a wait */
/* Adds to the error of a wait that has timed out when it ended, and how to wait longer. */
void wait_limit_advise(const struct cluster *c, int64_t until, struct error *e);
