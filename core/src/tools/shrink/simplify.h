/* Moves that simplify a run apart from its plan: fewer clients, keys, operations and nodes, options at their defaults,
 * and less time between faults. Each move makes one change. The caller tests whether the run still fails. */
#pragma once

#include "tools/run/run.h"

size_t simplify_moves(const struct run_spec *spec);
/* False: that move cannot simplify this spec. */
bool simplify(struct run_spec *spec, size_t move);
/* Leaves out the faults that begin after that time. The run still has that many events before it is healed. False: it
 * has no such faults. */
bool simplify_end(struct run_spec *spec, int64_t time, uint64_t events);
/* Whether that move only tries one more seed, after a few were tried. */
bool simplify_is_long_shot(size_t move);
