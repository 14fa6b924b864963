/* A user's constraint: a function of the nodes, as in TLC. A state that does not meet it is judged, but its steps are
 * not tried. The caller's `judge` is asked once for each combination of nodes, with the number after the spec's
 * invariants. */
#pragma once

#include "explore/search.h"
#include "explore/wanted.h"

struct constraint {
    const struct wanted *wanted;
    struct admission {
        uint64_t nodes[EXPLORE_NODES_MAX];
        bool admitted;
    } * known;
    size_t count, capacity;
    struct lookup known_by;
};

qrt_status constraint_read(struct wanted *w);
/* A state in which no honest node runs meets every constraint. */
bool constraint_admits(struct constraint *c, const struct nodes *n, const uint32_t *places);
/* After a search: an error if the constraint has left nothing to search. */
qrt_status constraint_check(const struct wanted *w, const struct search *s);
void constraint_free(struct constraint *c);
