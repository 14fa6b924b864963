/* Shrinks a failing run of a custom protocol to a few steps (schedule.h), by delta debugging.
 *
 *   RECORD --> REPEAT: the same steps, held --> EDIT, in rounds --> CONFIRM: the run file --> OVER
 *                 '--> OVER, if they do not fail
 *
 * Values become a, b, c. If more than 40 steps remain, the faults are shrunk, and steps are tried again. A failure
 * that needs a detector, a client's retry or a long value has no steps. A replay follows a renamed timer or kind of
 * message. */
#pragma once

#include "tools/run/run.h"

struct step_shrinker;

/* until: the time of the violation. scales: the protocol is meant to work on fewer nodes too. */
struct step_shrinker *step_shrinker_new(const struct run_spec *of, const struct protocol *own, int64_t until,
                                        bool scales);
void step_shrinker_free(struct step_shrinker *s);
/* The next trial, or NULL at the end. hurried: at most one more edit is tried. */
struct runner *step_shrinker_next(struct step_shrinker *s, bool hurried);
/* The fewest steps that have failed so far; 0 before EDIT, and when it is over. */
size_t step_shrinker_length(const struct step_shrinker *s);
/* Returns the number of steps if that trial is the result, and has failed. Otherwise it returns -1. */
int64_t step_shrinker_report(struct step_shrinker *s, const struct runner *trial, bool fails);
