/* Shrinks a failing run. It tries smaller plans (tools/shrink/plan.h), and fewer clients, nodes, operations and options, and
 * earlier faults (simplify.h). It keeps a change if the run fails in the same way: one property stays violated with
 * the same origin (user/origin.h), and the user's code raises no error that it did not raise before.
 *
 * A run whose violation is in the history skips the liveness test ("unprobed"). "lasts" is a minimum duration, so
 * that a run without its last faults still reaches the violation. A run of programs is slow, so it is cut first,
 * then loses faults, and has their times bisected; up to three other seeds are tried. */
#pragma once

#include "tools/run/run.h"

struct shrinker;

/* of: a finished run. It is copied, except for a script's protocol, which must outlive the shrinker. keep: the property
 * that stays violated; NULL: that of run_harm. Returns NULL and an error if the run did not fail, or not in that
 * way. */
struct shrinker *shrinker_new(const struct runner *of, const char *keep, struct error *e);
/* Only the last two trials begin after that many seconds from now; 0: no limit. Default: no limit, but a minute for programs. */
void shrinker_budget(struct shrinker *s, double seconds);
/* Drops the current trial. At most two more follow, which make a run of the fewest steps so far. */
void shrinker_stop(struct shrinker *s);
void shrinker_free(struct shrinker *s);
/* The next trial. The caller runs it to its end, judges it, passes it to shrinker_enter, and frees it. NULL: no smaller
 * run is found. */
struct runner *shrinker_next(struct shrinker *s);
/* S may be NULL: an error. */
qrt_status shrinker_enter(struct shrinker *s, const struct runner *trial, struct error *e);
/* True when no smaller run is found. Otherwise it returns after about slice_ns of wall time (0: runs to the end). */
bool shrinker_step(struct shrinker *s, int64_t slice_ns);
/* Whether a function of the user's is wrong in the smallest run so far, as when a claim has changed a node. */
bool shrinker_met_mistake(const struct shrinker *s);
/* The results so far. */
uint32_t shrinker_tries(const struct shrinker *s);
size_t shrinker_directives(const struct shrinker *s);
uint64_t shrinker_events(const struct shrinker *s);  /* up to the violation */
const char *shrinker_kept(const struct shrinker *s); /* the property; "progress" of a run that is stuck */
void shrinker_say_progress(const struct shrinker *s, struct buffer *out);
/* The file of the smallest run so far, as spec_print writes it, with "shrunk": {"from", "to", "tries"}: directives, and
 * runs; "kept": the property; "events": [from, to], up to its violation; "spent", if the budget ended it; "steps", if
 * its plan dictates them (steps.h); "advice", if a custom protocol's run stays long; "note", if nodes were removed. */
void shrinker_print(const struct shrinker *s, struct buffer *out);
