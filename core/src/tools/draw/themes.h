/* Swarm testing (Groce et al. 2012) for built-in protocols: some seeds pick a few themes (enum theme), such as a rule of
 * quorums, slow disks and late messages. A run with few kinds of trouble has much of each, and lets them meet.
 *
 * A theme's options are added to the request as if the user had given them, and the run is drawn again to fit. Options
 * that the user has given stay, and those that the cluster refuses are left out. Then the themes add their faults. */
#pragma once

#include "protocol/draw.h"
#include "tools/run/spec.h"

/* Replaces the seed's spec by one with themes, if the seed has any. They use random streams of their own. */
void themes_draw(struct run_spec *spec, const struct draw_request *request, uint64_t seed);
/* The faults of the themes (theme_faults.c). */
void themes_draw_faults(struct run_spec *spec, const struct draw_request *request, const struct themes *themes);
