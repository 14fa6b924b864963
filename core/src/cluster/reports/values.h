/* What several reports of this folder contain. Single values are in base/json.h. */
#pragma once

#include "base/json.h"
#include "check/verdict.h"
#include "option/option.h"

/* Every option of a table for which `wanted` is true (NULL: of every one), as text that option_set reads back. */
void add_options(json_t *out, const struct option_table *table, const void *values, bool (*wanted)(const char *name));
/* "version" and "commit" of this library; the commit is "" if it was not built in a Git checkout. */
void add_build(json_t *report);
