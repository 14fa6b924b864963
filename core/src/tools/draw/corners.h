/* Corner cases: some seeds of a built-in protocol set numeric options to their least values, spread shards over
 * regions, or wipe the disks of witnesses. A window of one entry, or one node, shows stalls that usual values hide.
 *
 * The options come from the tables of the protocol and the cluster, so a new option is drawn without further work. A
 * corner is added to the request as if the user had given it, and the rest of the run is drawn to fit. */
#pragma once

#include "tools/run/spec.h"

/* Whether the seed has corners. They use a random stream of their own, so other seeds are not affected. */
bool corners_chosen(const struct draw_request *request, uint64_t seed);
/* Replaces the seed's spec by one with corners. */
void corners_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
