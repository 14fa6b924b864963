/* The words of other tools and of textbooks for Quorate's names. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The known name that `name` means: the same word in another style ("waitLeader"), a synonym ("kill"), or one of these
 * with words that add nothing ("kill_node"). NULL: there is no such name. Spelling is not corrected here. */
const char *synonym_among(const char *name, const char *const *known, size_t count);
/* Whether `name`, in any style, is one of `words`, which are separated by spaces. */
bool synonym_listed(const char *name, const char *words);
