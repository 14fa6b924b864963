/* One result for the passes of a search of a user's protocol (wanted.h).
 *
 * `within` is that of the largest pass, and `cut` has the bounds that any pass has reached. */
#pragma once

#include "protocol/specification.h"
#include "tools/explore/report/found.h"

#define PASSES (PASS_PROGRESS + 1)

/* Adds the later passes, and what was heard of the claims, to the first. A pass that was not made is zeroed. s may be
 * NULL. */
void passes_join(const struct specification *s, const struct claims_heard *h, struct pass passes[PASSES]);
