/* Options that a campaign, a sweep or a comparison gives to its clusters. One may need another that only some of them have, so
 * it has no effect only if it has none in any of them. */
#pragma once

#include <jansson.h>

#include "cluster/cluster.h"

struct unused_options {
    const char *call;   /* "a campaign" */
    const char *unused; /* options that no run of such a call uses, separated by spaces */
    /* A cluster with the options of run `number`, which may be unable to run; NULL: no such run. */
    struct cluster *(*configure)(void *context, uint64_t number);
    void *context;
    uint64_t runs;
};

/* Leaves a warning (base/status.h) where an option was given that has no effect: true. given: an object, by name. */
bool unused_options_find(const struct unused_options *d, json_t *given);
