/* What never happened in a complete search. Its verdict says nothing about these things. */
#pragma once

#include <jansson.h>

#include "tools/explore/wanted.h"

/* Returns a list of texts such as "no timer fired; set `timeouts`", and appends them to `text`. */
json_t *untried_list(const struct wanted *w, const struct system *s, struct buffer *text);
