/* Writes the result of a search as the JSON of qrt_explore. */
#pragma once

#include "explore/progress.h"
#include "explore/wanted.h"

/* stall: what a search of progress has found. Its path is freed. */
void found_print(const struct wanted *w, struct search *s, const struct stall *stall, double seconds,
                 struct buffer *report);
