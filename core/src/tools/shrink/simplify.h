/* Moves that simplify a run apart from its plan: fewer clients, keys, operations and nodes, options at their defaults,
 * and less time between faults. Each move makes one change. The caller tests whether the run still fails. */
#pragma once

#include "tools/run/run.h"

#define EVENTS_FEW 20 /* a lower events_min is not halved */

size_t simplify_moves(const struct run_spec *spec);
/* False: that move cannot simplify this spec. */
bool simplify(struct run_spec *spec, size_t move);
void simplify_set_number(struct run_spec *spec, const char *name, uint64_t number); /* if the run has that option */
/* Lowers the time limit of a named workload. False: the run has no such limit, or a lower one. */
bool simplify_time_limit(struct run_spec *spec, int64_t limit);
/* How many other seeds were tried for the change of that move, with this one. SIZE_MAX: it changes only the seed. */
size_t simplify_other_seeds(size_t move);
/* Whether that move makes each later run much cheaper, so that it is worth several trials. */
bool simplify_saves_time(size_t move);
/* Whether that move only lowers events_min, which helps if the violation comes later than that. */
bool simplify_heals_sooner(size_t move);
