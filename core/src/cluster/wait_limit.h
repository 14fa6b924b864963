/* Virtual time has no end, and waiting in it for what never comes takes more memory with every event. So a wait without an end
 * of its own is over after an hour of virtual time; one for commits after an hour without any. Real time passes by itself, and
 * a load without an end is refused, so that "idle" comes. */
#pragma once

#include <stdint.h>

struct cluster;
struct condition;

#define PATIENCE_NS INT64_C(3600000000000)

struct wait_limit { /* zeroed: nobody waits */
    int64_t until, seen;
    uint64_t commit;
};

/* Where a wait until INT64_MAX ends, as things stand; another `until` stays. A wait goes on over calls that return QRT_MORE. */
int64_t wait_limit_end(struct cluster *c, const struct condition *condition, int64_t until);
void wait_limit_note(struct cluster *c, int status); /* behind each call */
