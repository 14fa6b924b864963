/* One report for the two passes of a search with a user's specification (wanted.h). Reports are JSON, as of found.h. */
#pragma once

#include "protocol/specification.h"

bool passes_complete(const struct buffer *report); /* whether it has tried all that its bounds allow */
/* Adds the second pass, which may be empty, and the `sometimes` to the report of the first. reached: a set of claims. */
void passes_join(const struct specification *s, uint64_t reached, const struct buffer *second, struct buffer *report);
