/* Chooses the events that explain one event, for diagrams and reports that can show a few hundred. */
#pragma once

#include "record/trace/trace.h"

#define EXPLAIN_MAX 300

/* Writes the numbers of at most `max` kept events up to `number` into `numbers`, ascending, and returns how many. They
 * are the event itself, events about its index or term, and its causal past: what its node did before, and what other
 * nodes did before the messages that led to it. If not all fit, the latest are chosen. */
size_t explain_events(const struct trace *t, uint64_t number, uint64_t *numbers, size_t max);
