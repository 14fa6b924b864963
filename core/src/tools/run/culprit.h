/* Finds the act of a bug that caused a violation. An act is one step in which the bug changes what a node does
 * (protocol/acts.h).
 *
 * The run is repeated without one act at a time, until the violation is gone: first the acts of the nodes at fault, and
 * the latest act first. If no single act is enough, the result is the latest act from which on all acts must be left
 * out. An act in the violating step is also left out together with all later acts, before earlier acts are tried.
 * Leaving out an act changes the rest of the run, so the result may be a coincidence; it seldom is. */
#pragma once

#include "tools/run/run.h"

struct culprit;

/* spec: of a run with a bug that violates that property; copied. */
struct culprit *culprit_new(const struct run_spec *spec, const struct property *harm);
void culprit_free(struct culprit *c);
/* True when the search is over. Otherwise it returns after about slice_ns of wall time (0: runs to the end). */
bool culprit_step(struct culprit *c, int64_t slice_ns);
const struct act_found *culprit_found(const struct culprit *c);
