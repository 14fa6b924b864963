/* Bounds that grow. A stage is one combination of requests, timeouts and crashes, up to the limits of the spec. Stages
 * take turns by a fixed schedule, which counts work and not time. All share one search, with its table of reactions.
 * A turn walks from the first state again, with a larger allowance, so only one stage has states in memory.
 *
 * A timer that leaves a custom node unchanged does not count as a timeout, if links are "any" and there is no
 * synchrony or bound on duplicates. `inputs` applies only if it is given. The result counts the states of the
 * largest completed stage, and a counterexample is shortest only within its stage. */
#pragma once

#include "base/array.h"
#include "tools/explore/report/findings.h"
#include "tools/explore/wanted.h"

struct stage {
    uint32_t requests, timeouts, crashes;
    uint64_t allowance; /* of its next turn, in units of search_effort */
    enum { STAGE_OPEN, STAGE_COMPLETE, STAGE_TOO_LARGE } phase;
};

struct growth {                            /* zero-initialise */
    ARRAY(struct stage) stages;            /* ascending: the last one has the limits */
    bool open_evidence, complete_evidence; /* search.has_evidence after a turn that has left its stage so */
};

/* With `grow`, sets the limits that the spec leaves open. */
qrt_status grow_read(struct wanted *w);
/* Replaces search_run. `review` is called with search.context after each turn, and may change search.end. After a
 * violation, the search has the bounds of that stage. Otherwise it has the figures of the largest complete stage. */
void grow_run(struct growth *g, struct search *s, void (*review)(void *context));
/* Makes unknown what the complete stages have not checked. cut: enum search_cut. */
void grow_doubt(const struct growth *g, const struct wanted *w, unsigned cut, struct verdicts *v);
/* Sets the report's "completed", and appends the same as lines. noun: what a request is called. */
void grow_report(const struct growth *g, const char *noun, json_t *report, struct buffer *text);
