/* A run's options and its call log, as the setup and the touches (touch.h) of the page.
 *
 * The calls that a cell has made at one instant are one step. If calls cannot express a replay's generated faults, its
 * script begins with q.replay. */
#pragma once

#include <jansson.h>

#include "runtime/runtime.h"

/* The options that decide the run, as strings: those that differ from their defaults, and those that `always` lists. */
json_t *play_recorded_options(const struct runtime_config *setup, const char *always);
/* The last touch waits for `end`. Sets QRT_EUNSUPPORTED if a call is no touch; the caller frees the list anyway. */
json_t *play_recorded_touches(const struct sim_rerun *r, const struct call *end, struct error *e);
/* Both as an address, with which the standalone page continues the run. bindings/play/page/address.js reads it:
 *
 *   protocol=...&nodes=3&seed=7&touch=propose~1~~~~x@12.345678,plan~~~~~{...}@20.000000~1
 *
 * A touch is written as is~node~to~message~by~value@ms~steps. */
qrt_status play_address(const struct sim_rerun *r, struct buffer *out, struct error *e);
