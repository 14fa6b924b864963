/* The option `eventually`: how it is read, and the words for what the search of progress (progress.h) has found. */
#pragma once

#include "tools/explore/liveness/progress.h"
#include "tools/explore/report/findings.h"
#include "tools/explore/wanted.h"

/* After all other bounds are read: it lifts those on timeouts and rounds, and switches the reductions off. */
qrt_status eventually_read(struct wanted *w);
void eventually_bound_repeats(struct wanted *w); /* after the links are read */
static inline bool eventually_has_goals(const struct wanted *w) {
    return w->goals.decided || w->goals.settles || w->goals.deadlock;
}
/* Adds the properties eventually-decided and no-deadlock, if they are wanted. */
void eventually_verdicts(const struct wanted *w, const struct search *s, const struct stall *stall, struct verdicts *v);
/* Makes the properties unknown that only runs of probability 0 violate. */
void eventually_doubt_unlikely(const struct wanted *w, const struct stall *stall, struct verdicts *v);
/* What a search of progress has shown, if it is complete (`met`); or else what it leaves open. */
const char *eventually_goal(const struct wanted *w, bool met);
/* As untried_list, for a later pass. */
json_t *eventually_untried(const struct wanted *w, const struct stall *stall, struct buffer *text);
/* Appends what follows the steps of that run. hidden: how many of its first steps have no number. */
void eventually_say_rest(const struct stall *stall, size_t hidden, struct buffer *out);
