/* Storms: seeds with a light load, in which a few aimed faults repeat all the time, at messages and at nodes.
 *
 * A storm of a custom protocol lasts 3 or 6 s. Its message storms find bugs such as a lease that counts from the
 * reply, a ballot that is reused after a restart, and an acceptor that does not raise its promise when it accepts. */
#pragma once

#include "tools/run/spec.h"

bool decides_proposals(const struct draw_request *request); /* of a user's protocol */
bool storm_chosen(const struct draw_request *request, uint64_t seed);
uint16_t storm_nodes(uint64_t seed);
/* Fits the drawn clients, and the least number of events, to a storm. Returns when its faults are to end, in place of `end`. */
int64_t storm_load(struct run_spec *spec, const struct draw_request *request, int64_t end);
void storm_draw(struct run_spec *spec, const struct draw_request *request, int64_t end);
