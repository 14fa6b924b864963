/* A time in a plan's JSON. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Parses seconds, or text with a unit ("150ms"). Returns false for anything else. Values beyond int64_t saturate. */
bool fault_time(const json_t *value, int64_t *ns);
