/* One result for the two passes of a search with a user's specification (wanted.h). */
#pragma once

#include "explore/found.h"
#include "protocol/specification.h"

/* Adds the second pass, which may be zeroed, and the `sometimes` to the first. reached: a set of claims. */
void passes_join(const struct specification *s, uint64_t reached, struct pass *first, const struct pass *second);
