/* The seeds of a campaign of programs or servers, grouped by cause: a property with its verdict, the type of an exception,
 * and its innermost place. A stack trace that has caused no failure has no property. docs/reference/servers.md has the fields.
 *
 * `groups` is a JSON object by cause. The example of a group is its lowest seed, so the order of the calls does not matter. */
#pragma once

#include "tools/run/result.h"

/* example: the fields that describe the seed, among them "seed". */
void causes_enter(json_t *groups, const struct run_result *r, const json_t *example);
void causes_add(json_t *groups, json_t *others); /* the groups of other seeds */
/* A new list of copies: violations, unknown properties, then the rest; within each, the most frequent first. */
json_t *causes_list(const json_t *groups);
