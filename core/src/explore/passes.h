/* One result for the two passes of a search with a user's specification (wanted.h). */
#pragma once

#include "explore/found.h"
#include "protocol/specification.h"

/* Adds the second pass, which may be zeroed, and what was heard of the claims to the first. */
void passes_join(const struct specification *s, const struct claims_heard *h, struct pass *first,
                 const struct pass *second);
