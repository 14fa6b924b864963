/* Why a search is large, and what would make it smaller. */
#pragma once

#include "tools/explore/wanted.h"

/* Appends a line with the reductions that were used, and why others were not. */
void advice_on_reductions(const struct wanted *w, const struct search *s, struct buffer *text);
/* If the search has run out of time or memory, appends what would help: first what loses no runs. */
void advice_on_size(const struct wanted *w, const struct search *s, struct buffer *text);
