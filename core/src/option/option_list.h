/* Options as text, in the order in which they were given. The list grows, and owns copies of its names and values.
 * Zero-initialise it, and call option_list_free at the end. */
#pragma once

#include <stddef.h>

#include "base/array.h"
#include "quorate.h"

struct option_list {
    ARRAY(qrt_option);
};

/* Appends an option. If a name is there twice, a cluster takes the later value. */
void option_list_add(struct option_list *list, const char *name, const char *value);
/* Replaces the first value of that name, or appends the option. */
void option_list_put(struct option_list *list, const char *name, const char *value);
/* The first value of that name, valid until it is replaced or removed. NULL: the list lacks that name. */
const char *option_list_get(const struct option_list *list, const char *name);
void option_list_remove(struct option_list *list, size_t index);
struct option_list option_list_copy(const struct option_list *from);
void option_list_free(struct option_list *list);
