/* What a search has found, as the JSON of qrt_explore. */
#pragma once

#include "explore/search.h"
#include "explore/wanted.h"

void found_print(const struct wanted *w, struct search *s, double seconds, struct buffer *report);
