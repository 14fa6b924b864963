/* Notes of an application, such as note_enter(), that no checker judges. A user who writes one expects a verdict. */
#pragma once

#include <jansson.h>

#include "check/check.h"

/* The kinds of such notes, among these kinds and those of the events that the checkers have seen. NULL is allowed. */
uint64_t checkers_unjudged(const struct checkers *c, uint64_t kinds);

/* Adds a line for each of these kinds to the report's "warnings". */
void unjudged_warn(uint64_t kinds, json_t *report);
