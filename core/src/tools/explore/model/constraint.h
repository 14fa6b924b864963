/* A user's constraint: a function of the nodes, as in TLC. A state that does not meet it is judged, but its steps are
 * not tried. */
#pragma once

#include "tools/explore/search/search.h"
#include "tools/explore/wanted.h"

qrt_status constraint_read(struct wanted *w);
/* Asks the caller's `judge`, with the number after the spec's invariants. nodes: the binding's handles, by id - 1. */
enum claim_answer constraint_ask(const struct wanted *w, const uint64_t *nodes, bool may_fail);
/* After a search: an error if the constraint has left nothing to search. */
qrt_status constraint_check(const struct wanted *w, const struct search *s);
