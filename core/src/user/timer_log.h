/* The durations to which nodes have set their timers, as JSON: {name: [shortest, longest]}, in ns. A log does not
 * depend on the order of its entries. */
#pragma once

#include <jansson.h>
#include <stdint.h>

void timer_log_enter(json_t *log, const char *name, int64_t delay_ns);
void timer_log_add(json_t *log, json_t *other);

static inline int64_t timer_shortest(const json_t *entry) {
    return json_integer_value(json_array_get(entry, 0));
}

static inline int64_t timer_longest(const json_t *entry) {
    return json_integer_value(json_array_get(entry, 1));
}
