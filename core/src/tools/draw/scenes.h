/* Seeds whose plan is a row of scenes (runtime/sim/scenes/scenes.h).
 *
 * Some bugs need storms, so some seeds have no scenes. Violations occur both early and late in a run, so shorter
 * runs would not find bugs sooner. A register gets several reads in a row, because a write would hide a wrong value. */
#pragma once

#include "tools/run/spec.h"

bool scenes_may_come(const struct draw_request *request); /* in any seed */
bool scenes_chosen(const struct draw_request *request, uint64_t seed);
void scenes_hardware(struct run_spec *spec);                                 /* before the request's options are set */
void scenes_load(struct run_spec *spec, const struct draw_request *request); /* before its workload is */
void scenes_draw(struct run_spec *spec, const struct draw_request *request);
uint16_t scenes_size(const struct draw_request *request, uint64_t seed); /* the number of nodes */
