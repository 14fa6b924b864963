/* The option `eventually`: how it is read, and the words for what the search of progress (progress.h) has found. */
#pragma once

#include "explore/progress.h"
#include "explore/verdicts.h"
#include "explore/wanted.h"

/* After all other bounds are read: it lifts those on timeouts and rounds, and switches the reductions off. */
qrt_status eventually_read(struct wanted *w);
/* Adds the only property. */
void eventually_verdict(const struct search *s, const struct stall *stall, struct verdicts *v);
/* What follows the last step: "steps 5 to 8 repeat for ever". */
void eventually_say_rest(const struct stall *stall, struct buffer *out);
