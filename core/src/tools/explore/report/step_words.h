/* Feeds a counterexample to the printer of steps (report/steps/list.h). */
#pragma once

#include <jansson.h>

#include "tools/explore/search/search.h"

/* Returns the steps, and appends the same as text. */
json_t *steps_of(struct search *s, const struct step *path, size_t count, struct buffer *text);
