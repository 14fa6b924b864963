/* Finds unused options of a campaign, a sweep or a comparison. An option may need another that only some of their
 * clusters have. So it is unused only if it has no effect in any cluster. */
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

/* Sets a warning (base/status.h) and returns true if a given option has no effect. given: an object, by name. */
bool unused_options_find(const struct unused_options *d, json_t *given);

/* Where several protocols run side by side, an option goes to those that have it. True: this protocol lacks it, and one
 * of the others, a list of names, has it. p may be NULL if it is not known. */
bool option_is_for_others(const struct protocol *p, const json_t *others, const char *name, const char *value);
/* Adds a note that says so, unless the list has it already. */
void option_note_left_out(json_t *notes, const char *protocol, const char *name);
